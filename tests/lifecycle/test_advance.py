"""An election that opens with a meeting's notice meets kills, races and a restore."""

import itertools
import json
from contextlib import closing

import pytest

from lifecycle.choices import Choices
from lifecycle.crossing.advance import in_advance
from lifecycle.crossing.at_desk import AtDesk
from lifecycle.crossing.at_terminal import AtTerminal
from lifecycle.crossing.votes import ADA, EARLY_VOTERS
from lifecycle.crossing.year import Year
from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk
from lifecycle.steps.recovery import back_up, replace_installation
from lifecycle.world import World

pytestmark = [pytest.mark.long, pytest.mark.extended]


@pytest.fixture
def world():
    with closing(World()) as started:
        started.start(lambda _: None)
        started.actions = itertools.count()  # as a step of a story would
        yield started


def check_one_election(world):
    """Check that the item has the only election, and that nothing else is left. Return its name."""
    client = world.installation.client
    [item] = client.get_meeting("assembly").advance_votes
    assert [election.name for election in client.list_elections()] == [item.election]
    assert item.state.name == "OPEN"
    assert not list(client.list_drafts())
    assert len(list(world.installation.folder.glob("keys/*.secret"))) == bool(item.sealed)
    return item.election


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("kind", ["plain", "secret"])
def test_notice_that_is_killed_opens_one_election(world, kind, seed):
    year = Year(world, AtTerminal)
    in_advance(year, kind, weighted=False)
    world.mishap = "killed"
    world.mishap_choices = Choices(seed)
    year.officer.mail(year.officer.meeting, "invitation")
    world.mishap = None
    check_one_election(world)
    assert {address for address, _ in world.post.server.mails} == {
        member.email for member in year.members
    }


@pytest.mark.parametrize("kind", ["plain", "secret"])
def test_two_officers_who_send_the_notice_at_once_open_one_election(world, kind):
    year = Year(world, AtTerminal)
    in_advance(year, kind, weighted=False)
    meeting = year.officer.meeting
    world.mishap_choices = Choices(1)
    refusals = world.race(
        lambda: CommandLine(world).mail(meeting, "invitation"),
        lambda: Desk(world).mail(meeting, "invitation"),
    )
    assert None in refusals
    check_one_election(world)


def test_restore_keeps_the_item_with_its_election_and_its_codes(world):
    year = Year(world, AtDesk)
    vote = in_advance(year, "plain", weighted=True)
    year.open_and_invite(vote)
    year.let_vote(vote, EARLY_VOTERS)
    back_up(world, None)
    file, _ = world.backup
    replace_installation(world, file, ())

    assert check_one_election(world) == vote.name
    [item] = world.installation.client.get_meeting("assembly").advance_votes
    assert item.ballots == len(EARLY_VOTERS)
    at_door = json.loads(world.installation.run("meeting", "link", "assembly", ADA.name, "--json"))
    assert vote.voters[ADA].code in at_door["item_links"]["1"]

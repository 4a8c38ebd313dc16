"""Each notice or withdrawal stops the ballots that are open, and gets its own mail."""

import json
from contextlib import closing

import pytest

from lifecycle.choices import Choices
from lifecycle.model import CANDIDATES
from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk
from lifecycle.steps.corrections import post_notice, withdraw_candidate
from lifecycle.steps.mail import invite
from lifecycle.test_interfaces import CHOOSE, Scene
from lifecycle.world import World


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize("kind", ["plain", "secret"])
def test_the_desk_offers_a_mail_after_each_notice(kind):
    with closing(World()) as world:
        world.start(lambda _: None)
        world.officer = Desk(world)
        scene = Scene(world)
        scene.club.has_electorates = True
        election = scene.announce("board", kind)
        invite(world, CHOOSE, election)
        for member in scene.people[:2]:
            world.messages.clear()
            post_notice(world, Choices(member.name))
            assert "The ballot has changed. Tell the members" in scene.messages
            after = world.installation.browser.get("/election", params={"name": election.name})
            assert "The ballot has changed" not in after.text
            scene.vote(election, [member])
        scene.check()


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize(("kind", "officer"), [("plain", Desk), ("secret", CommandLine)])
def test_votes_for_a_withdrawn_candidate_are_void(kind, officer):
    with closing(World()) as world:
        world.start(lambda _: None)
        world.officer = officer(world)
        scene = Scene(world)
        scene.club.has_electorates = True
        election = scene.draft("board", kind)
        election.choices = CANDIDATES
        world.officer.announce(election)
        scene.club.elections.append(election)
        invite(world, CHOOSE, election)
        *early, late = election.fixed
        scene.vote(election, early, "Oak")
        withdraw_candidate(world, election, "Oak", late)
        scene.vote(election, [late], "Elm")
        scene.check()
        world.officer.close(election)
        if election.is_sealed:
            world.officer.open_ballots(election)
        result = json.loads(world.installation.run("election", "result", "board", "--format=json"))
        [question] = result["result"]["questions"]
        assert (question["counts"], question["void"]) == ([0, 1, 0], election.void)

"""An election whose candidates come from nominations."""

from contextlib import contextmanager
from dataclasses import replace
from datetime import timedelta
from functools import partial
from unittest.mock import patch
from urllib.parse import urlsplit

from lifecycle.choices import NothingToDoError
from lifecycle.installation import wait_until
from lifecycle.model import CANDIDATES, Election, personal_ballots
from lifecycle.officers.desk import Desk
from lifecycle.steps.elections import MAX_OPEN, begin_voting, choose_groups, describe, evening_of
from lifecycle.steps.sign_in import PORTAL, portal_of
from quorate_counting.questions import AWAITED_CANDIDATES, Question
from quorate_office.accounts.address import PORTAL_PATH
from quorate_office.elections.drafting import definition_of
from quorate_office.store.database import STORE_FILE
from support.clubs.nominating import Phone

ACTORS = 4
VACANT_OFFICE = Question("q2", "Who shall keep the books?", (AWAITED_CANDIDATES,), "plurality")


class _DeclaringDesk(Desk):
    """Also handles a second office, for which nobody is nominated."""

    def add_vacant_office(self, election):
        client = self.world.installation.client
        draft = client.get_draft(election.name)
        definition = definition_of(draft)
        definition = replace(definition, questions=(*definition.questions, VACANT_OFFICE))
        assert client.put_draft(election.name, definition, replaces=draft.definition_hash)
        self._open_nominations(election)
        self._send("/nominations/change", {"questions": "/q2"})

    def leave_vacant(self, election):
        self._open_nominations(election)
        deadline = f"{self.world.now - timedelta(minutes=1):%Y-%m-%dT%H:%M}"
        self._send("/nominations/change", {"deadline": deadline})
        self._open_nominations(election)
        self._send("/nominations/declare", button={"office": "1"})


def elect_nominees(world, choose):
    """Members nominate, the officer fills the ballot, and voting begins.

    The model's candidates are no members. So one is entered by hand, and two accept on paper. A
    member stands, is put on the ballot and withdraws. Another is named, and refused. A second
    office stays vacant, so the election opens without it.
    """
    club = world.club
    groups = choose_groups(world, choose)
    entitled = [member for member in club.members if member.group in groups]
    reachable = [member for member in entitled if world.post.reaches(member)]
    if len(reachable) < ACTORS or len(club.open_elections) >= MAX_OPEN:
        raise NothingToDoError
    name = f"vote{choose.key:0>5}"
    election = Election(
        id=name,
        name=name,
        kind="plain",
        choices=CANDIDATES,
        groups=groups,
        weighted=False,
        counts_every_ballot=False,
        ends=evening_of(world.now + timedelta(days=7)),
        has_electorate=club.has_electorates,
    )
    if election.has_electorate:
        election.fixed = personal_ballots(club.members, groups)
    world.log(f"nominations for {describe(election)}")
    desk = _DeclaringDesk(world)
    # Every desk's folder has a store, so the portal is on, also at a desk that replaces a lost one.
    with patch("quorate_office.accounts.portal.RUNNING_FILE", STORE_FILE):
        desk.call_for_nominations(election, by_hand=CANDIDATES[0])
        links = _await_links(world, election, reachable)
        assert links.keys() <= set(entitled), "somebody who may not vote is asked to nominate"
        actors = choose.shuffled("who", reachable)[:ACTORS]
        _nominate(desk, election, [partial(_phone, world, links[member]) for member in actors])
        desk.add_vacant_office(election)
        desk.leave_vacant(election)
    assert _choices(world, election) == CANDIDATES
    desk.announce_draft(election)
    opened = world.installation.client.get_election_details(name, as_officer=True).definition
    assert len(opened.questions) == 1, "the vacant office is on the ballot"
    assert VACANT_OFFICE.text in opened.description
    begin_voting(world, choose, election)


def _await_links(world, election, members):
    """Return each member's link, once these members have theirs."""
    links = world.post.nomination_links[election.name]

    def have_links():
        world.post.deliver()
        return links.keys() >= set(members)

    wait_until(have_links, "the call is mailed")
    return links


@contextmanager
def _phone(world, link):
    """Yield a member's browser, with their link open."""
    parts = urlsplit(link)
    with portal_of(world.installation) as portal:
        portal.headers["Origin"] = PORTAL
        portal.follow_redirects = True
        phone = Phone(portal)
        phone.open(f"{parts.path.removeprefix(PORTAL_PATH)}?{parts.query}")
        yield phone


def _nominate(desk, election, phones):
    standing, proposing, seconding, mistaken = phones
    with standing() as phone:
        phone.stand()
        phone.send_entry("I stand.")
    for supporting in (proposing, seconding):
        with supporting() as phone:
            for candidate in CANDIDATES[1:]:
                assert "Thank you" in phone.name(candidate)
    with mistaken() as phone:
        phone.name("Nobody Known")

    for candidate in CANDIDATES[1:]:
        desk.accept_non_member(election, candidate)
    desk.refuse_nominee(election, "Nobody Known")
    desk.put_on_ballot(election)
    assert len(_choices(desk.world, election)) == len(CANDIDATES) + 1
    with standing() as phone:
        assert "You are not standing" in phone.press("Withdraw my candidacy")
    desk.put_on_ballot(election)


def _choices(world, election):
    draft = world.installation.client.get_draft(election.name)
    return definition_of(draft).questions[0].choices

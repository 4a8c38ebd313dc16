"""One set of scenarios, played at the command line and at the desk.

After each action, the officer must have been told exactly the expected `REASONS`, and the action
must be done or refused as expected. The model and the invariants judge the outcome.
"""

import re
from contextlib import closing
from copy import copy
from datetime import timedelta

import pytest

from lifecycle.choices import Choices
from lifecycle.model import GROUPS, MOTION, Election, Meeting, Person
from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk
from lifecycle.steps.elections import bring_to_result
from lifecycle.steps.mail import catch_up, invite
from lifecycle.steps.meetings import end_meeting
from lifecycle.steps.members import admit, correct, import_people
from lifecycle.world import World

pytestmark = pytest.mark.long

REASONS = {
    "exists": ("on the roll already; another", "already a member. Another"),
    "namesake": ("may be the same person", "Is this really another person"),
    "no address": ("is not an e-mail address",) * 2,
    "code exposed": ("former address of .* still work", "old address still works"),
    "changes a vote": ("may gain or lose the right to vote",) * 2,
    "takes part": ("can vote in budget",) * 2,
    "frozen": ("roll is frozen for a sealed election", "(member list|list of members) is frozen"),
    "has voted": ("has voted in a sealed election", "has voted in a secret ballot"),
    "latecomer": ("cannot vote in 'board'", "cannot vote in board"),
    "not invited": ("no invitation has been sent", "You have not sent the invitation"),
    "earlier end": ("only be moved to a later time",) * 2,
    "withholds": ("ewer than 3 ballots have the weight 5",) * 2,
    "may withhold": ("too few members of one weight", "If too few of them vote"),
    "unmasks": ("ewer than 20 voters share a weight",) * 2,
    "rare weight": (r"have these weights: 1 \(2\), 2 \(1\)",) * 2,
    "too many proxies": ("as many proxies as the meeting allows",) * 2,
    "chain": ("both give a proxy and hold one",) * 2,
    "has a proxy": ("has given a proxy already",) * 2,
}
"""The words of each refusal and warning: at the command line, and at the desk."""
STANDING = {"code exposed", "frozen", "withholds", "may withhold", "unmasks"}
"""The desk's pages say these for as long as they may matter, and so also beside other actions."""
NAMES = ("Ada Aalto", "Bert Brook", "Cleo Cruz", "Dina Dahl", "Emil Eck", "Fay Fox", "Gus Grey")
CHOOSE = Choices("scenario")


class Scene:
    """Seven members: three of weight 1, three of weight 5, and a young one. Nothing else yet."""

    def __init__(self, world):
        self.world, self.club, self.officer = world, world.club, world.officer
        self.people = [
            Person(
                name, name, f"m{at}@members.test", f"10{at}", GROUPS[at == 6], (1, 5, 1)[at // 3]
            )
            for at, name in enumerate(NAMES)
        ]
        import_people(world, CHOOSE, self.people, remove=False, replace_codes=False)
        for each in self.people:
            admit(world, each)
        self.check()

    def check(self):
        self.world.invariants.check()

    def does(self, action, *arguments, told=(), allowed=True, **options):
        self.world.shown.clear()
        self.world.attempt(action, *arguments, allowed=allowed, **options)
        shown, is_desk = " ".join(" ".join(self.world.shown).split()), type(self.officer) is Desk
        found = {name for name, words in REASONS.items() if re.search(words[is_desk], shown)}
        assert set(told) <= found <= {*told, *(STANDING if is_desk else ())}, f"{found}: {shown}"

    def is_refused(self, reason, action, *arguments, **options):
        self.does(action, *arguments, told=[reason] * bool(reason), allowed=False, **options)

    def draft(self, name, kind, *, weighted=False, groups=GROUPS[:1], meeting=None):
        ends = (self.world.now + timedelta(days=7)).replace(minute=0, second=0, microsecond=0)
        election = Election(name, name, kind, MOTION, groups, weighted, False, ends, meeting)
        if meeting:
            election.fixed = meeting.entitled(None)
        elif election.is_sealed:
            election.fixed = {it: (it, it.weight) for it in self.club.members if it.group in groups}
        return election

    def announce(self, name, kind, **terms):
        self.officer.announce(election := self.draft(name, kind, **terms))
        self.club.elections.append(election)
        return election

    def vote(self, election, people):
        for each in people:
            [cast] = self.world.post.voter(each).fill_in(election, "Yes")
            assert cast()
            election.ballots[each] = "Yes", each.weight


def _changed(person, **details):
    edited = copy(person)
    vars(edited).update(details)
    return edited


def members(scene):
    officer, (ada, bert, cleo, *_) = scene.officer, scene.people
    scene.is_refused("exists", officer.add, ada, is_namesake=False)
    namesake = Person("second", ada.name, "second@members.test", "200", GROUPS[0], 1)
    scene.is_refused("namesake", officer.add, namesake, is_namesake=False)
    misspelt = _changed(bert, email="bert at home")
    scene.is_refused("no address", officer.edit, bert, misspelt, replace_code=False)

    election = scene.announce("budget", "plain")
    invite(scene.world, CHOOSE, election)
    moved = _changed(bert, email="bert@elsewhere.test")
    scene.does(officer.edit, bert, moved, replace_code=False, told=["code exposed"])
    correct(scene.world, bert, moved)
    young = _changed(cleo, group=GROUPS[1])
    scene.does(officer.edit, cleo, young, replace_code=False, told=["changes a vote"])
    cleo.group = young.group
    scene.is_refused("takes part", officer.erase, ada)
    scene.does(officer.remove, ada)
    scene.club.remove(ada)
    scene.check()
    scene.does(officer.erase, ada)
    ada.is_erased = True


def frozen_roll(scene):
    officer, (ada, bert, *others) = scene.officer, scene.people
    election = scene.announce("board", "secret")
    invite(scene.world, CHOOSE, election)
    scene.vote(election, [ada])
    scene.is_refused("frozen", officer.remove, bert)
    scene.is_refused("frozen", officer.edit, bert, _changed(bert, weight=5), replace_code=False)
    options = {"remove": True, "replace_codes": False}
    scene.is_refused("frozen", import_people, scene.world, CHOOSE, [ada, *others], **options)
    scene.is_refused("has voted", officer.new_code, ada)
    scene.does(officer.new_code, bert)
    scene.world.issue_code(bert)
    late = Person("late", "Hugo Hart", "late@members.test", "200", GROUPS[0], 1)
    scene.does(officer.add, late, is_namesake=False, told=["latecomer"])
    admit(scene.world, late)
    catch_up(scene.world, CHOOSE)


def elections(scene):
    officer, election = scene.officer, scene.announce("dues", "secret", weighted=True)
    scene.does(officer.mail, election, "reminder", told=["not invited"])
    invite(scene.world, CHOOSE, election)
    scene.vote(election, scene.people[:4])
    scene.is_refused(None, officer.delete, election)
    scene.is_refused("earlier end", officer.extend, election, election.ends - timedelta(days=1))
    scene.does(officer.close, election, told=["withholds"])
    election.stage = "closed"
    scene.check()
    scene.is_refused(None, officer.extend, election, election.ends + timedelta(days=1))
    scene.is_refused(None, officer.confirm, election)
    bring_to_result(scene.world, CHOOSE, election)
    scene.check()
    scene.does(officer.confirm, election)
    election.stage = "final"
    scene.is_refused(None, officer.annul, election)
    rare = _changed(ada := scene.people[0], weight=2)
    officer.edit(ada, rare, replace_code=False)
    ada.weight = rare.weight
    scene.is_refused("rare weight", officer.announce, scene.draft("sale", "secret", weighted=True))


def meetings(scene):
    officer, (ada, bert, cleo, dina, *_) = scene.officer, scene.people
    officer.create_meeting(meeting := Meeting("agm", GROUPS[:1], weighted=True))
    scene.club.meeting = meeting
    invite(scene.world, CHOOSE, meeting)
    for each in (ada, bert):
        scene.does(officer.give_proxy, meeting, each, cleo)
        meeting.proxies[each] = cleo
    scene.is_refused("too many proxies", officer.give_proxy, meeting, dina, cleo)
    scene.is_refused("chain", officer.give_proxy, meeting, dina, ada)
    scene.is_refused("has a proxy", officer.give_proxy, meeting, ada, dina)
    scene.does(officer.check_in, meeting, present := scene.people[:6], present=True)
    for each in present:
        meeting.arrive(each)
    vote = scene.draft("motion", "secret", weighted=True, meeting=meeting)
    scene.does(officer.add_vote, vote, None, told=["may withhold", "unmasks"])
    [vote.name] = [each.name for each in scene.world.installation.client.get_meeting("agm").votes]
    scene.does(officer.open_vote, vote)
    scene.club.elections.append(vote)
    scene.check()
    scene.vote(vote, present[:4])
    scene.does(officer.close_vote, vote, told=["withholds"])
    vote.stage = "published"
    scene.check()
    end_meeting(scene.world, CHOOSE)


@pytest.mark.parametrize("interface", [CommandLine, Desk])
@pytest.mark.parametrize("scenario", [members, frozen_roll, elections, meetings])
def test_both_interfaces_do_refuse_and_warn_alike(scenario, interface):
    with closing(World()) as world:
        world.start(lambda _: None)
        world.officer = interface(world)
        scenario(scene := Scene(world))
        scene.check()

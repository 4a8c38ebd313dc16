"""One set of scenarios, played at the command line and at the desk.

After each action, the officer must have been told exactly the expected `REASONS`, and the action
must be done or refused as expected. The model and the invariants judge the outcome.
"""

import re
from contextlib import closing
from copy import copy
from datetime import timedelta
from typing import NamedTuple

import pytest

from lifecycle.choices import Choices
from lifecycle.installation import wait_until
from lifecycle.model import (
    GUESTS,
    MOTION,
    PAPER_DAYS,
    Election,
    Meeting,
    Paper,
    Person,
    personal_ballots,
)
from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk
from lifecycle.steps.elections import bring_to_result
from lifecycle.steps.mail import catch_up, invite
from lifecycle.steps.meetings import end_meeting, look_up_name, note_hands, welcome_guest
from lifecycle.steps.members import admit, correct, import_people
from lifecycle.world import World
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long


class Reason(NamedTuple):
    """Patterns for the words of a refusal or a warning. Without `desk`, both use the same."""

    command_line: str
    desk: str = ""

    def is_in(self, text, *, at_desk):
        pattern = self.desk if at_desk and self.desk else self.command_line
        return bool(re.search(pattern, text))


REASONS = {
    "exists": Reason("already a member; another", desk="already a member. Another"),
    "namesake": Reason("may be the same person", desk="Is this really another person"),
    "no address": Reason("is not an e-mail address"),
    "changes a vote": Reason("may gain or lose the right to vote"),
    "takes part": Reason("can vote in budget"),
    "frozen": Reason("roll is frozen for a sealed election", desk="member list is frozen"),
    "has voted": Reason("has voted in a sealed election", desk="has voted in a secret ballot"),
    "latecomer": Reason("cannot vote in 'board'", desk="cannot vote in board"),
    "not invited": Reason("no invitation has been sent", desk="You have not sent the invitation"),
    "earlier end": Reason("only be moved to a later time"),
    "unmasks": Reason("ewer than 20 voters share a weight"),
    "too many proxies": Reason("as many proxies as the meeting allows"),
    "chain": Reason("both give a proxy and hold one"),
    "has a proxy": Reason("has given a proxy already"),
    "no paper": Reason("takes no paper ballots"),
    "voted online": Reason("NO PAPER: .* has voted online", desk="No paper: has voted online"),
    "is marked": Reason("NO PAPER: .* was marked already", desk="Marked on "),
    "no ballot": Reason("NO PAPER: .* has no ballot", desk="Has no ballot in this vote"),
    "still open": Reason("online voting, which is still open", desk="Online voting is not over"),
    "few online": Reason("[Oo]nly 1 voted online"),
    "too many papers": Reason("makes 2 papers of 1 for 1 marks"),
    "paper missing": Reason("arks without a paper: 1"),
    "paper is over": Reason(
        "no more paper ballots are taken", desk="The paper ballots are finished"
    ),
    "awaits paper": Reason("waits for (its )?paper ballots"),
    "too many hands": Reason("adds up to 18, and those entitled had only 17"),
    "no hands": Reason("[Aa]ll totals are 0"),
    "secret hands": Reason("secret vote cannot be a show of hands"),
    "named hands": Reason("roll call cannot be a show of hands"),
    "hands annul": Reason(
        "annuls the open vote and its ballots", desk="show of hands annuls its ballots"
    ),
    "guest is member": Reason("is a member, so"),
}
STANDING = {"frozen", "unmasks"}
"""The desk's pages say these for as long as they may matter, and so also beside other actions."""
MEMBERS = (
    ("Ada Aalto", "members", 1),
    ("Bert Brook", "members", 1),
    ("Cleo Cruz", "members", 1),
    ("Dina Dahl", "members", 5),
    ("Emil Eck", "members", 5),
    ("Fay Fox", "members", 5),
    ("Gus Grey", "youth", 1),
)
"""The name, the group and the weight of each."""
CHOOSE = Choices("scenario")


class Scene:
    """A club with the seven `MEMBERS`, and nothing else yet."""

    def __init__(self, world):
        self.world = world
        self.club = world.club
        self.officer = world.officer
        self.is_at_desk = isinstance(world.officer, Desk)
        self.people = [
            Person(name, name, f"m{index}@members.test", f"10{index}", group, weight)
            for index, (name, group, weight) in enumerate(MEMBERS)
        ]
        import_people(world, CHOOSE, self.people, remove=False, replace_codes=False)
        for person in self.people:
            admit(world, person)
        self.check()

    def check(self):
        self.world.invariants.check()

    @property
    def messages(self):
        """All that the officer has been shown, with one space between the words."""
        text = " ".join(self.world.messages)
        return " ".join(text.split())

    def does(self, action, *arguments, reasons=(), allowed=True, **options):
        """Attempt an action, and check that the officer is shown exactly these `REASONS`."""
        self.world.messages.clear()
        self.world.attempt(action, *arguments, allowed=allowed, **options)
        text = self.messages
        stated = {
            name for name, reason in REASONS.items() if reason.is_in(text, at_desk=self.is_at_desk)
        }
        required = set(reasons)
        permitted = required | STANDING if self.is_at_desk else required
        assert required <= stated <= permitted, f"{stated}: {text}"

    def is_refused(self, reason, action, *arguments, **options):
        """Check that an action is refused. With None, no reason of `REASONS` may be shown."""
        reasons = [reason] if reason else []
        self.does(action, *arguments, reasons=reasons, allowed=False, **options)

    def draft(self, name, kind, *, weighted=False, meeting=None, paper_days=0):
        election = Election(
            id=name,
            name=name,
            kind=kind,
            choices=MOTION,
            groups=("members",),
            weighted=weighted,
            counts_every_ballot=False,
            ends=(self.world.now + timedelta(days=7)).replace(minute=0, second=0, microsecond=0),
            meeting=meeting,
            has_electorate=self.club.has_electorates,
            paper_days=paper_days,
        )
        if meeting:
            election.fixed = meeting.entitled(excluded=None)
        elif election.is_sealed or election.has_electorate:
            election.fixed = personal_ballots(self.club.members, election.groups)
        return election

    def announce(self, name, kind, **terms):
        election = self.draft(name, kind, **terms)
        self.officer.announce(election)
        self.club.elections.append(election)
        return election

    def add_vote(self, vote):
        self.officer.add_vote(vote, None)
        look_up_name(self.world, vote)
        return vote

    def mark(self, election, members):
        for member in members:
            self.world.post.expect_notice(election, member, allowed=True)
            self.does(self.officer.mark, election, member)
            election.marks[member] = member.weight

    def vote(self, election, members, choice="Yes"):
        for member in members:
            [cast] = self.world.post.voter_in(member, election).fill_in(election, choice)
            assert cast()
            election.ballots[member] = choice, member.weight


def _changed(person, **details):
    edited = copy(person)
    vars(edited).update(details)
    return edited


def members(scene):
    """Add, edit, remove and erase members, before and during a plain election."""
    officer = scene.officer
    ada, bert, cleo, *_ = scene.people
    scene.is_refused("exists", officer.add, ada, is_namesake=False)
    namesake = Person("second", ada.name, "second@members.test", "200", "members", 1)
    scene.is_refused("namesake", officer.add, namesake, is_namesake=False)
    misspelt = _changed(bert, email="bert at home")
    scene.is_refused("no address", officer.edit, bert, misspelt, replace_code=False)

    election = scene.announce("budget", "plain")
    invite(scene.world, CHOOSE, election)
    moved = _changed(bert, email="bert@elsewhere.test")
    scene.does(officer.edit, bert, moved, replace_code=True)
    correct(scene.world, bert, moved)
    scene.world.issue_code(bert)
    young = _changed(cleo, group="youth")
    scene.does(officer.edit, cleo, young, replace_code=False, reasons=["changes a vote"])
    cleo.group = young.group
    scene.is_refused("takes part", officer.erase, ada)
    scene.does(officer.remove, ada)
    scene.club.remove(ada)
    scene.check()
    scene.does(officer.erase, ada)
    ada.is_erased = True


def frozen_roll(scene):
    """Change members while a secret ballot with lasting codes freezes the roll."""
    officer = scene.officer
    ada, bert, *others = scene.people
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
    late = Person("late", "Hugo Hart", "late@members.test", "200", "members", 1)
    scene.does(officer.add, late, is_namesake=False, reasons=["latecomer"])
    admit(scene.world, late)
    catch_up(scene.world, CHOOSE)


def elections(scene):
    """Take a weighted secret ballot to its final result, and try actions at the wrong stage."""
    officer = scene.officer
    election = scene.announce("dues", "secret", weighted=True)
    scene.does(officer.mail, election, "reminder", reasons=["not invited"])
    invite(scene.world, CHOOSE, election)
    scene.vote(election, scene.people[:4])
    scene.is_refused(None, officer.delete, election)
    scene.is_refused("earlier end", officer.extend, election, election.ends - timedelta(days=1))
    scene.does(officer.close, election)
    election.stage = "closed"
    scene.check()
    scene.is_refused(None, officer.extend, election, election.ends + timedelta(days=1))
    scene.is_refused(None, officer.confirm, election)
    bring_to_result(scene.world, CHOOSE, election)
    scene.check()
    scene.does(officer.confirm, election)
    election.stage = "final"
    scene.is_refused(None, officer.annul, election)
    ada = scene.people[0]
    rare = _changed(ada, weight=2)
    officer.edit(ada, rare, replace_code=False)
    ada.weight = rare.weight
    # A weight that one member has is no obstacle, but two ballots are not opened.
    sale = scene.announce("sale", "secret", weighted=True)
    invite(scene.world, CHOOSE, sale)
    scene.vote(sale, scene.people[:2])
    scene.does(officer.close, sale)
    sale.stage = "closed"
    bring_to_result(scene.world, CHOOSE, sale)
    assert sale.stage == "annulled"


def meetings(scene):
    """Give proxies up to their limits, and hold a secret vote that counts a rare weight."""
    officer = scene.officer
    ada, bert, cleo, dina, *_ = scene.people
    meeting = Meeting("agm", ("members",), weighted=True)
    officer.create_meeting(meeting)
    scene.club.meeting = meeting
    invite(scene.world, CHOOSE, meeting)
    for member in (ada, bert):
        scene.does(officer.give_proxy, meeting, member, cleo)
        meeting.proxies[member] = cleo
    scene.is_refused("too many proxies", officer.give_proxy, meeting, dina, cleo)
    scene.is_refused("chain", officer.give_proxy, meeting, dina, ada)
    scene.is_refused("has a proxy", officer.give_proxy, meeting, ada, dina)
    present = scene.people[:6]
    scene.does(officer.check_in, meeting, present, present=True)
    for member in present:
        meeting.arrive(member)
    vote = scene.draft("motion", "secret", weighted=True, meeting=meeting)
    scene.does(officer.add_vote, vote, None)
    [vote.name] = [item.name for item in scene.world.installation.client.get_meeting("agm").votes]
    scene.does(officer.open_vote, vote)
    scene.club.elections.append(vote)
    scene.check()
    scene.vote(vote, present[:4])
    scene.does(officer.close_vote, vote)
    vote.stage = "published"
    scene.check()
    end_meeting(scene.world, CHOOSE)


def paper(scene):
    """Mark members for paper, and count their papers with the tellers' usual mistakes."""
    officer = scene.officer
    ada, bert, cleo, dina, emil, fay, _ = scene.people
    scene.club.has_electorates = True
    scene.club.has_offline_votes = True
    online = scene.announce("budget", "plain")
    invite(scene.world, CHOOSE, online)
    scene.is_refused("no paper", officer.mark, online, ada)
    election = scene.announce("dues", "secret", weighted=True, paper_days=PAPER_DAYS)
    invite(scene.world, CHOOSE, election)
    scene.vote(election, [ada])
    scene.is_refused("voted online", officer.mark, election, ada)
    scene.mark(election, [bert, dina, emil, fay])
    scene.is_refused("is marked", officer.mark, election, bert)
    papers = [Paper(bert, None, 1), Paper(dina, "No", 5), Paper(emil, "No", 5), Paper(fay, "No", 5)]
    scene.is_refused("still open", officer.count_papers, election, papers, as_totals=True)
    scene.does(officer.close, election, reasons=["few online"])
    election.end_voting(scene.world.now)
    scene.check()
    for action in (officer.open_ballots, officer.delete):
        # The desk has no button, and its page warns that Ada's weight has no other online ballot.
        scene.is_refused("few online" if scene.is_at_desk else "awaits paper", action, election)
    twice = papers[:1] * 2
    scene.is_refused("too many papers", officer.count_papers, election, twice, as_totals=True)
    scene.mark(election, [cleo])
    election.late_marks += 1
    Desk(scene.world).type_papers(election, papers, as_totals=False)
    believed = [*papers, Paper(cleo, "No", 1)]
    options = {"reasons": ["paper missing", "few online"], "allowed": False}
    scene.does(officer.finish_paper, election, believed, **options)
    scene.does(officer.finish_paper, election, papers, reasons=["few online"])
    election.finish_paper(papers)
    scene.check()
    scene.is_refused("paper is over", officer.count_papers, election, twice, as_totals=True)
    bring_to_result(scene.world, CHOOSE, election)


def _on_paper_again(scene, vote, member):
    """Hold a further vote of a meeting, in which a member who had a paper before gets another."""
    officer = scene.officer
    papers = [Paper(member, "Yes", member.weight)]
    scene.does(officer.open_vote, vote)
    scene.club.elections.append(vote)
    scene.mark(vote, [member])
    if scene.is_at_desk:
        assert "Hand out one paper for" in scene.world.messages[-1]
    scene.is_refused("is marked", officer.mark, vote, member)
    scene.does(officer.close_vote, vote)
    vote.end_voting(scene.world.now)
    scene.does(officer.count_papers, vote, papers, as_totals=False)
    vote.finish_paper(papers)
    scene.check()
    wait_until(lambda: scene.world.post.has_notice(vote, member), "the meeting's mail about paper")


def _replace_by_hands(scene, vote, totals, voter):
    """Open a vote, let one member cast a ballot, and then enter a show of hands in its place."""
    officer = scene.officer
    scene.does(officer.open_vote, vote)
    scene.club.elections.append(vote)
    scene.vote(vote, [voter])
    warnings = ["hands annul"] if scene.is_at_desk else []
    for reason, wrong in (
        ("too many hands", totals | {"No": 6}),
        ("no hands", dict.fromkeys(MOTION, 0)),
    ):
        scene.does(officer.enter_hands, vote, wrong, reasons=[reason, *warnings], allowed=False)
    scene.does(officer.enter_hands, vote, totals, reasons=["hands annul"])


def hands_and_guests(scene):
    """Hold a meeting with a guest, a roll call with a paper, and a show of hands."""
    world = scene.world
    officer = scene.officer
    ada, bert, *present, _ = scene.people
    scene.club.has_electorates = True
    scene.club.has_offline_votes = True
    meeting = Meeting("agm", ("members",), weighted=True, takes_paper=True)
    officer.create_meeting(meeting)
    scene.club.meeting = meeting
    invite(world, CHOOSE, meeting)
    false_guest = Person("false", bert.name, "", bert.name, GUESTS, 0)
    scene.is_refused("guest is member", officer.give_proxy, meeting, ada, false_guest)
    guest = welcome_guest(world, meeting, ada, "Gil Guest")
    scene.does(officer.check_in, meeting, [guest, *present], present=True)
    meeting.present |= {guest, *present}
    terms = {"weighted": True, "meeting": meeting, "paper_days": 1}
    roll_call = scene.draft("named", "plain", **terms)
    roll_call.is_roll_call = True
    totals = {"Yes": 11, "No": 5, "Abstain": 1}
    scene.is_refused("named hands", officer.enter_hands, scene.add_vote(roll_call), totals)
    secret = scene.add_vote(scene.draft("secret", "secret", **terms))
    scene.is_refused("secret hands", officer.enter_hands, secret, totals)
    by_hands = scene.add_vote(scene.draft("shown", "plain", **terms))

    scene.does(officer.open_vote, roll_call)
    scene.club.elections.append(roll_call)
    scene.vote(roll_call, present[:3])
    scene.is_refused("no ballot", officer.mark, roll_call, bert)
    scene.mark(roll_call, [ada])
    scene.does(officer.close_vote, roll_call)
    roll_call.end_voting(world.now)
    reason = None if scene.is_at_desk else "awaits paper"  # the desk has no button
    scene.is_refused(reason, officer.open_vote, by_hands)
    scene.is_refused("awaits paper", officer.enter_hands, by_hands, totals)
    scene.is_refused("awaits paper", officer.end_meeting, meeting)
    papers = [Paper(ada, "No", 1)]
    scene.does(officer.count_papers, roll_call, papers, as_totals=False)
    roll_call.finish_paper(papers)
    scene.check()
    _on_paper_again(scene, scene.add_vote(scene.draft("again", "plain", **terms)), ada)

    _replace_by_hands(scene, by_hands, totals, voter=present[0])
    choices = ("Abstain", "Yes", "Yes", "Yes", "No")
    voters = zip([ada, *present], choices, strict=True)
    note_hands(world, by_hands, {member: (choice, member.weight) for member, choice in voters})
    scene.check()
    end_meeting(world, CHOOSE)


@pytest.mark.parametrize("interface", first_in_gate([Desk, CommandLine]))
@pytest.mark.parametrize(
    "scenario", [members, frozen_roll, elections, meetings, paper, hands_and_guests]
)
def test_both_interfaces_do_refuse_and_warn_alike(scenario, interface):
    with closing(World()) as world:
        world.start(lambda _: None)
        world.officer = interface(world)
        scene = Scene(world)
        scenario(scene)
        scene.check()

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
from lifecycle.installation import until
from lifecycle.model import GROUPS, GUESTS, MOTION, PAPER_DAYS, Election, Meeting, Paper, Person
from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk
from lifecycle.steps.elections import bring_to_result
from lifecycle.steps.mail import catch_up, invite
from lifecycle.steps.meetings import end_meeting, note_hands, welcome_guest
from lifecycle.steps.members import admit, correct, import_people
from lifecycle.world import World
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long

REASONS = {
    "exists": ("already a member; another", "already a member. Another"),
    "namesake": ("may be the same person", "Is this really another person"),
    "no address": ("is not an e-mail address",) * 2,
    "code exposed": ("former address of .* still work", "old address still works"),
    "changes a vote": ("may gain or lose the right to vote",) * 2,
    "takes part": ("can vote in budget",) * 2,
    "frozen": ("roll is frozen for a sealed election", "member list is frozen"),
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
    "no paper": ("takes no paper ballots",) * 2,
    "voted online": ("NO PAPER: .* has voted online", "No paper: has voted online"),
    "is marked": ("NO PAPER: .* was marked already", "Marked on "),
    "no ballot": ("NO PAPER: .* has no ballot", "Has no ballot in this vote"),
    "still open": ("online voting, which is still open", "Online voting is not over"),
    "few online": ("[Oo]nly 1 voted online",) * 2,
    "too many papers": ("makes 2 papers of 1 for 1 marks",) * 2,
    "paper missing": ("arks without a paper: 1",) * 2,
    "paper is over": ("no more paper ballots are taken", "The paper ballots are finished"),
    "awaits paper": ("waits for (its )?paper ballots",) * 2,
    "too many hands": ("adds up to 18, and those entitled had only 17",) * 2,
    "no hands": ("[Aa]ll totals are 0",) * 2,
    "secret hands": ("secret vote cannot be a show of hands",) * 2,
    "named hands": ("roll call cannot be a show of hands",) * 2,
    "hands annul": ("annuls the open vote and its ballots", "show of hands annuls its ballots"),
    "guest is member": ("is a member, so",) * 2,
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
        shown = " ".join(" ".join(self.world.shown).split())
        is_desk = type(self.officer) is Desk
        found = {name for name, words in REASONS.items() if re.search(words[is_desk], shown)}
        assert set(told) <= found <= {*told, *(STANDING if is_desk else ())}, f"{found}: {shown}"

    def is_refused(self, reason, action, *arguments, **options):
        self.does(action, *arguments, told=[reason] * bool(reason), allowed=False, **options)

    def draft(self, name, kind, *, weighted=False, meeting=None, paper_days=0):
        groups = GROUPS[:1]
        ends = (self.world.now + timedelta(days=7)).replace(minute=0, second=0, microsecond=0)
        election = Election(name, name, kind, MOTION, groups, weighted, False, ends, meeting)
        election.has_electorate = self.club.has_electorates
        election.paper_days = paper_days
        if meeting:
            election.fixed = meeting.entitled(None)
        elif election.is_sealed or election.has_electorate:
            election.fixed = {it: (it, it.weight) for it in self.club.members if it.group in groups}
        return election

    def announce(self, name, kind, **terms):
        self.officer.announce(election := self.draft(name, kind, **terms))
        self.club.elections.append(election)
        return election

    def add_vote(self, vote):
        self.officer.add_vote(vote, None)
        agenda = self.world.installation.client.get_meeting(vote.meeting.name).votes
        [vote.name] = [each.name for each in agenda if each.draft.title == vote.id]
        return vote

    def mark(self, election, people):
        for each in people:
            self.world.post.expect_notice(election, each, allowed=True)
            self.does(self.officer.mark, election, each)
            election.marks[each] = each.weight

    def vote(self, election, people, choice="Yes"):
        for each in people:
            [cast] = self.world.post.voter_in(each, election).fill_in(election, choice)
            assert cast()
            election.ballots[each] = choice, each.weight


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
    officer = scene.officer
    election = scene.announce("dues", "secret", weighted=True)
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
    scene.does(officer.add_vote, vote, None, told=["may withhold"])
    [vote.name] = [each.name for each in scene.world.installation.client.get_meeting("agm").votes]
    scene.does(officer.open_vote, vote)
    scene.club.elections.append(vote)
    scene.check()
    scene.vote(vote, present[:4])
    scene.does(officer.close_vote, vote, told=["withholds"])
    vote.stage = "published"
    scene.check()
    end_meeting(scene.world, CHOOSE)


def paper(scene):
    officer, (ada, bert, cleo, dina, emil, fay, _) = scene.officer, scene.people
    scene.club.has_electorates = scene.club.has_offline_votes = True
    invite(scene.world, CHOOSE, online := scene.announce("budget", "plain"))
    scene.is_refused("no paper", officer.mark, online, ada)
    election = scene.announce("dues", "secret", weighted=True, paper_days=PAPER_DAYS)
    invite(scene.world, CHOOSE, election)
    scene.vote(election, [ada])
    scene.is_refused("voted online", officer.mark, election, ada)
    scene.mark(election, [bert, dina, emil, fay])
    scene.is_refused("is marked", officer.mark, election, bert)
    papers = [Paper(bert, None, 1), *(Paper(each, "No", 5) for each in (dina, emil, fay))]
    scene.is_refused("still open", officer.count_papers, election, papers, as_totals=True)
    scene.does(officer.close, election, told=["few online"])
    election.end_voting(scene.world.now)
    scene.check()
    for action in (officer.open_ballots, officer.delete):
        scene.is_refused("awaits paper" if type(officer) is CommandLine else None, action, election)
    twice = papers[:1] * 2
    scene.is_refused("too many papers", officer.count_papers, election, twice, as_totals=True)
    scene.mark(election, [cleo])
    election.late_marks += 1
    Desk(scene.world).type_papers(election, papers, as_totals=False)
    believed = [*papers, Paper(cleo, "No", 1)]
    options = {"told": ["paper missing", "few online"], "allowed": False}
    scene.does(officer.finish_paper, election, believed, **options)
    scene.does(officer.finish_paper, election, papers, told=["few online"])
    election.finish_paper(papers)
    scene.check()
    scene.is_refused("paper is over", officer.count_papers, election, twice, as_totals=True)
    bring_to_result(scene.world, CHOOSE, election)


def _on_paper_again(scene, vote, member):
    officer = scene.officer
    papers = [Paper(member, "Yes", member.weight)]
    scene.does(officer.open_vote, vote)
    scene.club.elections.append(vote)
    scene.mark(vote, [member])
    assert type(officer) is not Desk or "Hand out one paper for" in scene.world.shown[-1]
    scene.is_refused("is marked", officer.mark, vote, member)
    scene.does(officer.close_vote, vote)
    vote.end_voting(scene.world.now)
    scene.does(officer.count_papers, vote, papers, as_totals=False)
    vote.finish_paper(papers)
    scene.check()
    until(lambda: scene.world.post.has_notice(vote, member), "the meeting's mail about paper")


def hands_and_guests(scene):
    world, officer, (ada, bert, *present, _) = scene.world, scene.officer, scene.people
    scene.club.has_electorates = scene.club.has_offline_votes = True
    officer.create_meeting(meeting := Meeting("agm", GROUPS[:1], weighted=True, takes_paper=True))
    scene.club.meeting = meeting
    invite(world, CHOOSE, meeting)
    false_guest = Person("false", bert.name, "", bert.name, GUESTS, 0)
    scene.is_refused("guest is member", officer.give_proxy, meeting, ada, false_guest)
    guest = welcome_guest(world, meeting, ada, "Gil Guest")
    scene.does(officer.check_in, meeting, [guest, *present], present=True)
    meeting.present |= {guest, *present}
    terms = {"weighted": True, "meeting": meeting, "paper_days": 1}
    named = scene.draft("named", "plain", **terms)
    named.is_roll_call = True
    totals = {"Yes": 11, "No": 5, "Abstain": 1}
    scene.is_refused("named hands", officer.enter_hands, scene.add_vote(named), totals)
    secret = scene.add_vote(scene.draft("secret", "secret", **terms))
    scene.is_refused("secret hands", officer.enter_hands, secret, totals)
    shown = scene.add_vote(scene.draft("shown", "plain", **terms))

    scene.does(officer.open_vote, named)
    scene.club.elections.append(named)
    scene.vote(named, present[:3])
    scene.is_refused("no ballot", officer.mark, named, bert)
    scene.mark(named, [ada])
    scene.does(officer.close_vote, named)
    named.end_voting(world.now)
    reason = "awaits paper" if type(officer) is CommandLine else None  # the desk has no button
    scene.is_refused(reason, officer.open_vote, shown)
    scene.is_refused("awaits paper", officer.enter_hands, shown, totals)
    scene.is_refused("awaits paper", officer.end_meeting, meeting)
    scene.does(officer.count_papers, named, papers := [Paper(ada, "No", 1)], as_totals=False)
    named.finish_paper(papers)
    scene.check()
    _on_paper_again(scene, scene.add_vote(scene.draft("again", "plain", **terms)), ada)

    scene.does(officer.open_vote, shown)
    scene.club.elections.append(shown)
    scene.vote(shown, present[:1])
    for reason, wrong in (
        ("too many hands", totals | {"No": 6}),
        ("no hands", dict.fromkeys(MOTION, 0)),
    ):
        warned = ["hands annul"] * (type(officer) is Desk)
        scene.does(officer.enter_hands, shown, wrong, told=[reason, *warned], allowed=False)
    scene.does(officer.enter_hands, shown, totals, told=["hands annul"])
    choices = ("Abstain", "Yes", "Yes", "Yes", "No")
    voters = zip([ada, *present], choices, strict=True)
    note_hands(world, shown, {each: (choice, each.weight) for each, choice in voters})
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
        scenario(scene := Scene(world))
        scene.check()

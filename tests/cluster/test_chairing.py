"""Hands, the debate, roll calls and paper, at the chair's desk and terminal, on a real node."""

import json
import shlex
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import Client, Hands, Papers, PaperStack, VoteState
from quorate_counting.rules import Majority
from quorate_office.meetings import hands, votes
from quorate_office.publishing import find_publication
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.electorates.announced import Electorate
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import Officer, officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SHARES = {"Ada": "125.50", "Bob": "74.50", "Cyd": "100", "Dan": "200", "Eve": "300", "Flo": "200"}
YES, NO = 0, 1
FILE = """\
name = "{name}"
title = "Owners' meeting"
groups = ["members"]
max_proxies = 1
codes = "election"
weighted = true
"""


class Owners:
    """A meeting at which Ada, Bob, Cyd and Dan are present, and Ada represents Eve: 800 shares."""

    def __init__(self, name, client, desk, capsys):
        self.name, self.client, self.desk, self._capsys = name, client, desk, capsys
        self.screen = Officer(desk.browser)

    def run(self, line, exit_code=0):
        command, *words = shlex.split(line)
        code = main(["meeting", command, self.name, *words])
        out, err = self._capsys.readouterr()
        assert code == exit_code, out + err
        return " ".join((out + err).split()) if "--json" not in words else json.loads(out)

    @property
    def meeting(self):
        return self.client.get_meeting(self.name, numbers=True)

    def letter(self, member):
        return Electorate.of(self.client, open_codes(Path("letters.csv")), self.name).letters(
            [member]
        )[0]

    def cast(self, member, choice, card=0):
        key = self.client.voter_by_code(code=self.letter(member).code)
        assert self.client.cast_vote(self.meeting.current.name, [[choice]], by=key, card=card)

    def chair(self, expected=""):
        eventually(lambda: expected in self.desk.open(f"/meeting?name={self.name}"), expected)
        return self.desk.text

    def projector(self):
        return self.screen.open(f"/meeting/projector?name={self.name}")

    def follow(self, start):
        return self.desk.follow(next(it for it in self.desk.page.links if it.startswith(start)))


@pytest.fixture(scope="module")
def office(tmp_path_factory):
    folder = tmp_path_factory.mktemp("owners")
    rows = [f"{name},members,{share}" for name, share in SHARES.items()]
    (folder / "members.csv").write_text("\n".join(("name,group,weight", *rows)))
    with LocalCluster(folder / "cluster", nodes=1), pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("QUORATE_CLUSTER", str(folder / "cluster"))
        words = ["members.csv", "--codes", "letters.csv", "--weight-unit", "0.01"]
        assert main(["roll", "import", *words]) == 0
        with Client(folder / "cluster") as client, officer_at_desk(folder) as desk:
            yield folder, client, desk


@pytest.fixture
def owners(office, capsys):
    folder, client, desk = office
    owners = Owners(f"agm{len(client.list_meetings())}", client, desk, capsys)
    (folder / "agm.toml").write_text(FILE.format(name=owners.name))
    assert main(["meeting", "create", "agm.toml"]) == 0
    for line in ("begin", "check-in Ada Bob Cyd Dan", "proxy Eve --to Ada"):
        owners.run(line)
    return owners


def test_hands_replace_an_open_vote_only_after_every_check(owners):
    desk = owners.desk
    owners.run("add 'Mend the roof?' --casting-vote")
    owners.run("open")
    owners.cast("Bob", YES)
    owners.chair()
    form = owners.follow("Show of hands instead")
    assert "Members entitled to vote: 5. Their shares add up to 800." in form
    assert "annuls its ballots (1 so far)" in form
    assert "is not a valid share" in desk.press("Show the outcome", {"weights0": "many"})
    assert "had only 800.00" in desk.press("Show the outcome", {"weights0": "800,01"})
    typed = {"weights0": "125,50", "weights1": "300"}
    assert "Rejected" in desk.press("Show the outcome", typed)
    assert "Tied" in desk.press("Annul the ballots", {"weights0": "300"})  # edited after the look
    assert [(it.state, it.ballots) for it in owners.meeting.votes] == [(VoteState.OPEN, 1)]

    desk.press("Annul the ballots", times=2)
    assert "No 300 50.0% Needed: 300.01 Abstain 0" in owners.chair("Tied")
    desk.press("Record the casting vote", {"answer": "yes"})
    assert "Show of hands" in owners.projector()
    assert "Votes by shares" in owners.screen.text
    assert "Adopted The chair's casting vote decided." in owners.screen.text
    assert [it.state for it in owners.meeting.votes] == [VoteState.ANNULLED, VoteState.PUBLISHED]


def test_impossible_totals_are_refused_and_named_members_are_added_up(owners):
    desk = owners.desk
    for title in ("Roof?", "Lift?", "Fence?"):
        owners.run(f"add {title}")
    assert "cannot add up to 7.00" in owners.run("hands 1 --for 7 --against 5 --yes", 6)
    assert "'Flo' was not entitled" in owners.run("hands 1 --member no=Flo --yes", 6)
    assert "two choices" in owners.run("hands 1 --member no=Bob --member abstain=Bob --yes", 6)
    line = "hands 1 --member against=Bob --member abstain=Eve --member none=Cyd --yes"
    assert "not named: 2; say how they voted with --others" in owners.run(line, 6)
    line += " --others for"
    assert "'No' 74.50 (9.3%)" in owners.run(line)
    assert owners.run(f"{line} --json")["result"]["questions"][0]["counts"] == [32550, 7450, 30000]
    assert "800.00 yes" in owners.run("hands 2 --others for --yes")

    desk.open(f"/meeting/hands?name={owners.name}&vote=3")
    assert "cannot add up to 7.00" in desk.press("Show the outcome", {"weights0": "7"})
    owners.follow("Tick members")
    [eve] = [str(it.number) for it in owners.client.list_voters() if it.name == "Eve"]
    shown = desk.press("Show the outcome", {"hand1": eve})
    assert "Members without a tick: 4. Say how they voted." in shown
    shown = desk.press("Show the outcome", {"others": "0"})
    assert "Members without a tick: 4. They count as “Yes”." in shown
    assert "500, which is 62.5% of what those entitled hold" in shown
    desk.press("Enter the result")
    assert "500 yes, 300 no" in owners.chair("Fence?")


def test_hand_of_a_member_or_a_guest_counts_for_their_proxies(owners):
    assert "similar name: Dan" in owners.run("proxy Flo --to Dann --guest", 6)
    owners.run("proxy Flo --to Dann --guest --yes")
    owners.run("check-in Dann")
    owners.run("add Roof? --one-vote-each")
    form = owners.desk.open(f"/meeting/hands?name={owners.name}&vote=1")
    assert "Ada also votes for: Eve Dann also votes for: Flo" in form
    typed = {"heads0": "3", "heads1": "1"}
    assert "include the proxies (2)" in owners.desk.press("Show the outcome", typed)
    listed = "Ada Eve (proxy: Ada) Bob Cyd Dan Dann Guest Flo (proxy: Dann)"
    assert listed in owners.follow("Tick members")
    entered = owners.run("hands 1 --member no=Ada --member no=Dann --others for --yes")
    assert "not named, and count as for: 3" in entered
    assert "Rejected: 3 yes, 3 no" in entered


def test_desk_records_a_guest_who_resembles_a_member_only_when_told_so(owners):
    owners.desk.open(f"/meeting/proxies?name={owners.name}")
    typed = {"member": "Flo", "holder": "Dann", "guest": "yes"}
    assert "similar name: Dan" in owners.desk.press("Save the proxy", typed)
    assert len(owners.meeting.proxies) == 1
    owners.desk.press("Save the proxy", {"unlike": "yes"})
    assert len(owners.meeting.proxies) == 2


def test_script_puts_an_unamended_motion_only_with_yes(owners):
    owners.run("add 'Spend 900?' --roll-call")
    assert owners.run("add 'Only 800?' --amends 1 --json")["roll_call"]
    owners.run("open")
    assert "nobody has voted" in owners.run("close", 2)
    owners.cast("Bob", YES)
    assert "still missing: 4 of 5" in owners.run("close")
    refusal = owners.run("open", 2)
    assert "has not been reworded" in refusal
    assert "quorate meeting reword" in refusal
    assert "confirm with --yes" in refusal
    assert owners.meeting.votes[1].state == VoteState.PREPARED
    [warning] = owners.run("open --yes --json")["warnings"]
    assert "has not been reworded" in warning


def test_desk_asks_again_if_a_further_proxy_is_lost_before_the_chair_confirms(owners):
    desk = owners.desk
    owners.run("add Contract? --exclude Ada --exclude Bob")
    owners.chair()
    assert "Eve has no vote" in desk.press("Open the vote")
    owners.run("proxy Flo --to Bob")
    assert "Flo has no vote" in desk.press("Open the vote anyway")
    assert owners.meeting.current is None
    assert "Voting is open" in desk.press("Open the vote anyway")


def test_repeating_an_interrupted_entry_of_hands_finishes_it_and_changes_no_other(owners, office):
    owners.run("add 'Mend the roof?'")
    owners.run("open")
    owners.cast("Bob", YES)
    first = owners.meeting.current.name
    votes.annul_vote(owners.client, office[0], first, "Then the desk died.")
    line = "hands 1 --for 425,50 --against 174.50 --abstain 200 --yes --json"
    done, again = owners.run(line), owners.run(line)
    assert (done["outcome"], again["outcome"]) == ("DONE", "UNCHANGED")
    assert (done["annulled"], done["vote"]) == (first, hands.hands_name(first))
    assert done["result"]["questions"][0]["counts"] == [42550, 17450, 20000]
    assert "annul it first" in owners.run("hands 1 --for 800 --yes", 3)
    assert len(owners.meeting.votes) == 2


def test_the_preview_is_the_result_of_a_double_majority_and_a_runoff_follows_hands(owners):
    client = owners.client
    question = votes.motion("Build a lift?")
    both = replace(question, heads_majority=Majority())
    assert client.put_vote(owners.name, votes.draft_of(both, weighted=True))
    assert "need the heads too" in owners.run("hands 1 --for 500 --against 300 --yes", 2)
    typed = "hands 1 --for 500 --against 300 --yes --heads for=2 --heads no="
    assert "only 5 members" in owners.run(f"{typed}4", 3)
    totals = Hands((2, 3, 0, 0), (50000, 30000, 0, 0))
    preview = hands.preview_hands(hands.plan_hands(client, owners.name, "1"), totals)
    assert "Rejected" in owners.run(f"{typed}3")
    assert preview.results == find_publication(client, f"{owners.name}-1").results

    people = "--candidate Ann --candidate Ben --candidate Cy --one-vote-each"
    owners.run(f"add Chair? {people} --majority 'more than 1/2'")
    assert "the choices are" in owners.run("hands 2 --total Anne=2 --yes", 2)
    owners.run("hands 2 --total ann=2 --total Ben=2 --total Cy=1 --yes")
    owners.run("runoff 2")
    assert "Ben" in owners.run("hands 2a --total Ann=1 --total Ben=3 --abstain 1 --yes")
    assert [it.ballots for it in owners.meeting.votes] == [5, 5, 5]


def test_hands_are_entered_after_the_end_with_the_attendance_of_their_time(owners):
    owners.run("add Paint? --one-vote-each")
    owners.run("add Secret? --secret --one-vote-each")
    owners.run("add Named? --roll-call")
    assert "secret vote cannot" in owners.run("hands 2 --for 1 --yes", 3)
    assert "roll call cannot" in owners.run("hands 3 --for 1 --yes", 3)
    assert "both secret and a roll call" in owners.run("reword 2 --roll-call", 2)
    held = datetime.now(UTC)
    owners.run("check-out Ada")
    assert "only 3 members" in owners.run("hands 1 --for 5 --yes", 3)
    owners.run("check-out Bob Cyd Dan")
    owners.run("end --yes")
    owners.chair()
    assert "entitled to vote: 0. That was at the end" in owners.follow("Enter a show of hands")
    assert "Enter when the show" in owners.desk.press("Show the outcome", {"heads0": "5"})
    typed = {"held": "2001-01-01T20:00"}
    assert "a time during the meeting" in owners.desk.press("Show the outcome", typed)
    assert "--held" in owners.run("hands 1 --for 5 --yes", 6)
    late = (held + timedelta(hours=1)).isoformat()
    assert "not during the meeting" in owners.run(f"hands 1 --for 5 --yes --held {late}", 6)
    assert "Adopted" in owners.run(f"hands 1 --for 5 --yes --held {held.isoformat()}")


def test_hands_get_no_other_outcome_than_the_chair_was_shown(owners, monkeypatch):
    def check_out(*_, **__):
        assert owners.client.set_attendance(owners.name, owners.letter("Ada").number, present=False)

    owners.run("add Paint? --one-vote-each --majority 'more than 1/2' --majority-of present")
    held = datetime.now(UTC)
    with monkeypatch.context() as patch:
        patch.setattr("quorate_cli.commands.meeting.hands.confirm", check_out)
        assert "look at it again" in owners.run("hands 1 --for 2 --against 1", 3)

    line = f"hands 1 --for 2 --against 1 --held {held.isoformat()}"
    owners.run("proxy Flo --to Bob")
    assert "have changed since" not in owners.run(line, 2)
    for share in ("100", SHARES["Flo"]):
        assert main(["roll", "edit", "Flo", "--weight", share, "--codes", "letters.csv"]) == 0
    entered = owners.run(f"{line} --yes")
    assert ("have changed since" in entered, "Rejected" in entered) == (True, True)


def test_the_chair_shows_a_motion_and_sees_who_is_missing_and_who_voted_how(owners):
    desk = owners.desk
    owners.run("add 'Mend the roof?'")
    owners.chair()
    desk.follow("Add a motion")
    typed = {"q0.text": "Sell the <yard>?", "roll_call": "yes", "position": "0"}
    assert "both secret and a roll call" in desk.press("Save", typed | {"secret": "yes"})
    desk.press("Save", {"secret": []})
    assert "Agenda Mend the roof? Sell the <yard>?" in owners.projector()
    desk.press("Put on the screen: Sell", times=2)
    assert "Roll call Sell the <yard>?" in owners.projector()
    assert "Mend the roof?" not in owners.screen.text

    assert "Not voted yet Ada Bob Cyd Dan Eve (proxy: Ada)" in desk.press("Open the vote")
    owners.cast("Bob", NO)
    owners.cast("Ada", YES, owners.meeting.proxies[0].card)
    assert "Not voted yet Ada Cyd Dan Agenda" in owners.chair()
    assert "Cyd" not in owners.projector()
    assert "still missing: 3 of 5" in desk.press("Close the vote")
    assert owners.meeting.current.state == VoteState.OPEN
    desk.press("Close the vote anyway")
    assert "Ballots cast: 2 of 5" in owners.chair("Adopted")
    assert "Ballots cast: 2 of 5" in owners.projector()
    names = "Yes (1) Eve (300 shares) (proxy: Ada) No (1) Bob (74.50 shares) Did not vote (3)"
    assert names in owners.chair("Adopted")
    desk.press("Put on the screen")
    desk.press("Take off the screen")
    assert "Agenda" in owners.projector()
    desk.press("Put the result on the screen")
    assert "Adopted" in owners.projector()


def test_a_vote_with_only_marks_closes_and_waits_for_its_papers(owners):
    desk, client = owners.desk, owners.client
    owners.run("add 'Mend the roof?'")
    owners.run("add Paint?")
    owners.chair()
    desk.press("Allow paper", times=2)
    desk.press("Open the vote")
    vote = owners.meeting.current.name
    assert client.mark_paper(vote, owners.letter("Cyd").number)
    assert "0 of 5 ballots are in · 1 on paper" in owners.chair()
    assert "Eve (proxy: Ada) Voting on paper Cyd" in desk.text
    assert "still missing: 4 of 5" in desk.press("Close the vote")
    assert "Paper 1 of 1" in desk.press("Close the vote anyway")
    assert "Open the vote" not in owners.chair()
    assert "Paper 1 of 1" in owners.follow("Enter the paper ballots")
    assert "The paper ballots are being counted." in owners.projector()
    assert owners.run("close --json")["outcome"] == "AWAITS_PAPER"
    assert "waits for paper" in owners.run("show")
    for line in ("open", "repeat 1", "hands 2 --for 1 --yes", "end --yes"):
        assert "waits for its paper ballots" in owners.run(line, 3)
    assert len(owners.meeting.votes) == 2

    stack = PaperStack((Papers(b"[[1]]", weight=10000),), bytes(16))
    assert client.count_papers(vote, stack, before=0)
    assert client.finish_paper(vote, marks=1, papers=1)
    owners.chair("Rejected")
    assert "Papers entered: 1 of 1" in owners.projector()
    desk.press("Open the vote")
    owners.cast("Bob", YES)
    desk.press("Close the vote")
    desk.press("Close the vote anyway")  # without marks, that is all
    owners.chair("Adopted")


def test_a_secret_vote_is_counted_by_itself_once_its_papers_are_finished(owners):
    desk, client = owners.desk, owners.client
    owners.run("add 'Dismiss the manager?' --secret --one-vote-each")
    owners.chair()
    desk.press("Allow paper")
    assert "Not voted yet" not in desk.press("Open the vote")
    vote = owners.meeting.current.name
    for member in ("Ada", "Bob"):
        key, file = client.voter_by_code(code=owners.letter(member).code), Path(f"{member}.ballot")
        client.seal_vote(client.get_sealed_election(vote), [[YES]], file, by=key)
        assert client.cast_sealed(file).is_cast
    assert main(["paper", "mark", vote, "Cyd"]) == 0
    assert "confirm with --yes" in owners.run("close", 2)
    assert "Only 2 voted online" in desk.press("Close the vote")
    assert "would not be counted" not in desk.text
    assert "Paper 1 of 1" in desk.press("Close the vote anyway")
    tellers = ["--teller", "Tom", "--teller", "Una"]
    assert main(["paper", "enter", vote, "--total", "No=1", *tellers, "--yes"]) == 0
    owners.chair("Adopted: 2 yes, 1 no")


def test_a_paper_voter_is_offered_in_the_next_vote_and_marked_only_on_request(owners):
    desk = owners.desk
    owners.run("add 'Mend the roof?'")
    owners.chair()
    desk.press("Allow paper")
    assert "Mark for paper" not in desk.press("Open the vote")
    assert main(["paper", "mark", owners.meeting.current.name, "Cyd"]) == 0
    desk.press("Close the vote")
    desk.press("Close the vote anyway")
    desk.press("No", times=2)
    desk.press("Confirm and finish", {"teller1": "Tom", "teller2": "Una", "sure": "yes"})
    owners.chair("Rejected")
    assert "Vote 1a" in desk.press("Repeat this vote")
    assert not owners.meeting.current.paper_marks
    assert "Hand out one paper for Cyd" in desk.press("Mark for paper: Cyd", times=2)
    assert "the tellers can tell how they voted" not in desk.text  # the vote is not secret
    assert owners.meeting.current.paper_marks == 1


def test_showing_all_options_offers_every_method_and_keeps_what_is_typed(owners):
    desk = owners.desk
    owners.chair()
    desk.follow("Add an election")
    [form] = [each for each in desk.page.forms if each.action == "/meeting/vote"]
    assert len(form.offered["q0.method"]) <= 4
    typed = form.filled({"q0.text": "Who shall chair?", "q0.choices": "Ann\nBo"})
    page = desk.browser.post("/meeting/vote?options=all", data=typed).text
    desk.open("/meetings?options=usual")
    assert ("Who shall chair?" in page, 'value="schulze"' in page) == (True, True)
    assert not owners.meeting.votes


def test_votes_and_limits_change_only_as_the_officer_sees_them(owners):
    def question(number):
        return owners.meeting.votes[number - 1].draft.questions[0]

    board = "add Who? --candidate Ann --candidate Bo --candidate Cy --seats 2"
    assert "at most 2" in owners.run(f"{board} --method yes-no-abstain --max-yes 2")
    assert "limit on yes votes stays at 2" in owners.run("reword 1 --seats 3")
    owners.run("reword 1 --max-yes 0")
    assert (question(1).seats, question(1).max_yes) == (3, 0)
    assert "--votes" in owners.run(f"{board} --votes 4", 2)
    owners.run(f"{board} --method cumulative --votes 4 --max-per-candidate 3")
    assert "votes for each voter stay at 4" in owners.run("reword 2 --seats 3")
    assert "Votes on each ballot: 4, and at most 3" in owners.run("show")

    desk = owners.desk
    desk.open(f"/meeting/vote?name={owners.name}&vote={owners.meeting.votes[0].name}")
    desk.press("Save", {"q0.seats": "2"})
    assert (question(1).seats, question(1).max_yes) == (2, 0)
    desk.open(f"/meeting/vote?name={owners.name}&vote={owners.meeting.votes[1].name}")
    desk.press("Save", {"q0.votes": "5"})
    assert (question(2).votes_to_spread, question(2).best) == (5, 3)


def test_papers_printed_beforehand_are_outdated_by_a_withdrawal(office, capsys):
    folder, client, desk = office
    owners = Owners("planned", client, desk, capsys)
    (folder / "agm.toml").write_text(FILE.format(name="planned") + "paper = true\n")
    assert main(["meeting", "create", "agm.toml"]) == 0
    owners.run("add 'Mend the roof?' --majority 2/3")
    owners.run("add Chair? --candidate Gus --candidate Hal --candidate Ivy")
    owners.run("add Dismiss? --secret --count-every-ballot")
    agenda, _, rest = owners.chair().partition("Check before you invite")
    assert "at least two thirds" in agenda
    assert "Gus · Hal · Ivy" in agenda
    assert "Before the meeting" in rest

    _, motion, election, secret = desk.follow("One for each vote").split("Ballot paper")
    assert "Share: Filled in by the officer" in motion
    assert "Gus Hal Ivy" in election  # no numbers, which the withdrawal would shift
    assert "can tell how you voted" not in motion + election
    assert "can tell how you voted" in secret
    assert "an officer or whoever runs the servers could find out" in secret
    assert "Some papers show" not in desk.open("/paper/print?name=planned-1")
    assert "Some papers show" in desk.open("/paper/print?name=planned-3")

    outdated = "has changed since its ballot papers were printed"
    assert outdated not in owners.chair()
    owners.follow("Withdraw a candidate")
    page = desk.press("Record the withdrawal", {"candidate": "q1/Hal"})
    assert "Hal has withdrawn" in page
    assert "Gus · Ivy" in page
    assert page.count(outdated) == 1
    assert "Withdrawn before the vote: Hal" in desk.open("/meeting/minutes?name=planned")
    for line in ("begin", "check-in Ada Bob", "open 2"):
        owners.run(line)
    assert outdated in desk.open("/paper?name=planned-2")
    desk.open("/paper/ballots?name=planned-2&weight=written")
    assert outdated not in owners.chair()


def test_steps_about_a_holder_name_her_proxies(owners, capsys):
    desk = owners.desk
    assert main(["organisation", "set", "--url", "https://vote.test"]) == 0
    assert "also votes for: Eve" in owners.run("link Ada")
    assert "this code also votes for: Eve" in owners.run("replace-code Ada --yes")
    assert "also votes" not in owners.run("replace-code Bob --yes")
    desk.open(f"/meeting/codes?name={owners.name}")
    assert "also votes for: Eve" in desk.press("Replace", {"misdirected": "Ada"})
    desk.open(f"/meeting/door?name={owners.name}")
    assert "also votes for: Eve" in desk.press("Show code: Ada")

    owners.chair()
    desk.press("Allow paper from the next vote on")
    owners.run("proxy Flo --to 'Gus Lawyer' --guest")
    owners.run("check-in 'Gus Lawyer'")
    owners.run("add Roof?")
    owners.run("open")
    assert "Represented by Gus Lawyer" in desk.open(f"/paper?name={owners.name}-1&q=lawyer")
    assert "Holds a proxy of: Eve" in desk.open(f"/paper?name={owners.name}-1&q=Ada")
    answer = desk.press("Mark for paper: Ada")
    assert "Marked: hand out one paper for their own vote Ada" in answer
    assert "Holds a proxy of: Eve. Each proxy needs a mark" in answer
    assert "Tell the member" not in answer
    assert "Represented by Ada." in desk.press("Mark for paper: Eve")
    assert owners.meeting.current.paper_marks == 2
    main(["paper", "mark", f"{owners.name}-1", "Ada"])
    assert "Ada also votes for: Eve" in capsys.readouterr().err

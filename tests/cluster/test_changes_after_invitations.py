"""Every way in which an election or a meeting can change after its invitations, as two tables.

A row has the officer's commands, and what a member then reads: behind the link of their invitation,
in the mail that tells them, and on the certificate or in the minutes. An action of the audit log
must have a row, or a reason why it needs none.
"""

import html
import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import pytest

from quorate_client import ElectionState, NotFound
from quorate_record.action_types import ACTION_TYPES
from support.clubs.invited import (
    CHAIR,
    LASTING,
    LASTING_AND_PUBLIC,
    MEMBERS,
    MOTION,
    USUAL,
    Club,
    invited_club,
)

REASON = "A candidate is missing"
ANNUL = f"election annul NAME --reason '{REASON}' --yes"
MAJORITY = CHAIR + '\nmajority = { more_than = "1/2" }'
SPLIT_VOTE = ("Ada votes Ann", "Bo votes Ann", "Cal votes Ben", "Di votes Ben", "Eli votes Cyn")
UNKNOWN_CODE = "It may have been replaced"


@dataclass(frozen=True, kw_only=True)
class Change:
    """One row. NAME stands for the election or the meeting.

    Attributes:
        actions: the kinds of action that it shows.
        steps: commands, or "MEMBER votes ANSWER", "finish", "count" and "move".
        link: words on the page that Ada's first invitation leads to.
        mail: the mail command that tells the members, and words in Ada's mail.
        paper: words on the certificate or in the minutes, once everything is over.
        has_electorate: false for an election of an older version.
        is_in_gate: false for the rows that only the full suite runs.
    """

    actions: Sequence[str]
    steps: Sequence[str]
    link: str
    mail: tuple[str, str]
    paper: str
    settings: str = USUAL
    question: str = CHAIR
    has_electorate: bool = True
    is_in_gate: bool = False


ELECTION_CHANGES = {
    "extended": Change(
        actions=["extend"],
        steps=["election extend NAME --end 2040-03-21T19:00:00Z"],
        link="21 March 2040",
        mail=("extension", "21 March 2040"),
        paper="The end of voting was moved",
    ),
    "ended early": Change(
        actions=["close", "close-early", "count"],
        steps=["Bo votes Ann", "finish"],
        link="This election is over",
        mail=("results", "An officer ended the voting early"),
        paper="An officer ended the voting early",
    ),
    "closed when all had voted": Change(
        actions=["close"],
        settings=USUAL + "\nclose_when_all_voted = true",
        steps=[*SPLIT_VOTE[:4], "Eli votes Ann", "count"],
        link="See the result",
        mail=("results", "had voted"),
        paper="had voted",
    ),
    "published by hand": Change(
        actions=["publish", "outcome"],
        settings=USUAL + "\npublish_by_hand = true",
        steps=["Bo votes Ann", "election close NAME --yes", "publish"],
        link="See the result",
        mail=("results", "Elected: Ann"),
        paper="Elected Ann",
    ),
    "annulled before the first ballot": Change(
        actions=["annul"],
        steps=[ANNUL],
        link=REASON,
        mail=("cancellation", REASON),
        paper=REASON,
        is_in_gate=True,
    ),
    "annulled before the first ballot, with lasting codes": Change(
        actions=["annul"],
        settings=LASTING,
        steps=[ANNUL],
        link=REASON,
        mail=("cancellation", REASON),
        paper=REASON,
    ),
    "annulled after a ballot": Change(
        actions=["annul"],
        steps=["Ada votes Ann", ANNUL],
        link=REASON,
        mail=("cancellation", REASON),
        paper=REASON,
    ),
    "annulled after the result": Change(
        actions=["annul"],
        steps=["Ada votes Ann", "finish", "mail results NAME --yes", ANNUL],
        link=REASON,
        mail=("cancellation", "it has no result"),
        paper=REASON,
    ),
    "annulled, and its ballots deleted": Change(
        actions=["annul", "delete"],
        settings=LASTING_AND_PUBLIC,
        steps=["Ada votes Ann", ANNUL, "election delete NAME --yes"],
        link=REASON,
        mail=("cancellation", REASON),
        paper=REASON,
    ),
    "candidate withdrawn": Change(
        actions=["withdraw-candidate"],
        steps=["election withdraw-candidate NAME Cyn --yes"],
        link="Cyn has withdrawn",
        mail=("correction", "Cyn has withdrawn"),
        paper="Cyn withdrew",
    ),
    "notice": Change(
        actions=["notice"],
        steps=["election notice NAME 'Ben is spelt Benn.' --yes"],
        link="Ben is spelt Benn.",
        mail=("correction", "Ben is spelt Benn."),
        paper="Ben is spelt Benn.",
    ),
    "member admitted": Change(
        actions=["roll"],
        steps=["election admit NAME Zed --new --yes", "roll remove Zed"],
        link="Who shall chair?",
        mail=("results", "1 member was added after the announcement"),
        paper="1 member was added after the announcement",
    ),
    "code replaced": Change(
        actions=["roll"],
        steps=["election replace-code NAME Ada"],
        link=UNKNOWN_CODE,
        mail=("results", "1 code was replaced"),
        paper="1 code was replaced",
    ),
    "ballot disputed": Change(
        actions=["disputed"],
        steps=["Ada votes Ann", "election dispute NAME Ada --yes"],
        link="If you did not cast it",
        mail=("results", "1 ballot is disputed"),
        paper="1 ballot is disputed",
    ),
    "marked for paper, and counted": Change(
        actions=["paper", "paper-ballots", "paper-done"],
        settings=USUAL + "\npaper = true",
        steps=[
            "paper mark NAME Ada",
            "election close NAME --yes",
            "paper enter NAME --total Ben=1 --teller Gus --teller Hal --yes",
            "paper finish NAME --yes",
            "count",
        ],
        link="See the result",
        mail=("results", "you voted on paper"),
        paper="on paper",
    ),
    "casting vote after the result mail": Change(
        actions=["casting-vote"],
        question=MOTION + "\ncasting_vote = true",
        steps=[
            "Bo votes Yes",
            "Cal votes No",
            "finish",
            "mail results NAME --yes",
            "election casting-vote NAME yes --yes",
        ],
        link="See the result",
        mail=("results", "casting vote"),
        paper="casting vote",
    ),
    "tie decided by lot": Change(
        actions=["count"],
        question=CHAIR + '\nties = "lot"',
        steps=["Bo votes Ann", "Cal votes Ben", "finish"],
        link="See the result",
        mail=("results", "The lot decided a tie"),
        paper="The lot decided a tie",
    ),
    "write-ins reviewed": Change(
        actions=["write-ins"],
        question=CHAIR + "\nwrite_ins = true",
        steps=["Bo votes --write-in Zoe", "finish", "review"],
        link="See the result",
        mail=("results", "Elected: Zoe"),
        paper="Elected Zoe",
    ),
    "run-off": Change(
        actions=["announce"],
        question=MAJORITY,
        steps=[*SPLIT_VOTE, "finish", "election runoff NAME --for 1d --yes"],
        link="See the result",
        mail=("results", "Voting in the run-off"),
        paper="Voting in the run-off",
    ),
    "remark after the result": Change(
        actions=["remark"],
        steps=["Bo votes Ann", "finish", "election remark NAME 'Ann has declined.' --yes"],
        link="See the result",
        mail=("results", "Ann has declined."),
        paper="Ann has declined.",
    ),
    "made public": Change(
        actions=["disclose"],
        steps=["Bo votes Ann", "finish", "election disclose NAME --yes"],
        link="See the result",
        mail=("results", "Elected: Ann"),
        paper="Elected Ann",
    ),
    "ballots deleted": Change(
        actions=["delete", "expire"],
        has_electorate=False,  # an electorate is deleted too, and then nobody can be written to
        steps=["Bo votes Ann", "finish", "election delete NAME --yes"],
        link="The ballots of this election were deleted",
        mail=("results", "Elected: Ann"),
        paper="Elected Ann",
    ),
}

HOLD = ("meeting begin NAME --yes", "meeting check-in NAME Ada Bo Cal Di Eli")
END = "meeting end NAME --yes"
MEETING_CHANGES = {
    "moved": Change(
        actions=["meeting"],
        steps=["move"],
        link="21 March 2040",
        mail=("correction", "21 March 2040"),
        paper="21 March 2040",
    ),
    "cancelled": Change(
        actions=["meeting"],
        steps=["meeting delete NAME --yes"],
        link="This meeting is cancelled",
        mail=("cancellation", "is cancelled"),
        paper="",
        is_in_gate=True,
    ),
    "cancelled, with lasting codes": Change(
        actions=["meeting"],
        settings=LASTING,
        steps=["meeting delete NAME --yes"],
        link="This meeting is cancelled",
        mail=("cancellation", "is cancelled"),
        paper="",
    ),
    "vote added": Change(
        actions=["meeting-vote"],
        steps=["meeting add NAME 'Sell the shed?'"],
        link="Sell the shed?",
        mail=("correction", "Sell the shed?"),
        paper="Sell the shed?",
    ),
    "vote reworded": Change(
        actions=["meeting-vote"],
        question=MOTION,
        steps=["meeting reword NAME 1 'Buy two boats?'"],
        link="Buy two boats?",
        mail=("correction", "Buy two boats?"),
        paper="Buy two boats?",
    ),
    "vote removed": Change(
        actions=["meeting-vote"],
        steps=["meeting add NAME 'Sell the shed?'", "meeting remove NAME 1"],
        link="Sell the shed?",
        mail=("correction", "No longer on the agenda"),
        paper="Sell the shed?",
    ),
    "held, with a show of hands": Change(
        actions=["meeting-begin", "meeting-hands", "meeting-end"],
        question=MOTION,
        steps=[*HOLD, "meeting hands NAME 1 --for 3 --against 2 --abstain 0 --yes", END],
        link="Adopted",
        mail=("results", "Adopted"),
        paper="Show of hands",
    ),
    "vote annulled": Change(
        actions=["meeting-open", "annul"],
        steps=[
            *HOLD,
            "meeting open NAME",
            "Bo votes Ann",
            f"meeting annul NAME 1 --reason '{REASON}' --yes",
            END,
        ],
        link="annulled",
        mail=("results", REASON),
        paper=REASON,
    ),
    "run-off": Change(
        actions=["meeting-vote", "meeting-open"],
        question=MAJORITY,
        steps=[
            *HOLD,
            "meeting open NAME",
            *SPLIT_VOTE,
            "meeting close NAME --yes",
            "meeting runoff NAME 1",
            "Bo votes Ben",
            "meeting close NAME --yes",
            END,
        ],
        link="Run-off",
        mail=("results", "Result of the run-off"),
        paper="Result of the run-off",
    ),
}

WITHOUT_A_ROW = {
    "It comes before any invitation.": [
        "draft",
        "drop-electorate",
        "freeze",
        "thaw",
        "set",
        "committee-decides",
    ],
    "A decision's voters are fixed, and a director who leaves is mailed; see test_committees.py.": [
        "committee"
    ],
    "It follows the annulment of a set's parts, which has its own mail.": ["set-give-up"],
    "It changes nothing that a member was told.": [
        "take-over",
        "creators",
        "retention",
        "clock-back",
        "restore-done",
        "page",
        "meeting-show",
        "meeting-code",
    ],
    "It sends no mail. The ballot, the phones and the minutes show it; see test_crossing.py.": [
        "document",
        "withdraw-document",
    ],
    "It changes the member list. An election's own list of voters stays as it is.": [
        "register",
        "unregister",
        "erase",
    ],
    "The member has asked for it; see lifecycle/test_absence.py.": [
        "meeting-proxy",
        "meeting-revoke",
    ],
    "It follows a restore, which has its own mail; see test_restored_elections.py.": ["resume"],
    "It follows a restore, and mails the members itself; see test_held_results.py.": ["reopen"],
    "It is a step in opening a secret ballot, which the result's page and the booth follow.": [
        "lost",
        "go-on",
        "lengthen",
        "confirm",
        "differs",
        "here",
        "restored",
        "seen",
    ],
}


def test_every_action_has_a_row_or_a_reason() -> None:
    rows = [*ELECTION_CHANGES.values(), *MEETING_CHANGES.values()]
    with_row = {action for change in rows for action in change.actions}
    without_row = {action for actions in WITHOUT_A_ROW.values() for action in actions}
    assert with_row | without_row == ACTION_TYPES.keys(), "say what members read after this action"
    assert not with_row & without_row


def parameters(changes: dict[str, Change]) -> list:
    """Return each row with a name for its election."""
    rows = []
    for title, change in changes.items():
        marks = [pytest.mark.cluster, pytest.mark.long]
        if not change.is_in_gate:
            marks.append(pytest.mark.extended)
        name = "-".join(re.findall(r"\w+", title))
        rows.append(pytest.param(name, change, id=name, marks=marks))
    return rows


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    with invited_club(tmp_path_factory.mktemp("club")) as running:
        yield running


def take_step(club: Club, name: str, change: Change, step: str) -> None:
    member, _, answer = step.partition(" votes ")
    if member in MEMBERS:
        club.vote(name, member, answer, in_vote=open_vote_of(club, name))
    elif step == "finish":
        club.finish(name)
    elif step == "count":
        club.await_result(name)
    elif step == "publish":
        club.client.wait_results(name)
        club.run(f"election publish {name}")
    elif step == "review":
        club.client.review_write_ins(name, {"q1": {"Zoe": "Zoe"}})
    elif step == "move":
        club.plan(name, change.settings, change.question, day=21)
    else:
        club.run(step.replace("NAME", name))


def open_vote_of(club: Club, name: str) -> str:
    """Return the name of a meeting's open vote, or "" for an election."""
    if not name.startswith("meeting-"):
        return ""
    [vote] = [vote for vote in club.client.get_meeting(name).votes if vote.state.name == "OPEN"]
    return vote.name


def finish_if_open(club: Club, name: str) -> None:
    try:
        is_open = club.client.get_election(name).state == ElectionState.OPEN
    except NotFound:
        return
    if is_open:
        club.vote(name, "Eli", "Ann")
        club.finish(name)


@pytest.mark.parametrize(("name", "change"), parameters(ELECTION_CHANGES))
def test_members_read_how_their_election_has_changed(club: Club, name: str, change: Change) -> None:
    if change.has_electorate:
        club.announce(name, change.settings, change.question)
    else:
        club.announce_without_electorate(name)
    club.invite(name)
    # A browser that was logged in before the change can read the certificate afterwards.
    early_bird = club.visitor(name, "Di")
    club.open_link(early_bird, name)
    for step in change.steps:
        take_step(club, name, change, step)

    assert change.link in club.open_link(club.visitor(name, "Ada"), name).text
    kind, words = change.mail
    if kind == "results":
        finish_if_open(club, name)
    mails = club.mail(kind, name)
    assert mails.keys() == set(MEMBERS)
    assert words in mails["Ada"]
    assert not club.mail(kind, name), "nobody is told twice"
    finish_if_open(club, name)
    assert change.paper in early_bird.get(f"/certificate?name={name}").text


@pytest.mark.parametrize(("name", "change"), parameters(MEETING_CHANGES))
def test_members_read_how_their_meeting_has_changed(club: Club, name: str, change: Change) -> None:
    name = f"meeting-{name}"
    club.plan(name, change.settings, change.question)
    club.invite(name)
    for step in change.steps:
        take_step(club, name, change, step)

    assert change.link in club.open_link(club.visitor(name, "Ada"), name, is_meeting=True).text
    kind, words = change.mail
    mails = club.mail(kind, name)
    assert mails.keys() == set(MEMBERS)
    assert words in mails["Ada"]
    if change.paper:
        if END not in change.steps:
            club.run(f"meeting begin {name} --yes")
            club.run(END.replace("NAME", name))
        club.run(f"meeting minutes {name} --output {name}.html")
        minutes = html.unescape(re.sub("<[^>]*>", "", Path(f"{name}.html").read_text()))
        assert change.paper in minutes

"""Votes that withheld ballots or a tie leave open, at the desk and on a real node."""

import re
from dataclasses import replace

import pytest

from quorate_client import Client
from quorate_counting.publishing.export import write_csv
from quorate_counting.publishing.turnout import describe_turnout
from quorate_counting.rules import Quorum, Threshold
from quorate_office.meetings import votes
from quorate_office.publishing import find_publication, read_publication
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import Entry
from quorate_office.roll.plan import Plan
from quorate_record.meetings import MeetingTerms
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

WEIGHTS = {"ada": 1, "bob": 1, "cyd": 1, "dan": 1, "eve": 4, "flo": 4, "gil": 4}
NO_DECISION = "No decision: withheld ballots could change the outcome."
ON_PAGES = re.compile(r"(?s)No decision\b.*?[Ww]ithheld ballots could change the outcome")
"""The same as a sentence, or as a headline with its note."""


class Club:
    def __init__(self, folder, client, desk):
        self.folder, self.client, self.desk = folder, client, desk
        self.letters = CodeList(folder / "letters.csv")
        members = [Entry(0, name, "members", weight) for name, weight in WEIGHTS.items()]
        RollUpdater(client, self.letters).apply(Plan(new=members))

    def meet(self, name, quorum=None):
        terms = MeetingTerms(name.encode().ljust(16), name, ("members",), quorum)
        assert self.client.put_meeting(name, terms)
        assert self.client.begin_meeting(name)
        for member in WEIGHTS:
            assert self.client.set_attendance(name, self.letters[member].number)

    def vote(self, meeting, choices, expected):
        """Let the first members cast these choices, and wait for the chair to read `expected`."""
        client, name = self.client, self.client.get_meeting(meeting).current.name
        for member, choice in zip(WEIGHTS, choices, strict=False):
            key = client.voter_by_code(code=self.letters[member].code)
            file = self.folder / f"{name}-{member}.ballot"
            client.seal_vote(client.get_sealed_election(name), [[choice]], file, by=key)
            assert client.cast_sealed(file).is_cast
        assert client.close_election(name)
        eventually(lambda: expected in self.desk.open(f"/meeting?name={meeting}"), expected, 90)
        return name


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    folder = tmp_path_factory.mktemp("club")
    with (
        LocalCluster(folder / "cluster", nodes=1),
        Client(folder / "cluster") as client,
        officer_at_desk(folder) as desk,
    ):
        yield Club(folder, client, desk)


def test_withheld_ballots_leave_no_decision_until_a_repeat_counts_them(club):
    client, desk, choices = club.client, club.desk, (0, 0, 0, 1, 1)
    club.meet("agm")
    draft = votes.draft_of(votes.motion("Buy?"), secret=True, weighted=True)
    assert client.put_vote("agm", replace(draft, withhold_rare_weights=True))
    votes.open_vote(client, club.folder, "agm", "1")
    name = club.vote("agm", choices, NO_DECISION)
    pages = [f"/{page}?name={name}" for page in ("election", "result", "certificate", "result.csv")]
    for page in (*pages, "/meeting/projector?name=agm", "/meeting/minutes?name=agm"):
        text = desk.browser.get(page).text
        assert ON_PAGES.search(text), page
        assert "Votes withheld: 4." in text, page
        assert "Adopted" not in text, page
        assert "4 void" not in text, page

    desk.press("Repeat and count every ballot")
    repeat = club.vote("agm", choices, "Rejected: 3 yes, 5 no.")
    assert client.get_undecided(name) == [votes.motion("Buy?").id]
    assert client.get_undecided(repeat) == []
    desk.press("End the meeting", {"sure": "yes"})
    [shown] = find_publication(client, name).results
    assert client.delete_election(name)
    assert find_publication(client, name).results == (shown,)

    older = client.get_sealed_election(name)  # as a node of release 0.3 answers
    older.response.withheld_ballots = older.response.withheld_weight = 0
    results, details = client.get_results(name), client.get_election_details(name)
    bounded = read_publication(name, results, details, sealed=older)
    assert bounded.results == (replace(shown, withheld_at_most=True),)


def test_a_tie_by_heads_goes_to_a_run_off_and_has_no_turnout_by_weight(club):
    client, desk = club.client, club.desk
    club.meet("tie", Quorum(Threshold(1, 2), "weight", "present"))
    question = votes.candidates("Chair?", ["Ann", "Ben", "Cyn"])
    assert client.put_vote("tie", votes.draft_of(question, secret=True))
    assert "the computer draws lots" in desk.open("/meeting?name=tie")
    desk.follow("Reword")
    assert "Choose how the ballots count." in desk.press("Save", {"q0.ties": "none"})
    assert "a run-off can decide it" in desk.press("Save", {"weighted": "no"})
    desk.press("Open the vote")
    name = club.vote(
        "tie", (0, 0, 1, 1, 2), "Ann and Ben are tied, and the rules do not break the tie."
    )
    publication = find_publication(client, name)
    assert describe_turnout(publication) == ["5 of 7 voters voted (71.4%)."]
    assert b"weight of the ballots" not in write_csv(publication)
    assert not client.get_election(name).turnout.voted_weight

    desk.press("Open the run-off")
    assert client.get_meeting("tie").current.draft.questions[0].choices == ("Ann", "Ben")
    club.vote("tie", (0, 1, 1), "Ben is elected.")
    desk.press("End the meeting", {"sure": "yes"})

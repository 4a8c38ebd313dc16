"""Filling in a ballot with several questions, and viewing an election."""

import io
import json
import re
import sys
from datetime import UTC, datetime
from pathlib import Path

import pytest

from quorate_cli.options import prompts
from quorate_cli.options.ballot import choice_by_number
from quorate_cli.output.outcomes import Rejected
from quorate_counting import Question
from quorate_counting.definition import Definition
from quorate_counting.naming import read_vote
from quorate_proto.signing.encoding import to_json
from quorate_proto.v1.ballot_pb2 import CastBallotRequest
from quorate_proto.v1.election_pb2 import Election, ElectionState, Turnout, WatchElectionResponse
from support.processes.terminal import AS_ALICE, Terminal, command_in

NAMES = ("Ann", "Ben, jr", "Cyn")
QUESTIONS = (
    Question("chair", "Who shall chair?", NAMES, "plurality"),
    Question("board", "Who shall sit?", NAMES, "approval", max=2),
    Question("order", "In which order?", NAMES, "schulze", max=3),
    Question("stars", "How good?", NAMES, "star", max=3),
    Question("year", "And the year?", ("spring",), "majority-judgment", grades=("poor", "good")),
)
VOTE = ("vote", "club", *AS_ALICE)
TYPED = ("1", "Ben, jr", "3 1=2", "5", "6", "-", "0", "good")
CAST = [[0], [1], [[2], [0, 1]], [5, -1, 0], [1]]
ANSWERS = {
    "chair": "Ann",
    "board": "Ben, jr",
    "order": ["Cyn", ["Ann", "Ben, jr"]],
    "stars": {"Ann": 5, "Cyn": 0},
    "year": {"spring": "good"},
}


@pytest.fixture
def club(terminal: Terminal) -> Terminal:
    define(terminal, Definition("Garden club", QUESTIONS, ("staff",), 2**50, revote=True))
    return terminal


def define(terminal: Terminal, definition: Definition) -> Election:
    election = Election(name="club", title=definition.title, groups=definition.groups)
    election.state = ElectionState.ELECTION_STATE_OPEN
    election.end_time.FromMicroseconds(definition.ends_us)
    terminal.cluster.state.elections["club"] = election
    terminal.cluster.state.definitions["club"] = to_json(definition.as_json())
    return election


def type_in(monkeypatch: pytest.MonkeyPatch, *lines: str) -> None:
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(sys, "stdin", io.StringIO("".join(f"{line}\n" for line in lines)))


def votes_cast(terminal: Terminal) -> list[object]:
    return [json.loads(request.vote) for request in terminal.cluster.asked(CastBallotRequest)]


def test_questions_are_asked_one_by_one_and_one_yes_casts_all(
    club: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    type_in(monkeypatch, *TYPED, "1", "4", "-", "maybe", "yes")
    out, err = club.ask(*VOTE)
    assert "You may vote again until then: your last ballot counts.\n" in err
    assert "0 to 5, the best, or - for none\n" in err
    assert "'4' is not on the ballot; nothing was sent\n" in err
    assert "1. Cyn, 2. Ann = Ben, jr\n" in err
    assert out.startswith("counted: ")
    assert votes_cast(club) == [[[], *CAST[1:]]]


def test_a_second_ballot_is_refused_before_any_question(
    club: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    define(club, Definition("Garden club", QUESTIONS, ("staff",), 2**50))
    club.cluster.state.ballots[b"first"] = ""
    type_in(monkeypatch)
    _, err = club.ask(*VOTE, exit_code=3)
    assert "by an earlier command, or by somebody with your key" in err
    assert "If you did not cast it, tell the election officers" in err
    assert "Question" not in err


@pytest.mark.parametrize("end", [("no",), ()])
def test_a_ballot_that_is_not_confirmed_is_not_sent(
    club: Terminal, monkeypatch: pytest.MonkeyPatch, end: tuple[str, ...]
) -> None:
    type_in(monkeypatch, *TYPED, *end)
    _, err = club.ask(*VOTE, exit_code=130)
    assert err.endswith("error: aborted; nothing was done\n")
    assert votes_cast(club) == []


def test_a_script_gives_all_answers_in_a_file_and_no_choice_is_ever_printed(club: Terminal) -> None:
    Path("a.json").write_text(json.dumps(ANSWERS))
    for node in club.cluster.nodes:
        node.lose_ballots = True
    out, err = club.ask(*VOTE, "--answers", "a.json", "--timeout", "1", exit_code=5)
    assert not [name for name in ("Ann", "Ben", "Cyn") if name in out + err]
    for node in club.cluster.nodes:
        node.lose_ballots = False
    out, _ = club.run(*command_in(err, ": ").split()[1:])
    assert out.startswith("counted: ")
    assert {str(vote) for vote in votes_cast(club)} == {str(CAST)}
    assert len(club.cluster.state.ballots) == 1


def test_the_ballots_file_holds_the_whole_vote_until_it_is_counted(
    club: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    for node in club.cluster.nodes:
        node.lose_ballots = True
    type_in(monkeypatch, *TYPED, "yes")
    club.ask(*VOTE, "--ballot", "b.json", "--timeout", "1", exit_code=5)
    assert json.loads(Path("b.json").read_text())["vote"] == CAST
    for node in club.cluster.nodes:
        node.lose_ballots = False
    club.ask("vote", "--ballot", "b.json", "--key", "alice.pem")  # asks nothing
    assert "vote" not in json.loads(Path("b.json").read_text())
    assert {str(vote) for vote in votes_cast(club)} == {str(CAST)}


def test_answers_file_from_the_guide_is_accepted() -> None:
    guide = (Path(__file__).parents[4] / "docs/guides/terminal/voting.md").read_text()
    [shown] = re.findall(r"^```json\n(.*?)^```$", guide, re.MULTILINE | re.DOTALL)
    names = ("Ann", "Ben", "Cyn")
    asked = (
        Question("chair", "?", names, "plurality"),
        Question("board", "?", names, "approval", max=2),
        Question("repairs", "?", ("fence", "gate", "roof"), "schulze", max=3),
        Question("plants", "?", ("rose", "tulip"), "star", max=2),
        Question("colour", "?", ("red",), "plurality"),
    )
    vote = read_vote(asked, json.loads(shown))
    assert vote == ((0,), (1, 2), ((2,), (0, 1)), (5, 3), ())


def test_a_ballot_that_turns_out_to_be_counted_is_not_asked_for_again(club: Terminal) -> None:
    for node in club.cluster.nodes:
        node.lose_ballots = True
    _, err = club.ask("vote", "club", "Secret", *AS_ALICE, "--timeout", "1", exit_code=5)
    assert "Secret" not in err
    out, _ = club.run(*command_in(err, ": ").split()[1:])  # no terminal, and nobody to ask
    assert out.startswith("counted: ")


@pytest.mark.parametrize(
    ("content", "flaw"),
    [
        ("{", "a.json: not JSON"),
        ('{"chair": "Ann"}', "a.json: no answer to board, order, stars, year"),
        (json.dumps(ANSWERS | {"chair": "Secret"}), "a.json: chair: name 1 of the answer is not"),
    ],
)
def test_a_file_of_answers_with_an_error_is_refused_before_anything_is_sent(
    club: Terminal, content: str, flaw: str
) -> None:
    Path("a.json").write_text(content)
    _, err = club.ask(*VOTE, "--answers", "a.json", exit_code=6)
    assert err.startswith(f"error: {flaw}")
    assert "Secret" not in err
    assert votes_cast(club) == []


def test_an_early_voter_sees_the_opening_time(
    club: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    election = club.cluster.state.elections["club"]
    election.state = ElectionState.ELECTION_STATE_ANNOUNCED
    election.open_time.FromDatetime(datetime(2030, 1, 31, 8, tzinfo=UTC))
    type_in(monkeypatch)
    _, err = club.ask(*VOTE, exit_code=3)
    assert "not open yet: it opens at 2030-01-31T08:00:00Z" in err


def test_an_election_is_shown_with_its_questions_rules_and_turnout(club: Terminal) -> None:
    out, _ = club.ask("election", "show", "club")
    assert "note      voters may vote again, and their last ballot counts\n" in out
    assert "3. In which order?\n   (put them in order; schulze)\n     Ann\n" in out
    club.cluster.state.elections["club"].turnout.CopyFrom(Turnout(eligible=4, voted=1))
    out, _ = club.ask("election", "show", "club")
    assert "voted     1 of 4 (25 %)\n" in out
    document = json.loads(club.ask("election", "show", "club", "--json")[0])
    assert document["turnout"] == {"eligible": 4, "voted": 1}
    assert [each["id"] for each in document["definition"]["questions"]] == list(ANSWERS)


def test_mine_lists_a_voters_elections_and_whether_they_voted(club: Terminal) -> None:
    out, _ = club.ask("election", "mine", *AS_ALICE)
    assert out.splitlines()[1].split()[:3] == ["club", "open", "no"]
    [document] = json.loads(club.ask("election", "mine", *AS_ALICE, "--json")[0])
    assert (document["name"], document["voted"]) == ("club", False)


def test_an_election_is_watched_until_it_is_closed(club: Terminal) -> None:
    sights = club.cluster.state.sights
    first = club.cluster.state.elections["club"]
    first.turnout.CopyFrom(Turnout(eligible=4))
    for voted, state in ((0, "OPEN"), (1, "OPEN"), (1, "CLOSED"), (1, "PUBLISHED")):
        sight = WatchElectionResponse(election=first)
        sight.election.state = ElectionState.Value(f"ELECTION_STATE_{state}")
        sight.election.turnout.CopyFrom(Turnout(eligible=4, voted=voted))
        sight.cluster_time.FromDatetime(datetime(2005, 9, 5, tzinfo=UTC))
        sights.append(sight)
    out, err = club.ask("election", "watch", "club")
    begin, change, last = out.splitlines()
    assert "open, 0 of 4 (0 %) have voted, ends in " in begin
    assert change.startswith("2005-09-05T00:00:00Z open, 1 of 4 (25 %) have voted, ends in ")
    assert last == "2005-09-05T00:00:00Z closed, 1 of 4 (25 %) have voted"
    assert err.startswith("the result: quorate election result club --wait")
    out, _ = club.ask("election", "watch", "club", "--json")
    assert [json.loads(line)["state"] for line in out.splitlines()] == ["open"] * 3 + ["closed"]


def test_yes_casts_the_typed_answers_without_a_review(club, monkeypatch):
    type_in(monkeypatch, *TYPED)
    _, err = club.ask(*VOTE, "--yes")
    assert "Your ballot:" not in err
    assert votes_cast(club) == [CAST]


@pytest.mark.parametrize(
    ("choices", "typed", "meant"),
    [(NAMES, "2", "Ben, jr"), (NAMES, "4", "4"), (NAMES, "Ann", "Ann"), (("2", "1"), "1", "1")],
)
def test_a_number_names_a_choice_unless_a_choice_has_that_name(choices, typed, meant):
    assert choice_by_number(Question("q", "Who?", choices, "plurality"), typed, ()) == meant


@pytest.mark.parametrize(
    ("question", "withdrawn", "reason"),
    [
        (Question("q", "Who?", NAMES, "plurality", shuffle=True), (), "another order"),
        (Question("q", "Who?", NAMES, "plurality"), (0,), "a withdrawal"),
        (Question("q", "Where?", ("Room 2", "Room 1"), "plurality"), (), "numbers in their names"),
    ],
)
def test_a_number_that_could_mean_another_choice_is_refused(question, withdrawn, reason):
    with pytest.raises(Rejected, match=reason):
        choice_by_number(question, "2", withdrawn)

"""Choices stay off the command line: they are prompted for, or read from a file."""

import io
import sys
from pathlib import Path

import pytest
import typer

from quorate_cli.commands import vote_plain
from quorate_cli.options import ballot_prompts, prompts
from quorate_cli.options.ballot import BallotSource
from quorate_client import ElectionDetails, LocalError, NotDone
from quorate_counting import Question
from quorate_counting.definition import Definition
from quorate_counting.paper import display_order
from quorate_proto.signing.encoding import to_json
from quorate_proto.v1.ballot_pb2 import CastBallotOutcome, CastBallotRequest
from quorate_proto.v1.election_pb2 import Election, ElectionState
from support.processes.terminal import AS_ALICE, Terminal, Typist, command_in, shell, typed
from support.samples import informed

MENU = ("pizza", "soup, é", "2")
VOTE = ("vote", "lunch", *AS_ALICE)


@pytest.fixture
def lunch(terminal: Terminal) -> Terminal:
    choices = [word for choice in MENU for word in ("--choice", choice)]
    create = ("election", "create", "lunch", "--group", "g", *choices, "--for", "1h", *AS_ALICE)
    terminal.ask(*create)
    return terminal


def type_in(monkeypatch: pytest.MonkeyPatch, *lines: str) -> None:
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(sys, "stdin", io.StringIO("".join(f"{line}\n" for line in lines)))


def choices_cast(terminal: Terminal) -> list[str]:
    return [request.choice for request in terminal.cluster.asked(CastBallotRequest)]


@pytest.mark.parametrize(
    ("typed_lines", "choice"),
    [
        (["#1"], "pizza"),
        (["pizza"], "pizza"),
        (["soup, e\u0301"], "soup, é"),  # as another keyboard writes it
        (["2"], "2"),  # the text, not the second: numbers are #1 to #3 here
        (["", "1", "Pizza", "#2"], "soup, é"),
    ],
)
def test_a_voter_is_asked_and_answers_by_number_or_text(
    lunch: Terminal, monkeypatch: pytest.MonkeyPatch, typed_lines: list[str], choice: str
) -> None:
    type_in(monkeypatch, *typed_lines, "yes")
    out, err = lunch.ask(*VOTE)
    assert "  #2  soup, é\n" in err
    assert out.startswith("counted: ")
    assert choices_cast(lunch) == [choice]


def test_a_typo_can_be_corrected_before_anything_is_sent(
    lunch: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    type_in(monkeypatch, "#2", "1", "#1", "yes")
    _, err = lunch.ask(*VOTE)
    assert err.index("soup, é\ncast it? ") < err.index("pizza\ncast it? ")
    assert choices_cast(lunch) == ["pizza"]


@pytest.mark.parametrize(
    ("grades", "typed_lines", "scores"),
    [
        (("6", "5", "4", "3", "2", "1"), ["0", "5", "1"], (1, 5)),  # school marks: 0 is none
        (("--", "-", "+", "++"), ["-", "---"], (1, -1)),
        (("poor", "good"), ["1", "poor"], (1, 0)),
    ],
)
def test_the_ballots_own_texts_take_priority_over_numbers(
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    grades: tuple[str, ...],
    typed_lines: list[str],
    scores: tuple[int, ...],
) -> None:
    asked = Question("1", "How?", ("Ann", "Ben"), "majority-judgment", max=2, grades=grades)
    type_in(monkeypatch, *typed_lines, "yes")
    assert ballot_prompts.fill_in([asked], title="") == (scores,)
    assert "0 6" not in capsys.readouterr().err


def test_numbers_follow_the_voters_order_and_skip_withdrawn_candidates(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    fee, chair, board, audit, *_ = informed.QUESTIONS
    withdrawn = {"board": (0,), "audit": (0,)}
    paper = ballot_prompts.Paper(informed.DESCRIPTION, "ada", withdrawn, informed.FILES.__getitem__)
    first = display_order(chair, "ada")[0]
    assert first != 0
    type_in(monkeypatch, "no", "?", "1", "Ann Ben Cyn", "3 1 2", "1", "yes", "yes")
    vote = ballot_prompts.fill_in([fee, chair, board, audit], title="", paper=paper)
    assert vote == ((1,), (first,), ((3,), (1,), (2,), (0,)), (-1, 2))
    shown = capsys.readouterr().err
    assert "Read the report (https://example.org/report) first." in shown
    assert "needs at least two thirds of yes and no votes" in shown
    assert "Mend the jetty." in shown
    assert "Ann has withdrawn" in shown


def test_a_withdrawal_during_the_prompt_shows_before_the_cast(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    asked = (Question("q", "Who?", ("Ann", "Ben", "Cyn"), "plurality"),)
    now = ElectionDetails(
        Election(withdrawn={"q": {"choices": [0]}}), Definition("", asked, (), 0), None
    )
    type_in(monkeypatch, "Ann", "yes", "1", "Ben", "yes")
    assert ballot_prompts.fill_in(
        asked, title="", paper=ballot_prompts.Paper(reload=lambda: now)
    ) == ((1,),)
    assert "the ballot has changed.\nWithdrawn: Ann" in capsys.readouterr().err


def test_no_answer_casts_no_ballot(lunch: Terminal, monkeypatch: pytest.MonkeyPatch) -> None:
    type_in(monkeypatch)
    _, err = lunch.ask(*VOTE, exit_code=130)
    assert err.endswith("error: aborted; nothing was done\n")
    assert choices_cast(lunch) == []


def test_nobody_is_asked_about_an_election_that_is_closed(
    lunch: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    lunch.cluster.state.elections["lunch"].state = ElectionState.ELECTION_STATE_CLOSED
    type_in(monkeypatch)
    _, err = lunch.ask(*VOTE, exit_code=3)
    assert err == "error: rejected (the election is closed)\n"


@pytest.mark.long
def test_in_a_terminal_all_that_is_missing_is_asked_for(lunch: Terminal) -> None:
    with Typist(typed(lunch, "vote", "lunch")) as typist:
        typist.until("your private key file (press Enter to use the code on your letter): ")
        typist.type("alice.pem")
        typist.until("your name on the roll: ")
        typist.type("alice")
        typist.until("your choice (#1 to #3): ")
        typist.type("#1")
        typist.until("cast it? ")
        typist.type("yes")
        assert typist.end() == 0
    assert choices_cast(lunch) == ["pizza"]


@pytest.mark.long
def test_ctrl_c_before_the_choice_says_that_no_ballot_was_sent(lunch: Terminal) -> None:
    with Typist(typed(lunch, *VOTE)) as typist:
        typist.until("your choice (#1 to #3): ")
        assert typist.interrupt() == 130
    assert "error: interrupted; no ballot was sent\n" in typist.screen
    assert choices_cast(lunch) == []


@pytest.mark.long
def test_the_choice_is_read_from_a_file_or_from_standard_input(lunch: Terminal) -> None:
    Path("choice").write_bytes("soup, é\r\n".encode())
    lunch.ask(*VOTE, "--choice-from", "choice")
    assert shell(f"echo pizza | {typed(lunch, *VOTE, '--choice-from', '-')}").returncode == 0
    assert sorted(choices_cast(lunch)) == ["pizza", "soup, é"]


@pytest.mark.parametrize(
    ("said", "sent"),
    [
        ("soup, e\u0301", ["soup, e\u0301", "soup, é"]),  # as another keyboard writes it
        ("pizza ", ["pizza ", "pizza"]),
        ("Pizza", ["Pizza"]),
        ("pizza", ["pizza"]),
    ],
)
def test_differently_spelt_choice_is_cast_in_the_ballots_spelling(
    lunch: Terminal, said: str, sent: list[str]
) -> None:
    lunch.cluster.state.cast_outcome = CastBallotOutcome.CAST_BALLOT_OUTCOME_CHOICE_NOT_FOUND
    lunch.ask(*VOTE, said, exit_code=3)
    assert sorted(set(choices_cast(lunch))) == sorted(sent)
    assert len({request.request_id for request in lunch.cluster.asked(CastBallotRequest)}) == 1


@pytest.mark.parametrize(("method", "number"), [("irv", 1), ("plurality", 2)])
def test_single_choice_for_a_longer_ballot_is_not_reported_as_unknown(
    lunch: Terminal, method: str, number: int
) -> None:
    questions = tuple(Question(f"q{each}", "What?", MENU, method) for each in range(number))
    state = lunch.cluster.state
    state.definitions["lunch"] = to_json(Definition("lunch", questions, ("g",), 1).as_json())
    state.cast_outcome = CastBallotOutcome.CAST_BALLOT_OUTCOME_CHOICE_NOT_FOUND
    _, err = lunch.ask(*VOTE, "pizza", exit_code=3)
    assert "this ballot asks for more than one choice" in err


@pytest.mark.parametrize(("kept", "exit_code"), [((), 4), (("--request-id", "ab" * 16), 5)])
def test_failed_spelling_lookup_is_unknown_only_for_a_repeated_ballot(
    lunch: Terminal, monkeypatch: pytest.MonkeyPatch, kept: tuple[str, ...], exit_code: int
) -> None:
    def gone(*_: object) -> None:
        raise NotDone("no node answers")

    lunch.cluster.state.cast_outcome = CastBallotOutcome.CAST_BALLOT_OUTCOME_CHOICE_NOT_FOUND
    monkeypatch.setattr(vote_plain, "_as_on_the_ballot", gone)
    lunch.ask(*VOTE, "pizza ", *kept, exit_code=exit_code)


@pytest.mark.parametrize(
    ("option", "content"), [("--choice-from", "pizza"), ("--answers", '{"1": "pizza"}')]
)
def test_byte_order_mark_of_an_input_file_is_ignored(
    lunch: Terminal, option: str, content: str
) -> None:
    Path("said").write_text(content, encoding="utf-8-sig")
    lunch.ask(*VOTE, option, "said")
    assert choices_cast(lunch) == ["pizza"]


def test_file_that_answers_a_question_twice_is_refused(lunch: Terminal) -> None:
    Path("answers").write_text('{"1": "pizza", "1": "2"}')
    _, err = lunch.ask(*VOTE, "--answers", "answers", exit_code=6)
    assert err == "error: answers: a question is answered twice, or a choice scored twice\n"
    assert choices_cast(lunch) == []


@pytest.mark.parametrize("content", [b"", b"\n", b"a\nb\n", b"\xff\n"])
def test_a_file_that_does_not_hold_one_choice_is_refused(lunch: Terminal, content: bytes) -> None:
    Path("choice").write_bytes(content)
    lunch.ask(*VOTE, "--choice-from", "choice", exit_code=6)
    assert choices_cast(lunch) == []


@pytest.mark.long
@pytest.mark.parametrize("kept", [("--ballot", "b.json"), ()])
def test_a_choice_that_was_kept_off_the_command_line_is_not_printed(
    lunch: Terminal, kept: tuple[str, ...]
) -> None:
    for node in lunch.cluster.nodes:
        node.lose_ballots = True
    Path("choice").write_text("pizza\n")
    _, err = lunch.ask(*VOTE, *kept, "--choice-from", "choice", "--timeout", "1", exit_code=5)
    assert "pizza" not in err
    for node in lunch.cluster.nodes:
        node.lose_ballots = False
    assert shell(command_in(err, ": ")).returncode == 0
    assert set(choices_cast(lunch)) == {"pizza"}
    assert len(lunch.cluster.state.ballots) == 1


def test_a_file_that_a_crash_left_empty_starts_a_new_ballot(
    lunch: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path("b.json").touch()
    type_in(monkeypatch, "#1", "yes")
    lunch.ask(*VOTE, "--ballot", "b.json")
    assert choices_cast(lunch) == ["pizza"]


def test_check_of_an_unknown_id_prints_the_command_that_casts_it(
    lunch: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    check = ("vote", "lunch", "--check", "--as", "alice", "--request-id", "ab" * 16)
    _, err = lunch.ask(*check, exit_code=5)
    words = command_in(err, "which counts it once: ")
    type_in(monkeypatch, "alice.pem", "#1", "yes")
    out, _ = lunch.run(*words.split()[1:])
    assert out.startswith(f"counted: ballot {'ab' * 16}")


@pytest.mark.long
def test_invalid_utf_8_at_the_prompt_is_asked_again(lunch: Terminal) -> None:
    with Typist(f"PYTHONIOENCODING=utf-8:strict {typed(lunch, *VOTE)}") as typist:
        typist.until("your choice")
        typist.type("caf\udce9")
        typist.until("is not on the ballot", "error")
        typist.until("your choice")
        typist.type("pizza")
        typist.until("cast it? ")
        typist.type("yes")
        assert typist.end() == 0, typist.screen
    assert choices_cast(lunch) == ["pizza"]


def board_question(method: str, **settings: object) -> Question:
    fields = {"id": "q1", "text": "Who?", "choices": ["Ann", "Ben", "Cyn"], "seats": 3}
    return Question.from_json({**fields, "method": method, **settings})


@pytest.mark.parametrize(
    ("settings", "typed_lines", "answer", "shown"),
    [
        ({}, ["2", "-", "1"], (2, 0, 1), "Cyn (votes left: 1): "),
        ({}, ["0", "1", "0"], (0, 1, 0), "Unused votes: 2 of 3"),
        ({}, ["0", "0", "0"], (), "blank"),
        ({}, ["2", "2", "1", "0"], (2, 1, 0), "at most 1"),
        ({}, ["3", "1", "0", "0"], (3, 0, 0), "no votes left"),
        ({}, ["3", "x", "0", "0"], (3, 0, 0), "no votes left"),
        ({}, ["", "-1", "1.5", "00001x", "1", "1", "1"], (1, 1, 1), "whole number from 0 to 3"),
        ({"max_per_candidate": 2}, ["3", "2", "0", "0"], (2, 0, 0), "this choice at most 2"),
        ({"min": 2}, ["3", "0", "0", "2", "1", "0"], (2, 1, 0), "Vote for at least 2 of them."),
        ({"max": 2}, ["1", "1", "1", "2", "1", "0"], (2, 1, 0), "Vote for at most 2 of them."),
        ({"blank": False}, ["0", "0", "0", "1", "0", "0"], (1, 0, 0), "nothing was sent"),
    ],
)
def test_cumulative_votes_are_asked_with_the_votes_that_are_left(  # noqa: PLR0913, PLR0917
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    settings: dict[str, object],
    typed_lines: list[str],
    answer: tuple[int, ...],
    shown: str,
) -> None:
    type_in(monkeypatch, *typed_lines, "yes")
    question = board_question("cumulative", **settings)
    assert ballot_prompts.fill_in([question], title="") == (answer,)
    assert shown in capsys.readouterr().err


def test_withdrawn_candidate_gets_no_cumulative_votes(monkeypatch: pytest.MonkeyPatch) -> None:
    type_in(monkeypatch, "1", "2", "yes")
    paper = ballot_prompts.Paper(withdrawn={"q1": (1,)})
    vote = ballot_prompts.fill_in([board_question("cumulative")], title="", paper=paper)
    assert vote == ((1, 0, 2),)


def test_prepared_cumulative_votes_outlast_a_withdrawal(tmp_path: Path) -> None:
    question = board_question("cumulative", min=3)
    paper = ballot_prompts.Paper(withdrawn={"q1": (1,)})
    file = tmp_path / "answers.json"
    file.write_text('{"q1": {"Ann": 1, "Ben": 1, "Cyn": 1}}')
    with pytest.raises(typer.BadParameter, match="--yes"):
        BallotSource(answers_from=file).vote([question], title="", paper=paper)
    source = BallotSource(answers_from=file, review=False)
    for answer in ('{"Ann": 1, "Ben": 1, "Cyn": 1}', '{"Ann": 1, "Cyn": 1}'):
        file.write_text(f'{{"q1": {answer}}}')
        assert source.vote([question], title="", paper=paper) == ((1, 1, 1),)
    file.write_text('{"q1": {"Ann": 2, "Cyn": 1}}')
    with pytest.raises(LocalError, match="give at most 2 votes"):
        source.vote([question], title="", paper=paper)


def test_too_many_yes_votes_are_asked_again(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    type_in(monkeypatch, "yes", "yes", "yes", "yes", "no", "yes", "yes")
    question = board_question("yes-no-abstain", max_yes=2)
    assert ballot_prompts.fill_in([question], title="") == ((2, 0, 2),)
    shown = capsys.readouterr().err
    assert "Ben (yes votes left: 1): " in shown
    assert "at most 2, not 3; nothing was sent" in shown


@pytest.mark.parametrize(
    ("typed_lines", "answer", "shown"),
    [
        (["1 3"], (0, 2), "w  (write in another name"),
        (["w 2 w", "Zoe  Park", "Al"], (1, "Al", "Zoe Park"), "record shows what you write"),
        (["Zoe", "w", "Zoe"], ("Zoe",), "to write a name in, type w"),
        (["1 2 3 w", "1"], (0,), "nothing was sent"),
        (["w w", "x" * 101, "Zoe", "Zoe", "Al"], ("Al", "Zoe"), "written that name already"),
    ],
)
def test_names_are_written_in_only_after_their_mark(
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    typed_lines: list[str],
    answer: tuple[int | str, ...],
    shown: str,
) -> None:
    type_in(monkeypatch, *typed_lines, "yes")
    question = board_question("plurality", write_ins=True)
    assert ballot_prompts.fill_in([question], title="") == (answer,)
    assert shown in capsys.readouterr().err


def test_secret_ballot_by_shares_says_that_a_written_name_can_show_the_voter(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    type_in(monkeypatch, "w", "Zoe", "yes")
    question = board_question("plurality", write_ins=True, seats=1)
    ballot_prompts.fill_in([question], title="", paper=ballot_prompts.Paper(has_secret_shares=True))
    shown = capsys.readouterr().err
    assert "can show your share" in shown
    assert "record shows" not in shown


def test_name_can_be_written_in_after_every_candidate_has_withdrawn(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    type_in(monkeypatch, "w", "Zoe", "yes")
    question = board_question("plurality", write_ins=True, seats=1)
    paper = ballot_prompts.Paper(withdrawn={"q1": (0, 1, 2)})
    assert ballot_prompts.fill_in([question], title="", paper=paper) == (("Zoe",),)


def test_write_in_option_joins_a_choice_where_the_ballot_allows_it() -> None:
    source = BallotSource("Ben", write_ins=["Zoe"])
    assert source.vote([board_question("plurality", write_ins=True)], title="") == ((1, "Zoe"),)
    with pytest.raises(LocalError, match="takes no write-ins"):
        source.vote([board_question("plurality")], title="")
    with pytest.raises(LocalError, match="nothing was sent"):
        source.vote([board_question("plurality", write_ins=True, seats=1)], title="")


def test_votes_that_are_left_can_go_to_a_written_name(monkeypatch: pytest.MonkeyPatch) -> None:
    type_in(monkeypatch, "0", "1", "0", "Zoe", "3", "2", "yes")  # 3 is one too many
    question = board_question("cumulative", write_ins=True, seats=3)
    assert ballot_prompts.fill_in([question], title="") == ((0, 1, 0, ("Zoe", 2)),)


def test_question_without_a_candidate_asks_only_for_names(monkeypatch: pytest.MonkeyPatch) -> None:
    type_in(monkeypatch, "Zoe", "Al", "-", "yes")
    question = board_question("plurality", write_ins=True, seats=3, choices=[])
    assert ballot_prompts.fill_in([question], title="") == (("Al", "Zoe"),)


def test_each_write_in_option_gives_one_cumulative_vote() -> None:
    source = BallotSource("Ben", write_ins=["Zoe", "Zoe"])
    question = board_question("cumulative", write_ins=True, seats=3)
    assert source.vote([question], title="") == ((0, 1, 0, ("Zoe", 2)),)

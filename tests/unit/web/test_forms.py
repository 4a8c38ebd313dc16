"""Parsing of the ballot form, for every kind of question."""

from quorate_counting import Question
from quorate_counting.answers import Answer, check
from quorate_web.server.ballot_form import read_ballot

ROOF = ("roof", "boats", "jetty")


def read(question: Question, **filled: str) -> tuple[Answer, str]:
    """Return the answer and the flaw of a question whose fields are q0, q0.0, ...; _ is a dot."""
    fields = {name.replace("_", "."): values.split() for name, values in filled.items()}
    answers, flaws = read_ballot([question], fields)
    assert check(question, answers[0]) == "" or flaws
    return answers[0], flaws[0].message.text if flaws else ""


def test_a_single_choice_question_takes_one_choice_or_none() -> None:
    question = Question("1", "?", ROOF, "plurality")
    assert read(question, q0="2") == ((2,), "")
    assert read(question) == ((), "")
    assert "Choose exactly" in read(question, q0="1 2")[1]
    assert read(question, q0="3")[1]
    assert read(question, q0="-1")[1]
    assert read(question, q0="\u0661")[1]  # a digit, but none of ours


def test_a_question_that_must_be_answered_says_so() -> None:
    assert "answer" in read(Question("1", "?", ROOF, "plurality", blank=False))[1]


def test_ranking_with_a_repeated_or_skipped_rank_is_refused() -> None:
    question = Question("1", "?", ROOF, "irv", max=3)
    assert read(question, q0_0="2", q0_2="1") == (((2,), (0,)), "")
    assert "Only one" in read(question, q0_0="1", q0_2="1")[1]
    assert "skips number" in read(question, q0_0="1", q0_2="3")[1]


def test_gap_after_equal_ranks_is_accepted_where_those_are_allowed() -> None:
    question = Question("1", "?", ROOF, "schulze", max=3)
    assert read(question, q0_0="1", q0_1="1", q0_2="3") == (((0, 1), (2,)), "")


def test_ranking_too_many_reports_the_count_including_ties() -> None:
    question = Question("1", "?", ROOF, "schulze", max=2)
    _, [flaw] = read_ballot([question], {f"q0.{choice}": ["1"] for choice in range(3)})
    assert flaw.message.values == {"min": 1, "max": 2, "named": 3}


def test_any_or_all_scores_may_be_left_out() -> None:
    question = Question("1", "?", ROOF, "score", max=3)
    assert read(question, q0_0="5", q0_2="0") == ((5, -1, 0), "")
    assert read(question) == ((), "")
    assert read(question, q0_0="6")[1]
    assert "You chose" in read(Question("1", "?", ROOF, "score", min=2, max=3), q0_0="5")[1]

"""Answers by the names on the ballot, as files of voters and programs give them."""

import pytest

from quorate_counting import Question
from quorate_counting.naming import describe_answer, find_name, read_answer, read_vote

NAMES = ("Ann", "Zo\u00eb", "Cyn")
CHAIR = Question("chair", "Who?", NAMES, "plurality")
BOARD = Question("board", "Who?", NAMES, "approval", max=2, blank=False)
ORDER = Question("order", "How?", NAMES, "schulze", max=3)
YEAR = Question("year", "How?", NAMES, "majority-judgment", max=3, grades=("poor", "good"))
MARKS = Question("marks", "How?", NAMES, "majority-judgment", max=3, grades=("3", "2", "1"))


@pytest.mark.parametrize(
    ("question", "value", "answer", "words"),
    [
        (CHAIR, "Ann", (0,), "Ann"),
        (CHAIR, None, (), "blank"),
        (BOARD, ["Zoe\u0308 ", "Ann"], (0, 1), "Ann, Zo\u00eb"),  # as another keyboard writes it
        (ORDER, ["Cyn", ["Zo\u00eb", "Ann"]], ((2,), (0, 1)), "1. Cyn, 2. Ann = Zo\u00eb"),
        (YEAR, {"Cyn": "good", "Ann": 0}, (0, -1, 1), "Ann: poor, Zo\u00eb: -, Cyn: good"),
        (MARKS, {"Ann": 1, "Cyn": "3"}, (2, -1, 0), "Ann: 1, Zo\u00eb: -, Cyn: 3"),
    ],
)
def test_an_answer_is_parsed_and_described_by_names(
    question: Question, value: object, answer: object, words: str
) -> None:
    read = read_answer(question, value)
    assert read == answer
    assert describe_answer(question, read) == words


@pytest.mark.parametrize(
    ("question", "value", "flaw"),
    [
        (CHAIR, "Secret", "chair: name 1 of the answer is not on the ballot"),
        (CHAIR, 1, "chair: the answer must be a name, or a list"),
        (BOARD, None, "board: this question can't be left blank"),
        (BOARD, list(NAMES), "board: choose 1 to 2, not 3"),
        (ORDER, {"Ann": 1}, "order: the answer must be a list"),
        (YEAR, {"Ann": "Secret"}, "year: a score is poor, good"),
        (YEAR, {"Ann": True}, "year: a score is poor, good"),
        (YEAR, ["Ann"], "year: the answer must be an object"),
        (MARKS, {"Ann": 0}, "marks: a score is 3, 2, 1"),
    ],
)
def test_an_error_names_the_question_and_reveals_no_choice(
    question: Question, value: object, flaw: str
) -> None:
    with pytest.raises(ValueError, match="^" + flaw) as told:
        read_answer(question, value)
    assert "Secret" not in str(told.value)


def test_a_missing_answer_is_an_error_not_a_blank() -> None:
    assert read_vote([CHAIR, ORDER], {"order": None, "chair": "Cyn"}) == ((2,), ())
    with pytest.raises(ValueError, match="no answer to order"):
        read_vote([CHAIR, ORDER], {"chair": "Cyn"})
    with pytest.raises(ValueError, match="'chiar' is not the id of a question; the ids are chair"):
        read_vote([CHAIR], {"chiar": "Cyn"})


def test_a_vote_that_is_no_object_is_refused() -> None:
    with pytest.raises(ValueError, match=r"^must be an object"):
        read_vote([CHAIR], ["chair"])


def test_a_number_in_place_of_a_name_is_refused() -> None:
    with pytest.raises(ValueError, match=r"^board: the answer must be a name, or a list"):
        read_answer(BOARD, [0])


def test_an_exact_name_is_found_among_names_that_differ_only_in_normalization() -> None:
    names = ("Zo\u00eb", "Zoe\u0308")
    assert find_name(names, "Zoe\u0308") == 1
    assert find_name(names, " Zo\u00eb") is None


def test_a_motions_own_word_names_its_choice() -> None:
    motion = Question("m", "?", ("Buy", "Rent"), "motion")
    assert read_answer(motion, "Rent") == (1,)


def test_a_word_for_yes_names_no_candidate() -> None:
    with pytest.raises(ValueError, match="is not on the ballot"):
        read_answer(Question("q", "?", ("Yes", "Ann"), "plurality"), "Ja")


def test_an_empty_object_of_scores_is_a_blank_answer() -> None:
    assert read_answer(YEAR, {}) == ()

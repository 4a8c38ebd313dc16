"""Answers that count by their position are refused, shown or warned of."""

import pytest

from quorate_counting import Question, count
from quorate_counting.answer_words import misplaced, unsure
from quorate_counting.formats.sheet_cells import CellReader
from quorate_counting.naming import find_choice
from quorate_counting.publishing.rule_wording import describe_reading
from quorate_counting.publishing.sentences import CountWording
from quorate_counting.publishing.verdict import brief_verdict, verdict, warnings
from support.samples.result_mail import result_mail
from support.samples.results import published


def motion(*choices):
    return Question.from_json({"id": "q", "text": "?", "method": "motion", "choices": choices})


@pytest.mark.parametrize(
    ("choices", "wrong"),
    [
        (("Non, je refuse", "Oui, j'approuve"), 2),
        (("1. Contre", "2. Pour"), 2),
        (("❌ Nee", "✅ Ja!"), 2),
        (("Tegen / Against", "Kyllä"), 1),
        (("Voor", "Onthouding", "Tegen"), 2),
        (("NAO", "Si"), 2),
        (("Rejeter", "Approuver"), 0),
        (("Reject", "Uphold"), 0),
        (("No 5", "No 6"), 0),
        (("Ei", "Kyllä"), 0),
    ],
)
def test_a_known_word_in_another_position_is_misplaced(choices, wrong):
    assert len(misplaced(motion(*choices))) == wrong


def test_every_answer_but_a_sure_word_in_its_position_is_unsure():
    assert unsure(motion("Reject", "Nein", "Pass")) == [("Reject", "Yes"), ("Pass", "Abstain")]


def test_describe_reading_says_what_custom_answer_words_count_as():
    assert describe_reading(motion("Ei", "Kyllä")) == ["Ei counts as Yes.", "Kyllä counts as No."]
    assert describe_reading(motion("Yes", "No", "Abstain")) == []
    graded = Question("q", "?", ("Ann",), "majority-judgment", grades=("Bien", "Passable", "Nul"))
    assert describe_reading(graded) == ["The worst grade is “Bien”, and the best is “Nul”."]


def test_an_older_election_is_counted_as_before_and_its_verdict_warns():
    question = motion("Contre", "Pour")
    result = count(question, {b"\0": 3, b"\1": 1}, b"")
    words = CountWording(question, result, question.choices)
    assert result.decision == "adopted"
    assert verdict(words).headline.endswith("so this result may be wrong.")
    assert warnings(words) == ["Contre counts as Yes.", "Pour counts as No."]
    for text in (brief_verdict(words), " ".join(result_mail(published((words.question, result))))):
        assert "this result may be wrong. Contre counts as Yes. Pour counts as No." in text


def test_a_voter_of_an_older_election_gets_the_choice_that_says_yes():
    assert find_choice(motion("Contre", "Pour"), "oui") == 1


@pytest.mark.parametrize(
    ("choices", "word", "choice"),
    [
        (("Against the merger", "For the merger"), "against", None),
        (("Estoy en contra", "Estoy a favor"), "en contra", None),
        (("No objection", "Objection"), "no", None),
        (("For the merger", "Against the merger"), "against", 1),
        (("Raise the fee", "Keep it for now"), "for", 0),
        (("Yes, raise it", "No, keep it", "No opinion"), "no", 1),
    ],
)
def test_a_usual_word_that_could_shorten_another_answer_names_none(choices, word, choice):
    assert find_choice(motion(*choices), word) == choice


def test_a_cell_with_a_word_that_could_shorten_another_grade_is_unreadable():
    grades = ("Recall", "Abstain", "Against a recall")
    reader = CellReader(Question("q", "?", ("Ann",), "yes-no-abstain", grades=grades))
    assert [reader[cell] for cell in ("against", "no", "YES")] == [None, (0,), (2,)]

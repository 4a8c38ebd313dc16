"""Similar write-ins are suggested, and no decision makes two candidates of one person."""

import pytest

from quorate_counting.questions import Question
from quorate_counting.write_ins import MAX_NEW_NAMES
from quorate_office.write_ins.spellings import compare_spellings, find_doubts, find_problems

CHOICES = ["Ann Archer", "Jürgen Müller", "Kim Lee", "Lee Kim"]
FIELDS = {"id": "q1", "text": "Who?", "method": "plurality", "write_ins": True}
QUESTION = Question.from_json({**FIELDS, "choices": CHOICES})
WITHDRAWN = (1, 3)


def written(**votes_by_spelling):
    return compare_spellings(QUESTION, WITHDRAWN, votes_by_spelling)


def test_similar_spellings_follow_the_one_with_most_votes():
    votes = {"Mickey Mouse": 5, "Zoe Park": 4, "zoë park": 2, "Z. Park": 1, "Zoe Prak": 1}
    order = [(spelling.text, spelling.like_spelling) for spelling in written(**votes).spellings]
    assert order == [
        ("Zoe Park", ""),
        ("zoë park", "Zoe Park"),
        ("Z. Park", "Zoe Park"),
        ("Zoe Prak", "Zoe Park"),
        ("Mickey Mouse", ""),
    ]


@pytest.mark.parametrize(
    ("text", "like_choices", "like_withdrawn"),
    [
        ("Archer, Ann", ("Ann Archer",), ()),
        ("Ann", ("Ann Archer",), ()),
        ("Juergen Mueler", (), ("Jürgen Müller",)),
        ("Bob Archer", (), ()),
        ("?!", (), ()),
        ("🐶", (), ()),
    ],
)
def test_listed_candidates_are_suggested(text, like_choices, like_withdrawn):
    [spelling] = written(**{text: 1}).spellings
    assert (spelling.like_choices, spelling.like_withdrawn) == (like_choices, like_withdrawn)


@pytest.mark.parametrize(
    ("decisions", "codes"),
    [
        ({"a": "Zoe Park", "b": "Zoe Park", "c": "Ann Archer", "d": None}, []),
        ({"a": "🐶", "b": "🐱"}, []),
        ({"a": "Zoe Park", "b": "PARK, Zoë"}, ["write-in-same-name"]),
        ({"a": "ann-archer"}, ["write-in-same-name"]),
        ({"a": "AnnArcher"}, ["write-in-same-name"]),
        ({"a": "Jürgen Müller"}, ["write-in-withdrawn"]),
        ({"a": "Mueller Juergen"}, ["write-in-withdrawn"]),
        ({"JURGEN MULLER": "Zoe Park"}, ["write-in-withdrawn"]),
        ({"JURGEN MULLER": None}, []),
        ({"Kim Lee": "Kim Lee"}, []),
        ({"Lee Kim": "Kim Lee"}, ["write-in-withdrawn"]),
        ({"archer, ANN": "Zoe Park"}, ["write-in-own-name"]),
        ({"Änn Archer": "Kim Lee"}, ["write-in-own-name"]),
        ({"archer, ANN": "Ann Archer", "Ann Archer": None, "Ann": "Ann Lee"}, []),
        ({"a": ""}, ["write-in-name-length"]),
        ({"a": "ü" * 51}, ["write-in-name-length"]),
        ({f"{n}": f"Flat {n}" for n in range(MAX_NEW_NAMES + 1)}, ["write-in-too-many"]),
    ],
)
def test_decisions_that_break_a_rule_are_refused(decisions, codes):
    assert [problem.message.code for problem in find_problems(written(), decisions)] == codes


@pytest.mark.parametrize(
    ("decisions", "codes"),
    [
        ({"Zoe Park": "Zoe Park", "Zoe Prak": "Zoe Park"}, []),
        ({"Zoe Park": None, "Zoe Prak": None}, []),
        ({"Zoe Park": "Zoe Park", "Zoe Prak": None}, ["write-in-like-other"]),
        ({"Ann Archr": "Ann Archr"}, ["write-in-like-other"]),
        ({"Jürgen Müler": "Jürgen Müler"}, ["write-in-like-withdrawn"]),
        ({"Jürgen Müler": None}, []),
    ],
)
def test_decision_against_a_suggestion_gets_a_warning(decisions, codes):
    question = written(**dict.fromkeys(decisions, 1))
    assert [doubt.code for doubt in find_doubts(question, decisions)] == codes


def test_typed_name_is_tidied_or_takes_the_ballots_spelling():
    assert written().name_for(" Zoe \u200b Park") == "Zoe Park"
    assert written().name_for("Ju\u0308rgen  Mu\u0308ller") == "Jürgen Müller"

"""One person is recognised in several questions, and namesakes and options are not."""

import pytest

from quorate_counting import Question
from quorate_counting.people import people_in
from quorate_counting.same_person import in_several_offices


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("Di Dunn", "di  DUNN"),
        ("Di Dunn", "Dunn, Di"),
        ("Di Dunn", "Dr. Di Dunn"),
        ("1. Di Dunn", "3. Di Dunn"),
        ("Di Dunn", "Di Dunn (incumbent)"),
        ("Di Dunn, treasurer", "Di Dunn"),
        ("Jörg Müller", "Joerg Mueller"),
        ("José García López", "Garcia Lopez, Jose"),
        ("Anne-Marie O'Neil", "Anne Marie O\N{RIGHT SINGLE QUOTATION MARK}Neil"),
        ("李伟", "李伟"),
    ],
)
def test_spellings_of_one_name_are_one_person(one, other):
    offices = [[one, "Bo Birch"], ["Cy Cole"], ["Fay Fox", other]]
    assert in_several_offices(offices) == {one: [0, 2]}


@pytest.mark.parametrize(
    "offices",
    [
        [["Paul Lee"], ["Paula Lee"]],
        [["Jo Lee"], ["Joe Lee"]],
        [["Di Dunn (North)"], ["Di Dunn (South)"]],
        [["Di Dunn (17)", "Di Dunn (23)"], ["Di Dunn"]],
        [["Tom Hill"], ["Tom Hill, Jr."]],
        [["Dunn, Di"], ["Dunn, Bo"]],
        [["Li Wei", "Wei Li"]],
        [["राम"], ["रमा"]],
    ],
)
def test_namesakes_and_similar_names_are_different_people(offices):
    assert in_several_offices(offices) == {}


def test_losing_namesake_keeps_two_winners_apart():
    offices = [["Di Dunn", "Di Dunn (South)"], ["Di Dunn", "Bo Birch"]]
    assert in_several_offices(offices, [["Di Dunn (South)"], ["Di Dunn"]]) == {}
    assert in_several_offices(offices, [["Di Dunn"], ["Di Dunn"]]) == {"Di Dunn": [0, 1]}


@pytest.mark.parametrize(
    ("fields", "people"),
    [
        ({"choices": ["Di", "Bo", "Abstain", "Reopen nominations"]}, ["Di", "Bo"]),
        ({"choices": ["Di Dunn"], "none_of_the_above": "Nobody"}, ["Di Dunn"]),
        ({"choices": ["Candidates to be nominated"]}, []),
        ({"choices": ["Yes", "No"]}, []),
        ({"method": "motion"}, []),
        ({"method": "dhondt", "choices": ["Green List", "Red List"]}, []),
        ({"choices": ["Di Dunn", "Bo Birch"], "elects_people": False}, []),
        ({"text": "Where shall we meet?", "choices": ["Town Hall", "Old Mill"]}, []),
        ({"text": "Summer venue", "choices": ["Town Hall", "Old Mill"]}, []),
        ({"text": "Venue manager", "choices": ["Di Dunn"]}, ["Di Dunn"]),
        ({"text": "Président ou présidente", "choices": ["Di Dunn"]}, ["Di Dunn"]),
        ({"text": "Who shall book the venue?", "choices": ["Di Dunn"]}, ["Di Dunn"]),
    ],
)
def test_only_people_are_people(fields, people):
    question = Question.from_json({"id": "q", "text": "Chair", "method": "plurality", **fields})
    assert people_in(question) == people

"""Only a spelling that clearly resembles its name passes without a warning."""

import pytest

from quorate_record.resemblance import count_unlike, find_look_alikes, find_unlike
from support.samples.spellings import ALIKE, UNLIKE


@pytest.mark.parametrize(("spelling", "name"), ALIKE)
def test_usual_variant_resembles_its_name(spelling, name):
    assert find_unlike([], {spelling: name}) == set()


@pytest.mark.parametrize(("spelling", "name"), UNLIKE)
def test_name_that_may_be_another_persons_is_unlike(spelling, name):
    assert find_unlike([], {spelling: name}) == {spelling}


def test_spelling_that_is_as_close_to_another_candidate_is_unlike():
    listed = ["Tom Park", "Kim Lee", "Lee Kim"]
    accepted = {"Park": "Tom Park", "Zoe": "Zoe Park", "kim lee": "Kim Lee", "lee kim": "Kim Lee"}
    assert find_unlike(listed, accepted) == {"Park", "lee kim"}


def test_votes_of_unlike_spellings_add_up_by_name():
    accepted = {"Zoe Park": "Ann", "Yan": "Ann", "ann": "Ann", "Bo": "Max Roy"}
    votes = {"Zoe Park": 30, "Yan": 2, "ann": 100, "Bo": 1, "Mickey": 5}
    assert count_unlike(["Ann"], accepted, votes) == {"Ann": 32, "Max Roy": 1}


def test_new_names_are_compared_with_listed_and_earlier_ones():
    new_names = ["Özlem Kaya", "özlem kaya", "émile roy", "Z. Park", "Zoe Park", "Yan"]
    assert list(find_look_alikes(["Émile Roy", "Ann", "Ann Lee"], new_names)) == [
        ("özlem kaya", "Özlem Kaya"),
        ("émile roy", "Émile Roy"),
        ("Zoe Park", "Z. Park"),
    ]

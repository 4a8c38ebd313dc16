"""Which voters of a roll call are shown with their login id."""

from unittest.mock import Mock

import pytest

from quorate_office.results import login_ids
from quorate_office.results.login_ids import LoginIdFinder

CAL = ("Cal Cole", "Cal Cole")


@pytest.fixture
def finder_of(monkeypatch):
    def make(*members):
        directory = Mock()
        directory.store.query.return_value = members
        monkeypatch.setattr(login_ids, "Directory", Mock(return_value=directory))
        return LoginIdFinder(Mock(), None)

    return make


def test_names_that_are_nobody_elses_stand_alone(finder_of):
    members = [CAL, ("Val Cole", "Val Cole"), ("Bo", "Bo"), ("Jo", "Jo")]
    assert finder_of(*members).find(members) == {}


@pytest.mark.parametrize(
    "look_alike", ["cal cole", "Cole Cal", "Cál Cole", "CaI CoIe", "Cal C0le", "\u0421al \u0421ole"]
)
def test_look_alike_of_a_member_who_does_not_vote_is_shown(finder_of, look_alike):
    voter = (look_alike, look_alike)
    assert finder_of(CAL, voter).find([voter]) == {look_alike: look_alike}


def test_long_names_that_differ_in_one_letter_are_shown(finder_of):
    members = [(name, name) for name in ("Cornelia Coleman", "Cornelia Colemann")]
    assert len(finder_of(*members).find(members)) == 2


def test_name_that_was_borrowed_for_one_roll_call_marks_only_that_one(finder_of):
    finder = finder_of(CAL, ("Fay Fox", "Fay Fox"))
    assert finder.find([CAL, ("Fay Fox", "Cal Cole")]).keys() == {"Cal Cole", "Fay Fox"}
    assert finder.find([CAL, ("Fay Fox", "Fay Fox")]) == {}


def test_login_id_that_is_an_address_loses_its_domain(finder_of):
    assert finder_of().find([("fay@example.org", "Fay Fox")]) == {"fay@example.org": "fay@…"}

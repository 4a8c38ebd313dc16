"""The election form gives a question the votes and limits that the officer sees, and no others."""

import re

import pytest
from starlette.testclient import TestClient

from quorate_counting.questions import Question
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from quorate_web.desk.elections.election_form import (
    fields_of,
    read_form,
    read_questions,
    with_proposed_complaints,
    with_questions,
)
from quorate_web.desk.elections.question_form import question_fields
from quorate_web.desk.fields import FormError
from support.fakes.fake_admin_cluster import OfficeStandIn
from support.pages.election_form import shown

HERE = "http://127.0.0.1"
BOARD = {"text": "Who?", "choices": "Ann\nBen\nCyn\nDee\nEli", "seats": "3"}
EVERY_FIELD = {"votes": "6", "max_per_candidate": "2", "limits_yes": "yes", "max_yes": "4"}
CUMULATIVE = {"method": "cumulative"}
EACH = {"method": "yes-no-abstain"}


def limits_of(fields):
    [question] = read_questions([fields])
    settings = question.as_json()
    return {key: settings[key] for key in EVERY_FIELD if key in settings}


@pytest.mark.parametrize(
    ("typed", "limits"),
    [
        (CUMULATIVE, {}),
        (CUMULATIVE | EVERY_FIELD, {"votes": 6, "max_per_candidate": 2}),
        (EACH | EVERY_FIELD, {"max_yes": 4}),
        (EACH | {"limits_yes": "yes"}, {"max_yes": 3}),
        (EACH | {"limits_yes": "yes", "seats": ""}, {"max_yes": 1}),
        (EACH | {"limits_yes": "yes", "choices": "Ann"}, {"max_yes": 3}),
        (EACH | {"max_yes": "4"}, {}),
        ({"method": "plurality"} | EVERY_FIELD | {"votes": "many"}, {}),
    ],
)
def test_only_the_visible_fields_set_limits(typed, limits):
    assert limits_of(BOARD | typed) == limits


@pytest.mark.parametrize(
    ("stored", "limits"),
    [
        (CUMULATIVE, {}),
        (CUMULATIVE | {"votes": 6, "max_per_candidate": 2}, {"votes": 6, "max_per_candidate": 2}),
        (EACH, {}),
        (EACH | {"max_yes": 3}, {"max_yes": 4}),
        (EACH | {"max_yes": 2}, {"max_yes": 2}),
    ],
)
def test_empty_fields_follow_the_seats_and_shown_numbers_stay(stored, limits):
    usual = {"id": "q1", "text": "Who?", "choices": list("ABCDE"), "seats": 3}
    reopened = question_fields(Question.from_json(usual | stored), {})
    assert limits_of(reopened | {"seats": "4"}) == limits


@pytest.mark.parametrize(
    ("typed", "field"),
    [
        (CUMULATIVE | {"votes": "three"}, "q0.votes"),
        (CUMULATIVE | {"votes": "0"}, "q0.votes"),
        (CUMULATIVE | {"max_per_candidate": "4"}, "q0.max_per_candidate"),
        (EACH | {"limits_yes": "yes", "max_yes": "0"}, "q0.max_yes"),
        (EACH | {"limits_yes": "yes", "seats": "0"}, "q0.seats"),
    ],
)
def test_wrong_number_is_reported_at_its_field(typed, field):
    with pytest.raises(FormError) as raised:
        read_questions([BOARD | typed])
    [error] = raised.value.errors
    assert error.field == field
    assert error.label is not None


@pytest.fixture
def cluster():
    return OfficeStandIn()


@pytest.fixture
def desk(cluster, tmp_path):
    key = DeskSecret()
    with TestClient(make_desk(cluster.office(tmp_path), key), HERE) as browser:
        browser.headers["Origin"] = HERE
        browser.post("/open", data={"secret": key.secret}, follow_redirects=False)
        yield browser


@pytest.mark.long
def test_new_draft_proposes_a_yes_vote_for_each_seat_until_the_officer_removes_it(desk, cluster):
    typed = {"title": "Board", "groups": "g", "sealed": "no", "do": "save"}
    typed |= {f"q0.{name}": value for name, value in (BOARD | EACH).items()}
    summary = desk.post("/draft/write", data={**shown(desk.get("/draft/new").text), **typed}).text
    assert cluster.drafts["board"].questions[0].max_yes == 3
    assert re.search(r"Vote yes for at most 3\b", summary)

    filled = {**shown(desk.get("/draft/edit?name=board").text), "do": ["save"]}
    del filled["q0.limits_yes"]
    desk.post("/draft/write", data=filled)
    assert cluster.drafts["board"].questions[0].max_yes == 0
    assert "q0.limits_yes" not in shown(desk.get("/draft/edit?name=board").text)


@pytest.mark.parametrize(("method", "most"), [("plurality", 4), ("approval", 5)])
def test_reopened_question_keeps_its_write_ins_and_follows_the_seats(method, most):
    stored = {"id": "q1", "text": "Who?", "choices": ["Ann"], "seats": 3, "method": method}
    reopened = question_fields(Question.from_json(stored | {"write_ins": True}), {})
    [question] = read_questions([reopened | {"seats": "4"}])
    assert (question.max_write_ins, question.max) == (4, most)


def test_write_ins_with_another_method_are_refused_at_their_box():
    with pytest.raises(FormError) as raised:
        read_questions([BOARD | {"method": "score", "write_ins": "yes"}])
    assert raised.value.errors[0].field == "q0.write_ins"


def test_secret_ballot_without_room_for_its_write_ins_is_refused_when_it_is_saved():
    election = {"title": "All", "name": "all", "groups": "g", "ends": "2100-01-01T00:00"}
    filled = {name: [value] for name, value in (election | {"zone": "UTC"}).items()}
    filled = with_questions(filled, [BOARD | {"seats": "20", "write_ins": "yes"}] * 2)
    read_form({**filled, "sealed": ["no"]})
    with pytest.raises(FormError) as raised:
        read_form({**filled, "sealed": ["officer"]})
    [error] = raised.value.errors
    assert error.field == "q1.write_ins"
    assert "no room for %(count)s write-ins" in error.message.text


@pytest.mark.long
def test_summary_of_a_draft_states_its_write_ins(desk):
    typed = {"title": "Board", "groups": "g", "sealed": "no", "do": "save", "q0.write_ins": "yes"}
    typed |= {f"q0.{name}": value for name, value in BOARD.items()}
    summary = desk.post("/draft/write", data={**shown(desk.get("/draft/new").text), **typed}).text
    assert "Voters may write in other names." in summary


def held_election(question, **typed):
    election = {"title": "All", "name": "all", "groups": "g", "ends": "2100-01-01T00:00"}
    fields = election | {"zone": "UTC", "sealed": "officer"} | typed
    filled = {name: [value] for name, value in fields.items()}
    written, _ = read_form(with_questions(filled, [question]))
    return written


@pytest.mark.parametrize(
    ("write_ins", "typed", "seconds"),
    [("yes", "", 24 * 3600), ("yes", "0", 0), ("yes", "2h", 7200), ("", "", 0), ("", "2h", 7200)],
)
def test_key_holder_gets_24_hours_for_complaints_if_there_are_write_ins(write_ins, typed, seconds):
    written = held_election(BOARD | {"write_ins": write_ins}, held_complaints=typed)
    assert written.sealed.complaints == seconds
    refilled = fields_of(written.name, written.definition, "UTC", written.sealed)
    assert refilled.get("held_complaints", [""]) == [typed]


def test_copy_of_an_election_without_time_for_complaints_is_proposed_some():
    earlier = held_election(BOARD | {"write_ins": "yes"}, held_complaints="0")
    assert with_proposed_complaints(earlier.sealed, earlier.definition).complaints == 24 * 3600


def test_mistyped_time_for_complaints_is_refused_at_its_field():
    with pytest.raises(FormError) as raised:
        held_election(BOARD | {"write_ins": "yes"}, held_complaints="soon")
    assert raised.value.errors[0].field == "held_complaints"


def test_cumulative_question_with_write_ins_and_no_candidate_survives_the_form():
    written = held_election(BOARD | CUMULATIVE | {"write_ins": "yes", "choices": ""})
    refilled = fields_of(written.name, written.definition, "UTC", written.sealed)
    assert written.definition.questions[0].choices == ()
    assert read_form(refilled)[0].definition.questions == written.definition.questions


@pytest.mark.parametrize(
    ("typed", "stored"),
    [
        ({"elects_people": "yes"}, None),
        ({"elects_people": "no"}, False),
        ({"elects_people": "yes", "text": "Board", "choices": "Team blue\nTeam red"}, True),
        ({"elects_people": "no", "method": "dhondt"}, None),
    ],
)
def test_winners_word_is_stored_only_against_the_suggestion_and_survives_a_copy(typed, stored):
    [question] = read_questions([BOARD | typed])
    [copy] = read_questions([question_fields(question, {})])
    assert question.elects_people is stored
    assert copy == question

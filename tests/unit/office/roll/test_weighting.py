"""A file's `weighted = false` silences the warning about weights, and changes nothing else."""

from quorate_counting.pitfalls import find_pitfalls
from quorate_office.election_toml import parse_election_table
from quorate_office.roll.shares.weighting import state_weighting

TABLE = {
    "name": "agm",
    "title": "Annual meeting",
    "groups": ["members"],
    "ends": "2090-01-01T00:00:00Z",
    "sealed": False,
    "questions": [{"text": "Who shall chair?", "choices": ["Ann", "Ben"]}],
}
WEIGHTS = {1: 30, 3: 25}


def warnings(table):
    stated = state_weighting(parse_election_table(table), WEIGHTS)
    return [each.code for each in find_pitfalls(stated.definition, WEIGHTS)]


def test_only_a_file_that_is_silent_about_weights_gets_the_warning():
    assert warnings(TABLE) == ["weights-ignored"]
    assert warnings(TABLE | {"weighted": False}) == []


def test_the_definition_keeps_its_bytes_if_the_roll_has_no_weights():
    stated = state_weighting(parse_election_table(TABLE | {"weighted": False}), {1: 30})
    assert stated.definition.as_json() == parse_election_table(TABLE).definition.as_json()


def test_a_question_that_is_weighted_stays_so():
    questions = [TABLE["questions"][0] | {"weighted": True}]
    written = parse_election_table(TABLE | {"weighted": False, "questions": questions})
    assert state_weighting(written, WEIGHTS).definition.questions[0].weighted

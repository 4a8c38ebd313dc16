"""The settings `voters`, `roll_call` and `close_when_all_voted` in an election's file."""

import pytest

from quorate_client import LoginId
from quorate_common.files.parsing import parse_toml
from quorate_counting.pitfalls import find_pitfalls
from quorate_office.election_toml import (
    ElectionFileError,
    format_election_file,
    parse_election_table,
)
from quorate_office.election_toml.voters import MAX_NAMED_VOTERS
from quorate_proto.signing.encoding import to_json

BOAT = {
    "name": "boat",
    "title": "boat",
    "ends": "2040-01-01T00:00:00Z",
    "questions": [{"text": "Buy it?", "method": "motion"}],
}
ORDINARY = BOAT | {"sealed": False}
SECRET = BOAT | {"key_holder": "officer"}
GROUPS = {"groups": ["members"]}
VOTERS = {"voters": ["Ann Archer", {"login": "Ben Bold (2)"}]}


@pytest.mark.parametrize(
    "settings", [VOTERS, GROUPS | {"roll_call": True}, GROUPS | {"close_when_all_voted": True}]
)
def test_each_setting_implies_an_electorate_with_its_own_codes(settings):
    definition = parse_election_table(ORDINARY | settings).definition
    assert definition.codes == "election"


def test_secret_ballot_may_name_its_voters():
    written = parse_election_table(SECRET | VOTERS)
    assert written.sealed.key_holder
    assert written.definition.groups == ()
    assert written.definition.codes == "election"


def test_settings_that_are_false_imply_nothing():
    settings = {"roll_call": False, "close_when_all_voted": False}
    plain = parse_election_table(ORDINARY | GROUPS)
    assert parse_election_table(ORDINARY | GROUPS | settings) == plain


def test_names_stay_out_of_the_definition():
    written = parse_election_table(ORDINARY | VOTERS)
    assert written.voters == ("Ann Archer", LoginId("Ben Bold (2)"))
    assert written.definition.groups == ()
    assert b"Ann" not in to_json(written.definition.as_json())


@pytest.mark.parametrize("stated", [{}, {"codes": "lasting", "audience": "public"}])
def test_printed_file_is_read_back_with_its_voters_codes_and_audience(stated):
    written = parse_election_table(ORDINARY | VOTERS | {"roll_call": True} | stated)
    assert written.definition.codes == stated.get("codes", "election")
    text = format_election_file(written.name, written.definition, voters=written.voters)
    assert parse_election_table(parse_toml(text)) == written


def test_named_voters_count_by_heads_without_a_warning():
    definition = parse_election_table(ORDINARY | VOTERS).definition
    assert not definition.uses_weights
    assert list(find_pitfalls(definition, {1: 1, 5: 1})) == []


def test_quorum_of_named_voters_is_judged_only_when_they_are_known():
    definition = parse_election_table(ORDINARY | VOTERS | {"quorum": {"at_least": 3}}).definition
    assert list(find_pitfalls(definition, {})) == []
    assert [pitfall.code for pitfall in find_pitfalls(definition, {1: 2})] == ["quorum-unreachable"]


@pytest.mark.parametrize(
    ("table", "place", "reason"),
    [
        (ORDINARY | {"voters": []}, ("voters",), "nobody is named"),
        (ORDINARY | {"voters": "Board"}, ("voters",), "must be a list"),
        (ORDINARY | {"voters": ["Ann", "Ann"]}, ("voters", 1), "appears twice"),
        (ORDINARY | {"voters": [7]}, ("voters", 0), "in quotes"),
        (ORDINARY | {"voters": [" "]}, ("voters", 0), "a member's name"),
        (ORDINARY | {"voters": ["A"] * (MAX_NAMED_VOTERS + 1)}, ("voters",), "1000 are allowed"),
        (ORDINARY | VOTERS | GROUPS, ("voters",), "cannot be used with groups"),
        (SECRET | VOTERS | {"roll_call": True}, ("roll_call",), "cannot be a roll call"),
        (BOAT | VOTERS | {"roll_call": True}, ("sealed",), "is missing. Write sealed = false"),
        (SECRET | GROUPS | {"roll_call": True}, ("roll_call",), "cannot be a roll call"),
        (
            SECRET | GROUPS | {"close_when_all_voted": True},
            ("close_when_all_voted",),
            "a secret ballot cannot close",
        ),
        (
            ORDINARY | GROUPS | {"close_when_all_voted": True, "paper": True},
            ("close_when_all_voted",),
            "with paper ballots cannot close",
        ),
    ],
)
def test_wrong_setting_is_refused_at_its_place(table, place, reason):
    with pytest.raises(ElectionFileError, match=reason) as refusal:
        parse_election_table(table)
    assert refusal.value.place == place

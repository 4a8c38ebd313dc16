"""The terms that an election or a meeting gets, by the rules of `quorate_office.terms`."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from quorate_client import LocalError
from quorate_common.sample_members import GROUP
from quorate_counting.rules import Quorum, Threshold
from quorate_office import terms
from quorate_office.election_toml import parse_election_table
from quorate_office.roll import voter_counts
from quorate_record.meetings import MeetingTerms

CHAIR = {"text": "Who shall chair?", "choices": ["Ann", "Ben"]}
BASIS = {"name": "agm", "groups": ["members"], "ends": "2090-01-01T00:00:00Z", "questions": [CHAIR]}
ORDINARY = BASIS | {"title": "Annual meeting", "sealed": False}
SECRET = BASIS | {"key_holder": "officer"}
EQUAL = {("members", 1): 300}
UNEQUAL = {("members", 1): 30, ("members", 3): 25}
HALF = Quorum(Threshold(1, 2))
MEETING = MeetingTerms(bytes(16), "Annual meeting", ("members",), HALF)


@pytest.fixture
def cluster(monkeypatch):
    """A client whose signed roll has the `voters`, by group and weight."""
    client = SimpleNamespace(is_lab=False, voters=EQUAL)
    for module in (terms, voter_counts):
        monkeypatch.setattr(module, "count_voters", lambda *_: client.voters)
    return client


def access_of(written):
    return written.definition.codes, written.definition.audience


def settled(cluster, table):
    return terms.settle(cluster, None, parse_election_table(table))


@pytest.mark.parametrize(
    ("settings", "access"),
    [
        ({}, ("election", "members")),
        ({"paper": True}, ("election", "members")),
        ({"latecomers": 3}, ("election", "members")),
        ({"codes": "election", "latecomers": 3}, ("election", "members")),
        ({"codes": "lasting"}, ("lasting", "members")),
        ({"audience": "public"}, ("election", "public")),
    ],
)
def test_election_is_for_members_with_its_own_codes_unless_its_file_says_otherwise(
    cluster, settings, access
):
    ordinary = settled(cluster, ORDINARY | settings)
    assert access_of(ordinary) == access
    assert terms.settle(cluster, None, ordinary) == ordinary
    assert access_of(terms.settle_file(parse_election_table(SECRET | settings), None)) == access


def test_every_part_of_a_set_is_for_members():
    questions = [CHAIR, CHAIR | {"groups": ["north"]}]
    table = ORDINARY | {"groups": ["north", "south"], "questions": questions}
    written = terms.settle_file(parse_election_table(table), None)
    assert [access_of(part) for part in written.parts] == [("election", "members")] * 2


@pytest.mark.parametrize(
    ("is_lab", "voters", "group"),
    [
        (True, EQUAL, "members"),
        (False, {}, "members"),
        (False, {(GROUP, 1): 5}, "members"),
        (False, EQUAL | {(GROUP, 1): 5}, GROUP),
    ],
    ids=["lab", "no members", "only samples", "practice"],
)
def test_course_rules_stay_without_real_members(cluster, is_lab, voters, group):
    cluster.is_lab = is_lab
    cluster.voters = voters
    assert access_of(settled(cluster, ORDINARY | {"groups": [group]})) == ("", "public")


def test_roll_call_is_for_members_even_without_imported_members(cluster):
    cluster.voters = {}
    assert access_of(settled(cluster, ORDINARY | {"roll_call": True})) == ("election", "members")


@pytest.mark.parametrize("settings", [{}, {"codes": "election"}, {"paper": True}])
def test_older_draft_is_no_longer_public(cluster, settings):
    stored = parse_election_table(ORDINARY | settings).definition
    written = terms.settle(cluster, None, terms.of_draft("agm", stored))
    assert access_of(written) == ("election", "members")


def test_draft_that_is_public_by_choice_stays_so(cluster):
    stored = settled(cluster, ORDINARY | {"audience": "public"}).definition
    assert terms.settle(cluster, None, terms.of_draft("agm", stored)).definition == stored
    assert stored.latecomers == 15


@pytest.mark.parametrize(
    ("codes", "audience", "access"),
    [("", b"", ("", "public")), ("election", b"hash", ("election", "members"))],
)
def test_frozen_setup_keeps_its_terms(codes, audience, access):
    frozen = SimpleNamespace(
        title="agm", codes=codes, audience=audience, complaints_s=0, key_holder=""
    )
    assert access_of(terms.settle_file(parse_election_table(SECRET), frozen)) == access


def test_file_with_a_new_name_takes_nothing_from_its_former_election():
    frozen = SimpleNamespace(title="last year", codes="", audience=b"")
    written = terms.settle_file(parse_election_table(SECRET), frozen)
    assert access_of(written) == ("election", "members")


def test_runoff_of_an_older_election_has_its_readers_codes_and_weighting(cluster):
    cluster.voters = UNEQUAL
    runoff = terms.inherit(cluster, None, parse_election_table(ORDINARY))
    assert access_of(runoff) == ("lasting", "public")
    assert runoff.definition.questions[0].weighted is False
    assert terms.settle(cluster, None, runoff) == runoff


def test_runoff_of_an_older_secret_ballot_drops_the_settings_of_a_frozen_roll(cluster):
    first = parse_election_table(SECRET | {"late_roll": True, "reissues": 7})
    runoff = terms.inherit(cluster, None, first)
    terms.require_openable(runoff, [1])
    assert access_of(runoff) == ("lasting", "public")


@pytest.mark.parametrize("setting", [{"late_roll": True}, {"reissues": 7}])
def test_new_secret_ballot_with_a_setting_of_a_frozen_roll_is_refused(setting):
    [name] = setting
    with pytest.raises(LocalError, match=f"remove {name}"):
        terms.require_openable(parse_election_table(SECRET | setting), [1])


@pytest.mark.parametrize(
    "settings",
    [
        {},
        {"quorum": {"at_least": "1/2", "by": "weight"}},
        {"questions": [CHAIR | {"weighted": True}, CHAIR]},
    ],
    ids=["silent", "only the quorum", "only one question"],
)
def test_unequal_weights_need_a_choice_for_every_question(cluster, settings):
    definition = settled(cluster, ORDINARY | settings).definition
    terms.require_weighting(definition, [5])
    with pytest.raises(LocalError, match=r"weighted = true .* weighted = false"):
        terms.require_weighting(definition, [1, 3])
    for choice in (True, False):  # it also holds for weights that arrive after the draft
        chosen = settled(cluster, ORDINARY | settings | {"weighted": choice}).definition
        terms.require_weighting(chosen, [1, 3])


def test_question_that_is_weighted_stays_so(cluster):
    table = ORDINARY | {"weighted": False, "questions": [CHAIR | {"weighted": True}, CHAIR]}
    questions = settled(cluster, table).definition.questions
    assert [question.weighted for question in questions] == [True, False]


def test_new_meeting_counts_those_present_or_represented_unless_ballots_are_chosen():
    assert terms.settle_meeting(MEETING, terms.Chosen()).quorum.counts == "represented"
    assert terms.settle_meeting(MEETING, terms.Chosen(counts_ballots=True)).quorum == HALF
    in_person = replace(MEETING, quorum=replace(HALF, counts="present"))
    assert terms.settle_meeting(in_person, terms.Chosen()).quorum.counts == "present"


def test_existing_meeting_keeps_what_its_file_leaves_unsaid():
    assert terms.settle_meeting(MEETING, terms.Chosen(), known=MEETING) == MEETING

"""A member of a set has one ballot in each part of their group, and none in any other."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from quorate_client import LocalError, PutRollBatchOutcome
from quorate_counting.definition import ELECTION_CODES
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.electorates.secret import derive_code, make_secret
from quorate_office.roll.electorates.sets import SetElectorate
from quorate_office.roll.electorates.writing import Rules
from quorate_proto.signing.codes import check_of_lookup, derive_lookup
from quorate_proto.signing.electorate import MEMBER, OWN_KEYS
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import GetRollHeadResponse, Voter

NORTH = b"n" * 16
SOUTH = b"s" * 16
SECRET = b"k" * 32
SALT = b"a" * 16
CODE = derive_code(SECRET, SALT, 1)


@pytest.fixture
def entry():
    """Ann's entry in the North."""
    code_check = check_of_lookup(derive_lookup(CODE))
    return Voter(name="ann", number=7, group=MEMBER, salt=SALT, key_pairs=1, code_check=code_check)


@pytest.fixture
def client(entry):
    """A stand-in for a cluster in which nobody has voted, and Ann has moved to the South."""

    def list_entries(electorate_id, *, voted_in="", **_):
        return [entry] if electorate_id == NORTH and not voted_in else []

    client = Mock()
    client.list_entries.side_effect = list_entries
    client.get_voter.return_value = Voter(name="ann", group="South", number=10**11)
    client.get_election.return_value = Election(corrections={"may_add": 1})
    client.get_roll_head.return_value = GetRollHeadResponse(cluster=b"c" * 16)
    client.change_electorate.return_value.outcome = PutRollBatchOutcome.DONE
    return client


@pytest.fixture
def congress(client, tmp_path):
    codes = codes_in(tmp_path)
    parts = []
    for part_id, group in ((NORTH, "North"), (SOUTH, "South")):
        make_secret(codes, part_id, shared=SECRET)
        rules = Rules(groups=[group], kind=ELECTION_CODES, part_id=part_id)
        parts.append(Electorate(client=client, codes=codes, id=part_id, name=group, rules=rules))
    return SetElectorate(
        client=client,
        codes=codes,
        id=b"w" * 16,
        name="Congress",
        rules=Rules(groups=["North", "South"], kind=ELECTION_CODES),
        part_electorates=tuple(parts),
    )


def changed_parts(client):
    return [call.args[0] for call in client.change_electorate.call_args_list]


def test_member_who_moves_loses_the_ballot_of_their_former_district(client, congress):
    assert congress.admit(["ann"]) == ["ann"]
    assert changed_parts(client) == [SOUTH, NORTH]
    [(_, details)] = client.change_electorate.call_args.args[1]
    assert details.code_lookup == b""


def test_member_whose_new_ballot_is_refused_keeps_the_former_one(client, congress):
    client.change_electorate.return_value.outcome = PutRollBatchOutcome.ELECTION_OVER
    with pytest.raises(LocalError, match="voting has ended"):
        congress.admit(["ann"])
    assert changed_parts(client) == [SOUTH]
    client.change_electorate.return_value.outcome = PutRollBatchOutcome.DONE
    assert congress.admit(["ann"]) == ["ann"]


def test_member_of_a_group_without_a_part_is_not_admitted(congress):
    with pytest.raises(LocalError, match="this vote is for North, South"):
        congress.check_admission(Voter(name="ben", group="West"))
    congress.check_admission(Voter(name="ben", group="South"))


def test_part_that_is_full_takes_no_latecomer(client, congress):
    client.get_election.return_value.corrections.added = 1
    with pytest.raises(LocalError, match="allows no more members"):
        congress.admit(["ann"])
    assert changed_parts(client) == []
    client.get_election.return_value.corrections.may_add = 2
    assert congress.admit(["ann"]) == ["ann"]


def test_blocked_entry_has_no_ballot_and_no_code(congress, entry):
    north, _ = congress.parts
    assert [letter.code for letter in congress.letters()] == [CODE]
    assert north.has_derived_code(entry)
    entry.code_check = b""
    assert congress.ballots() == {}
    assert north.letters() == []
    assert not north.has_derived_code(entry)


@pytest.mark.parametrize(("field", "value"), [("salt", b""), ("group", OWN_KEYS)])
def test_erased_member_or_one_with_own_keys_gets_no_new_code(client, congress, entry, field, value):
    assert congress.replace_unused_codes() == ["ann"]
    setattr(entry, field, value)
    assert congress.replace_unused_codes() == []
    assert changed_parts(client) == [NORTH]


def test_officers_do_not_learn_who_has_voted_in_a_set_of_secret_ballots(client, congress):
    client.get_election.return_value.sealed = b"e" * 32
    assert congress.voted() is None
    assert congress.ballots_left() is None
    open_parts = tuple(replace(part, officers_see_voters=True) for part in congress.parts)
    assert replace(congress, part_electorates=open_parts).voted() == frozenset()

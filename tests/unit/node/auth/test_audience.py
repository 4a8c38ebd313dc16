"""Who counts as a member of a hidden election, and who gets its read token."""

import pytest

from quorate_node.auth.audience import (
    ANYBODY,
    INSIDER,
    Applicant,
    Reader,
    disguise,
    is_hidden_from,
    is_hidden_from_key,
    names_unknown_election,
    read_token_for,
)
from quorate_node.auth.tokens import EXPIRED, Bearer
from quorate_node.errors import Refusal
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_replication import Outcome
from support.fakes.lone_node import board_election, hidden_board
from support.sealed.people import public, signing_key
from support.state.electorate_state import ID, READ_TOKEN, OwnElection

MEMBER = Bearer("ada", 1)
OUTSIDER = Bearer("zed", 1)
UNKNOWN = "there is no election or meeting of that name or hash, or it is for members only"


@pytest.fixture(scope="module")
def state():
    """A state with the hidden election "board". No test changes it."""
    return hidden_board().state


@pytest.fixture(scope="module")
def sealed() -> OwnElection:
    """A hidden sealed election. No test changes it."""
    election = OwnElection(trustees=1)
    election.begin()
    return election


@pytest.mark.parametrize(
    ("reader", "may_read"),
    [(ANYBODY, False), (Reader(b"x" * 32), False), (Reader(READ_TOKEN), True), (INSIDER, True)],
)
def test_hidden_election_is_read_only_with_its_token_or_as_an_officer(
    state, sealed, reader, may_read
):
    assert (reader.election(state, "board") is not None) == may_read
    assert (reader.sealed(sealed.state, sealed.definition.e) is not None) == may_read


@pytest.mark.parametrize(
    ("bearer", "is_hidden"),
    [
        (MEMBER, False),
        (Bearer("ada", 1, ID), False),
        (Bearer("ada", EXPIRED, ID), False),
        (Bearer("ada", EXPIRED), True),
        (Bearer("ada", 1, b"x" * 16), True),
        (OUTSIDER, True),
    ],
)
def test_election_is_hidden_from_every_login_but_its_members(state, bearer, is_hidden):
    assert is_hidden_from(state, "board", bearer) == is_hidden


@pytest.mark.parametrize(
    ("bearer", "shown"),
    [
        (MEMBER, Outcome.ELECTION_CLOSED),
        (OUTSIDER, Outcome.ELECTION_NOT_FOUND),
        (Bearer("ada", EXPIRED), Outcome.INVALID_TOKEN),
    ],
)
def test_rejection_in_a_hidden_election_is_shown_only_to_members(state, bearer, shown):
    outcome = disguise(state, "board", bearer, Outcome.ELECTION_CLOSED, Outcome.ELECTION_NOT_FOUND)
    assert outcome is shown


def test_sealed_election_is_hidden_from_every_ballot_key_but_its_members(sealed):
    election = sealed.state.sealed(sealed.definition.e)
    assert not is_hidden_from_key(sealed.state, election, public(sealed.ballot_key("ada")))
    assert is_hidden_from_key(sealed.state, election, public(signing_key("outsider")))
    assert is_hidden_from_key(sealed.state, election, b"")


@pytest.mark.parametrize("applicant", [Applicant(is_officer=True), Applicant(bearer=MEMBER)])
def test_officers_and_members_get_the_read_token(state, applicant):
    assert read_token_for(state, "board", b"", applicant) == READ_TOKEN


def test_trustees_and_auditors_get_the_read_token_by_the_election_hash(sealed):
    definition = sealed.definition
    for key in (definition.trustees[0].signing_key, definition.auditors[0].key):
        assert read_token_for(sealed.state, "", definition.e, Applicant(key=key)) == READ_TOKEN


@pytest.mark.parametrize(
    ("name", "applicant"),
    [
        ("board", Applicant()),
        ("board", Applicant(bearer=OUTSIDER)),
        ("board", Applicant(key=b"k" * 32)),
        ("unknown", Applicant(is_officer=True)),
        ("unknown", Applicant(bearer=MEMBER)),
    ],
)
def test_read_token_of_a_hidden_or_unknown_election_is_refused_alike(state, name, applicant):
    with pytest.raises(Refusal, match=UNKNOWN):
        read_token_for(state, name, b"", applicant)


def test_expired_login_gets_no_read_token(state):
    applicant = Applicant(bearer=Bearer("ada", EXPIRED, ID))
    with pytest.raises(Refusal, match="the token is invalid or has expired"):
        read_token_for(state, "board", b"", applicant)


def test_public_election_needs_no_read_token():
    assert read_token_for(board_election().state, "board", b"", Applicant()) == b""


def test_note_names_an_unknown_election_if_its_sender_may_not_see_it(sealed):
    note = to_json({"election": to_base64(sealed.definition.e)})
    assert names_unknown_election(sealed.state, note, ANYBODY)
    assert not names_unknown_election(sealed.state, note, Reader(READ_TOKEN))
    assert not names_unknown_election(sealed.state, b"no JSON", ANYBODY)

"""Who may read an election or a meeting that is for members only.

Rule 1: a query needs an officer's certificate or the read token. Otherwise it takes the path of an
unknown name, so the answers are the same. In lab mode it always needs the token, because a voters'
web server cannot be told from an officer there.
Rule 2: a call with a login needs no token. A login that could not get one is answered as in rule 1.
Rule 3: no list names a hidden election, not even in a page token.
Rule 4: every reader gets the same token, so a query does not say who makes it.
"""

from collections.abc import Collection
from hmac import compare_digest
from typing import NamedTuple

import grpc

from quorate_node.auth.tokens import Bearer
from quorate_node.errors import Refusal, invalid_token
from quorate_proto.signing.encoding import FieldReader, from_json
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import HASH_BYTES
from quorate_replication import Elections, Outcome
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.election import Election, holds
from quorate_replication.state.meetings.meeting import Meeting


class Reader(NamedTuple):
    """The caller of a query."""

    read_token: bytes = b""
    sees_all: bool = False

    def may_read(self, state: Elections, name: str) -> bool:
        """Return false if the election, meeting or vote of this name is hidden from the caller."""
        if self.sees_all:
            return True
        access = state.access(name)
        return not access.members_only or self.has(access.read_token)

    def has(self, read_token: bytes) -> bool:
        """Return whether the caller has given this token."""
        return compare_digest(self.read_token, read_token)

    def election(self, state: Elections, name: str) -> Election | None:
        """Return the named election, or None if it is unknown or hidden."""
        return state.elections.get(name) if self.may_read(state, name) else None

    def sealed(self, state: Elections, e: bytes) -> Election[SealedBox] | None:
        """Return the sealed election with this hash, or None if it is unknown or hidden."""
        election = state.sealed(e)
        return election if election is not None and self.may_read(state, election.name) else None


ANYBODY = Reader()
INSIDER = Reader(sees_all=True)
"""An officer, or the node itself."""


def not_found(what: str) -> Refusal:
    """Return the refusal for something unknown or hidden. Released clients show its text."""
    return Refusal(
        grpc.StatusCode.NOT_FOUND,
        f"there is no {what}, or it is for members only; reading those needs your code or a link, "
        "and Quorate 0.4 or newer",
    )


def is_hidden_from(state: Elections, name: str, bearer: Bearer) -> bool:
    """Return whether something is for members only, and this login is none of theirs."""
    return state.access(name).members_only and not _is_member(state, name, bearer)


def _is_member(state: Elections, name: str, bearer: Bearer) -> bool:
    """Return whether a login has an entry, a ballot, or one of the groups."""
    election = state.elections.get(name)
    meeting = _meeting_of(state, name)
    if meeting is not None:
        electorate_id = meeting.electorate_id
        groups = meeting.terms.groups
    elif election is not None:
        electorate_id = election.electorate_id
        groups = tuple(election.box.groups)
    else:
        return False
    if bearer.electorate:  # also with a token that has ended: its holder knows the election
        return bearer.electorate == electorate_id
    voter = state.login(bearer.message)
    if voter is None:
        return False
    has_entry = bool(electorate_id) and state.roll_of(electorate_id).roll.get(voter.name)
    has_voted = election is not None and voter.name in election.participation
    return voter.group in groups or bool(has_entry) or has_voted


def disguise(
    state: Elections, name: str, bearer: Bearer, rejection: Outcome, unknown: Outcome
) -> Outcome:
    """Return a command's rejection as this login may see it. An unknown name gets `unknown`."""
    if not is_hidden_from(state, name, bearer):
        return rejection
    return Outcome.INVALID_TOKEN if state.login(bearer.message) is None else unknown


def is_hidden_from_key(state: Elections, election: Election[SealedBox], key: bytes) -> bool:
    """Like `is_hidden_from`, for the voter with this ballot key; b"" for nobody."""
    if not state.access(election.name).members_only:
        return False
    if election.paper is not None and key in election.paper.keys:
        return False
    return not key or key not in state.roll_of(election.electorate_id).voters.keys


def names_unknown_election(state: Elections, note: bytes, reader: Reader) -> bool:
    """Return whether the election that a note names is unknown, or hidden from its sender."""
    try:
        e = FieldReader(from_json(note), "note").data("election", HASH_BYTES)
    except ValueError:
        return False
    return reader.sealed(state, e) is None


class Applicant(NamedTuple):
    """The caller of GetReadToken: an officer, a login, or the proven holder of a signing key."""

    is_officer: bool = False
    bearer: Bearer | None = None
    key: bytes = b""


def read_token_for(state: Elections, name: str, e: bytes, by: Applicant) -> bytes:
    """Return the token of something by name or by hash; b"" if none is needed. Raises Refusal."""
    if by.bearer is not None and state.login(by.bearer.message) is None:
        raise invalid_token()
    if e:
        election = state.sealed(e)
        name = "" if election is None else election.name
    is_member = by.bearer is not None and _is_member(state, name, by.bearer)
    is_named = bool(by.key) and by.key in _named_keys(state, name)
    access = state.access(name)
    is_entitled = by.is_officer or is_member or is_named
    if not state.has_name(name) or (access.members_only and not is_entitled):
        raise not_found("election or meeting of that name or hash")
    return access.read_token if is_entitled else b""


def _named_keys(state: Elections, name: str) -> Collection[bytes]:
    """Return the signing keys of the trustees and auditors, and of a meeting's chair."""
    keys = list[bytes]()
    if holds(election := state.elections.get(name), SealedBox):
        keys += (each.signing_key for each in election.box.terms.trustees)
        keys += (each.key for each in election.box.terms.auditors)
    if (meeting := _meeting_of(state, name)) is not None and meeting.terms.charter:
        try:
            charter = Charter.read(meeting.terms.charter)
        except ValueError:  # the state machine takes any object, and no vote can use this one
            return keys
        keys += (charter.chair, *(each.signing_key for each in charter.trustees))
    return keys


def _meeting_of(state: Elections, name: str) -> Meeting | None:
    return state.meetings.get(name) or state.meetings.of_vote(name)


def relayed_read_token(state: Elections, relay_id: bytes) -> bytes:
    """Return the token of the election or meeting that a relay serves, or b"" if there is none."""
    electorate = state.electorates.get(relay_id)  # each one for members only has one, of its id
    return b"" if electorate is None else state.access(electorate.name).read_token

"""Access control for elections and meetings that are for members only.

Such an election is hidden: to anybody without access, it looks as if it did not exist. Its "read
token" is a secret that gives access to queries. Members, trustees, auditors and officers can ask
for it (`read_token_for`). In lab mode, clients connect without TLS and so without certificates.

Rule 1: a query needs an officer's certificate or the read token. Without either, it gets the same
answer as a query for an unknown name. In lab mode it always needs the token, because a voters' web
server cannot be told from an officer there.
Rule 2: a call with a member's login needs no read token. Any other login is answered as in rule 1.
Rule 3: no list names a hidden election, not even in a page token.
Rule 4: every reader gets the same read token, so a query does not reveal who makes it.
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
from quorate_replication.state.commands.documents import documents_of
from quorate_replication.state.commands.election_sets import announced_parts
from quorate_replication.state.documents import Document
from quorate_replication.state.election import Election, holds
from quorate_replication.state.election_sets import ElectionSet
from quorate_replication.state.meetings.meeting import Meeting


class Reader(NamedTuple):
    """The caller of a query: the read token that it gave, and whether it needs none."""

    read_token: bytes = b""
    sees_all: bool = False

    def may_read(self, state: Elections, name: str) -> bool:
        """Return false if the election, meeting or vote of this name is hidden from the caller."""
        if self.sees_all:
            return True
        access = state.access(name)
        return not access.members_only or self.has(access.read_token)

    def has(self, read_token: bytes) -> bool:
        """Return whether the caller has given this token. The comparison takes constant time."""
        return compare_digest(self.read_token, read_token)

    def election(self, state: Elections, name: str) -> Election | None:
        """Return the named election, or None if it is unknown or hidden."""
        return state.elections.get(name) if self.may_read(state, name) else None

    def sealed(self, state: Elections, election_hash: bytes) -> Election[SealedBox] | None:
        """Return the sealed election with this hash, or None if it is unknown or hidden."""
        election = state.sealed(election_hash)
        if election is None or not self.may_read(state, election.name):
            return None
        return election


ANYBODY = Reader()
"""A caller without a read token."""
INSIDER = Reader(sees_all=True)
"""An officer, or the node itself."""


def not_found(description: str) -> Refusal:
    """Return the refusal for something unknown or hidden."""
    return Refusal(
        grpc.StatusCode.NOT_FOUND,
        f"there is no {description}, or it is for members only; reading those needs your code or "
        "a link",
    )


def find_documents(state: Elections, name: str, reader: Reader) -> list[Document] | None:
    """Return the documents that are listed with a name, or None if it is unknown or hidden.

    Those of a name that is not announced yet are for officers only.
    """
    if reader.sees_all:
        return documents_of(state, name)
    election_set = state.sets.get(name)
    if election_set is None:
        is_readable = state.has_name(name) and reader.may_read(state, name)
        return documents_of(state, name) if is_readable else None

    # A set has no audience of its own.
    parts = [part.name for part in announced_parts(state, election_set)]
    readable = [part for part in parts if reader.may_read(state, part)]
    return state.documents.of(name, *readable) if readable else None


def is_hidden_from(state: Elections, name: str, bearer: Bearer) -> bool:
    """Return whether an election or meeting is for members only, and this login is no member."""
    return state.access(name).members_only and not _is_member(state, name, bearer)


def _is_member(state: Elections, name: str, bearer: Bearer) -> bool:
    """Return whether a login is on the electorate, has a ballot, or is in one of the groups."""
    election = state.elections.get(name)
    meeting = _find_meeting(state, name)
    if meeting is not None:
        electorate_id = meeting.electorate_id
        groups = meeting.terms.groups
    elif election is not None:
        electorate_id = election.electorate_id
        groups = tuple(election.box.groups)
    else:
        return False

    if bearer.electorate:
        # Even an expired token will do, since its holder already knows of the election.
        return bearer.electorate == electorate_id
    voter = state.login(bearer.message)
    if voter is None:
        return False
    has_entry = (
        bool(electorate_id) and state.roll_of(electorate_id).roll.get(voter.name) is not None
    )
    has_voted = election is not None and voter.name in election.participation
    return voter.group in groups or has_entry or has_voted


def disguise(
    state: Elections, name: str, bearer: Bearer, rejection: Outcome, unknown: Outcome
) -> Outcome:
    """Return a command's rejection as this login may see it.

    If the election or meeting is hidden from the login, it gets what an unknown name would get:
    INVALID_TOKEN for an invalid token, and otherwise the outcome `unknown`.
    """
    if not is_hidden_from(state, name, bearer):
        return rejection
    if state.login(bearer.message) is None:
        return Outcome.INVALID_TOKEN
    return unknown


def is_hidden_from_key(state: Elections, election: Election[SealedBox], key: bytes) -> bool:
    """Like `is_hidden_from`, for the voter with this ballot key. An empty key is nobody's."""
    if not state.access(election.name).members_only:
        return False
    if election.paper is not None and key in election.paper.keys:  # it signs a paper's ballot
        return False
    if not key:
        return True
    return key not in state.roll_of(election.electorate_id).voters.keys


def names_unknown_election(state: Elections, note: bytes, reader: Reader) -> bool:
    """Return whether the election that a note names is unknown, or hidden from its sender.

    A note is a trustee's or an auditor's signed message in JSON; see `RecordService.PutNote`.
    """
    try:
        election_hash = FieldReader(from_json(note), "note").data("election", HASH_BYTES)
    except ValueError:  # it names no election at all
        return False
    return reader.sealed(state, election_hash) is None


class Applicant(NamedTuple):
    """The caller of GetReadToken: an officer, a login, or the proven holder of a signing key."""

    is_officer: bool = False
    bearer: Bearer | None = None
    key: bytes = b""


def read_token_for(
    state: Elections, name: str, election_hash: bytes, applicant: Applicant
) -> bytes:
    """Return the read token of an election or meeting. Raises Refusal.

    The hash, if one is given, takes the place of the name. An applicant who is not entitled to the
    token gets b"" for a public election, and NOT_FOUND for a hidden one.
    """
    bearer = applicant.bearer
    if bearer is not None and state.login(bearer.message) is None:
        raise invalid_token()
    if election_hash:
        election = state.sealed(election_hash)
        name = "" if election is None else election.name
    if (election_set := state.sets.get(name)) is not None:
        name = _part_to_read(state, election_set, bearer)

    is_member = bearer is not None and _is_member(state, name, bearer)
    is_named = bool(applicant.key) and applicant.key in _named_keys(state, name)
    is_entitled = applicant.is_officer or is_member or is_named
    access = state.access(name)
    if not state.has_name(name) or (access.members_only and not is_entitled):
        raise not_found("election or meeting of that name or hash")
    return access.read_token if is_entitled else b""


def _part_to_read(state: Elections, election_set: ElectionSet, bearer: Bearer | None) -> str:
    """Return the part whose read token stands for a set's, or "" if the caller has none."""
    for part in announced_parts(state, election_set):
        if bearer is None or not is_hidden_from(state, part.name, bearer):
            return part.name
    return ""


def _named_keys(state: Elections, name: str) -> Collection[bytes]:
    """Return the signing keys of the trustees and auditors, and of a meeting's chair."""
    keys = list[bytes]()
    election = state.elections.get(name)
    if holds(election, SealedBox):
        keys += [trustee.signing_key for trustee in election.box.terms.trustees]
        keys += [auditor.key for auditor in election.box.terms.auditors]

    meeting = _find_meeting(state, name)
    if meeting is not None and meeting.terms.charter:
        try:
            charter = Charter.read(meeting.terms.charter)
        except ValueError:
            # The state machine accepts any JSON object as a charter. No vote can use this one.
            return keys
        keys.append(charter.chair)
        keys += [trustee.signing_key for trustee in charter.trustees]
    return keys


def _find_meeting(state: Elections, name: str) -> Meeting | None:
    """Return the meeting with this name, or the one that has a vote with this name."""
    return state.meetings.get(name) or state.meetings.of_vote(name)


def relayed_read_token(state: Elections, relay_id: bytes) -> bytes:
    """Return the token of the election or meeting that a relay serves, or b"" if there is none."""
    # Every election or meeting for members only has an electorate, with the same id as its relay.
    electorate = state.electorates.get(relay_id)
    if electorate is None:
        return b""
    return state.access(electorate.name).read_token

"""Writes audit log rows: for signed actions, for unsigned calls, and for the cluster's events.

An unsigned call is an officer's request that carries no signature, such as registering a voter. An
event is something that the cluster does by itself, such as closing an election. This file also
chooses a row's chain, which decides whether records publish it; see `state/audit_log.py`.

A voter's name in a row is hashed, salted with the secret request id. The audit log is published
with an election's record, but the roll is not.
"""

from collections.abc import Mapping
from hashlib import sha256

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.actions import ID_BYTES, MAX_OFFICER_BYTES, encode_row
from quorate_proto.signing.encoding import (
    MAX_JSON_INT,
    FieldReader,
    from_json,
    tag,
    text,
    to_base64,
    to_json,
)
from quorate_replication.state.audit_log import SHARED, UNPUBLISHED
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.election import Election, holds
from quorate_replication.state.store import StateStore

UNSIGNED_COMMANDS = (
    "withdraw_election",
    "set_creators",
    "register_voter",
    "unregister_voter",
    "put_roll_batch",
)
"""Officers' calls that carry no signed action. Roll batches are signed in the roll's own log."""


def action_row(state: StateStore, act: pb.Act, reading_us: int) -> bytes:
    """Return the row that an action would leave now. `reading_us` is the proposer's clock.

    The cluster clock does not advance while the cluster is idle. The proposer's clock does, and it
    agrees with the other members' clocks. The timestamp is clamped to the range of JSON integers.
    """
    at_us = max(state.clock.now_us, reading_us, _earliest_row_us(state, act))
    return encode_row(
        at_us=min(at_us, MAX_JSON_INT),
        by=act.by,
        action_id=act.id,
        act_object=act.object,
        signature=act.signature,
        what=act.what,
        officer=act.officer,
    )


def _earliest_row_us(state: StateStore, act: pb.Act) -> int:
    """Return the time that an action's election reached before the clock was set back, or 0.

    Audits judge a row by its date, so none may be dated before an opening or end that it follows.
    """
    try:
        fields = FieldReader(from_json(act.object))
        if fields.has("election"):
            election: Election | None = state.sealed(fields.data("election"))
        else:
            election = state.elections.get(fields.text("name"))
    except ValueError:  # it names no election
        return 0
    return 0 if election is None else election.reached_us


def can_name_officer(officer: str, data_format: int) -> bool:
    """Return whether a row can hold this name of an officer. An empty name always fits.

    The name is that of the person for whom a certificate acts. Rows hold it from format 5 on.
    """
    if not officer:
        return True
    return data_format >= DataFormat.V5 and len(officer.encode()) <= MAX_OFFICER_BYTES


def row_id(command: pb.Command) -> bytes:
    """Return the row id of an officer's unsigned call."""
    return sha256(tag("request") + _request_id(command)).digest()[:ID_BYTES]


def chain_of(state: StateStore, name: str) -> bytes:
    """Return the chain for a row that names an election or a meeting by its name.

    Other elections' records publish the shared chain. So a row stays out of it if its election or
    meeting has an electorate, is for members only, or shows officers who has voted.
    """
    meeting = state.meetings.get(name)
    if meeting is not None and meeting.electorate_id:
        return UNPUBLISHED
    election = state.elections.get(name)
    if holds(election, SealedBox) and election.electorate_id:
        return UNPUBLISHED
    # With `sealed=True`, it also counts that the election is for members only, or shows who voted.
    if holds(election, ContestBox) and election.box.terms.has_electorate(sealed=True):
        return UNPUBLISHED
    return SHARED


def chain_of_call(state: StateStore, command: pb.Command) -> bytes:
    """Return the chain for the row of an officer's unsigned call."""
    if command.HasField("withdraw_election"):
        return chain_of(state, command.withdraw_election.name)
    return UNPUBLISHED if command.put_roll_batch.electorate else SHARED


def log_unsigned_call(
    state: StateStore, command: pb.Command, reading_us: int, chain: bytes
) -> None:
    """Log an officer's unsigned call."""
    action_name, fields = _describe_call(command)
    act = pb.Act(
        id=row_id(command),
        what=action_name,
        object=to_json(fields),
        by=command.by,
        officer=command.officer,
    )
    state.audit_log.add(action_row(state, act, reading_us), act.id, chain)


def log_event(
    state: StateStore,
    event_name: str,
    fields: Mapping[str, object],
    reading_us: int = 0,
    *,
    chain: bytes,
) -> None:
    """Log an event of the cluster."""
    state.audit_log.add(event_row(state, event_name, to_json(fields), reading_us), b"", chain)


def event_row(state: StateStore, event_name: str, payload: bytes, reading_us: int) -> bytes:
    """Return a row of the cluster itself, which has no id and no signer."""
    return action_row(state, pb.Act(what=event_name, object=payload), reading_us)


def _describe_call(command: pb.Command) -> tuple[str, dict[str, object]]:
    """Return the kind and the object of an unsigned call's row."""
    match command.WhichOneof("kind"):
        case "withdraw_election":
            withdrawal = command.withdraw_election
            return "annul", {"name": withdrawal.name, "reason": withdrawal.reason}
        case "set_creators":
            creators = command.set_creators
            if creators.groups or creators.officers_alone:
                return "creators", {"groups": list(creators.groups)}
            return "creators", {"everyone": True}
        case "put_roll_batch":
            batch = command.put_roll_batch
            fields: dict[str, object] = {"acts": len(batch.acts), "seq": batch.seq}
            if batch.electorate:
                fields["electorate"] = to_base64(batch.electorate)
            return "roll", fields
        case "register_voter":
            return "register", {"voter": _hash_voter(command, command.register_voter.name)}
        case _:
            return "unregister", {"voter": _hash_voter(command, command.unregister_voter.name)}


def _hash_voter(command: pb.Command, name: str) -> str:
    return to_base64(sha256(tag("voter") + text(name) + _request_id(command)).digest())


def _request_id(command: pb.Command) -> bytes:
    """Return a command's request id. A roll batch has none, so other fields stand in for it."""
    kind = command.WhichOneof("kind")
    if kind is None:
        return b""
    if kind != "put_roll_batch":
        inner_command = getattr(command, kind)
        return getattr(inner_command, "request_id", b"")

    batch = command.put_roll_batch
    if not batch.electorate:
        return b"roll %d" % batch.seq
    # An electorate that was dropped starts again at 1, so its sequence number is not unique.
    return b"electorate %d " % batch.seq + batch.electorate + b"".join(batch.acts)

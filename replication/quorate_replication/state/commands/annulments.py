"""What the state knows of an annulment: who made it when, and how far the count had come.

Rule 1: everything except the result is read from the audit log and the ballot box. So it is also
known of elections that an earlier release annulled, and it outlasts a deletion.
Rule 2: the result comes with the command, from format 10 on, and only a published one is kept.
"""

from typing import NamedTuple

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_record.formats import audit_log
from quorate_record.formats.audit_log import Action
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.sealed_audit import history_of
from quorate_replication.state.election import Election, holds
from quorate_replication.state.store import StateStore


class Annulment(NamedTuple):
    """An election's annulment.

    Attributes:
        row: its row of the audit log. An unsigned call in a lab leaves none.
        certificate: that of the row's officer (DER). A lab has no certificates.
        result: see `Election.annulled_result`.
    """

    row: Action | None
    certificate: bytes
    was_counted: bool
    was_published: bool
    result: bytes


def is_published(state: StateStore, election: Election) -> bool:
    """Return whether an election that is not annulled has a published result."""
    if election.annulled_because:
        return False
    if holds(election, SealedBox):
        return bool(history_of(state, election.box).outcome)
    if holds(election, ContestBox):
        return election.box.published
    return state.is_closed(election)  # a voter's own election has its result as soon as it closes


def keep_result(state: StateStore, name: str, kept: pb.KeptResult, version: int) -> None:
    """Keep the result that came with the command that has just annulled an election (rule 2)."""
    if version < DataFormat.V10 or not 0 < len(kept.annulled) <= limits.MAX_KEPT_RESULT_BYTES:
        return
    state.mutable(state.elections[name]).annulled_result = kept.annulled


def annulment_of(state: StateStore, election: Election) -> Annulment | None:
    """Return the annulment of an election of any kind, or None if it stands."""
    if not election.annulled_because:
        return None
    if holds(election, SealedBox):
        history = history_of(state, election.box)
        row = history.final_action
        was_published = bool(history.outcome)
        was_counted = was_published or bool(election.box.outcome)
    elif holds(election, ContestBox):
        row = _find_row(state, election, "annul")
        was_published = election.box.published
        was_counted = was_published or _find_row(state, election, "count") is not None
    else:
        row = _find_row(state, election, "annul")
        had_ended = row is not None and row.at_us >= election.end_us
        was_published = had_ended or bool(election.annulled_result)
        was_counted = was_published
    return Annulment(
        row=row,
        certificate=b"" if row is None else state.signed.signers.certificate(row.by),
        was_counted=was_counted,
        was_published=was_published,
        result=election.annulled_result if was_published else b"",
    )


def _find_row(state: StateStore, election: Election, action_name: str) -> Action | None:
    """Return an unsealed election's row. Those of a removed one of the same name come earlier."""
    entry = state.audit_log.last_about(action_name, election.name)
    if entry is None or entry.position < state.audit_log.position_of(election.request_id):
        return None
    return audit_log.read(entry.row)

"""The progress of a sealed election: its stage, the next trustee and the deadlines.

The times are informational. A trustee's waiting period runs on their own clock from when they
receive the record, so no node can shorten it.
"""

from dataclasses import dataclass

from quorate_node.sealed.record.archive import RecordSource, record_source
from quorate_proto.v1 import record_pb2
from quorate_record.audit.actions import ElectionHistory
from quorate_record.formats.definition import Definition
from quorate_replication import Elections
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.restored import awaits_statement
from quorate_replication.state.commands.sealed_audit import history_of
from quorate_replication.state.election import holds

SECOND_US = 1_000_000
DAY_US = 86_400 * SECOND_US


@dataclass(frozen=True, slots=True)
class ElectionProgress:
    """An election at one point in the log. `closed` is true as soon as its end has passed."""

    source: RecordSource
    history: ElectionHistory
    ends_us: int
    closed: bool
    restored: record_pb2.GetSealedElectionResponse.Restored | None = None
    reached_us: int = 0
    """See `Election.reached_us`."""

    @property
    def terms(self) -> Definition:
        """The election's definition."""
        return self.source.sealed.terms

    @property
    def layer(self) -> int:
        """The layer that is to be opened next, from 1. It is 0 if none is due."""
        sealed = self.source.sealed
        if self.source.annulled_because or not self.source.may_be_signed:
            return 0
        if sealed.ballots is None or sealed.counted_actions:  # no board yet, or all are open
            return 0
        return len(sealed.steps) + 1

    @property
    def waits_for(self) -> str:
        """The trustee who must open the next layer: its owner or a substitute."""
        if not self.layer:
            return ""
        key_losses = self.history.active_losses(self.layer)
        trustee_number = key_losses[-1].by if key_losses else self.layer
        return self.terms.trustees[trustee_number - 1].name

    @property
    def last_step(self) -> bytes:
        """The hash of the last complete step, or b"" before the board."""
        steps = self.source.sealed.step_hashes()
        return steps[-1] if steps else b""

    def stage(self, now_us: int) -> record_pb2.SealedStage.ValueType:
        """Return the stage. `now_us` is the clock by which elections open."""
        sealed = self.source.sealed
        if self.source.annulled_because:
            return record_pb2.SEALED_STAGE_ANNULLED
        if self.closed and sealed.ballots is None:
            return record_pb2.SEALED_STAGE_CLOSED
        if not sealed.is_announced:
            return record_pb2.SEALED_STAGE_ANNOUNCED
        if not self.closed:
            is_open = max(now_us, self.reached_us) >= self.terms.opens_us
            return record_pb2.SEALED_STAGE_OPEN if is_open else record_pb2.SEALED_STAGE_READY
        if not sealed.outcome:
            return record_pb2.SEALED_STAGE_OPENING
        if not self.history.outcome:
            return record_pb2.SEALED_STAGE_COUNTED
        if self.history.final_action is None:
            return record_pb2.SEALED_STAGE_PROVISIONAL
        return record_pb2.SEALED_STAGE_FINAL

    def may_open_us(self, since_us: int) -> int:
        """Return when the wait before the next layer ends, which began at `since_us`; or 0."""
        if not self.layer or not since_us:
            return 0
        wait_s = 0
        if self.layer == 1:
            wait_s = self.terms.wait_board_s
        if self.layer == len(self.terms.trustees):  # a single trustee is the first and the last
            wait_s = max(wait_s, self.terms.wait_last_s)
        return since_us + wait_s * SECOND_US

    @property
    def complaints_until_us(self) -> int:
        """When the outcome may be confirmed, or 0 before it is published."""
        if not self.history.outcome:
            return 0
        return self.history.complaints_end_us(self.terms)

    def overdue_us(self) -> int:
        """Return when opening becomes overdue, or 0 if no layer is pending."""
        if not self.layer:
            return 0
        return self.history.closed_us + self.history.opening_days * DAY_US


def progress_of(state: Elections, election_hash: bytes) -> ElectionProgress | None:
    """Return an election's progress, or None if there is no such election."""
    source = record_source(state, election_hash)
    election = state.sealed(election_hash)
    if source is None or election is None:
        return None
    return ElectionProgress(
        source=source,
        history=history_of(state, election.box).copy(),
        ends_us=election.end_us,
        closed=state.is_closed(election),
        restored=_restore_status(state, election.box),
        reached_us=election.reached_us,
    )


def _restore_status(
    state: Elections, box: SealedBox
) -> record_pb2.GetSealedElectionResponse.Restored | None:
    """Return what a restore has done to an election, or None if there was none."""
    if box.restored is None:
        return None
    registrar = state.signed.signers.get(box.restored.registrar)
    is_record_behind = box.is_ahead_of_record(state.audit_log.freeze())
    return record_pb2.GetSealedElectionResponse.Restored(
        held=awaits_statement(box),
        can_count=box.restored.can_sign and not is_record_behind,
        registrar_key=b"" if registrar is None else registrar.key,
        record_is_behind=is_record_behind,
    )


def hash_by_name(state: Elections, name: str) -> bytes:
    """Return the hash of the named sealed election, or b""."""
    election = state.elections.get(name)
    return election.box.e if holds(election, SealedBox) else b""

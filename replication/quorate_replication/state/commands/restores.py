"""Notes of a restore from a backup, by which officers and voters learn of it.

A restore goes back to the backup's time, `to_us`, so ballots that were cast later are lost.
`quorate restore` and `quorate recover` apply `note` to the new cluster's first state.

Rule 1: the cluster lists a restore until an officer states that it is dealt with.
Rule 2: an election that may have lost ballots keeps the latest such restore for good.
Rule 3: no row about a restore enters an election's record, because the old cluster's record may
still be adopted. See `restored.py`.
"""

from quorate_proto.internal import command_pb2 as pb
from quorate_record.action_types import SettleRestore
from quorate_replication.state import limits
from quorate_replication.state.audit_log import UNPUBLISHED
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.audit_rows import log_event
from quorate_replication.state.election import Election, Restore, holds
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore

MAX_RESTORES = 20


def note(state: StateStore, command: pb.NoteRestore) -> Outcome:
    """Note a restore, and extend the open unsealed elections, so that voters can vote again.

    They end no earlier than `command.open_until_us`. If that is 0, no end changes.
    """
    restore = Restore(command.to_us, command.at_us)
    until_us = command.open_until_us
    if not all(map(limits.is_time, (restore.to_us, restore.at_us, until_us))):
        return Outcome.MALFORMED
    state.restores = (*state.restores, restore)[-MAX_RESTORES:]

    unfinished = [
        election for election in state.in_order() if _is_unfinished(state, election, restore)
    ]
    for election in map(state.mutable, unfinished):
        if election.box.is_sealed or election.has_opened(restore.at_us):
            election.restore = restore  # rule 2
        was_open = not state.is_closed(election) and election.end_us > restore.to_us
        is_meeting_vote = bool(election.entitled)
        if was_open and not election.box.is_sealed and not is_meeting_vote:
            _extend(state, election, restore, until_us)
    return Outcome.ACCEPTED


def _is_unfinished(state: StateStore, election: Election, restore: Restore) -> bool:
    """Return whether an election's ballots were not final yet in the restored data."""
    if election.annulled_because:
        return False
    if holds(election, SealedBox):
        return election.box.ballots is None
    return not state.is_over(election) and election.closes_us > restore.to_us


def _extend(state: StateStore, election: Election, restore: Restore, end_us: int) -> None:
    """Move a mutable election's end, and log that. An end that is later already stays."""
    request_id = b"restore %d" % restore.at_us
    if election.extend(request_id, end_us) is Outcome.ACCEPTED:
        state.end_moved(election)
        fields = {"ends": end_us, "name": election.name}
        log_event(state, "extend", fields, restore.at_us, chain=UNPUBLISHED)


def settle(state: StateStore, action: SettleRestore, *_: object) -> Outcome:
    """Forget the restore that the officer has seen, and those before it."""
    times = [restore.at_us for restore in state.restores]
    if action.at_us in times:
        state.restores = state.restores[times.index(action.at_us) + 1 :]
    return Outcome.ACCEPTED

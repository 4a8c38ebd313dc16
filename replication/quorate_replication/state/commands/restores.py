"""Notes of a restore from a backup, by which officers and voters learn of it.

A restore goes back to the backup's time, `to_us`, so ballots that were cast later are lost.
`quorate restore` and `quorate recover` apply `note` to the new cluster's first state.

Rule 1: the cluster lists a restore until an officer states that it is dealt with.
Rule 2: an election that may have lost ballots keeps the latest such restore for good.
Rule 3: no row about a restore enters an election's record, because the old cluster's record may
still be adopted. See `restored.py`.
Rule 4: an officer's unsealed election that ends before the restore is dealt with is *held*. The
nodes do not count it, so no query has its totals. It stays held until an officer reopens, publishes
or annuls it. `StateStore.is_held` has the two cases in which no ballot can be lacking.
Rule 5: a held election keeps who answered what, so that voters can still change their ballots.
Rule 6: if it is published, everybody without a ballot counts as a lacking ballot; see `doubts.py`.
Rule 7: a meeting's vote is not reopened, since those who were present have left or moved on.

Before format 10 the state stores no hold, which then follows from rules 1 and 2. The nodes count no
such election, and refuse the actions that would end its hold. See `needs_format_10`. A restore
cannot simply begin in format 10, because the operator may want to hold the upgrade.
"""

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_record.action_types import Publish, Reopen, SettleRestore
from quorate_replication.state import limits
from quorate_replication.state.audit_log import UNPUBLISHED
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.audit_rows import log_event
from quorate_replication.state.election import Election, Hold, Restore, holds
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore

MAX_RESTORES = 20


def note(state: StateStore, command: pb.NoteRestore, data_format: int) -> Outcome:
    """Note a restore, and extend the open unsealed elections, so that voters can vote again.

    They end no earlier than `command.open_until_us`. If that is 0, no end changes.
    """
    restore = Restore(command.to_us, command.at_us)
    until_us = command.open_until_us
    if not all(map(limits.is_time, (restore.to_us, restore.at_us, until_us))):
        return Outcome.MALFORMED
    # A held election takes no online ballots, so the restore that lost some stays its own.
    held = {election.name for election in state.in_order() if state.may_reopen(election)}
    state.restores = (*state.restores, restore)[-MAX_RESTORES:]

    unfinished = [
        election
        for election in state.in_order()
        if _is_unfinished(state, election, restore) and election.name not in held
    ]
    for election in map(state.mutable, unfinished):
        if election.box.is_sealed or election.has_opened(restore.at_us):
            election.restore = restore  # rule 2
            if data_format >= DataFormat.V10 and holds(election, ContestBox):
                election.hold = Hold.DUE  # rule 4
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


def settle(state: StateStore, action: SettleRestore, _: pb.Act, batch: pb.Batch) -> Outcome:
    """Forget the restore that the officer has seen, and those before it."""
    times = [restore.at_us for restore in state.restores]
    if action.at_us not in times:
        return Outcome.ACCEPTED
    count = times.index(action.at_us) + 1
    if batch.version >= DataFormat.V10:
        for election in _exposed(state):
            if election.restore in state.restores[:count]:
                has_ended = _has_ended(state, election, batch.clock_us)
                state.mutable(election).hold = Hold.DUE if has_ended else Hold.LIFTED
    state.restores = state.restores[count:]
    return Outcome.ACCEPTED


def store_holds(state: StateStore) -> None:
    """Store the holds of a restore that was noted before format 10."""
    for election in _exposed(state):
        state.mutable(election).hold = Hold.DUE


def _exposed(state: StateStore) -> list[Election]:
    """Return the elections that are held, or will be at their end."""
    return [
        election
        for election in state.in_order()
        if holds(election, ContestBox)
        and state.is_exposed(election)
        and not (election.box.result or election.annulled_because)
    ]


def _has_ended(state: StateStore, election: Election, reading_us: int) -> bool:
    """Return whether it is too late to make up for an election's lost ballots without reopening.

    The proposer's clock counts too: a new cluster's clock may not have passed the end yet.
    """
    if election.restore is not None and election.end_us <= election.restore.to_us:
        return not election.takes_paper_at(reading_us)
    return not election.accepts_at(state.clock.now_us, reading_us)


def reopen(
    state: StateStore, election: Election, action: Reopen, act: pb.Act, batch: pb.Batch
) -> Outcome:
    """Let a held election take ballots again, until a new end."""
    is_meeting_vote = bool(election.entitled)
    if not holds(election, ContestBox) or not state.is_held(election) or is_meeting_vote:
        return Outcome.NOT_HELD
    if action.ends_us <= max(state.clock.now_us, batch.clock_us, election.reached_us):
        return Outcome.END_TIME_PASSED

    election = state.mutable(election)
    outcome = election.extend(act.id, action.ends_us)
    if outcome is Outcome.ACCEPTED:
        election.hold = Hold.LIFTED
        state.reopen_contest(election)
    return outcome


def publish(state: StateStore, election: Election[ContestBox]) -> Outcome:
    """Let the nodes count and publish a held election as it is (rule 6)."""
    if election.awaits_paper:
        return Outcome.ELECTION_OPEN
    election = state.mutable(election)
    election.hold = Hold.INCOMPLETE
    if election.electorate_id and not election.entitled:
        state.eligible.restart(election)  # officers may have added the lost latecomers again
    if election.box.answers:
        election.box.forget_answers()
        state.forgetting.record()
    return Outcome.ACCEPTED


def needs_format_10(state: StateStore, action: object, reading_us: int) -> bool:
    """Return whether an action concerns a hold, which an older format would ignore or drop."""
    if isinstance(action, SettleRestore):
        return any(_has_ended(state, election, reading_us) for election in _exposed(state))
    election = state.elections.get(action.name) if isinstance(action, Publish) else None
    return election is not None and state.is_held(election)

"""Deleting an election's ballots and participation: by an officer, or after the retention period.

The election itself stays, with its definition and its result. "Participation" is the list of who
has voted. The retention period is one setting for the whole cluster.

Rule 1: only a finished election is deleted, since no later step needs its ballots.
Rule 2: the result stays. For an election with a definition it comes with the command, because
        nodes count outside the state machine. It must have the hash that was committed.
Rule 3: every deletion leaves a row in the audit log, and makes the nodes remove the ballots from
        their disks; see `state/forgetting.py`.
Rule 4: the retention period runs by the cluster clock alone, so one wrong clock deletes nothing.
"""

import zlib
from hashlib import sha256

from quorate_common.data_format import LATEST_FORMAT, DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_record.action_types import Delete, SetRetention
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.audit_rows import chain_of, log_event
from quorate_replication.state.commands.decisions import has_open_tie, may_break_ties
from quorate_replication.state.commands.sealed_audit import history_of
from quorate_replication.state.election import SECOND_US, Deletion, Election, holds
from quorate_replication.state.meetings.meeting import Stage
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore


def check_deletion(state: StateStore, election: Election, version: int = LATEST_FORMAT) -> Outcome:
    """Return ACCEPTED if an election is finished and still has its ballots, or the rejection.

    `version` is the data format whose rules apply.
    """
    if election.deletion is not None:
        return Outcome.ELECTION_DELETED
    if not state.is_over(election):
        return Outcome.ELECTION_OPEN
    if holds(election, SealedBox) and election.box.last_actions is None:
        return Outcome.NOT_FINAL
    if holds(election, ContestBox) and not election.annulled_because:
        if not election.box.result:
            return Outcome.ELECTION_OPEN
        if may_break_ties(election, version) and has_open_tie(state, election):
            return Outcome.AWAITS_CASTING_VOTE
    meeting = state.meetings.of_vote(election.name)
    if meeting is not None and meeting.stage is not Stage.ENDED:
        return Outcome.MEETING_NOT_ENDED
    return Outcome.ACCEPTED


def finish_us(state: StateStore, election: Election) -> int:
    """Return the time from which an election's retention period counts.

    That is its end, the end of its paper ballots or of its meeting, or when a sealed one became
    final. Before it is finished, this is an estimate.
    """
    meeting = state.meetings.of_vote(election.name)
    meeting_end_us = 0 if meeting is None else meeting.ended_us

    if holds(election, SealedBox) and election.box.last_actions is not None:
        final_action = history_of(state, election.box).final_action
        final_us = 0 if final_action is None else final_action.at_us
        finished_us = max(meeting_end_us, final_us)
    elif meeting_end_us:
        finished_us = meeting_end_us
    elif election.paper is not None and not election.annulled_because:
        finished_us = election.paper.closed_us or election.deadline_us
    else:
        finished_us = election.end_us
    return min(finished_us, limits.LATEST_US)


def expire_us(state: StateStore, election: Election) -> int | None:
    """Return when an election's retention period ends, or None if it has none."""
    if not state.retention_s or election.deletion is not None:
        return None
    return min(finish_us(state, election) + state.retention_s * SECOND_US, limits.LATEST_US)


def set_retention(state: StateStore, action: SetRetention, *_: object) -> Outcome:
    """Set the retention period of all elections, past ones included."""
    state.retention_s = action.seconds
    return Outcome.ACCEPTED


def delete(state: StateStore, action: Delete, act: pb.Act, batch: pb.Batch) -> Outcome:
    """Delete an election's ballots for an officer."""
    election = state.elections.get(action.name)
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    reading_us = batch.clock_us if limits.is_time(batch.clock_us) else 0
    now_us = max(state.clock.now_us, reading_us)
    return _delete(state, election, act.kept, now_us, batch.version)


def expire(state: StateStore, command: pb.ExpireElection, version: int) -> Outcome:
    """Delete an election's ballots if its retention period has passed."""
    election = state.elections.get(command.name)
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    due_us = expire_us(state, election)
    has_expired = due_us is not None and state.clock.now_us >= due_us
    if election.deletion is None and not has_expired:
        return Outcome.NOT_EXPIRED

    outcome = _delete(state, election, command.kept, state.clock.now_us, version)
    if outcome is Outcome.ACCEPTED:
        log_event(state, "expire", {"name": election.name}, chain=chain_of(state, election.name))
    return outcome


def _delete(
    state: StateStore, election: Election, kept: pb.KeptResult, now_us: int, version: int
) -> Outcome:
    """Delete an election's ballots. `kept` is what the proposing node has computed from them."""
    outcome = check_deletion(state, election, version)
    if outcome is not Outcome.ACCEPTED:
        return outcome

    deletion = Deletion(now_us, election.voted.voters)
    if version >= DataFormat.V7 and election.marks:
        deletion = deletion._replace(
            missing_weight=election.missing_weight, disputed_marks=election.disputed_marks
        )
    if holds(election, SealedBox):  # its outcome is a file, which the nodes keep
        deletion = deletion._replace(unopened=kept.unopened, copies=kept.copies)
        if version >= DataFormat.V6:
            deletion = deletion._replace(
                withheld_ballots=kept.withheld_ballots, withheld_weight=kept.withheld_weight
            )
    elif holds(election, ContestBox) and not election.annulled_because:
        if not kept.result:  # the proposing node built the command before the election was counted
            return Outcome.ELECTION_OPEN
        if not _is_result(kept.result, election.box.result):
            return Outcome.MALFORMED
        deletion = deletion._replace(result=kept.result)

    state.delete_ballots(election, deletion)
    return Outcome.ACCEPTED


def _is_result(compressed: bytes, digest: bytes) -> bool:
    """Return whether the bytes are one whole zlib stream, of the result with this hash."""
    if len(compressed) > limits.MAX_KEPT_RESULT_BYTES:
        return False
    stream = zlib.decompressobj()
    try:
        result = stream.decompress(compressed, limits.MAX_RESULT_BYTES + 1)
    except zlib.error:
        return False
    is_whole_stream = stream.eof and not stream.unused_data
    return is_whole_stream and sha256(result).digest() == digest

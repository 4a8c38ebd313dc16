"""Setting the cluster clock back, after a majority has read a time that lay in the future.

No reading moves the cluster clock back (`state/clock.py`), so it would stay in the future, and
close new elections early. The officer's action `clock-back` repairs that.

Rule 1: the clock goes back to the proposer's reading. That node has just compared its clock with
        a majority's.
Rule 2: nothing is undone. Each election first stores the latest milestone that it has passed, such
        as its opening or its end, in `Election.reached_us`. So it stays open or closed. Later rows
        of the audit log are not dated before that.
Rule 3: a lease or an upload of the officers' store keeps the time that it has left, so an expired
        one stays expired.
Rule 4: a meeting's times that lie ahead become the new time. Its rules compare them with the
        present, and would refuse a show of hands from before the meeting began.
"""

from collections.abc import Iterator

from quorate_proto.internal import command_pb2 as pb
from quorate_record.action_types import SetClockBack
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.clock import is_ahead
from quorate_replication.state.commands.sealed_audit import history_of
from quorate_replication.state.election import Election, holds
from quorate_replication.state.meetings.meeting import Meeting
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore


def set_back(state: StateStore, _: SetClockBack, __: pb.Act, batch: pb.Batch) -> Outcome:
    """Set the cluster clock back to the batch's reading, if it is ahead of that."""
    to_us = batch.clock_us
    if to_us <= 0 or not limits.is_time(to_us):
        return Outcome.MALFORMED
    if not is_ahead(state.clock.now_us, to_us):
        return Outcome.ACT_REFUSED

    for election in state.in_order():
        reached_us = max(_reached_times(state, election), default=0)  # rule 2
        if reached_us > max(to_us, election.reached_us):
            state.mutable(election).reached_us = reached_us
    state.office.shift_ends(to_us - state.clock.now_us)  # rule 3
    for meeting in list(state.meetings.by_name.values()):
        _move_times_back(state.meetings.mutable(meeting), to_us)
    state.clock.set_back(to_us)
    return Outcome.ACCEPTED


def _reached_times(state: StateStore, election: Election) -> Iterator[int]:
    """Yield the milestones that an election has passed.

    They are its opening and its end, and in a sealed election the publication of the outcome, a
    review that restarts the time for complaints, and that time's end. Later actions are judged by
    them.
    """
    now_us = state.clock.now_us
    if election.has_opened(now_us):
        yield election.box.opens_us
    # An officer's close ends an election at the proposer's reading, which the clock may not reach.
    if now_us >= election.end_us or election.box.closed or election.awaits_paper:
        yield election.end_us
    if holds(election, SealedBox):
        history = history_of(state, election.box)
        yield history.outcome_us
        if election.box.terms.strict_review:
            yield history.write_ins_us
        complaints_end_us = history.complaints_end_us(election.box.terms)
        if history.outcome and now_us >= complaints_end_us:
            yield complaints_end_us


def _move_times_back(meeting: Meeting, to_us: int) -> None:
    """Replace each of a meeting's times that is later than `to_us` (rule 4)."""
    meeting.began_us = min(meeting.began_us, to_us)
    meeting.ended_us = min(meeting.ended_us, to_us)
    for vote in meeting.votes:
        opened_us = min(vote.opened_us, to_us)
        hands_us = min(vote.hands_us, to_us)
        meeting.update(vote._replace(opened_us=opened_us, hands_us=hands_us))
    journal = meeting.attendance.journal
    for index, event in enumerate(journal):
        if event.at_us > to_us:
            journal[index] = event._replace(at_us=to_us)

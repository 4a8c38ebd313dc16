"""The checks that an election closes once, not before its end, and accepts nothing afterwards.

Three answers prove that an election is closed: results that are AVAILABLE, the state CLOSED, and a
check that says NOT_COUNTED. A cast that gets ELECTION_CLOSED does not, because one node's clock
may be ahead of the others: by CLOCKS_DIFFER_S, or by any amount during a clock fault.

A late close is no violation, since nothing can close without a majority.
"""

from collections.abc import Iterator
from typing import NamedTuple

from quorate_operations.chaos.run.checker.describe import describe, short_id
from quorate_operations.chaos.run.checker.history import (
    CLOCKS_DIFFER_S,
    US_PER_S,
    ElectionHistory,
    History,
)
from quorate_operations.chaos.run.checker.observations import Phase
from quorate_operations.chaos.run.checker.requests import Ballot, first_to_end
from quorate_operations.chaos.run.records import Op, Violation


class _CloseReport(NamedTuple):
    """An answer that reports a close. The cluster decided it at `since_s` or later."""

    op: Op
    since_s: float


def check_closing(history: History) -> Iterator[Violation]:
    """Yield the changes that followed a close, and the closes that preceded the end."""
    for election in history.elections.values():
        yield from _find_reopening(election)
        for ballot in election.ballots.values():
            yield from _find_late_ballot(history, election, ballot)
        if history.run.began_us:
            yield from _find_early_close(history, election)


def _find_reopening(election: ElectionHistory) -> Iterator[Violation]:
    close = election.first_seen_closed
    if close is None:
        return
    closed = f"{election.name}: {describe(close)}"
    for phase, op in election.observations:
        if phase is Phase.OPEN and op.start_s > close.end_s:
            yield Violation("reopened", f"{closed}, then {describe(op)}")
    for extension in election.extensions.values():
        proof = first_to_end(extension.proofs)
        if proof is not None and extension.began_s > close.end_s:
            yield Violation("reopened", f"{closed}, then {describe(proof)}")


def _find_late_ballot(
    history: History, election: ElectionHistory, ballot: Ballot
) -> Iterator[Violation]:
    """Yield a violation if a counted ballot was first sent after the close or the end.

    Only the first attempt matters: a repetition after the close may report that it was counted.
    """
    proof = first_to_end(ballot.proofs)
    if proof is None or not ballot.attempts:
        return
    evidence = (
        f"{election.name}: {describe(proof)};"
        f" {short_id(ballot.request_id)} was not sent before {ballot.began_s:.3f} s"
    )

    close = election.first_seen_closed
    if close is not None and ballot.began_s > close.end_s:
        yield Violation("cast-after-close", f"{evidence}, and {describe(close)}")
        return

    end_us = _latest_end_us(election)
    if not history.run.began_us or not end_us:
        return
    late_s = (history.wall_us(ballot.began_s) - end_us) / US_PER_S
    if late_s <= CLOCKS_DIFFER_S:
        return
    if not any(history.clock_was_wrong(op) for op in ballot.attempts):
        yield Violation("cast-after-close", f"{evidence}, {late_s:.3f} s after the end")


def _latest_end_us(election: ElectionHistory) -> int:
    """Return the latest end that the election may have had, or 0 if none is known."""
    return max((op.end_us for op in election.attempts_to_set_end()), default=0)


def _find_early_close(history: History, election: ElectionHistory) -> Iterator[Violation]:
    """Yield a violation for the first answer that reported a close too long before the end."""
    created_end_us = _earliest_created_end_us(election)
    extensions = election.acknowledged_extensions()
    for op, since_s in sorted(_close_reports(election), key=lambda report: report.op.end_s):
        ends_us = [extension.end_us for extension in extensions if extension.end_s < since_s]
        ends_us.append(created_end_us)
        if op.kind == "election":
            ends_us.append(op.end_us)

        early_s = (max(ends_us) - history.wall_us(op.end_s)) / US_PER_S
        if early_s <= CLOCKS_DIFFER_S:
            continue
        if op.outcome == "ELECTION_CLOSED" and history.clock_was_wrong(op, since_s):
            continue  # one node rejected the call by its own clock, which closes nothing
        evidence = f"{election.name}: {describe(op)}, {early_s:.3f} s before its end"
        yield Violation("closed-early", evidence)
        return


def _close_reports(election: ElectionHistory) -> Iterator[_CloseReport]:
    """Yield the answers that report a close.

    A request that was late once gets that answer again, whatever the end and the clocks are by
    then. So its answer may date from its first call.
    """
    for phase, op in election.observations:
        if phase is Phase.CLOSED:
            yield _CloseReport(op, op.start_s)
    for request in (*election.ballots.values(), *election.extensions.values()):
        rejection = first_to_end(op for op in request.calls if op.outcome == "ELECTION_CLOSED")
        if rejection is not None:
            yield _CloseReport(rejection, request.calls[0].start_s)


def _earliest_created_end_us(election: ElectionHistory) -> int:
    """Return the earliest end that the election may have been created with, or 0."""
    creations = list(election.creations.values())
    acknowledged = [creation for creation in creations if creation.proofs]
    ends_us: list[int] = []
    for creation in acknowledged or creations:
        ends_us += [op.end_us for op in creation.attempts]
    return min(ends_us, default=0)

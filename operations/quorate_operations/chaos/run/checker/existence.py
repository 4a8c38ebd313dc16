"""The checks that an election is created once, never vanishes, and only moves its end later.

A change that got no answer may have been made. So a node may show any end that somebody has
requested by then, and no other.
"""

import math
from collections import deque
from collections.abc import Iterator

from quorate_operations.chaos.run.checker.describe import describe
from quorate_operations.chaos.run.checker.history import ElectionHistory, History
from quorate_operations.chaos.run.checker.observations import Phase
from quorate_operations.chaos.run.checker.requests import first_to_end
from quorate_operations.chaos.run.records import Op, Violation

_RULE = "spooky-election"


def check_existence(history: History) -> Iterator[Violation]:
    """Yield the elections that come from nowhere, vanish, or forget their end."""
    for election in history.elections.values():
        yield from _find_second_creation(election)
        yield from _find_vanishing(history, election)
        yield from _find_unrequested_end(election)
        yield from _find_end_moved_back(election)
        yield from _find_sighting_before_creation(election)
    yield from _find_uncreated_results(history)


def _find_second_creation(election: ElectionHistory) -> Iterator[Violation]:
    first_proofs = (first_to_end(creation.proofs) for creation in election.creations.values())
    proofs = [proof for proof in first_proofs if proof is not None]
    if len(proofs) > 1:
        calls = "; ".join(describe(op) for op in proofs)
        yield Violation(_RULE, f"{election.name} was created {len(proofs)} times: {calls}")


def _find_vanishing(history: History, election: ElectionHistory) -> Iterator[Violation]:
    sighting = election.first_seen
    if sighting is None:
        return
    for phase, op in election.observations:
        if phase is Phase.ABSENT and op.start_s > sighting.end_s:
            yield Violation(_RULE, f"{election.name}: {describe(sighting)}, then {describe(op)}")

    lacking = [final.node for final in history.run.finals if election.name not in final.results]
    if lacking:
        evidence = f"{election.name} is not there on {', '.join(lacking)} in the end"
        yield Violation(_RULE, f"{evidence}: {describe(sighting)}")


def _find_sighting_before_creation(election: ElectionHistory) -> Iterator[Violation]:
    sighting = election.first_seen
    creations = election.creations.values()
    began_s = min((creation.began_s for creation in creations), default=math.inf)
    if sighting is not None and sighting.end_s < began_s:
        yield Violation(_RULE, f"{election.name} was created by nobody, yet {describe(sighting)}")


def _find_uncreated_results(history: History) -> Iterator[Violation]:
    """Yield the elections in the final results that no call can have created."""
    nodes_by_election: dict[str, list[str]] = {}
    for final in history.run.finals:
        for name in final.results:
            nodes_by_election.setdefault(name, []).append(final.node)

    for name, nodes in nodes_by_election.items():
        if name in history.withdrawn:
            continue
        election = history.elections.get(name, ElectionHistory(name))
        if not any(creation.attempts for creation in election.creations.values()):
            evidence = f"{name} is there on {', '.join(nodes)} in the end, created by nobody"
            yield Violation("ballot-from-nowhere", evidence)


def _reads_of_end(election: ElectionHistory) -> list[Op]:
    """Return the reads that show the election's end, in the order of their start."""
    return [op for _, op in election.observations if op.kind == "election" and op.end_us]


def _find_unrequested_end(election: ElectionHistory) -> Iterator[Violation]:
    first_requested_s: dict[int, float] = {}
    for op in election.attempts_to_set_end():
        earlier_s = first_requested_s.get(op.end_us, math.inf)
        first_requested_s[op.end_us] = min(earlier_s, op.start_s)

    for read in _reads_of_end(election):
        if first_requested_s.get(read.end_us, math.inf) > read.end_s:
            evidence = f"{election.name}: nobody had asked for the end {read.end_us}"
            yield Violation(_RULE, f"{evidence}: {describe(read)}")


def _find_end_moved_back(election: ElectionHistory) -> Iterator[Violation]:
    """Compare each end that was read with the latest end that was reported before that read."""
    reads = _reads_of_end(election)
    reports = [*election.acknowledged_extensions(), *reads]
    pending = deque(sorted(reports, key=lambda op: op.end_s))
    latest: Op | None = None
    for read in reads:
        while pending and pending[0].end_s < read.start_s:
            report = pending.popleft()
            if latest is None or report.end_us > latest.end_us:
                latest = report
        if latest is not None and read.end_us < latest.end_us:
            evidence = f"{election.name}: the end moved from {latest.end_us} back to {read.end_us}"
            yield Violation(_RULE, f"{evidence}: {describe(latest)}, then {describe(read)}")

"""The checks that results never change, and that all nodes end in the same state.

The final states are read after the last fault, when every node has applied the whole log.
"""

from collections.abc import Hashable, Iterator, Mapping, Sequence

from quorate_operations.chaos.run.checker.describe import describe
from quorate_operations.chaos.run.checker.history import ElectionHistory, History
from quorate_operations.chaos.run.checker.observations import Phase
from quorate_operations.chaos.run.records import NodeFinal, Op, Violation


def check_finals(history: History) -> Iterator[Violation]:
    """Compare the nodes' final states with each other, and with the results read earlier."""
    finals = history.run.finals
    answering = {final.node for final in finals if final.digest}
    silent = sorted(set(history.run.nodes) - answering)
    if silent:
        yield Violation("not-converged", f"no last word of {', '.join(silent)}")

    indexes = {final.node: final.applied_index for final in finals}
    if difference := _describe_difference(indexes):
        yield Violation("not-converged", f"the nodes did not get equally far: {difference}")

    yield from _compare_digests(finals)
    yield from _compare_results(finals)
    for election in history.elections.values():
        yield from _find_changed_results(election, finals)


def _compare_digests(finals: Sequence[NodeFinal]) -> Iterator[Violation]:
    """Compare the digests of the nodes that have applied the same entries."""
    digests_by_index: dict[int, dict[str, str]] = {}
    for final in finals:
        digests_by_index.setdefault(final.applied_index, {})[final.node] = final.digest
    for index, digests in digests_by_index.items():
        if difference := _describe_difference(digests):
            yield Violation("digests-differ", f"at index {index}: {difference}")


def _compare_results(finals: Sequence[NodeFinal]) -> Iterator[Violation]:
    elections: set[str] = set()
    for final in finals:
        elections.update(final.results)
    for name in sorted(elections):
        results = {final.node: _format_counts(final.results.get(name)) for final in finals}
        if difference := _describe_difference(results):
            yield Violation("results-differ", f"{name}: {difference}")


def _find_changed_results(
    election: ElectionHistory, finals: Sequence[NodeFinal]
) -> Iterator[Violation]:
    """Compare the first result that was read with all later ones, and with the final ones."""
    first_read_of: dict[str, Op] = {}
    for phase, op in election.observations:
        if phase is Phase.CLOSED and op.kind == "results":
            first_read_of.setdefault(_format_counts(op.counts), op)
    if not first_read_of:
        return

    first_counts, *later_counts = first_read_of
    first = f"{election.name}: {describe(first_read_of[first_counts])}: {first_counts}"
    for counts in later_counts:
        later_read = describe(first_read_of[counts])
        yield Violation("results-changed", f"{first}; then {later_read}: {counts}")
    for final in finals:
        counts = _format_counts(final.results.get(election.name))
        if counts != first_counts:
            yield Violation("results-changed", f"{first}; {final.node} in the end: {counts}")


def _format_counts(counts: Mapping[str, int] | None) -> str:
    if counts is None:
        return "none"
    return ", ".join(f"{choice} {count}" for choice, count in sorted(counts.items()))


def _describe_difference(values_by_node: Mapping[str, Hashable]) -> str:
    """Return which nodes have which value, or "" if they all agree."""
    nodes_by_value: dict[Hashable, list[str]] = {}
    for node, value in values_by_node.items():
        nodes_by_value.setdefault(value, []).append(node)
    if len(nodes_by_value) <= 1:
        return ""
    return "; ".join(f"{', '.join(nodes)}: {value}" for value, nodes in nodes_by_value.items())

"""The check that a withdrawn election does not come back on any node.

No other rule applies to an election that an officer tried to withdraw.
"""

from collections.abc import Iterator, Mapping

from quorate_operations.chaos.run.checker.describe import describe
from quorate_operations.chaos.run.checker.history import History
from quorate_operations.chaos.run.checker.requests import first_to_end
from quorate_operations.chaos.run.records import Violation

_RULE = "withdrawn-came-back"

_ALLOWED_AFTER: Mapping[str, frozenset[str]] = {
    "WITHDRAWN": frozenset({"WITHDRAWN", "NOT_FOUND", "ELECTION_NOT_FOUND"}),
    "ANNULLED": frozenset({"WITHDRAWN", "ANNULLED", "ELECTION_ANNULLED", "ALREADY_ANNULLED"}),
}
"""The outcomes that later calls may have, by the outcome of the withdrawal.

An election without ballots is WITHDRAWN, and one with ballots is ANNULLED. In both cases the
creator's repeated request gets WITHDRAWN.
"""


def check_withdrawn(history: History) -> Iterator[Violation]:
    """Yield the answers and final results that show a withdrawn election as alive."""
    for name, calls in history.withdrawn.items():
        withdrawal = first_to_end(op for op in calls if op.kind == "withdraw" and op.acknowledged)
        if withdrawal is None:
            continue
        withdrawn = f"{name}: {describe(withdrawal)}"

        allowed = _ALLOWED_AFTER[withdrawal.outcome]
        for op in calls:
            is_later = op.start_s > withdrawal.end_s
            if is_later and op.answered and op.outcome not in allowed:
                yield Violation(_RULE, f"{withdrawn}, then {describe(op)}")

        for final in history.run.finals:
            counts = final.results.get(name)
            if counts is None:
                continue
            # An annulled election stays listed, without counts.
            if counts or withdrawal.outcome == "WITHDRAWN":
                evidence = f"{withdrawn}, and {final.node} has {dict(counts)} in the end"
                yield Violation(_RULE, evidence)

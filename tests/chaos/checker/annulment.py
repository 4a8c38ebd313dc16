"""An election that an officer has withdrawn does not come back at any node.

Such elections are judged by this rule alone.
"""

from collections.abc import Iterator, Mapping

from chaos.checker.describe import say
from chaos.checker.history import History
from chaos.records import Op, Violation

_RULE = "withdrawn-came-back"

_MAY_BE_TOLD: Mapping[str, frozenset[str]] = {
    "WITHDRAWN": frozenset({"WITHDRAWN", "NOT_FOUND", "ELECTION_NOT_FOUND"}),
    "ANNULLED": frozenset({"WITHDRAWN", "ANNULLED", "ELECTION_ANNULLED", "ALREADY_ANNULLED"}),
}
"""By what the officer was told; WITHDRAWN is also what the creator's repeated request gets."""


def check_withdrawn(history: History) -> Iterator[Violation]:
    """Look for answers, and results in the end, of elections that were taken back."""
    for name, calls in history.withdrawn.items():
        done = [op for op in calls if op.kind == "withdraw" and op.outcome in _MAY_BE_TOLD]
        if not done:
            continue
        first = min(done, key=lambda op: op.end_s)
        for op in calls:
            if op.answered and op.start_s > first.end_s and not _fits(op, first):
                yield Violation(_RULE, f"{name}: {say(first)}, then {say(op)}")
        for final in history.run.finals:
            counts = final.results.get(name)
            if counts or (counts is not None and first.outcome == "WITHDRAWN"):
                what = f"{final.node} has {dict(counts)} in the end"
                yield Violation(_RULE, f"{name}: {say(first)}, and {what}")


def _fits(op: Op, withdrawn: Op) -> bool:
    return op.outcome in _MAY_BE_TOLD[withdrawn.outcome]

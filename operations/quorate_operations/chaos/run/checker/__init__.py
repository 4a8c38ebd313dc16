"""Judging a run by its record alone. The checker knows nothing of the workload or the nodes.

These are the guarantees, with the rule names that violations carry:

1. An acknowledged ballot is counted exactly once on every node, and nothing else is counted
   (counts.py): `lost-ballot`, `doubled-ballot`, `two-ballots-of-one-voter`, `ballot-from-nowhere`.
2. A repeated request gets its first answer again, and repeating ends in an answer (answers.py):
   `first-answer`, `rejected-then-counted`, `stale-check`, `check-contradicted`, `unresolved`.
3. An election closes once, not before its end, and accepts nothing afterwards (closing.py):
   `cast-after-close`, `reopened`, `closed-early`.
4. An election exists from its creation on, once and for ever (existence.py): `spooky-election`.
5. Results never change, and all nodes end in the same state (finals.py): `results-changed`,
   `results-differ`, `digests-differ`, `not-converged`.
6. An election that an officer withdrew does not come back (annulment.py): `withdrawn-came-back`.
7. Service returns soon after each fault (service.py): `service-not-back`.
8. Changes and reads are linearizable (orders.py): `not-linearizable`.

A rejection and a NOT_DONE are taken at their word: a ballot that only ever got those must not be
counted. The record must contain the creation of every election, and every repeated request.
"""

from dataclasses import replace

from quorate_operations.chaos.run.checker.annulment import check_withdrawn
from quorate_operations.chaos.run.checker.answers import check_answers, count_unresolved
from quorate_operations.chaos.run.checker.closing import check_closing
from quorate_operations.chaos.run.checker.counts import check_counts
from quorate_operations.chaos.run.checker.existence import check_existence
from quorate_operations.chaos.run.checker.finals import check_finals
from quorate_operations.chaos.run.checker.history import History
from quorate_operations.chaos.run.checker.orders import check_orders
from quorate_operations.chaos.run.checker.service import check_service
from quorate_operations.chaos.run.records import Run, Verdict

__all__ = ["check", "check_safety"]


def check(run: Run) -> Verdict:
    """Judge a run by all guarantees."""
    verdict = check_safety(run)
    return replace(verdict, violations=(*verdict.violations, *check_service(run)))


def check_safety(run: Run) -> Verdict:
    """Judge a run by all guarantees except the return of service."""
    history = History.from_run(run)
    counts = check_counts(history)
    orders = check_orders(history)
    return Verdict(
        lost=counts.lost,
        doubled=counts.doubled,
        unresolved=count_unresolved(history),
        histories=orders.histories,
        undecided=orders.undecided,
        violations=(
            *counts.violations,
            *check_answers(history),
            *check_closing(history),
            *check_existence(history),
            *check_finals(history),
            *check_withdrawn(history),
            *orders.violations,
        ),
    )

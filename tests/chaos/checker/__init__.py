"""Judges a chaos run by its record alone: it knows nothing of the workload, nodes or client.

What it holds a cluster to, and the rules by which a violation goes:

1. An acknowledged ballot is counted exactly once, on every node: `lost-ballot`, `doubled-ballot`,
   `two-ballots-of-one-voter`; and nothing else is: `ballot-from-nowhere` (`counts`).
2. A repeated request gets the true first answer: `first-answer`, `rejected-then-counted`,
   `stale-check`, `check-contradicted`; and asking again ends in an answer: `unresolved`
   (`answers`).
3. An election closes once, not before its end, and takes nothing after: `cast-after-close`,
   `reopened`, `closed-early` (`closing`).
4. It is there from its creation on, once and for ever: `spooky-election` (`existence`).
5. Results are the same everywhere and for ever after, and in the end all nodes are equal:
   `results-changed`, `results-differ`, `digests-differ`, `not-converged` (`finals`).
   What an officer has withdrawn does not come back: `withdrawn-came-back` (`annulment`).
6. Service is back soon after each fault: `service-not-back` (`service`).
7. Changes and reads are linearizable: `not-linearizable` (`orders`).
8. Of a sealed election every ballot with a majority's receipt is on the board, once, and nothing
   else is; every node has the same record, no auditor finds a flaw in it, and nobody has signed
   two things that exclude one another (`chaos.sealed.checker` has the rules' names).
9. All but 6 and 8 is true of a cluster, too, that was restored from a backup: of what was promised
   before (`restores`).
10. The officers' store loses and doubles no commit, and its lease has one holder (`store`).
11. Nobody has both a mark and an online ballot, and every mark and paper counts once (`paper`).

A NOT_DONE is taken at its word: what was only ever told so is not counted. So is a rejection.
Elections must be created, and everything asked again, within the record.
"""

from chaos.checker.annulment import check_withdrawn
from chaos.checker.answers import check_answers, unresolved
from chaos.checker.closing import check_closing
from chaos.checker.counts import check_counts
from chaos.checker.existence import check_existence
from chaos.checker.finals import check_finals
from chaos.checker.history import History
from chaos.checker.orders import check_orders
from chaos.checker.paper import check_paper
from chaos.checker.restores import as_run
from chaos.checker.service import check_service
from chaos.checker.store import check_store
from chaos.records import Run, Verdict, Violation
from chaos.sealed.checker import check_sealed

__all__ = ["check"]


def check(run: Run) -> Verdict:
    """Return everything that is wrong with a run."""
    history = History.of(run)
    verdict = _judge(history)
    copies = [(copy.name, _judge(History.of(as_run(run, copy)))) for copy in run.copies]
    return Verdict(
        lost=verdict.lost + sum(copy.lost for _, copy in copies),
        doubled=verdict.doubled + sum(copy.doubled for _, copy in copies),
        unresolved=verdict.unresolved + sum(copy.unresolved for _, copy in copies),
        histories=verdict.histories + sum(copy.histories for _, copy in copies),
        undecided=verdict.undecided + sum(copy.undecided for _, copy in copies),
        violations=(
            *check_store(run),
            *verdict.violations,
            *check_service(history),
            *check_sealed(run),
            *check_paper(run),
            *(
                Violation(found.rule, f"{name}: {found.what}")
                for name, copy in copies
                for found in copy.violations
            ),
        ),
    )


def _judge(history: History) -> Verdict:
    counted = check_counts(history)
    orders = check_orders(history)
    return Verdict(
        lost=counted.lost,
        doubled=counted.doubled,
        unresolved=unresolved(history),
        histories=orders.histories,
        undecided=orders.undecided,
        violations=(
            *counted.violations,
            *check_answers(history),
            *check_closing(history),
            *check_existence(history),
            *check_finals(history),
            *check_withdrawn(history),
            *orders.violations,
        ),
    )

"""The checks of the further workloads, added to those of the shipped checker.

1. Of a sealed election every ballot with a majority's receipt is on the board, once, and nothing
   else is; every node has the same record, no auditor finds a flaw in it, and nobody has signed
   two things that exclude one another (`chaos.sealed.checker` has the rules' names).
2. The shipped checker's guarantees, except the return of service, hold of a cluster too that was
   restored from a backup: for what was promised before (`restores`).
3. The officers' store loses and doubles no commit, and its lease has one holder (`store`).
4. Nobody has both a mark and an online ballot, and every mark and paper counts once (`paper`).
"""

from chaos.checker.paper import check_paper
from chaos.checker.restores import as_run
from chaos.checker.store import check_store
from chaos.full_records import FullRun
from chaos.sealed.checker import check_sealed
from quorate_operations.chaos.run import checker
from quorate_operations.chaos.run.records import Verdict, Violation


def check(run: FullRun) -> Verdict:
    """Return everything that is wrong with a run."""
    verdicts = [checker.check(run)]
    violations = [*check_store(run), *verdicts[0].violations, *check_sealed(run), *check_paper(run)]
    for copy in run.copies:
        verdict = checker.check_safety(as_run(run, copy))
        verdicts.append(verdict)
        violations += [
            Violation(violation.rule, f"{copy.name}: {violation.evidence}")
            for violation in verdict.violations
        ]
    return Verdict(
        lost=sum(verdict.lost for verdict in verdicts),
        doubled=sum(verdict.doubled for verdict in verdicts),
        unresolved=sum(verdict.unresolved for verdict in verdicts),
        histories=sum(verdict.histories for verdict in verdicts),
        undecided=sum(verdict.undecided for verdict in verdicts),
        violations=tuple(violations),
    )

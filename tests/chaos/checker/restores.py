"""A cluster that was restored from a backup keeps every promise that was made before the backup.

What was answered before the backup began must be in it. What was asked for before it ended, and not
answered by then, may be. Nothing that was asked for later can be.
"""

from collections.abc import Iterator
from dataclasses import replace

from chaos.full_records import Backup, Copy
from quorate_operations.chaos.run.records import CHANGES, UNKNOWN, Op, Run


def as_run(run: Run, copy: Copy) -> Run:
    """Return the run as the second cluster must agree with it."""
    ops = (*_known_to(copy.backup, run.ops), *copy.ops)
    nodes = tuple(final.node for final in copy.finals)
    return replace(run, nodes=nodes, ops=ops, finals=copy.finals)


def _known_to(backup: Backup, ops: tuple[Op, ...]) -> Iterator[Op]:
    for op in ops:
        if op.end_s < backup.began_s:
            yield op
        elif op.start_s < backup.ended_s and op.kind in CHANGES:
            yield replace(op, outcome=UNKNOWN)

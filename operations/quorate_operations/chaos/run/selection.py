"""Choosing the kinds of fault for `quorate chaos run`: all that are possible, or those named."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Generic

from quorate_client import LocalError, UsageError
from quorate_operations.chaos.run.cluster.compose import ComposeCluster
from quorate_operations.chaos.run.cluster.processes import ProcessCluster
from quorate_operations.chaos.run.faults.catalog import compose_kinds, process_kinds
from quorate_operations.chaos.run.kinds import C, Kind, Priority, find_impossible


@dataclass(frozen=True, slots=True)
class Selection(Generic[C]):
    """The kinds of a run, and the reason for each kind that it has to leave out."""

    kinds: Sequence[Kind[C]]
    left_out: Mapping[str, str]


def select_for_processes(nodes: int, names: Collection[str]) -> Selection[ProcessCluster]:
    """Return the named kinds, or all possible ones if there are no names.

    Raises UsageError for a kind that processes lack, and LocalError for one that this machine
    cannot inject.
    """
    kinds = process_kinds(nodes)
    if not names:
        left_out = find_impossible(kinds)
        return Selection([kind for kind in kinds if kind.name not in left_out], left_out)
    only_elsewhere = _names(compose_kinds(nodes)) - _names(kinds)
    _refuse(names, only_elsewhere, "with --compose; add that, or choose other kinds")
    return _select_named(kinds, names)


def select_for_compose(nodes: int, names: Collection[str]) -> Selection[ComposeCluster]:
    """Like `select_for_processes`, for containers."""
    kinds = compose_kinds(nodes)
    only_elsewhere = [kind.name for kind in process_kinds(nodes) if kind.name not in _names(kinds)]
    if not names:
        return Selection(kinds, dict.fromkeys(only_elsewhere, "only without --compose"))
    _refuse(names, only_elsewhere, "without --compose; leave that out, or choose other kinds")
    return _select_named(kinds, names)


def _refuse(names: Collection[str], only_elsewhere: Collection[str], where: str) -> None:
    if refused := [name for name in names if name in only_elsewhere]:
        raise UsageError(f"--kinds: {', '.join(refused)} can be injected only {where}")


def _select_named(kinds: Sequence[Kind[C]], names: Collection[str]) -> Selection[C]:
    """Return the named kinds. Each is required, so that a pass covers them all."""
    if unknown := [repr(name) for name in names if name not in _names(kinds)]:
        known = ", ".join(kind.name for kind in kinds)
        raise UsageError(f"--kinds: there is no fault {', '.join(unknown)}; choose from {known}")

    named = [replace(kind, priority=Priority.REQUIRED) for kind in kinds if kind.name in names]
    if impossible := find_impossible(named):
        reasons = ", ".join(f"{name} ({reason})" for name, reason in impossible.items())
        raise LocalError(
            f"--kinds: this machine cannot inject {reasons}; provide what is missing, or choose"
            " other kinds"
        )
    return Selection(named, {})


def _names(kinds: Sequence[Kind[C]]) -> set[str]:
    return {kind.name for kind in kinds}

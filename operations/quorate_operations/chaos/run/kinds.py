"""The description of a kind of fault. `faults.catalog` lists the kinds that ship."""

import enum
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass
from typing import Generic, TypeVar

from quorate_operations.chaos.run.active_fault import ActiveFault
from quorate_operations.chaos.run.cluster.base import Cluster

Cluster_contra = TypeVar("Cluster_contra", bound=Cluster, contravariant=True)
C = TypeVar("C", bound=Cluster)


class Pairing(enum.Enum):
    """A kind's role when two faults overlap: a sudden one hits while a held one lasts."""

    HELD = enum.auto()
    SUDDEN = enum.auto()
    NEVER = enum.auto()


class Priority(enum.IntEnum):
    """How sure a kind is to come. A slow machine skips only faults of the last priority."""

    REQUIRED = enum.auto()
    """It comes first, in every run however short."""
    ESSENTIAL = enum.auto()
    """It comes next, if the schedule has room."""
    RANDOM = enum.auto()


def always_possible() -> str:
    """Return no reason, as `why_not` of a kind that needs nothing."""
    return ""


@dataclass(frozen=True)  # with slots, Python 3.11 cannot call `Kind[Cluster]`
class Kind(Generic[Cluster_contra]):
    """A kind of fault.

    Attributes:
        name: its name in the schedule and the report.
        inject: injects one such fault, holds it, and undoes it.
        action: the narration of that, with a placeholder `{target}`.
        targets: the targets to draw from. Each is a rule, such as `leader`, `follower 1`,
            `majority` or `all`, that is applied when the fault begins.
        seconds: the shortest and the longest time for which it is held.
        why_not: returns why this machine cannot inject it, or "".
        is_irreversible: it comes at most once, and before all others.
        harms_disk: it slows down or fills the disk of a running node.
        cuts_power: it simulates a power cut, for which it copies the node's disk.
    """

    name: str
    inject: Callable[[ActiveFault[Cluster_contra]], Awaitable[None]]
    action: str
    targets: tuple[str, ...]
    seconds: tuple[float, float] = (0.5, 3.0)
    pairing: Pairing = Pairing.SUDDEN
    why_not: Callable[[], str] = always_possible
    priority: Priority = Priority.RANDOM
    is_irreversible: bool = False
    harms_disk: bool = False
    cuts_power: bool = False


def find_impossible(kinds: Iterable[Kind[C]]) -> dict[str, str]:
    """Return the reason for each kind that this machine cannot inject, by name."""
    reasons = {kind.name: kind.why_not() for kind in kinds}
    return {name: reason for name, reason in reasons.items() if reason}

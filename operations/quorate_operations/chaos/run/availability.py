"""Deciding whether a majority of nodes could work during faults.

Nodes can work together if they run undisturbed and every link between them is intact.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import combinations, product

Link = tuple[str, str]
"""The connections that the first node opens to the second."""


@dataclass(frozen=True, slots=True)
class Harm:
    """The nodes and links that a fault takes away for a while.

    Attributes:
        all_links: no link is reliable.
        unsteady: the leader comes and goes, and no protocol guarantees progress then.
    """

    nodes: frozenset[str] = frozenset()
    links: frozenset[Link] = frozenset()
    all_links: bool = False
    unsteady: bool = False


def to_nodes(*names: str) -> Harm:
    """Return the harm of these nodes being down, paused or isolated."""
    return Harm(nodes=frozenset(names))


def to_links(links: Iterable[Link], *, unsteady: bool = False) -> Harm:
    """Return the harm of these links passing nothing."""
    return Harm(links=frozenset(links), unsteady=unsteady)


def majority_can_work(nodes: Sequence[str], *faults: Sequence[Harm]) -> bool:
    """Return whether a majority of `nodes` can work throughout faults that overlap.

    Each fault is a sequence of harms that follow one another. Any harm of one fault may coincide
    with any harm of another.
    """
    harmful_faults = [harms for harms in faults if harms]
    return all(_has_majority(nodes, harms) for harms in product(*harmful_faults))


def _has_majority(nodes: Sequence[str], harms: Sequence[Harm]) -> bool:
    working_nodes = set(nodes)
    cut_links: set[Link] = set()
    for harm in harms:
        if harm.all_links or harm.unsteady:
            return False
        working_nodes -= harm.nodes
        cut_links |= harm.links

    for group in combinations(working_nodes, len(nodes) // 2 + 1):
        if not any(caller in group and called in group for caller, called in cut_links):
            return True
    return False

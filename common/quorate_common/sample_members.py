"""The group that is reserved for the sample members of a practice election.

Nodes refuse an election that has this group and another. So an election is either a practice, with
sample members only, or real, with none of them among its voters or in its quorum.
"""

from collections.abc import Iterable

GROUP = "Practice (sample members)"


def is_practice(groups: Iterable[str]) -> bool:
    """Return whether an election with these groups is a practice."""
    return set(groups) == {GROUP}

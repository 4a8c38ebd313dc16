"""Checks one vote of a meeting against the acknowledgements that members and proxies got."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple


class Counted(NamedTuple):
    """A ballot that was acknowledged for `member`. `card` is 0 if they cast it in person."""

    member: int
    card: int
    choice: int


def _describe_way(ballot: Counted) -> str:
    return f"by card {ballot.card}" if ballot.card else "in person"


def cast_twice(acknowledged: Iterable[Counted]) -> Iterator[str]:
    """Yield a line for each member who has more than one ballot."""
    latest_by_member: dict[int, Counted] = {}
    for ballot in acknowledged:
        earlier = latest_by_member.get(ballot.member)
        if earlier is not None:
            ways = f"{_describe_way(earlier)} and {_describe_way(ballot)}"
            yield f"member {ballot.member} is counted twice: {ways}"
        latest_by_member[ballot.member] = ballot


def miscounted(acknowledged: Iterable[Counted], counts: Sequence[int]) -> Iterator[str]:
    """Yield a line if the result differs from the acknowledgements. All ballots need an answer."""
    chosen = Counter(ballot.choice for ballot in acknowledged)
    expected = [chosen[choice] for choice in range(len(counts))]
    if expected != list(counts):
        yield f"the result is {list(counts)}, and {expected} were acknowledged"

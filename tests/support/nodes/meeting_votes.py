"""Judges one vote of a meeting by what the members and the holders of their proxies were told."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple


class Counted(NamedTuple):
    """A ballot that was acknowledged for `member`. `card` is 0 if they cast it in person."""

    member: int
    card: int
    choice: int


def cast_twice(acknowledged: Iterable[Counted]) -> Iterator[str]:
    """Yield a line for each member who has more than one ballot."""
    first: dict[int, Counted] = {}
    for ballot in acknowledged:
        if (other := first.get(ballot.member)) is not None:
            ways = (
                f"by card {each.card}" if each.card else "in person" for each in (other, ballot)
            )
            yield f"member {ballot.member} is counted twice: {' and '.join(ways)}"
        first[ballot.member] = ballot


def miscounted(acknowledged: Iterable[Counted], counts: Sequence[int]) -> Iterator[str]:
    """Yield a line if the result differs from the acknowledgements. All ballots need an answer."""
    chosen = Counter(ballot.choice for ballot in acknowledged)
    if (expected := [chosen[choice] for choice in range(len(counts))]) != list(counts):
        yield f"the result is {list(counts)}, and {expected} were acknowledged"

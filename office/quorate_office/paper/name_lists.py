"""Splits a list of names such as `Ann; Ben` or `Ann > Ben = Cy`, knowing the names on the ballot.

A name may itself have a separator, as "Ann, Jr." has. So the text is not cut at every separator:
each way to cut it into names of the ballot is a reading, and the caller decides between several.
"""

import re
from collections.abc import Callable, Sequence

Ranks = tuple[tuple[int, ...], ...]
"""The choices of a list, the best first. Those joined by `=` share a rank."""
_SEPARATOR = re.compile("([;>|\n,=])")
_SEPARATOR_OR_PLUS = re.compile("([;>|\n,=+])")
_KEPT_READINGS = 2
"""Two readings show that a list is ambiguous. Keeping all could take exponential time."""


def readings(
    text: str, names: Sequence[str], find: Callable[[str], int | None], *, splits_at_plus: bool
) -> list[Ranks]:
    """Return up to two readings of a list, those with the fewest names first.

    `find` returns the index of the one of `names` that a text means, if any.
    """
    separator = _SEPARATOR_OR_PLUS if splits_at_plus else _SEPARATOR
    pieces = separator.split(text)  # texts at the even indexes, and separators between them
    most_pieces = 1 + 2 * max((len(separator.findall(name)) for name in names), default=0)
    # The readings of the pieces from each index on, found from the end.
    from_index: dict[int, list[Ranks]] = {len(pieces) + 1: [()]}
    for start in range(len(pieces) - 1, -1, -2):
        found: list[Ranks] = []
        if not pieces[start].strip():
            found += from_index[start + 2]
        for end in range(start + 1, min(start + most_pieces, len(pieces)) + 1, 2):
            rests = from_index[end + 1]
            choice = find("".join(pieces[start:end]).strip()) if rests else None
            if choice is not None:
                shares_rank = pieces[end : end + 1] == ["="]
                found += [_prepend(choice, rest, shares_rank=shares_rank) for rest in rests]
        from_index[start] = sorted(dict.fromkeys(found), key=count_names)[:_KEPT_READINGS]
    return [ranks for ranks in from_index[0] if ranks]


def count_names(ranks: Ranks) -> int:
    """Return the number of names in a reading."""
    return sum(map(len, ranks))


def _prepend(choice: int, rest: Ranks, *, shares_rank: bool) -> Ranks:
    if shares_rank and rest:
        return (tuple(sorted((choice, *rest[0]))), *rest[1:])
    return ((choice,), *rest)

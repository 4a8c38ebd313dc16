"""Splits cells such as `Alder;Birch` and `Alder>Birch=Cedar` into names.

Every separator can also be part of a name: `> 50 euros`, `Yes, with changes`, `Mon | Tue`. The
other cells decide, because a list's names occur there too, and in other places.
"""

import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence

from quorate_counting.formats.table import MAX_HEADER_ROW, Row

COMMA = (
    r",(?! ?(?:[JS]n?r|II|III|Ph\.?D|Inc|Ltd)\b)"  # "Ben Birch, Jr."
    r"(?!(?<=[0-9],)(?<![0-9]{4},)(?<![:./][0-9]{2},)"  # after a number, but no year or time:
    r"(?:0[0-9]|[0-9]{2,3} ?[^0-9,\s]))"  # "1,000" and "2,50 euros"
)
_SEPARATORS = {
    ";": ";",
    "|": r"\|",
    ">": r"(?<=[^\s,<>=-])\s{0,9}>+(?!=)",  # neither "> 50", ">=" nor "->"
    ",": COMMA,
}
_EQUALS = r"(?<![<>])=(?!>)"
_COMPARISON = re.compile(r"[^\W\d]\s*>\s*[$£€]?[0-9]")  # "Age > 65"
_SAMPLE_ROWS = 1000

Entries = list[tuple[str, ...]]
"""The entries of a list, each with the names that share it."""


def is_one_column(rows: Sequence[Row]) -> bool:
    """Return whether the rows below a heading are lists, whose separator was taken for the file's.

    The first row of several cells would then be the header, but other rows have its names too.
    """
    wide = [index for index, row in enumerate(rows[:MAX_HEADER_ROW]) if len(row.filled) > 1]
    if not wide or wide[0] == 0:
        return False
    first = rows[wide[0]]
    if not all(any(map(str.isalpha, cell)) for cell in first.filled):
        return False
    others = [row for row in rows[1:_SAMPLE_ROWS] if row.cells != first.cells]
    elsewhere = {cell for row in others for cell in row.filled}
    recurring = [cell for cell in first.filled if cell in elsewhere]
    if 2 * len(recurring) > len(first.filled):
        return True
    # Short lists may share no name, but a form ends each with its separator.
    end_with_separator = all(len(row.cells) > 1 and not row.cells[-1] for row in rows[1:])
    have_no_gaps = all(row.cells[: len(row.filled)] == row.filled for row in others)
    are_ragged = len({len(row.cells) for row in others}) > 1 or not others
    are_names = all(len(cell) > 1 for cell in elsewhere)
    return end_with_separator and have_no_gaps and are_ragged and are_names


def split_cells(texts: Collection[str], *, expects_several: bool) -> tuple[dict[str, Entries], str]:
    """Return the entries of each text, and the signs that separated any."""
    pieces = {text: [text] for text in texts}
    used = ""
    for sign, pattern in _SEPARATORS.items():
        if (sign == "," and used) or not any(sign in text for text in texts):
            continue
        cut = {piece: _cut(piece, pattern) for each in pieces.values() for piece in each}
        if lists := set(_lists(cut, sign, expects_several=expects_several and not used)):
            used += sign
            for text, former in pieces.items():
                pieces[text] = [name for p in former for name in (cut[p] if p in lists else [p])]
    entries = {
        text: [tuple(_cut(name, _EQUALS)) if ">" in used else (name,) for name in names]
        for text, names in pieces.items()
    }
    return entries, used


def _cut(text: str, pattern: str) -> list[str]:
    """Split a text at each separator that is outside brackets."""
    marked = re.sub(rf"(\([^()]*\))|{pattern}", lambda found: found[1] or "\0", text)
    return [part.strip() for part in marked.split("\0") if part.strip()]


def _lists(cut: dict[str, list[str]], sign: str, *, expects_several: bool) -> Iterator[str]:
    """Yield the texts in which `sign` separates names. `cut` has their parts if it does."""
    times = Counter(part for parts in cut.values() for part in dict.fromkeys(parts))
    leading = {parts[0] for parts in cut.values() if parts}
    split = {text: parts for text, parts in cut.items() if parts != [text]}
    any_recurs = any(times[part] > 1 for parts in split.values() for part in parts)
    any_alone = any(part in cut for parts in split.values() for part in parts)
    only_comparisons = all(map(_COMPARISON.search, split))
    for text, parts in split.items():
        recurring = [times[part] > 1 for part in parts]
        if len(parts) <= 1 or (all(recurring) and not leading.isdisjoint(parts[1:])):
            is_list = sign != "," or expects_several or any_alone
        elif sign == ">" and _COMPARISON.search(text) and not text[0].isdigit():
            is_chain = bool(parts[2:]) and "," not in text
            is_list = is_chain or (any(recurring) and not only_comparisons)
        elif expects_several:
            is_list = sign != "," or any_recurs
        elif not parts[0].islower() and parts[1][0].islower() and f"{sign} " in text:
            is_list = False  # a sentence goes on
        elif sign == ">":
            is_list = any_recurs or len(cut) == 1 or "> " not in text
        else:
            is_list = any_alone or (sign != "," and f"{sign} " not in text)
        if is_list:
            yield text

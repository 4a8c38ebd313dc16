"""The wide tables of a result page: grades and pairwise comparisons.

A table with more columns than fit on a page is split into parts that each repeat the names. Nothing
is left to scrolling, since paper has none.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from quorate_counting.publishing.sentences import CountWording

_MAX_WIDTH = 44
"""The characters that fit beside the names, on screen and on A4 or Letter paper."""
_PADDING = 2
_MAX_HEADING_WIDTH = 12
"""A longer heading wraps."""


@dataclass(frozen=True, slots=True)
class Cell:
    """A figure. `is_win` marks the larger side of a pairwise comparison."""

    figure: str
    is_win: bool = False


@dataclass(frozen=True, slots=True)
class Table:
    """A table. Names in its headings and labels are `isolated`."""

    caption: str
    heads: Sequence[str]
    rows: Sequence[tuple[str, Sequence[Cell]]]


def wide_tables(words: CountWording) -> list[Table]:
    """Return the tables that a result has, in parts that fit."""
    result = words.result
    names = words.names
    gettext = words.gettext
    standing = [choice for choice in range(len(names)) if choice not in result.withdrawn]
    whole = list[Table]()
    if result.grades and not words.question.counting_method.yes_or_no:
        rows = [
            (names[choice], [Cell(words.figure(votes)) for votes in result.grades[choice][::-1]])
            for choice in standing
        ]
        whole.append(Table(gettext("How often each grade was given"), words.grades[::-1], rows))
    if pairs := result.pairs:

        def cell(a: int, b: int) -> Cell:
            return Cell(words.figure(pairs[a][b]) if a != b else "", pairs[a][b] > pairs[b][a])

        rows = [(names[a], [cell(a, b) for b in standing]) for a in standing]
        caption = gettext("How many prefer the choice of the row to that of the column")
        whole.append(Table(caption, [names[choice] for choice in standing], rows))
    return [part for table in whole for part in _split(table)]


def _split(table: Table) -> Iterator[Table]:
    """Yield the table in as few parts as fit, all about equally wide."""
    cells = (len(cell.figure) for _, row in table.rows for cell in row)
    heads = min(max(map(len, table.heads)), _MAX_HEADING_WIDTH)
    most = max(_MAX_WIDTH // (max(heads, *cells) + _PADDING), 1)
    parts = -(-len(table.heads) // most)
    size = -(-len(table.heads) // parts)
    for start in range(0, len(table.heads), size):
        columns = slice(start, start + size)
        rows = [(label, row[columns]) for label, row in table.rows]
        yield replace(table, heads=table.heads[columns], rows=rows)

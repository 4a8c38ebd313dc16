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
    """A table. `heads` are its columns' headings, and each row is a label with its cells.

    Names in the headings and labels are `isolated`: their direction cannot reorder other text.
    """

    caption: str
    heads: Sequence[str]
    rows: Sequence[tuple[str, Sequence[Cell]]]


def build_wide_tables(words: CountWording) -> list[Table]:
    """Return the tables that a result has, in parts that fit."""
    tables = list[Table]()
    if words.result.grades and not words.question.counting_method.yes_or_no:
        tables += _split(_build_grades_table(words))
    if words.result.pairs:
        tables += _split(_build_pairs_table(words))
    return tables


def _list_standing(words: CountWording) -> list[int]:
    return [choice for choice in range(len(words.names)) if choice not in words.result.withdrawn]


def _build_grades_table(words: CountWording) -> Table:
    """Return how often each choice got each grade, the best grade first."""
    rows = list[tuple[str, list[Cell]]]()
    for choice in _list_standing(words):
        cells = [Cell(words.figure(votes)) for votes in reversed(words.result.grades[choice])]
        rows.append((words.names[choice], cells))
    caption = words.gettext("How often each grade was given")
    return Table(caption, list(reversed(words.grades)), rows)


def _build_pairs_table(words: CountWording) -> Table:
    """Return how many voters prefer each choice to each other one."""
    pairs = words.result.pairs
    standing = _list_standing(words)

    def build_cell(choice: int, rival: int) -> Cell:
        if choice == rival:
            return Cell("")
        votes = pairs[choice][rival]
        return Cell(words.figure(votes), is_win=votes > pairs[rival][choice])

    rows = [
        (words.names[choice], [build_cell(choice, rival) for rival in standing])
        for choice in standing
    ]
    caption = words.gettext("How many prefer the choice of the row to that of the column")
    return Table(caption, [words.names[choice] for choice in standing], rows)


def _split(table: Table) -> Iterator[Table]:
    """Yield the table in as few parts as fit, all about equally wide."""
    figure_widths = [len(cell.figure) for _, row in table.rows for cell in row]
    heading_width = min(max(map(len, table.heads)), _MAX_HEADING_WIDTH)
    column_width = max(heading_width, *figure_widths) + _PADDING
    most_columns = max(_MAX_WIDTH // column_width, 1)

    column_count = len(table.heads)
    part_count = _divide_up(column_count, most_columns)
    columns_per_part = _divide_up(column_count, part_count)
    for start in range(0, column_count, columns_per_part):
        columns = slice(start, start + columns_per_part)
        rows = [(label, row[columns]) for label, row in table.rows]
        yield replace(table, heads=table.heads[columns], rows=rows)


def _divide_up(dividend: int, divisor: int) -> int:
    return (dividend + divisor - 1) // divisor

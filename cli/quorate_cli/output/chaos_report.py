"""The report of a chaos run for a terminal of 80 columns or more. The verdict comes last."""

from rich import box
from rich.console import Console
from rich.table import Table as RichTable
from rich.text import Text

from quorate_counting.display import visible
from quorate_operations.chaos.run.records import Run, Verdict
from quorate_operations.chaos.run.report.figures import compute_figures
from quorate_operations.chaos.run.report.tables import (
    Table,
    caveats,
    detail_tables,
    headline,
    slow_cast_tables,
    summary_tables,
    violation_tables,
)

_BRIEF_VIOLATIONS = 5
_BRIEF_SLOW_CASTS = 3
_CROWDED_COLUMNS = 8  # a table with this many columns fits only without padding
_ROW_STYLES = {"": "", "heading": "italic", "total": "bold", "broken": "bold red"}


def print_report(run: Run, verdict: Verdict, console: Console, *, brief: bool = False) -> None:
    """Print the report. If `brief`, print only what the verdict rests on."""
    figures = compute_figures(run)
    summary = summary_tables(run, verdict, figures)
    if brief:
        tables = slow_cast_tables(figures, _BRIEF_SLOW_CASTS)
        tables += summary + violation_tables(verdict, _BRIEF_VIOLATIONS)
    else:
        tables = detail_tables(run, figures) + slow_cast_tables(figures)
        tables += summary + violation_tables(verdict)

    for table in tables:
        console.print()
        console.print(Text(table.title, "bold"))
        console.print(_to_rich(table))
        if table.note:
            console.print(Text(table.note, "dim"))

    console.print()
    for caveat in caveats(run, verdict, figures):
        console.print(Text(f"! {visible(caveat)}", "bold yellow"))
    word, sentence = headline(verdict)
    console.print(Text(f"{word}: {sentence}", "bold green" if verdict.passed else "bold red"))


def _to_rich(table: Table) -> RichTable:
    has_head = bool(table.columns)
    horizontal_padding = 0 if len(table.columns) >= _CROWDED_COLUMNS else 1
    rich_table = RichTable(
        box=box.SIMPLE_HEAD if has_head else None,
        show_header=has_head,
        pad_edge=False,
        show_edge=False,
        padding=(0, horizontal_padding),
    )
    column_names = table.columns or [""] * len(table.rows[0].cells)
    for column, name in enumerate(column_names):
        is_text = column < table.text_columns
        rich_table.add_column(name, justify="left" if is_text else "right", overflow="fold")
    for row in table.rows:
        style = _ROW_STYLES[row.style]
        rich_table.add_row(*(Text(visible(cell), style) for cell in row.cells))
    return rich_table

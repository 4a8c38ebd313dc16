"""The report as one HTML file, in light and dark colours. It has no script and loads nothing."""

from xml.etree.ElementTree import Element

from quorate_operations.chaos.run.records import Run, Verdict
from quorate_operations.chaos.run.report import timeline
from quorate_operations.chaos.run.report.figures import compute_figures
from quorate_operations.chaos.run.report.markup import style, tag, to_html
from quorate_operations.chaos.run.report.tables import (
    Row,
    Table,
    caveats,
    detail_tables,
    headline,
    slow_cast_tables,
    summary_tables,
    violation_tables,
)

FULL_WIDTH_COLUMNS = 5  # a table with this many columns takes the whole width of the page
TIMELINE_NOTE = (
    "A fault's bar ends when the fault is undone. Restarted nodes may need some more time to load"
    " and to elect a leader. Casts begin once the first voters are registered."
)

CSS = """
:root {
  color-scheme: light dark;
  --ground: #ffffff; --ink: #1b1f24; --faint: #59636e; --line: #d9dee3; --panel: #f5f7f9;
  --ballots: #0072b2; --fault: #4d7c6f; --outage: #c2410c; --good: #116329; --bad: #b3161b;
  --shade: .16;
}
@media (prefers-color-scheme: dark) {
  :root {
    --ground: #14181d; --ink: #e6e9ec; --faint: #9aa4af; --line: #303841; --panel: #1c2229;
    --ballots: #56b4e9; --fault: #7fc4b0; --outage: #ff9b54; --good: #5fd37f; --bad: #ff8080;
    --shade: .3;
  }
}
body { margin: 0 auto; padding: 2rem 1.25rem 4rem; max-width: 64rem; background: var(--ground);
  color: var(--ink); font: 1rem/1.5 system-ui, sans-serif; }
h1 { font-size: 1.5rem; margin: 0 0 1rem; }
h2 { font-size: 1.125rem; margin: 2.25rem 0 .5rem; }
.verdict { border: 3px solid; border-left-width: 1rem; border-radius: .25rem; margin: 0;
  padding: .75rem 1.25rem; background: var(--panel); }
.verdict strong { font-size: 2.25rem; line-height: 1.2; letter-spacing: .04em; display: block; }
.verdict span { color: var(--ink); }
.passed { color: var(--good); }
.failed { color: var(--bad); border-style: double; border-width: 6px; border-left-width: 1rem; }
.caveat { border-left: .25rem solid var(--outage); padding-left: .75rem; font-weight: 600; }
.wide { overflow-x: auto; }
.tables { display: flex; flex-wrap: wrap; column-gap: 3rem; }
.tables section { flex: 1 1 24rem; min-width: 0; }
.tables .full { flex-basis: 100%; }
table { width: 100%; border-collapse: collapse; font-variant-numeric: tabular-nums; }
th, td { text-align: left; vertical-align: top; padding: .25rem 1.25rem .25rem 0;
  border-bottom: 1px solid var(--line); overflow-wrap: anywhere; }
th { font-weight: 600; }
thead th { color: var(--faint); white-space: nowrap; }
tbody th { font-weight: 400; min-width: 9rem; }
.number { text-align: right; white-space: nowrap; }
.heading th { font-style: italic; color: var(--faint); padding-top: .75rem; }
.total > * { font-weight: 700; }
.broken > * { color: var(--bad); }
.broken > th { font-weight: 700; }
.note { color: var(--faint); font-size: .875rem; max-width: 52rem; margin: .5rem 0 0; }
"""


def render_page(run: Run, verdict: Verdict) -> str:
    """Return the HTML of the report."""
    figures = compute_figures(run)
    word, sentence = headline(verdict)
    title = f"Chaos run, seed {run.seed}"
    head = tag(
        "head",
        tag("meta", charset="utf-8"),
        tag("meta", name="viewport", content="width=device-width, initial-scale=1"),
        tag("title", f"{word}: {title}"),
        style(CSS + timeline.CSS),
    )

    mark = "✓" if verdict.passed else "✗"
    banner = tag(
        "p",
        tag("strong", f"{mark} {word}"),
        tag("span", sentence),
        class_="verdict passed" if verdict.passed else "verdict failed",
    )
    tables = summary_tables(run, verdict, figures) + detail_tables(run, figures)
    body = tag(
        "body",
        tag("h1", title),
        banner,
        *(tag("p", caveat, class_="caveat") for caveat in caveats(run, verdict, figures)),
        tag("h2", "Timeline"),
        tag("div", timeline.draw_timeline(run), class_="wide"),
        tag("p", TIMELINE_NOTE, class_="note"),
        *(_render_table(table) for table in violation_tables(verdict)),
        tag("div", *(_render_table(table) for table in tables), class_="tables"),
        *(_render_table(table) for table in slow_cast_tables(figures)),
    )
    return to_html(tag("html", head, body, lang="en"))


def _render_table(table: Table) -> Element:
    element = tag("table")
    if table.columns:
        element.append(_render_head(table))
    element.append(tag("tbody", *(_render_row(table, row) for row in table.rows)))

    width_class = "full" if len(table.columns) >= FULL_WIDTH_COLUMNS else ""
    section = tag("section", tag("h2", table.title), class_=width_class)
    section.append(tag("div", element, class_="wide"))
    if table.note:
        section.append(tag("p", table.note, class_="note"))
    return section


def _render_head(table: Table) -> Element:
    row = tag("tr")
    for column, name in enumerate(table.columns):
        row.append(tag("th", name, scope="col", class_=_alignment_class(table, column)))
    return tag("thead", row)


def _render_row(table: Table, row: Row) -> Element:
    label, *values = row.cells
    element = tag("tr", class_=row.style)
    if row.style == "heading":
        element.append(tag("th", label, scope="rowgroup", colspan=len(table.columns)))
        return element
    element.append(tag("th", label, scope="row"))
    for column, value in enumerate(values, start=1):
        element.append(tag("td", value, class_=_alignment_class(table, column)))
    return element


def _alignment_class(table: Table, column: int) -> str:
    return "" if column < table.text_columns else "number"

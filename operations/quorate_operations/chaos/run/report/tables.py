"""The wording and the tables of the report, shared by the terminal and the HTML page."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

from quorate_operations.chaos.run.records import CHANGES, SLOW_S, Attempt, CallKind, Run, Verdict
from quorate_operations.chaos.run.report.document import MAX_LISTED_VIOLATIONS
from quorate_operations.chaos.run.report.figures import CallFigures, Figures
from quorate_operations.chaos.run.report.periods import FaultFigures, Service
from quorate_operations.chaos.run.report.slow_casts import SETTLED_AFTER_S, SlowCast

MAX_CELL_LENGTH = 400  # a violation may quote a whole history
DIGEST_DIGITS = 16
SHOWN_SLOW_CASTS = 10
QUICK_ATTEMPT_S = 0.5


@dataclass(frozen=True, slots=True)
class Row:
    """A row of a table. A `heading` has one cell, and a `broken` row reports a violation."""

    cells: tuple[str, ...]
    style: Literal["", "heading", "total", "broken"] = ""


@dataclass(frozen=True, slots=True)
class Table:
    """A table with a title.

    Attributes:
        columns: the column names. Without any, the table has no head.
        text_columns: how many columns hold text. The columns after them hold numbers.
    """

    title: str
    columns: tuple[str, ...]
    rows: tuple[Row, ...]
    text_columns: int = 1
    note: str = ""


def headline(verdict: Verdict) -> tuple[str, str]:
    """Return the verdict as one word, and as a sentence."""
    if verdict.passed:
        return "PASSED", "every guarantee held"
    count = len(verdict.violations)
    noun = "violation" if count == 1 else "violations"
    return "FAILED", f"{count:,} {noun} of the cluster's guarantees"


def caveats(run: Run, verdict: Verdict, figures: Figures) -> list[str]:
    """Return the facts that make the verdict weaker than it looks."""
    lines: list[str] = []
    if run.stopped:
        lines.append(f"stopped early, after {figures.lasted_s:.0f} s: {run.stopped}")
    if not figures.ballots.acknowledged:
        lines.append("no ballot was acknowledged: this run proves nothing")
    if not run.faults:
        lines.append("no fault was made: this run shows only a healthy cluster")
    if figures.silent:
        lines.append(f"without a final state, so not compared: {', '.join(figures.silent)}")
    if verdict.undecided:
        histories = "history was" if verdict.undecided == 1 else "histories were"
        lines.append(f"{verdict.undecided:,} {histories} too large to be checked")
    if slow_casts := figures.slow_casts:
        casts = "cast" if len(slow_casts) == 1 else "casts"
        lines.append(
            f"{len(slow_casts):,} {casts} waited longer than {SLOW_S:g} s although a healthy"
            f" majority stood; the longest took {slow_casts[0].waited_s:.1f} s"
        )
    return lines


def summary_tables(run: Run, verdict: Verdict, figures: Figures) -> list[Table]:
    """Return the tables that the verdict rests on."""
    return [_ballots_table(run, figures), _guarantees_table(verdict, figures)]


def detail_tables(run: Run, figures: Figures) -> list[Table]:
    """Return the other tables, without those that would be empty."""
    tables = [
        _faults_table(figures),
        _run_table(run, figures),
        _left_out_table(run),
        _calls_table(figures),
        _rejections_table(figures),
        _nodes_table(run),
    ]
    return [table for table in tables if table.rows]


def violation_tables(verdict: Verdict, limit: int = MAX_LISTED_VIOLATIONS) -> list[Table]:
    """Return one table of the first `limit` violations, or no table if there are none."""
    listed = verdict.violations[:limit]
    if not listed:
        return []
    rows = tuple(
        Row((violation.rule, shorten(violation.evidence, MAX_CELL_LENGTH)), "broken")
        for violation in listed
    )
    unlisted = len(verdict.violations) - len(listed)
    note = f"and {unlisted:,} more" if unlisted else ""
    return [Table("Violations", ("rule", "evidence"), rows, text_columns=2, note=note)]


def slow_cast_tables(figures: Figures, limit: int = SHOWN_SLOW_CASTS) -> list[Table]:
    """Return one table of the `limit` longest slow casts, or no table if there are none."""
    listed = figures.slow_casts[:limit]
    if not listed:
        return []
    rows: list[Row] = []
    for slow in listed:
        rows += _slow_cast_rows(slow)
    note = (
        f"Each waited longer than {SLOW_S:g} s after a healthy majority had stood for"
        f" {SETTLED_AFTER_S:g} s. That does not fail the run: a busy machine can cause it too."
        " A node's quick refusals share a row, from the first to the last."
    )
    if unlisted := len(figures.slow_casts) - len(listed):
        note += f" history.jsonl has the attempts of {unlisted:,} more."
    title = "Slow casts and their attempts (times in seconds)"
    return [Table(title, ("cast, or node", "result", "began", "took"), tuple(rows), 2, note)]


def group_by_reason(left_out: Mapping[str, str]) -> dict[str, str]:
    """Return the kinds of fault that were left out, joined by commas, for each reason."""
    kinds_by_reason: dict[str, list[str]] = {}
    for kind, reason in left_out.items():
        kinds_by_reason.setdefault(reason, []).append(kind)
    return {reason: ", ".join(kinds) for reason, kinds in kinds_by_reason.items()}


def shorten(text: str, max_length: int) -> str:
    """Cut a text to `max_length` characters, with an ellipsis at the end."""
    return text if len(text) <= max_length else text[: max_length - 1] + "…"


def _slow_cast_rows(slow: SlowCast) -> list[Row]:
    """Return a row for the whole cast, and one for each of its attempts."""
    cast = slow.cast
    call = "stream" if cast.by_stream else "call"
    faults = " and ".join(f"{fault.kind} of {fault.target}" for fault in slow.faults)
    result = f"{cast.outcome}, during {faults or 'no fault'}"
    times = (f"{cast.start_s:.2f}", f"{slow.waited_s:.2f}")
    rows = [Row((f"{call} of {cast.process}", result, *times), "total")]
    for attempts in _group_quick_repeats(cast.attempts):
        first = attempts[0]
        node = first.node if len(attempts) == 1 else f"{first.node}, {len(attempts)} times"
        took_s = attempts[-1].end_s - first.start_s
        result = shorten(first.result, MAX_CELL_LENGTH)
        rows.append(Row((node, result, f"{first.start_s:.2f}", f"{took_s:.2f}")))
    return rows


def _group_quick_repeats(attempts: Sequence[Attempt]) -> list[list[Attempt]]:
    """Join the attempts that a node refused at once, again and again, for the same reason."""
    groups: list[list[Attempt]] = []
    open_groups: dict[str, list[Attempt]] = {}  # by node
    for attempt in attempts:
        is_quick = attempt.end_s - attempt.start_s < QUICK_ATTEMPT_S
        group = open_groups.pop(attempt.node, [])
        if is_quick and group and _reason_of(group[0]) == _reason_of(attempt):
            group.append(attempt)
        else:
            group = [attempt]
            groups.append(group)
        if is_quick:
            open_groups[attempt.node] = group
    return groups


def _reason_of(attempt: Attempt) -> str:
    """Return the result without its numbers, which may count down."""
    return re.sub(r"\d+", "", attempt.result)


def _ballots_table(run: Run, figures: Figures) -> Table:
    """Return the sum from the acknowledged casts to the counted ballots, a term in each row."""
    ballots = figures.ballots
    rows = [
        Row(("casts acknowledged", f"{ballots.casts:,}")),
        Row(("- repeats of the same ballot, sent on purpose", f"{ballots.repeated:,}")),
        Row(("= ballots acknowledged", f"{ballots.acknowledged:,}"), "total"),
    ]
    if ballots.counted is None:
        return Table("Ballots", (), tuple(rows), note="No node reported its final results.")

    rows.append(Row(("- in elections that were annulled on purpose", f"{ballots.annulled:,}")))
    missing = ("- missing from the results", f"{ballots.missing:,}")
    rows.append(Row(missing, "broken" if ballots.missing else ""))
    if ballots.surplus:
        rows.append(Row(("+ counted beyond the acknowledgements", f"{ballots.surplus:,}")))
    nodes_agree = not figures.silent and len({final.ballots for final in run.finals}) == 1
    where = "every node" if nodes_agree else run.finals[0].node
    rows.append(Row((f"= ballots counted on {where}", f"{ballots.counted:,}"), "total"))
    return Table("Ballots", (), tuple(rows))


def _guarantees_table(verdict: Verdict, figures: Figures) -> Table:
    histories = f"{verdict.histories:,} checked, {verdict.undecided:,} undecided"
    unanswered = f"{figures.unknown:,} ({figures.resolved:,} resolved by repeating)"
    rows = (
        _must_be_zero("ballots lost", verdict.lost),
        _must_be_zero("ballots doubled", verdict.doubled),
        _must_be_zero("ballots unresolved", verdict.unresolved),
        Row(("unknown outcomes", unanswered)),
        Row(("linearizability", histories)),
        _digests_row(figures),
    )
    return Table("Guarantees", (), rows, text_columns=2)


def _must_be_zero(label: str, count: int) -> Row:
    if count:
        return Row((label, f"{count:,}  BROKEN"), "broken")
    return Row((label, "0"))


def _digests_row(figures: Figures) -> Row:
    label = "state digests"
    if figures.digests_equal:
        return Row((label, "equal on all nodes"))
    if len(figures.digests) > 1:
        return Row((label, "DIFFERENT: see the nodes"), "broken")
    return Row((label, f"not known of {', '.join(figures.silent)}"))


def _run_table(run: Run, figures: Figures) -> Table:
    facts = {
        "seed": str(run.seed),
        "command": run.command or "-",
        "machine": run.machine,
        "nodes": ", ".join(run.nodes),
        "length": f"{figures.lasted_s:,.1f} s, of which {run.seconds:,g} s were meant for faults",
        "throughput": f"{figures.throughput:,.1f} acknowledged changes/s",
        **run.further_facts(),
    }
    return Table("Run", (), tuple(Row(fact) for fact in facts.items()), text_columns=2)


def _faults_table(figures: Figures) -> Table:
    periods = figures.periods
    rows = [Row(("no fault", "", "", *_service_cells(periods.calm)))]
    for heading, majority in (("majority kept", True), ("majority lost", False)):
        groups = [group for group in periods.faults if group.majority == majority]
        if groups:
            rows.append(Row((heading,), "heading"))
            rows += [_fault_row(group) for group in groups]

    times = sum(group.times for group in periods.faults)
    # The total is that of the rounded cells above it.
    seconds = sum(round(group.seconds, 1) for group in periods.faults)
    totals = ("whole run", f"{times:,}", f"{seconds:,.1f}", *_service_cells(periods.whole))
    rows.append(Row(totals, "total"))
    return Table(
        "Service during each kind of fault (times in seconds)",
        ("fault", "times", "lasted", "pause", "casts", "median", "99%", "longest"),
        tuple(rows),
        note="The pause is the longest time in which no pending change was acknowledged. The last"
        " four columns show the acknowledged casts and how long they took. A cast that overlaps"
        " two kinds of fault is in both rows, and once in the whole run.",
    )


def _fault_row(group: FaultFigures) -> Row:
    cells = (group.kind, f"{group.times:,}", f"{group.seconds:,.1f}")
    return Row(cells + _service_cells(group.service))


def _service_cells(service: Service) -> tuple[str, ...]:
    pause = "-" if service.pause_s is None else f"{service.pause_s:.2f}"
    latency = service.latency
    if latency is None:
        return (pause, "0", "-", "-", "-")
    return (
        pause,
        f"{latency.casts:,}",
        f"{latency.median_s:.3f}",
        f"{latency.p99_s:.3f}",
        f"{latency.longest_s:.3f}",
    )


def _left_out_table(run: Run) -> Table:
    rows = tuple(Row(cells) for cells in group_by_reason(run.left_out).items())
    return Table("Faults left out", ("why", "faults"), rows, text_columns=2)


def _calls_table(figures: Figures) -> Table:
    return Table(
        "Calls",
        ("call", "calls", "acknowledged", "rejected", "answered", "not done", "unknown"),
        tuple(_calls_row(kind, calls) for kind, calls in figures.calls.items()),
    )


def _calls_row(kind: CallKind, calls: CallFigures) -> Row:
    if kind in CHANGES:
        answers = (f"{calls.acknowledged:,}", f"{calls.rejected:,}", "")
    else:
        answers = ("", "", f"{calls.answered:,}")
    return Row((kind, f"{calls.calls:,}", *answers, f"{calls.not_done:,}", f"{calls.unknown:,}"))


def _rejections_table(figures: Figures) -> Table:
    rows = tuple(
        Row((kind, outcome, f"{count:,}")) for (kind, outcome), count in figures.rejected.items()
    )
    note = "The workload provokes these: voters cast twice or too late, and names are taken."
    return Table("Rejections", ("call", "outcome", "times"), rows, text_columns=2, note=note)


def _nodes_table(run: Run) -> Table:
    rows: list[Row] = []
    for final in run.finals:
        digest = final.digest[:DIGEST_DIGITS]
        rows.append(Row((final.node, digest, f"{final.applied_index:,}", f"{final.ballots:,}")))
    columns = ("node", "digest", "log index", "ballots")
    return Table("Nodes at the end", columns, tuple(rows), text_columns=2)

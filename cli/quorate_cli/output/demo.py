"""The progress display and the reports of `quorate demo`."""

import asyncio
from collections.abc import Callable, Generator
from contextlib import contextmanager
from textwrap import wrap
from typing import TextIO

from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn
from rich.table import Table
from rich.text import Text

from quorate_cli.output.tolerant_console import TolerantConsole
from quorate_counting.display import visible
from quorate_operations.demo.checker import CLOSED, DemoReport, NodeAnswer
from quorate_operations.demo.meeting import MeetingReport
from quorate_operations.demo.sealed import SealedReport

_TICK_S = 0.2
_TITLE_WIDTH = len("waiting 100 s for the end of the election")
_BAR_WIDTH = 24
_LINE_WIDTH = 80
_INDENT = "   "
_DIGEST_DIGITS = 8  # enough to see that two differ


class Screen:
    """Shows a demo's progress: a bar for each part in a terminal, and elsewhere its title."""

    def __init__(self, stream: TextIO) -> None:
        self.console = TolerantConsole(stream)

    def show(self, line: str, *, style: str = "") -> None:
        """Print a line at once."""
        self.console.print_line(line, style)

    @contextmanager
    def part(self, title: str, total: int) -> Generator[Callable[[int], None]]:
        """Show a part of the demo with `total` steps. Yield a callback for the steps completed."""
        if not self.console.is_terminal:
            self.show(title)
            yield lambda _: None
            return
        # The widths are the same in every part, so that the bars line up.
        columns = (
            TextColumn(f"{{task.description:<{_TITLE_WIDTH}}}", markup=False),
            BarColumn(bar_width=_BAR_WIDTH),
            MofNCompleteColumn(),
        )
        with Progress(*columns, console=self.console) as progress:
            task = progress.add_task(title, total=total)
            yield lambda completed: progress.update(task, completed=completed)

    async def follow(self, done: Callable[[], int], show: Callable[[int], None]) -> None:
        """Pass the value of `done()` to `show` at every tick, until cancelled."""
        while True:
            show(done())
            await asyncio.sleep(_TICK_S)


def print_report(report: DemoReport, console: TolerantConsole, *facts: str) -> None:
    """Print the report as text, with further `facts` below the table."""
    console.show(_results_table(report))
    for fact in facts:
        console.print_line(fact)
    acknowledged = sum(report.outcomes.acknowledged.values())
    console.print_line(f"{acknowledged} of {report.voters} ballots acknowledged")
    late = report.outcomes.rejected.get(CLOSED, 0)
    if late:
        console.print_line(
            f"{late} came after the end and were rejected, as they must be", "yellow"
        )
    wait = f"longest wait of a voter, with {report.killed} killed: {report.longest_wait_s:.2f} s"
    console.print_line(wait)
    console.print_line(f"took {report.took_s:.0f} s (--seed {report.seed})")
    for problem in report.problems:
        console.print_line(problem, "red")
    success = "every acknowledged ballot is counted once, on every node"
    _print_verdict(console, success, passed=report.passed)


def _print_verdict(console: TolerantConsole, success: str, *, passed: bool) -> None:
    if passed:
        console.print_line(f"PASS: {success}", "bold green")
    else:
        console.print_line("FAIL", "bold red")


def print_meeting_report(report: MeetingReport, console: TolerantConsole) -> None:
    """Print the meeting demo's report as text."""
    print_report(
        report.vote,
        console,
        f"on every phone: {report.outcome}",
        f"{report.phones} phones behind one address, with {report.proxies} proxies",
        f"every phone had the question after {report.question_s:.2f} s",
        f"{report.failovers} phones turned to another web server",
    )


def _results_table(report: DemoReport) -> Table:
    """Return the votes that voters saw acknowledged, beside each node's count."""
    table = Table(title="results, as each node gives them", title_justify="left")
    table.add_column("choice")
    table.add_column("acknowledged", justify="right")
    for name in report.answers:
        table.add_column(Text(visible(name)), justify="right")
    for choice in report.choices:
        expected = report.outcomes.acknowledged.get(choice, 0)
        counts = [_count_cell(answer, choice, expected) for answer in report.answers.values()]
        table.add_row(Text(visible(choice)), str(expected), *counts)
    table.add_section()
    totals = [
        Text("-" if answer.error else str(sum(answer.counts.values())))
        for answer in report.answers.values()
    ]
    table.add_row("total", str(sum(report.outcomes.acknowledged.values())), *totals)
    digests = [
        Text(answer.digest.hex()[:_DIGEST_DIGITS] or "-") for answer in report.answers.values()
    ]
    table.add_row("state", "", *digests)
    return table


def _count_cell(answer: NodeAnswer, choice: str, expected: int) -> Text:
    if answer.error:
        return Text("-", "red")
    count = answer.counts.get(choice, 0)
    return Text(str(count), "" if count == expected else "bold red")


def print_sealed_report(report: SealedReport, console: TolerantConsole) -> None:
    """Print the sealed demo's report as text."""
    for result in report.results:
        console.print_line(result)
    verified = report.voters - len(report.lost)
    console.print_line(
        f"{verified} of {report.voters} voters found their ballots, with {report.killed} killed"
    )
    for finding in report.findings:
        console.print_line(finding, "red")
    for name in report.lost:
        console.print_line(f"the ballot of {name} is missing", "red")
    console.print_line("")
    _print_cheating_attempts(report, console)
    console.print_line("")
    console.print_line(f"took {report.took_s:.0f} s")
    success = "every ballot was found where it belongs, and every cheat was detected"
    _print_verdict(console, success, passed=report.passed)


def _print_cheating_attempts(report: SealedReport, console: TolerantConsole) -> None:
    """Print each attempt, how the audit detected it, and whom the audit blames."""
    console.print_line("Attempts to cheat, each made with the real keys:")
    for number, attempt in enumerate(report.attempts, 1):
        culprits = " and ".join(attempt.found) or "nobody, as anybody may have done it"
        style = "" if attempt.is_detected else "red"
        console.print_line(f"{number}. {attempt.what}", "bold")
        reason = attempt.reason or "not found"
        for line in wrap(f"found: {reason}", _LINE_WIDTH - len(_INDENT), break_on_hyphens=False):
            console.print_line(f"{_INDENT}{line}", style)
        console.print_line(f"{_INDENT}named: {culprits}", style)


def sealed_report_json(report: SealedReport) -> dict[str, object]:
    """Return the sealed demo's report as JSON data."""
    return {
        "passed": report.passed,
        "voters": report.voters,
        "cast": report.cast,
        "killed": report.killed,
        "e": report.e,
        "results": list(report.results),
        "flaws": list(report.findings),
        "lost": list(report.lost),
        "attempts": [
            {
                "what": attempt.what,
                "found": attempt.reason,
                "named": list(attempt.found),
                "is_found_out": attempt.is_detected,
            }
            for attempt in report.attempts
        ],
        "took_s": round(report.took_s, 3),
    }

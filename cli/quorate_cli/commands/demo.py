"""`quorate demo`: run the failover, live, sealed or meeting demo, and print its report."""

import asyncio
import json
import math
import secrets
import sys
from collections.abc import Callable, Generator
from contextlib import contextmanager
from pathlib import Path
from textwrap import wrap
from typing import Annotated, TextIO

import typer
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn
from rich.table import Table
from rich.text import Text

from quorate_cli.options.common import JsonOption
from quorate_cli.output import console
from quorate_cli.output import live as live_view
from quorate_cli.output.console import TolerantConsole
from quorate_client import QuorateError, event_loop
from quorate_client.validation import MAX_SECONDS
from quorate_counting.display import visible
from quorate_operations.demo import DemoOptions, run_in_temp_folder
from quorate_operations.demo import demo as run_demo
from quorate_operations.demo.live import VOTERS_PER_S, LiveDemo
from quorate_operations.demo.meeting import MeetingReport, meeting_document, run_meeting
from quorate_operations.demo.plain import CLOSED, DemoReport, NodeAnswer, document
from quorate_operations.demo.sealed import SealedReport, run_sealed
from quorate_operations.demo.sealed import rehearse as lay_out

_TICK_S = 0.2
_TITLE = len("waiting 100 s for the end of the election")
_BAR = 24


class Screen:
    """Prints to `stream`: a bar per part of the demo on a terminal, or a line."""

    def __init__(self, stream: TextIO) -> None:
        self.console = TolerantConsole(stream)

    def show(self, line: str, *, style: str = "") -> None:
        """Print a line at once."""
        self.console.print_line(line, style)

    @contextmanager
    def part(self, title: str, total: int) -> Generator[Callable[[int], None]]:
        """Show a part of the demo with `total` steps; call what it yields with the steps done."""
        if not self.console.is_terminal:
            self.show(title)
            yield lambda _: None
            return
        columns = (  # of one width in every part, so that the bars stand below each other
            TextColumn(f"{{task.description:<{_TITLE}}}", markup=False),
            BarColumn(bar_width=_BAR),
            MofNCompleteColumn(),
        )
        with Progress(*columns, console=self.console) as progress:
            task = progress.add_task(title, total=total)
            yield lambda done: progress.update(task, completed=done)

    async def follow(self, done: Callable[[], int], show: Callable[[int], None]) -> None:
        """Show `done()` again and again, until cancelled."""
        while True:
            show(done())
            await asyncio.sleep(_TICK_S)


def show(report: DemoReport, console: TolerantConsole, *facts: str) -> None:
    """Print the report as text, with further `facts` below the table."""
    console.show(_results(report))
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
    if report.passed:
        verdict = "PASS: every acknowledged ballot is counted once, on every node"
        console.print_line(verdict, "bold green")
    else:
        console.print_line("FAIL", "bold red")


def show_meeting(report: MeetingReport, console: TolerantConsole) -> None:
    """Print the meeting demo's report as text."""
    show(
        report.vote,
        console,
        f"on every phone: {report.outcome}",
        f"{report.phones} phones behind one address, with {report.proxies} proxies",
        f"every phone had the question after {report.question_s:.2f} s",
        f"{report.failovers} phones turned to another web server",
    )


def _results(report: DemoReport) -> Table:
    table = Table(title="results, as each node gives them", title_justify="left")
    table.add_column("choice")
    table.add_column("acknowledged", justify="right")
    for name in report.answers:
        table.add_column(Text(visible(name)), justify="right")
    for choice in report.choices:
        expected = report.outcomes.acknowledged.get(choice, 0)
        counts = [_count(answer, choice, expected) for answer in report.answers.values()]
        table.add_row(Text(visible(choice)), str(expected), *counts)
    table.add_section()
    totals = [
        Text("-" if answer.error else str(sum(answer.counts.values())))
        for answer in report.answers.values()
    ]
    table.add_row("total", str(sum(report.outcomes.acknowledged.values())), *totals)
    digests = [Text(answer.digest.hex()[:8] or "-") for answer in report.answers.values()]
    table.add_row("state", "", *digests)
    return table


def _count(answer: NodeAnswer, choice: str, expected: int) -> Text:
    if answer.error:
        return Text("-", "red")
    count = answer.counts.get(choice, 0)
    return Text(str(count), "" if count == expected else "bold red")


COLUMNS = 80


def show_sealed(report: SealedReport, console: TolerantConsole) -> None:
    """Print the report."""
    for result in report.results:
        console.print_line(result)
    found = report.voters - len(report.lost)
    console.print_line(
        f"{found} of {report.voters} voters found their ballots, with {report.killed} killed"
    )
    for problem in (
        *report.findings,
        *(f"the ballot of {name} is missing" for name in report.lost),
    ):
        console.print_line(problem, "red")
    console.print_line("")
    console.print_line("Attempts to cheat, each made with the real keys:")
    for number, attempt in enumerate(report.attempts, 1):
        named = " and ".join(attempt.found) or "nobody, as anybody may have done it"
        style = "" if attempt.is_detected else "red"
        console.print_line(f"{number}. {attempt.what}", "bold")
        reason = attempt.reason or "not found"
        for line in wrap(f"found: {reason}", COLUMNS - 3, break_on_hyphens=False):
            console.print_line(f"   {line}", style)
        console.print_line(f"   named: {named}", style)
    console.print_line("")
    console.print_line(f"took {report.took_s:.0f} s")
    if report.passed:
        verdict = "PASS: every ballot was found where it belongs, and every cheat was detected"
        console.print_line(verdict, "bold green")
    else:
        console.print_line("FAIL", "bold red")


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


VOTERS = 300
LIVE_VOTERS = 2000
SEALED_VOTERS = 60
PHONES = 200
MAX_PHONES = 2000


def demo(  # noqa: C901, PLR0912, PLR0913  one argument per option
    *,
    voters: Annotated[
        int | None,
        typer.Option(
            "--voters",
            min=1,
            max=20_000,
            help="Number of voters. Default: 300, or 2000 with --live, or 60 with --sealed.",
        ),
    ] = None,
    live: Annotated[
        bool,
        typer.Option(
            "--live", help="Watch the cluster while voters vote, and kill or pause nodes by key."
        ),
    ] = False,
    sealed: Annotated[
        bool,
        typer.Option(
            "--sealed",
            help="Hold a sealed election with three trustees, and show how cheating is detected.",
        ),
    ] = False,
    meeting: Annotated[
        bool,
        typer.Option(
            "--meeting",
            help="Hold a vote in a meeting, by simulated phones. With --sealed, it is secret.",
        ),
    ] = False,
    phones: Annotated[
        int | None,
        typer.Option(
            "--phones",
            min=10,
            max=MAX_PHONES,
            help=f"With --meeting: the number of phones. Default: {PHONES}.",
        ),
    ] = None,
    seconds: Annotated[
        float | None,
        typer.Option(
            "--seconds",
            min=5.0,
            max=MAX_SECONDS,
            help="How long the election stays open. Default: long enough for all voters, or with"
            " --live until you leave.",
        ),
    ] = None,
    rehearse: Annotated[
        bool,
        typer.Option(
            "--rehearse",
            help="With --sealed: start only the cluster and the desk, so that you can practise.",
        ),
    ] = False,
    seed: Annotated[
        int | None,
        typer.Option("--seed", help="Seed for the voters' random choices, to repeat a run."),
    ] = None,
    keep: Annotated[
        bool, typer.Option("--keep", help="Keep the cluster's folder afterwards.")
    ] = False,
    as_json: JsonOption = False,
) -> None:
    """Run a demo election that survives a crash of the leader.

    Starts three nodes on this machine, lets everyone vote at once and kills the leader. Then it
    compares the voters' acknowledgements with each node's result. Exits with 1 if they differ.

    With --live, you cause the faults, and nothing restarts by itself. The key k kills the leader.
    1, 2 or 3 kills that node, or brings it back. p and a number pauses that node, and p twice the
    leader. r brings all back. q or Ctrl+C leaves, and compares. Without a terminal, the keys come
    from standard input and each event is a line. With --json, the last line is the report.

    With --sealed, a trustee also loses their key, every voter checks their ballot, and seven
    attempts to cheat are detected. With --rehearse, you play the officer, trustees and voters
    yourself, without the usual waiting periods.

    With --meeting, phones check in and vote through three web servers, some also as proxies. The
    leader and a web server are killed during the vote.

    Example: quorate demo --live

    Example: quorate demo --meeting --phones 1000

    Example: quorate demo --voters 1000

    Example: quorate demo --sealed
    """
    screen = Screen(sys.stderr if as_json else sys.stdout)
    run_seed = secrets.randbelow(2**32) if seed is None else seed
    if live and (sealed or meeting or phones or rehearse):
        raise typer.BadParameter("--live cannot be used with --sealed, --meeting or their options")
    if live:
        options = DemoOptions(voters or LIVE_VOTERS, seconds, run_seed)
        _live(screen, options, keep=keep, as_json=as_json)
        return
    if meeting and (voters or seconds or rehearse):
        raise typer.BadParameter("--meeting takes --phones, not --voters, --seconds or --rehearse")
    if meeting:
        _meeting(screen, phones or PHONES, run_seed, secret=sealed, keep=keep, as_json=as_json)
        return
    if phones:
        raise typer.BadParameter("--phones needs --meeting")
    if rehearse and (as_json or not sealed):
        raise typer.BadParameter("--rehearse needs --sealed, and cannot be used with --json")
    if rehearse:
        _rehearse(screen, keep=keep)
        return
    report: DemoReport | SealedReport
    if sealed:
        if seconds is not None:
            raise typer.BadParameter("--seconds is for the demo without --sealed")
        count = voters or SEALED_VOTERS
        held = run_in_temp_folder(
            lambda at: run_sealed(at, count, run_seed, screen), screen, keep=keep
        )
        report = event_loop.run(held)
    else:
        options = DemoOptions(voters or VOTERS, seconds, run_seed)
        report = event_loop.run(run_demo(options, screen, keep=keep))
    match report:
        case SealedReport() if as_json:
            console.print_json(sealed_report_json(report))
        case SealedReport():
            show_sealed(report, screen.console)
        case _ if as_json:
            console.print_json(document(report))
        case _:
            show(report, screen.console)
    if not report.passed:
        raise typer.Exit(QuorateError.exit_code)


def _live(screen: Screen, options: DemoOptions, *, keep: bool, as_json: bool) -> None:
    """Run the live demo, and print its report."""
    started: list[LiveDemo] = []

    async def view(demo: LiveDemo) -> None:
        if not live_view.has_screen(as_json=as_json):
            screen.show(f"keys: {'; '.join(_KEYS)}")
        await live_view.show(demo.watcher, lambda: _panel(demo), demo.press, as_json=as_json)

    async def play(folder: Path) -> DemoReport:
        started.append(LiveDemo(folder, options, screen, view))
        return await started[0].play()

    def leave() -> bool:
        return any(each.leave() for each in started)

    report = event_loop.run(run_in_temp_folder(play, screen, keep=keep, leave=leave))
    if as_json:
        console.print_text(f"{json.dumps({'event': 'report', **document(report)})}\n")
    else:
        show(report, screen.console)
    if not report.passed:
        raise typer.Exit(QuorateError.exit_code)


_KEYS = (
    "k kill the leader    1 2 3 kill that node, or bring it back",
    "p pause a node       r bring all back       q quit and check the count",
)
_PAUSE_KEYS = ("Pause which node?", "1 2 3 that node      p the leader           Esc none")
_BARS, _ASCII_BARS = "_▁▂▃▄▅▆▇", "_..::||#"


def _panel(demo: LiveDemo) -> live_view.Panel:
    bars = _BARS if console.escape_for_output(_BARS) == _BARS else _ASCII_BARS
    top = len(bars) - 1
    heights = (min(top, math.ceil(count * top / (2 * VOTERS_PER_S))) for count in demo.history)
    rate = demo.history[-1] if demo.history else 0
    return live_view.Panel(
        "Quorate live demo: three Raft nodes hold an election",
        keys=_PAUSE_KEYS if demo.is_pausing else _KEYS,
        facts=(
            f"voters: {demo.acknowledged} acknowledged, {demo.waiting} waiting",
            f"ballots a second: {rate:>2} {''.join(bars[height] for height in heights)}",
        ),
        notes={node.name: demo.fault(node.name) for node in demo.profile.nodes},
        starting=[name for name in demo.restarted if not demo.fault(name)],
    )


def _meeting(  # noqa: PLR0913  its options
    screen: Screen, phones: int, seed: int, *, secret: bool, keep: bool, as_json: bool
) -> None:
    """Run the meeting demo, and print its report."""
    held = run_in_temp_folder(
        lambda at: run_meeting(at, phones, seed, screen, is_secret=secret), screen, keep=keep
    )
    report = event_loop.run(held)
    if as_json:
        console.print_json(meeting_document(report))
    else:
        show_meeting(report, screen.console)
    if not report.passed:
        raise typer.Exit(QuorateError.exit_code)


def _rehearse(screen: Screen, *, keep: bool) -> None:
    """Run a cluster for practice until Ctrl-C."""
    try:
        event_loop.run(
            run_in_temp_folder(lambda folder: lay_out(folder, screen), screen, keep=keep)
        )
    except KeyboardInterrupt:
        screen.show("The rehearsal is over, and the cluster has stopped.")

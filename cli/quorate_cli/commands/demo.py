"""`quorate demo`: run the failover, live, sealed or meeting demo, and print its report."""

import json
import math
import secrets
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import JsonOption
from quorate_cli.output import console
from quorate_cli.output import live as live_view
from quorate_cli.output.demo import (
    Screen,
    print_meeting_report,
    print_report,
    print_sealed_report,
    sealed_report_json,
)
from quorate_client import QuorateError, event_loop
from quorate_client.validation import MAX_SECONDS
from quorate_operations.demo import DemoOptions, run_in_temp_folder
from quorate_operations.demo import demo as run_demo
from quorate_operations.demo.checker import DemoReport, document
from quorate_operations.demo.live import VOTERS_PER_S, LiveDemo
from quorate_operations.demo.meeting import MeetingReport, meeting_document, run_meeting
from quorate_operations.demo.rehearsal import rehearse as run_rehearsal
from quorate_operations.demo.sealed import SealedReport, run_sealed

VOTERS = 300
LIVE_VOTERS = 2000
SEALED_VOTERS = 60
PHONES = 200
MAX_PHONES = 2000
_SEED_LIMIT = 2**32

_KEYS = (
    "k kill the leader    1 2 3 kill that node, or bring it back",
    "p pause a node       r bring all back       q quit and check the count",
)
_PAUSE_KEYS = ("Pause which node?", "1 2 3 that node      p the leader           Esc none")
# The characters of a bar chart in one line, from lowest to highest.
_BARS = "_▁▂▃▄▅▆▇"
_ASCII_BARS = "_..::||#"


@dataclass(frozen=True, slots=True)
class _Run:
    """The options that all kinds of demo share."""

    screen: Screen
    seed: int
    keep: bool
    as_json: bool


def demo(  # noqa: PLR0913  one argument per option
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
    if live and (sealed or meeting or phones or rehearse):
        raise typer.BadParameter("--live cannot be used with --sealed, --meeting or their options")
    if meeting and (voters or seconds or rehearse):
        raise typer.BadParameter("--meeting takes --phones, not --voters, --seconds or --rehearse")
    if phones and not meeting:
        raise typer.BadParameter("--phones needs --meeting")
    if rehearse and (as_json or not sealed):
        raise typer.BadParameter("--rehearse needs --sealed, and cannot be used with --json")
    if sealed and not rehearse and seconds is not None:
        raise typer.BadParameter("--seconds is for the demo without --sealed")

    run = _Run(
        screen=Screen(sys.stderr if as_json else sys.stdout),
        seed=secrets.randbelow(_SEED_LIMIT) if seed is None else seed,
        keep=keep,
        as_json=as_json,
    )
    if live:
        _live_demo(run, voters or LIVE_VOTERS, seconds)
    elif meeting:
        _meeting_demo(run, phones or PHONES, is_secret=sealed)
    elif rehearse:
        _rehearse(run)
    elif sealed:
        _sealed_demo(run, voters or SEALED_VOTERS)
    else:
        _failover_demo(run, voters or VOTERS, seconds)


def _failover_demo(run: _Run, voters: int, seconds: float | None) -> None:
    options = DemoOptions(voters, seconds, run.seed)
    report = event_loop.run(run_demo(options, run.screen, keep=run.keep))
    if run.as_json:
        console.print_json(document(report))
    else:
        print_report(report, run.screen.console)
    _exit_unless(passed=report.passed)


def _sealed_demo(run: _Run, voters: int) -> None:
    async def play(folder: Path) -> SealedReport:
        return await run_sealed(folder, voters, run.seed, run.screen)

    report = event_loop.run(run_in_temp_folder(play, run.screen, keep=run.keep))
    if run.as_json:
        console.print_json(sealed_report_json(report))
    else:
        print_sealed_report(report, run.screen.console)
    _exit_unless(passed=report.passed)


def _meeting_demo(run: _Run, phones: int, *, is_secret: bool) -> None:
    async def play(folder: Path) -> MeetingReport:
        return await run_meeting(folder, phones, run.seed, run.screen, is_secret=is_secret)

    report = event_loop.run(run_in_temp_folder(play, run.screen, keep=run.keep))
    if run.as_json:
        console.print_json(meeting_document(report))
    else:
        print_meeting_report(report, run.screen.console)
    _exit_unless(passed=report.passed)


def _rehearse(run: _Run) -> None:
    """Run a cluster for practice until Ctrl-C."""
    rehearsal = run_in_temp_folder(
        lambda folder: run_rehearsal(folder, run.screen), run.screen, keep=run.keep
    )
    try:
        event_loop.run(rehearsal)
    except KeyboardInterrupt:
        run.screen.show("The rehearsal is over, and the cluster has stopped.")


def _live_demo(run: _Run, voters: int, seconds: float | None) -> None:
    options = DemoOptions(voters, seconds, run.seed)
    running_demo: LiveDemo | None = None

    async def view(demo: LiveDemo) -> None:
        if not live_view.has_screen(as_json=run.as_json):
            run.screen.show(f"keys: {'; '.join(_KEYS)}")
        await live_view.show(demo.watcher, lambda: _panel(demo), demo.press, as_json=run.as_json)

    async def play(folder: Path) -> DemoReport:
        nonlocal running_demo
        running_demo = LiveDemo(folder, options, run.screen, view)
        return await running_demo.play()

    def leave() -> bool:
        return running_demo is not None and running_demo.leave()

    report = event_loop.run(run_in_temp_folder(play, run.screen, keep=run.keep, leave=leave))
    if run.as_json:
        # One line, like the events before it.
        line = json.dumps({"event": "report", **document(report)})
        console.print_text(f"{line}\n")
    else:
        print_report(report, run.screen.console)
    _exit_unless(passed=report.passed)


def _panel(demo: LiveDemo) -> live_view.Panel:
    """Return the live demo's own parts of the screen."""
    rate = demo.history[-1] if demo.history else 0
    return live_view.Panel(
        "Quorate live demo: three Raft nodes hold an election",
        keys=_PAUSE_KEYS if demo.is_pausing else _KEYS,
        facts=(
            f"voters: {demo.acknowledged} acknowledged, {demo.waiting} waiting",
            f"ballots a second: {rate:>2} {_bar_chart(demo.history)}",
        ),
        notes={node.name: demo.fault(node.name) for node in demo.profile.nodes},
        starting=[name for name in demo.restarted if not demo.fault(name)],
    )


def _bar_chart(rates: Iterable[int]) -> str:
    """Draw one bar for each rate. The highest bar stands for twice the voters' usual rate."""
    has_block_characters = console.escape_for_output(_BARS) == _BARS
    bars = _BARS if has_block_characters else _ASCII_BARS
    highest = len(bars) - 1
    chart = ""
    for rate in rates:
        height = math.ceil(rate * highest / (2 * VOTERS_PER_S))
        chart += bars[min(height, highest)]
    return chart


def _exit_unless(*, passed: bool) -> None:
    if not passed:
        raise typer.Exit(QuorateError.exit_code)

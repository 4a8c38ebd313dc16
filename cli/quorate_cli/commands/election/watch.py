"""`quorate election watch`: an election's live turnout and countdown.

The countdown follows the cluster's clock, which comes with each update. Between updates it advances
by the local monotonic clock.
"""

import json
import sys
import time
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta

from rich.live import Live
from rich.text import Text

from quorate_cli import streams
from quorate_cli.commands.election.show import OfficerOption
from quorate_cli.options.common import (
    NameArgument,
    Settings,
    with_settings,
)
from quorate_cli.options.prompts import ReaderOption, VoterKeyOption, read_as_voter
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.elections import (
    format_duration,
    format_turnout,
    state_of,
    turnout_json,
)
from quorate_cli.output.times import format_iso, format_time
from quorate_cli.output.tolerant_console import TolerantConsole
from quorate_client import ElectionState
from quorate_counting.display import visible
from quorate_office.votes.vote import RUNNING
from quorate_proto.v1.election_pb2 import WatchElectionResponse

_BAR_COLUMNS = 40


class ElectionView:
    """The latest update of an election, with a running countdown."""

    def __init__(self, update: WatchElectionResponse, unit: str = "") -> None:
        self.election = update.election
        self._unit = unit
        self._cluster_time = update.cluster_time.ToDatetime(UTC)
        self._received_at = time.monotonic()

    def as_json(self) -> dict[str, object]:
        """Return the update as JSON data."""
        return {
            "election": self.election.name,
            "state": state_of(self.election),
            "cluster_time": format_iso(self._cluster_time),
            "end_time": format_iso(self.election.end_time.ToDatetime(UTC)),
            "turnout": turnout_json(self.election),
            "annulled_because": self.election.annulled_because,
            **({"held": True} if self.election.held else {}),
        }

    def line(self) -> str:
        """Return the update in one line, for a log."""
        timestamp = format_iso(self._cluster_time.replace(microsecond=0))
        return ", ".join([f"{timestamp} {state_of(self.election)}", *self._details()])

    def lines(self) -> Sequence[str]:
        """Return the update for a terminal, with a bar for the turnout."""
        election = self.election
        turnout = election.turnout
        lines = [f"{election.title or election.name}: {state_of(election)}", *self._details()]
        if turnout.eligible:
            filled = min(turnout.voted * _BAR_COLUMNS // turnout.eligible, _BAR_COLUMNS)
            lines.append(("#" * filled).ljust(_BAR_COLUMNS, "."))
        return lines

    def _details(self) -> list[str]:
        election = self.election
        if election.annulled_because:
            return [f"reason: {election.annulled_because}"]
        details = list[str]()
        if election.HasField("turnout"):
            weighted = election.turnout.eligible_weight > 0
            turnout = format_turnout(election.turnout, weighted=weighted, unit=self._unit)
            details.append(f"{turnout} have voted")
        if election.held:
            details.append("held after a restore; see `quorate election restored`")
        if election.paper.awaited:
            deadline = format_time(election.paper.deadline.ToDatetime(UTC))
            details.append(f"waits for paper ballots until {deadline}")
        if election.state == ElectionState.OPEN:
            details.append(f"ends {self._countdown(election.end_time.ToDatetime(UTC))}")
        elif election.state == ElectionState.ANNOUNCED:
            details.append(f"opens {self._countdown(election.open_time.ToDatetime(UTC))}")
        return details

    def _countdown(self, event: datetime) -> str:
        now = self._cluster_time + timedelta(seconds=time.monotonic() - self._received_at)
        return f"in {format_duration((event - now).total_seconds())}, at {format_time(event)}"


class WatchScreen:
    """Shows successive updates. `redrawn` says that they replace each other on a terminal."""

    def __init__(self, console: TolerantConsole, *, redrawn: bool) -> None:
        self._console = console
        self._redrawn = redrawn
        self._last: ElectionView | None = None

    def show(self, view: ElectionView) -> None:
        """Show a new update."""
        changed = self._last is None or self._last.election != view.election
        self._last = view
        if changed and not self._redrawn:
            self._console.print_line(view.line())

    def render(self) -> Text:
        """Return what the terminal shows at this moment."""
        lines = () if self._last is None else self._last.lines()
        return Text("\n".join(map(visible, lines)))


@contextmanager
def watch_screen() -> Generator[WatchScreen]:
    """Open a screen: a terminal is redrawn every second, anything else gets lines."""
    console = TolerantConsole(sys.stdout)
    redrawn = console.is_terminal and not console.is_dumb_terminal
    screen = WatchScreen(console, redrawn=redrawn)
    if not redrawn:
        yield screen
        return
    with Live(
        console=console,
        get_renderable=screen.render,
        refresh_per_second=2,
        redirect_stdout=False,
        redirect_stderr=False,
    ):
        yield screen


@with_settings
def watch(
    settings: Settings,
    name: NameArgument,
    *,
    officer: OfficerOption = False,
    voter: ReaderOption = None,
    key: VoterKeyOption = None,
) -> None:
    """Show live turnout and time left until an election closes.

    Continues if a node fails. In a terminal the display updates in place. Otherwise each change
    prints one line, which is JSON with --json.

    Example: quorate election watch lunch
    """
    read_as_voter(settings, voter, key)
    annulled = False
    unit = None
    with settings.client() as client, watch_screen() as screen:
        for update in client.watch_election(name, as_officer=officer):
            if unit is None and update.election.turnout.eligible_weight and not settings.json:
                unit = client.get_election_details(name, as_officer=officer).definition.weight_unit
            view = ElectionView(update, unit or "")
            if settings.json:
                console.print_text(json.dumps(view.as_json()) + "\n")
            else:
                screen.show(view)
            annulled = bool(update.election.annulled_because)
            if update.election.state not in RUNNING:
                break
            if streams.is_reader_gone(sys.stdout):  # `| head`
                return
    if not (settings.json or annulled):
        words = ["election", "result", *with_names(["--wait", *settings.flags()], name)]
        console.print_note(f"the result: {command_line('quorate', *words)}")

"""The live view of a cluster: a screen in a terminal, and elsewhere a line for each event."""

import asyncio
import json
import os
import select
import sys
from collections.abc import Callable, Collection, Generator, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import NamedTuple

from rich.cells import cell_len, set_cell_size
from rich.console import Group
from rich.control import Control
from rich.text import Text

from quorate_cli import streams
from quorate_cli.output import console
from quorate_cli.output.console import escape_for_output, format_table
from quorate_cli.output.elections import format_turnout, turnout_json
from quorate_cli.output.times import format_iso
from quorate_cli.output.tolerant_console import TolerantConsole
from quorate_client import NodeCondition
from quorate_operations.watch import (
    Event,
    Snapshot,
    Watcher,
    describe_role,
    has_officer_details,
    role_name,
)
from quorate_proto.v1.cluster_pb2 import NodeStatus

TICK_S = 0.1
QUIT = "q"
_COLUMNS = ("node", "role", "ready", "term", "applied", "lag", "note")
_NUMBER_COLUMNS = ("term", "applied", "lag")
_NAME_WIDTH = 30  # of an election, so that its turnout fits
_MAX_TITLE_LINE_WIDTH = 80
_CLOCK_WIDTH = 10  # the time of day, with a space on each side
_STDIN = 0
_ESCAPE = "\x1b"
# Positions in the list that `termios.tcgetattr` returns.
_LOCAL_FLAGS = 3
_CONTROL_CHARACTERS = 6
_STYLES = {  # by an event's kind, or the cluster's state
    "serving": "green",
    "waiting": "yellow",
    "no_majority": "red",
    "down": "red",
    "cut_off": "red",
    "leads": "cyan",
    "action": "bold",
}


@dataclass(frozen=True, slots=True)
class Panel:
    """The parts of the screen that a command adds to the cluster's state."""

    title: str
    keys: Sequence[str] = ()
    """The lines at the bottom that explain the keys."""
    facts: Sequence[str] = ()
    """Further lines below the turnout."""
    notes: Mapping[str, str] = field(default_factory=dict[str, str])
    """The text beside a node, by the node's name."""
    starting: Collection[str] = ()
    """The nodes that the command has started. These are not shown as down while they are silent."""


class _Line(NamedTuple):
    """A line of the screen, with its style in rich's notation."""

    text: str = ""
    style: str = ""


def render(watcher: Watcher, panel: Panel, now: datetime, width: int, height: int) -> list[Text]:
    """Return the screen's lines. The newest events fill the rows that are left."""
    title_width = max(0, min(width, _MAX_TITLE_LINE_WIDTH) - _CLOCK_WIDTH)
    title = _Line(f"{panel.title:<{title_width}} {_time_of_day(now)}", "bold")
    top = [title, *_state_lines(watcher, panel)]
    bottom = []
    if panel.keys:
        bottom = [_Line(text, "bold") for text in ("", *panel.keys)]

    free_rows = max(0, height - len(top) - len(bottom))
    middle = _event_lines(watcher, free_rows)
    if bottom:
        middle += [_Line()] * (free_rows - len(middle))

    lines = []
    for line in (*top, *middle, *bottom):
        text = Text(escape_for_output(line.text), line.style)
        text.truncate(width, overflow="crop")
        lines.append(text)
    return lines[:height]


def _time_of_day(time: datetime) -> str:
    return f"{time.astimezone():%H:%M:%S}"


def _state_lines(watcher: Watcher, panel: Panel) -> Iterator[_Line]:
    """Yield the cluster's summary, the table of nodes, the turnout and the panel's facts."""
    snapshot = watcher.snapshot
    if snapshot is None:
        yield _Line("asking the nodes")
        return
    yield _Line(snapshot.summary, f"bold {_STYLES[snapshot.state]}")
    yield _Line()
    yield from _node_lines(snapshot, panel)
    yield _Line()
    for text in (*_turnout_lines(watcher, snapshot), *panel.facts):
        yield _Line(text)
    yield _Line()


def _event_lines(watcher: Watcher, limit: int) -> list[_Line]:
    """Return the newest `limit` events, oldest first."""
    lines = [
        _Line(f"{_time_of_day(event.time)}  {event.text}", _STYLES.get(event.kind, ""))
        for event in watcher.events
    ]
    first = max(0, len(lines) - limit)
    return lines[first:]


def _node_lines(snapshot: Snapshot, panel: Panel) -> Iterator[_Line]:
    # The wide heading keeps the columns still while roles change.
    rows = [["NODE", "ROLE".ljust(len("candidate")), "READY", "TERM", "APPLIED", "LAG", ""]]
    styles = ["dim"]
    for node in snapshot.nodes:
        rows.append(_node_row(snapshot, node, panel))
        styles.append(_node_style(snapshot, node, panel))
    table = format_table(_COLUMNS, rows, numbers=_NUMBER_COLUMNS, header=False)
    for text, style in zip(table, styles, strict=True):
        yield _Line(text, style)
    if snapshot.answering and not any(map(has_officer_details, snapshot.nodes)):
        yield _Line("only officers see terms, indices and lag", "dim")


def _node_row(snapshot: Snapshot, node: NodeStatus, panel: Panel) -> list[str]:
    condition = snapshot.condition(node)
    if condition is NodeCondition.DOWN and node.name in panel.starting:
        condition = NodeCondition.STARTING
    row = [node.name, describe_role(node, condition), "yes" if node.ready else "no"]
    facts = _node_json(snapshot, node)
    for name in ("term", "applied_index", "lag"):
        number = facts[name]
        row.append("-" if number is None else str(number))
    row.append(panel.notes.get(node.name) or node.not_ready_reason)
    return row


def _node_style(snapshot: Snapshot, node: NodeStatus, panel: Panel) -> str:
    if not node.reachable and node.name not in panel.starting:
        return "red"
    if node == snapshot.leader:
        return "cyan"
    return "" if node.ready else "yellow"


def _turnout_lines(watcher: Watcher, snapshot: Snapshot) -> Iterator[str]:
    if watcher.open_elections is None:
        yield "turnout: not known yet"
        return
    stale_note = "" if snapshot.has_majority else ", as last seen"
    if not watcher.open_elections:
        yield f"no open election{stale_note}"
    for election in watcher.elections:
        name = escape_for_output(election.name)
        if cell_len(name) > _NAME_WIDTH:
            name = f"{set_cell_size(name, _NAME_WIDTH - len('...'))}..."
        turnout = "for officers only"
        if election.HasField("turnout"):
            turnout = format_turnout(election.turnout)
        yield f"turnout of {name}: {turnout}{stale_note}"
    unlisted = watcher.open_elections - len(watcher.elections)
    if unlisted > 0:
        yield f"and {unlisted} more: see `quorate election list`"


def _node_json(snapshot: Snapshot, node: NodeStatus) -> dict[str, object]:
    has_details = node.reachable and has_officer_details(node)
    return {
        "name": node.name,
        "reachable": node.reachable,
        "condition": snapshot.condition(node),
        "role": role_name(node) if node.reachable else None,
        "ready": node.ready,
        "term": node.term if has_details else None,
        "applied_index": node.applied_index if has_details else None,
        "lag": snapshot.lag(node) if has_details else None,
    }


def event_line(watcher: Watcher, event: Event, *, as_json: bool) -> str:
    """Return an event as one line. JSON also has the cluster's state at that time."""
    if not as_json:
        return escape_for_output(f"{format_iso(event.time.replace(microsecond=0))} {event.text}")
    snapshot = watcher.snapshot or Snapshot(())
    document = {
        "time": format_iso(event.time),
        "event": event.kind,
        "node": event.node or None,
        "message": event.text,
        "state": snapshot.state,
        "leader": None if snapshot.leader is None else snapshot.leader.name,
        "nodes": [_node_json(snapshot, node) for node in snapshot.nodes],
        "turnout": {election.name: turnout_json(election) for election in watcher.elections},
    }
    return json.dumps(document)


def has_screen(*, as_json: bool) -> bool:
    """Return whether the view is a screen, and not a list of events."""
    return not as_json and sys.stdout.isatty() and not TolerantConsole(sys.stdout).is_dumb_terminal


async def show(
    watcher: Watcher,
    panel: Callable[[], Panel],
    press: Callable[[str], None] | None = None,
    *,
    as_json: bool,
) -> None:
    """Show the view until `q` is pressed, or its reader is gone. Other keys go to `press`."""
    output = TolerantConsole(sys.stdout)
    is_screen = has_screen(as_json=as_json)
    unprinted: list[str] = []

    def queue_line(event: Event) -> None:
        unprinted.append(f"{event_line(watcher, event, as_json=as_json)}\n")

    if not is_screen:
        watcher.on_event = queue_line
    with ExitStack() as stack:
        read_key = stack.enter_context(_keyboard()) if is_screen or press else _no_key
        screen = stack.enter_context(output.screen()) if is_screen else None
        lines_on_screen: list[Text] = []
        while not streams.is_reader_gone(sys.stdout) and not streams.is_discarded(sys.stdout):
            key = read_key()
            if key == QUIT:
                return
            if key and press:
                press(key)
            if screen:
                lines = render(watcher, panel(), datetime.now(UTC), output.width, output.height)
                if lines != lines_on_screen:
                    with output:  # rich buffers both steps into one write
                        output.control(Control.home())
                        screen.update(Group(*lines))
                lines_on_screen = lines
            while unprinted:
                console.print_text(unprinted.pop(0))
            await asyncio.sleep(TICK_S)


@contextmanager
def _keyboard() -> Generator[Callable[[], str]]:
    """Yield a function that returns the next key of standard input, or "". It never waits."""
    if sys.platform == "win32":  # no keys are read there: the user leaves with Ctrl-C
        yield _no_key
        return
    import termios  # noqa: PLC0415 - Windows has none

    if not os.isatty(_STDIN):
        yield _read_key
        return
    try:
        is_foreground = os.tcgetpgrp(_STDIN) == os.getpgrp()
    except OSError:  # it is not the controlling terminal, so there are no jobs
        is_foreground = True
    if not is_foreground:  # a background job that touches the terminal is stopped
        yield _no_key
        return

    former_mode = termios.tcgetattr(_STDIN)
    mode = termios.tcgetattr(_STDIN)
    # Deliver each key at once, without Enter and without echo.
    mode[_LOCAL_FLAGS] &= ~(termios.ICANON | termios.ECHO)
    characters = mode[_CONTROL_CHARACTERS]
    characters[termios.VMIN] = 1
    characters[termios.VTIME] = 0
    # Turn off Ctrl-Z and Ctrl-\, which would skip restoring the screen and stopping the nodes.
    for key in (termios.VSUSP, termios.VQUIT):
        characters[key] = os.fpathconf(_STDIN, "PC_VDISABLE")
    termios.tcsetattr(_STDIN, termios.TCSANOW, mode)
    try:
        yield _read_key
    finally:
        with suppress(termios.error):
            termios.tcsetattr(_STDIN, termios.TCSAFLUSH, former_mode)


def _no_key() -> str:
    return ""


def _read_key() -> str:
    key = _read_byte()
    if key == _ESCAPE and _read_byte() in ("[", "O"):
        # Skip the rest of a function key's sequence, whose digits would be taken for nodes.
        while "0" <= _read_byte() <= ";":
            pass
    return key.lower()


def _read_byte() -> str:
    """Return the next byte of standard input, or "" if none is waiting."""
    with suppress(OSError):  # the terminal is gone
        readable, _, _ = select.select([_STDIN], [], [], 0)
        if readable:
            return os.read(_STDIN, 1).decode("ascii", "ignore")
    return ""

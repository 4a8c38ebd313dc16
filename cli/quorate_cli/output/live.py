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

from rich.cells import cell_len, set_cell_size
from rich.console import Group
from rich.control import Control
from rich.text import Text

from quorate_cli import streams
from quorate_cli.output import console
from quorate_cli.output.console import TolerantConsole, escape_for_output, format_table
from quorate_cli.output.elections import format_turnout, turnout_json
from quorate_cli.output.times import format_iso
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
_NUMBERS = ("term", "applied", "lag")
_NAME_WIDTH = 30  # of an election, so that its turnout fits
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
    """A command's own parts of the screen. `notes` stand beside the nodes that they name.

    `starting` names nodes that the command has started: one of them that is silent is not down.
    """

    title: str
    keys: Sequence[str] = ()
    facts: Sequence[str] = ()
    notes: Mapping[str, str] = field(default_factory=dict[str, str])
    starting: Collection[str] = ()


def render(watcher: Watcher, panel: Panel, now: datetime, width: int, height: int) -> list[Text]:
    """Return the screen's lines. The newest events fill the rows that are left."""
    snapshot = watcher.snapshot
    top = [(f"{panel.title:<{max(0, min(width, 80) - 10)}} {_clock(now)}", "bold")]
    if snapshot is None:
        top.append(("asking the nodes", ""))
    else:
        top += [(snapshot.summary, f"bold {_STYLES[snapshot.state]}"), ("", "")]
        top += [*_node_lines(snapshot, panel), ("", "")]
        top += [(line, "") for line in (*_turnout_lines(watcher, snapshot), *panel.facts, "")]
    keys = [(line, "bold") for line in ("", *panel.keys) if panel.keys]
    room = max(0, height - len(top) - len(keys))
    events = [(f"{_clock(e.time)}  {e.text}", _STYLES.get(e.kind, "")) for e in watcher.events]
    events = events[max(0, len(events) - room) :]
    gap = [("", "")] * (room - len(events) if keys else 0)
    lines = [Text(escape_for_output(text), style) for text, style in (*top, *events, *gap, *keys)]
    for line in lines:
        line.truncate(width, overflow="crop")
    return lines[:height]


def _clock(at: datetime) -> str:
    return f"{at.astimezone():%H:%M:%S}"


def _node_lines(snapshot: Snapshot, panel: Panel) -> Iterator[tuple[str, str]]:
    rows = [["NODE", "ROLE".ljust(len("candidate")), "READY", "TERM", "APPLIED", "LAG", ""]]
    styles = ["dim"]
    for node in snapshot.nodes:
        facts = _node_json(snapshot, node)
        numbers = [facts[name] for name in ("term", "applied_index", "lag")]
        condition = snapshot.condition(node)
        if condition is NodeCondition.DOWN and node.name in panel.starting:
            condition = NodeCondition.STARTING
        row = [node.name, describe_role(node, condition)]
        row += ["yes" if node.ready else "no", *("-" if n is None else str(n) for n in numbers)]
        rows.append([*row, panel.notes.get(node.name) or node.not_ready_reason])
        style = "cyan" if node == snapshot.leader else "" if node.ready else "yellow"
        styles.append(style if node.reachable or node.name in panel.starting else "red")
    columns = ("node", "role", "ready", *_NUMBERS, "note")
    yield from zip(format_table(columns, rows, numbers=_NUMBERS, header=False), styles, strict=True)
    if snapshot.answering and not any(map(has_officer_details, snapshot.nodes)):
        yield "only officers see terms, indices and lag", "dim"


def _turnout_lines(watcher: Watcher, snapshot: Snapshot) -> Iterator[str]:
    if watcher.open_elections is None:
        yield "turnout: not known yet"
        return
    stale = "" if snapshot.has_majority else ", as last seen"
    if not watcher.open_elections:
        yield f"no open election{stale}"
    for each in watcher.elections:
        name = escape_for_output(each.name)
        if cell_len(name) > _NAME_WIDTH:
            name = f"{set_cell_size(name, _NAME_WIDTH - 3)}..."
        shown = format_turnout(each.turnout) if each.HasField("turnout") else "for officers only"
        yield f"turnout of {name}: {shown}{stale}"
    if (more := watcher.open_elections - len(watcher.elections)) > 0:
        yield f"and {more} more: see `quorate election list`"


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
    now = watcher.snapshot or Snapshot(())
    document = {
        "time": format_iso(event.time),
        "event": event.kind,
        "node": event.node or None,
        "message": event.text,
        "state": now.state,
        "leader": now.leader and now.leader.name,
        "nodes": [_node_json(now, node) for node in now.nodes],
        "turnout": {each.name: turnout_json(each) for each in watcher.elections},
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
    out = TolerantConsole(sys.stdout)
    is_screen = has_screen(as_json=as_json)
    unprinted: list[str] = []
    if not is_screen:
        watcher.on_event = lambda e: unprinted.append(
            f"{event_line(watcher, e, as_json=as_json)}\n"
        )
    with ExitStack() as stack:
        read = stack.enter_context(_keyboard()) if is_screen or press else str
        screen = stack.enter_context(out.screen()) if is_screen else None
        shown: list[Text] = []
        while not streams.is_reader_gone(sys.stdout) and not streams.is_discarded(sys.stdout):
            if (key := read()) == QUIT:
                return
            if key and press:
                press(key)
            if screen:
                lines = render(watcher, panel(), datetime.now(UTC), out.width, out.height)
                if lines != shown:
                    with out:  # one write
                        out.control(Control.home())
                        screen.update(Group(*lines))
                shown = lines
            while unprinted:
                console.print_text(unprinted.pop(0))
            await asyncio.sleep(TICK_S)


@contextmanager
def _keyboard() -> Generator[Callable[[], str]]:
    """Yield a function that returns the next key of standard input, or "". It never waits."""
    if sys.platform == "win32":  # Ctrl-C leaves
        yield str
        return
    import termios  # noqa: PLC0415 - Windows has none

    if not os.isatty(0):
        yield _read_key
        return
    try:
        is_ours = os.tcgetpgrp(0) == os.getpgrp()  # a background job would be stopped
    except OSError:  # it is not the controlling terminal, so there are no jobs
        is_ours = True
    if not is_ours:
        yield str
        return
    before = termios.tcgetattr(0)
    mode = termios.tcgetattr(0)
    mode[3] &= ~(termios.ICANON | termios.ECHO)
    mode[6][termios.VMIN], mode[6][termios.VTIME] = 1, 0
    for key in (termios.VSUSP, termios.VQUIT):  # they would leave the screen, and nodes, behind
        mode[6][key] = os.fpathconf(0, "PC_VDISABLE")
    termios.tcsetattr(0, termios.TCSANOW, mode)
    try:
        yield _read_key
    finally:
        with suppress(termios.error):
            termios.tcsetattr(0, termios.TCSAFLUSH, before)


def _read_key() -> str:
    key = _read_byte()
    if key == "\x1b" and _read_byte() in ("[", "O"):  # a function key, whose digits name no node
        while "0" <= _read_byte() <= ";":
            pass
    return key.lower()


def _read_byte() -> str:
    with suppress(OSError):  # the terminal is gone
        if select.select([0], [], [], 0)[0]:
            return os.read(0, 1).decode("ascii", "ignore")
    return ""

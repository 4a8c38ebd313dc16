"""Prints the events of the supervisor, which runs the nodes for `quorate up` and `start`."""

import json
import os
import sys
from dataclasses import asdict
from datetime import UTC, datetime
from pathlib import Path

from rich.table import Table
from rich.text import Text

from quorate_cli.output.times import event_timestamp, with_event_time
from quorate_cli.output.tolerant_console import TolerantConsole
from quorate_counting.display import visible
from quorate_operations.supervisor.events import Event, NodeRow, Opened, Ready


class EventPrinter:
    """A callback that prints each event on standard output, as text or as one line of JSON.

    Text has the time of day in a terminal, and a full timestamp if standard output is the file
    `log`. Scripts get the plain lines.
    """

    def __init__(self, *, as_json: bool, log: Path | None = None) -> None:
        self._as_json = as_json
        self._is_terminal = sys.stdout.isatty()
        self._is_log = log is not None and _is_standard_output(log)
        self._console = TolerantConsole(sys.stdout)

    def __call__(self, event: Event) -> None:
        """Print `event`."""
        if self._as_json:
            self._console.write_raw(to_json(event))
            return
        self._console.print_line(self._timed(event.line), event.style)
        if isinstance(event, Ready):
            self._console.show(_node_table(event))

    def _timed(self, line: str) -> str:
        now = datetime.now(UTC)
        if self._is_log:
            return f"{event_timestamp(now)} {line}"
        return with_event_time(line, now) if self._is_terminal else line


def _is_standard_output(file: Path) -> bool:
    try:
        return os.path.samestat(os.fstat(sys.stdout.fileno()), file.stat())
    except OSError:
        return False


def to_json(event: Event | Opened) -> str:
    """Return an event as one line of JSON, with its kind in `event` and the present `time`."""
    kind = type(event).__name__.lower()
    return json.dumps({"event": kind, **asdict(event), "time": event_timestamp(datetime.now(UTC))})


def _node_table(event: Ready) -> Table:
    table = Table(box=None, pad_edge=False, header_style="dim")
    for title in ("node", "voters", "officers", "role", "state"):
        table.add_column(title)
    for node in event.nodes:
        cells = (
            node.name,
            node.endpoint,
            node.officer_endpoint or "as voters",
            node.role if node.running else "-",
            _node_state(node),
        )
        table.add_row(*(Text(visible(cell)) for cell in cells))
    return table


def _node_state(node: NodeRow) -> str:
    if not node.running:
        return "down"
    return "ready" if node.ready else "not ready yet"

"""`quorate vote --node`, and the note on which nodes answered."""

import sys
from collections.abc import Generator, Mapping
from contextlib import contextmanager, suppress

import typer

from quorate_cli.options.common import Settings
from quorate_cli.output import console
from quorate_cli.output.outcomes import Rejected
from quorate_client import LocalError, NotDone, Unknown
from quorate_client.transport.trace import Trace, tracing


@contextmanager
def showing_failover(settings: Settings, first: str | None) -> Generator[None]:
    """Ask the node `first` before the others. In a terminal, say afterwards how each one did."""
    trace = Trace()
    if first is not None:
        names = _names(settings)
        trace.first = tuple(at for at, name in names.items() if first in {at, name})
        if not trace.first:
            known = ", ".join(dict.fromkeys(names.values()))
            message = f"there is no node {first!r}; there are {known}"
            raise typer.BadParameter(message, param_hint="--node")
    try:
        with tracing(trace):
            yield
    except (Rejected, NotDone, Unknown):
        _show(settings, trace)
        raise
    _show(settings, trace)


def _names(settings: Settings) -> Mapping[str, str]:
    """Return the nodes' names by endpoint. With --endpoints, each is its own name."""
    nodes = settings.profile().nodes
    return {at: node.name for node in nodes for at in (node.client, node.officer) if at}


def _show(settings: Settings, trace: Trace) -> None:
    if settings.json or not sys.stderr.isatty():
        return
    with suppress(LocalError):  # the ballot's outcome matters more
        names = _names(settings)
        answered = sorted(names.get(at, at) for at in trace.answered)
        failed = {names.get(at, at): reason for at, reason in trace.failed.items()}
        lines = [
            f"gave up on {name}: {why}" for name, why in failed.items() if name not in answered
        ]
        console.print_note(*lines, *([f"answered by {', '.join(answered)}"] if answered else []))

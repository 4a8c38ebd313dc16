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
    """Ask the node `first` before the others. In a terminal, report afterwards which answered."""
    trace = Trace()
    if first is not None:
        trace.first = _endpoints_of(settings, first)
    try:
        with tracing(trace):
            yield
    except (Rejected, NotDone, Unknown):
        _print_trace(settings, trace)
        raise
    _print_trace(settings, trace)


def _endpoints_of(settings: Settings, node: str) -> tuple[str, ...]:
    """Return the endpoints that `--node` selects: all of a named node, or the one that it is."""
    names = _names_by_endpoint(settings)
    endpoints = tuple(endpoint for endpoint, name in names.items() if node in {endpoint, name})
    if not endpoints:
        node_names = ", ".join(dict.fromkeys(names.values()))
        message = f"there is no node {node!r}; there are {node_names}"
        raise typer.BadParameter(message, param_hint="--node")
    return endpoints


def _names_by_endpoint(settings: Settings) -> Mapping[str, str]:
    """Return the nodes' names by endpoint. With --endpoints, each is its own name."""
    names = {}
    for node in settings.profile().nodes:
        for endpoint in (node.client, node.officer):
            if endpoint:
                names[endpoint] = node.name
    return names


def _print_trace(settings: Settings, trace: Trace) -> None:
    if settings.json or not sys.stderr.isatty():
        return
    with suppress(LocalError):  # this note must not hide the ballot's outcome
        names = _names_by_endpoint(settings)
        answered = sorted(names.get(endpoint, endpoint) for endpoint in trace.answered)
        failures = {
            names.get(endpoint, endpoint): reason for endpoint, reason in trace.failed.items()
        }
        for name, reason in failures.items():
            if name not in answered:
                console.print_note(f"gave up on {name}: {reason}")
        if answered:
            console.print_note(f"answered by {', '.join(answered)}")

"""Tables fit 80 columns, and a long name shifts only its own row."""

from collections.abc import Callable

import pytest

from quorate_cli.output.console import MAX_PADDING, format_table
from quorate_client import Client
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role
from support.fakes.views import report_everywhere
from support.processes.terminal import AS_ALICE, Terminal

COLUMNS = 80


def test_very_wide_cell_shifts_only_its_own_row() -> None:
    long = "x" * 300
    assert format_table(("name", "n"), [("a", "1"), (long, "2"), ("票", "13")], numbers=("n",)) == [
        "NAME   N",
        "a      1",
        f"{long}   2",
        "票    13",
    ]


def test_the_lists_fit_a_terminal(terminal: Terminal, live_in: Callable[[str], None]) -> None:
    live_in("JST-9")
    name = "n" * MAX_PADDING
    create = ("election", "create", name, "--group", "g", "--choice", "a", "--choice", "b")
    terminal.ask(*create, "--end", "2030-01-31T20:00:00Z", *AS_ALICE)
    terminal.ask("voter", "register", name, "--group", name, "--key", "alice.pem.pub")
    for words in (("election", "list"), ("voter", "list"), ("election", "show", name)):
        out, _ = terminal.ask(*words)
        assert max(map(len, out.splitlines())) <= COLUMNS


def test_the_status_fits_a_terminal_and_says_below_it_why_a_node_is_not_ready(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    reason = "it has not compared its clock with the other members' yet"
    nodes = [
        NodeStatus(
            name=f"n{number}",
            client_endpoint=f"127.0.0.1:1740{number}",
            reachable=number < 3,
            role=Role.ROLE_FOLLOWER,
            not_ready_reason=reason,
            digest=bytes(32),
            term=1234,
            commit_index=123456,
            applied_index=123456,
        )
        for number in (1, 2, 3)
    ]

    def cluster_status(_client: Client, *, include_digest: bool) -> GetClusterStatusResponse:
        return GetClusterStatusResponse(nodes=nodes if include_digest else [])

    monkeypatch.setattr(Client, "cluster_status", cluster_status)
    report_everywhere(terminal.cluster, nodes)
    out, _ = terminal.ask("status", "--digest", exit_code=4)
    lines = out.splitlines()
    assert f"n1 is not ready: {reason}" in lines
    assert max(map(len, lines)) <= COLUMNS
    assert lines == [line.rstrip() for line in lines]


def test_the_status_hides_officers_fields_from_others(terminal: Terminal) -> None:
    out, _ = terminal.ask("status")
    assert out.splitlines()[0].split() == ["NODE", "ADDRESS", "ROLE", "READY"]

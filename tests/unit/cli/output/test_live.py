"""The live view's screen and lines."""

import json
from datetime import UTC, datetime

import pytest
from google.protobuf.duration_pb2 import Duration

from quorate_cli.main import main
from quorate_cli.output import live
from quorate_cli.output.live import Panel, event_line, render
from quorate_client import Profile
from quorate_operations.watch import Snapshot, Watcher
from quorate_proto.v1.cluster_pb2 import NodeStatus, Role
from quorate_proto.v1.election_pb2 import Election, Turnout

NOW = datetime(2030, 1, 31, 20, 0, tzinfo=UTC)


def watching(nodes: int = 3, down: int = 1, *, is_officer: bool = True) -> Watcher:
    statuses = [NodeStatus(name=f"n{number + 1}") for number in range(nodes)]
    for number, node in enumerate(statuses[down:]):
        node.reachable = node.ready = True
        node.role = Role.ROLE_FOLLOWER if number else Role.ROLE_LEADER
        if is_officer:
            node.clock_offset.CopyFrom(Duration())
            node.term, node.applied_index = 2, 900 - 7 * number
            node.commit_index = node.applied_index
    watcher = Watcher(Profile((), lab=True))
    watcher.snapshot = Snapshot(statuses)
    turnout = Turnout(voted=30, eligible=120) if is_officer else None
    watcher.elections, watcher.open_elections = [Election(name="board", turnout=turnout)], 1
    return watcher


def screen(watcher: Watcher, width: int = 80, height: int = 24) -> list[str]:
    panel = Panel("title", keys=["q quit"], notes={"n1": "killed"})
    return [line.plain for line in render(watcher, panel, NOW, width, height)]


def test_an_officer_sees_role_term_index_lag_and_turnout():
    lines = [" ".join(line.split()) for line in screen(watching())]
    assert lines[3:9] == [
        "NODE ROLE READY TERM APPLIED LAG",
        "n1 no answer no - - - killed",
        "n2 leader yes 2 900 0",
        "n3 follower yes 2 893 7",
        "",
        "turnout of board: 30 of 120 (25 %)",
    ]


def test_view_tells_non_officers_which_fields_are_hidden():
    lines = screen(watching(is_officer=False))
    assert lines[5].split() == ["n2", "leader", "yes", "-", "-", "-"]
    assert "only officers see terms, indices and lag" in lines
    assert "turnout of board: for officers only" in lines


def test_view_without_a_majority_says_so_and_marks_the_turnout_as_old():
    lines = screen(watching(down=2))
    assert lines[1] == "no majority: 1 of 3 nodes answering, so voting has stopped"
    assert "turnout of board: 30 of 120 (25 %), as last seen" in lines


def test_seven_nodes_and_long_names_fit_with_the_newest_event_and_the_keys():
    watcher = watching(7)
    watcher.elections *= 3
    watcher.elections[0].name, watcher.open_elections = "選\x1b[2J\n" * 40, 9
    for number in range(50):
        watcher.note("notice", f"event {number} {'x' * 100}")
    lines = render(watcher, Panel("title", keys=["q quit"]), NOW, 80, 24)
    assert (len(lines), max(line.cell_len for line in lines)) == (24, 80)
    assert all(line.plain.isprintable() for line in lines)
    assert "event 49" in lines[-3].plain
    assert lines[-1].plain == "q quit"
    assert sum("30 of 120" in line.plain for line in lines) == 3


def test_tiny_terminal_shows_the_top_of_the_view():
    assert [len(line) for line in screen(watching(), 20, 2)] == [19, 20]


def test_an_event_is_one_line_of_text_or_json():
    watcher = watching()
    watcher.note("down", "n1 stopped answering", "n1")
    [event] = watcher.events
    assert event_line(watcher, event, as_json=False).endswith("Z n1 stopped answering")
    [line] = event_line(watcher, event, as_json=True).splitlines()
    document = json.loads(line)
    assert (document["event"], document["node"], document["leader"]) == ("down", "n1", "n2")
    assert [node["lag"] for node in document["nodes"]] == [None, 0, 7]
    assert document["turnout"] == {"board": {"eligible": 120, "voted": 30}}


def test_digits_of_a_function_key_are_not_read_as_keys(monkeypatch):
    typed = iter("\x1b[13~K")
    monkeypatch.setattr(live, "_read_byte", lambda: next(typed, ""))
    assert [live._read_key() for _ in range(3)] == ["\x1b", "k", ""]  # noqa: SLF001


@pytest.mark.parametrize("line", ["status --watch --wait", "demo --live --sealed"])
def test_live_views_refuse_conflicting_options(line, capsys):
    assert main(line.split()) == 2
    assert "cannot be used with" in capsys.readouterr().err


def test_a_silent_node_that_was_just_started_shows_as_starting():
    lines = render(watching(), Panel("title", starting=["n1"]), NOW, 80, 24)
    assert lines[4].plain.split()[:2] == ["n1", "starting"]

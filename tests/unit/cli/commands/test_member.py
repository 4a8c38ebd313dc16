"""`quorate member add`, which people take for the command that adds a voter."""

import io
import sys

import pytest

from quorate_cli.commands import member
from quorate_cli.options import prompts


@pytest.fixture
def added(monkeypatch):
    names = []
    monkeypatch.setattr(member, "_put", lambda _settings, _purpose, name, *_: names.append(name))
    monkeypatch.setattr(member, "print_added", lambda *_, **__: None)
    return names


def test_member_add_in_a_terminal_asks_whether_a_node_is_meant(terminal, added, monkeypatch):
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(sys, "stdin", io.StringIO("\ny\n"))
    _, asked = terminal.run("member", "add", "bob", exit_code=130)
    assert ("a node" in asked, "quorate roll add" in asked, added) == (True, True, [])
    terminal.run("member", "add", "n4")
    terminal.run("member", "add", "n5", "--yes")
    assert added == ["n4", "n5"]


def test_member_add_without_a_terminal_does_not_ask(terminal, added):
    terminal.run("member", "add", "n4")
    assert added == ["n4"]

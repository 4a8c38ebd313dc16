"""Outputs that are closed, full or not UTF-8: a completed change is still reported."""

import re
import sys
from pathlib import Path

import pytest

from support.processes.terminal import AS_ALICE, Terminal, shell, typed
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long

GREEK = "Πρόεδρος 💡"
OUTPUTS: dict[str, tuple[str, dict[str, str]]] = {
    "closed": ("{} >&-", {}),
    "full": ("{} >/dev/full", {}),
    "left after a line": ("{} | head -1", {}),
    "left at once": ("{} | true", {}),
    "errors closed": ("{} 2>&-", {}),
    "all closed": ("{} <&- >&- 2>&-", {}),
    "all full": ("{} >/dev/full 2>&1", {}),
    "ascii": ("{}", {"PYTHONIOENCODING": "ascii"}),
    "latin-1": ("{}", {"PYTHONIOENCODING": "latin-1"}),
    "no locale": ("{}", {"LC_ALL": "C"}),
}
SILENT = ("all closed", "all full")


@pytest.mark.parametrize("output", first_in_gate(OUTPUTS, 3))
def test_a_counted_ballot_is_a_success_and_its_id_is_reported_whatever_the_output_is(
    terminal: Terminal, output: str
) -> None:
    line, environment = OUTPUTS[output]
    vote = typed(terminal, "vote", GREEK, "--choice-from", "choice", *AS_ALICE)
    Path("choice").write_text(f"{GREEK}\n")
    ran = shell(line.format(vote), environment)
    [(ballot_id, choice)] = terminal.cluster.state.ballots.items()
    told = (ran.stdout + ran.stderr).decode("latin-1")
    assert (ran.returncode, choice) == (0, GREEK), told
    assert "Traceback" not in told
    if output not in SILENT:
        assert f"counted: ballot {ballot_id.hex()}" in told


CREATE = ("election", "create", GREEK, "--group", GREEK, "--choice", "a", "--choice", "b")


@pytest.mark.extended
@pytest.mark.parametrize(
    ("words", "output"),
    [
        (("status",), "closed"),
        (("status",), "left after a line"),
        (("election", "list"), "all closed"),
        (("election", "list"), "ascii"),
        ((*CREATE, "--for", "1h", *AS_ALICE), "ascii"),
        ((*CREATE, "--for", "1h", *AS_ALICE), "full"),
        (("key", "new", f"{GREEK}.pem"), "latin-1"),
        (("key", "new", f"{GREEK}.pem"), "closed"),
        (("--help",), "left at once"),
        (("--help",), "ascii"),
        (("--version",), "closed"),
        (("--version",), "left at once"),
    ],
)
def test_command_keeps_its_exit_status_when_its_output_is_unread(
    terminal: Terminal, words: tuple[str, ...], output: str
) -> None:
    terminal.ask(*CREATE, "--for", "2h", *AS_ALICE)
    line, environment = OUTPUTS[output]
    ran = shell(line.format(typed(terminal, *words)), environment)
    assert ran.returncode == 0, ran
    assert b"Traceback" not in ran.stderr
    assert b"error" not in ran.stderr


def test_a_failed_write_of_a_listing_is_an_error(terminal: Terminal) -> None:
    """A list in a file that is cut off must not look whole."""
    for words in (("election", "list", "--json"), ("--help",), ("--version",)):
        ran = shell(f"{typed(terminal, *words)} >/dev/full")
        assert ran.returncode == 6
        assert re.fullmatch(rb"error: .*No space left on device\n", ran.stderr)


def test_closed_pipe_does_not_change_the_exit_status(terminal: Terminal) -> None:
    terminal.cluster.state.ready = {"n1"}
    assert shell(f"{typed(terminal, 'status')} | head -1").returncode == 4


def test_an_unknown_ballots_id_is_reported_whatever_becomes_of_standard_error(
    terminal: Terminal,
) -> None:
    for node in terminal.cluster.nodes:
        node.lose_ballots = True
    vote = typed(terminal, "vote", "lunch", "soup", *AS_ALICE, "--timeout", "1")
    ran = shell(f"{vote} 2>/dev/full")
    [ballot_id] = terminal.cluster.state.ballots
    assert ran.returncode == 5
    assert f"--request-id {ballot_id.hex()}" in ran.stdout.decode()


def test_no_file_gets_the_descriptor_of_a_closed_output() -> None:
    """Else what a library complains of on descriptor 2 would be written into a ballot's file."""
    program = (
        "from quorate_cli import streams; streams.prepare_streams(); "
        "open('/dev/zero').fileno() > 2 or 1/0"
    )
    ran = shell(f"'{sys.executable}' -c \"{program}\" <&- >&- 2>&-")
    assert ran.returncode == 0

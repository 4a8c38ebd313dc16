"""Printed commands work when pasted from an 80-column terminal into a real shell."""

import os

import pytest

from quorate_cli.output.console import command_line
from support.processes.terminal import AS_ALICE, Terminal, Typist, command_in, shell
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long

NAMES = [
    "a name that is long enough to be broken when it is printed in eighty columns, twice over",
    "-5 degrees",
    "--check",
    'it\'s "so" $HOME `id` \\ *',
    "Präsidentin 💡",
    "two\nlines\x1b[2J1",
]


def test_quoted_words_reach_a_command_unchanged() -> None:
    ran = shell(f"printf '%s|' {command_line(*NAMES)}")
    assert ran.stdout == os.fsencode("".join(f"{name}|" for name in NAMES))


@pytest.mark.parametrize("name", first_in_gate([NAMES[0], NAMES[2], NAMES[5]]))
def test_the_command_that_checks_a_ballot_works_when_it_is_pasted(
    terminal: Terminal, name: str
) -> None:
    vote = ["vote", *terminal.cluster.flags, *AS_ALICE, "--", name, "soup"]
    with Typist(command_line("quorate", *vote)) as typist:
        assert typist.end() == 0
    check = command_in(typist.screen, "ask any time: ")
    ran = shell(check)
    [ballot_id] = terminal.cluster.state.ballots
    assert ran.stdout.startswith(b"counted: ballot %s" % ballot_id.hex().encode()), ran


def test_the_command_that_repeats_an_unknown_ballot_works_when_it_is_pasted(
    terminal: Terminal,
) -> None:
    for node in terminal.cluster.nodes:
        node.lose_ballots = True
    vote = ["vote", *terminal.cluster.flags, *AS_ALICE, "--timeout", "1", "--", *NAMES[1:3]]
    with Typist(command_line("quorate", *vote)) as typist:
        assert typist.end() == 5
    for node in terminal.cluster.nodes:
        node.lose_ballots = False
    ran = shell(command_in(typist.screen, ": "))
    assert ran.returncode == 0, ran
    assert len(terminal.cluster.state.ballots) == 1

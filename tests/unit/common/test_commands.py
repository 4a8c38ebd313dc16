"""A command that prints a secret: its failures are reported without its arguments or output."""

import subprocess
from unittest.mock import Mock

import pytest

from quorate_common.commands import MAX_OUTPUT_BYTES, command_output

COMMAND = "get-token --password hunter2"


def let_command_end(monkeypatch, output, status=0):
    process = subprocess.CompletedProcess(COMMAND, status, output)
    monkeypatch.setattr(subprocess, "run", Mock(return_value=process))


def test_the_one_word_that_a_command_prints_is_returned(monkeypatch):
    let_command_end(monkeypatch, b" token\n")
    assert command_output(COMMAND) == "token"


def test_an_empty_command_is_refused():
    with pytest.raises(OSError, match=r"^it is empty$"):
        command_output("  ")


def test_a_command_that_hangs_is_reported_without_its_arguments(monkeypatch):
    monkeypatch.setattr(subprocess, "run", Mock(side_effect=subprocess.TimeoutExpired(COMMAND, 60)))
    with pytest.raises(OSError, match=r"^get-token did not end within 60 seconds$"):
        command_output(COMMAND)


def test_the_output_of_a_command_that_fails_is_not_used(monkeypatch):
    let_command_end(monkeypatch, b"token", status=3)
    with pytest.raises(OSError, match=r"^get-token ended with status 3; run it to see why$"):
        command_output(COMMAND)


@pytest.mark.parametrize(
    "output",
    [b"", b"two words", b"x" * (MAX_OUTPUT_BYTES + 1), "tökén".encode()],
    ids=["nothing", "two words", "too long", "not ASCII"],
)
def test_output_that_is_not_one_token_is_refused(monkeypatch, output):
    let_command_end(monkeypatch, output)
    with pytest.raises(OSError, match=r"^get-token must print the token and nothing else$"):
        command_output(COMMAND)

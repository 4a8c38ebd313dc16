"""A child process reads untrusted input apart from its parent, and within limits."""

import pytest

from quorate_common.limited_process import (
    LimitExceededError,
    Limits,
    RejectedInputError,
    run_limited,
)

LIMITS = Limits(cpu_s=5, memory_bytes=100 << 20, output_bytes=1 << 20)
READERS = """
import os, socket, time

def reverse(source): return source[::-1]
def variables(source): return " ".join(os.environ).encode()
def read_file(path): return open(path, "rb").read()
def open_socket(source): return str(socket.socket()).encode()
def crash(source): os.abort()
def repeat(source): return b"x" * (2 << 20)
def sleep(source): time.sleep(600)
def spin(source):
    while True: pass
def fill(source):
    block = b"x" * (200 << 20)
    time.sleep(1)
    return block[:1]
"""


@pytest.fixture(autouse=True)
def readers(tmp_path, monkeypatch):
    (tmp_path / "readers.py").write_text(READERS)
    monkeypatch.syspath_prepend(tmp_path)


def test_input_and_output_may_be_larger_than_a_pipe():
    source = bytes(range(256)) * 4096
    assert run_limited("readers:reverse", source, LIMITS) == source[::-1]


def test_child_gets_no_secret_variable(monkeypatch):
    monkeypatch.setenv("QUORATE_MAIL_PASSWORD", "secret")
    assert b"QUORATE" not in run_limited("readers:variables", b"", LIMITS)


@pytest.mark.parametrize("reader", ["read_file", "open_socket", "crash"])
def test_child_that_opens_something_or_crashes_rejects_its_input(reader, tmp_path):
    with pytest.raises(RejectedInputError):
        run_limited(f"readers:{reader}", bytes(tmp_path / "readers.py"), LIMITS)


@pytest.mark.parametrize(
    ("reader", "cpu_s"),
    [
        ("spin", 0.15),
        ("fill", 5),
        ("repeat", 5),
        pytest.param("sleep", 0.2, marks=pytest.mark.long),
    ],
)
def test_child_is_ended_at_a_limit(reader, cpu_s):
    with pytest.raises(LimitExceededError):
        run_limited(f"readers:{reader}", b"", LIMITS._replace(cpu_s=cpu_s))


def test_missing_module_is_not_blamed_on_the_input():
    with pytest.raises(OSError, match="cannot load its modules"):
        run_limited("no_such_readers:reverse", bytes(1 << 20), LIMITS)

"""A server knows when its services still run libraries that an update has replaced."""

from pathlib import Path

import pytest

from quorate_operations import packaged

MAPPING = b"7f2c1a000000-7f2c1a028000 r--p 00000000 fe:00 4711     "


@pytest.mark.parametrize(
    ("mapped_file", "is_due"),
    [
        (b"/usr/lib/x86_64-linux-gnu/libssl.so.3 (deleted)", True),
        (b"/usr/bin/python3.11 (deleted)", True),
        (b"/usr/lib/x86_64-linux-gnu/libssl.so.3", False),
        (b"/dev/shm/queue (deleted)", False),
    ],
)
def test_only_a_replaced_system_file_calls_for_a_reboot(tmp_path, monkeypatch, mapped_file, is_due):
    monkeypatch.setattr(packaged, "REBOOT_FLAG", tmp_path / "reboot-required")
    monkeypatch.setattr(Path, "read_bytes", lambda _: MAPPING + mapped_file + b"\n")
    assert packaged.awaits_reboot(1) is is_due

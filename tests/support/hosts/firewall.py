"""Helpers for tests that change this machine's iptables rules."""

import os
import subprocess

import pytest

from quorate_client.errors import LocalError
from quorate_operations.chaos.iptables import Chain


def usable() -> bool:
    try:
        Chain("QUORATE-NONE", "INPUT").rules()
    except LocalError:
        return False
    return True


needs_iptables = pytest.mark.skipif(
    not usable(), reason="needs root" if os.geteuid() else "needs Debian's package iptables"
)


def lines_about(chain: str) -> list[str]:
    """Return every line of the machine's rules that names a chain."""
    process = subprocess.run(["iptables", "-w", "-S"], capture_output=True, text=True, check=True)
    return [line for line in process.stdout.splitlines() if chain in line.split()]

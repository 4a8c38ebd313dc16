"""Dropping packets with a dedicated iptables chain.

Rule 1: rules are added and deleted only in our own chain, which is removed when it is empty.
Rule 2: a rule is identified by its text alone.
Rule 3: each change is applied atomically.
"""

import os
import shutil
import subprocess
from collections.abc import Collection, Iterable

from quorate_client import LocalError

_PATHS = "/usr/sbin:/sbin:/usr/local/sbin"  # often missing from a user's PATH
_WAIT_S = "5"  # for the xtables lock


class Chain:
    """The chain `name`, which the chain `entered_from` jumps to.

    A rule is its text as `iptables -S` prints it, without the target DROP. Methods raise LocalError
    if iptables is missing or the user is not root.
    """

    def __init__(self, name: str, entered_from: str) -> None:
        self._name = name
        self._jump = f"{entered_from} -j {name}"

    def rules(self) -> list[str]:
        """Return the chain's rules."""
        prefix = f"-A {self._name} "
        suffix = " -j DROP"
        return [
            line.removeprefix(prefix).removesuffix(suffix)
            for line in self._all_rules()
            if line.startswith(prefix) and line.endswith(suffix)
        ]

    def add(self, rules: Iterable[str]) -> None:
        """Add the rules that are not in the chain yet."""
        existing = self._all_rules()
        changes = [] if f"-N {self._name}" in existing else [f"-N {self._name}"]
        if f"-A {self._jump}" not in existing:
            changes.append(f"-I {self._jump}")
        wanted = (f"-A {self._name} {rule} -j DROP" for rule in rules)
        self._change([*changes, *(rule for rule in wanted if rule not in existing)])

    def remove(self, rules: Collection[str]) -> None:
        """Delete the rules, and the chain if it becomes empty."""
        existing = self._all_rules()
        ours = {f"-A {self._name} {rule} -j DROP" for rule in rules}
        inside = [line for line in existing if line.startswith(f"-A {self._name} ")]
        changes = [f"-D{line.removeprefix('-A')}" for line in inside if line in ours]
        if f"-N {self._name}" in existing and ours.issuperset(inside):
            jumps = existing.count(f"-A {self._jump}")
            changes += [f"-D {self._jump}"] * jumps + [f"-X {self._name}"]
        self._change(changes)

    def _all_rules(self) -> list[str]:
        return _run(["iptables", "-w", _WAIT_S, "-S"]).splitlines()

    def _change(self, lines: Collection[str]) -> None:
        if lines:
            script = "\n".join(["*filter", *lines, "COMMIT", ""])
            _run(["iptables-restore", "-w", _WAIT_S, "--noflush"], script)


def has_iptables() -> bool:
    """Return whether iptables is installed."""
    return _find_tool("iptables") is not None


def _find_tool(tool: str) -> str | None:
    return shutil.which(tool) or shutil.which(tool, path=_PATHS)


def _run(command: list[str], stdin: str = "") -> str:
    tool = _find_tool(command[0])
    if tool is None:
        raise LocalError("a partition needs iptables, which is not installed; install it")
    if os.geteuid() != 0:
        raise LocalError("a partition uses iptables, which needs root; run this with sudo")
    result = subprocess.run(  # noqa: S603  no shell
        [tool, *command[1:]], input=stdin, capture_output=True, text=True, check=False
    )
    if result.returncode != 0:
        raise LocalError(
            f"{command[0]} refused: {' '.join(result.stderr.split()) or result.returncode}"
        )
    return result.stdout

"""A cluster whose nodes may have 512 MB each, and what they use."""

import os
import subprocess
import sys
from collections.abc import Generator
from contextlib import contextmanager, suppress
from pathlib import Path

from support.nodes.cluster import LocalCluster, eventually

MEMORY_BYTES = 512 << 20
DESCRIPTORS = 1024  # what Debian and systemd give a process

_LIMIT_FILES = {  # cgroups of version 1 and 2
    Path("/sys/fs/cgroup/memory"): "memory.limit_in_bytes",
    Path("/sys/fs/cgroup"): "memory.max",
}
_ENTER = 'ulimit -n "$0" && { [ -z "$1" ] || echo $$ > "$1/cgroup.procs"; } && shift && exec "$@"'


class SmallNodes(LocalCluster):
    """Each node in a cgroup of its own, where this user may make one; see `is_limited`."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self._groups = {name: _new_group(f"quorate-{os.getpid()}-{name}") for name in self.names}
        self.is_limited = None not in self._groups.values()

    def start(self, name: str, *flags: str, prefix: tuple[str, ...] = ()) -> None:
        """Start one node within its limit."""
        group = self._groups[name]
        enter = ("sh", "-c", _ENTER, str(DESCRIPTORS), str(group or ""))
        super().start(name, *flags, prefix=(*enter, *prefix))

    def remove_groups(self) -> None:
        """Take the cgroups away; the nodes must have ended."""
        for group in filter(None, self._groups.values()):
            eventually(lambda group=group: _removed(group), f"{group} is empty")  # type: ignore[misc]

    def descriptors(self, name: str) -> int:
        """Return how many descriptors a node has open."""
        return len(os.listdir(f"/proc/{self.processes[name].pid}/fd"))  # noqa: PTH208

    def limit_bytes(self, name: str) -> int | None:
        """Return the limit of the cgroup that a node's process is in; None if it is not in ours."""
        group = self._groups[name]
        pid = str(self.processes[name].pid)
        if group is None or pid not in (group / "cgroup.procs").read_text().split():
            return None
        return int((group / _LIMIT_FILES[group.parent]).read_text())

    def peak_bytes(self, name: str) -> int:
        """Return the most memory that a node ever had."""
        status = Path(f"/proc/{self.processes[name].pid}/status").read_text()
        line = next(line for line in status.splitlines() if line.startswith("VmHWM:"))
        return int(line.split()[1]) << 10


@contextmanager
def attacked(folder: Path, attack: str) -> Generator[None]:
    """Run an attack on every node for as long as the block lasts."""
    command = [sys.executable, "-m", "hostile.run", attack, str(folder)]
    environment = os.environ | {"PYTHONPATH": str(Path(__file__).parents[1])}
    with subprocess.Popen(command, stdout=subprocess.PIPE, env=environment) as attacker:
        assert attacker.stdout is not None
        try:
            assert attacker.stdout.readline() == b"on\n", "the attack has ended"
            yield
            assert attacker.poll() is None, "the attack has ended"
        finally:
            attacker.kill()


def _new_group(name: str) -> Path | None:
    """Return a new cgroup with the limit, of either version; None if that is not allowed here."""
    for root, limit in _LIMIT_FILES.items():
        group = root / name
        with suppress(OSError):
            group.mkdir()
            try:
                (group / limit).read_text()  # only the kernel's own file limits anything
                (group / limit).write_text(str(MEMORY_BYTES))
            except OSError:
                group.rmdir()
                continue
            return group
    return None


def _removed(group: Path) -> bool:
    with suppress(OSError):
        group.rmdir()
    return not group.exists()

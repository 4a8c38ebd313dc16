"""A cluster's server processes: their CPU time, their memory, and signals to them."""

import os
import signal
import subprocess
from pathlib import Path

TICK_S = 1 / os.sysconf("SC_CLK_TCK")


class Processes:
    """The servers of one cluster, by number; some may be down."""

    def __init__(self) -> None:
        self.running_now: dict[int, subprocess.Popen[bytes]] = {}

    def begun(self, number: int, process: "subprocess.Popen[bytes]") -> None:
        """Take note of a server."""
        self.running_now[number] = process

    def cpu_s(self) -> float:
        """Return the CPU time of the running servers."""
        return sum(cpu_s(process.pid) for process in self.running_now.values())

    def resident_bytes(self) -> list[int]:
        """Return each server's resident memory."""
        return [resident_bytes(process.pid) for process in self.running_now.values()]

    def kill(self, number: int) -> None:
        """SIGKILL one."""
        process = self.running_now.pop(number)
        process.send_signal(signal.SIGKILL)
        process.wait()

    def end(self) -> None:
        """Kill all."""
        for number in list(self.running_now):
            self.kill(number)


def cpu_s(pid: int) -> float:
    """Return the CPU time of a process."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) * TICK_S


def resident_bytes(pid: int) -> int:
    """Return the resident memory of a process."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) * 1024 for line in lines if line.startswith("VmRSS"))

"""How long nobody can vote when the leader dies: from its death to the first ballot that counts.

Somebody tries at each survivor in turn, every TRY_S. A ballot that is tried again is the same one.
"""

import signal
import subprocess
import sys
import time
from collections.abc import Callable, Generator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from itertools import cycle
from typing import Protocol

import grpc

from quorate_operations.chaos.run.cluster import namespace
from support.nodes.cluster import unary

TRY_S, PATIENCE_S, QUIET_S = 0.005, 10.0, 1.0

_SOCKETS, _RULES = ("ss", "-Htanp"), ("iptables-restore",)

Moments = list[float]


class Mortal(Protocol):
    """A cluster whose leader can be made to die."""

    name: str
    running_now: dict[int, subprocess.Popen[bytes]]

    def leader(self) -> int:
        """Wait until the cluster is healthy, and return its leader."""
        ...

    def send_signal(self, number: int, by: signal.Signals) -> None:
        """Send a member a signal."""
        ...

    def revive(self, number: int) -> None:
        """Kill a member for good, if it is not dead, and start it again."""
        ...

    def ways(self) -> list[tuple[str, str, bytes]]:
        """Return for each member where it is, the method, and a message that casts one ballot."""
        ...

    def credentials(self) -> grpc.ChannelCredentials:
        """Return whom callers trust."""
        ...

    def counts(self, answer: bytes) -> bool:
        """Tell whether an answer says that the ballot is counted."""
        ...


def called(by: signal.Signals) -> str:
    """Return what a death is called. Packets are dropped only in a network of our own."""
    if by is signal.SIGKILL:
        return "killed"
    return "frozen" if namespace.why_not() else "silent, packets dropped"


def deaths(cluster: Mortal, by: signal.Signals, count: int) -> list[float]:
    """Return the seconds after each death. SIGSTOP: it falls silent, and no connection breaks."""
    found = list[float]()
    for number in range(count):
        leader = cluster.leader()
        ways = [way for place, way in enumerate(cluster.ways()) if place != leader]
        time.sleep(QUIET_S)
        found.append(_one(cluster, ways, leader, by))
        cluster.revive(leader)
        sys.stderr.write(f"{cluster.name}: {by.name} {number + 1} of {count}: {found[-1]:.2f} s\n")
    return found


def _one(
    cluster: Mortal, ways: Sequence[tuple[str, str, bytes]], leader: int, by: signal.Signals
) -> float:
    with ExitStack() as stack:
        tries = list[Callable[[Moments], None]]()
        for where, method, message in ways:
            channel = stack.enter_context(grpc.secure_channel(where, cluster.credentials()))
            call = unary(channel, method)
            call(message, timeout=PATIENCE_S)  # so that it is connected
            tries.append(partial(_try, cluster, call, message))
        counted: Moments = []
        drops = by is signal.SIGSTOP and not namespace.why_not()
        ports = _ports_of(cluster.running_now[leader].pid) if drops else ()
        began = time.perf_counter()
        cluster.send_signal(leader, by)
        if drops:
            stack.enter_context(_dropping(ports))
        for attempt in cycle(tries):
            attempt(counted)
            time.sleep(TRY_S)
            if counted:
                return min(counted) - began
            if time.perf_counter() - began > PATIENCE_S:
                break
    raise SystemExit(f"{cluster.name} took no ballot for {PATIENCE_S} s")


def _ports_of(pid: int) -> Sequence[tuple[str, str]]:
    """Return both ports of each of a process's connections; a listener's far one is any."""
    listed = subprocess.check_output(_SOCKETS, text=True).splitlines()
    ends = (line.split()[3:5] for line in listed if f"pid={pid}," in line)
    return [
        (own.rpartition(":")[2], far.rpartition(":")[2].replace("*", "0:65535"))
        for own, far in ends
    ]


@contextmanager
def _dropping(ports: Sequence[tuple[str, str]]) -> Generator[None]:
    """Let not even a frozen process's kernel answer, as if its machine had lost power."""
    rules = "".join(f"-A INPUT -p tcp --dport {own} --sport {far} -j DROP\n" for own, far in ports)
    if not rules:
        raise SystemExit("the leader's connections can't be found")
    subprocess.run(_RULES, input=f"*filter\n{rules}COMMIT\n", text=True, check=True)
    try:
        yield
    finally:
        subprocess.run(_RULES, input="*filter\nCOMMIT\n", text=True, check=True)


def _try(
    cluster: Mortal,
    call: "grpc.UnaryUnaryMultiCallable[bytes, bytes]",
    message: bytes,
    counted: Moments,
) -> None:
    """Cast the ballot; when it is counted, put down the moment."""
    answer = call.future(message, timeout=PATIENCE_S)

    def done(_: object) -> None:
        if answer.code() is grpc.StatusCode.OK and cluster.counts(answer.result()):
            counted.append(time.perf_counter())

    answer.add_done_callback(done)

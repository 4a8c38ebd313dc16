"""A real cluster on this machine, with real processes, disks, ports, TLS and signals.

A test enters `LocalCluster(folder)` in a `with` block, and then kills, stops or queries nodes by
name. It waits for conditions with `eventually`, never with a sleep.
"""

import os
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Generator
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import partial
from itertools import cycle, islice
from pathlib import Path
from signal import SIGTERM
from types import TracebackType
from typing import Self, TypeVar

import grpc
from grpc_health.v1 import health_pb2

from quorate_operations.provision import Plan, plan_cluster, provision
from quorate_proto.v1 import cluster_pb2, cluster_pb2_grpc
from support.processes import programs
from support.suite.waiting import NeverHappenedError

T = TypeVar("T")
TIMEOUT_S = 30.0  # how long a condition is awaited before the test fails; never a measurement
MIN_POLL_S = 0.02
MAX_POLL_S = 0.5
LAST_LINES = 15  # how much of each node's log a failure report shows

# Above the ports that a demo or a chaos run picks for itself, and those of the kept clusters.
_FIRST_PORT = 20000
_PORTS_PER_RANGE = 1500
_WORKER_RANGES = 7


def _port_range() -> range:
    """Return the ports that this process may use.

    Each pytest-xdist worker has its own range, so parallel tests do not collide. The first range
    is for a run without workers.
    """
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw-1").removeprefix("gw"))
    range_index = worker % _WORKER_RANGES + 1 if worker >= 0 else 0
    begin = _FIRST_PORT + _PORTS_PER_RANGE * range_index
    return range(begin, begin + _PORTS_PER_RANGE)


_PORTS = _port_range()
_candidates = islice(cycle(_PORTS), secrets.randbelow(len(_PORTS)), None)


def free_ports(count: int) -> int:
    """Return the first of `count` consecutive ports that nobody listens on.

    Ports are handed out in turn, so those of a node that is down are not given to another.
    """
    consecutive: list[int] = []
    for port in islice(_candidates, 2 * len(_PORTS)):
        if consecutive and port != consecutive[-1] + 1:
            consecutive = []
        if _is_free(port):
            consecutive.append(port)
        else:
            consecutive = []
        if len(consecutive) == count:
            return consecutive[0]
    raise RuntimeError("no free ports")


def _is_free(port: int) -> bool:
    with socket.socket() as listener, suppress(OSError):
        listener.bind(("", port))  # on every address, since some nodes have their own
        return True
    return False


def eventually(probe: Callable[[], T | None], what: str, timeout_s: float = TIMEOUT_S) -> T:
    """Call `probe` until it returns a true value, and return that value.

    After `timeout_s` the test fails with `what` in its message. The poll interval grows with the
    wait, because most probes cost a TLS handshake.
    """
    began = time.monotonic()
    while True:
        if value := probe():
            return value
        waited_s = time.monotonic() - began
        if waited_s > timeout_s:
            raise NeverHappenedError(f"never happened: {what}")
        time.sleep(min(MIN_POLL_S + waited_s / 5, MAX_POLL_S))


def unary(channel: grpc.Channel, method: str) -> "grpc.UnaryUnaryMultiCallable[bytes, bytes]":
    """Return a stub for one gRPC method that takes and returns unparsed bytes."""
    call: grpc.UnaryUnaryMultiCallable[bytes, bytes] = channel.unary_unary(method)
    return call


def outcome_of(error: grpc.RpcError) -> str | None:
    """Return the outcome in an error's trailing metadata: "definite", "indefinite" or None."""
    trailers = {item.key: str(item.value) for item in error.trailing_metadata() or ()}
    return trailers.get("quorate-outcome")


class LocalCluster:
    """Provisions a cluster's folder and runs its nodes. Leaving the `with` block kills them all.

    Args:
        folder: Where the cluster's settings, keys, data and logs go.
        nodes: The number of nodes, which are named n1, n2 and so on.
        lab: Whether to use lab mode, which has no TLS and no officers' port.
        voters_create: Whether voters may create elections.
        make: Writes the folder from a plan. A test can pass that of an earlier release.
    """

    def __init__(
        self,
        folder: Path,
        *,
        nodes: int = 3,
        lab: bool = False,
        voters_create: bool = True,
        make: Callable[[Path, Plan], object] = provision,
    ) -> None:
        first_port = free_ports(4 * nodes)
        self.folder = folder
        self.lab = lab
        plan = plan_cluster(
            nodes=nodes,
            lab=lab,
            client_port=first_port,
            officer_port=None if lab else first_port + nodes,
            peer_port=first_port + 2 * nodes,
            metrics_port=first_port + 3 * nodes,
        )
        self.plan = replace(plan, voters_create=voters_create)
        make(folder, self.plan)
        self.names = [node.name for node in self.plan.nodes]
        self.endpoints = {node.name: node.client for node in self.plan.nodes}
        self.officers = {node.name: node.officer for node in self.plan.nodes}
        self.processes: dict[str, programs.Process] = {}

    def __enter__(self) -> Self:
        try:
            for name in self.names:
                self.start(name)
            self.wait_ready()
        except BaseException:
            self.__exit__(None, None, None)
            raise
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        for name in list(self.processes):
            self.kill(name)

    def start(self, name: str, *flags: str, prefix: tuple[str, ...] = ()) -> None:
        """Start one node, with more flags; its output goes to NAME.log in the folder.

        `prefix` is a command that runs the node's command, such as `faketime`.
        """
        arguments = ("--config", str(self.folder / "nodes" / name / "node.toml"), *flags)
        if not prefix:
            self.processes[name] = programs.start("quorate-node", *arguments, log=self.log(name))
            return
        command = [*prefix, sys.executable, "-m", "quorate_node", *arguments]
        with self.log(name).open("ab") as log:
            self.processes[name] = subprocess.Popen(
                command, stdout=log, stderr=log, start_new_session=True
            )

    def log(self, name: str) -> Path:
        """Return the path of a node's log."""
        return self.folder / f"{name}.log"

    def log_tails(self) -> list[tuple[str, str]]:
        """Return the name of each node's log, and its last lines."""
        tails = []
        for name in self.names:
            log = self.log(name)
            if log.exists():
                lines = log.read_text(errors="replace").splitlines()
                tails.append((log.name, "\n".join(lines[-LAST_LINES:])))
        return tails

    def signal(self, name: str, number: signal.Signals) -> None:
        """Send a node a signal."""
        self.processes[name].send_signal(number)

    def kill(self, name: str) -> None:
        """SIGKILL a node's whole process group, and wait until it is gone."""
        programs.kill_group(self.processes.pop(name))

    def stop(self, name: str, number: int = SIGTERM) -> int:
        """Ask a node to stop; return its exit status."""
        self.processes[name].send_signal(number)
        return self.wait_exit(name)

    def wait_exit(self, name: str) -> int:
        """Wait until a node ends by itself; return its exit status."""
        status = self.processes[name].wait(timeout=TIMEOUT_S)
        del self.processes[name]
        return status

    def data(self, name: str) -> Path:
        """Return a node's data folder."""
        return self.folder / "nodes" / name / "data"

    def wipe(self, name: str) -> None:
        """Empty a node's data folder, as if its disk were lost. The node must be down."""
        assert name not in self.processes, f"{name} runs"
        for path in self.data(name).iterdir():
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink()

    @contextmanager
    def channel(self, name: str) -> Generator[grpc.Channel]:
        """Yield a plain gRPC channel to a node's client port."""
        if self.lab:
            channel = grpc.insecure_channel(self.endpoints[name])
        else:
            ca = (self.folder / "ca.pem").read_bytes()
            channel = grpc.secure_channel(
                self.endpoints[name], grpc.ssl_channel_credentials(root_certificates=ca)
            )
        with channel:
            yield channel

    @contextmanager
    def officer_channel(self, name: str, role: str | None) -> Generator[grpc.Channel]:
        """Yield a channel to a node's officer port, with an officer's certificate or none."""
        endpoint = self.officers[name]
        assert endpoint is not None, "lab mode has no officers"
        identity = self.folder / "officers" / str(role)
        credentials = grpc.ssl_channel_credentials(
            (self.folder / "ca.pem").read_bytes(),
            identity.with_suffix(".key").read_bytes() if role else None,
            identity.with_suffix(".pem").read_bytes() if role else None,
        )
        with grpc.secure_channel(endpoint, credentials) as channel:
            yield channel

    def status(self, name: str, *, include_digest: bool = False) -> cluster_pb2.NodeStatus | None:
        """Return a node's status, or None if the call fails."""
        request = cluster_pb2.GetNodeStatusRequest(include_digest=include_digest)
        connection = self.channel(name) if self.lab else self.officer_channel(name, "operator")
        with connection as channel, suppress(grpc.RpcError):
            stub = cluster_pb2_grpc.ClusterServiceStub(channel)
            return stub.GetNodeStatus(request, timeout=5).node
        return None

    def is_ready(self, name: str) -> bool:
        """Return whether a node reports that it is ready. Fail if its process has ended."""
        process = self.processes[name]
        assert process.poll() is None, f"{name} has ended: {self.log(name).read_text()}"
        status = self.status(name)
        return status is not None and status.ready

    def health(self, name: str, service: str) -> int:
        """Return a node's gRPC health status: 1 is SERVING, 2 is NOT_SERVING."""
        request = health_pb2.HealthCheckRequest(service=service)
        with self.channel(name) as channel:
            check = unary(channel, "/grpc.health.v1.Health/Check")
            reply = check(request.SerializeToString(), timeout=10)
        return health_pb2.HealthCheckResponse.FromString(reply).status

    def wait_ready(self, *names: str) -> None:
        """Wait until these nodes (or all that run) are ready."""
        for name in names or tuple(self.processes):
            eventually(partial(self.is_ready, name), f"{name} is ready")

    def leader(self) -> str:
        """Return the name of the leader that a majority agrees on, waiting for one."""
        return eventually(self._agreed_leader, "a majority agrees on a leader")

    def _agreed_leader(self) -> str | None:
        statuses = [self.status(name) for name in self.processes]
        votes = Counter(status.leader_name for status in statuses if status is not None)
        for leader, count in votes.items():
            if count > len(self.names) // 2 and leader in self.processes:
                return leader
        return None

    def same_digest(self) -> bytes:
        """Wait until every running node has the same digest at the same index; return it."""
        return eventually(self._digest, "equal digests")

    def _digest(self) -> bytes | None:
        statuses = [self.status(name, include_digest=True) for name in self.processes]
        if None in statuses:
            return None
        states = {(status.applied_index, status.digest) for status in statuses}
        if len(states) != 1:
            return None
        _, digest = states.pop()
        return digest

"""A real cluster on this machine: real processes, disks, ports, TLS and signals."""

import os
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import time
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
LAST_LINES = 15


def _port_range() -> range:
    """Return this process's ports. Workers that test side by side have ranges of their own."""
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw-1").removeprefix("gw"))
    begin = 20000 + 1500 * (worker % 7 + 1 if worker >= 0 else 0)
    return range(begin, begin + 1500)


_PORTS = _port_range()
_candidates = islice(cycle(_PORTS), secrets.randbelow(len(_PORTS)), None)


def free_ports(count: int) -> int:
    """Return the first of `count` consecutive ports that nobody listens on.

    Ports are handed out in turn, so those of a node that is down are not given to another.
    """
    found: list[int] = []
    for port in islice(_candidates, 2 * len(_PORTS)):
        if found and port != found[-1] + 1:
            found = []
        found = [*found, port] if _is_free(port) else []
        if len(found) == count:
            return found[0]
    raise RuntimeError("no free ports")


def _is_free(port: int) -> bool:
    with socket.socket() as listener, suppress(OSError):
        listener.bind(("", port))  # on every address: members have some of their own
        return True
    return False


def eventually(probe: Callable[[], T | None], what: str, timeout_s: float = TIMEOUT_S) -> T:
    """Return the first value that is true: not None, 0 or empty. Fail after `timeout_s`.

    The longer it waits, the less often it probes: most probes cost a TLS handshake.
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
    """Return a call of bytes to bytes."""
    call: grpc.UnaryUnaryMultiCallable[bytes, bytes] = channel.unary_unary(method)
    return call


def outcome_of(error: grpc.RpcError) -> str | None:
    """Return what an error's trailing metadata says of the call: definite or indefinite."""
    trailers = {item.key: str(item.value) for item in error.trailing_metadata() or ()}
    return trailers.get("quorate-outcome")


class LocalCluster:
    """Makes a cluster's folder and runs its nodes; everything is killed at the end.

    `make`: what makes the folder, given that and a plan.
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
        first = free_ports(4 * nodes)
        self.folder = folder
        self.lab = lab
        laid_out = plan_cluster(
            nodes=nodes,
            lab=lab,
            client_port=first,
            officer_port=None if lab else first + nodes,
            peer_port=first + 2 * nodes,
            metrics_port=first + 3 * nodes,
        )
        self.plan = replace(laid_out, voters_create=voters_create)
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
        """Return where a node's output goes."""
        return self.folder / f"{name}.log"

    def log_tails(self) -> list[tuple[str, str]]:
        """Return the name of each node's log, and its last lines."""
        logs = [self.log(name) for name in self.names if self.log(name).exists()]
        said = ((log.name, log.read_text(errors="replace").splitlines()) for log in logs)
        return [(name, "\n".join(lines[-LAST_LINES:])) for name, lines in said]

    def signal(self, name: str, number: signal.Signals) -> None:
        """Send a node a signal."""
        self.processes[name].send_signal(number)

    def kill(self, name: str) -> None:
        """SIGKILL a node, with what its prefix started, and wait until it is gone."""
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
        """Lose a node's disk: its data folder is there, and empty. The node must be down."""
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
        officer = self.officers[name]
        assert officer is not None, "lab mode has no officers"
        pair = self.folder / "officers" / str(role)
        credentials = grpc.ssl_channel_credentials(
            (self.folder / "ca.pem").read_bytes(),
            pair.with_suffix(".key").read_bytes() if role else None,
            pair.with_suffix(".pem").read_bytes() if role else None,
        )
        with grpc.secure_channel(officer, credentials) as channel:
            yield channel

    def status(self, name: str, *, include_digest: bool = False) -> cluster_pb2.NodeStatus | None:
        """Return what a node says of itself, or None."""
        request = cluster_pb2.GetNodeStatusRequest(include_digest=include_digest)
        door = self.channel(name) if self.lab else self.officer_channel(name, "operator")
        with door as channel, suppress(grpc.RpcError):
            stub = cluster_pb2_grpc.ClusterServiceStub(channel)
            return stub.GetNodeStatus(request, timeout=5).node
        return None

    def is_ready(self, name: str) -> bool:
        """Tell whether a node says that it is ready."""
        process = self.processes[name]
        assert process.poll() is None, f"{name} has ended: {self.log(name).read_text()}"
        status = self.status(name)
        return status is not None and status.ready

    def health(self, name: str, service: str) -> int:
        """Return what a node's health service says: 1 is SERVING, 2 is NOT_SERVING."""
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
        views = [status.leader_name for name in self.processes if (status := self.status(name))]
        for view in set(views) - {""}:
            if views.count(view) > len(self.names) // 2 and view in self.processes:
                return view
        return None

    def same_digest(self) -> bytes:
        """Wait until every running node has the same digest at the same index; return it."""
        return eventually(self._digest, "equal digests")

    def _digest(self) -> bytes | None:
        seen = [self.status(name, include_digest=True) for name in self.processes]
        states = {(s.applied_index, s.digest) for s in seen if s is not None}
        return states.pop()[1] if len(states) == 1 and None not in seen else None

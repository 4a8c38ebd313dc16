"""An etcd cluster on this machine, as its package installs it, with TLS as Quorate has it.

A ballot is a compare-and-put there: one that puts a key only if it was never put before. The few
messages that this takes are written by hand: etcd's protobufs are no dependency worth having.
"""

import shutil
import signal
import subprocess
from collections.abc import Generator, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from itertools import count
from pathlib import Path
from typing import cast

import grpc

from beside_etcd.load import Answers, Load, Way
from beside_etcd.processes import Processes
from quorate_operations.provision import plan_cluster, provision
from support.nodes.cluster import eventually, free_ports, unary

NODES = 3
TXN, STATUS = "/etcdserverpb.KV/Txn", "/etcdserverpb.Maintenance/Status"


def why_not() -> str:
    """Return why etcd cannot run here, or ""."""
    return "" if shutil.which("etcd") else "etcd is not installed (Debian: apt install etcd-server)"


class Etcd(Processes):
    """Three members, with data folders beside those of Quorate."""

    name = "etcd"

    def __init__(self, folder: Path, flags: Sequence[str] = ()) -> None:
        super().__init__()
        first = free_ports(2 * NODES)
        plan = plan_cluster(nodes=NODES, client_port=first, peer_port=first + NODES)
        provision(folder, plan)  # for its certificates
        self.ca = folder / "ca.pem"
        self.clients = [f"127.0.0.1:{first + number}" for number in range(NODES)]
        self.peers = [f"127.0.0.1:{first + NODES + number}" for number in range(NODES)]
        self._folder, self._flags = folder, flags
        self._serial = count()

    def start(self, number: int) -> None:
        """Start a member, for the first time or again."""
        name, own = f"e{number}", self._folder / "nodes" / f"n{number + 1}"
        every = ",".join(f"e{n}=https://{peer}" for n, peer in enumerate(self.peers))
        client, peer = f"https://{self.clients[number]}", f"https://{self.peers[number]}"
        pair = ("cert-file", own / "node.pem"), ("key-file", own / "node.key")
        options = {
            "name": name,
            "data-dir": self._folder / name,
            "listen-client-urls": client,
            "advertise-client-urls": client,
            "listen-peer-urls": peer,
            "initial-advertise-peer-urls": peer,
            "initial-cluster": every,
            **dict(pair),
            **{f"peer-{what}": where for what, where in pair},
            "peer-trusted-ca-file": self.ca,
            "peer-client-cert-auth": "true",
            "logger": "zap",
            "log-level": "error",
        }
        command = ["etcd", *(f"--{name}={value}" for name, value in options.items()), *self._flags]
        with (self._folder / f"{name}.log").open("ab") as log:
            self.begun(number, subprocess.Popen(command, stdout=log, stderr=log))

    @contextmanager
    def running(self) -> Generator["Etcd"]:
        """Run all members."""
        try:
            for number in range(NODES):
                self.start(number)
            self.wait_for_leader()
            yield self
        finally:
            self.end()

    def wait_for_leader(self) -> None:
        """Return once every member takes a key."""
        for member in self.clients:
            with grpc.secure_channel(member, self.credentials()) as channel:
                put = unary(channel, TXN)
                eventually(partial(_takes, put, member.encode()), f"{member} takes a key")

    # ------------------------------------------------------------------ see `deaths.Mortal`

    def leader(self) -> int:
        """Wait until the cluster is healthy, and return its leader."""
        self.wait_for_leader()
        for number, member in enumerate(self.clients):
            with grpc.secure_channel(member, self.credentials()) as channel:
                status = _fields(unary(channel, STATUS)(b"", timeout=5))
                if _fields(cast("bytes", status[1]))[2] == status[4]:
                    return number
        raise SystemExit("etcd has no leader")

    def send_signal(self, number: int, by: signal.Signals) -> None:
        """Send a member a signal."""
        self.running_now[number].send_signal(by)

    def revive(self, number: int) -> None:
        """Kill a member for good, if it is not dead, and start it again."""
        self.kill(number)
        self.start(number)

    def ways(self) -> list[tuple[str, str, bytes]]:
        """Return for each member where it is, the method, and one key for all."""
        message = put_new([f"dead {next(self._serial)}".encode()])
        return [(where, TXN, message) for where in self.clients]

    def credentials(self) -> grpc.ChannelCredentials:
        """Return whom callers trust."""
        return grpc.ssl_channel_credentials(self.ca.read_bytes())

    def counts(self, answer: bytes) -> bool:
        """Tell whether a transaction went through; the key may be there by an earlier try."""
        return bool(answer)

    def cast(self, load: Load, outstanding: int, keys: Sequence[bytes], batch: int = 1) -> Answers:
        """Put new keys, each once; `batch` of them in a transaction. All must succeed."""
        groups = [keys[start : start + batch] for start in range(0, len(keys), batch)]
        messages = [put_new(group) for group in groups]
        answers = load(Way.CALLS, self.ca, TXN, outstanding, self.clients, messages)
        if not all(map(succeeded, answers.bodies)):
            raise SystemExit("etcd had one of the keys already")
        return answers


def put_new(keys: Sequence[bytes]) -> bytes:
    """Return a TxnRequest: if none of these keys was ever created, put them all."""
    compares = (_field(1, _number(2, 1) + _field(3, key) + _number(5, 0)) for key in keys)
    puts = (_field(2, _field(2, _field(1, key) + _field(2, b"1"))) for key in keys)
    return b"".join((*compares, *puts))


def succeeded(answer: bytes) -> bool:
    """Read `succeeded` from a TxnResponse: its second field, after the header."""
    return answer[2 + answer[1] :].startswith(_number(2, 1))


def _takes(put: "grpc.UnaryUnaryMultiCallable[bytes, bytes]", key: bytes) -> bool:
    try:
        return bool(put(put_new([key]), timeout=1, wait_for_ready=True))
    except grpc.RpcError:
        return False


def _field(number: int, value: bytes) -> bytes:
    return bytes((number << 3 | 2, *_varint(len(value)))) + value


def _number(number: int, value: int) -> bytes:
    return bytes((number << 3, *_varint(value)))


def _fields(message: bytes) -> dict[int, int | bytes]:
    """Return a message's numbers and bytes by their fields' numbers."""
    found, place = dict[int, int | bytes](), 0
    while place < len(message):
        tag, place = _read(message, place)
        value, place = _read(message, place)
        found[tag >> 3] = value
        if tag & 7 == 2:
            found[tag >> 3] = message[place : place + value]
            place += value
    return found


def _read(message: bytes, place: int) -> tuple[int, int]:
    """Return the number at a place, and where it ends."""
    value = shift = 0
    while message[place] > 127:
        value |= (message[place] & 127) << shift
        place, shift = place + 1, shift + 7
    return value | message[place] << shift, place + 1


def _varint(value: int) -> Iterator[int]:
    while value > 127:
        yield value & 127 | 128
        value >>= 7
    yield value

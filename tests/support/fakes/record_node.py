"""A node's `RecordStore` over a replayed election, with real files and no cluster."""

import asyncio
import json
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar, cast

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from quorate_node.cluster.peer_rpc import PeerRpc
from quorate_node.sealed.record.record_store import RecordStore
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import from_base64
from quorate_record.formats import archive
from quorate_replication import Elections, Outcome, Replica
from quorate_replication.cluster_config import ClusterConfig, ClusterMember
from quorate_replication.raft.peer_rpc import Reply
from support import trust
from support.raft.peer_stub import AskingLine
from support.state.replay import Replay

T = TypeVar("T")


class LoneReplica(AskingLine):
    """A replica that leads, is always current, and has no peers to answer its questions."""

    def __init__(self, replay: Replay) -> None:
        super().__init__()
        self.replay = replay
        self.status = _Status()

    async def read(self, query: Callable[[Elections], T]) -> T:
        return query(self.replay.state)

    async def read_latest(self, query: Callable[[Elections], T], _: float) -> T:
        return query(self.replay.state)

    async def barrier(self, _: float) -> None:
        pass

    async def propose(self, command: pb.Command, _: float) -> Outcome:
        return self.replay.propose(command)

    changes = 0

    async def wait_for_change(self, _: int | None = None) -> None:
        await asyncio.sleep(0.01)

    async def ask(self, peer: str, question: bytes, timeout_s: float) -> bytes | None:
        del peer, question, timeout_s
        return None


class _Status:
    leader = "n1"
    configuration = ClusterConfig((ClusterMember("n1", votes=True),))


def keeper(folder: Path, replay: Replay) -> RecordStore:
    """Return an open `RecordStore` for a replayed election."""
    lone_replica = LoneReplica(replay)
    peer_rpc = PeerRpc(lone_replica, cast(Reply, None))
    replica = cast(Replica, lone_replica)
    store = RecordStore("n1", folder, replica, peer_rpc, authority, lambda: replay.now_us)
    store.open()
    return store


def record(of: RecordStore, e: bytes) -> bytes:
    """Build the record of the election with hash `e` in the store `of`, and return its bytes."""
    built = asyncio.run(of.records.record(e, 1))
    assert built is not None
    return of.store.read(built.sha256)


def authority() -> bytes:
    """Return the sample election's CA certificate as PEM."""
    written = json.loads(trust.member(archive.CERTIFICATES))["ca"]
    return x509.load_der_x509_certificate(from_base64(written)).public_bytes(Encoding.PEM)

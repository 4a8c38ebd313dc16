"""Three receipt-signing nodes of `support.trust`'s election, in one event loop and without Raft.

Each node has its own signing log. A test passes a coroutine function to `among_three`.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from typing import Any, TypeVar, cast

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_common.data_format import LATEST_FORMAT
from quorate_node.cluster.peer_rpc import PeerRpc
from quorate_node.sealed.comparison import BoardComparer
from quorate_node.sealed.receipts import EagerSigner, ReceiptCollector, ReceiptSigner
from quorate_node.sealed.signed_log import SignedLog
from quorate_proto.internal import command_pb2 as pb
from quorate_replication import Elections, EngineStatus, Outcome, Replica
from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.raft.peer_rpc import OnNotification, Reply
from quorate_replication.state.ballot_box.sealed import AcceptedBallot, CastBatch
from support import trust
from support.disks.crashing_disk import CrashingDisk

T = TypeVar("T")
VECTORS = trust.vectors()
E = bytes.fromhex(VECTORS["E"])


def key_of(number: int) -> Ed25519PrivateKey:
    """Return a node's key for receipts."""
    seed = VECTORS["nodes"][number - 1]["receipt_seed"]
    return Ed25519PrivateKey.from_private_bytes(bytes.fromhex(seed))


def ballots() -> list[AcceptedBallot]:
    """Return the election's ballots, in the order of the test vectors' receipt."""
    by_name = {ballot["name"]: ballot for ballot in VECTORS["ballots"]}
    return [_cast(by_name[name]) for name in VECTORS["receipts"]["order"]]


def _cast(vector: dict[str, Any]) -> AcceptedBallot:
    key = bytes.fromhex(vector["key"])
    ballot = bytes.fromhex(vector["c"][0])
    signature = bytes.fromhex(vector["signature"])
    return AcceptedBallot(E, vector["number"], key, ballot, signature)


class OneState:
    """A replica over a state that the test supplies. It passes accepted ballots to `hear`."""

    def __init__(self, state: Elections, hear: "Callable[[list[AcceptedBallot]], None]") -> None:
        self.state = state
        self._hear = hear
        self._changed = asyncio.Event()
        self.status = EngineStatus(configuration=ClusterConfig(format=LATEST_FORMAT))

    async def barrier(self, _: float) -> None:
        """Return at once, since this replica never lags."""

    async def read_latest(self, query: Callable[[Elections], T], _: float) -> T:
        return query(self.state)

    async def read(self, query: Callable[[Elections], T]) -> T:
        return query(self.state)

    def peek(self, query: Callable[[Elections], bool]) -> bool:
        return query(self.state)

    changes = 0

    async def wait_for_change(self, _: int | None = None) -> None:
        await self._changed.wait()

    def announce(self) -> None:
        """Wake the tasks that wait for a change."""
        self._changed.set()
        self._changed = asyncio.Event()

    async def propose(self, command: pb.Command, _: float) -> Outcome:
        """Apply a command at once, and return its outcome."""
        now_us = self.state.clock.now_us
        batch = pb.Batch(version=LATEST_FORMAT, proposer="n1", clock_us=now_us, commands=[command])
        [outcome] = self.state.apply(batch)
        if self.state.cast:
            self._hear(self.state.cast.copy())
        return outcome


class Node:
    """One node, which is also its own transport to the others. While `gone`, it is silent."""

    def __init__(
        self, number: int, state: Elections, nodes: "dict[str, Node]", key: Ed25519PrivateKey
    ) -> None:
        self.name = f"n{number}"
        self.reply: Reply | None = None
        self.on_notification: OnNotification = lambda _peer, _content: None
        self.nodes = nodes
        self.gone = False
        self.silences = dict[str, float]()
        self.asked = 0
        self.was_asked = asyncio.Event()
        self.disk = CrashingDisk()
        self.replica = OneState(state, self._tell_all)
        self.questions = PeerRpc(self, _status)
        replica = cast(Replica, self.replica)
        self.receipts = ReceiptSigner(replica)
        self.receipts.open(key, SignedLog(self.disk))
        self.notary = EagerSigner(self.name, self.receipts, self.questions)
        self.gathering = ReceiptCollector(
            self.receipts, self.notary, self.questions.ask, self.questions.on
        )
        self.comparing = BoardComparer(
            self.receipts, self.questions.ask, self.questions.on, self.questions.silent_s
        )

    def _tell_all(self, ballots: list[AcceptedBallot]) -> None:
        for node in self.nodes.values():
            node.apply(ballots, self.name)

    def apply(
        self, ballots: list[AcceptedBallot], proposer: str = "n1", later: int = 0
    ) -> Sequence[str]:
        """Deliver ballots as the log would. Return the names of the nodes that sign for them."""
        asyncio.get_running_loop().call_soon(self.replica.announce)
        return self.notary.applied(CastBatch(proposer, ballots), later)

    async def get_ready(self) -> None:
        """Load the election as its first ballot would, without signing a ballot."""
        await self.receipts.definition(E)
        self.receipts.signed_log.count(E)

    def notify(self, peer: str, content: bytes) -> None:
        """Deliver a notification to a peer."""
        if not self.gone:
            self.nodes[peer].on_notification(self.name, content)

    def silent_s(self, peer: str) -> float:
        """Return for how long a peer has been silent, as the test has set it in `silences`."""
        return self.silences.get(peer, 0.0)

    async def ask(self, peer: str, question: bytes, timeout_s: float) -> bytes | None:
        """Return a peer's reply, or None if it gives none in time."""
        node = self.nodes[peer]
        node.asked += 1
        node.was_asked.set()
        if node.gone or node.reply is None:
            return None
        try:
            async with asyncio.timeout(timeout_s):
                return await node.reply(question, timeout_s)
        except (TimeoutError, LookupError):
            return None


async def _status(question: bytes, _: float) -> bytes:
    return question


Talk = Callable[[Node, Node, Node], Awaitable[None]]


def among_three(
    state: Elections, talk: Talk, key_of: Callable[[int], Ed25519PrivateKey] = key_of
) -> None:
    """Run `talk` with three nodes that share one state."""

    async def run() -> None:
        nodes = dict[str, Node]()
        for number in (1, 2, 3):
            nodes[f"n{number}"] = Node(number, state, nodes, key_of(number))
        running = [asyncio.create_task(node.receipts.run()) for node in nodes.values()]
        async with asyncio.timeout(20):
            await talk(*nodes.values())
        for task in running:
            task.cancel()

    asyncio.run(run())

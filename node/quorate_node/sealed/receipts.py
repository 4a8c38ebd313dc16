"""Receipts for sealed ballots: Merkle trees of ballots, signed by a majority of the nodes.

A receipt proves to a voter that the cluster has accepted their ballot. It has the ballot's path in
a tree and the nodes' signatures of that tree, so one signature serves many ballots.

`ReceiptSigner` signs for this node. `EagerSigner` is the fast path, which signs an entry's ballots
as it is applied. `ReceiptCollector` assembles the signatures at the node that the voter called.

An entry is an entry of the Raft log, and may hold many ballots. Its proposer is the node that their
voters called. For example, a voter calls n2 in a cluster of three, whose leader is n1:

1. n2 proposes an entry with the ballot, and the entry is committed.
2. As n1 and n2 apply it, each writes its ballots to its signed log and signs their tree.
3. n1 pushes its signature to n2, which now has a majority and returns the receipt.
4. If that signature is late, n2 requests one from n1 or n3.

`sealed/__init__.py` defines the other terms, such as board and signed log.
"""

import asyncio
from asyncio import FIRST_COMPLETED
from collections import OrderedDict, deque
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from functools import lru_cache, partial
from itertools import islice
from queue import SimpleQueue
from threading import Thread
from typing import Generic, NamedTuple, NoReturn, TypeVar

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_common.watchdog import watchdog
from quorate_node.cluster.peer_rpc import SIGN_BALLOTS, PeerRpc, RpcHandler
from quorate_node.sealed.receipt_key import FOLDER
from quorate_node.sealed.signed_log import SignedLog
from quorate_node.timers import next_tick, wait_for_change
from quorate_proto.signing.ed25519 import SIGNATURE_BYTES, is_signed
from quorate_proto.signing.encoding import digest, u64
from quorate_record.formats import signed_messages
from quorate_record.formats.ballots import Proof, Receipt, receipt_tree
from quorate_record.formats.definition import HASH_BYTES, PUBLIC_KEY_BYTES, Definition
from quorate_record.formats.signed_messages import Signed
from quorate_replication import ClusterError, Elections, Replica
from quorate_replication.errors import FailStop, disk_failure
from quorate_replication.runtime import fail_stop, post, set_exception, set_result
from quorate_replication.state.ballot_box.sealed import AcceptedBallot, CastBatch
from quorate_replication.state.commands.sealed_ballots import stored_ballot

T = TypeVar("T")


class WorkerThread:
    """Runs functions in order on one thread, at a third of the CPU cost of `asyncio.to_thread`.

    Create it in the event loop. The thread starts on first use and ends with the process.
    """

    def __init__(self, name: str) -> None:
        self._loop = asyncio.get_running_loop()
        self._work: SimpleQueue[Callable[[], None]] = SimpleQueue()
        self._thread = Thread(target=self._run, name=name, daemon=True)

    async def do(self, work: Callable[[], T]) -> T:
        """Run `work` in the thread and return its result. Cancelled work is not started."""
        self._start()
        future: asyncio.Future[T] = self._loop.create_future()
        self._work.put(partial(self._run_one, work, future))
        return await future

    def watched(self) -> AbstractContextManager[None]:
        """Return the watchdog for this thread."""
        self._start()
        return watchdog(f"the {self._thread.name} thread", self._work.put)

    def _start(self) -> None:
        if not self._thread.is_alive():
            self._thread.start()

    def _run(self) -> None:
        while True:
            job = self._work.get()
            job()

    def _run_one(self, work: Callable[[], T], future: "asyncio.Future[T]") -> None:
        """Run `work`, and pass its result or its exception to the event loop."""
        if future.cancelled():
            return
        try:
            post(self._loop, set_result, future, work())
        except Exception as error:  # noqa: BLE001 - passed on to the caller
            post(self._loop, set_exception, future, error)


R = TypeVar("R")

MAX_BATCH_SIZE = 1000


class Batcher(Generic[T, R]):
    """Batches the items that arrive while the previous batch is processed. A lone item never waits.

    `work` takes at most `MAX_BATCH_SIZE` items and returns a result for each.
    """

    def __init__(self, work: Callable[[Sequence[T]], Awaitable[Sequence[R]]]) -> None:
        self._work = work
        self._waiting: list[tuple[T, asyncio.Future[R]]] = []
        self._working: asyncio.Task[None] | None = None

    async def do(self, item: T) -> R:
        """Return the result for one item. Raises what `work` raises."""
        future: asyncio.Future[R] = asyncio.get_running_loop().create_future()
        self._waiting.append((item, future))
        if self._working is None:
            self._working = asyncio.create_task(self._run())
        return await future

    async def _run(self) -> None:
        """Process batches until no item is waiting."""
        while self._waiting:
            batch = self._waiting[:MAX_BATCH_SIZE]
            self._waiting = self._waiting[MAX_BATCH_SIZE:]
            try:
                results = await self._work([item for item, _ in batch])
            except Exception as error:  # noqa: BLE001 - passed on to the callers
                for _, future in batch:
                    set_exception(future, error)
                continue
            for (_, future), result in zip(batch, results, strict=True):
                set_result(future, result)
        self._working = None


class ReceiptTree:
    """A Merkle tree of one election's ballots, and the nodes' signatures of it.

    The more ballots a tree has, the less its signatures cost for each.
    """

    def __init__(self, definition: Definition, ballots: Sequence[AcceptedBallot]) -> None:
        self.definition = definition
        self.ballots = ballots
        self._hashes = [digest(cast.ballot) for cast in ballots]
        leaves = [
            signed_messages.receipt_leaf(cast.election, cast.key, ballot_hash, cast.signature)
            for cast, ballot_hash in zip(ballots, self._hashes, strict=True)
        ]
        head, self._paths = receipt_tree(leaves)
        self.root = head.root
        self.message = signed_messages.receipts(definition.cluster, head)
        """The bytes that nodes sign."""
        self.signatures = dict[int, bytes]()
        """The verified signatures, by node number in the definition."""

    @property
    def missing_signatures(self) -> int:
        """The number of signatures still needed for a majority."""
        return max(0, self.definition.majority - len(self.signatures))

    def add_signature(self, number: int, signature: bytes | None) -> bool:
        """Add the signature of the node with this number if it is valid. Return whether it was."""
        key = self.definition.nodes[number - 1].key
        if signature is None or not is_signed(key, self.message, signature):
            return False
        self.signatures[number] = signature
        return True

    def proof(self, index: int) -> Proof:
        """Return the inclusion proof for the ballot at an index."""
        signatures = [Signed(number, signature) for number, signature in self.signatures.items()]
        return Proof(index, self._paths[index], tuple(sorted(signatures)), len(self.ballots))

    def receipt(self, index: int) -> Receipt:
        """Return the receipt for the ballot at an index, with the signatures so far."""
        cast = self.ballots[index]
        proofs = (self.proof(index),) if self.signatures else ()
        return Receipt(self._hashes[index], cast.election, cast.key, proofs, cast.signature)


def signing_order(definition: Definition, proposer: str, leader: str) -> list[tuple[int, str]]:
    """Return the nodes' numbers and names, in the order in which they sign for a proposer.

    The proposer comes first. The leader is next, since it has every entry earliest. The rest follow
    from the proposer's position, which spreads the load.
    """
    nodes = [(number, node.name) for number, node in enumerate(definition.nodes, 1)]
    proposer_number = next((number for number, name in nodes if name == proposer), 0)
    rotated = nodes[proposer_number:] + nodes[:proposer_number]  # begins after the proposer

    def rank(node: tuple[int, str]) -> int:
        _, name = node
        if name == proposer:
            return 0
        return 1 if name == leader else 2

    return sorted(rotated, key=rank)  # the sort is stable, so the rest keep their order


FLUSH_INTERVAL_S = 0.5
"""How long applied ballots may be queued before they are written to the signed log."""
CATCH_UP_S = 1.0
"""The timeout for the read barrier that fetches a ballot which this node lacks."""
MAX_WRITE_BALLOTS = 500
"""The most queued ballots in one write, since a write holds the signed log's lock."""
SIGNATURE_CACHE_SIZE = 20_000
"""The cache avoids verifying a ballot twice, as when it is cast and again when it is signed for."""
_is_signed = lru_cache(SIGNATURE_CACHE_SIZE)(is_signed)


def has_valid_signature(cast: AcceptedBallot) -> bool:
    """Return whether the voter's signature on a ballot is valid."""
    # The sizes are checked first, because the cache keeps its arguments and clients choose them.
    if (
        len(cast.election) != HASH_BYTES
        or len(cast.key) != PUBLIC_KEY_BYTES
        or len(cast.signature) != SIGNATURE_BYTES
    ):
        return False
    message = signed_messages.ballot(cast.election, cast.key, cast.ballot)
    return _is_signed(cast.key, message, cast.signature)


class ReceiptSigner:
    """Signs for the ballots that this node has applied. Create it in the event loop.

    Rule 1: it signs only ballots that it holds, has verified, and has written to the signed log.
    Rule 2: all other applied ballots are written shortly after, in batches. Their signatures are
    verified when needed: for a receipt, as evidence, or for the board.
    Rule 3: before the node compares the board with the signed logs (see `comparison`), it seals its
    own log, and then signs only ballots in that log or on the board. Otherwise a leader could get a
    receipt that contradicts the signed board.
    """

    signed_log: SignedLog
    _key: Ed25519PrivateKey

    def __init__(
        self, replica: Replica, stop_node: Callable[[FailStop], NoReturn] = fail_stop
    ) -> None:
        self._replica = replica
        self._stop_node = stop_node
        self.check_files: Callable[[], None] = lambda: None
        """Raises OSError if the key or the signed log has left its path."""
        self.public_key = b""
        """The public half of this node's receipt key. It is empty until `open` is called."""
        self.statement_keys = dict[bytes, Ed25519PrivateKey]()
        """The keys that sign attestations, by public key.

        Beside this node's own key, they are old keys that finish elections from before a restore.
        """
        self._loop = asyncio.get_running_loop()
        self._unlogged = deque[AcceptedBallot]()  # appended to by the Raft thread
        self._arrived = asyncio.Event()  # set when `_unlogged` has got ballots
        self._is_notified = False  # spares the Raft thread from waking the loop for every entry
        self._writing = asyncio.Lock()
        self._worker = WorkerThread("receipts")
        self.definitions: dict[bytes, Definition] = {}
        """The definitions of the elections seen so far, by election hash."""

    @property
    def leader(self) -> str:
        """The leader's name, or "". The leader has applied everything that this node has."""
        return self._replica.status.leader

    def open(
        self,
        key: Ed25519PrivateKey,
        signed_log: SignedLog,
        restored: Iterable[Ed25519PrivateKey] = (),
    ) -> None:
        """Start signing, once the data folder is known to be this node's.

        `restored` are the old cluster's receipt keys, if this one was restored from a backup.
        """
        self._key = key
        self.signed_log = signed_log
        self.public_key = key.public_key().public_bytes_raw()
        self.statement_keys = {
            private_key.public_key().public_bytes_raw(): private_key
            for private_key in (key, *restored)
        }

    def sign(self, tree: ReceiptTree) -> int:
        """Sign a tree of verified, logged ballots, and return this node's number.

        Returns 0, and signs nothing, if the definition does not list this node's key.
        """
        for number, node in enumerate(tree.definition.nodes, 1):
            if node.key == self.public_key:
                tree.signatures[number] = self._key.sign(tree.message)
                return number
        return 0

    # ------------------------------------------------------------------ in the raft thread

    def sign_now(
        self, definition: Definition, ballots: Sequence[AcceptedBallot]
    ) -> ReceiptTree | None:
        """Log and sign an entry's valid ballots, and return their tree.

        Returns None if this node cannot sign for any of them without blocking.
        """
        valid_ballots = list(filter(has_valid_signature, ballots))
        if not valid_ballots or not self.public_key:  # there is no key before `open`
            return None
        election_hash = valid_ballots[0].election
        append = partial(self.signed_log.try_append, election_hash, valid_ballots)
        is_logged = self._run_or_stop(append)
        if not is_logged:
            return None
        tree = ReceiptTree(definition, valid_ballots)
        return tree if self.sign(tree) else None

    def log_later(self, ballots: Iterable[AcceptedBallot]) -> None:
        """Queue an entry's ballots for the signed log."""
        self._unlogged.extend(ballots)
        if not self._is_notified:
            self._is_notified = True
            post(self._loop, self._arrived.set)

    # ------------------------------------------------------------------ in the event loop

    async def run(self) -> None:
        """Write queued ballots to the signed log, until cancelled."""
        with self._worker.watched():
            while True:
                await self._arrived.wait()
                # Wait, so that more ballots share a write. An election's first ballots do not wait,
                # because `flush` also loads the definition that `EagerSigner` needs.
                if self._unlogged and self._unlogged[0].election in self.definitions:
                    await next_tick(FLUSH_INTERVAL_S)
                self._arrived.clear()
                self._is_notified = False  # before the flush, so that later ballots notify again
                await self.flush()

    async def flush(self) -> None:
        """Return when all ballots that were applied so far are on disk."""
        # If the signed log is not open yet, this line fails before any ballot leaves the queue.
        append = self.signed_log.append
        async with self._writing:
            # The number of writes is fixed here, so ballots that keep arriving delay no caller.
            for _ in range(0, len(self._unlogged), MAX_WRITE_BALLOTS):
                count = min(len(self._unlogged), MAX_WRITE_BALLOTS)
                ballots = [self._unlogged.popleft() for _ in range(count)]
                # The ballots have left the queue, so a cancellation must not skip their write.
                await asyncio.shield(self._run_on_disk(partial(append, ballots)))

                # `EagerSigner` needs the definition in the cache. Without it, ballots are signed
                # on request.
                for election_hash in {cast.election for cast in ballots}:
                    with suppress(LookupError, ClusterError):
                        await self.definition(election_hash)

    async def begin(self, in_progress: Iterable[bytes]) -> None:
        """Begin a new signed log; see `SignedLog.begin`."""
        await self._run_on_disk(partial(self.signed_log.begin, in_progress))

    async def seal(self, election_hash: bytes, count: int, board: Iterator[AcceptedBallot]) -> None:
        """Log the `count` ballots of the board, then seal the election's log (rule 3)."""
        await self.flush()
        logged_count = await self._run_on_disk(partial(self.signed_log.count, election_hash))
        if logged_count != count:  # otherwise the board is not read at all
            while ballots := await asyncio.to_thread(list, islice(board, MAX_WRITE_BALLOTS)):
                await self._run_on_disk(partial(self.signed_log.append, ballots))
        await self._run_on_disk(partial(self.signed_log.seal, election_hash))

    async def remove_deleted(self) -> None:
        """Remove the ballots of each deleted election from the signed log, until cancelled."""
        removed = set[bytes]()
        while True:
            since = self._replica.changes
            deleted = await self._replica.read(_read_deleted_hashes)
            for election_hash in deleted - removed:
                await self._run_on_disk(partial(self.signed_log.delete, election_hash))
                removed.add(election_hash)
            await next_tick(FLUSH_INTERVAL_S)
            await wait_for_change(self._replica, since)

    async def stored(self, election_hash: bytes, number: int) -> AcceptedBallot | None:
        """Return a voter's accepted ballot in an election."""
        return await self._replica.read(lambda state: stored_ballot(state, election_hash, number))

    async def verify_and_log(
        self, election_hash: bytes, numbers: Sequence[int]
    ) -> list[AcceptedBallot]:
        """Return the ballots with these voter numbers, once they are verified and logged.

        If this node has not applied one of them yet, wait for it. The caller sets the timeout.

        Raises LookupError if one has an invalid signature, or arrived after the board.
        """
        by_number = dict[int, AcceptedBallot]()
        while missing := [number for number in numbers if number not in by_number]:
            since = self._replica.changes
            query = partial(_read_stored_ballots, election_hash, missing)
            by_number |= await self._replica.read(query)
            if missing[-1] not in by_number:  # the query stopped at a ballot that is not here yet
                await self._catch_up(since)
        ballots = [by_number[number] for number in numbers]

        def verify_and_append() -> bool:
            return all(map(has_valid_signature, ballots)) and self.signed_log.append(ballots)

        if not await self._run_on_disk(verify_and_append):
            raise LookupError("what was cast is not signed by its voter, or is on no board")
        return ballots

    async def _catch_up(self, since: int) -> None:
        """Wait for entries that another node has applied.

        The read barrier asks the leader how far the log is committed, rather than wait to be told.
        `since` is the value of `Replica.changes` before the last read.
        """
        with suppress(ClusterError):
            await self._replica.barrier(CATCH_UP_S)
        await self._replica.wait_for_change(since)

    async def sign_statement(
        self, kind: int, name: bytes, message: bytes, key: bytes = b""
    ) -> bytes | None:
        """Log and sign a statement. Return None if the signed log has a conflicting one.

        The statement is an attestation, and `message` has its bytes. Two statements conflict if
        they have the same `kind` (an `Attest.Kind`) and `name` (an election's hash or id), but
        different messages. `key` is the public key to sign with. The default is this node's own.
        """
        first_message = await self._run_on_disk(
            lambda: self.signed_log.record_statement(kind, name, message)
        )
        private_key = self.statement_keys[key or self.public_key]
        if first_message != message:
            return None
        return private_key.sign(message)

    async def definition(self, election_hash: bytes) -> Definition:
        """Return the definition of an election. Raises LookupError if there is none."""
        if election_hash not in self.definitions:
            election = await self._replica.read(lambda state: state.sealed(election_hash))
            if election is None:
                raise LookupError("no sealed election of that name")
            self.definitions[election_hash] = election.box.terms
        return self.definitions[election_hash]

    async def _run_on_disk(self, work: Callable[[], T]) -> T:
        """Run `work` on the signed log in the worker thread, and stop the process if it fails."""
        # The worker thread does the stopping, since the caller may have been cancelled.
        return await self._worker.do(partial(self._run_or_stop, work))

    def _run_or_stop(self, work: Callable[[], T]) -> T:
        """Run a write to the signed log, and stop the process if it fails."""
        try:
            result = work()
            self.check_files()  # what was logged earlier is signed again without a sync
        except OSError as error:
            self._stop_node(disk_failure("write down what this node signs in", FOLDER, error))
        return result


def _read_stored_ballots(
    election_hash: bytes, numbers: Iterable[int], state: Elections
) -> dict[int, AcceptedBallot]:
    """Return voters' ballots, up to the first voter without one."""
    by_number = dict[int, AcceptedBallot]()
    for number in numbers:
        cast = stored_ballot(state, election_hash, number)
        if cast is None:
            break
        by_number[cast.number] = cast
    return by_number


def _read_deleted_hashes(state: Elections) -> set[bytes]:
    """Return the hashes of the sealed elections whose ballots were deleted."""
    return {election.box.e for election in state.all_sealed() if election.deletion is not None}


K = TypeVar("K")
V = TypeVar("V")

MAX_EAGER_BALLOTS = 64
"""Larger entries are not signed eagerly. This many block the Raft thread for about 10 ms."""
MAX_EAGER_LAG = 32
"""A node that is more committed entries behind is catching up, and does not sign old ballots."""
MAX_HANDOFF_ITEMS = 1000
"""The most unclaimed ballots or signatures that are kept."""
_ROOT_BYTES = 32
_NOTIFICATION_BYTES = _ROOT_BYTES + SIGNATURE_BYTES


class Handoff(Generic[K, V]):
    """A bounded map that passes items between threads. The oldest is dropped when it is full."""

    def __init__(self) -> None:
        self._items = OrderedDict[K, V]()

    def put(self, key: K, item: V) -> None:
        """Add an item."""
        self._items[key] = item
        if len(self._items) > MAX_HANDOFF_ITEMS:
            with suppress(KeyError):  # emptied in the meantime
                self._items.popitem(last=False)

    def take(self, key: K) -> V | None:
        """Remove and return an item, or None."""
        return self._items.pop(key, None)


class PendingTree(NamedTuple):
    """The tree of an entry that this node has proposed, while it waits for signatures."""

    tree: ReceiptTree
    expected: dict[str, int]
    """The nodes whose pushed signatures are outstanding, with their numbers."""
    finished: asyncio.Event
    """Set in the event loop when no more signatures will come."""


class EagerSigner:
    """Signs an entry's ballots in the Raft thread as it is applied. Create it in the event loop.

    Waking another thread or asking another node costs as much as verifying a signature. Signing
    here avoids both, and the leader's signature travels with its commit message.

    Rule 1: the first majority of `signing_order` signs, and each pushes the tree's root and its
    signature to the proposer.
    Rule 2: it does only quick work, and nothing depends on it. `ReceiptCollector` requests whatever
    is skipped or lost.
    """

    def __init__(self, name: str, receipts: ReceiptSigner, rpc: PeerRpc) -> None:
        self.name = name
        self._receipts = receipts
        self._rpc = rpc
        self._loop = asyncio.get_running_loop()
        self.pending = Handoff[AcceptedBallot, tuple[PendingTree, int]]()
        """Each ballot's tree and index, stored before the proposal returns."""
        self.signatures = Handoff[tuple[str, bytes], bytes]()
        """Pushed signatures, not yet verified, by sender and root."""
        self.silent = set[str]()
        """The nodes that timed out and have pushed nothing since."""
        self.awaited = dict[bytes, asyncio.Event]()
        """Events to set when a signature arrives, by root."""
        rpc.on_notify(SIGN_BALLOTS, self._on_signature)

    def applied(self, entry_ballots: CastBatch, lag: int) -> Sequence[str]:
        """Handle an applied entry's ballots, and return the names of the nodes that sign them.

        `lag` is the number of committed entries that this node has yet to apply.
        """
        proposer, ballots = entry_ballots
        definition = self._eager_definition(ballots) if lag <= MAX_EAGER_LAG else None
        if definition is None:
            self._receipts.log_later(ballots)
            return []

        signers = self._choose_signers(definition, proposer)
        tree = self._receipts.sign_now(definition, ballots) if self.name in signers else None
        if tree is None:  # this node is not one of the signers, or cannot sign without blocking
            self._receipts.log_later(ballots)
        elif proposer == self.name:
            # The voters called this node, so `ReceiptCollector` will ask for their ballots' tree.
            other_signers = {name: number for name, number in signers.items() if name != proposer}
            pending = PendingTree(tree, other_signers, asyncio.Event())
            for index, cast in enumerate(tree.ballots):
                self.pending.put(cast, (pending, index))
        else:
            # This node signs for another node's voters, and pushes its signature to that node.
            (own_signature,) = tree.signatures.values()
            self._rpc.notify(proposer, SIGN_BALLOTS, tree.root + own_signature)
        return list(signers)

    def _eager_definition(self, ballots: Sequence[AcceptedBallot]) -> Definition | None:
        """Return the cached definition if the ballots are few and of one election, or else None."""
        if len(ballots) > MAX_EAGER_BALLOTS:
            return None
        election_hash = ballots[0].election
        if any(cast.election != election_hash for cast in ballots):
            return None
        return self._receipts.definitions.get(election_hash)

    def _choose_signers(self, definition: Definition, proposer: str) -> dict[str, int]:
        """Return the signers' numbers by name (rule 1).

        There are no signers if the definition does not list the proposer.
        """
        nodes = signing_order(definition, proposer, self._receipts.leader)
        _, first_name = nodes[0]
        if first_name != proposer:
            return {}
        return {name: number for number, name in nodes[: definition.majority]}

    def _on_signature(self, peer: str, content: bytes) -> None:
        """Store a signature that another node has pushed, and wake the task that waits for it."""
        if len(content) != _NOTIFICATION_BYTES:
            return
        root = content[:_ROOT_BYTES]
        signature = content[_ROOT_BYTES:]
        self.signatures.put((peer, root), signature)
        self.silent.discard(peer)
        arrived = self.awaited.get(root)
        if arrived is not None:
            post(self._loop, arrived.set)


REQUEST_TIMEOUT_S = 0.25
HEDGE_DELAY_S = 0.03
"""How long a signature is awaited before further nodes are asked."""
_NUMBER_BYTES = 8

Ask = Callable[[str, int, bytes, float], Awaitable[bytes | None]]
"""`PeerRpc.ask`: takes a node's name, the kind of request, its content and a timeout."""


class ReceiptCollector:
    """Collects a majority's signatures for receipts, and serves this node's to the others.

    Rule 1: signatures for a new ballot are normally pushed (`EagerSigner`). Missing ones, and those
    for a repeated ballot, are requested.
    Rule 2: only as many nodes are asked as a majority needs, and more if one is late.
    Rule 3: the wait is short. A voter who gets too few signatures asks again.

    A request has the election hash and voter numbers (u64 each). The response is a signature for
    the tree of their ballots in that order. `ask` and `on` are the methods of `PeerRpc`.
    """

    def __init__(
        self,
        receipts: ReceiptSigner,
        eager_signer: EagerSigner,
        ask: Ask,
        on: Callable[[int, RpcHandler], None],
    ) -> None:
        self.receipts = receipts
        self._eager_signer = eager_signer
        self._ask = ask
        self._batchers: dict[bytes, Batcher[AcceptedBallot, Receipt]] = {}  # by election hash
        self._finishing: dict[ReceiptTree, asyncio.Task[None]] = {}  # one task for each tree
        self._late = set[str]()  # nodes that missed their last request
        on(SIGN_BALLOTS, self._answer)

    async def receipt(self, cast: AcceptedBallot) -> Receipt:
        """Return the receipt for an accepted ballot. Raises LookupError."""
        tree_and_index = self._eager_signer.pending.take(cast)
        if tree_and_index is None:  # it was not signed eagerly, or the voter asks again
            election_hash = cast.election
            if election_hash not in self._batchers:
                self._batchers[election_hash] = Batcher(partial(self._sign_batch, election_hash))
            return await self._batchers[election_hash].do(cast)

        pending, index = tree_and_index
        self._take_pushed(pending)
        if pending.tree.missing_signatures and not pending.finished.is_set():
            if pending.tree not in self._finishing:
                self._finishing[pending.tree] = asyncio.create_task(self._finish(pending))
            await pending.finished.wait()
        return pending.tree.receipt(index)

    # ------------------------------------------------------------------ pushed signatures

    def _take_pushed(self, pending: PendingTree) -> None:
        """Verify the signatures that were pushed so far, and add the valid ones to the tree."""
        for name in list(pending.expected):
            signature = self._eager_signer.signatures.take((name, pending.tree.root))
            if signature is not None:
                pending.tree.add_signature(pending.expected.pop(name), signature)

    async def _finish(self, pending: PendingTree) -> None:
        """Wait for pushed signatures, request any that are still missing, and wake the callers."""
        try:
            await self._await_pushed(pending)
            if pending.tree.missing_signatures:
                await self._request_signatures(pending.tree, sign_here=False)
        finally:
            del self._finishing[pending.tree]
            pending.finished.set()

    async def _await_pushed(self, pending: PendingTree) -> None:
        """Wait briefly for pushed signatures, except from nodes that timed out last time."""
        eager_signer = self._eager_signer
        root = pending.tree.root
        arrived = asyncio.Event()
        eager_signer.awaited[root] = arrived
        try:
            async with asyncio.timeout(HEDGE_DELAY_S):
                self._take_pushed(pending)
                while pending.expected.keys() - eager_signer.silent:
                    await arrived.wait()
                    arrived.clear()
                    self._take_pushed(pending)
        except TimeoutError:
            eager_signer.silent.update(pending.expected)
        finally:
            eager_signer.awaited.pop(root, None)

    # ------------------------------------------------------------------ requested signatures

    async def _sign_batch(
        self, election_hash: bytes, ballots: Sequence[AcceptedBallot]
    ) -> Sequence[Receipt]:
        """Return the receipts for ballots that were not signed eagerly, from one new tree."""
        tree = ReceiptTree(await self.receipts.definition(election_hash), ballots)
        await self._request_signatures(tree, sign_here=True)
        return [tree.receipt(index) for index in range(len(ballots))]

    async def _request_signatures(self, tree: ReceiptTree, *, sign_here: bool) -> None:
        """Request the missing signatures, and add those that arrive in time.

        With `sign_here`, this node's own signature is missing too, and it signs meanwhile.
        """
        nodes = tree.definition.nodes
        voter_numbers = [cast.number for cast in tree.ballots]
        request = tree.ballots[0].election + b"".join(map(u64, voter_numbers))
        unasked_nodes = iter(self._rank_other_nodes(tree))
        in_flight = dict[asyncio.Future[bytes | None], tuple[int, str]]()

        def ask_more_nodes(count: int) -> None:
            for number, name in islice(unasked_nodes, count):
                answer = self._ask(name, SIGN_BALLOTS, request, REQUEST_TIMEOUT_S)
                in_flight[asyncio.ensure_future(answer)] = number, name

        # Ask for just enough signatures. The other nodes work while this one signs.
        if sign_here and any(node.key == self.receipts.public_key for node in nodes):
            ask_more_nodes(tree.missing_signatures - 1)
            if not await self._sign_here(tree, voter_numbers):
                ask_more_nodes(1)
        else:
            ask_more_nodes(tree.missing_signatures)

        # Collect the answers. Each node that fails is replaced by the next in line.
        while in_flight and tree.missing_signatures:
            done, _ = await asyncio.wait(
                in_flight, timeout=HEDGE_DELAY_S, return_when=FIRST_COMPLETED
            )
            for task in done:
                number, name = in_flight.pop(task)
                if tree.add_signature(number, task.result()):
                    self._late.discard(name)
                else:
                    self._late.add(name)
                    ask_more_nodes(1)
            if not done:  # all that were asked are late: ask all the rest (rule 2)
                self._late.update(name for _, name in in_flight.values())
                ask_more_nodes(len(nodes))

        for task in in_flight:
            task.cancel()

    def _rank_other_nodes(self, tree: ReceiptTree) -> list[tuple[int, str]]:
        """Return the numbers and names of the other nodes that have not signed, late ones last."""
        own_name = self._eager_signer.name
        prompt_nodes: list[tuple[int, str]] = []
        late_nodes: list[tuple[int, str]] = []
        for number, name in signing_order(tree.definition, own_name, self.receipts.leader):
            if name == own_name or number in tree.signatures:
                continue
            if name in self._late:
                late_nodes.append((number, name))
            else:
                prompt_nodes.append((number, name))
        return prompt_nodes + late_nodes

    async def _sign_here(self, tree: ReceiptTree, numbers: Sequence[int]) -> bool:
        """Add this node's signature if it can sign in time, and return whether it did."""
        with suppress(LookupError, TimeoutError):
            async with asyncio.timeout(REQUEST_TIMEOUT_S):
                stored = await self.receipts.verify_and_log(tree.ballots[0].election, numbers)
            # Only the stored ballots are verified and logged, so the tree must have exactly those.
            return stored == tree.ballots and self.receipts.sign(tree) > 0
        return False

    async def _answer(self, request: bytes) -> bytes:
        """Sign for the ballots that another node names. Return b"" if this node is no signer."""
        election_hash = request[:HASH_BYTES]
        packed_numbers = request[HASH_BYTES:]
        offsets = range(0, len(packed_numbers), _NUMBER_BYTES)
        if not 0 < len(offsets) <= MAX_BATCH_SIZE:
            raise LookupError(f"a tree has 1 to {MAX_BATCH_SIZE} ballots")
        voter_numbers = [
            int.from_bytes(packed_numbers[offset : offset + _NUMBER_BYTES]) for offset in offsets
        ]

        async with asyncio.timeout(REQUEST_TIMEOUT_S):  # regardless of the requester's timeout
            ballots = await self.receipts.verify_and_log(election_hash, voter_numbers)
        definition = await self.receipts.definition(election_hash)
        tree = ReceiptTree(definition, ballots)
        own_number = self.receipts.sign(tree)
        return tree.signatures.get(own_number, b"")

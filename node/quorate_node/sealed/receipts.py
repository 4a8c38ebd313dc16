"""Receipts for sealed ballots: Merkle trees of ballots, signed by a majority of the nodes.

`ReceiptSigner` signs for this node. `EagerSigner` is the fast path, which signs an entry's ballots
as it is applied. `ReceiptCollector` assembles the signatures at the node that the voter called.
"""

import asyncio
from asyncio import FIRST_COMPLETED
from collections import OrderedDict, deque
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import lru_cache, partial
from itertools import islice, takewhile
from queue import SimpleQueue
from threading import Thread
from typing import Generic, NamedTuple, TypeVar

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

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
from quorate_replication.errors import disk_failure
from quorate_replication.runtime import fail_stop, post, set_exception, set_result
from quorate_replication.state.ballot_box.sealed import AcceptedBallot, CastBatch
from quorate_replication.state.commands.sealed import stored_ballot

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
        if not self._thread.is_alive():
            self._thread.start()
        done: asyncio.Future[T] = self._loop.create_future()
        self._work.put(partial(self._do, work, done))
        return await done

    def _run(self) -> None:
        while True:
            self._work.get()()

    def _do(self, work: Callable[[], T], done: "asyncio.Future[T]") -> None:
        if done.cancelled():
            return
        try:
            post(self._loop, set_result, done, work())
        except Exception as error:  # noqa: BLE001 - passed on to the caller
            post(self._loop, set_exception, done, error)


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

    async def do(self, each: T) -> R:
        """Return the result for one item. Raises what `work` raises."""
        done: asyncio.Future[R] = asyncio.get_running_loop().create_future()
        self._waiting.append((each, done))
        if self._working is None:
            self._working = asyncio.create_task(self._run())
        return await done

    async def _run(self) -> None:
        while self._waiting:
            now = self._waiting[:MAX_BATCH_SIZE]
            self._waiting = self._waiting[MAX_BATCH_SIZE:]
            try:
                results = await self._work([each for each, _ in now])
            except Exception as error:  # noqa: BLE001 - passed on to the callers
                for _, done in now:
                    set_exception(done, error)
                continue
            for (_, done), result in zip(now, results, strict=True):
                set_result(done, result)
        self._working = None


class ReceiptTree:
    """A Merkle tree of one election's ballots, and its signatures. Larger trees cost less each."""

    def __init__(self, definition: Definition, ballots: Sequence[AcceptedBallot]) -> None:
        self.definition = definition
        self.ballots = ballots
        self._hashes = [digest(cast.ballot) for cast in ballots]
        leaves = [
            signed_messages.receipt_leaf(cast.election, cast.key, hashed, cast.signature)
            for cast, hashed in zip(ballots, self._hashes, strict=True)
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
        """Add another node's signature if it is valid, and return whether it was."""
        key = self.definition.nodes[number - 1].key
        if signature is None or not is_signed(key, self.message, signature):
            return False
        self.signatures[number] = signature
        return True

    def proof(self, index: int) -> Proof:
        """Return the inclusion proof for the ballot at an index."""
        signed = tuple(map(Signed._make, sorted(self.signatures.items())))
        return Proof(index, self._paths[index], signed, len(self.ballots))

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
    own = next((number for number, name in nodes if name == proposer), 0)
    return sorted(
        nodes[own:] + nodes[:own], key=lambda each: (each[1] != proposer, each[1] != leader)
    )


FLUSH_INTERVAL_S = 0.5
CATCH_UP_S = 1.0
MAX_WRITE_BALLOTS = 500
"""Per deferred write, which holds the signed log's lock."""
SIGNATURE_CACHE_SIZE = 20_000
"""Avoids verifying a ballot again after admission, or on a repeated request."""
_is_signed = lru_cache(SIGNATURE_CACHE_SIZE)(is_signed)
# Checked first, because the cache keeps its arguments and clients choose them.
_SIZES = (HASH_BYTES, PUBLIC_KEY_BYTES, SIGNATURE_BYTES)


def has_valid_signature(cast: AcceptedBallot) -> bool:
    """Return whether the voter's signature on a ballot is valid."""
    sizes = len(cast.election), len(cast.key), len(cast.signature)
    return sizes == _SIZES and _is_signed(
        cast.key, signed_messages.ballot(cast.election, cast.key, cast.ballot), cast.signature
    )


class ReceiptSigner:
    """Signs for the ballots that this node has applied. Create it in the event loop.

    Rule 1: it signs only ballots that it holds, has verified, and has written to the signed log.
    Rule 2: all other applied ballots are written shortly after, in batches. Their signatures are
    verified when needed: for a receipt, as evidence, or for the board.
    Rule 3: before comparing the board it seals the signed log, and then signs only ballots in the
    log or on the board. Otherwise a leader could get a receipt that contradicts the signed board.
    """

    signed_log: SignedLog
    _key: Ed25519PrivateKey

    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self.public_key = b""
        self.statement_keys = dict[bytes, Ed25519PrivateKey]()
        """By public key: its own, and those that only finish elections from before a restore."""
        self._loop = asyncio.get_running_loop()
        self._unlogged = deque[AcceptedBallot]()  # appended to by the Raft thread
        self._arrived = asyncio.Event()
        self._is_notified = False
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
        """Start signing, once the data folder is known to be this node's."""
        self._key = key
        self.signed_log = signed_log
        self.public_key = key.public_key().public_bytes_raw()
        self.statement_keys = {it.public_key().public_bytes_raw(): it for it in (key, *restored)}

    def sign(self, batch: ReceiptTree) -> int:
        """Sign a tree of verified, logged ballots. Return this node's number, or 0."""
        for number, node in enumerate(batch.definition.nodes, 1):
            if node.key == self.public_key:
                batch.signatures[number] = self._key.sign(batch.message)
                return number
        return 0

    # ------------------------------------------------------------------ in the raft thread

    def sign_now(
        self, definition: Definition, ballots: Sequence[AcceptedBallot]
    ) -> ReceiptTree | None:
        """Return the signed tree of an entry's valid ballots, or None if that would block."""
        good = list(filter(has_valid_signature, ballots))
        if not good or not self.public_key:
            return None
        if not _or_stop(partial(self.signed_log.try_append, good[0].election, good)):
            return None
        batch = ReceiptTree(definition, good)
        return batch if self.sign(batch) else None

    def log_later(self, ballots: Iterable[AcceptedBallot]) -> None:
        """Queue an entry's ballots for the signed log."""
        self._unlogged.extend(ballots)
        if not self._is_notified:
            self._is_notified = True
            post(self._loop, self._arrived.set)

    # ------------------------------------------------------------------ in the event loop

    async def run(self) -> None:
        """Write queued ballots to the signed log, until cancelled."""
        while True:
            await self._arrived.wait()
            # An election's first ballots are written at once, which loads its definition.
            if self._unlogged and self._unlogged[0].election in self.definitions:
                await next_tick(FLUSH_INTERVAL_S)
            self._arrived.clear()
            self._is_notified = False  # before the flush, so that later ballots notify again
            await self.flush()

    async def flush(self) -> None:
        """Return when all ballots that were applied so far are on disk."""
        # Fails before any ballot is dequeued if the log is not open.
        append = self.signed_log.append
        async with self._writing:
            for _ in range(0, len(self._unlogged), MAX_WRITE_BALLOTS):
                some = [
                    self._unlogged.popleft()
                    for _ in range(min(len(self._unlogged), MAX_WRITE_BALLOTS))
                ]
                await asyncio.shield(self._on_disk(partial(append, some)))
                for e in {cast.election for cast in some}:
                    with suppress(LookupError, ClusterError):  # it is then signed on request
                        await self.definition(e)

    async def seal(self, e: bytes, count: int, board: Iterator[AcceptedBallot]) -> None:
        """Log the `count` ballots of the board, then seal the election's log (rule 3)."""
        await self.flush()
        if await self._on_disk(partial(self.signed_log.count, e)) != count:
            while some := await asyncio.to_thread(list, islice(board, MAX_WRITE_BALLOTS)):
                await self._on_disk(partial(self.signed_log.append, some))
        await self._on_disk(partial(self.signed_log.seal, e))

    async def remove_deleted(self) -> None:
        """Remove the ballots of each deleted election from the signed log, until cancelled."""
        removed = set[bytes]()
        while True:
            since = self._replica.changes
            for e in await self._replica.read(_deleted) - removed:
                await self._on_disk(partial(self.signed_log.delete, e))
                removed.add(e)
            await next_tick(FLUSH_INTERVAL_S)
            await wait_for_change(self._replica, since)

    async def stored(self, e: bytes, number: int) -> AcceptedBallot | None:
        """Return a voter's accepted ballot in an election."""
        return await self._replica.read(lambda state: stored_ballot(state, e, number))

    async def verify_and_log(self, e: bytes, numbers: Sequence[int]) -> list[AcceptedBallot]:
        """Return some voters' accepted ballots, verified and logged, waiting for missing ones.

        Raises LookupError if one has an invalid signature, or arrived after the board.
        """
        found = dict[int, AcceptedBallot]()
        while missing := [number for number in numbers if number not in found]:
            since = self._replica.changes
            found |= await self._replica.read(partial(_stored, e, missing))
            if missing[-1] not in found:
                await self._catch_up(since)
        ballots = [found[number] for number in numbers]
        if not await self._on_disk(
            lambda: all(map(has_valid_signature, ballots)) and self.signed_log.append(ballots)
        ):
            raise LookupError("what was cast is not signed by its voter, or is on no board")
        return ballots

    async def _catch_up(self, since: int) -> None:
        """Wait for entries that another node has applied. A barrier fetches the commit at once."""
        with suppress(ClusterError):
            await self._replica.barrier(CATCH_UP_S)
        await self._replica.wait_for_change(since)

    async def sign_statement(
        self, kind: int, name: bytes, message: bytes, key: bytes = b""
    ) -> bytes | None:
        """Sign a statement, or return None if the signed log has a conflicting one."""
        recorded = await self._on_disk(
            lambda: self.signed_log.record_statement(kind, name, message)
        )
        signer = self.statement_keys[key or self.public_key]
        return signer.sign(message) if recorded == message else None

    async def definition(self, e: bytes) -> Definition:
        """Return the definition of an election. Raises LookupError if there is none."""
        if e not in self.definitions:
            held = await self._replica.read(lambda state: state.sealed(e))
            if held is None:
                raise LookupError("no sealed election of that name")
            self.definitions[e] = held.box.terms
        return self.definitions[e]

    async def _on_disk(self, work: Callable[[], T]) -> T:
        # Stop in the worker thread, since the caller may have been cancelled.
        return await self._worker.do(partial(_or_stop, work))


def _stored(e: bytes, numbers: Iterable[int], state: Elections) -> dict[int, AcceptedBallot]:
    """Return voters' ballots, up to the first voter without one."""
    found = takewhile(bool, (stored_ballot(state, e, number) for number in numbers))
    return {cast.number: cast for cast in found if cast}


def _deleted(state: Elections) -> set[bytes]:
    return {election.box.e for election in state.all_sealed() if election.deletion is not None}


def _or_stop(work: Callable[[], T]) -> T:
    """Run a write to the signed log, and stop the process if it fails."""
    try:
        return work()
    except OSError as error:
        fail_stop(disk_failure("write down what this node signs in", FOLDER, error))


K = TypeVar("K")
V = TypeVar("V")

MAX_EAGER_BALLOTS = 64
"""Per entry. Verifying this many blocks the Raft thread for about 10 ms."""
MAX_EAGER_LAG = 32
"""In committed entries. A node that is catching up does not sign old ballots."""
MAX_HANDOFF_ITEMS = 1000
"""The unclaimed ballots or signatures that are kept."""
_ROOT_BYTES = 32
_NOTIFICATION_BYTES = 32 + 64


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
    """The tree of an entry that this node has proposed."""

    batch: ReceiptTree
    expected: dict[str, int]
    """The nodes whose pushed signatures are outstanding, with their numbers."""
    over: asyncio.Event
    """Set in the event loop when no more signatures will come."""


class EagerSigner:
    """Signs an entry's ballots in the Raft thread as it is applied. Create it in the event loop.

    Waking another thread or asking another node costs as much as verifying a signature. This way
    the leader's signature travels with its commit message.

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

    def applied(self, entry_ballots: CastBatch, later: int) -> Sequence[str]:
        """Handle an applied entry's ballots, and return the nodes that sign them."""
        proposer, ballots = entry_ballots
        definition = self._definition(ballots) if later <= MAX_EAGER_LAG else None
        signers = {} if definition is None else self._signers(definition, proposer)
        batch = None
        if definition is not None and self.name in signers:
            batch = self._receipts.sign_now(definition, ballots)
        if batch is None:
            self._receipts.log_later(ballots)
        elif proposer == self.name:
            others = {name: number for name, number in signers.items() if name != proposer}
            pending = PendingTree(batch, others, asyncio.Event())
            for index, cast in enumerate(batch.ballots):
                self.pending.put(cast, (pending, index))
        else:
            (signature,) = batch.signatures.values()
            self._rpc.notify(proposer, SIGN_BALLOTS, batch.root + signature)
        return list(signers)

    def _definition(self, ballots: Sequence[AcceptedBallot]) -> Definition | None:
        """Return the definition if the ballots are few, of one election, and it is cached."""
        e = ballots[0].election
        if len(ballots) > MAX_EAGER_BALLOTS or any(cast.election != e for cast in ballots):
            return None
        return self._receipts.definitions.get(e)

    def _signers(self, definition: Definition, proposer: str) -> dict[str, int]:
        """Return the signers (rule 1), or none if the definition does not list the proposer."""
        nodes = signing_order(definition, proposer, self._receipts.leader)[: definition.majority]
        return {name: number for number, name in nodes} if nodes[0][1] == proposer else {}

    def _on_signature(self, peer: str, content: bytes) -> None:
        if len(content) == _NOTIFICATION_BYTES:
            root = content[:_ROOT_BYTES]
            self.signatures.put((peer, root), content[_ROOT_BYTES:])
            self.silent.discard(peer)
            if (awaited := self.awaited.get(root)) is not None:
                post(self._loop, awaited.set)


REQUEST_TIMEOUT_S = 0.25
HEDGE_DELAY_S = 0.03
_E_BYTES = 32
_NUMBER_BYTES = 8

Ask = Callable[[str, int, bytes, float], Awaitable[bytes | None]]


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
        # By election hash.
        self._signing: dict[bytes, Batcher[AcceptedBallot, Receipt]] = {}
        self._finishing: dict[ReceiptTree, asyncio.Task[None]] = {}
        self._late = set[str]()  # nodes that missed their last request
        on(SIGN_BALLOTS, self._answer)

    async def receipt(self, cast: AcceptedBallot) -> Receipt:
        """Return the receipt for an accepted ballot. Raises LookupError."""
        if (found := self._eager_signer.pending.take(cast)) is None:
            e = cast.election
            if e not in self._signing:
                self._signing[e] = Batcher(partial(self._sign, e))
            return await self._signing[e].do(cast)
        pending, index = found
        self._take_pushed(pending)
        if pending.batch.missing_signatures and not pending.over.is_set():
            if pending.batch not in self._finishing:
                self._finishing[pending.batch] = asyncio.create_task(self._finish(pending))
            await pending.over.wait()
        return pending.batch.receipt(index)

    # ------------------------------------------------------------------ pushed signatures

    def _take_pushed(self, pending: PendingTree) -> None:
        for name in list(pending.expected):
            signature = self._eager_signer.signatures.take((name, pending.batch.root))
            if signature is not None:
                pending.batch.add_signature(pending.expected.pop(name), signature)

    async def _finish(self, pending: PendingTree) -> None:
        try:
            await self._await_pushed(pending)
            if pending.batch.missing_signatures:
                await self._gather(pending.batch, own_too=False)
        finally:
            del self._finishing[pending.batch]
            pending.over.set()

    async def _await_pushed(self, pending: PendingTree) -> None:
        """Wait briefly for pushed signatures, except from nodes that timed out last time."""
        eager_signer = self._eager_signer
        root = pending.batch.root
        news = eager_signer.awaited[root] = asyncio.Event()
        try:
            async with asyncio.timeout(HEDGE_DELAY_S):
                self._take_pushed(pending)
                while pending.expected.keys() - eager_signer.silent:
                    await news.wait()
                    news.clear()
                    self._take_pushed(pending)
        except TimeoutError:
            eager_signer.silent.update(pending.expected)
        finally:
            eager_signer.awaited.pop(root, None)

    # ------------------------------------------------------------------ requested signatures

    async def _sign(self, e: bytes, ballots: Sequence[AcceptedBallot]) -> Sequence[Receipt]:
        batch = ReceiptTree(await self.receipts.definition(e), ballots)
        await self._gather(batch, own_too=True)
        return [batch.receipt(index) for index in range(len(ballots))]

    async def _gather(self, batch: ReceiptTree, *, own_too: bool) -> None:
        """Request the missing signatures, and add those that arrive in time."""
        nodes = batch.definition.nodes
        numbers = [cast.number for cast in batch.ballots]
        request = batch.ballots[0].election + b"".join(map(u64, numbers))
        others = self._others(batch)
        asked = dict[asyncio.Future[bytes | None], tuple[int, str]]()

        def ask(how_many: int) -> None:
            for number, name in islice(others, how_many):
                answer = self._ask(name, SIGN_BALLOTS, request, REQUEST_TIMEOUT_S)
                asked[asyncio.ensure_future(answer)] = number, name

        own_too &= any(node.key == self.receipts.public_key for node in nodes)
        ask(batch.missing_signatures - own_too)
        if own_too and not await self._sign_here(batch, numbers):
            ask(1)
        while asked and batch.missing_signatures:
            done, _ = await asyncio.wait(asked, timeout=HEDGE_DELAY_S, return_when=FIRST_COMPLETED)
            for task in done:
                number, name = asked.pop(task)
                if batch.add_signature(number, task.result()):
                    self._late.discard(name)
                else:
                    self._late.add(name)
                    ask(1)
            if not done:
                self._late.update(name for _, name in asked.values())
                ask(len(nodes))
        for task in asked:
            task.cancel()

    def _others(self, batch: ReceiptTree) -> Iterator[tuple[int, str]]:
        """Return the other nodes that can sign, most promising first."""
        own = self._eager_signer.name
        nodes = signing_order(batch.definition, own, self.receipts.leader)
        others = [each for each in nodes if each[1] != own and each[0] not in batch.signatures]
        return iter(sorted(others, key=lambda each: each[1] in self._late))

    async def _sign_here(self, batch: ReceiptTree, numbers: Sequence[int]) -> bool:
        """Add this node's signature if it can sign in time, and return whether it did."""
        with suppress(LookupError, TimeoutError):
            async with asyncio.timeout(REQUEST_TIMEOUT_S):
                held = await self.receipts.verify_and_log(batch.ballots[0].election, numbers)
            return held == batch.ballots and self.receipts.sign(batch) > 0
        return False

    async def _answer(self, request: bytes) -> bytes:
        e = request[:_E_BYTES]
        packed = request[_E_BYTES:]
        starts = range(0, len(packed), _NUMBER_BYTES)
        if not 0 < len(starts) <= MAX_BATCH_SIZE:
            raise LookupError(f"a tree has 1 to {MAX_BATCH_SIZE} ballots")
        numbers = [int.from_bytes(packed[at : at + _NUMBER_BYTES]) for at in starts]
        async with asyncio.timeout(REQUEST_TIMEOUT_S):  # regardless of the requester's timeout
            ballots = await self.receipts.verify_and_log(e, numbers)
        batch = ReceiptTree(await self.receipts.definition(e), ballots)
        return batch.signatures.get(self.receipts.sign(batch), b"")

"""Concurrency limits of one listener: fair queues, timeouts for slow clients, and stream limits.

`AdmissionControl` is what the interceptor uses. A "slot" is the permission to run one call.

Expensive calls share a fixed number of slots (`FairQueue`). Calls that wait for their client are
timed out and evicted (`WaitList`). Long-lived streams have limits of their own (`StreamLimiter`).
"""

import asyncio
import ipaddress
import math
from collections import Counter, deque
from collections.abc import AsyncGenerator, Callable, Hashable, Iterator
from contextlib import asynccontextmanager
from functools import partial
from time import monotonic
from typing import Generic, Self, TypeVar, cast

import grpc

from quorate_common.address import client_network, strip_port
from quorate_node.admission import limits
from quorate_node.admission.limits import CostClass
from quorate_node.errors import Context, Refusal


class Peer:
    """One client connection. `name` is gRPC's, such as `ipv4:192.0.2.1:50000`."""

    __slots__ = (
        "active_calls",
        "address",
        "batched_calls",
        "last_served_s",
        "name",
        "pending_reads",
    )

    def __init__(self, name: str) -> None:
        self.name = name
        self.address = address_key(name)
        self.active_calls = 0
        """The number of calls that have a request but no response yet."""
        self.batched_calls = 0
        """The number of calls on batch streams that have no answer yet."""
        self.pending_reads = 0
        """The number of calls that wait for a message from the client."""
        self.last_served_s = monotonic()
        """When its last call finished, by the monotonic clock."""


class PeerTable:
    """The connections that have made a call, by peer name."""

    def __init__(self) -> None:
        self._peers: dict[str, Peer] = {}

    def get_or_add(self, name: str) -> Peer:
        """Return a peer, adding it if it is new."""
        peer = self._peers.get(name)
        if peer is None:
            peer = Peer(name)
            self._peers[name] = peer
        return peer

    def get(self, name: str) -> Peer | None:
        """Return a peer, or None if it has made no call."""
        return self._peers.get(name)

    def retain(self, connected: set[str]) -> None:
        """Forget the peers that are no longer connected and have no call in progress."""
        departed = [
            name
            for name, peer in self._peers.items()
            if name not in connected and not peer.active_calls and not peer.pending_reads
        ]
        for name in departed:
            del self._peers[name]


def address_key(peer: str) -> str:
    """Return the key for per-address limits: an IPv4 address, or an IPv6 /64 network."""
    family, _, host = strip_port(peer).partition(":")
    if family != "ipv6":
        return f"{family}:{host}"
    # gRPC percent-encodes the brackets and the zone: `%5Bfe80::1%25eth0%5D`.
    bare_address, _, _ = host.removeprefix("%5B").partition("%")
    return "ipv6:" + client_network(bare_address)


def grpc_peer_name(host: str, port: int) -> str:
    """Return gRPC's name for the remote end of a socket."""
    host_without_zone, _, _ = host.partition("%")
    address = ipaddress.ip_address(host_without_zone)
    if isinstance(address, ipaddress.IPv6Address):
        if address.ipv4_mapped is None:
            encoded_host = host.replace("%", "%25")
            return f"ipv6:%5B{encoded_host}%5D:{port}"
        address = address.ipv4_mapped
    return f"ipv4:{address}:{port}"


_Queue = deque["asyncio.Future[None]"]
"""The waiting calls of one connection, oldest first. Setting a future's result grants it a slot."""


class FairQueue:
    """Concurrency slots for one class of calls, with a queue that is fair by client address.

    The queue serves addresses round-robin, and the connections of each address likewise. So a call
    waits behind at most one call of each other client. When the queue is full, the address with the
    most queued calls loses the newest call of its busiest connection.

    `slots` calls run at once, and `waiting` more may wait for up to `timeout_s`.
    """

    def __init__(self, slots: int, waiting: int, timeout_s: float) -> None:
        self._free_slots = slots
        self._capacity = waiting
        self._timeout_s = timeout_s
        self._waiting = 0
        self._queues: dict[str, dict[Peer, _Queue]] = {}
        """By address and connection. The order of each dict is the order of service."""

    async def acquire(self, peer: Peer) -> None:
        """Wait for a slot. Raises Refusal."""
        if self._free_slots:
            self._free_slots -= 1
            return
        if self._waiting >= self._capacity:
            self._make_room(peer)

        slot: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        connections = self._queues.setdefault(peer.address, {})
        connections.setdefault(peer, deque()).append(slot)
        self._waiting += 1
        try:
            async with asyncio.timeout(self._timeout_s):
                await slot
        except TimeoutError:
            self._abandon(peer, slot)
            raise _busy() from None
        except asyncio.CancelledError:
            self._abandon(peer, slot)
            raise

    def release(self) -> None:
        """Hand a slot to the next waiting call, or free it."""
        while self._queues:
            slot = self._pop_next()
            if not slot.done():  # skip a call that has just been cancelled
                slot.set_result(None)
                return
        self._free_slots += 1

    def _pop_next(self) -> "asyncio.Future[None]":
        """Remove and return the call whose turn it is."""
        address = next(iter(self._queues))
        connections = self._queues.pop(address)
        peer = next(iter(connections))
        queue = connections.pop(peer)
        slot = queue.popleft()
        if queue:
            connections[peer] = queue  # to the back of this address's queue
        if connections:
            self._queues[address] = connections  # to the back of all addresses
        self._waiting -= 1
        return slot

    def _make_room(self, arriving: Peer) -> None:
        """Refuse a queued call of the busiest client. Raises Refusal to refuse the arriving one."""

        def load(address: str) -> tuple[int, bool]:
            # Among equally busy addresses, the arriving call's own address loses.
            return self._queued_from(address), address == arriving.address

        busiest_address = max(self._queues, key=load)
        connections = self._queues[busiest_address]
        peer = max(connections, key=lambda connection: len(connections[connection]))
        queue = connections[peer]

        # A queued call gives way only if its client has more than a fair share: several calls on
        # one connection, or more calls than the arriving one's address would have.
        queued_with_arrival = self._queued_from(arriving.address) + 1
        if len(queue) == 1 and self._queued_from(busiest_address) <= queued_with_arrival:
            raise _busy()
        slot = queue[-1]
        self._drop(peer, slot)
        if not slot.done():
            slot.set_exception(_busy())

    def _queued_from(self, address: str) -> int:
        """Return the number of queued calls from an address."""
        connections = self._queues.get(address, {})
        return sum(len(queue) for queue in connections.values())

    def _abandon(self, peer: Peer, slot: "asyncio.Future[None]") -> None:
        """Clean up after a call that has stopped waiting."""
        if slot.cancelled():
            self._drop(peer, slot)
        elif slot.exception() is None:
            self.release()  # the slot was granted just as the call gave up

    def _drop(self, peer: Peer, slot: "asyncio.Future[None]") -> None:
        """Remove a call from the queue, if it is still there."""
        connections = self._queues.get(peer.address, {})
        queue = connections.get(peer, deque())
        if slot not in queue:
            return
        queue.remove(slot)
        self._waiting -= 1
        if not queue:
            del connections[peer]
        if not connections:
            del self._queues[peer.address]


def _busy() -> Refusal:
    return Refusal(
        grpc.StatusCode.RESOURCE_EXHAUSTED,
        "this node is busy: try again, or use another node",
    )


Key = TypeVar("Key", bound=Hashable)


class WaitList(Generic[Key]):
    """Calls that wait for their client to send a message or read a response, oldest first.

    When the list is full the oldest is evicted. A well-behaved client needs only a moment, so a
    client that stalls evicts only its own calls.

    Args:
        capacity: how many may wait.
        timeout_s: how long they may wait.
        grace_s: a call that has waited for less is never evicted.
        now: a clock in seconds.
        evict: ends a call's wait.
    """

    def __init__(
        self,
        *,
        capacity: int,
        timeout_s: float,
        grace_s: float,
        now: Callable[[], float],
        evict: Callable[[Key], None],
    ) -> None:
        self._capacity = capacity
        self._timeout_s = timeout_s
        self._grace_s = grace_s
        self._now = now
        self._evict = evict
        self._entered_at_s: dict[Key, float] = {}

    def __len__(self) -> int:
        return len(self._entered_at_s)

    def enter(self, key: Key) -> None:
        """Add a waiting call."""
        self._entered_at_s[key] = self._now()
        if len(self._entered_at_s) > self._capacity:
            self.expire()

    def leave(self, key: Key) -> None:
        """Remove a call. Does nothing if it is not in the list."""
        self._entered_at_s.pop(key, None)

    def __iter__(self) -> Iterator[Key]:
        return iter(self._entered_at_s)

    def expire(self) -> None:
        """Evict calls that have timed out, and the oldest ones beyond the capacity."""
        now = self._now()
        while self._entered_at_s:
            key, entered_at_s = next(iter(self._entered_at_s.items()))
            waited_s = now - entered_at_s
            is_full = len(self._entered_at_s) > self._capacity and waited_s > self._grace_s
            if not is_full and waited_s <= self._timeout_s:
                return
            del self._entered_at_s[key]
            self._evict(key)


Task = asyncio.Task[object]


class CallSlot:
    """Holds a call's concurrency slot from request to response. Without a queue it needs none."""

    __slots__ = ("_queue", "peer")

    def __init__(self, peer: Peer, queue: FairQueue | None) -> None:
        self.peer = peer
        self._queue = queue

    async def __aenter__(self) -> Self:
        self.peer.active_calls += 1
        if self._queue is not None:
            try:
                await self._queue.acquire(self.peer)
            except BaseException:
                self.peer.active_calls -= 1
                raise
        return self

    async def __aexit__(self, *_: object) -> None:
        self.peer.active_calls -= 1
        self.peer.last_served_s = monotonic()
        self.release()

    def release(self) -> None:
        """Release the slot. Releasing it again does nothing."""
        queue = self._queue
        self._queue = None
        if queue is not None:
            queue.release()

    def transfer(self) -> "CallSlot":
        """Move the slot to a new holder, which keeps it until `release`."""
        new_holder = CallSlot(self.peer, self._queue)
        self._queue = None
        return new_holder


class _PendingRead:
    """A call that waits for its client's next message."""

    __slots__ = ("awaits_response", "is_late", "peer", "task")

    def __init__(self, peer: Peer, awaits_response: Callable[[], bool]) -> None:
        self.awaits_response = awaits_response
        self.task = cast(Task, asyncio.current_task())
        self.peer = peer
        self.is_late = False
        """Whether the node has cancelled the task because the message did not arrive."""


class AdmissionControl:
    """The concurrency limits of one listener. `disconnect` closes a peer's connection."""

    def __init__(self, disconnect: Callable[[str], None]) -> None:
        self.peers = PeerTable()
        self._queues = {
            kind: FairQueue(slots, limits.MAX_QUEUED, limits.QUEUE_TIMEOUT_S)
            for kind, slots in limits.CONCURRENCY_LIMITS.items()
        }
        self._disconnect = disconnect
        self._polls = 0

        wait_list = partial(WaitList, grace_s=limits.EVICTION_GRACE_S, now=self._time_s)
        read_list = partial(wait_list, timeout_s=limits.MESSAGE_TIMEOUT_S, evict=self._on_late_read)
        self._pending_reads: WaitList[_PendingRead] = read_list(capacity=limits.MAX_PENDING_READS)
        # Reads whose client is silent because it waits for our response. They have a list of their
        # own, so that they do not evict pending reads.
        self._excused_reads: WaitList[_PendingRead] = read_list(capacity=limits.MAX_CALLS)
        self._pending_responses: WaitList[CallSlot] = wait_list(
            capacity=limits.MAX_PENDING_RESPONSES,
            timeout_s=limits.RESPONSE_TIMEOUT_S,
            evict=lambda slot: disconnect(slot.peer.name),
        )

    async def read_message(
        self, context: Context, peer: Peer, awaits_response: Callable[[], bool] = lambda: False
    ) -> bytes | None:
        """Return a call's next message, or None at the end of its stream. Raises Refusal.

        A client may stay silent for as long as `awaits_response` returns true.
        """
        pending = _PendingRead(peer, awaits_response)
        peer.pending_reads += 1
        self._pending_reads.enter(pending)
        try:
            message = await context.read()
        except asyncio.CancelledError:
            # This task is cancelled by `_on_late_read`, or by gRPC when the client cancels. Only
            # the first becomes a refusal. `uncancel` takes back that cancellation, and returns
            # how many others remain.
            if not pending.is_late or pending.task.uncancel():
                raise  # the client cancelled
            raise Refusal(
                grpc.StatusCode.RESOURCE_EXHAUSTED,
                "timed out waiting for the request message",
            ) from None
        finally:
            peer.pending_reads -= 1
            self._pending_reads.leave(pending)
            self._excused_reads.leave(pending)
        # At the end of the stream gRPC returns a sentinel object.
        return message if isinstance(message, bytes) else None

    def slot(self, kind: CostClass, peer: Peer) -> CallSlot:
        """Return a context manager that holds a slot for a call."""
        return CallSlot(peer, self._queues.get(kind))

    def track_response(self, slot: CallSlot, *, is_long: bool) -> None:
        """Time the delivery of the current task's response.

        gRPC sends the response after the handler returns, and the task ends when that is done.
        A large response (`is_long`) keeps its slot until then, so that few are in memory at once.
        """
        holder = slot.transfer() if is_long else slot
        self._pending_responses.enter(holder)
        task = cast(Task, asyncio.current_task())
        task.add_done_callback(partial(self._on_delivered, holder))

    @asynccontextmanager
    async def sending(self, peer: Peer) -> AsyncGenerator[None]:
        """Time the delivery of one streamed response for the duration of a block."""
        slot = CallSlot(peer, None)
        self._pending_responses.enter(slot)
        try:
            yield
        finally:
            self._pending_responses.leave(slot)

    @property
    def is_waiting(self) -> bool:
        """Whether a call is waiting for its client, which may have to be disconnected."""
        return bool(self._pending_reads or self._excused_reads or self._pending_responses)

    def expire(self) -> None:
        """Evict calls that have waited too long. Call this every `POLL_S`."""
        self._polls += 1
        self._pending_reads.expire()
        self._excused_reads.expire()
        self._pending_responses.expire()

    def _time_s(self) -> float:
        """Return a clock that advances only when `expire` runs.

        An overloaded node may not have read a message that has arrived. That must not count against
        the client.
        """
        return self._polls * limits.POLL_S

    def _on_delivered(self, slot: CallSlot, _: Task) -> None:
        self._pending_responses.leave(slot)
        slot.release()

    def _on_late_read(self, pending: _PendingRead) -> None:
        """Deal with a read that has timed out, or was evicted from its wait list.

        It may go on waiting if the client is itself waiting for our response. Otherwise the call is
        ended, or the whole connection if the client has many such calls.
        """
        if pending.awaits_response():
            self._excused_reads.enter(pending)
        elif pending.peer.pending_reads > limits.MAX_PENDING_READS_PER_CONNECTION:
            self._disconnect(pending.peer.name)
        else:
            pending.is_late = True
            pending.task.cancel()


class StreamLimiter:
    """Limits one kind of long-lived stream.

    Beyond `capacity` streams in all, the oldest is ended, and its client reconnects.
    """

    def __init__(self, capacity: int, per_connection: int) -> None:
        self._max_per_connection = per_connection
        self._by_connection: Counter[str] = Counter()
        self._streams = WaitList[Task](
            capacity=capacity,
            timeout_s=math.inf,
            grace_s=0,
            now=monotonic,
            evict=self._cancel,
        )
        self._cancelled: set[Task] = set()
        """The streams that this limiter has ended, as opposed to their clients."""

    @asynccontextmanager
    async def slot(self, context: Context) -> AsyncGenerator[None]:
        """Hold a slot for the duration of a block. Raises Refusal."""
        peer_name = context.peer()
        task = cast(Task, asyncio.current_task())
        if self._by_connection[peer_name] >= self._max_per_connection:
            raise Refusal(
                grpc.StatusCode.RESOURCE_EXHAUSTED,
                f"one connection may have {self._max_per_connection} such calls at once",
            )
        self._by_connection[peer_name] += 1
        self._streams.enter(task)
        try:
            yield
        except asyncio.CancelledError:
            # `uncancel` takes back our own cancellation, and returns how many others remain.
            if task not in self._cancelled or task.uncancel():
                raise  # the client cancelled
            raise Refusal(
                grpc.StatusCode.UNAVAILABLE,
                "this node is stopping, or has too many streams: reconnect, or use another node",
            ) from None
        finally:
            self._streams.leave(task)
            self._cancelled.discard(task)
            self._by_connection[peer_name] -= 1
            if not self._by_connection[peer_name]:
                del self._by_connection[peer_name]

    def end_all(self) -> None:
        """End every stream."""
        for task in self._streams:
            self._cancel(task)

    def _cancel(self, task: Task) -> None:
        if task not in self._cancelled:
            self._cancelled.add(task)
            task.cancel()

"""Streaming calls with failover. Unlike `call.py`, they use one node at a time.

`watch` follows a stream of updates. `exchange` sends many items and receives a result for each.
`download` receives one large response in parts.
"""

import asyncio
import time
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Sequence
from contextlib import aclosing, suppress
from typing import Generic, NamedTuple, Protocol, TypeVar

from grpc import aio

from quorate_client.errors import LocalError, NotDone, Unknown
from quorate_client.transport.call import (
    Failure,
    classify_error,
    is_task_cancelled,
    trailing_metadata,
)
from quorate_client.transport.channels import NotConnected
from quorate_client.transport.retry_policy import TRIES_WITHIN_DEADLINE
from quorate_client.transport.routes import Route

WATCH_IDLE_TIMEOUT_S = 12.0
WATCH_PAUSE_S = 0.2  # after every node has failed
FIRST_MESSAGE_TIMEOUT_S = 3.0

Q = TypeVar("Q")  # a request message
A = TypeVar("A")  # a response message
R = TypeVar("R")  # one item's result
M_co = TypeVar("M_co", covariant=True)


class ResponseStream(Protocol[M_co]):
    """A streaming call in flight."""

    async def read(self) -> M_co | object:
        """Return the next message, or `aio.EOF`. May raise EndedEarly."""
        ...

    def cancel(self) -> object:
        """Cancel the call."""
        ...


class EndedEarly(Exception):  # noqa: N818 - an outcome, handled here
    """The node ended the stream normally, but responses are missing."""


class _Timeouts(NamedTuple):
    """How long a stream may be silent before its first message, and between later ones."""

    first_s: float
    idle_s: float


def _choose_timeouts(idle_s: float, timeout_s: float, *, has_untried: bool) -> _Timeouts:
    """Return an attempt's timeouts.

    A node that is cut off accepts a stream, and then waits for a leader. So the first message is
    due soon while another node has not been tried. Later rounds give a slow node its time.
    """
    first_s = idle_s
    if has_untried:
        first_s = min(idle_s, FIRST_MESSAGE_TIMEOUT_S, timeout_s / TRIES_WITHIN_DEADLINE)
    return _Timeouts(first_s, idle_s)


async def watch(
    route: Route,
    begin: Callable[[aio.Channel], ResponseStream[A]],
    *,
    timeout_s: float,
    idle_timeout_s: float = WATCH_IDLE_TIMEOUT_S,
) -> AsyncGenerator[A]:
    """Yield a stream's messages until a node ends it, resuming at another node after a failure.

    Rule 1. Each message is self-contained, so failover loses only time.
    Rule 2. A node that is silent for `idle_timeout_s` has failed. Nodes send every five seconds.
    Rule 3. It gives up after `timeout_s` without any message. A rejection ends it at once, and
            so does a call that no node knows.

    `begin` starts the call on a channel. Raises the cluster's rejection, LocalError if every
    endpoint is misconfigured, and NotDone.
    """
    untried = list(route.health.endpoints)
    last_message_at = time.monotonic()
    last_failures = dict[str, Failure]()
    while True:
        endpoint = route.health.best(untried, time.monotonic())
        untried.remove(endpoint)
        # Whether another node is left that has never failed in this call.
        has_untried = any(other not in last_failures for other in untried)
        timeouts = _choose_timeouts(idle_timeout_s, timeout_s, has_untried=has_untried)
        failures: list[Failure] = []
        async for message in _read_stream(route, endpoint, begin, timeouts, failures):
            last_message_at = time.monotonic()
            # After any progress, every other node gets a new chance.
            untried = [other for other in route.health.endpoints if other != endpoint]
            yield message
        if not failures:  # the node has ended the stream
            return

        [failure] = failures
        if not failure.unsupported:  # a node that is only too old still serves other calls
            route.health.failed(endpoint, time.monotonic())
        last_failures[endpoint] = failure
        _raise_if_no_node_can_serve(route.health.endpoints, last_failures, endpoint)
        if time.monotonic() - last_message_at >= timeout_s:
            raise NotDone(f"{endpoint}: {failure.reason}; try again, or look at the nodes' logs")

        if not untried:
            untried = list(route.health.endpoints)
            await asyncio.sleep(WATCH_PAUSE_S)


def _raise_if_no_node_can_serve(
    endpoints: Sequence[str], last_failures: dict[str, Failure], latest_endpoint: str
) -> None:
    """Raise LocalError if every endpoint is misconfigured, and NotDone if every node is too old."""
    if any(endpoint not in last_failures for endpoint in endpoints):
        return
    failures = [last_failures[endpoint] for endpoint in endpoints]
    message = f"{latest_endpoint}: {last_failures[latest_endpoint].reason}"
    if all(failure.misconfigured for failure in failures):
        raise LocalError(message)
    if all(failure.unsupported for failure in failures):
        raise NotDone(message)


async def _read_stream(
    route: Route,
    endpoint: str,
    begin: Callable[[aio.Channel], ResponseStream[A]],
    timeouts: _Timeouts,
    failures: list[Failure],
) -> AsyncGenerator[A]:
    """Yield one node's messages.

    A generator cannot return a value, so an abnormal end is appended to `failures`.
    """
    try:
        async with route.channels.ready(endpoint) as lease:
            stream = begin(lease.channel)
            read_timeout_s = timeouts.first_s
            try:
                while True:
                    async with asyncio.timeout(read_timeout_s):
                        message = await stream.read()
                    read_timeout_s = timeouts.idle_s
                    if message is aio.EOF:
                        return
                    lease.answered_at = time.monotonic()
                    yield message  # type: ignore[misc] # it is no EOF
            except aio.AioRpcError as error:
                failures.append(classify_error(error, trailing_metadata(error)))
            except EndedEarly:
                failures.append(Failure(definite=True, reason="it ended the call too early"))
            except TimeoutError:
                route.channels.retire(endpoint, lease)
                failures.append(Failure(definite=True, reason="it stopped responding"))
            finally:
                stream.cancel()
    except NotConnected as error:
        failures.append(Failure.of(error))


MAX_IN_FLIGHT = 1000  # items that are sent and not yet answered
MAX_MESSAGE_BYTES = 32 * 1024  # unless a single item is larger
EXCHANGE_IDLE_TIMEOUT_S = 3.0  # a leader election takes about one second

ExchangeMethod = Callable[[aio.Channel], aio.StreamStreamMultiCallable[Q, A]]


class Items(Generic[Q, A, R]):
    """The requests of an `exchange`, and its progress.

    `sizes` are the items' encoded sizes in bytes. `pack` builds a message of a range of indexes,
    `unpack` returns a response's results, and `id_of` the request id at an index. `repeated` means
    that the items may have been sent before.
    """

    def __init__(
        self,
        sizes: Sequence[int],
        pack: Callable[[int, int], Q],
        unpack: Callable[[A], Sequence[R]],
        id_of: Callable[[int], bytes],
        *,
        repeated: bool,
    ) -> None:
        self.sizes = sizes
        self.pack = pack
        self.unpack = unpack
        self.id_of = id_of
        self.answered = 0
        """How many items have their result."""
        self.was_sent = repeated
        """Whether any item may have been sent."""
        self.sent = 0
        """How many items were sent, to any node."""
        self.in_doubt = 0
        """How many items, from the first, went to an abandoned node, which may still apply them."""

    @property
    def all_answered(self) -> bool:
        """Whether every item has its result."""
        return self.answered >= len(self.sizes)

    def message_end(self, first: int) -> int:
        """Return the end index of the message that starts with item `first`."""
        end = first
        bytes_left = MAX_MESSAGE_BYTES
        while end < len(self.sizes):
            if end > first and self.sizes[end] > bytes_left:  # a message has at least one item
                break
            bytes_left -= self.sizes[end]
            end += 1
        return end


async def exchange(
    route: Route, method: ExchangeMethod[Q, A], items: Items[Q, A, R], *, timeout_s: float
) -> AsyncIterator[R]:
    """Send many items over one stream, and yield each item's result.

    Rule 1. Results arrive in order, so the unanswered items are known. After a failure they go to
            the next node, which deduplicates them.
    Rule 2. At most MAX_IN_FLIGHT items are unanswered.
    Rule 3. A node that is silent for EXCHANGE_IDLE_TIMEOUT_S has failed.
    Rule 4. A failure after the last result does not matter.

    Raises what `watch` raises, but Unknown instead of NotDone once an item may have been sent.
    """

    # Each node gets the items that are still unanswered.
    def begin(channel: aio.Channel) -> _Exchange[Q, A, R]:
        return _Exchange(method(channel)(), items)

    try:
        while not items.all_answered:
            messages: AsyncIterator[A] = watch(
                route, begin, timeout_s=timeout_s, idle_timeout_s=EXCHANGE_IDLE_TIMEOUT_S
            )
            async for message in messages:
                for result in items.unpack(message):
                    items.answered += 1
                    yield result
    except NotDone as error:
        if items.all_answered:  # the node froze before it ended the stream
            return
        if not items.was_sent:
            raise
        text = f"some may have been done or not ({error}); repeat the call"
        raise Unknown(text, items.id_of(items.answered)) from error


class _Exchange(Generic[Q, A, R]):
    """The `ResponseStream` of an exchange with one node."""

    def __init__(self, call: "aio.StreamStreamCall[Q, A]", items: Items[Q, A, R]) -> None:
        self._call = call
        self._items = items
        self._has_new_results = asyncio.Event()  # wakes the writer when it waits for rule 2
        self._writing = asyncio.create_task(self._write())

    async def read(self) -> A | object:
        """Return the next message."""
        self._has_new_results.set()  # the previous message's results are counted by now
        try:
            message = await self._call.read()
        except aio.AioRpcError:
            if not self._items.all_answered:
                raise
            return aio.EOF
        if message is aio.EOF and not self._items.all_answered:
            raise EndedEarly
        return message

    def cancel(self) -> None:
        """Cancel the call."""
        self._writing.cancel()
        self._call.cancel()

    async def _write(self) -> None:
        """Send the unanswered items, in order."""
        items = self._items
        items.in_doubt = items.sent  # everything so far went to the nodes before this one
        next_index = items.answered
        with suppress(aio.AioRpcError, asyncio.InvalidStateError):  # `read` reports it
            while next_index < len(items.sizes):
                while next_index - items.answered >= MAX_IN_FLIGHT:
                    self._has_new_results.clear()
                    await self._has_new_results.wait()

                end = items.message_end(next_index)
                # Record it first: a write that fails may still have arrived.
                items.was_sent = True
                items.sent = max(items.sent, end)
                await self._call.write(items.pack(next_index, end))
                next_index = end
            await self._call.done_writing()


DOWNLOAD_IDLE_TIMEOUT_S = 12.0  # longer than a node looks for a leader
DOWNLOAD_PAUSE_S = 0.5  # after every node has failed

DownloadMethod = Callable[[aio.Channel], aio.UnaryStreamMultiCallable[Q, A]]
PartHandler = Callable[[A], bool]


class InvalidResponse(Exception):  # noqa: N818 - an outcome of an attempt
    """A downloaded part is inconsistent; the message says how."""


async def download(  # noqa: PLR0913 - a call, and how long it may take
    route: Route,
    method: DownloadMethod[Q, A],
    request: Q,
    on_part: PartHandler[A],
    *,
    timeout_s: float,
    resumes: bool = False,
) -> None:
    """Pass each part of a response to `on_part`, until that returns True for the last one.

    Rule 1. All parts come from one node, because two nodes are never in the same state. If all
            nodes have the same bytes, set `resumes`, and update `request` to ask for the rest.
    Rule 2. A node has failed if it breaks off, sends an invalid part, or is silent for
            DOWNLOAD_IDLE_TIMEOUT_S.
    Rule 3. `timeout_s` restarts whenever an attempt gets further than any before.
    Rule 4. It ends when every endpoint is misconfigured (certificate, older version).

    Raises the cluster's rejection, LocalError by rule 4, and NotDone.
    """
    most_parts = 0  # that any attempt has received
    deadline = time.monotonic() + timeout_s
    untried = list(route.health.endpoints)
    misconfigured_endpoints = set[str]()
    is_first_round = True
    while True:
        endpoint = route.health.best(untried, time.monotonic())
        untried.remove(endpoint)
        has_untried = is_first_round and bool(untried)
        timeouts = _choose_timeouts(DOWNLOAD_IDLE_TIMEOUT_S, timeout_s, has_untried=has_untried)
        failure, part_count = await _download_from(
            route, endpoint, method, request, on_part, timeouts
        )
        if failure is None:
            route.health.answered(endpoint)
            return

        now = time.monotonic()
        route.health.failed(endpoint, now)
        # If the download resumes, every part is a new one.
        has_progressed = part_count > 0 if resumes else part_count > most_parts
        if has_progressed:
            most_parts = part_count
            deadline = now + timeout_s
        if failure.misconfigured:
            misconfigured_endpoints.add(endpoint)
        if len(misconfigured_endpoints) == len(route.health.endpoints):
            raise LocalError(f"{endpoint}: {failure.reason}")
        if now >= deadline:
            raise NotDone(f"{endpoint}: {failure.reason}; try again, or look at the nodes' logs")

        if not untried:
            untried = list(route.health.endpoints)
            is_first_round = False
            await asyncio.sleep(DOWNLOAD_PAUSE_S)


async def _download_from(  # noqa: PLR0913, PLR0917 - as `download`
    route: Route,
    endpoint: str,
    method: DownloadMethod[Q, A],
    request: Q,
    on_part: PartHandler[A],
    timeouts: _Timeouts,
) -> tuple[Failure | None, int]:
    """Download from one node. Return the failure, if any, and the number of parts received."""
    part_count = 0
    failures = list[Failure]()
    stream: AsyncGenerator[A] = _read_stream(
        route, endpoint, lambda channel: method(channel)(request), timeouts, failures
    )
    try:
        async with aclosing(stream):
            async for part in stream:
                part_count += 1
                if on_part(part):
                    return None, part_count
    except InvalidResponse as error:
        return Failure(definite=True, reason=str(error)), part_count
    except asyncio.CancelledError:
        if is_task_cancelled():
            raise
        return Failure(definite=True, reason="the connection was closed"), part_count
    if failures:
        return failures[0], part_count
    return Failure(definite=True, reason="it broke off"), part_count

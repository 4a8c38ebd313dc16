"""`quorate.v1.BatchService`: unary calls that share a stream.

Most of a unary call's cost is gRPC's own. A stream pays it once for all calls in a message.
The client sends messages that each hold several calls: an id, a method's path and a request. The
node answers each call under its id, in any order. `AdmissionInterceptor` sets this service up.

Rule 1. A batched call runs the handler of its unary method, with a context that stands in for
        gRPC's. So it has the same limits, slots, errors and metrics.
Rule 2. Calls run concurrently, and the answers that are ready are written together.
Rule 3. A call's task lasts until its answer is written, so a large answer keeps its slot.
Rule 4. Beyond the limits on streams, a new one is refused before it has carried a call. Its client
        makes unary calls instead.
"""

import asyncio
import logging
from collections import Counter, deque
from collections.abc import Callable, Generator, Mapping
from contextlib import contextmanager
from time import monotonic
from typing import NoReturn, cast

import grpc
from google.protobuf.message import DecodeError, Message

from quorate_common.batching import MAX_BATCH_BYTES, MAX_TIMEOUT_MS, MAX_UNANSWERED_CALLS
from quorate_node.admission import limits
from quorate_node.admission.concurrency import AdmissionControl, Peer
from quorate_node.errors import Context, Method, Refusal, Trailers, invalid, refuse
from quorate_proto.v1 import batch_pb2 as pb

log = logging.getLogger(__name__)

PATH = "/quorate.v1.BatchService/Batch"

_TIMED_OUT = pb.BatchedError(
    code=grpc.StatusCode.DEADLINE_EXCEEDED.value[0], message="the call's deadline has passed"
)
_FAILED = pb.BatchedError(code=grpc.StatusCode.INTERNAL.value[0], message="internal error")


class _CallContext:
    """The part of gRPC's servicer context that unary handlers use, for one batched call."""

    __slots__ = ("_deadline", "_peer", "_request", "_stream", "_trailers", "error")

    def __init__(self, stream: Context, peer: str, request: bytes, timeout_s: float) -> None:
        self._stream = stream
        self._peer = peer
        self._request = request
        self._deadline = monotonic() + timeout_s
        self._trailers: Trailers = ()
        self.error: pb.BatchedError | None = None
        """Set by `abort`."""

    def peer(self) -> str:
        return self._peer

    def auth_context(self) -> object:
        return self._stream.auth_context()

    def time_remaining(self) -> float:
        return self._deadline - monotonic()

    async def read(self) -> bytes:
        return self._request

    def set_trailing_metadata(self, trailers: Trailers) -> None:
        self._trailers = trailers

    def trailing_metadata(self) -> Trailers:
        return self._trailers

    async def abort(
        self, code: grpc.StatusCode, details: str, trailing_metadata: Trailers
    ) -> NoReturn:
        metadata = {
            key: value if isinstance(value, bytes) else value.encode()
            for key, value in trailing_metadata
        }
        self.error = pb.BatchedError(code=code.value[0], message=details, metadata=metadata)
        raise grpc.aio.AbortError


class _Stream:
    """One stream: it starts the calls that arrive, and writes their answers."""

    def __init__(
        self,
        context: Context,
        peer: Peer,
        admission: AdmissionControl,
        handler_for: Callable[[str], Method],
    ) -> None:
        self._context = context
        self._peer = peer
        self._admission = admission
        self._handler_for = handler_for
        self._loop = asyncio.get_running_loop()
        self._calls: set[asyncio.Task[None]] = set()
        self._unanswered = 0
        self._answers: deque[tuple[pb.BatchedAnswer, asyncio.Future[None]]] = deque()
        """The answers to write, each with the future that its call waits for (rule 3)."""
        self._wake = asyncio.Event()
        """Set when an answer is ready, and when reading has ended."""

    async def serve(self, first_response: pb.BatchResponse) -> None:
        """Serve until the client has sent its last call and has every answer. Raises Refusal."""
        await self._write(first_response)
        reading = asyncio.create_task(self._read_calls())
        reading.add_done_callback(lambda _: self._wake.set())
        try:
            while True:
                self._wake.clear()
                if reading.done():
                    reading.result()  # raises the read error, if there was one
                    if not self._unanswered:
                        return
                if self._answers:
                    await self._write_answers()
                else:
                    await self._wake.wait()
        finally:
            self._add_unanswered(-self._unanswered)
            for task in (reading, *self._calls):
                task.cancel()
            await asyncio.gather(reading, *self._calls, return_exceptions=True)

    async def _read_calls(self) -> None:
        """Start a task for each call that arrives, until the client ends the stream."""
        while True:
            message = await self._admission.read_message(
                self._context, self._peer, lambda: self._unanswered > 0
            )
            if message is None:
                return
            calls = _parse_batch(message).calls
            free_calls = MAX_UNANSWERED_CALLS - self._peer.batched_calls
            if not 0 < len(calls) <= free_calls:
                raise invalid(
                    "a message needs a call, and a connection may have"
                    f" {MAX_UNANSWERED_CALLS} unanswered ones"
                )
            self._add_unanswered(len(calls))
            for call in calls:
                task = self._loop.create_task(self._run_call(call))
                self._calls.add(task)
                task.add_done_callback(self._calls.discard)

    async def _run_call(self, call: pb.BatchedCall) -> None:
        """Run one call, and wait until its answer is written."""
        timeout_ms = call.timeout_ms or MAX_TIMEOUT_MS
        timeout_s = min(timeout_ms, MAX_TIMEOUT_MS) / 1000
        context = _CallContext(self._context, self._peer.name, call.request, timeout_s)
        try:
            async with asyncio.timeout(timeout_s):
                # A wrapped handler ignores its first argument, and reads from the context.
                response = await self._handler_for(call.method)(None, cast(Context, context))
            encoded = cast(Message, response).SerializeToString()
            answer = pb.BatchedAnswer(id=call.id, response=encoded)
        except grpc.aio.AbortError:
            answer = pb.BatchedAnswer(id=call.id, error=context.error)
        except TimeoutError:
            answer = pb.BatchedAnswer(id=call.id, error=_TIMED_OUT)
        except Exception:
            log.exception("a call failed inside this node")
            answer = pb.BatchedAnswer(id=call.id, error=_FAILED)

        written: asyncio.Future[None] = self._loop.create_future()
        self._answers.append((answer, written))
        self._wake.set()
        await written

    async def _write_answers(self) -> None:
        """Write one message with the answers that are ready."""
        answers = list[pb.BatchedAnswer]()
        waiting = list[asyncio.Future[None]]()
        size = 0
        while self._answers and size < MAX_BATCH_BYTES:
            answer, written = self._answers.popleft()
            answers.append(answer)
            waiting.append(written)
            size += answer.ByteSize()
        # Count them off before the write: the client may send more calls before it returns.
        self._add_unanswered(-len(answers))
        await self._write(pb.BatchResponse(answers=answers))
        for written in waiting:
            written.set_result(None)

    async def _write(self, message: pb.BatchResponse) -> None:
        async with self._admission.sending(self._peer):
            await self._context.write(message)

    def _add_unanswered(self, calls: int) -> None:
        self._unanswered += calls
        self._peer.batched_calls += calls


def _parse_batch(message: bytes) -> pb.BatchRequest:
    if len(message) > MAX_BATCH_BYTES:
        raise invalid(
            f"a message to this method has at most {MAX_BATCH_BYTES} bytes, not {len(message)}"
        )
    try:
        return pb.BatchRequest.FromString(message)
    except DecodeError:
        raise invalid("the request message cannot be parsed") from None


class BatchService:
    """The batch streams of one listener.

    Args:
        admission: the listener's limits.
        handlers: the methods that may be batched, by path, wrapped as for unary calls.
        no_such_method: the handler for any other path.
        routing: returns the members' endpoints and the leader's name.
    """

    def __init__(
        self,
        admission: AdmissionControl,
        handlers: Mapping[str, Method],
        no_such_method: Method,
        routing: Callable[[], tuple[str, str]],
    ) -> None:
        self._admission = admission
        self._handlers = handlers
        self._no_such_method = no_such_method
        self._routing = routing
        self._streams_by_address = Counter[str]()

    async def serve(self, _: object, context: Context) -> None:
        """Serve one stream."""
        peer = self._admission.peers.get_or_add(context.peer())
        try:
            with self._admit(peer.address):
                members, leader = self._routing()
                first_response = pb.BatchResponse(
                    methods=self._handlers, members=members, leader=leader
                )
                stream = _Stream(context, peer, self._admission, self._handler_for)
                await stream.serve(first_response)
        except Refusal as refusal:
            await refuse(context, refusal, ())

    def _handler_for(self, path: str) -> Method:
        return self._handlers.get(path, self._no_such_method)

    @contextmanager
    def _admit(self, address: str) -> Generator[None]:
        """Count a stream for the duration of a block. Raises Refusal at a limit (rule 4)."""
        streams = self._streams_by_address
        node_is_full = streams.total() >= limits.MAX_BATCH_STREAMS
        address_is_full = streams[address] >= limits.MAX_BATCH_STREAMS_PER_ADDRESS
        if node_is_full or address_is_full:
            raise Refusal(
                grpc.StatusCode.RESOURCE_EXHAUSTED,
                "this node has too many batch streams: make unary calls",
            )
        streams[address] += 1
        try:
            yield
        finally:
            streams[address] -= 1
            if not streams[address]:
                del streams[address]

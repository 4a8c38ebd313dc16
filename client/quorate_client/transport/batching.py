"""Automatic batching: concurrent calls to one node share a stream (`quorate.v1.BatchService`).

This lies below `call.py`, where it replaces the unary call of one attempt. So deadlines, hedging,
failover and request ids are the same either way.

Rule 1. A call never waits for others. A lone one is unary, and a message takes whatever calls have
        arrived while the previous one was written.
Rule 2. Nothing is sent before the node has accepted the stream. If it does not, such as an older
        node, the waiting calls are unary, and so are all others for UNARY_PAUSE_S.
Rule 3. A call that was sent on a stream that then fails may have been applied.
Rule 4. A stream takes calls for STREAM_S. So it never idles, never holds up a node that is stopping
        or renewing its certificate, and the next one brings the current members and leader.
Rule 5. A busy stream is followed by another. Even a message with one call costs less than a unary
        call.
"""

import asyncio
import math
from collections import deque
from collections.abc import Mapping
from contextlib import suppress
from itertools import count
from time import monotonic
from typing import NamedTuple, cast

import grpc
from google.protobuf.message import DecodeError, Message
from google.protobuf.message_factory import GetMessageClass
from grpc import aio

from quorate_common.batching import (
    BATCHED_METHODS,
    MAX_BATCH_BYTES,
    MAX_TIMEOUT_MS,
    MAX_UNANSWERED_CALLS,
)
from quorate_proto.v1 import auth_pb2, ballot_pb2, election_pb2, meeting_pb2, sealed_pb2
from quorate_proto.v1 import batch_pb2 as pb
from quorate_proto.v1.batch_pb2_grpc import BatchServiceStub

STREAM_S = 1.0
BUSY_CALLS = 10  # on one stream
STREAM_TIMEOUT_S = STREAM_S + MAX_TIMEOUT_MS / 1000  # by then a node has answered every call
UNARY_PAUSE_S = 10.0
TIMER_SLACK_S = 0.01  # a timer may fire a little early
MAX_REQUEST_BYTES = MAX_BATCH_BYTES // 4  # a larger request gains nothing from a batch
CALL_OVERHEAD_BYTES = 100  # a call's id, method and timeout


class _Method(NamedTuple):
    path: str
    response: type[Message]


# By the type of the request.
_METHODS: Mapping[type[object], _Method] = {
    GetMessageClass(method.input_type): _Method(
        f"/{service.full_name}/{method.name}", GetMessageClass(method.output_type)
    )
    for module in (auth_pb2, ballot_pb2, election_pb2, meeting_pb2, sealed_pb2)
    for service in module.DESCRIPTOR.services_by_name.values()
    for method in service.methods
    if method.name in BATCHED_METHODS.get(service.name, ())
}
_CODES = {code.value[0]: code for code in grpc.StatusCode}

_BROKEN = pb.BatchedAnswer(error=pb.BatchedError(code=grpc.StatusCode.UNAVAILABLE.value[0]))
_TIMED_OUT = pb.BatchedAnswer(
    error=pb.BatchedError(code=grpc.StatusCode.DEADLINE_EXCEEDED.value[0])
)

_Answer = asyncio.Future[pb.BatchedAnswer | None]  # None: not sent


class _Queued(NamedTuple):
    path: str
    request: bytes
    deadline: float
    answer: _Answer


class Batcher:
    """Batches the calls on one channel. Enter it for the duration of each call, unary or not."""

    def __init__(self, channel: aio.Channel) -> None:
        self._channel = channel
        self._calls = 0
        self._queue = deque[_Queued]()
        self._unanswered = 0  # on all streams
        self._ids = count()
        self._tasks: set[asyncio.Task[None]] = set()
        self._current: asyncio.Task[None] | None = None  # of the stream that takes calls
        self._wake = asyncio.Event()
        self._unary_until = -math.inf
        self.members = self.leader = ""
        """The member list and the leader's name that the latest stream began with."""

    def __enter__(self) -> None:
        self._calls += 1

    def __exit__(self, *_: object) -> None:
        self._calls -= 1

    async def call(self, request: object, deadline: float) -> Message | None:
        """Return the response, or None if nothing was sent and the caller must make a unary call.

        `deadline` is by the monotonic clock. Raises AioRpcError, as the unary call would.
        """
        method = _METHODS.get(type(request))
        now = monotonic()
        is_lone = self._calls == 1 and self._current is None
        if method is None or is_lone or now < self._unary_until:
            return None
        encoded = cast(Message, request).SerializeToString()
        if len(encoded) > MAX_REQUEST_BYTES:
            return None
        loop = asyncio.get_running_loop()
        waiting: _Answer = loop.create_future()
        self._queue.append(_Queued(method.path, encoded, deadline, waiting))
        self._wake.set()
        if self._current is None:
            self._open()
        timer = loop.call_later(deadline - now, _settle, waiting, _TIMED_OUT)
        try:
            answer = await waiting
        finally:
            timer.cancel()
        return None if answer is None else _response(method, answer)

    async def close(self) -> None:
        """End the streams. Their calls fail."""
        while self._queue:
            _settle(self._queue.popleft().answer, _BROKEN)
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    def _open(self) -> None:
        task = self._current = asyncio.create_task(self._run_stream())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _run_stream(self) -> None:
        """Open a stream, and read its answers until it ends."""
        sent = dict[int, _Answer]()
        stream = None
        writing = None
        try:
            stream = BatchServiceStub(self._channel).Batch(timeout=STREAM_TIMEOUT_S)
            first = await stream.read()
            if isinstance(first, pb.BatchResponse):
                self.members = first.members
                self.leader = first.leader
                writing = asyncio.create_task(self._write(stream, set(first.methods), sent))
                while isinstance(message := await stream.read(), pb.BatchResponse):
                    self._receive(message, sent)
        except (aio.AioRpcError, aio.UsageError):
            pass  # rules 2 and 3 hold for any status
        finally:
            if self._current is asyncio.current_task():
                self._fall_back()
            for each in (writing, stream):
                if each is not None:
                    each.cancel()
            self._unanswered -= len(sent)
            self._wake.set()
            for answer in sent.values():
                _settle(answer, _BROKEN)

    def _receive(self, message: pb.BatchResponse, sent: dict[int, _Answer]) -> None:
        for answer in message.answers:
            if (waiting := sent.pop(answer.id, None)) is not None:
                self._unanswered -= 1
                _settle(waiting, answer)
        if self._queue:
            self._wake.set()

    async def _write(
        self,
        stream: "aio.StreamStreamCall[pb.BatchRequest, pb.BatchResponse]",
        methods: set[str],
        sent: dict[int, _Answer],
    ) -> None:
        """Send calls for STREAM_S, then leave any others to the next stream."""
        until = monotonic() + STREAM_S
        carried = 0
        asyncio.get_running_loop().call_later(STREAM_S + TIMER_SLACK_S, self._wake.set)
        with suppress(aio.AioRpcError, asyncio.InvalidStateError):  # the reader sees it too
            while monotonic() < until:
                self._wake.clear()
                if calls := self._take(methods, sent):
                    carried += len(calls)
                    await stream.write(pb.BatchRequest(calls=calls))
                else:
                    await self._wake.wait()
            self._current = None
            if self._queue or carried >= BUSY_CALLS:
                self._open()
            await stream.done_writing()

    def _take(self, methods: set[str], sent: dict[int, _Answer]) -> list[pb.BatchedCall]:
        """Dequeue the calls for one message, and add them to `sent`."""
        calls = list[pb.BatchedCall]()
        bytes_left = MAX_BATCH_BYTES
        now = monotonic()
        while self._queue and self._unanswered < MAX_UNANSWERED_CALLS:
            bytes_left -= len(self._queue[0].request) + CALL_OVERHEAD_BYTES
            if bytes_left < 0:
                break
            path, request, deadline, answer = self._queue.popleft()
            if path not in methods:
                _settle(answer, None)
            elif not answer.done():  # else cancelled, or timed out
                number = next(self._ids)
                sent[number] = answer
                self._unanswered += 1
                left_ms = min(max(1, int((deadline - now) * 1000)), MAX_TIMEOUT_MS)
                calls.append(
                    pb.BatchedCall(id=number, method=path, request=request, timeout_ms=left_ms)
                )
        return calls

    def _fall_back(self) -> None:
        """Make the queued calls unary, and the next ones too."""
        self._current, self._unary_until = None, monotonic() + UNARY_PAUSE_S
        while self._queue:
            _settle(self._queue.popleft().answer, None)


def _settle(waiting: _Answer, answer: pb.BatchedAnswer | None) -> None:
    if not waiting.done():
        waiting.set_result(answer)


def _response(method: _Method, answer: pb.BatchedAnswer) -> Message:
    """Return an answer's response. Raises AioRpcError for its error."""
    if not answer.HasField("error"):
        with suppress(DecodeError):
            return method.response.FromString(answer.response)
    error = answer.error
    trailing = ((key, value.decode(errors="replace")) for key, value in error.metadata.items())
    code = _CODES.get(error.code) if error.code else None
    raise aio.AioRpcError(
        code or grpc.StatusCode.INTERNAL, aio.Metadata(), aio.Metadata(*trailing), error.message
    )

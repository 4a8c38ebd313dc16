"""The gRPC interceptor that applies admission control to every call.

gRPC normally calls a unary handler only once the request has arrived. So every method is registered
here as client-streaming, which looks the same on the wire. The node then sees a call as soon as its
headers arrive, and can time out a client that sends no message or reads no response.

For each call, `MethodWrapper` reads the raw message, checks its size, parses it, waits for a
concurrency slot and runs the service's method. On the way it merges streamed ballots into batches,
truncates oversized fields and refuses logins of an impossible length.

Every response names the leader and the members. A client uses them to fail over and to follow
membership changes.
"""

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Iterable
from contextlib import aclosing
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol, TypeVar, cast

import grpc
from google.protobuf.descriptor import ServiceDescriptor
from google.protobuf.message import DecodeError, Message
from google.protobuf.message_factory import GetMessageClass

from quorate_node.admission import batching
from quorate_node.admission.call_log import CallObserver, with_change_log, with_metrics
from quorate_node.admission.concurrency import AdmissionControl, Peer
from quorate_node.admission.limits import (
    LARGE_RESPONSE_BYTES,
    MAX_LIST_ITEMS,
    MAX_MESSAGE_BYTES,
    MAX_NAME_BYTES,
    MIN_DEADLINE_S,
    SIGNATURE_BYTES,
    CostClass,
    limits_for,
)
from quorate_node.errors import (
    LEADER_KEY,
    MEMBERS_KEY,
    Context,
    Method,
    Refusal,
    Trailers,
    invalid,
    login_failed,
    refuse,
)
from quorate_proto import voting_pb2 as course
from quorate_proto.v1 import auth_pb2
from quorate_proto.v1.batch_pb2 import BatchResponse

MIN_MESSAGE_BYTES = 128  # a shorter message counts as this much of a batch: about one ballot


class MessageBatcher:
    """Merges the streamed messages that have arrived into one.

    Protobuf parses concatenated messages as one, joining their lists. So ballots that are streamed
    one by one cost little more than a batch.

    Rule 1: it reads no further than one batch ahead; HTTP/2 flow control makes the client wait.
    Rule 2: a read error is raised after all messages that came before it.

    Args:
        read: returns the next message, or None at the end. Raises Refusal.
        max_bytes: the limit for a batch. No single message exceeds it.
    """

    def __init__(self, read: Callable[[], Awaitable[bytes | None]], max_bytes: int) -> None:
        self._read = read
        self._max_bytes = max_bytes
        self._waiting = list[bytes]()
        """The messages of the next batch."""
        self._size = 0
        self._arrived = asyncio.Event()
        """Wakes `take` when a message has arrived, or reading has ended."""
        self._taken = asyncio.Event()
        """Wakes `_read_all` when there is room again."""
        self._reading = asyncio.create_task(self._read_all())

    async def take(self) -> bytes | None:
        """Return the next batch, or None after the last. Raises Refusal."""
        while not self._waiting:
            if self._reading.done():
                self._reading.result()  # raises the read error, if there was one (rule 2)
                return None
            self._arrived.clear()
            await self._arrived.wait()
        joined = b"".join(self._waiting)
        self._waiting = []
        self._size = 0
        self._taken.set()
        return joined

    async def close(self) -> None:
        """Stop reading."""
        self._reading.cancel()
        await asyncio.gather(self._reading, return_exceptions=True)

    async def _read_all(self) -> None:
        try:
            while (message := await self._read()) is not None:
                size = max(len(message), MIN_MESSAGE_BYTES)
                while self._waiting and self._size + size > self._max_bytes:
                    self._taken.clear()
                    await self._taken.wait()
                self._waiting.append(message)
                self._size += size
                self._arrived.set()
        finally:
            # `take` must find this task done when it wakes, so it is woken a moment later.
            asyncio.get_running_loop().call_soon(self._arrived.set)


Request = TypeVar("Request", bound=Message)

_MAX_FIELD_BYTES = SIGNATURE_BYTES.stop  # longer than any signature, token or key


def truncate_fields(request: Request) -> Request:
    """Return a copy with every string, bytes field and list cut to one more than its limit.

    The course API has a result code for every invalid name, token or list, however long. So such
    requests are truncated rather than refused. An invalid field stays invalid, and the excess is
    freed before anything is awaited.

    Raises:
        Refusal: INVALID_ARGUMENT, a string is not UTF-8.
    """
    truncated = type(request)()
    for field, value in request.ListFields():
        if isinstance(value, Message):
            getattr(truncated, field.name).CopyFrom(truncate_fields(value))
        elif isinstance(value, int):
            setattr(truncated, field.name, value)
        elif not isinstance(value, str | bytes):  # a repeated field
            getattr(truncated, field.name).extend(_truncate_list(value))
        elif field.type == field.TYPE_STRING:
            setattr(truncated, field.name, _truncate_text(value))
        else:
            setattr(truncated, field.name, value[:_MAX_FIELD_BYTES])
    return truncated


def _truncate_list(texts: Iterable[str | bytes]) -> list[str]:
    """Shorten a list so that it is judged as the whole list would be.

    If it had too many distinct texts, it still has. If it had duplicates, it still has one.
    """
    short_texts = [_truncate_text(text) for text in texts]
    distinct_texts = list(dict.fromkeys(short_texts))
    truncated = distinct_texts[: MAX_LIST_ITEMS + 1]
    if len(short_texts) > len(distinct_texts):
        truncated.append(distinct_texts[0])
    return truncated


def _truncate_text(text: str | bytes) -> str:
    if isinstance(text, bytes):  # proto2 returns invalid UTF-8 as bytes
        raise invalid("a text is not UTF-8")
    return text[: MAX_NAME_BYTES + 1]


def check_login_lengths(request: object) -> None:
    """Refuse a login whose name or signature has an impossible length, before it costs anything.

    Raises:
        Refusal: UNAUTHENTICATED.
    """
    if isinstance(request, auth_pb2.AuthenticateRequest):
        name = request.voter_name
        signature = request.signature
    elif isinstance(request, course.AuthRequest):
        name = request.name.name
        signature = request.response.value
    else:
        return
    # The course's messages are proto2, whose parser returns invalid UTF-8 as bytes.
    name_bytes = name if isinstance(name, bytes) else name.encode()
    if len(name_bytes) > MAX_NAME_BYTES or len(signature) not in SIGNATURE_BYTES:
        raise login_failed()


StreamStream = Callable[[AsyncIterator[object], Context], AsyncGenerator[object]]
StreamUnary = Callable[[AsyncIterator[object], Context], Awaitable[object]]

_MAY_BE_LONG = {CostClass.READING, CostClass.LISTING, CostClass.BATCH}
"""The methods whose responses can be large. Measuring the others' would be wasted work."""


class NodeView(Protocol):
    """The interceptor's view of its node."""

    @property
    def stopping(self) -> bool:
        """Whether the node refuses new calls."""
        ...

    @property
    def leader_name(self) -> str:
        """The leader's name, or ""."""
        ...

    @property
    def members(self) -> str:
        """The members' endpoints for this listener, or ""."""
        ...


class MethodWrapper:
    """Wraps one service method, with the full name `path`, in admission control.

    `decode` parses the method's request. The handlers that this class returns ignore gRPC's request
    iterator, and read the raw messages from the context.
    """

    def __init__(
        self, node: NodeView, admission: AdmissionControl, path: str, decode: object
    ) -> None:
        self._node = node
        self._admission = admission
        self._decode = cast(Callable[[bytes], object], decode)
        self._limits = limits_for(path)
        self.batches = self._limits.kind is CostClass.BATCH
        """Whether streamed requests are merged into batches."""
        self._serves_during_shutdown = path.startswith("/grpc.")  # health checks and reflection

    def unary_unary(self, method: Method) -> Method:
        """Wrap a method with one request and one response."""

        async def serve(_: object, context: Context) -> object:
            trailers = self._routing_trailers()
            peer = self._admission.peers.get_or_add(context.peer())
            try:
                request = await self._read_request(context, peer)
                async with self._admission.slot(self._limits.kind, peer) as slot:
                    context.set_trailing_metadata(trailers)
                    response = await method(request, context)
                    self._admission.track_response(slot, is_long=self._is_long(response))
                    return response
            except Refusal as refusal:
                await refuse(context, refusal, trailers)

        return serve

    def unary_stream(self, method: Method) -> Method:
        """Wrap a method with one request that writes its responses itself."""

        async def serve(_: object, context: Context) -> None:
            peer = self._admission.peers.get_or_add(context.peer())
            try:
                await method(await self._read_request(context, peer), context)
            except Refusal as refusal:
                await refuse(context, refusal, self._routing_trailers())

        return serve

    def stream_unary(self, method: StreamUnary) -> Method:
        """Wrap a method with a stream of requests and one response."""

        async def serve(_: object, context: Context) -> object:
            peer = self._admission.peers.get_or_add(context.peer())
            try:
                return await method(self._read_requests(context, peer), context)
            except Refusal as refusal:
                return await refuse(context, refusal, self._routing_trailers())

        return serve

    def stream_stream(self, method: StreamStream) -> Method:
        """Wrap a method with a response for each streamed request."""

        async def serve(_: object, context: Context) -> None:
            peer = self._admission.peers.get_or_add(context.peer())
            try:
                async for response in method(self._read_requests(context, peer), context):
                    async with self._admission.sending(peer):
                        await context.write(response)
            except Refusal as refusal:
                await refuse(context, refusal, self._routing_trailers())

        return serve

    def batched_stream(self, method: StreamStream) -> Method:
        """Wrap a streaming method, merging the requests that have arrived into one.

        Each batch holds a slot until its response is delivered. A silent client times out, except
        while it waits for a response.
        """

        async def serve(_: object, context: Context) -> None:
            trailers = self._routing_trailers()
            peer = self._admission.peers.get_or_add(context.peer())
            context.set_trailing_metadata(trailers)
            awaits_response = False
            batcher = MessageBatcher(
                lambda: self._admission.read_message(context, peer, lambda: awaits_response),
                self._limits.message_bytes,
            )

            # `method` asks for the next request only after its response has been written. So the
            # slot, and `awaits_response`, last from the `yield` until that write is done.
            async def requests() -> AsyncGenerator[object]:
                nonlocal awaits_response
                while (message := await batcher.take()) is not None:
                    request = self._parse(message)
                    self._check_not_stopping()
                    awaits_response = True
                    async with self._admission.slot(self._limits.kind, peer):
                        yield request
                    awaits_response = False

            try:
                async with (
                    aclosing(requests()) as request_stream,
                    aclosing(method(request_stream, context)) as responses,
                ):
                    async for response in responses:
                        async with self._admission.sending(peer):
                            await context.write(response)
            except Refusal as refusal:
                await refuse(context, refusal, trailers)
            finally:
                await batcher.close()

        return serve

    async def _read_requests(self, context: Context, peer: Peer) -> AsyncGenerator[object]:
        """Yield a call's messages. Raises Refusal."""
        while (message := await self._admission.read_message(context, peer)) is not None:
            yield self._parse(message)

    async def _read_request(self, context: Context, peer: Peer) -> object:
        """Return a call's only message. Raises Refusal."""
        message = await self._admission.read_message(context, peer)
        if message is None:
            raise invalid("the call has no request message")
        request = self._parse(message)
        remaining = cast(float | None, context.time_remaining())  # the stubs omit None
        if remaining is not None and remaining < MIN_DEADLINE_S:
            raise Refusal(
                grpc.StatusCode.DEADLINE_EXCEEDED, "the call's deadline had already passed"
            )
        self._check_not_stopping()
        check_login_lengths(request)
        return request

    def _check_not_stopping(self) -> None:
        if self._node.stopping and not self._serves_during_shutdown:
            raise Refusal(grpc.StatusCode.UNAVAILABLE, "this node is stopping: ask another node")

    def _parse(self, message: bytes) -> object:
        """Check a message's size, and return it as a request. Raises Refusal."""
        limit = self._limits.message_bytes
        if len(message) > limit:
            # Not RESOURCE_EXHAUSTED, which clients retry.
            raise invalid(f"a message to this method has at most {limit} bytes, not {len(message)}")
        try:
            request = self._decode(message)
        except DecodeError:  # gRPC would answer INTERNAL and log a traceback
            raise invalid("the request message cannot be parsed") from None
        if self._limits.truncates and len(message) > MAX_MESSAGE_BYTES:
            return truncate_fields(cast(Message, request))
        return request

    def _is_long(self, response: object) -> bool:
        return (
            self._limits.kind in _MAY_BE_LONG
            and cast(Message, response).ByteSize() > LARGE_RESPONSE_BYTES
        )

    def _routing_trailers(self) -> Trailers:
        """Return the trailing metadata that names the leader and the members, as far as known."""
        leader_name = self._node.leader_name
        members = self._node.members
        trailers: Trailers = ()
        if leader_name:
            trailers += ((LEADER_KEY, leader_name),)
        if members:
            trailers += ((MEMBERS_KEY, members),)
        return trailers


UNKNOWN_METHOD_LABEL = "other"  # in metrics

if TYPE_CHECKING:  # generic in its stubs only
    Handler = grpc.RpcMethodHandler[Any, Any]


class UnaryMethod(NamedTuple):
    """A service's method, with its full name and the function that parses its request."""

    path: str
    decode: object
    serve: Method

    @classmethod
    def of(cls, service: ServiceDescriptor, servicer: object, name: str) -> "UnaryMethod":
        """Return a servicer's method by name."""
        request_class = GetMessageClass(service.methods_by_name[name].input_type)
        path = f"/{service.full_name}/{name}"
        return cls(path, request_class.FromString, getattr(servicer, name))


class AdmissionInterceptor(grpc.aio.ServerInterceptor):
    """Wraps the methods of one listener in admission control, metrics and the change log.

    It serves `quorate.v1.BatchService` itself, for the `batched` methods.
    """

    def __init__(
        self,
        node: NodeView,
        admission: AdmissionControl,
        observer: CallObserver,
        batched: Iterable[UnaryMethod] = (),
    ) -> None:
        self._node = node
        self._admission = admission
        self._observer = observer
        no_such_method = with_metrics(UNKNOWN_METHOD_LABEL, _no_such_method, observer)
        self._no_such_method = _unary_handler(no_such_method, None)

        handlers = {method.path: self._wrap_unary(method) for method in batched}
        batch_service = batching.BatchService(
            admission, handlers, no_such_method, lambda: (node.members, node.leader_name)
        )
        serve = with_metrics(batching.PATH.removeprefix("/"), batch_service.serve, observer)
        self._handlers: dict[str, Handler] = {
            batching.PATH: _stream_handler(serve, BatchResponse.SerializeToString)
        }

    async def intercept_service(
        self,
        continuation: "Callable[[grpc.HandlerCallDetails], Awaitable[Handler | None]]",
        handler_call_details: grpc.HandlerCallDetails,
    ) -> "Handler | None":
        """Return the wrapped method."""
        path = handler_call_details.method
        handler = self._handlers.get(path)
        if handler is None:
            method = await continuation(handler_call_details)
            if method is None:  # not cached: clients can invent any number of names
                return self._no_such_method
            handler = self._wrap(path, method)
            self._handlers[path] = handler
        return handler

    def _wrap_unary(self, method: UnaryMethod) -> Method:
        wrapper = MethodWrapper(self._node, self._admission, method.path, method.decode)
        name = method.path.removeprefix("/")
        serve = wrapper.unary_unary(with_change_log(name, method.serve))
        return with_metrics(name, serve, self._observer)

    def _wrap(self, path: str, method: "Handler") -> "Handler":
        """Return a handler that serves a method of any shape under admission control."""
        decode = method.request_deserializer
        encode = method.response_serializer
        if method.unary_unary is not None:
            unary = UnaryMethod(path, decode, cast(Any, method.unary_unary))
            return _unary_handler(self._wrap_unary(unary), encode)

        wrapper = MethodWrapper(self._node, self._admission, path, decode)
        name = path.removeprefix("/")
        if method.stream_unary is not None:
            serve = wrapper.stream_unary(cast(Any, method.stream_unary))
            return _unary_handler(with_metrics(name, serve, self._observer), encode)
        if method.unary_stream is not None:
            serve = wrapper.unary_stream(cast(Any, method.unary_stream))
        elif wrapper.batches:
            serve = wrapper.batched_stream(cast(Any, method.stream_stream))
        else:
            serve = wrapper.stream_stream(cast(Any, method.stream_stream))
        return _stream_handler(with_metrics(name, serve, self._observer), encode)


async def _no_such_method(_: object, context: Context) -> object:
    refusal = Refusal(grpc.StatusCode.UNIMPLEMENTED, "this node has no such method")
    return await refuse(context, refusal, ())


def _unary_handler(serve: Method, encode: object) -> "Handler":
    """Return a handler with one response. It has no parser: `MethodWrapper` reads raw messages."""
    return grpc.stream_unary_rpc_method_handler(cast(Any, serve), None, cast(Any, encode))


def _stream_handler(serve: Method, encode: object) -> "Handler":
    """Return a handler with a stream of responses. It has no parser either."""
    return grpc.stream_stream_rpc_method_handler(cast(Any, serve), None, cast(Any, encode))

"""Admission control at a real listener: each refusal has a status, a message and an outcome.

A truncated request gets the same outcome as the original.
"""

import asyncio
from collections.abc import AsyncIterator
from typing import Any, cast

import grpc
import pytest
from google.protobuf.timestamp_pb2 import Timestamp

from quorate_common.connection_limiter import ConnectionLimits
from quorate_node.admission import limits
from quorate_node.admission.call_log import CallOutcome
from quorate_node.admission.concurrency import AdmissionControl
from quorate_node.admission.connections import ConnectionMonitor
from quorate_node.admission.interceptor import AdmissionInterceptor, MethodWrapper, truncate_fields
from quorate_node.admission.limits import GRPC_OPTIONS, MAX_LIST_ITEMS, limits_for
from quorate_node.errors import Context, Method, Refusal
from quorate_proto import voting_pb2 as course
from quorate_proto import voting_pb2_grpc
from quorate_proto.v1 import auth_pb2, auth_pb2_grpc, election_pb2, record_pb2, record_pb2_grpc
from quorate_replication import Outcome
from quorate_replication.state.ballot_box.simple import check_ballot_paper
from support.fakes.lone_node import Caller, expect_status

CHALLENGE, LOGIN = (f"/quorate.v1.AuthService/{name}" for name in ("GetChallenge", "Authenticate"))
PRE_AUTH = "/voting.eVoting/PreAuth"


class Node:
    stopping = False
    leader_name = "n1"

    members = "3 n1=host:1"


class Auth(auth_pb2_grpc.AuthServiceServicer):
    async def GetChallenge(  # noqa: N802
        self, request: auth_pb2.GetChallengeRequest, context: Context
    ) -> auth_pb2.GetChallengeResponse:
        del context
        return auth_pb2.GetChallengeResponse(challenge=request.voter_name.encode())

    async def Authenticate(  # noqa: N802
        self, request: auth_pb2.AuthenticateRequest, context: Context
    ) -> auth_pb2.AuthenticateResponse:
        del request, context
        return auth_pb2.AuthenticateResponse(token=b"t")


class Course(voting_pb2_grpc.eVotingServicer):
    async def PreAuth(self, request: course.VoterName, context: Context) -> course.Challenge:  # noqa: N802
        del context
        return course.Challenge(value=request.name.encode())


class Record(record_pb2_grpc.RecordServiceServicer):
    async def PutOpening(  # noqa: N802
        self, request_iterator: AsyncIterator[record_pb2.PutOpeningRequest], context: Context
    ) -> record_pb2.PutOpeningResponse:
        del context
        return record_pb2.PutOpeningResponse(
            step=b"".join([part.data async for part in request_iterator])
        )


Ends = list[tuple[str, CallOutcome]]


@pytest.fixture
def ends() -> Ends:
    """What the gate has told of calls that ended."""
    return []


@pytest.fixture
async def channel(monkeypatch: pytest.MonkeyPatch, ends: Ends) -> AsyncIterator[grpc.aio.Channel]:
    monkeypatch.setattr(limits, "MESSAGE_TIMEOUT_S", 0.3)
    room, keeper = ConnectionLimits(10, 10), ConnectionMonitor()
    listener = keeper.admission(0, room)
    gate = AdmissionInterceptor(
        Node(), listener, lambda method, fate, _: ends.append((method, fate))
    )
    server = grpc.aio.server(interceptors=[gate], options=GRPC_OPTIONS)
    auth_pb2_grpc.add_AuthServiceServicer_to_server(cast(Any, Auth)(), server)
    voting_pb2_grpc.add_eVotingServicer_to_server(cast(Any, Course)(), server)
    record_pb2_grpc.add_RecordServiceServicer_to_server(cast(Any, Record)(), server)
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    task = asyncio.create_task(keeper.run())
    async with grpc.aio.insecure_channel(f"127.0.0.1:{port}") as opened:
        yield opened
    task.cancel()
    await server.stop(0)
    keeper.close()


async def call(channel: grpc.aio.Channel, path: str, request: bytes) -> bytes:
    return cast(bytes, await cast(Any, channel.unary_unary(path))(request, timeout=10))


def refusal(error: grpc.aio.AioRpcError) -> tuple[grpc.StatusCode, str | None]:
    trailers = cast("dict[str, str]", dict(cast(Any, error.trailing_metadata())))
    assert "\n" not in (error.details() or "")
    return error.code(), trailers.get("quorate-outcome")


def login(name: str, signature_bytes: int) -> bytes:
    request = auth_pb2.AuthenticateRequest(voter_name=name, signature=bytes(signature_bytes))
    return request.SerializeToString()


@pytest.mark.parametrize(
    ("path", "request_bytes", "code"),
    [
        (CHALLENGE, b"\xff\xff", grpc.StatusCode.INVALID_ARGUMENT),
        (CHALLENGE, bytes([10, 0x80, 16]) + b"x" * 2048, grpc.StatusCode.INVALID_ARGUMENT),
        (
            LOGIN,
            auth_pb2.AuthenticateRequest(
                voter_name="x" * 257, signature=bytes(64)
            ).SerializeToString(),
            grpc.StatusCode.UNAUTHENTICATED,
        ),
        (
            LOGIN,
            login("x", 63),
            grpc.StatusCode.UNAUTHENTICATED,
        ),
        ("/no.such.Service/Method", b"", grpc.StatusCode.UNIMPLEMENTED),
    ],
    ids=["no message", "too long", "name", "signature", "no method"],
)
async def test_invalid_calls_are_refused_at_once_and_definitely(
    channel: grpc.aio.Channel, path: str, request_bytes: bytes, code: grpc.StatusCode
) -> None:
    with pytest.raises(grpc.aio.AioRpcError) as caught:
        await call(channel, path, request_bytes)
    assert refusal(caught.value) == (code, "definite")


async def test_call_without_a_message_is_refused_at_once_and_a_silent_call_at_the_timeout(
    channel: grpc.aio.Channel,
) -> None:
    for half_closed, code in (
        (True, grpc.StatusCode.INVALID_ARGUMENT),
        (False, grpc.StatusCode.RESOURCE_EXHAUSTED),
    ):
        silent = cast(Any, channel.stream_unary(CHALLENGE))(timeout=10)
        if half_closed:
            await silent.done_writing()
        with pytest.raises(grpc.aio.AioRpcError) as caught:
            await silent
        assert refusal(caught.value) == (code, "definite")
    assert await call(channel, CHALLENGE, b"") == b""


async def test_calls_are_counted_by_outcome_and_unknown_methods_share_a_label(
    channel: grpc.aio.Channel, ends: Ends
) -> None:
    await call(channel, CHALLENGE, b"")
    for path, request in ((LOGIN, login("x", 63)), ("/ann/votes", b""), ("/bob/votes", b"")):
        with pytest.raises(grpc.aio.AioRpcError):
            await call(channel, path, request)
    silent = cast(Any, channel.stream_unary(CHALLENGE))(timeout=10)
    with pytest.raises(grpc.aio.AioRpcError):
        await silent
    assert ends == [
        (CHALLENGE[1:], CallOutcome.ANSWERED),
        (LOGIN[1:], CallOutcome.REFUSED),
        ("other", CallOutcome.REFUSED),
        ("other", CallOutcome.REFUSED),
        (CHALLENGE[1:], CallOutcome.BUSY),
    ]


async def test_oversized_course_messages_are_truncated(channel: grpc.aio.Channel) -> None:
    request = course.VoterName(name="x" * 200_000).SerializeToString()
    answer = course.Challenge.FromString(await call(channel, PRE_AUTH, request))
    assert len(answer.value) == limits.MAX_NAME_BYTES + 1


@pytest.mark.long
async def test_a_client_with_many_calls_at_once_has_all_of_them_served(
    channel: grpc.aio.Channel,
) -> None:
    """Its own gRPC keeps to the number of streams; the node must count as it does."""

    async def calls() -> list[bytes]:
        return [await call(channel, CHALLENGE, b"") for _ in range(10)]

    assert await asyncio.gather(*(calls() for _ in range(3 * limits.MAX_STREAMS))) == (
        [[b""] * 10] * 3 * limits.MAX_STREAMS
    )


async def test_every_response_lists_the_members(channel: grpc.aio.Channel) -> None:
    asked = auth_pb2.GetChallengeRequest(voter_name="ada").SerializeToString()
    answered = cast(Any, channel.unary_unary(CHALLENGE))(asked, timeout=10)
    await answered
    assert dict(await answered.trailing_metadata())["quorate-members"] == "3 n1=host:1"
    with pytest.raises(grpc.aio.AioRpcError) as caught:
        await call(channel, CHALLENGE, b"\xff\xff")
    assert dict(cast(Any, caught.value.trailing_metadata()))["quorate-members"] == "3 n1=host:1"


async def test_a_client_stream_gets_one_response_and_times_out_if_it_stalls(
    channel: grpc.aio.Channel,
) -> None:
    put = record_pb2_grpc.RecordServiceStub(channel).PutOpening
    parts = [record_pb2.PutOpeningRequest(data=each) for each in (b"a", b"b", b"c")]
    assert (await put(iter(parts), timeout=10)).step == b"abc"

    too_long = record_pb2.PutOpeningRequest(data=bytes(limits.MAX_UPLOAD_BYTES))
    with pytest.raises(grpc.aio.AioRpcError) as caught:
        await put(iter([too_long]), timeout=10)
    assert refusal(caught.value) == (grpc.StatusCode.INVALID_ARGUMENT, "definite")

    stops = cast(Any, put)(timeout=10)
    await stops.write(parts[0])
    with pytest.raises(grpc.aio.AioRpcError) as caught:
        await stops
    assert refusal(caught.value) == (grpc.StatusCode.RESOURCE_EXHAUSTED, "definite")


MANY = [f"{number}" for number in range(MAX_LIST_ITEMS)]


def judged(request: election_pb2.CreateElectionRequest) -> Outcome:
    return check_ballot_paper(request.name, tuple(dict.fromkeys(request.groups)), request.choices)


@pytest.mark.parametrize(
    ("groups", "choices"),
    [
        (["g"], ["a", "b"]),
        (MANY * 9, MANY),
        ([*MANY, "one more"] * 9, MANY),
        (["g"], [*MANY, "one more"]),
        (["g"], ["a", "b", "a"]),
        (["g"], [*MANY[:-1], "0"]),
        (["g"] * 100_000, ["a"]),
        (["g" * 257], ["a"]),
        (["g"], ["a" * 257]),
        ([], []),
    ],
    ids=lambda texts: f"{len(texts)} texts",
)
def test_a_truncated_ballot_paper_gets_the_same_outcome(
    groups: list[str], choices: list[str]
) -> None:
    request = election_pb2.CreateElectionRequest(
        name="x", groups=groups, choices=choices, end_time=Timestamp(seconds=5, nanos=7)
    )
    short = truncate_fields(request)
    assert judged(short) is judged(request)
    assert len(short.groups) + len(short.choices) <= 2 * (MAX_LIST_ITEMS + 2)
    assert short.end_time == request.end_time
    if judged(request) is Outcome.ACCEPTED:
        assert list(dict.fromkeys(short.groups)) == list(dict.fromkeys(groups))
        assert short.choices == request.choices


def test_invalid_utf_8_is_refused_at_any_length() -> None:
    name = b"\x0a\xb8\x17" + b"\xff" * 3000
    groups = b"\x12\x02\xff\xfe"
    for request in (course.VoterName.FromString(name), course.Election.FromString(groups)):
        with pytest.raises(Refusal, match="not UTF-8"):
            truncate_fields(request)


@pytest.mark.parametrize("method", ["CreateElection", "SetCreators"])
def test_requests_that_list_groups_may_be_large(method: str) -> None:
    rule = limits_for(f"/quorate.v1.ElectionService/{method}")
    assert rule.message_bytes > 2 * 200 * 258
    assert rule.truncates


class OneMessage(Caller):
    """A call with one empty message, and this much time left."""

    def __init__(self, remaining_s: float | None = None) -> None:
        super().__init__()
        self._remaining_s = remaining_s

    def time_remaining(self) -> float | None:
        return self._remaining_s

    async def read(self) -> bytes:
        return b""

    def set_trailing_metadata(self, _trailers: object) -> None:
        """Ignore the routing information."""


def wrap_echo(path: str, *, stopping: bool = False) -> Method:
    async def echo(request: object, _context: Context) -> object:
        return request

    node = Node()
    node.stopping = stopping
    return MethodWrapper(node, AdmissionControl(lambda _: None), path, bytes).unary_unary(echo)


async def test_call_whose_deadline_has_passed_is_refused() -> None:
    status = await expect_status(wrap_echo(CHALLENGE), None, OneMessage(remaining_s=0))
    assert status == (
        grpc.StatusCode.DEADLINE_EXCEEDED,
        "the call's deadline had already passed",
        "definite",
    )


async def test_stopping_node_refuses_every_call_but_health_checks() -> None:
    status = await expect_status(wrap_echo(CHALLENGE, stopping=True), None, OneMessage())
    assert status.code is grpc.StatusCode.UNAVAILABLE
    assert status.message == "this node is stopping: ask another node"
    health_check = wrap_echo("/grpc.health.v1.Health/Check", stopping=True)
    assert await health_check(None, OneMessage()) == b""


class OneBatch(OneMessage):
    """A stream that ends after one empty message."""

    has_sent = False

    async def read(self) -> object:
        if self.has_sent:
            return grpc.aio.EOF
        self.has_sent = True
        return b""


@pytest.mark.parametrize("stopping", [False, True])
async def test_stream_of_ballots_is_served_to_its_end_unless_the_node_is_stopping(stopping) -> None:
    async def echo(requests: AsyncIterator[object], _context: Context) -> AsyncIterator[object]:
        async for request in requests:
            yield request

    node = Node()
    node.stopping = stopping
    path = "/quorate.v1.BallotService/CastBallots"
    serve = MethodWrapper(node, AdmissionControl(lambda _: None), path, bytes).batched_stream(echo)
    caller = OneBatch()
    if stopping:
        status = await expect_status(serve, None, caller)
        assert status.message == "this node is stopping: ask another node"
    else:
        await serve(None, caller)
        assert caller.written == [b""]

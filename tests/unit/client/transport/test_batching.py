"""Batching, between the real client and the real admission control of a node with fake services."""

import asyncio
from collections import Counter
from contextlib import asynccontextmanager

import grpc
import pytest

from quorate_client import (
    AsyncClient,
    CastBallotOutcome,
    InvalidRequest,
    NotDone,
    Profile,
    Unknown,
)
from quorate_client.profile import Node
from quorate_client.transport import batching
from quorate_common.batching import MAX_UNANSWERED_CALLS
from quorate_node.admission import batching as node_batching
from quorate_node.admission import limits
from quorate_node.admission.call_log import CallOutcome
from quorate_node.admission.concurrency import AdmissionControl
from quorate_node.admission.interceptor import AdmissionInterceptor, UnaryMethod
from quorate_node.admission.limits import CostClass
from quorate_node.errors import invalid
from quorate_node.services.common import unary_rpc
from quorate_proto.v1 import ballot_pb2, ballot_pb2_grpc, batch_pb2, batch_pb2_grpc
from quorate_replication import NotCommitted, OutcomeUnknown

CAST = "/quorate.v1.BallotService/CastBallot"
FAILURES = {
    "invalid": invalid("no such thing"),
    "not done": NotCommitted("no leader"),
    "unknown": OutcomeUnknown("no answer"),
}


class FakeNode:
    """A ballot's choice says what happens to it."""

    stopping, leader_name, members = False, "", ""

    def __init__(self):
        self.seen = []  # (request id, whether it came in a batch)
        self.ends = Counter()
        self.released = asyncio.Event()
        self.arrived = asyncio.Condition()

    @unary_rpc
    async def CastBallot(self, request, context):  # noqa: N802
        is_batched = type(context).__module__ == node_batching.__name__
        self.seen.append((request.request_id, is_batched))
        async with self.arrived:
            self.arrived.notify_all()
        if request.choice in FAILURES:
            raise FAILURES[request.choice]
        if request.choice == "held":
            await self.released.wait()
        receipt = ballot_pb2.Receipt(ballot_id=request.request_id)
        return ballot_pb2.CastBallotResponse(outcome=CastBallotOutcome.COUNTED, receipt=receipt)

    CheckBallot = CastBallots = BatchCastBallots = None

    @property
    def batched(self):
        return sum(is_batched for _, is_batched in self.seen)

    async def has_seen(self, count):
        async with self.arrived:
            await self.arrived.wait_for(lambda: len(self.seen) >= count)


@asynccontextmanager
async def serving(kind="today"):
    node = FakeNode()
    service = ballot_pb2.DESCRIPTOR.services_by_name["BallotService"]
    interceptor = AdmissionInterceptor(
        node,
        AdmissionControl(lambda _: None),
        lambda method, outcome, _: node.ends.update([(method.rpartition("/")[2], outcome)]),
        [] if kind == "without the method" else [UnaryMethod.of(service, node, "CastBallot")],
    )
    if kind == "without the service":
        del interceptor._handlers[node_batching.PATH]  # noqa: SLF001
    node.server = grpc.aio.server(interceptors=[interceptor], options=limits.GRPC_OPTIONS)
    ballot_pb2_grpc.add_BallotServiceServicer_to_server(node, node.server)
    node.endpoint = f"127.0.0.1:{node.server.add_insecure_port('127.0.0.1:0')}"
    await node.server.start()
    try:
        yield node
    finally:
        await node.server.stop(0)


@asynccontextmanager
async def connected(*nodes, timeout_s=60.0):
    """A client that is connected to the first node. It hedges only after a failure."""
    members = tuple(Node(f"n{number}", node.endpoint) for number, node in enumerate(nodes))
    profile = Profile(members, lab=True)
    async with AsyncClient(profile, timeout_s=timeout_s, attempt_timeout_s=20) as client:
        route = client._routes.clients()  # noqa: SLF001
        route.health.hint(nodes[0].endpoint)
        route.health.answered(nodes[0].endpoint, 1000.0)
        async with route.channels.ready(nodes[0].endpoint):
            pass
        yield client


def cast(client, choice="yes", number=0):
    request_id = number.to_bytes(16) if number else None
    call = client.cast_ballot("e", choice, by=b"token", request_id=request_id, repeated=False)
    return asyncio.create_task(call)


async def cast_many(client, count, choice="yes"):
    numbers = range(1, count + 1)
    answers = await asyncio.gather(*(cast(client, choice, number) for number in numbers))
    assert [int.from_bytes(answer.receipt.ballot_id) for answer in answers] == list(numbers)


async def test_lone_calls_are_unary():
    async with serving() as node, connected(node) as client:
        for _ in range(3):
            await cast(client)
    assert (len(node.seen), node.batched) == (3, 0)


async def test_concurrent_calls_share_a_stream_and_each_gets_its_own_answer():
    count = 3 * MAX_UNANSWERED_CALLS
    async with serving() as node, connected(node) as client:
        await cast_many(client, count)
    assert (len(node.seen), node.batched) == (count, count - 1)
    assert node.ends["CastBallot", CallOutcome.ANSWERED] == count


async def test_a_slow_call_delays_no_other_and_outlives_its_stream(monkeypatch):
    monkeypatch.setattr(batching, "STREAM_S", 0.02)
    async with serving() as node, connected(node) as client:
        held = [cast(client, "held") for _ in range(2)]
        await node.has_seen(2)
        while node.ends["Batch", CallOutcome.ANSWERED] < 2:
            await cast(client)
        node.released.set()
        await asyncio.gather(*held)
    assert node.batched == len(node.seen) - 1


@pytest.mark.parametrize(
    ("choice", "error", "text"),
    [
        ("invalid", InvalidRequest, "no such thing"),
        ("not done", NotDone, "no leader"),
        ("unknown", Unknown, "no answer"),
    ],
)
async def test_a_batched_call_fails_as_a_unary_one_does(monkeypatch, choice, error, text):
    monkeypatch.setattr("quorate_client.transport.retry_policy.FIRST_BACKOFF_S", 1000)
    monkeypatch.setattr("quorate_client.transport.retry_policy.MAX_BACKOFF_S", 1000)  # one round
    async with serving() as node, connected(node) as client:
        unary, batched, other = cast(client, choice), cast(client, choice), cast(client)
        for call in (unary, batched):
            with pytest.raises(error, match=text):
                await call
        assert (await other).outcome is CastBallotOutcome.COUNTED
    assert node.batched == 2


@pytest.mark.parametrize("kind", ["without the service", "without the method", "full"])
async def test_a_node_that_does_not_batch_gets_each_call_once_as_unary(monkeypatch, kind):
    if kind == "full":
        monkeypatch.setattr(limits, "MAX_BATCH_STREAMS", 0)
    async with serving(kind) as node, connected(node) as client:
        await cast_many(client, 20)
    assert (len(node.seen), node.batched) == (20, 0)


@pytest.mark.parametrize("has_failed", [False, True])
async def test_a_batching_client_moves_to_the_leader_unless_that_failed(has_failed):
    async with serving() as first, serving() as leader, connected(first, leader) as client:
        first.leader_name = "n1"
        if has_failed:
            client._routes.clients().health.failed(leader.endpoint, -1000.0)  # noqa: SLF001
        await cast_many(client, 2)
        await cast(client)
    assert len(leader.seen) == (0 if has_failed else 1)


async def test_the_calls_of_a_broken_stream_go_to_another_node_with_their_ids():
    async with serving() as first, serving() as second, connected(first, second) as client:
        second.released.set()
        casting = asyncio.create_task(cast_many(client, 10, "held"))
        await first.has_seen(10)
        await first.server.stop(0)
        await casting
    assert first.batched == 9
    assert {each for each, _ in second.seen} == {each for each, _ in first.seen}


async def test_the_calls_of_a_broken_stream_may_have_been_applied(monkeypatch):
    monkeypatch.setattr("quorate_client.transport.retry_policy.FIRST_BACKOFF_S", 1000)
    monkeypatch.setattr("quorate_client.transport.retry_policy.MAX_BACKOFF_S", 1000)  # one round
    async with serving() as node, connected(node) as client:
        calls = [cast(client, "held") for _ in range(3)]
        await node.has_seen(3)
        await node.server.stop(0)
        errors = await asyncio.gather(*calls, return_exceptions=True)
    assert [type(error) for error in errors] == [Unknown] * 3


async def test_closing_the_client_ends_its_batched_calls():
    async with serving() as node, connected(node) as client:
        calls = [cast(client, "held") for _ in range(3)]
        await node.has_seen(3)
        await client.close()
        errors = await asyncio.gather(*calls[1:], return_exceptions=True)
        node.released.set()
        await asyncio.wait(calls)
    assert [type(error) for error in errors] == [Unknown] * 2


@asynccontextmanager
async def raw_stream(node):
    async with grpc.aio.insecure_channel(node.endpoint) as channel:
        stream = batch_pb2_grpc.BatchServiceStub(channel).Batch()
        assert list((await stream.read()).methods) == [CAST]
        yield stream


def raw_call(number, choice="yes", **fields):
    request = ballot_pb2.CastBallotRequest(choice=choice).SerializeToString()
    return batch_pb2.BatchedCall(**{"id": number, "method": CAST, "request": request, **fields})


async def codes_of(stream, *calls):
    await stream.write(batch_pb2.BatchRequest(calls=calls))
    await stream.done_writing()
    codes = {}
    while (message := await stream.read()) is not grpc.aio.EOF:
        codes |= {answer.id: answer.error.code for answer in message.answers}
    names = {code.value[0]: code.name for code in grpc.StatusCode}
    return [names[codes[call.id]] for call in calls]


async def test_a_bad_call_is_refused_alone():
    async with serving() as node, raw_stream(node) as stream:
        assert await codes_of(
            stream,
            raw_call(1, request=b"\xff"),
            raw_call(2, method="/quorate.v1.RollService/ListVoters"),
            raw_call(3, "held", timeout_ms=20),
            raw_call(4),
        ) == ["INVALID_ARGUMENT", "UNIMPLEMENTED", "DEADLINE_EXCEEDED", "OK"]


async def test_each_batched_call_needs_a_slot(monkeypatch):
    monkeypatch.setitem(limits.CONCURRENCY_LIMITS, CostClass.WRITING, 1)
    monkeypatch.setattr(limits, "MAX_QUEUED", 1)
    async with serving() as node, raw_stream(node) as stream:
        await stream.write(batch_pb2.BatchRequest(calls=[raw_call(n, "held") for n in range(3)]))
        (refused,) = (await stream.read()).answers
        assert refused.error.code == grpc.StatusCode.RESOURCE_EXHAUSTED.value[0]
        assert refused.error.metadata["quorate-outcome"] == b"definite"
        assert len(node.seen) == 1


async def test_too_many_unanswered_calls_end_the_stream():
    calls = [raw_call(number) for number in range(MAX_UNANSWERED_CALLS + 1)]
    async with serving() as node, raw_stream(node) as stream:
        await stream.write(batch_pb2.BatchRequest(calls=calls))
        assert await stream.code() is not grpc.StatusCode.OK
    assert not node.seen

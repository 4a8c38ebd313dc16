"""Calls and streams avoid a failed node until a probe finds it ready again."""

import asyncio
import time
from types import SimpleNamespace

import pytest

from quorate_client import AsyncClient, Ballot, Client
from quorate_client.transport import channels, probes, retry_policy, routes, streams
from quorate_client.transport.channels import ChannelPool, NotConnected
from quorate_client.transport.trace import Trace, tracing
from quorate_proto.v1 import election_pb2
from quorate_proto.v1.cluster_pb2 import GetNodeStatusRequest
from support.fakes.client_fakes import FakeCluster, Fault

TOKEN = b"a token"


async def cast_ballot(client):
    await client.cast_ballot("lunch", "soup", by=TOKEN)


async def cast_ballots(client):
    await client.cast_ballots([Ballot("lunch", TOKEN, "soup")])


async def watch_election(client):
    async for _ in client.watch_election("lunch"):
        pass


CALLS = [cast_ballot, cast_ballots, watch_election]


@pytest.fixture
def cluster(monkeypatch):
    """Three nodes, which clients try in the order n1, n2, n3."""
    monkeypatch.setattr(routes.random, "shuffle", lambda _: None)
    with FakeCluster() as cluster:
        cluster.state.elections["lunch"] = election_pb2.Election(name="lunch")
        yield cluster


def health_of(client):
    return client._routes.clients().health  # noqa: SLF001


def fail_long_ago(client, node):
    health_of(client).failed(node.endpoint, time.monotonic() - 3600)


async def attempts_of(call, client):
    trace = Trace()
    with tracing(trace):
        await call(client)
    assert all(attempt.ended_at is not None for attempt in trace.attempts)
    return [(attempt.endpoint, attempt.result) for attempt in trace.attempts]


@pytest.mark.parametrize("call", CALLS)
async def test_only_a_probe_returns_to_a_frozen_node(cluster, call):
    frozen = cluster.nodes[0]
    frozen.faults.extend([Fault.FREEZE] * 5)
    async with AsyncClient(cluster.profile) as client:
        fail_long_ago(client, frozen)
        while not frozen.seen:
            await call(client)
        await call(client)
    assert frozen.seen == [GetNodeStatusRequest()]


@pytest.mark.parametrize("call", CALLS)
async def test_node_that_answers_after_a_failover_is_preferred(cluster, call, monkeypatch):
    monkeypatch.setattr(retry_policy, "MIN_HEDGE_DELAY_S", 60)
    first, second, _ = cluster.nodes
    first.faults.append(Fault.NO_LEADER)
    async with AsyncClient(cluster.profile) as client:
        attempts = await attempts_of(call, client)
        assert attempts == [(first.endpoint, "no leader"), (second.endpoint, "answered")]
        assert health_of(client).is_preferred(second.endpoint)


@pytest.mark.parametrize("call", CALLS)
async def test_hint_at_the_leader_is_followed(cluster, call):
    _, leader, follower = cluster.nodes
    follower.faults.append(Fault.HINT_N2)
    async with AsyncClient(cluster.profile) as client:
        health_of(client).hint(follower.endpoint)
        attempts = await attempts_of(call, client)
    assert attempts[1][0] == leader.endpoint


async def test_stream_leaves_a_node_that_freezes(cluster, monkeypatch):
    monkeypatch.setattr(streams, "FIRST_MESSAGE_TIMEOUT_S", 0.1)
    frozen = cluster.nodes[0]
    frozen.faults.append(Fault.FREEZE)
    async with AsyncClient(cluster.profile) as client:
        attempts = await attempts_of(cast_ballots, client)
        assert attempts[0] == (frozen.endpoint, "it stopped responding")
        assert health_of(client).has_failed(frozen.endpoint)


@pytest.mark.parametrize("call", CALLS)
async def test_node_is_back_only_once_it_is_ready(cluster, call, monkeypatch):
    monkeypatch.setattr(probes, "PROBE_INTERVAL_S", 0)
    node = cluster.nodes[0]
    cluster.state.ready.remove(node.name)  # as if it were cut off from the others
    async with AsyncClient(cluster.profile) as client:
        fail_long_ago(client, node)
        while len(node.seen) < 2:
            await call(client)
        assert health_of(client).has_failed(node.endpoint)

        cluster.state.ready.add(node.name)
        while health_of(client).has_failed(node.endpoint):
            await call(client)
        assert not health_of(client).is_preferred(node.endpoint)


def test_synchronous_client_probes_although_its_loop_rests_between_calls(cluster, monkeypatch):
    monkeypatch.setattr(probes, "PROBE_INTERVAL_S", 0)
    node = cluster.nodes[0]
    with Client(cluster.profile) as client:
        async_client = client._client  # noqa: SLF001
        fail_long_ago(async_client, node)
        while health_of(async_client).has_failed(node.endpoint):
            client.cast_ballots([Ballot("lunch", TOKEN, "soup")])
    assert node.asked(GetNodeStatusRequest)


async def test_closing_the_client_ends_its_probes(cluster):
    frozen = cluster.nodes[0]
    frozen.faults.append(Fault.FREEZE)
    async with AsyncClient(cluster.profile) as client:
        fail_long_ago(client, frozen)
        while not frozen.seen:
            await cast_ballot(client)
    coroutines = [task.get_coro().__qualname__ for task in asyncio.all_tasks()]
    assert "Prober._probe" not in coroutines


@pytest.fixture
def connect_timeouts(monkeypatch):
    """Record each wait for a connection. While `is_frozen`, it times out at once."""
    waits = SimpleNamespace(timeouts_s=[], is_frozen=True)

    async def wait_connected(_channel, timeout_s):
        waits.timeouts_s.append(timeout_s)
        if waits.is_frozen:
            raise TimeoutError

    monkeypatch.setattr(channels, "_wait_connected", wait_connected)
    return waits


async def time_out(pool, endpoint, times):
    for _ in range(times):
        with pytest.raises(NotConnected):
            async with pool.ready(endpoint):
                pass


async def test_connect_timeout_doubles_until_a_connection_succeeds(cluster, connect_timeouts):
    endpoint = cluster.nodes[0].endpoint
    pool = ChannelPool(None, typed=False)
    await time_out(pool, endpoint, times=2)
    connect_timeouts.is_frozen = False
    async with pool.ready(endpoint) as lease:
        pool.retire(endpoint, lease)
    connect_timeouts.is_frozen = True
    await time_out(pool, endpoint, times=1)
    assert connect_timeouts.timeouts_s == [1, 2, 4, 1]


@pytest.mark.parametrize("call", CALLS)
async def test_call_does_not_inherit_the_connect_timeout_of_probes(cluster, call, connect_timeouts):
    async with AsyncClient(cluster.profile) as client:
        pool = client._routes.clients().channels  # noqa: SLF001
        await time_out(pool, cluster.nodes[0].endpoint, times=4)
        connect_timeouts.is_frozen = False
        await call(client)
    assert connect_timeouts.timeouts_s[:5] == [1, 2, 4, 8, 1]

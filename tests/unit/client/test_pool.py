"""The pool's clients share connections, and nothing else."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import NotFound, Profile, UsageError, reading_with
from quorate_client import pool as pooling
from quorate_client.pool import ConnectionPool
from quorate_client.profile import Node
from quorate_client.transport.channels import ChannelPool
from quorate_proto.v1.election_pb2 import Election, GetElectionRequest
from support.fakes.client_fakes import FakeCluster
from support.nodes.cluster import eventually


@pytest.fixture
def cluster():
    with FakeCluster() as cluster:
        cluster.state.elections["Board"] = Election(name="Board")
        yield cluster


@pytest.fixture(scope="module")
def pool():
    return ConnectionPool("tests")


def ask(pool, profile):
    with pool.client(profile) as client:
        return client.get_election("Board").name


def first_node(cluster):
    return Profile((Node("n1", cluster.nodes[0].endpoint),), lab=True)


def test_clients_in_many_threads_use_one_connection(pool, cluster):
    with ThreadPoolExecutor(4) as threads:
        names = list(threads.map(lambda _: ask(pool, first_node(cluster)), range(12)))
    assert names == ["Board"] * 12
    assert len(set(cluster.nodes[0].peers)) == 1


def test_the_next_client_does_not_try_a_node_that_was_found_dead(pool, cluster, monkeypatch):
    for node in cluster.nodes[:2]:
        node.die()
    ask(pool, cluster.profile)
    tried, ready = [], ChannelPool.ready
    monkeypatch.setattr(
        ChannelPool, "ready", lambda self, at, *more: tried.append(at) or ready(self, at, *more)
    )
    monkeypatch.setattr("quorate_client.transport.retry_policy.MIN_HEDGE_DELAY_S", 60)
    for _ in range(10):
        ask(pool, cluster.profile)
    assert tried == [cluster.nodes[2].endpoint] * 10


def test_a_client_has_no_token_of_another(pool, cluster):
    profile, key = first_node(cluster), Ed25519PrivateKey.generate()
    with pool.client(profile) as first, pool.client(profile) as second:
        first.use_read_token(b"first's")
        first.get_election("Board")
        with reading_with(b"a visitor's"):
            second.get_election("Board")
        second.get_election("Board")
        assert first.authenticate("ann", key) != second.authenticate("ann", key)
    sent = [request.read_token for request in cluster.asked(GetElectionRequest)]
    assert sent == [b"first's", b"a visitor's", b""]


def test_a_client_raises_its_errors_and_refuses_calls_once_it_is_closed(pool, cluster):
    with pool.client(cluster.profile) as client, pytest.raises(NotFound), reading_with(b""):
        client.get_election("Chair")
    with pytest.raises(UsageError, match="closed"):
        client.get_election("Board")


def test_connections_close_only_when_no_client_has_them(cluster, monkeypatch):
    closed, close = [], ChannelPool.close
    monkeypatch.setattr(ChannelPool, "close", lambda self: closed.append(self) or close(self))
    monkeypatch.setattr(pooling, "IDLE_S", 0.01)
    pool = ConnectionPool("idle")
    with pool.client(first_node(cluster)) as kept:
        kept.get_election("Board")
        ask(pool, cluster.profile)
        eventually(lambda: closed, "the other profile's connections close")
        kept.get_election("Board")
    eventually(lambda: len(closed) > 1, "these close too")
    assert ask(pool, first_node(cluster)) == "Board"

"""Watching an election resumes at another node, and ends with the election or a timeout."""

import pytest

from quorate_client import AsyncClient, Client, NotDone, NotFound
from quorate_proto.v1 import election_pb2
from support.client_fakes import FakeCluster, Fault


@pytest.fixture
def cluster() -> FakeCluster:
    cluster = FakeCluster()
    cluster.state.elections["lunch"] = election_pb2.Election(name="lunch")
    return cluster


async def test_it_goes_on_at_another_node(cluster: FakeCluster) -> None:
    with cluster:
        cluster.everywhere(Fault.NO_LEADER, Fault.LOSE_REPLY)
        async with AsyncClient(cluster.profile) as client:
            seen = [each.election.name async for each in client.watch_election("lunch")]
    assert seen == ["lunch"]


async def test_an_election_that_is_not_there_ends_it(cluster: FakeCluster) -> None:
    with cluster:
        async with AsyncClient(cluster.profile) as client:
            with pytest.raises(NotFound):
                await anext(client.watch_election("dinner"))


async def test_it_gives_up_when_no_node_responds(cluster: FakeCluster) -> None:
    with cluster:
        cluster.everywhere(*[Fault.NO_LEADER] * 50)
        async with AsyncClient(cluster.profile, timeout_s=0.5) as client:
            with pytest.raises(NotDone, match="no leader"):
                await anext(client.watch_election("lunch"))


def test_without_an_event_loop_it_is_a_plain_iterator(cluster: FakeCluster) -> None:
    with cluster, Client(cluster.profile) as client:
        assert [each.election.name for each in client.watch_election("lunch")] == ["lunch"]

"""The feed reports every change of an election, no ballot, and every reconnection."""

import asyncio
from datetime import UTC, datetime, timedelta

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import AsyncClient, CastBallotOutcome, ElectionState, VoterKey
from quorate_client.api.elections import ElectionFeedApi
from support.nodes.cluster import LocalCluster

pytestmark = [pytest.mark.cluster, pytest.mark.long]


class Follower(AsyncClient, ElectionFeedApi):
    def node(self, cluster):
        """Return the name of the node that a new call would ask first."""
        health = self._routes.clients().health
        endpoint = health.best(health.endpoints)
        return next(name for name, at in cluster.endpoints.items() if at == endpoint)


async def until(feed, *, changed):
    async for message in feed:
        if message.changed == changed:
            return


async def follow(cluster):
    alice = VoterKey("alice", Ed25519PrivateKey.generate())
    async with Follower(cluster.folder) as follower, AsyncClient(cluster.folder) as client:
        await client.register_voter("alice", group="staff", key=alice.key.public_key())
        followed, feed = follower.node(cluster), follower.watch_elections()
        assert (await anext(feed)).changed
        await until(feed, changed=False)

        async def create(name, seconds):
            end = datetime.now(UTC) + timedelta(seconds=seconds)
            await client.create_election(
                name, groups=["staff"], choices=["a", "b"], end_time=end, by=alice
            )

        await create("long", 3600)
        await until(feed, changed=True)
        await until(feed, changed=False)
        cast = await client.cast_ballot("long", "a", by=alice)
        assert cast.outcome is CastBallotOutcome.COUNTED
        assert not (await anext(feed)).changed

        await create("short", 3)
        while (await client.get_election("short")).state == ElectionState.OPEN:
            await until(feed, changed=True)  # the end is a change, though no command makes it

        await until(feed, changed=False)
        assert await asyncio.to_thread(cluster.stop, followed) == 0
        await until(feed, changed=True)
        await feed.aclose()


def test_a_follower_learns_of_changes_and_reconnections_but_not_of_ballots(tmp_path):
    with LocalCluster(tmp_path / "cluster") as cluster:
        asyncio.run(follow(cluster))

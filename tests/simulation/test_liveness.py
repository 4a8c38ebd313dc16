"""A majority serves, whatever stays wrong with the others, and so do members with slow disks."""

import asyncio
from contextlib import suppress
from dataclasses import replace

import pytest

from simulation.lasting_faults import HOUR_US
from simulation.life import Ending
from simulation.liveness import run_liveness_seed, run_story
from simulation.network_faults import ways_between
from simulation.progress import FAILURES, Limits, ProgressCheck
from simulation.rpc import ask

pytestmark = pytest.mark.long
EXTENDED = pytest.mark.extended
FORMER_LEADER = (1640117031, 5)
"""A leader steps down and cannot win again, while its followers have long backoffs."""
FURTHER_SEEDS = [
    pytest.param(seed, 3 if seed % 2 else 5, marks=EXTENDED)
    for seed in (*range(4, 20), *range(21, 41), 42)  # seed 20 leaves no majority to judge
]


@pytest.mark.parametrize(("seed", "nodes"), [(1, 3), (2, 5), (3, 3), FORMER_LEADER, *FURTHER_SEEDS])
def test_a_healthy_majority_serves_while_faults_stay(seed, nodes):
    verdict = run_liveness_seed(seed, nodes)
    assert verdict.violations == [], f"make simulate LIVENESS=1 SEED={seed} NODES={nodes}"
    assert verdict.counts["majorities judged"] == 1


async def start(cluster):
    """Start all members, and return the leader and its followers."""
    for node in cluster.nodes:
        node.boot()
    await asyncio.sleep(5)
    leader = cluster.leader
    return leader, [node for node in cluster.nodes if node is not leader]


def slow_down(nodes, sync_s):
    for node in nodes:
        node.slow_disk_s = (sync_s, sync_s)


def limits_for(sync_s):
    return Limits(
        first_write_s=20 * sync_s,
        watch_s=20 * sync_s,
        gap_s=10 * sync_s,
        median_ballot_s=6 * sync_s,
        closing_s=15 * sync_s,
    )


SHORT = replace(Limits(), watch_s=5.0)


@pytest.mark.parametrize("skew_us", [-HOUR_US, pytest.param(HOUR_US, marks=EXTENDED)])
def test_a_leader_with_a_wrong_clock_that_reaches_one_member_keeps_no_election_open(skew_us):
    async def story(cluster, _rng):
        leader, followers = await start(cluster)
        leader.skew_us = skew_us
        cluster.wires.cut(ways_between([leader], followers[:1]))
        await ProgressCheck(cluster, followers, SHORT).run()

    assert run_story(story, 1, 3).violations == []


def test_a_leader_whose_majority_includes_a_wrong_clock_keeps_no_election_open():
    async def story(cluster, _rng):
        leader, (wrong, *healthy) = await start(cluster)
        wrong.skew_us = -HOUR_US
        cluster.wires.cut(ways_between([leader], healthy[1:]))
        await ProgressCheck(cluster, healthy, SHORT).run()

    assert run_story(story, 1, 5).violations == []


@pytest.mark.parametrize("sync_s", [0.3, pytest.param(0.45, marks=EXTENDED)])
def test_a_leader_with_a_slow_disk_hands_over_to_quick_followers(sync_s):
    async def story(cluster, _rng):
        leader, followers = await start(cluster)
        slow_down([leader], sync_s)
        await ProgressCheck(cluster, followers, SHORT).run()
        assert cluster.leader in followers

    assert run_story(story, 1, 3).violations == []


def test_a_slow_leader_without_a_majority_does_not_hold_on_to_its_last_follower():
    async def story(cluster, _rng):
        leader, (hostage, *others) = await start(cluster)
        others[0].crash(Ending.KILLED)
        majority = [hostage, *others[1:]]
        cluster.wires.cut(ways_between([leader, hostage], others))
        slow_down([leader], 3.0)
        with suppress(*FAILURES):  # after this sync, the leader waits much longer for a majority
            await ask(cluster.loop, leader, lambda replica: replica.send_clock(0.5), 4.0)
        await asyncio.sleep(0.5)  # its heartbeats reach the hostage again
        cluster.wires.heal(ways_between(majority, majority))
        await asyncio.sleep(3.5)  # without a write, whose sync would silence the leader anyway
        assert cluster.leader in majority

    assert run_story(story, 1, 5).violations == []


@pytest.mark.parametrize(
    ("nodes", "sync_s"),
    [(3, 1.5), *(pytest.param(*case, marks=EXTENDED) for case in [(3, 4), (5, 1), (5, 3)])],
)
def test_members_whose_disks_are_all_slow_replace_their_leader_and_serve(nodes, sync_s):
    async def story(cluster, _rng):
        leader, followers = await start(cluster)
        slow_down(followers, sync_s)
        leader.crash(Ending.KILLED)
        await ProgressCheck(cluster, followers, limits_for(sync_s)).run()

    assert run_story(story, 1, nodes).violations == []


@pytest.mark.parametrize(
    ("nodes", "sync_s", "seed"),
    [
        (3, 1.5, 1),
        (5, 1.5, 1),  # the slow disk costs a leader, and its answers could start two campaigns
        pytest.param(3, 3, 1, marks=EXTENDED),
        *(pytest.param(5, 1.5, seed, marks=EXTENDED) for seed in range(2, 17)),
    ],
)
def test_a_majority_that_needs_one_slow_disk_serves(nodes, sync_s, seed):
    async def story(cluster, _rng):
        leader, followers = await start(cluster)
        majority = followers[: cluster.majority]
        slow_down(majority[:1], sync_s)
        for node in [leader, *followers[cluster.majority :]]:
            node.crash(Ending.KILLED)
        await ProgressCheck(cluster, majority, limits_for(sync_s)).run()

    assert run_story(story, seed, nodes).violations == []


def test_a_long_time_without_a_majority_does_not_delay_the_next_election():
    async def story(cluster, _rng):
        leader, (returning, survivor) = await start(cluster)
        leader.crash(Ending.KILLED)
        returning.crash(Ending.KILLED)
        await asyncio.sleep(120)
        returning.boot()
        limits = replace(SHORT, first_write_s=2.0)
        await ProgressCheck(cluster, [returning, survivor], limits).run()

    assert run_story(story, 1, 3).violations == []

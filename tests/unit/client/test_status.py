"""One node's view is never taken for the cluster's, whichever node is asked first."""

from dataclasses import replace
from datetime import UTC, datetime
from itertools import permutations

import pytest

from quorate_client import AsyncClient
from quorate_client.survey import merge_views
from quorate_client.transport.trace import Trace, tracing
from quorate_proto.v1.election_pb2 import ListElectionsRequest
from support.fakes.client_fakes import FakeCluster, Fault
from support.fakes.views import cut_off_first, view


@pytest.fixture
def cluster():
    with FakeCluster() as cluster:
        yield cluster


def asking_n1_first(cluster):
    return tracing(Trace(first=(cluster.nodes[0].endpoint,)))


@pytest.mark.parametrize(
    ("views", "expected"),
    [
        ({"n1": "?--", "n2": "-rr", "n3": "-rr"}, "cut_off up up"),
        ({"n2": "-rr", "n3": "-rr"}, "down up up"),
        ({"n1": "s--", "n2": "-rr", "n3": "-rr"}, "starting up up"),
        ({"n1": "?--"}, "up down down"),
        ({"n1": "?--", "n2": "-s-"}, "up starting down"),
        ({"n1": "?--", "n2": "-?-", "n3": "--?"}, "cut_off cut_off cut_off"),
        ({"n1": "rr-", "n2": "rrr", "n3": "-rr"}, "up up up"),
        ({"n1": "rr-", "n2": "rrr"}, "up up up"),
        ({"n1": "??---", "n2": "??---", "n3": "--rrr"}, "cut_off cut_off up up up"),
        ({"n1": "?r---", "n2": "?rrrr", "n3": "-rrrr"}, "cut_off up up up up"),
    ],
)
def test_conditions_do_not_depend_on_the_order_of_the_views(views, expected):
    for ordered in permutations(views.items()):
        survey = merge_views([view(author, members) for author, members in ordered], {})
        assert " ".join(survey.conditions.values()) == expected


def test_stalled_disk_is_named_as_the_cause_of_being_cut_off():
    stalled = view("n1", "?--")
    stalled.nodes[0].slow_sync.FromSeconds(40)
    survey = merge_views([stalled, view("n2", "-rr")], {})
    assert "disk takes 40.0 s" in survey.nodes[0].not_ready_reason


async def test_status_comes_from_the_majority_and_later_calls_go_there(cluster):
    cut_off_first(cluster)
    async with AsyncClient(cluster.profile) as client:
        with asking_n1_first(cluster):
            status = await client.cluster_status()
        await client.list_elections()
    assert [node.ready for node in status.nodes] == [False, True, True]
    assert not cluster.nodes[0].asked(ListElectionsRequest)


async def test_node_that_misses_only_the_leader_is_not_believed(cluster):
    for node, members in zip(cluster.nodes, ("?r-", "?rr", "-rr"), strict=True):
        node.view = view(node.name, members)
    async with AsyncClient(cluster.profile) as client:
        with asking_n1_first(cluster):
            status = await client.cluster_status()
    assert [node.ready for node in status.nodes] == [False, True, True]


async def test_cluster_clock_comes_from_the_majority(cluster):
    cut_off_first(cluster)
    right = datetime(2030, 1, 1, tzinfo=UTC)
    cluster.nodes[0].view.nodes[0].clock.FromDatetime(datetime(2031, 1, 1, tzinfo=UTC))
    for node in cluster.nodes[1:]:
        node.view.nodes[1].clock.FromDatetime(right)
    async with AsyncClient(cluster.profile) as client:
        with asking_n1_first(cluster):
            assert await client.cluster_clock() == right


async def test_profile_of_one_node_gets_that_nodes_view(cluster):
    cut_off_first(cluster)
    async with AsyncClient(replace(cluster.profile, nodes=cluster.profile.nodes[:1])) as client:
        assert (await client.cluster_status()).answered_by == "n1"


async def test_survey_has_the_report_of_a_node_that_is_cut_off(cluster):
    cut_off_first(cluster)
    async with AsyncClient(cluster.profile) as client:
        survey = await client.survey_nodes(await client.cluster_status())
    assert not survey.status.nodes[0].reachable
    assert survey.nodes[0].receipt_key == b"n1"
    assert "cut off" in survey.nodes[0].not_ready_reason


async def test_survey_says_why_a_node_is_down(cluster):
    cut_off_first(cluster)
    cluster.nodes[0].die()
    async with AsyncClient(cluster.profile) as client:
        survey = await client.survey_nodes(await client.cluster_status())
    assert survey.failures == {"n1": "no node runs there (connection refused)"}


async def test_survey_does_not_wait_for_a_frozen_node_that_is_expected_down(cluster):
    cut_off_first(cluster)
    cluster.nodes[0].faults.append(Fault.FREEZE)
    async with AsyncClient(cluster.profile) as client:
        survey = await client.survey_nodes(view("n2", "-rr"), timeout_s=3600, expected_down=["n1"])
    assert survey.failures == {"n1": "no answer in time"}

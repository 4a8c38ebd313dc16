"""Membership changes as pure functions of the cluster configuration."""

import asyncio
import errno
import socket
from collections.abc import Sequence
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest

from quorate_node.cluster import membership
from quorate_node.cluster.membership import (
    ChangeRefused,
    MembershipAdmin,
    check_majority,
    put,
    remove,
)
from quorate_proto.v1 import members_pb2 as pb
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_replication import NotCommitted
from quorate_replication.cluster_config import ClusterConfig, ClusterMember

ADD, MOVE, REPLACE = (
    pb.PUT_MEMBER_PURPOSE_ADD,
    pb.PUT_MEMBER_PURPOSE_MOVE,
    pb.PUT_MEMBER_PURPOSE_REPLACE,
)


def member(name: str, host: str | None = None) -> ClusterMember:
    at = host or name
    return ClusterMember(name, f"{at}:3", f"{at}:1", f"{at}:2")


def config(*names: str) -> ClusterConfig:
    return ClusterConfig(tuple(map(member, names)), number=7, format=3)


THREE = config("n1", "n2", "n3")


def refusal(outcome: int) -> "pytest.RaisesExc[ChangeRefused]":
    return pytest.raises(ChangeRefused, check=lambda why: why.outcome == outcome)


def test_an_added_member_is_a_learner_with_a_new_since() -> None:
    after = put(THREE, member("n4"), ADD)
    assert after.get("n4") == replace(member("n4"), votes=False, since=8)
    assert after.can_follow(THREE)
    assert after.voters == THREE.voters


def test_every_change_is_idempotent() -> None:
    added = put(THREE, member("n4"), ADD)
    assert put(added, member("n4"), ADD) is added
    moved = put(THREE, member("n3", "elsewhere"), MOVE)
    assert put(moved, member("n3", "elsewhere"), MOVE) is moved


def test_a_name_that_is_taken_is_not_added_elsewhere() -> None:
    with refusal(pb.PUT_MEMBER_OUTCOME_ELSEWHERE):
        put(THREE, member("n3", "elsewhere"), ADD)


@pytest.mark.parametrize(("name", "purpose"), [("n4", ADD), ("n3", MOVE), ("n3", REPLACE)])
def test_no_two_members_share_an_address(name: str, purpose: int) -> None:
    change = replace(member(name, "new"), officer="n1:1")
    with refusal(pb.PUT_MEMBER_OUTCOME_ADDRESS_TAKEN):
        put(THREE, change, pb.PutMemberPurpose.ValueType(purpose))


def test_the_number_of_members_is_limited() -> None:
    full = config(*sorted(f"n{number}" for number in range(15)))
    with refusal(pb.PUT_MEMBER_OUTCOME_TOO_MANY_MEMBERS):
        put(full, member("one-more"), ADD)


@pytest.mark.parametrize("purpose", [MOVE, REPLACE])
def test_only_members_are_moved_and_replaced(purpose: int) -> None:
    with refusal(pb.PUT_MEMBER_OUTCOME_MEMBER_NOT_FOUND):
        put(THREE, member("n4"), pb.PutMemberPurpose.ValueType(purpose))


def test_a_replaced_member_keeps_its_address_and_its_old_disk_is_excluded() -> None:
    after = put(THREE, ClusterMember("n3"), REPLACE)
    assert after.get("n3") == replace(member("n3"), since=8)
    assert after.can_follow(THREE)


def test_the_last_voting_member_cannot_be_removed() -> None:
    alone = put(config("n1"), member("n2"), ADD)
    with refusal(pb.REMOVE_MEMBER_OUTCOME_LAST_MEMBER):
        remove(alone, "n1")
    assert remove(alone, "n2").names == ("n1",)
    with refusal(pb.REMOVE_MEMBER_OUTCOME_MEMBER_NOT_FOUND):
        remove(alone, "n3")


def test_a_member_that_the_majority_needs_is_not_removed() -> None:
    with refusal(pb.REMOVE_MEMBER_OUTCOME_NO_MAJORITY):
        check_majority(THREE, "n1", ["n1", "n2"])
    check_majority(THREE, "n3", ["n1", "n2"])  # the one that is down
    check_majority(THREE, "n1", ["n1", "n2", "n3"])
    check_majority(put(THREE, member("n4"), ADD), "n4", [])  # a learner


@pytest.fixture
def replica() -> AsyncMock:
    """The replica of n1 in `THREE`, which commits every change."""
    replica = AsyncMock()
    replica.read_latest.return_value = THREE
    replica.change_members.side_effect = lambda change, *_, **__: change(THREE)
    return replica


def admin_of(replica: AsyncMock, running: Sequence[str] = ("n2", "n3")) -> MembershipAdmin:
    """Return the admin of n1. Of the other members, those in `running` answer."""
    reporter = AsyncMock(replica=replica)
    reporter.name = "n1"
    reporter.report.return_value = NodeStatus(name="n1", reachable=True, counts=True)
    peers = AsyncMock()
    peers.poll.return_value = [
        NodeStatus(name=name, reachable=name in running, counts=name in running)
        for name in ("n2", "n3")
    ]
    return MembershipAdmin(reporter, peers)


async def test_no_member_is_changed_without_a_majority(replica) -> None:
    replica.read_latest.side_effect = NotCommitted("no leader")
    with pytest.raises(NotCommitted, match="no majority of the members answers"):
        await admin_of(replica).remove("n3", [], 5)


async def test_no_member_is_changed_before_the_members_are_in_the_log(replica) -> None:
    replica.read_latest.return_value = None
    with pytest.raises(NotCommitted, match="the members are not in the log yet"):
        await admin_of(replica).remove("n3", [], 5)


async def test_a_node_does_not_remove_itself(replica) -> None:
    with pytest.raises(NotCommitted, match="this is the member that is to be removed"):
        await admin_of(replica).remove("n1", [], 5)


async def test_removing_an_unknown_member_is_refused(replica) -> None:
    with refusal(pb.REMOVE_MEMBER_OUTCOME_MEMBER_NOT_FOUND):
        await admin_of(replica).remove("n9", [], 5)


async def test_a_removal_that_loses_the_majority_needs_the_operators_consent(replica) -> None:
    admin = admin_of(replica, running=["n2"])
    with refusal(pb.REMOVE_MEMBER_OUTCOME_NO_MAJORITY):
        await admin.remove("n2", [], 5)
    assert (await admin.remove("n2", [pb.RISK_NO_MAJORITY], 5)).names == ("n1", "n3")


@pytest.mark.parametrize("name", ["n1", "n2"], ids=["this node", "another node"])
async def test_only_a_stopped_members_disk_is_replaced(replica, name: str) -> None:
    admin = admin_of(replica, running=["n2"])
    with refusal(pb.PUT_MEMBER_OUTCOME_STILL_RUNNING):
        await admin.put(ClusterMember(name), REPLACE, [], 5)
    has_changed, _ = await admin.put(ClusterMember("n3"), REPLACE, [], 5)
    assert has_changed


@pytest.fixture
def network(monkeypatch: pytest.MonkeyPatch) -> AsyncMock:
    """Stands in for the resolver and for connecting, so that no test reaches a network."""
    network = AsyncMock()
    network.resolve.return_value = [(socket.AF_INET, ("127.0.0.1", 3))]
    monkeypatch.setattr(membership, "resolve", network.resolve)
    monkeypatch.setattr(asyncio, "open_connection", network.connect)
    return network


@pytest.mark.parametrize(
    ("step", "error", "reason"),
    [
        ("resolve", socket.gaierror(), "the host name cannot be resolved"),
        ("connect", OSError(errno.EHOSTUNREACH, "no route"), "no machine answers there"),
    ],
)
async def test_an_unreachable_member_is_added_only_with_the_operators_consent(
    replica, network, step, error, reason
) -> None:
    getattr(network, step).side_effect = error
    with refusal(pb.PUT_MEMBER_OUTCOME_UNREACHABLE) as refused:
        await admin_of(replica).put(member("n4"), ADD, [], 5)
    assert str(refused.value).endswith(reason)
    _, after = await admin_of(replica).put(member("n4"), ADD, [pb.RISK_UNREACHABLE], 5)
    assert "n4" in after.names


async def test_a_member_whose_machine_refuses_the_connection_is_added(replica, network) -> None:
    network.connect.side_effect = ConnectionRefusedError
    _, after = await admin_of(replica).put(member("n4"), ADD, [], 5)
    assert "n4" in after.names


def test_the_majority_check_leaves_the_last_voter_to_the_refusal_of_remove() -> None:
    check_majority(config("n1"), "n1", [])

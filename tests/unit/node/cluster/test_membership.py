"""Membership changes as pure functions of the cluster configuration."""

from dataclasses import replace

import pytest

from quorate_node.cluster.membership import ChangeRefused, check_majority, put, remove
from quorate_proto.v1 import members_pb2 as pb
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

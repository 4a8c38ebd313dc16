"""The cluster configuration: which one may follow which, and its encoding."""

from dataclasses import replace
from itertools import combinations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_common.data_format import LATEST_FORMAT
from quorate_proto.signing.confusables import MAX_NAME_BYTES
from quorate_replication import cluster_config as rosters
from quorate_replication.cluster_config import (
    EMPTY_CONFIG,
    MAX_MEMBERS,
    ClusterConfig,
    ClusterMember,
)
from quorate_replication.state import limits
from support.raft.transport_messages import rosters as any_roster

THREE = ClusterConfig(tuple(ClusterMember(name, f"{name}:1") for name in ("n1", "n2", "n3")), 4, 3)


def test_a_new_member_is_always_added_as_a_learner() -> None:
    grown = THREE.with_member(ClusterMember("n4", "n4:1", votes=True))
    assert grown.get("n4") == ClusterMember("n4", "n4:1", votes=False, since=5)
    assert grown.voters == THREE.voters
    assert grown.can_follow(THREE)


def test_a_configuration_may_not_change_two_voters_at_once() -> None:
    assert not THREE.without("n1").without("n2").can_follow(THREE)
    both = replace(THREE.without("n1").without("n2"), number=5)
    assert not both.can_follow(THREE)
    assert THREE.without("n1").can_follow(THREE)


def test_a_new_voter_must_have_been_a_learner() -> None:
    at_once = replace(THREE, number=5, members=(*THREE.members, ClusterMember("n4")))
    assert not at_once.can_follow(THREE)


def test_a_configuration_may_not_remove_the_last_voter_or_lower_the_format() -> None:
    alone = replace(THREE, members=THREE.members[:1])
    assert not alone.without("n1").can_follow(alone)
    assert not replace(THREE, number=5, format=2).can_follow(THREE)


steps = st.lists(
    st.tuples(st.sampled_from(["n1", "n2", "n3", "n4", "n5", "n6"]), st.booleans()), max_size=20
)


@given(steps)
def test_majorities_of_consecutive_configurations_overlap(
    changes: list[tuple[str, bool]],
) -> None:
    now = THREE
    for name, there in changes:
        member = now.get(name)
        if not there:
            following = now.without(name)
        else:
            following = now.with_member(
                replace(member, votes=True) if member else ClusterMember(name)
            )
        if not following.can_follow(now):
            continue
        for before in majorities(now):
            assert all(before & after for after in majorities(following))
        now = following


def majorities(config: ClusterConfig) -> list[set[str]]:
    voters = config.voters
    return [set(some) for some in combinations(voters, len(voters) // 2 + 1)]


@given(any_roster)
def test_an_encoded_configuration_decodes_to_the_same(config: ClusterConfig) -> None:
    assert rosters.decode_config(config.encode()) == config


@pytest.mark.parametrize(
    "wrong",
    [
        EMPTY_CONFIG,
        replace(THREE, number=0),
        replace(THREE, members=THREE.members[::-1]),
        replace(THREE, members=(ClusterMember("n1"), ClusterMember("n1"))),
        replace(THREE, members=(ClusterMember("n1", votes=False),)),
        replace(THREE, members=(ClusterMember("n 1"),)),
        replace(THREE, members=(ClusterMember("n1", "x" * 256),)),
        replace(
            THREE,
            members=tuple(ClusterMember(f"n{number}") for number in range(10, 11 + MAX_MEMBERS)),
        ),
    ],
)
def test_an_invalid_configuration_is_refused(wrong: ClusterConfig) -> None:
    with pytest.raises(ValueError, match="no cluster configuration"):
        rosters.decode_config(wrong.encode())


def test_the_limits_and_the_formats_are_the_same_everywhere() -> None:
    assert limits.MAX_MEMBERS == MAX_MEMBERS
    assert limits.MAX_NAME_BYTES == MAX_NAME_BYTES
    assert LATEST_FORMAT == 10


@pytest.mark.parametrize("step", [-1, 0, 2])
def test_a_configuration_may_follow_only_with_the_next_number(step: int) -> None:
    assert replace(THREE, number=THREE.number + 1).can_follow(THREE)
    assert not replace(THREE, number=THREE.number + step).can_follow(THREE)


def test_a_configuration_of_the_first_format_does_not_decode() -> None:
    with pytest.raises(ValueError, match="it has no number or format"):
        rosters.decode_config(replace(THREE, format=1).encode())

"""A peer's start can be superseded only until it has promised something."""

import pytest

from quorate_replication.transport.messages import Hello, RequestPreVote, Standing, Vote, Welcome
from support.raft.peers import greet
from support.raft.single_raft_node import CLUSTER

FIRST_RUN = b"1" * 16


def start_of_n2(starts, run, last_index):
    return Hello(
        CLUSTER,
        "n2",
        b"p" * 16,
        Standing.VOTER,
        starts,
        run,
        previous_runs=(FIRST_RUN,),
        last_index=last_index,
    )


@pytest.mark.parametrize(
    ("message", "is_superseded"), [(RequestPreVote(2, 1, 1), True), (Vote(1), False)]
)
def test_a_vote_keeps_a_start_in_its_place_and_a_pre_vote_does_not(lone, message, is_superseded):
    member = lone(1, term=1)
    greet(member.membership, start_of_n2(1, FIRST_RUN, last_index=1))
    greet(member.membership, start_of_n2(2, b"c" * 16, last_index=1))
    member.receive("n2", message)
    answer = greet(member.membership, start_of_n2(2, b"n" * 16, last_index=2))
    assert isinstance(answer, Welcome) is is_superseded

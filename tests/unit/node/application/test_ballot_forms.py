"""Ballot forms are cached, and never stale."""

from collections.abc import Callable
from typing import Any, cast

from quorate_node.application.voting import BallotFormCache
from quorate_proto.internal import command_pb2 as pb
from quorate_replication import Elections, EngineStatus, Replica
from support.state.actions import CHAIR, ORDER, announce, define, draft
from support.state.state_commands import NOON, Machine


class Counted:
    """A replica that notes how often its state is looked at."""

    def __init__(self, machine: Machine) -> None:
        self.machine, self.looks = machine, 0

    @property
    def status(self) -> EngineStatus:
        return EngineStatus(cache_token=self.machine.state.listing_version)

    async def read(self, look: Callable[[Elections], Any]) -> Any:
        self.looks += 1
        return look(self.machine.state)


def announced() -> Counted:
    machine = Machine()
    machine.read(NOON)
    definition = define(CHAIR, ORDER)
    machine.given(draft(definition), announce(definition))
    return Counted(machine)


async def test_a_vote_that_cannot_be_valid_does_not_fill_the_log() -> None:
    documents = BallotFormCache(cast(Replica, announced()))
    board, good = await documents.get("board"), b"[[1],[]]"
    assert board.truncate("", good) == ("", good)
    assert board.truncate("", b"[[1],[]" * 5000) == ("", b"[")
    assert (await documents.get("not known here yet")).truncate("", good) == ("", good)


async def test_the_state_is_read_once_for_all_ballots_of_an_election() -> None:
    replica = announced()
    documents = BallotFormCache(cast(Replica, replica))
    assert [await documents.get("board") for _ in range(9)] == [await documents.get("board")] * 9
    assert replica.looks == 1


async def test_a_withdrawn_election_leaves_the_cache() -> None:
    replica = announced()
    documents = BallotFormCache(cast(Replica, replica))
    assert (await documents.get("board")).questions
    withdrawal = pb.WithdrawElection(request_id=b"w", name="board", reason="a slip")
    replica.machine.given(pb.Command(withdraw_election=withdrawal))
    assert not (await documents.get("board")).questions

"""The export of answers, and what it must not reveal."""

import json
from collections.abc import Callable
from typing import Any, cast

import pytest

from quorate_counting import Headcount
from quorate_counting.questions import Question
from quorate_node.application.queries import MIN_BALLOTS, AnswerPage, list_answers
from quorate_node.counting.child import result_of
from quorate_node.errors import Refusal
from quorate_proto.internal import command_pb2 as pb
from quorate_replication import Elections, Replica
from quorate_replication.state.ballot_box.contest import CountFacts
from support.fakes.lone_node import board_election, delete_board, finish_board
from support.state.actions import announce, define, draft, vote
from support.state.state_commands import END, NOON, Machine, register, withdraw


def annul_after_publication(machine: Machine) -> None:
    machine.given(register("ann"), vote("ann", [0]))
    finish_board(machine)
    machine.given(withdraw("board"))


class Alone:
    """A replica that is read as it is."""

    def __init__(self, state: Elections) -> None:
        self._state = state

    async def read(self, look: Callable[[Elections], Any]) -> Any:
        return look(self._state)

    async def read_latest(self, look: Callable[[Elections], Any], _: float) -> Any:
        return look(self._state)


def held(ballots: int, *questions: Question, **terms: Any) -> Replica:
    """Return a replica that has held the election `board`."""
    machine = Machine()
    machine.read(NOON)
    definition = define(*questions, **terms)
    machine.given(draft(definition), announce(definition))
    for number in range(ballots):
        machine.given(register(f"v{number}"))
        machine.given(vote(f"v{number}", [number % 3], [[number % 2], [2]]))
    machine.read(END)
    machine.given(pb.Command(record_result=pb.RecordResult(name="board", digest=bytes(32))))
    return cast(Replica, Alone(machine.state))


async def listed(replica: Replica, question: str, index: int = 0, size: int = 10) -> AnswerPage:
    return await list_answers(replica, "board", question, index, size, 1.0)


async def test_equal_answers_are_one_entry_and_entries_are_sorted() -> None:
    found = await listed(held(MIN_BALLOTS), "chair")
    assert found.entries == [(b"[0]", 7), (b"[1]", 7), (b"[2]", 6)]
    assert found.next_start == 0


async def test_answers_are_paged() -> None:
    replica = held(MIN_BALLOTS)
    first = await listed(replica, "chair", size=2)
    second = await listed(replica, "chair", first.next_start, size=2)
    assert [*first.entries, *second.entries] == (await listed(replica, "chair")).entries


async def test_rankings_are_exported_only_if_the_definition_allows_it() -> None:
    with pytest.raises(Refusal, match="does not allow exporting ballots"):
        await listed(held(MIN_BALLOTS), "order")
    found = await listed(held(MIN_BALLOTS, export=True), "order")
    assert found.entries == [(b"[[0],[2]]", 10), (b"[[1],[2]]", 10)]


async def test_nothing_is_exported_with_few_ballots() -> None:
    with pytest.raises(Refusal, match="fewer than 20"):
        await listed(held(MIN_BALLOTS - 1), "chair")


def test_a_result_names_the_definition_and_counts_every_question() -> None:
    profiles = [{b"\1": 2, b"\0": 1}, {b"\2\0": 3}]
    reported = json.loads(
        result_of(b"{}", define(), profiles, CountFacts(Headcount(3, 3), Headcount(), {}))
    )
    assert reported["definition"] == "RBNvo1WzZ4oRRq0W9-hknpT7T8If536DEMBg9hyq_4o"
    assert reported["questions"][0] == {"blank": 0, "counts": [1, 2, 0], "id": "chair"}
    assert reported["questions"][1]["elected"] == [2]
    assert reported["voted"] == 3


@pytest.mark.parametrize(
    ("prepare", "message"),
    [
        (lambda _: None, "there are no published results of this election"),
        (annul_after_publication, "there are no published results of this election"),
        (delete_board, "the ballots of this election were deleted"),
    ],
)
async def test_answers_are_not_exported_without_published_results(prepare, message) -> None:
    machine = board_election()
    prepare(machine)
    with pytest.raises(Refusal, match=message):
        await listed(cast(Replica, Alone(machine.state)), "chair")


async def test_answers_of_an_unknown_election_or_question_are_refused() -> None:
    with pytest.raises(Refusal, match="there is no election of that name with a definition"):
        await listed(cast(Replica, Alone(Machine().state)), "chair")
    with pytest.raises(Refusal, match="question_id: is that of no question of this election"):
        await listed(held(MIN_BALLOTS), "unknown")

"""Finished elections are counted once, in a thread or a child, and must match the cluster's."""

import json
import threading
import zlib
from collections.abc import Callable
from contextlib import nullcontext
from hashlib import sha256
from typing import Any, NoReturn, cast
from unittest.mock import AsyncMock, Mock

import pytest

from quorate_counting.questions import Question
from quorate_counting.registry import METHODS
from quorate_node.application.queries import ResultQueries, Stage
from quorate_node.counting import cache as counting
from quorate_node.counting import work
from quorate_node.counting.cache import ResultCache
from quorate_proto.internal import command_pb2 as pb
from quorate_replication import Elections, Outcome, Replica
from quorate_replication.errors import FailStop, NotCommitted
from quorate_replication.state.election import Deletion
from support.processes.started import record_started
from support.state.actions import announce, define, draft, result_in, vote
from support.state.state_commands import END, NOON, Machine, register


class Ended(Exception):  # noqa: N818 - in place of the process
    """The node has ended itself."""


class Alone:
    """A replica that is alone: what is proposed is applied."""

    def __init__(self, *questions: Question, answers=([1], [[2]])) -> None:
        self.machine = Machine()
        self.machine.read(NOON)
        definition = define(*questions)
        self.machine.given(register("ann"), draft(definition), announce(definition))
        self.machine.given(vote("ann", *answers))

    async def read(self, look: Callable[[Elections], Any]) -> Any:
        return look(self.machine.state)

    async def read_latest(self, look, _):
        return await self.read(look)

    async def propose(self, command: pb.Command, _: float) -> Outcome:
        return self.machine.do(command)

    changes = 0

    async def wait_for_change(self, _: int | None = None) -> NoReturn:
        raise Ended("nothing more happens")


@pytest.fixture
def alone(monkeypatch: pytest.MonkeyPatch) -> Alone:
    def end(error: FailStop) -> NoReturn:
        raise Ended(error.exit_status)

    monkeypatch.setattr(counting, "fail_stop", end)
    return Alone()


async def test_a_finished_election_is_counted_and_its_hash_committed(alone: Alone) -> None:
    counter = ResultCache(cast(Replica, alone))
    assert await counter.result("board") is None  # it is open
    alone.machine.read(END)
    with pytest.raises(Ended, match="nothing more"):
        await counter.run()
    result = await counter.result("board")
    assert result is not None
    assert json.loads(result)["questions"][0]["counts"] == [0, 1, 0]
    contest = alone.machine.election("board").box
    assert contest is not None
    assert contest.result == sha256(result).digest()


async def test_a_node_with_a_different_result_stops(alone: Alone) -> None:
    alone.machine.read(END)
    other = pb.RecordResult(name="board", digest=b"x" * 32)
    alone.machine.given(pb.Command(record_result=other))
    with pytest.raises(Ended, match="70"):
        await ResultCache(cast(Replica, alone)).result("board")


async def test_a_node_that_counts_again_lets_the_client_retry(alone):
    alone.machine.read(END)
    with pytest.raises(Ended, match="nothing more"):
        await ResultCache(alone).run()
    restarted = ResultQueries(alone, lambda: END)
    with pytest.raises(NotCommitted, match="still counting"):
        await restarted.find("board", 0.0, unpublished=True)
    assert (await restarted.find("board", 60.0, unpublished=True)).stage is Stage.AVAILABLE


def ask(method, choices=3, **more):
    """Return a question whose answers may name every choice."""
    traits = METHODS[method]
    names = tuple(f"c{each}" for each in range(choices))
    if traits.scale == "grades":
        more["grades"] = ("No", "Abstain", "Yes")
    if traits.cumulative:
        more["votes"] = 3
    most = 1 if traits.one_choice else choices
    return Question(**{"id": "q", "text": "Who?", "max": most} | more, choices=names, method=method)


async def counted(alone):
    alone.machine.read(END)
    return await ResultCache(alone).result("board")


@pytest.mark.long
async def test_a_small_election_starts_no_process_and_has_the_childs_result(monkeypatch):
    started = record_started(monkeypatch)
    questions = [ask(rule, id=f"q{at}") for at, rule in enumerate(METHODS)]
    answers = {"choosing": [1], "ranking": [[2], [0]], "scoring": [0, 2, 1]}
    alone = Alone(*questions, answers=[answers[each.kind] for each in questions])
    in_thread = await counted(alone)
    assert started == []
    monkeypatch.setattr(work, "MAX_STEPS_IN_THREAD", 0)
    assert await counted(alone) == in_thread
    assert len(started) == 1


async def test_a_small_count_leaves_the_event_loop_free(alone, monkeypatch):
    monkeypatch.setattr(counting, "result_of", lambda *_: threading.current_thread().name.encode())
    assert (await counted(alone)).startswith(b"asyncio_")


@pytest.mark.long
async def test_one_ballot_with_expensive_questions_is_counted_in_a_child(monkeypatch):
    started = record_started(monkeypatch)
    questions = [ask("schulze/1", 40, id=f"q{at}") for at in range(3)]
    alone = Alone(*questions, answers=[[[2]]] * 3)
    assert await counted(alone) == result_in(alone.machine.state)
    assert len(started) == 1


@pytest.mark.parametrize(
    ("question", "answers", "weight", "is_small"),
    [
        (ask("plurality/1", 20), 6000, 10**12, True),
        (ask("plurality/1", 20), 7000, 7000, False),
        (ask("scottish-stv/1", 8, seats=3), 3000, 10**12, True),
        (ask("scottish-stv/1", 8, seats=3), 4000, 4000, False),
        (ask("schulze/1", 40), 600, 600, True),
        (ask("schulze/1", 40), 700, 700, False),
        (ask("star/1", 8, seats=3), 1000, 1000, True),
        (ask("star/1", 40, seats=39), 10, 10, False),
        (ask("meek/1", 8, seats=3), 50, 50, True),
        (ask("meek/1", 8, seats=3), 3, 10**6, False),
        (ask("meek/1", 40, seats=20), 1, 1, False),
        (ask("dhondt/1", 200, seats=1000), 1, 1, False),
    ],
)
def test_the_estimate_of_a_count_depends_on_method_choices_seats_and_weight(
    question, answers, weight, is_small
):
    assert work.is_small([(question, answers)], weight) is is_small


@pytest.mark.long
async def test_a_count_that_fails_in_the_thread_is_left_to_a_child(alone, monkeypatch, caplog):
    def fail(*_):
        raise MemoryError("a choice")

    started = record_started(monkeypatch)
    monkeypatch.setattr(counting, "result_of", fail)
    assert await counted(alone) == result_in(alone.machine.state)
    assert len(started) == 1
    assert "MemoryError" in caplog.text
    assert "a choice" not in caplog.text


async def test_an_unknown_or_annulled_election_has_no_result(alone):
    alone.machine.read(END)
    assert await ResultCache(alone).result("another") is None
    alone.machine.election("board").annulled_because = "a mistake"
    assert await ResultCache(alone).result("board") is None


async def test_a_node_stops_if_another_result_is_committed_while_it_counts(alone):
    alone.machine.read(END)
    alone.propose = AsyncMock(return_value=Outcome.RESULT_DIFFERS)
    with pytest.raises(Ended, match="70"):
        await ResultCache(alone).run()


async def test_a_deleted_election_has_its_kept_result_and_is_not_counted(alone):
    alone.machine.election("board").deletion = Deletion(END, 1, result=zlib.compress(b"kept"))
    assert await counted(alone) == b"kept"


@pytest.mark.parametrize(("limit", "counts"), [(1, 1), (0, 2)])
async def test_a_result_is_counted_again_only_beyond_the_caches_limit(
    alone, monkeypatch, limit, counts
):
    result_of = Mock(return_value=b"a result")
    monkeypatch.setattr(counting, "result_of", result_of)
    monkeypatch.setattr(counting, "MAX_CACHED_RESULTS", limit)
    alone.machine.read(END)
    cache = ResultCache(alone)
    assert [await cache.result("board"), await cache.result("board")] == [b"a result"] * 2
    assert result_of.call_count == counts


async def test_the_output_of_a_child_that_failed_is_no_result(alone, monkeypatch, caplog):
    child = AsyncMock()
    child.stdin = Mock(drain=AsyncMock())
    child.stdout.read.side_effect = [b"half a res", b"a result"]
    child.wait.side_effect = [1, 0]
    monkeypatch.setattr(counting, "child_process", lambda *_: nullcontext(child))
    monkeypatch.setattr(counting, "PAUSE_S", 0)
    monkeypatch.setattr(counting, "result_of", Mock(side_effect=MemoryError("a choice")))
    assert await counted(alone) == b"a result"
    assert "counting an election failed" in caplog.text
    assert "a choice" not in caplog.text


def test_a_method_without_an_estimate_is_never_counted_in_a_thread():
    question = Mock(choices=("a", "b"), seats=1)
    question.counting_method.counter = "a new counter"
    assert not work.is_small([(question, 1)], 1)

"""The demo's checker detects each way in which a cluster could miscount."""

import asyncio
import json
from collections.abc import Mapping
from dataclasses import replace

import pytest

from quorate_operations.demo.checker import (
    DemoReport,
    NodeAnswer,
    VoterOutcomes,
    document,
    problems,
)
from quorate_operations.demo.common import Ledger, plan_on_free_ports
from quorate_operations.processes.ports import PORTS, free_ports
from release.user import KEPT_PORT
from support.nodes import cluster

REPORTED = VoterOutcomes(acknowledged={"a": 2, "b": 1}, rejected={}, not_cast={}, unknown=0)
GOOD = NodeAnswer({"a": 2, "b": 1, "c": 0}, applied_index=9, digest=b"\x01")
ANSWERS = {"n1": GOOD, "n2": GOOD, "n3": GOOD}


def test_a_correct_run_has_no_problems() -> None:
    assert problems(REPORTED, ANSWERS) == []


def test_ballots_that_came_after_the_end_are_no_problem() -> None:
    assert problems(replace(REPORTED, rejected={"ELECTION_CLOSED": 5}), ANSWERS) == []


@pytest.mark.parametrize(
    ("outcomes", "words"),
    [
        (replace(REPORTED, unknown=1), "1 ballots never got an answer"),
        (
            replace(REPORTED, rejected={"ALREADY_CAST": 2}),
            "2 ballots were rejected as ALREADY_CAST",
        ),
        (replace(REPORTED, not_cast={"not_done": 3}), "3 ballots were not cast (not_done)"),
    ],
)
def test_unexpected_voter_outcomes_are_problems(outcomes: VoterOutcomes, words: str) -> None:
    assert [problem for problem in problems(outcomes, ANSWERS) if words in problem]


def test_an_election_without_a_ballot_proves_nothing() -> None:
    nothing = {name: replace(GOOD, counts={"a": 0}) for name in ANSWERS}
    outcomes = VoterOutcomes(
        acknowledged={}, rejected={"ELECTION_CLOSED": 3}, not_cast={}, unknown=0
    )
    assert problems(outcomes, nothing) == ["no ballot was acknowledged"]


@pytest.mark.parametrize(
    "counts",
    [{"a": 1, "b": 1}, {"a": 3, "b": 1}, {"a": 1, "b": 2}, {"a": 2}, {"a": 2, "b": 1, "x": 1}, {}],
    ids=["lost", "doubled", "changed", "forgotten", "spooky", "empty"],
)
def test_a_wrong_count_is_a_problem(counts: Mapping[str, int]) -> None:
    one = problems(REPORTED, ANSWERS | {"n2": replace(GOOD, counts=counts)})
    assert any(problem.startswith("n2: ") for problem in one)
    assert "the nodes give different results" in one
    assert problems(REPORTED, {name: replace(GOOD, counts=counts) for name in ANSWERS})


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        (NodeAnswer({}, error="connection refused"), "n3: connection refused"),
        (replace(GOOD, digest=b"\x02"), "in different states"),
        (replace(GOOD, applied_index=8), "did not arrive at the same entry"),
        (replace(GOOD, digest=b""), "n3: the state could not be compared"),
    ],
)
def test_a_divergent_node_is_a_problem(answer: NodeAnswer, words: str) -> None:
    found = problems(REPORTED, ANSWERS | {"n3": answer})
    assert len(found) == 1
    assert words in found[0]


def report(found: tuple[str, ...]) -> DemoReport:
    return DemoReport(
        voters=3,
        seed=7,
        choices=("a", "b", "[red]c"),
        outcomes=REPORTED,
        answers=ANSWERS | {"n3": NodeAnswer({}, error="gone")},
        problems=found,
        killed="n1",
        longest_wait_s=1.25,
        took_s=9.5,
    )


def test_the_report_for_programs_is_json() -> None:
    written = json.loads(json.dumps(document(report(("n3: gone",)))))
    assert written["passed"] is False
    assert written["told"]["acknowledged"] == {"a": 2, "b": 1}
    assert written["nodes"]["n3"]["error"] == "gone"


async def test_the_ledger_wakes_waiters_at_their_count() -> None:
    ledger = Ledger()
    waiting = asyncio.create_task(ledger.reached(4))
    ledger.acknowledged["a"] += 1
    ledger.settle(0.5)
    ledger.rejected["ELECTION_CLOSED"] += 1
    ledger.settle(2.0)
    ledger.no_answer("not_done", indefinite=False)
    ledger.settle(1.0)
    assert (ledger.settled, waiting.done()) == (3, False)
    ledger.no_answer("not_done", indefinite=True)
    ledger.settle(1.0)
    await waiting
    assert (ledger.longest_wait_s, ledger.unknown, ledger.not_cast.total()) == (2.0, 1, 1)


def test_free_ports_are_different() -> None:
    assert len(set(free_ports(30))) == 30
    assert len(plan_on_free_ports(3).nodes) == 3


def test_a_demo_takes_no_port_that_another_test_may_have_been_given():
    assert max(PORTS) < KEPT_PORT < cluster.free_ports(1)

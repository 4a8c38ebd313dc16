"""Whatever is wrong with paper ballots, a chaos run's checker finds it."""

from dataclasses import replace

import pytest

from chaos.checker import check
from chaos.full_records import FullRun, PaperElection, PaperFinal

RACES = {1: ("DONE", "ON_PAPER"), 2: ("HAS_CAST", "COUNTED"), 3: ("DONE", "ON_PAPER")}
FINAL = PaperFinal(
    marks=(1, 3), counts=(1, 1, 0), stated={"ballots": 1, "late_marks": 0, "marks": 2}
)


def rules(races=RACES, second=FINAL) -> set[str]:
    held = PaperElection(name="board", races=races, papers=1, finals={"n1": FINAL, "n2": second})
    run = FullRun(
        seed=1, nodes=(), seconds=1, machine="", faults=(), ops=(), finals=(), paper=(held,)
    )
    return {found.rule for found in check(run).violations}


def test_a_mark_may_lack_its_paper() -> None:
    assert rules() == set()


def test_exactly_one_of_a_mark_and_a_ballot_succeeds() -> None:
    assert "mark-and-ballot" in rules(RACES | {1: ("DONE", "COUNTED")})
    assert rules(RACES | {4: ("HAS_CAST", "ON_PAPER")}) == {"neither-mark-nor-ballot"}


@pytest.mark.parametrize(
    ("change", "rule"),
    [
        ({"marks": (1,)}, "marks-differ"),
        ({"marks": (1, 2, 3)}, "marks-differ"),
        ({"counts": (1, 0, 0)}, "papers-miscounted"),
        ({"counts": (1, 2, 0)}, "papers-miscounted"),
        ({"counts": ()}, "papers-miscounted"),
        ({"stated": {**FINAL.stated, "ballots": 2}}, "papers-miscounted"),
    ],
)
def test_every_node_has_each_acknowledged_mark_and_paper_once(change, rule) -> None:
    assert rules(second=replace(FINAL, **change)) == {rule}

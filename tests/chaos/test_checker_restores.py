"""A cluster that was restored from a backup keeps what was promised before, and has no more."""

import pytest

from chaos.checker import check
from chaos.full_records import Backup, Copy, FullRun
from chaos.sample_runs import ask, spoil
from quorate_operations.chaos.run.records import NodeFinal

BACKUP = Backup(began_s=2.5, ended_s=5.5)
"""After anna's ballot; berta's was under way."""
NODES = ("n1", "n2", "n3")


def rules_broken(*, berta: str, **counts: int) -> set[str]:
    """Judge a good run with a copy where berta is told `berta`, and the results are `counts`."""
    finals = tuple(
        NodeFinal(node=node, applied_index=9, digest="cd", results={"budget": counts})
        for node in NODES
    )
    copy = Copy(
        name="copy-1", backup=BACKUP, finals=finals, ops=(ask("berta", berta, 60, 61, process="r"),)
    )
    found = check(FullRun.extend(spoil()().run(), copies=(copy,))).violations
    assert all(violation.evidence.startswith("copy-1: ") for violation in found)
    return {violation.rule for violation in found}


@pytest.mark.parametrize(
    ("berta", "counts"), [("COUNTED", {"yes": 1, "no": 1}), ("NOT_COUNTED", {"yes": 1, "no": 0})]
)
def test_what_was_under_way_may_be_in_a_copy_or_not(berta: str, counts: dict[str, int]) -> None:
    assert rules_broken(berta=berta, **counts) == set()


def test_what_was_acknowledged_before_the_backup_is_missed_in_a_copy() -> None:
    assert rules_broken(berta="NOT_COUNTED", yes=0, no=0) == {"lost-ballot"}


def test_what_nobody_had_cast_before_the_backup_is_found_in_a_copy() -> None:
    assert rules_broken(berta="COUNTED", yes=2, no=1) == {"doubled-ballot"}


def test_a_copy_that_counts_a_ballot_and_denies_it_is_found_out() -> None:
    assert rules_broken(berta="NOT_COUNTED", yes=1, no=1)


@pytest.mark.parametrize(("began_s", "is_missed"), [(0.5, False), (1.5, True)])
def test_only_an_election_that_was_created_during_the_backup_may_be_missing_with_its_ballots(
    began_s: float, *, is_missed: bool
) -> None:
    copy = Copy(
        name="copy-1",
        backup=Backup(began_s=began_s, ended_s=2.5),  # anna's ballot was under way
        finals=tuple(NodeFinal(node=n, applied_index=9, digest="cd", results={}) for n in NODES),
        ops=(ask("anna", "ELECTION_NOT_FOUND", 60, 61, process="r"),),
    )
    found = {
        each.rule for each in check(FullRun.extend(spoil()().run(), copies=(copy,))).violations
    }
    assert "spooky-election" in found if is_missed else found == set()

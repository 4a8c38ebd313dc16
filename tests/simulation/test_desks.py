"""The rules of the officers' store notice each kind of fault."""

import pytest

from simulation.run import judge
from support.clubs.store_desks import DONE, StoreCall, StoreFinal, violations

COMMIT = StoreCall(kind="commit", start_s=1, end_s=2, outcome=DONE, request_id=b"a")
EARLY_READ = StoreCall(kind="read", start_s=3, end_s=4, outcome=DONE)
ONCE, EMPTY = StoreFinal(2, ((b"a", b"0"),)), StoreFinal(0, ())


@pytest.mark.parametrize(
    ("calls", "finals", "rules"),
    [
        ([COMMIT], [ONCE, ONCE], set()),
        ([COMMIT], [ONCE, EMPTY], {"lost-commit", "stores-differ"}),
        ([COMMIT], [ONCE._replace(revision=4)], {"doubled-commit"}),
        ([COMMIT, EARLY_READ], [ONCE], {"stale-store"}),
    ],
)
def test_a_history_is_judged(calls, finals, rules) -> None:
    by_node = {f"n{number}": final for number, final in enumerate(finals)}
    assert {rule for rule, _ in violations(calls, by_node)} == rules


@pytest.mark.long
def test_the_store_keeps_its_rules_whatever_fails() -> None:
    verdict = judge((7, 3))
    assert verdict.violations == []
    assert verdict.counts["store commits"] > 0


@pytest.mark.extended
@pytest.mark.mutation
@pytest.mark.parametrize(
    ("mutation", "symptom"),
    [("commits-forgotten", "told of a conflict"), ("holder-ignored", "two holders")],
)
def test_a_missing_guard_is_found(mutation, symptom) -> None:
    assert any(symptom in violation for violation in judge((7, 3), mutation).violations)

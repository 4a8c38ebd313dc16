"""A voter's order of the choices, and answers after withdrawals."""

from collections import Counter
from itertools import combinations, product

import pytest

from quorate_counting import Question, check
from quorate_counting.paper import complete, display_order, named_choices, offered


def question(method: str, **more: object) -> Question:
    fields = {"id": "q", "text": "?", "choices": ["A", "B", "C"], "method": method}
    return Question.from_json(fields | more)


def test_a_shuffle_is_even_and_keeps_none_of_the_above_last() -> None:
    asked = question("irv", choices=["RON", "A", "B", "C"], none_of_the_above="RON", shuffle=True)
    orders = Counter(tuple(display_order(asked, f"voter {n}")) for n in range(600))
    assert {order[-1] for order in orders} == {0}
    assert len(orders) == 6
    assert min(orders.values()) > 70


def test_a_withdrawal_leaves_the_order_of_the_others() -> None:
    asked = question("irv", shuffle=True)
    assert display_order(asked, "x", [1]) == [n for n in display_order(asked, "x") if n != 1]
    assert display_order(question("irv"), "x", [1]) == [0, 2]


@pytest.mark.parametrize("method", ["approval", "irv", "score"])
def test_a_questions_minimum_stays_attainable_after_withdrawals(method: str) -> None:
    for least, none, count in product((1, 2, 3), (False, True), range(4)):
        asked = question(method, min=least, blank=False, none_of_the_above=none)
        for withdrawn in combinations(range(3), count):
            shown = offered(asked, withdrawn)
            chosen = display_order(asked, "", withdrawn)[: shown.min]
            assert 3 not in chosen or count == 3  # nobody is forced to none of the above
            scores = tuple(5 if n in chosen else -1 for n in range(len(asked.choices)))
            answer = {
                "approval": tuple(chosen),
                "irv": tuple((n,) for n in chosen),
                "score": scores if chosen else (),
            }[method]
            assert check(shown, answer) == ""
            cast = complete(asked, answer, withdrawn)
            assert check(asked, cast) == ""
            assert named_choices(asked, cast) - set(withdrawn) == set(chosen)


def test_a_blank_answer_stays_blank() -> None:
    assert complete(question("irv", min=3), (), [0]) == ()


def test_a_withdrawn_filler_costs_a_cumulative_vote() -> None:
    fields = {"id": "q", "text": "?", "choices": ["A", "B", "C"], "method": "cumulative"}
    asked = Question.from_json(fields | {"votes": 5, "min": 3})
    shown = offered(asked, [2])
    assert (shown.min, shown.votes_to_spread, shown.best) == (2, 4, 4)
    assert named_choices(shown, (3, 1, 0)) == {0, 1}
    assert complete(asked, (3, 1, 0), [2]) == (3, 1, 1)
    assert offered(Question.from_json(fields | {"votes": 5}), [2]).votes_to_spread == 5

"""`irv/1` and `scottish-stv/1`: ties, papers that are not clear, rounds."""

from collections import Counter

import pytest

from quorate_counting import Question, Result, Tie, count, pack


def ask(method: str, choices: int, seats: int = 1, ties: str = "lot") -> Question:
    names = tuple(map(str, range(choices)))
    return Question("q", "?", names, method, 1, choices, seats, ties=ties)


def tally(asked: Question, papers: dict[str, int]) -> Result:
    """Count papers that are written like "021": choice 0 first, then 2, then 1."""
    profile = {pack(asked, [[int(each)] for each in paper]): n for paper, n in papers.items()}
    return count(asked, profile, b"")


def test_the_latest_earlier_stage_that_differs_decides_who_is_excluded() -> None:
    result = tally(ask("scottish-stv", 5, 2), {"01": 1, "1": 2, "2": 3, "3": 4, "4": 5})
    assert result.ties == (Tie("exclude", (1, 2), (1,), "round", 2, 1),)
    assert [each.of for each in result.rounds] == [-1, 0, 1, 2]
    assert result.elected == (4, 3)


def test_a_three_way_tie_is_narrowed_by_successive_earlier_stages() -> None:
    papers = {"0": 7, "1": 6, "2": 8, "3": 20, "40": 1, "41": 1, "51": 1}
    result = tally(ask("scottish-stv", 6), papers)
    assert [each.votes[:3] for each in result.rounds[:3]] == [
        (700_000, 600_000, 800_000),
        (700_000, 700_000, 800_000),
        (800_000, 800_000, 800_000),
    ]
    assert result.ties[:2] == (
        Tie("exclude", (0, 1, 2), (0, 1), "round", 3, 2),
        Tie("exclude", (0, 1), (1,), "round", 3, 1),
    )


def test_surpluses_are_transferred_one_in_a_stage_and_the_largest_first() -> None:
    papers = {"03": 30, "13": 20, "14": 20, "2": 12, "3": 4, "4": 6}
    result = tally(ask("scottish-stv", 5, 3), papers)
    assert result.rounds[0].elected == (1, 0)
    assert [(each.step, each.of) for each in result.rounds[1:3]] == [("surplus", 1), ("surplus", 0)]


def test_a_transfer_value_is_cut_off_at_five_decimals() -> None:
    """Surplus 3 of 10 papers, 7 of which go on: 0.3 each; then a third of that, of 0.3 and of 1."""
    result = tally(ask("scottish-stv", 4, 2), {"01": 7, "0": 3, "1": 3, "2": 4, "3": 3})
    assert result.quota == 700_000
    assert result.rounds[1].votes == (700_000, 510_000, 400_000, 300_000)
    assert (result.rounds[1].lost, result.rounds[1].cut) == (90_000, 0)
    thirds = tally(ask("scottish-stv", 3, 1), {"01": 3, "1": 1, "2": 1})
    assert thirds.elected == (0,)


def test_a_ballot_is_truncated_at_a_shared_rank_and_void_without_a_first_preference() -> None:
    for method in ("scottish-stv", "irv"):
        asked = ask(method, 4)
        profile = {
            pack(asked, [[0, 1], [2]]): 5,
            pack(asked, [[3], [1, 2], [0]]): 2,
            pack(asked, [[1]]): 3,
            pack(asked, [[0]]): 4,
        }
        result = count(asked, profile, b"")
        assert (result.void, result.valid, result.counts) == (5, 9, (4, 3, 0, 2))
        assert result.elected == (0,)
        assert result.rounds[-1].lost
        nobody = count(asked, {pack(asked, [[0, 1]]): 5, b"": 1}, b"")
        assert (nobody.elected, nobody.void, nobody.blank) == ((), 5, 1)


def test_irv_continues_to_two_choices_and_marks_the_winning_round() -> None:
    result = tally(ask("irv", 4), {"0": 7, "12": 2, "2": 3, "30": 1})
    assert [each.elected for each in result.rounds] == [(0,), (), ()]
    assert sorted(filter(None, result.rounds[-1].votes)) == [5, 8]


@pytest.mark.parametrize("method", ["irv", "scottish-stv"])
def test_more_than_255_choices_are_counted_the_same_way(method: str) -> None:
    papers = {"01": 5, "1": 4, "203": 3, "31": 2, "32": 3}
    few = ask(method, 4)
    many = ask(method, 300)
    numbers = {0: 3, 1: 120, 2: 255, 3: 299}
    profile = Counter[bytes]()
    for paper, votes in papers.items():
        profile[pack(many, [[numbers[int(each)]] for each in paper])] += votes
    result = count(many, profile, b"")
    assert result.elected == tuple(numbers[each] for each in tally(few, papers).elected)
    assert result.rounds[-1].lost == tally(few, papers).rounds[-1].lost


def test_a_tie_stands_if_the_question_has_no_tie_break() -> None:
    """Then the seat stays empty, and statutes or a new vote decide."""
    chair = ask("plurality", 3, 2, "none")
    result = count(chair, {b"\0": 5, b"\1": 3, b"\2": 3}, b"")
    assert (result.elected, result.ties) == ((0,), (Tie("elect", (1, 2), (), "none"),))
    halted = tally(ask("irv", 3, 1, "none"), {"0": 5, "1": 3, "2": 3})
    assert (halted.elected, halted.ties) == ((), (Tie("exclude", (1, 2), (), "none", 1),))
    certain = tally(ask("irv", 3, 1, "none"), {"0": 8, "1": 3, "2": 3})
    assert certain.elected == (0,)
    board = tally(ask("scottish-stv", 4, 2, "none"), {"0": 8, "1": 3, "2": 3, "3": 3})
    assert board.elected == (0,)

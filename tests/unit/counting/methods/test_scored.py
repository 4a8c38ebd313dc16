"""`score/1`, `star/1`, `majority-judgment/1`: points, runoffs and grades."""

from collections.abc import Sequence

from quorate_counting import Question, Result, Tie, count, pack

GRADES = ("poor", "fair", "good", "excellent")


def tally(method: str, ballots: Sequence[tuple[int, ...]], seats: int = 1) -> Result:
    names = tuple(map(str, range(len(ballots[0]))))
    grades = GRADES if method == "majority-judgment" else ()
    asked = Question("q", "?", names, method, 1, len(names), seats, grades=grades)
    profile: dict[bytes, int] = {}
    for each in ballots:
        packed = pack(asked, each)
        profile[packed] = profile.get(packed, 0) + 1
    return count(asked, profile, b"")


def test_a_missing_score_counts_as_zero_points() -> None:
    result = tally("score", [(5, -1, 0), (-1, 4, 2)], 2)
    assert (result.counts, result.elected, result.valid) == ((5, 4, 2), (0, 1), 2)


def test_the_runoff_of_star_goes_by_who_was_scored_higher_not_by_points() -> None:
    result = tally("star", [(5, 4, 0)] * 2 + [(0, 1, 0)] * 3)
    assert result.counts == (10, 11, 0)
    assert result.elected == (1,)
    assert [(each.step, each.votes, each.lost) for each in result.rounds] == [
        ("score", (10, 11, 0), 0),
        ("runoff", (2, 3, 0), 0),
    ]
    turned = tally("star", [(5, 4, 0)] * 3 + [(0, 5, 0)] * 2)
    assert (turned.counts[:2], turned.elected) == ((15, 22), (0,))


def test_ties_in_star_are_broken_by_its_own_steps_before_the_lot() -> None:
    """In the runoff one voter each, 6 points each, but only the first has a five."""
    result = tally("star", [(5, 3, 0), (1, 3, 0)])
    assert result.ties == (Tie("elect", (0, 1), (0,), "fives", 2),)
    three = tally("star", [(5, 0, 3), (0, 5, 3), (2, 2, 1)])
    assert three.ties[0] == Tie("runoff", (0, 1, 2), (0, 1), "head-to-head", 1)
    even = tally("star", [(5, 1), (1, 5), (1, 1)])
    assert even.ties == (Tie("elect", (0, 1), even.elected, "lot", 2),)


def test_equal_medians_are_decided_by_the_next_grades() -> None:
    """Good, good, fair, poor against excellent, fair, fair, fair: both are fair, the first wins."""
    result = tally("majority-judgment", [(2, 3), (2, 1), (1, 1), (0, 1)])
    assert [result.middle_grade(choice) for choice in (0, 1)] == [1, 1]
    assert (result.elected, result.order, result.ties) == ((0,), ((0,), (1,)), ())
    assert result.grades == ((1, 1, 2, 0), (0, 3, 0, 1))


def test_a_missing_grade_counts_as_the_worst() -> None:
    assert tally("majority-judgment", [(3, -1), (-1, 1), (-1, 1)]).elected == (1,)

"""Elections whose results are published, and examples from the literature."""

from collections.abc import Mapping

import pytest

from quorate_counting import Question, Result, count, pack

TENNESSEE = ("Memphis", "Nashville", "Chattanooga", "Knoxville")
TENNESSEE_RANKED = {"MNCK": 42, "NCKM": 26, "CKNM": 15, "KCNM": 17}


def ranked(
    method: str, letters: str, ballots: Mapping[str, int], seats: int = 1
) -> tuple[Question, Result]:
    """Count rankings that are written with one letter for each choice."""
    asked = Question("q", "?", tuple(letters), method, 1, len(letters), seats)
    profile = {
        pack(asked, [[letters.index(letter)] for letter in ballot]): papers
        for ballot, papers in ballots.items()
    }
    return asked, count(asked, profile, b"")


def names(letters: str, choices: tuple[int, ...]) -> str:
    return "".join(letters[choice] for choice in choices)


@pytest.mark.parametrize(("method", "capital"), [("irv", "K"), ("schulze", "N")])
def test_each_method_elects_the_published_capital_of_tennessee(method: str, capital: str) -> None:
    _, result = ranked(method, "MNCK", TENNESSEE_RANKED)
    assert names("MNCK", result.elected) == capital


def test_star_and_score_elect_nashville_in_the_tennessee_example() -> None:
    scores = {(5, 2, 1, 0): 42, (0, 5, 2, 2): 26, (0, 3, 5, 4): 15, (0, 2, 4, 5): 17}
    for method in ("star", "score"):
        asked = Question("q", "?", TENNESSEE, method, 1, 4)
        result = count(asked, {pack(asked, each): votes for each, votes in scores.items()}, b"")
        assert TENNESSEE[result.elected[0]] == "Nashville"


def test_schulzes_45_ballots_have_the_order_of_his_paper() -> None:
    ballots = {
        "ACBED": 5,
        "ADECB": 5,
        "BEDAC": 8,
        "CABED": 3,
        "CAEBD": 7,
        "CBADE": 2,
        "DCEBA": 7,
        "EBADC": 8,
    }
    _, result = ranked("schulze", "ABCDE", ballots)
    assert [names("ABCDE", level) for level in result.order] == ["E", "A", "C", "B", "D"]
    assert result.pairs[0] == (0, 20, 26, 30, 22)
    assert result.pairs[4] == (23, 27, 21, 31, 0)


def test_burlington_has_three_winners_by_three_rules() -> None:
    """The mayor of 2009: Wright, Kiss, Montroll; rankings of these three as they were published."""
    ballots = {
        "MKW": 1332,
        "MWK": 767,
        "M": 455,
        "KMW": 2043,
        "KWM": 371,
        "K": 568,
        "WMK": 1513,
        "WKM": 495,
        "W": 1289,
    }
    assert names("WKM", ranked("irv", "WKM", ballots)[1].elected) == "K"
    assert names("WKM", ranked("schulze", "WKM", ballots)[1].elected) == "M"
    first = {"W": 1289 + 495 + 1513, "K": 568 + 371 + 2043, "M": 455 + 767 + 1332}
    assert max(first, key=first.__getitem__) == "W"


def test_stv_gives_the_published_result_of_the_party_food_example() -> None:
    """Orange, pear, strawberry, cake of chocolate, sweets: 20 guests, 3 foods, quota 6."""
    ballots = {"O": 4, "PO": 2, "CS": 8, "CW": 4, "S": 1, "W": 1}
    _, result = ranked("scottish-stv", "OPSCW", ballots, 3)
    assert result.quota == 600_000
    assert names("OPSCW", result.elected) == "COS"
    votes = [tuple(map(result.figure, each.votes)) for each in result.rounds]
    assert votes[1] == ("4.00000", "2.00000", "5.00000", "6.00000", "3.00000")


def test_a_scottish_ward_is_counted_stage_by_stage() -> None:
    """An invented ward with 3 seats. Candidates 1 and 3 reach the quota on first preferences.

    The surplus of 1 passes over 3, at 299/500 = 0.598 a paper. That of 3 moves at 4/205, which
    the rules cut to 0.01951.
    """
    ballots = {"1": 150, "12": 100, "132": 60, "134": 160, "14": 30, "2": 70}
    ballots |= {"3": 30, "32": 55, "34": 120, "4": 25}
    _, result = ranked("scottish-stv", "1234", ballots, 3)
    assert (result.valid, result.figure(result.quota)) == (800, "201.00000")
    assert names("1234", result.elected) == "132"
    assert result.counts == (500, 70, 205, 25)
    votes = [tuple(map(result.figure, each.votes)) for each in result.rounds]
    assert votes[1] == ("201.00000", "165.68000", "205.00000", "138.62000")
    assert votes[2] == ("201.00000", "166.75305", "201.00000", "140.96120")
    assert [(each.step, each.of) for each in result.rounds] == [
        ("first", -1),
        ("surplus", 0),
        ("surplus", 2),
        ("exclude", 3),
    ]

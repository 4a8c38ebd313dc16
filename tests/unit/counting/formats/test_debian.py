"""Debian's tally sheets."""

import pytest

from quorate_counting.formats import BallotFileError, CountOptions, read

SHEET = """
\t\t       Tally Sheet for the votes cast.

   The format is:
       "V: vote \tLogin\tName"

     Option 1---->: Alder
   /  Option 2--->: Birch: the second
   |/  Option 3-->: None Of The Above
   ||/
V: 213 \t  ann\tAnn Archer
V: -11 \t  ben\tBen Bold
V: A9- \t  cyn\tCyn Cole
"""
SCHULZE = CountOptions("schulze")


def test_each_character_is_the_rank_of_one_option() -> None:
    held = read(SHEET.encode(), SCHULZE)
    assert held.question.choices == ("Alder", "Birch: the second", "None Of The Above")
    assert held.profile == {b"\1\0\2": 1, b"\1\xff\2": 1, b"\1\0": 1}
    assert not held.warnings


def test_a_vote_of_another_length_is_refused() -> None:
    with pytest.raises(BallotFileError, match=r"line 11: '21': .* each of the 3 options"):
        read(SHEET.replace("213", "21").encode(), SCHULZE)


def test_a_voter_who_is_listed_twice_gets_a_warning() -> None:
    held = read(f"{SHEET}V: 123 \t  ann\tAnn Archer".encode(), SCHULZE)
    assert held.warnings == ("2 lines (11, 14): the same voter has several votes",)


def test_a_vote_with_a_character_that_is_no_rank_is_refused() -> None:
    with pytest.raises(BallotFileError, match=r"line 11: '2\?3': a vote has a rank or a dash"):
        read(SHEET.replace("213", "2?3").encode(), SCHULZE)


def test_a_sheet_without_votes_is_refused() -> None:
    with pytest.raises(BallotFileError, match="this tally sheet has no votes"):
        read(SHEET.partition("V: 213")[0].encode(), SCHULZE)


@pytest.mark.parametrize(("old", "new"), [("Option 2", "Option 4"), ("Option", "Choice")])
def test_a_sheet_without_options_in_order_is_refused(old: str, new: str) -> None:
    with pytest.raises(BallotFileError, match="a tally sheet lists its options in order"):
        read(SHEET.replace(old, new).encode(), SCHULZE)

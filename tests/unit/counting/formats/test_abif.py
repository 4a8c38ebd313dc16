"""ABIF: what we write is read again, and so is what other programs write."""

import pytest

from quorate_counting.formats import BallotFileError, CountOptions, read, write_abif


@pytest.mark.parametrize(
    ("options", "sheet"),
    [
        (CountOptions("schulze"), "A,B b,C\n2,1,2\n,,\n1,,\n"),
        (CountOptions("approval"), "A,B b,C\nx,x,\n,,x\n"),
        (CountOptions("plurality"), "A,B b,C\nx,,\n,,x\n"),
        (CountOptions("score", top=10), "A,B b,C\n10,0,\n3,3,7\n"),
        (CountOptions("schulze"), "A,B b,C\nNo opinion,1,2\n"),
    ],
)
def test_what_is_written_is_read_again(options: CountOptions, sheet: str) -> None:
    first = read(sheet.encode(), options)
    again = read(write_abif(first), CountOptions(options.method))
    assert (again.question.choices, again.profile) == (first.question.choices, first.profile)
    assert again.count(b"") == first.count(b"")


def test_names_scores_commas_and_comments_are_read() -> None:
    text = '{title: "Club"}\n=a:[Ann #1] # first\n 2: "Ben B"/5, a/3 # two\n1:[Ben B]/1,a/4,Cy\n'
    scored, ranked = (read(text.encode(), CountOptions(name)) for name in ("star", "irv"))
    assert (scored.title, scored.question.choices) == ("Club", ("Ann #1", "Ben B", "Cy"))
    assert scored.profile == {b"\4\6\0": 2, b"\5\2\0": 1}
    assert ranked.profile == {b"\1\0": 2, b"\0\1": 1}
    assert "'Ben B' is not declared" in scored.warnings[0]


@pytest.mark.parametrize(
    ("ballot", "method", "reason"),
    [
        ("1:a>", "irv", "ends in the middle"),
        ("1:a,b", "irv", "a comma gives no order"),
        ("1:a>a", "irv", "candidate 'A' is ranked twice.*--repeated-rank"),
        ("1:a/6", "star", "the score 6 is above 5"),
        ("1:a/3", "approval", "the file has scores"),
        ("1:a>b", "star", "the file has rankings"),
        ("a>b", "irv", "line 3: 'a>b': a line of ABIF is"),
    ],
)
def test_a_ballot_that_does_not_fit_is_refused(ballot: str, method: str, reason: str) -> None:
    with pytest.raises(BallotFileError, match=reason):
        read(f"=a:[A]\n=b:[B]\n{ballot}\n".encode(), CountOptions(method))

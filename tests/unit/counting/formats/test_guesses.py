"""Where the candidates are guessed, a doubt stops the count or gets a warning."""

import re

import pytest

from quorate_counting.formats import BallotFileError, CountOptions, ReadOptions, read
from quorate_counting.formats.readings import ReadAs, Reading
from quorate_counting.formats.rule_options import CountRules
from support.samples.workbooks import xlsx

ROWS = "1,Ann,Di,Ed\n2,Ann,Di,Ed\n3,Ben,Di,Ed\n4,Cy,Di,\n"
TWO_SEATS = CountOptions("plurality", seats=2)
THREE_SEATS = CountOptions("plurality", seats=3)


def count(sheet, options, **how):
    data = sheet if isinstance(sheet, bytes) else sheet.encode()
    ballots, result = CountRules().count(read(data, options, how=ReadOptions(**how)), b"")
    return {ballots.question.choices[choice] for choice in result.elected}, ballots


@pytest.mark.parametrize(
    ("sheet", "how"),
    [
        ("Ballot,Council,,,Chair\n" + ROWS.replace("\n", ",Gil\n"), {"question": "Council"}),
        ("Ballot,Council,,\n" + ROWS, {}),
        ("Town,Council,,\n" + re.sub("[0-9]", "Elm", ROWS), {"question": "Council"}),
        ("Ballot,Council\n" + ROWS, {"question": "Council"}),
        (xlsx({"A": [["Ballot", "Council"], *(row.split(",") for row in ROWS.split())]}), {}),
    ],
    ids=["between others", "at the end", "no known heading", "beyond the header", "workbook"],
)
def test_columns_under_a_merged_heading_are_refused_until_the_user_decides(sheet, how):
    with pytest.raises(BallotFileError, match="--unheaded answers"):
        count(sheet, THREE_SEATS, **how)
    assert count(sheet, THREE_SEATS, unheaded="answers", **how)[0] == {"Ann", "Di", "Ed"}
    assert count(sheet, THREE_SEATS, unheaded="ignore", **how)[0] == {"Ann", "Ben", "Cy"}


def test_a_last_rank_without_a_heading_is_read_both_ways():
    rows = "Ann,Ben,,1\n" * 4 + "Ben,Ann,,1\n" * 3 + "Cy,Di,Ben,1\n" * 2
    sheet = f"Rank 1,Rank 2,,Weight\n{rows}"
    with pytest.raises(BallotFileError, match="column 3 has no heading"):
        count(sheet, CountOptions("irv"))
    assert count(sheet, CountOptions("irv"), unheaded="answers")[0] == {"Ben"}


@pytest.mark.parametrize("last_note", ["", "torn"])
def test_an_unheaded_column_that_changes_a_candidates_votes_is_refused(last_note):
    sheet = f"ID,Council,\n1,Ann,\n2,Ann,Ben\n3,Ben,\n4,Ben,\n5,Cy,{last_note}\n"
    with pytest.raises(BallotFileError, match="--unheaded answers"):
        count(sheet, TWO_SEATS)


def test_an_unheaded_column_that_only_adds_losers_gets_a_warning():
    elected, ballots = count("ID,Council,\n1,Ann,\n2,Ann,torn\n3,Ben,\n4,Ben,\n5,Cy,\n", TWO_SEATS)
    assert elected == {"Ann", "Ben"}
    assert "the figures need --unheaded answers" in ballots.warnings[-1]


@pytest.mark.parametrize(
    ("sheet", "options"),
    [
        ("Chair,,ID\nAnn,torn,1\nAnn,torn,2\nBen,,3\n", CountOptions("plurality")),
        ("Chair,,ID\nAnn;Ben,torn,1\nAnn;Ben,torn,2\nCy,,3\n", TWO_SEATS),
        ("Chair,,ID\nAnn,7,1\nAnn,7,2\nBen,7,3\n", TWO_SEATS),
    ],
)
def test_unheaded_notes_that_cannot_be_votes_are_left_out(sheet, options):
    elected, ballots = count(sheet, options, question="Chair")
    assert "Ann" in elected
    assert ballots.with_unheaded is None


def test_unheaded_answers_need_a_column_of_names_to_continue():
    with pytest.raises(BallotFileError, match="give such columns a heading"):
        count("Ann,Ben,\nx,,x\n,x,\n", TWO_SEATS, unheaded="answers")


@pytest.mark.parametrize(
    "sheet",
    [
        "Ballot,Council\n1,Tom Reed; Jr.\n2,Ann\n3,Ann\n",
        "ID,Council\n1,Tom Reed;Jr.\n2,Tom Reed\n3,Ann;Tom Reed\n",
        "Rank 1,Rank 2\nTom Reed,Jr.\nTom Reed,Jr.\nAnn,\n",
    ],
)
def test_a_name_that_only_follows_one_other_gets_a_warning(sheet):
    warnings = " ".join(count(sheet, TWO_SEATS)[1].warnings)
    assert "'Jr.' only ever stands right after 'Tom Reed'" in warnings


def test_a_name_that_also_stands_elsewhere_gets_no_warning():
    _, ballots = count("Ballot,Council\n1,Ann; Ben\n2,Cy; Ben\n3,Ann; Cy\n", TWO_SEATS)
    assert ballots.warnings == ()


@pytest.mark.parametrize("label", ["Write-in", "Unresolved write-in 2", "Weiterer Name", "Weight"])
def test_a_heading_of_our_own_sheets_gets_a_warning_as_a_name(label):
    sheet = f"Ballot,Chair\n1,Ann\n2,{label}\n3,{label}\n"
    assert f"'{label}' looks like a label" in count(sheet, TWO_SEATS)[1].warnings[0]
    assert count(sheet, TWO_SEATS, keep=(label,))[1].warnings == ()


def test_readings_have_marks_weights_and_side_columns():
    sheet = "Ann,Ben,Weight,Valid\n1,2,3,yes\n1st,-,3,yes\n?,1,1,yes\n2,1,1,no\n"
    readings = count(sheet, CountOptions("irv"))[1].readings
    assert {
        Reading("Ann", "1st", ReadAs.ANSWER, "rank 1", 1),
        Reading("Ann", "?", ReadAs.SPOILT, "unreadable", 1),
        Reading("Ben", "-", ReadAs.BLANK, "", 1),
        Reading("Weight", "3", ReadAs.WEIGHT, "", 2),
        Reading("Valid", "no", ReadAs.SPOILT, "", 1),
        Reading("Valid", "yes", ReadAs.IGNORED, "", 3),
    } <= set(readings)


def test_readings_do_not_depend_on_which_voter_cast_which_ballot():
    first = count("Name,Chair\nAda,Ann;Ben\nBo,Ben;Cy\nFlo,Ben;Cy\n", TWO_SEATS)[1]
    second = count("Name,Chair\nFlo,Ben;Cy\nAda,Ben;Cy\nBo,Ann;Ben\n", TWO_SEATS)[1]
    assert first.readings == second.readings
    assert Reading("Chair", "Ben", ReadAs.ANSWER, "Ben", 3) in first.readings

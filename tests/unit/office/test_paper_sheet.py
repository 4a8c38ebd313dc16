"""Sheets of paper ballots, as tellers write them."""

from types import SimpleNamespace

import pytest

from quorate_client import LocalError
from quorate_office.paper import counting
from quorate_proto.signing.encoding import from_json
from support.samples.languages import SAMPLES
from support.samples.paper_polls import asking, poll_of, read_sheet
from support.samples.workbooks import xlsx

BOARD, CHAIR, ROOF = asking("board", seats=2), asking("chair", "irv"), asking("roof", "motion")
EACH = asking("each", "yes-no-abstain")
YES, NO, ABSTAIN = [0], [1], [2]


def read(question, content, marks=None, **options):
    questions = question if isinstance(question, list) else [question]
    data = content.encode() if isinstance(content, str) else xlsx({"Papers": content})
    papers, warnings = read_sheet(poll_of(questions, marks or 0), data, "file", **options)
    votes = [from_json(each.vote) for each in papers for _ in range(each.ballots)]
    return SimpleNamespace(
        answers=[vote[0] if len(questions) == 1 else vote for vote in votes],
        warnings="\n".join(warnings),
        papers=papers,
    )


@pytest.mark.parametrize(
    ("question", "content", "answers"),
    [
        (BOARD, "No,board,\n1,Ann,Cy\n2,Ben,\n", [[0, 2], [1]]),
        (BOARD, [["No", "board"], [1, "Ann", "Cy"], [2, "Ben"]], [[0, 2], [1]]),
        (BOARD, [["board"], ["Ann", "Cy"], ["Ben"]], [[0, 2], [1]]),
        (BOARD, "board,,No\n,Cy,1\nBen,Ann,2\n", [[2], [0, 1]]),
        (BOARD, "board,board\nAnn,Cy\nBen,\n", [[0, 2], [1]]),
        (BOARD, "Choice 1,Choice 2\nAnn,Cy\nBen,\n", [[0, 2], [1]]),
        (BOARD, "board\n1 3\n2 3\n", [[0, 2], [1, 2]]),
        (BOARD, "board\nAnn; Cy\nBen; Cy\n", [[0, 2], [1, 2]]),
        (BOARD, "board\nAnn,Cy\n", [[0, 2]]),
        (BOARD, "Ballot no.,Ann,Ben,Cy\n1,Y,N,Y\n2,,TRUE,\n", [[0, 2], [1]]),
        (BOARD, ",Ann,Ben,Cy\n0,x,,\n1,,x,\n", [[0], [1]]),
        (BOARD, ",board\n1,Ann\n,Ben\n3,Cy\n3,Ann\n", [[0], [1], [2], [0]]),
        (BOARD, "Who is board? [Ann],Who is board? [Ben],Who is board? [Cy]\nx,,\n", [[0]]),
        (BOARD, "board,,\nAnn,Ben,Cy\nx,,x\n", [[0, 2]]),
        (BOARD, "board\nAnn;Ben\nspoilt\nCy\n", [[0, 1], 0, [2]]),
        (BOARD, "board\nAnn;Ben\n1 3\n", [[0, 1], [0, 2]]),
        (BOARD, [["board"], ["Ann", "Ben"], ["blank"]], [[0, 1], []]),
        (BOARD, "Who is board?\n\nNo,board\n1,Ann\n", [[0]]),
        (BOARD, "Who is board?\nBallot no.,board\n1,Ann\n", [[0]]),
        (BOARD, "Who is board?\nboard\nAnn\n", [[0]]),
        (BOARD, "No;board\n1.;Ann\n2.;Ben\n", [[0], [1]]),
        (BOARD, ";board\n1.;Ann\n2.;Ben\n", [[0], [1]]),
        (BOARD, "Ballot no.,Vote\n1,Ann\n2,Ben\n", [[0], [1]]),
        (BOARD, "Ann,Ben,Cy,Blank,Spoilt\nx,,,0,0\n,,,x,\nx,x,x,,x\n", [[0], [], 0]),
        (CHAIR, "chair\nAnn,Ben,Cy\nblank\nCy > Ben\n", [[[0], [1], [2]], [], [[2], [1]]]),
        (CHAIR, "chair\nAnn,Ben,Cy\n-\n", [[[0], [1], [2]], []]),
        (CHAIR, "chair\n2 1 3\n3 1 2\n", [[[1], [0], [2]], [[1], [2], [0]]]),
        (CHAIR, "Who is chair?\r\n2 1 3\r\n", [[[1], [0], [2]]]),
        (CHAIR, "chair,,\nCy,Ann,\nBen,,\n", [[[2], [0]], [[1]]]),
        (CHAIR, "#,2nd choice,1st choice\n1,Ann,Cy\n2,,Ben\n", [[[2], [0]], [[1]]]),
        (CHAIR, "Ann,Ben,Cy\n2nd,,1st choice\n", [[[2], [0]]]),
        (ROOF, "Yes,No,Abstain\nx,,\n,x,\n,,x\n", [YES, NO, ABSTAIN]),
        (ROOF, "No,Yes,No,Abstain\n1,x,,\n2,,x,\n", [YES, NO]),
        (ROOF, "Ja;Nein;Enthaltung;#\nx;;;1\n;x;;2\n", [YES, NO]),
        (ROOF, "No,roof\n1,Y\n2,n\n3,A\n4,No\n5,abstain\n", [YES, NO, ABSTAIN, NO, ABSTAIN]),
        (asking("1", "motion"), "1\n1\n2\n1\n", [YES, NO, YES]),
        (asking("1", "motion"), "Who is 1?\n1\n2\n", [YES, NO]),
        (asking("1", "motion"), ",Who is 1?\n1,No\n2,blank\n", [NO, []]),
        ([asking("1", "motion"), asking("2")], "1,2\n1,2\n2,1\n", [[YES, [1]], [NO, [0]]]),
        (EACH, "Ann,Ben,Cy\nY,N,A\nyes,,abstain\n", [[2, 0, 1], [2, -1, 1]]),
        (EACH, "each\nyes no abstain\n3 1 -\n", [[2, 0, 1], [2, 0, -1]]),
        ([ROOF, CHAIR], "roof,1st choice,2nd choice\nNo,Ben,Cy\n", [[NO, [[1], [2]]]]),
        ([ROOF, BOARD], "Yes,No,Abstain,board,\n,x,,Ben,Cy\n", [[NO, [1, 2]]]),
    ],
)
def test_a_sheet_is_read_as_its_teller_means_it(question, content, answers):
    assert read(question, content).answers == answers


@pytest.mark.parametrize(
    ("question", "content", "problem"),
    [
        (BOARD, "No,board,\n1,1,3\n", "column 3 has answers, but no heading"),
        (BOARD, "No,board,\n1,Ann,Cy\n2,Ann,Cyy\n", "line 3: board: it names something"),
        (BOARD, "board,\n1,3\n", "count it with --unheaded answers, or leave it out"),
        (BOARD, "Ann,Ben,,Cy\nx,,x,\n", "column 3 has answers"),
        (BOARD, "board,\nAnn,Ann\n", "line 2: board: a name is there twice"),
        (BOARD, "board,\nAnn,Benn\nCy,\n", "line 2: board: it names something"),
        (BOARD, "No,board,Note\n1,Ann,Cy\n", "column 3 names a choice"),
        (BOARD, "Ann,Ben,Cy,Blank\nx,,,x\n", "line 2: it is marked as blank"),
        (BOARD, "Ann,Ben,Cy,Spoilt\nx,,,maybe\n", "line 2: the column spoilt should have"),
        (EACH, "Ann,Ben,Cy\n1,-,1\nspoilt,,\n", "like a tick"),
        (EACH, "Ann,Ben,Cy\nYse,No,\n", "line 2: each: .* 1 = No, 2 = Abstain, 3 = Yes"),
        (EACH, "Ann,Ben,Cy\n1,0,1\n", "like a tick"),
        (EACH, "Ann,Ben,Cy\nx,,x\n", "write the answers in words"),
        (BOARD, "board,note\nAnn,spoilt\n", "line 2: a note calls this paper spoilt"),
        (CHAIR, "1st choice,2nd choice\n,Ben\n", "line 2: chair: the ranking skips"),
        (CHAIR, "1st choice,3rd choice\nAnn,Ben\n", "one for each rank"),
        (ROOF, "Yes,No,Abstain\n3,2,0\n", "--total"),
        (ROOF, "Yes,No,Abstain\nx,x,\n", "only one choice"),
        (EACH, "Ann,Ben,Cy\n1,,1\n,1,\n", "like a tick, but on the paper 1 is No"),
    ],
)
def test_a_doubtful_sheet_is_refused_with_its_line(question, content, problem):
    with pytest.raises(LocalError, match=problem):
        read(question, content)


def test_unread_rows_and_columns_are_named_in_warnings():
    found = read(BOARD, "Spring election\nNo,board,,Note\n1,Ann,smudged,torn\nTotal,1\n")
    assert found.answers == [[0]]
    assert "not read: 'No', 'column 3', 'Note'" in found.warnings
    assert "2 lines (1, 4): not read" in found.warnings
    assert not read(BOARD, "board\nAnn\n").warnings


@pytest.mark.parametrize(
    "content",
    ["Ann,Ben,Cy\nx,,\n,,\nx,,\n", "board\nAnn\n\nAnn\n", [["board"], ["Ann"], [], ["Ann"]]],
)
def test_an_empty_row_is_a_blank_paper_while_a_mark_lacks_one(content):
    found = read(BOARD, content, marks=3)
    assert found.answers == [[0], [0], []]
    assert "line 3: an empty row is counted as a blank paper" in found.warnings
    assert read(BOARD, content, marks=2).answers == [[0], [0]]
    assert read(BOARD, content, marks=3, missing=1).answers == [[0], [0]]


def test_trailing_empty_rows_are_papers_only_if_they_match_the_marks():
    assert read(BOARD, "Ann,Ben,Cy\nx,,\n,,\n", marks=2).answers == [[0], []]
    found = read(BOARD, "Ann,Ben,Cy\nx,,\n,,\n,,\n", marks=2)
    assert found.answers == [[0]]
    assert "2 lines (3, 4): an empty row is not counted" in found.warnings


def test_the_summary_has_the_total_of_each_answer():
    found = read(EACH, "Ann,Ben,Cy\n1,3,2\n3,3,\n")
    assert "1 is No, 2 is Abstain, 3 is Yes" in found.warnings
    assert counting.totals_of(0, EACH, found.papers).votes == ((1, 0, 1), (0, 0, 2), (0, 1, 0))


@pytest.mark.parametrize("words", SAMPLES.values(), ids=SAMPLES)
def test_a_sheet_is_read_in_every_language(words):
    yes, no, _ = words.answers.split(";")
    rows = [words.paper, f"{no};2", f"{yes};1", f"{words.blank};1", f"{words.spoilt};1"]
    assert read(ROOF, "\n".join([*rows, f"{words.total};5"])).answers == [NO, NO, YES, [], 0]
    assert read(CHAIR, f"{words.ranks}\nCy;Ann;Ben\n").answers == [[[2], [0], [1]]]


def test_points_are_not_taken_for_ranks():
    with pytest.raises(LocalError, match="it has points"):
        read(CHAIR, "Ann,Ben,Cy\n3 points,2 points,1 point\n")

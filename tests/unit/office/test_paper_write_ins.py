"""Written names on paper: printed lines, typing, totals and sheets."""

import pytest

from quorate_client import LocalError
from quorate_counting.answers import SPOILT
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import counting, printing, typed
from quorate_office.paper.sheet import read_sheet
from support.samples.paper_polls import asking, poll_of

CHAIR = asking("chair", write_ins=True)
BOARD = asking("board", seats=2, min=2, write_ins=True)


def read_papers(questions, content):
    papers, _ = read_sheet(poll_of(questions, marks=0), content.encode(), "file")
    return [counting.answers_of(paper) for paper in papers]


def expand(question, written):
    poll = poll_of([question], marks=0)
    totals = typed.read_written_totals(written)
    return typed.expand_totals(
        poll, [0, 0, 0], blank=1, spoilt=0, valid=0, weight=1, written=totals
    )


@pytest.mark.parametrize(
    ("question", "text", "answer"),
    [
        (CHAIR, "+ Zoe  McPark ", ("Zoe McPark",)),
        (CHAIR, "- +Park, Zoe", ("Park, Zoe",)),
        (CHAIR, "+Nulla", ("Nulla",)),
        (CHAIR, "ben", (1,)),
        (CHAIR, "/", SPOILT),
        (BOARD, "3 + Zoe", (2, "Zoe")),
        (BOARD, "+Zoe +Al", ("Al", "Zoe")),
        (BOARD, "1+3", (0, 2)),
    ],
)
def test_a_typed_name_keeps_its_spelling(question, text, answer):
    assert typed.read_answer(question, text) == answer


@pytest.mark.parametrize(
    ("question", "text", "problem"),
    [
        (CHAIR, "Zoe Park", r"\+ before each written name"),
        (CHAIR, "1 + Zoe", "only one choice"),
        (CHAIR, "+ Zoe + Al", "more written names than the limit of 1"),
        (CHAIR, "+" + "é" * 51, "at most 100 bytes"),
        (CHAIR, "+", "type the answer"),
        (BOARD, "+ Zoe + Zoe", "2 to 2 choices"),
        (asking("chair"), "+ Zoe", "from 1 to 3"),
    ],
)
def test_a_name_that_the_paper_cannot_have_is_refused(question, text, problem):
    with pytest.raises(LocalError, match=problem):
        typed.read_answer(question, text)


def test_totals_of_written_names_become_papers_and_stand_in_the_summary():
    totals = counting.totals_of(0, CHAIR, expand(CHAIR, "Zoe Park = 3; Z. Park=1;"))
    assert (totals.written, totals.blank) == ((("Z. Park", 1), ("Zoe Park", 3)), 1)


@pytest.mark.parametrize(
    ("question", "written", "problem"),
    [
        (CHAIR, "Zoe Park", "each name with its number of papers"),
        (CHAIR, "\u200b = 2", "a written name is empty"),
        (BOARD, "Zoe = 1", "enter those papers one by one"),
        (asking("chair"), "Zoe = 1", "enter those papers one by one"),
    ],
)
def test_doubtful_totals_of_written_names_are_refused(question, written, problem):
    with pytest.raises(LocalError, match=problem):
        expand(question, written)


@pytest.mark.parametrize(
    "content",
    [
        "Ann,Ben,Cy,Write-in 1,Write-in 2\nx,,,Zoe,\n,,,Zoe,Al\n,x,x,-,\n,,,spoilt,\n",
        "Write in,board,write-in\n,Ann,Zoe\nZoe,,Al\n,Ben; Cy,\nZoe,spoilt,\n",
        "Nr;board;Weiterer Name;board write-in\n1;1;Zoe;\n2;-;Al;Zoe\n3;2 3;;\n4;/;;\n",
    ],
)
def test_a_sheet_has_written_names_in_columns_of_their_own(content):
    assert read_papers([BOARD], content) == [[[0, "Zoe"]], [["Al", "Zoe"]], [[1, 2]], [SPOILT]]


def test_each_column_of_written_names_belongs_to_the_question_that_it_names():
    content = "chair,board,Write-in (board),chair write-in\n,Ann,Al,Zoe\n"
    assert read_papers([CHAIR, BOARD], content) == [[["Zoe"], [0, "Al"]]]


@pytest.mark.parametrize(
    ("questions", "content", "problem"),
    [
        ([CHAIR], "chair\nBenn\n", r"line 2: .* put \+ before a written name"),
        ([CHAIR], "Ann,Ben,Cy,Write-in\n,,,x\n", "line 2: .* should have one name"),
        ([CHAIR], "Ann,Ben,Cy,Write-in\nx,,,Zoe\n", "line 2: chair: only one choice"),
        ([CHAIR, BOARD], "chair,board,Write-in\n,1 2,Zoe\n", "must name a question"),
        ([asking("chair")], "chair,Write-in\n,Zoe\n", "no question or choice"),
    ],
)
def test_a_doubtful_written_name_in_a_sheet_is_refused(questions, content, problem):
    with pytest.raises(LocalError, match=problem):
        read_papers(questions, content)


def test_the_printed_ballot_has_a_line_for_each_seat_and_says_who_reads_it():
    poll = poll_of([BOARD], marks=0)
    page = printing.ballots(poll, Organisation("Club"), [printing.NO_WEIGHT]).decode()
    assert page.count('<tr class="written">') == 2
    assert "record shows what you write" in page
    assert "or anything else" not in page

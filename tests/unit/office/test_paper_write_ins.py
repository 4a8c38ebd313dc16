"""Written names on paper: printed lines, typing, totals and sheets."""

import pytest

from quorate_client import LocalError
from quorate_counting.answers import SPOILT
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import counting, printing, sheet, typed
from quorate_proto.signing.encoding import to_json
from support.samples.paper_polls import asking, poll_of, read_sheet

CHAIR = asking("chair", write_ins=True)
BOARD = asking("board", seats=2, min=2, write_ins=True)
UP_TO_TWO = asking("board", seats=2, write_ins=True)
SPREAD = asking("board", "cumulative", seats=2, votes=4, max_per_candidate=3, write_ins=True)
OPEN = asking("board", seats=2, choices=[], write_ins=True)
OPEN_SPREAD = asking("board", "cumulative", seats=2, choices=[], write_ins=True)


def read_papers(questions, content, **options):
    poll = poll_of(questions, marks=0)
    (papers, _), _ = sheet.read_papers(poll, content.encode(), "file", **options)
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


@pytest.mark.parametrize(
    ("question", "text", "answer"),
    [
        (BOARD, "1 + Zoe Park", (0, "Zoe Park")),
        (BOARD, "Ann + Zoe Park", (0, "Zoe Park")),
        (BOARD, "Cy; ann", (0, 2)),
        (BOARD, "Ann + Cy", (0, 2)),
        (BOARD, "+ Zoe + Al", ("Al", "Zoe")),
        (asking("q", choices=["Void", "Ann"]), "void", (0,)),
        (asking("q", "irv"), "Cy > Ann", ((2,), (0,))),
        (SPREAD, "x - - + Zoe Park = 3", (1, 0, 0, ("Zoe Park", 3))),
        (SPREAD, "Ben + Zoe + Zoe + Malcolm X = x", (0, 1, 0, ("Malcolm X", 1), ("Zoe", 2))),
        (OPEN, "Zoe Park; Al", ("Al", "Zoe Park")),
        (OPEN, "+ Blank", ("Blank",)),
        (OPEN, "blank", ()),
        (OPEN_SPREAD, "Zoe = 2", (("Zoe", 2),)),
    ],
)
def test_a_cell_and_a_typed_answer_mean_the_same(question, text, answer):
    assert typed.read_answer(question, text) == answer
    [[in_cell]] = read_papers([question], f'No,{question.id}\n1,"{text}"\n')
    assert to_json(in_cell) == to_json(answer)


@pytest.mark.parametrize(
    ("question", "text", "problem"),
    [
        (SPREAD, "+ Zoe 2", "an equals sign and its number of votes"),
        (SPREAD, "+ Zoe xx", "an equals sign and its number of votes"),
        (SPREAD, "+ Zoe =", "an equals sign and its number of votes"),
        (SPREAD, "+ Zoe = 4", "a candidate has more votes than the limit of 3"),
        (SPREAD, "2 - - + Zoe = 3", "more votes than the limit of 4"),
        (OPEN, "1", "type each written name"),
        (BOARD, "Ann; Ann", "a name is there twice"),
        (asking("q", "approval", choices=["A", "B", "A, B"]), "A, B", "type the numbers instead"),
    ],
)
def test_a_doubtful_answer_is_refused_both_typed_and_in_a_cell(question, text, problem):
    with pytest.raises(LocalError, match=problem):
        typed.read_answer(question, text)
    with pytest.raises(LocalError, match="line 2"):
        read_papers([question], f'No,{question.id}\n1,"{text}"\n')


@pytest.mark.parametrize(
    ("content", "counted", "ignored"),
    [
        ("board,\nAnn,Zoe\n", [0, "Zoe"], [0]),
        ("board,,\nAnn,,Zoe\n", [0, "Zoe"], [0]),
        ("board,board,\nAnn,,Zoe\n", [0, "Zoe"], [0]),
        ("Choice 1,Choice 2,\nAnn,,Zoe\n", [0, "Zoe"], [0]),
        ("Ann,Ben,Cy,\nx,,,Zoe\n", [0, "Zoe"], [0]),
        ("board,Write-in,\n,Al,Zoe\n", ["Al", "Zoe"], ["Al"]),
    ],
)
def test_a_name_in_a_column_without_a_heading_needs_the_tellers_word(content, counted, ignored):
    with pytest.raises(LocalError, match=r"line 2: .*--unheaded answers.*--unheaded ignore"):
        read_papers([UP_TO_TWO], content)
    assert read_papers([UP_TO_TWO], content, unheaded="answers") == [[counted]]
    assert read_papers([UP_TO_TWO], content, unheaded="ignore") == [[ignored]]
    assert read_papers([UP_TO_TWO], content.replace("Zoe", "+ Zoe")) == [[counted]]


def test_a_name_among_listed_ones_without_a_heading_needs_a_plus_or_the_option():
    content = "board,\nAnn,Ben\nAnn,Zoe\n"
    with pytest.raises(LocalError, match=r"line 3: .*put \+ before .*--unheaded answers"):
        read_papers([UP_TO_TWO], content)
    assert read_papers([UP_TO_TWO], content, unheaded="answers") == [[[0, 1]], [[0, "Zoe"]]]


@pytest.mark.parametrize(
    ("question", "content", "answers"),
    [
        (CHAIR, "chair,\nAnn,smudged\nspoilt,torn\n", [[0], SPOILT]),
        (asking("board", seats=2), "board,\nAnn,smudged\n", [[0]]),
        (UP_TO_TWO, "board,\nAnn,-\n", [[0]]),
        (UP_TO_TWO, "Write-in,board\nTotal,Ann\nTotal,1\n", [[0, "Total"]]),
        (SPREAD, "Ann,Ben,Cy,Write-in\n1,,,Zoe = 2\n", [[1, 0, 0, ["Zoe", 2]]]),
        (OPEN, "Write-in 1,Write-in 2\nZoe,Al\n-,\n", [["Al", "Zoe"], []]),
    ],
)
def test_a_sheet_without_a_doubt_that_matters_is_read(question, content, answers):
    assert read_papers([question], content) == [[answer] for answer in answers]


@pytest.mark.parametrize(
    ("question", "content", "problem"),
    [
        (UP_TO_TWO, "board\n+ Zoe,Ann\n", "put the listed choices first"),
        (UP_TO_TWO, "board,Note\nAnn,+ Zoe\n", "column 2 has a written name, but is not read"),
        (UP_TO_TWO, "board,board\n,1\n", "numbers in several cells"),
        (OPEN, "board,\nZoe,Al\n", "--unheaded answers"),
        (UP_TO_TWO, "board,Write-in\nAnn,#NAME?\n", "took this for a formula"),
        (UP_TO_TWO, "board\n#NAME?\n", "line 2: .* took this for a formula"),
        (SPREAD, "Ann,Ben,Cy,Write-in,Total\n1,,,Zoe,2\n", "needs each name's votes"),
    ],
)
def test_a_sheet_that_would_lose_a_vote_is_refused(question, content, problem):
    with pytest.raises(LocalError, match=problem):
        read_papers([question], content)


def test_the_summary_has_the_cumulative_votes_of_each_written_name():
    content = b"board,count\n1 - - + Zoe = 3,2\n"
    papers, _ = read_sheet(poll_of([SPREAD], marks=0), content, "file")
    totals = counting.totals_of(0, SPREAD, papers)
    assert totals.votes == ((2,), (0,), (0,))
    assert totals.written == (("Zoe", 6),)


def test_totals_need_no_listed_candidate():
    poll = poll_of([asking("chair", choices=[], write_ins=True)], marks=0)
    papers = typed.expand_totals(
        poll, [], blank=0, spoilt=0, valid=0, weight=1, written=[("Zoe", 2)]
    )
    assert [(counting.answers_of(paper), paper.ballots) for paper in papers] == [([["Zoe"]], 2)]


def test_the_printed_ballot_has_a_line_for_each_seat_and_says_who_reads_it():
    poll = poll_of([BOARD], marks=0)
    page = printing.ballots(poll, Organisation("Club"), [printing.NO_WEIGHT]).decode()
    assert page.count('<tr class="written">') == 2
    assert "record shows what you write" in page
    assert "or anything else" not in page


@pytest.mark.parametrize(
    ("question", "boxes", "sentence"),
    [
        (SPREAD, len(SPREAD.choices) + 2, "with your votes for it in the box"),
        (OPEN_SPREAD, 2, "with your votes for it in the box"),
        (OPEN, 0, "Nobody was nominated"),
    ],
)
def test_printed_ballot_has_a_box_wherever_votes_can_be_given(question, boxes, sentence):
    poll = poll_of([question], marks=0)
    page = printing.ballots(poll, Organisation("Club"), [printing.NO_WEIGHT]).decode()
    assert page.count('<span class="box') == boxes
    assert sentence in page
    assert "Put a cross" not in page

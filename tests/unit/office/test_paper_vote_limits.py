"""Cumulative votes and a limit on yes votes, on paper."""

from dataclasses import replace

import pytest

from quorate_client import LocalError
from quorate_counting.answers import SPOILT, check
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import counting, printing, typed
from support.samples.paper_polls import asking, poll_of, read_sheet

BOARD = asking("board", "cumulative", seats=2, votes=4, max_per_candidate=3)
EACH = asking("each", "yes-no-abstain", seats=2, max_yes=2)


def read_papers(content):
    papers, _ = read_sheet(poll_of([BOARD], marks=0), content.encode(), "file")
    return [counting.answers_of(paper)[0] for paper in papers]


def expand(question, votes, valid):
    poll = poll_of([question], marks=0)
    return typed.expand_totals(poll, votes, blank=0, spoilt=0, valid=valid, weight=1)


@pytest.mark.parametrize(
    ("question", "text", "answer"),
    [
        (BOARD, "3 - 1", (3, 0, 1)),
        (BOARD, "XX 0 x", (2, 0, 1)),
        (BOARD, "0 - 0", ()),
        (BOARD, "-", ()),
        (BOARD, "/", SPOILT),
        (EACH, "3 3 1", (2, 2, 0)),
    ],
)
def test_typed_votes_within_the_limits_become_the_answer(question, text, answer):
    assert typed.read_answer(question, text) == answer


@pytest.mark.parametrize(
    ("question", "text", "problem"),
    [
        (BOARD, "2 2 1", "more votes than the limit of 4; .* / for spoilt"),
        (BOARD, "300 - -", "more votes than the limit of 4"),
        (BOARD, "4 - -", "a candidate has more votes than the limit of 3; .* / for spoilt"),
        (BOARD, "1.5 1 -", "a box has a number of votes"),
        (BOARD, "1 -1 1", "a box has a number of votes"),
        (BOARD, "1 3", "type 3 entries"),
        (asking("q", "cumulative", blank=False), "0 0 0", "cannot be left blank"),
        (asking("q", "cumulative", votes=3, max=2), "1 1 1", "1 to 2 choices"),
        (EACH, "y y y", "more yes votes than the limit of 2; .* / for spoilt"),
    ],
)
def test_a_typed_paper_beyond_a_limit_is_refused(question, text, problem):
    with pytest.raises(LocalError, match=problem):
        typed.read_answer(question, text)


def test_after_a_withdrawal_the_limit_is_that_of_the_printed_paper():
    question = asking("q", "cumulative", votes=4, min=3)
    assert typed.read_answer(question, "2 - 1", withdrawn=[1]) == (2, 1, 1)
    with pytest.raises(LocalError, match="more votes than the limit of 3"):
        typed.read_answer(question, "2 - 2", withdrawn=[1])


@pytest.mark.parametrize(
    "content",
    [
        "Ann,Ben,Cy\n2,,1\n0,0,0\nspoilt,,\n",
        "No;Ann;Ben;Cy;Total\n1;xx;;1,0;3\n2;;;;0\n3;/;;;5\n",
        "board\nxx - 1\n-\n/\n",
        "board\nAnn; Cy; Ann\nblank\nspoilt\n",
        "Vote 1,Vote 2,Vote 3\nAnn,Ann,Cy\n-,,\nspoilt,,\n",
        "board,,\nAnn,Ann,Cy\n-,,\nspoilt,,\n",
    ],
)
def test_a_tellers_sheet_has_cumulative_votes_in_any_shape(content):
    assert read_papers(content) == [[2, 0, 1], [], SPOILT]


@pytest.mark.parametrize("content", ["Ann,Ben,Cy\n2,2,1\n", "board\nAnn;Ann;Ben;Ben;Cy\n"])
def test_an_overspent_row_of_a_tellers_sheet_is_refused_with_its_line(content):
    with pytest.raises(LocalError, match="line 2: board: this paper has more votes"):
        read_papers(content)


@pytest.mark.parametrize(("votes", "valid"), [([9, 2, 1], 3), ([0, 1, 2], 3), ([7, 7, 5], 5)])
def test_cumulative_totals_become_valid_papers_with_those_totals(votes, valid):
    papers = expand(BOARD, votes, valid)
    assert not any(check(BOARD, counting.answers_of(paper)[0]) for paper in papers)
    assert counting.totals_of(0, BOARD, papers).votes == tuple((total,) for total in votes)
    assert sum(paper.ballots for paper in papers) == valid


@pytest.mark.parametrize(("votes", "valid"), [([10, 0, 0], 3), ([5, 4, 4], 3), ([1, 1, 0], 3)])
def test_cumulative_totals_that_valid_papers_cannot_have_are_refused(votes, valid):
    with pytest.raises(LocalError, match="cannot have these totals"):
        expand(BOARD, votes, valid)


@pytest.mark.parametrize("question", [EACH, asking("q", "cumulative", votes=3, max=2)])
def test_totals_are_refused_where_they_hide_what_the_rules_ask(question):
    with pytest.raises(LocalError, match="enter the papers one by one"):
        expand(question, [1, 1, 1], valid=1)


def test_the_printed_ballot_states_the_limits():
    poll = poll_of([BOARD, EACH], marks=0)
    page = printing.ballots(poll, Organisation("Club"), [printing.NO_WEIGHT]).decode()
    assert "You have 4 votes" in page
    assert "Give each candidate at most 3." in page
    assert "You may vote yes at most 2 times." in page
    assert page.count("If you exceed a limit, your answer is spoilt.") == 2
    assert "points" not in page


def test_a_weighted_cumulative_ballot_says_that_the_weight_is_applied():
    poll = poll_of([BOARD], marks=0)
    poll = replace(poll, definition=replace(poll.definition, weighted=True))
    assert b"Each ballot counts with its" in printing.ballots(poll, Organisation("Club"), [12])

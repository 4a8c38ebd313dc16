"""The ballot form with cumulative votes, and with a limit on yes votes."""

import re

import pytest

from quorate_counting import Question
from quorate_counting.answers import check
from quorate_counting.definition import Definition
from quorate_counting.paper import complete
from quorate_web.server.ballot_form import instructions, lay_out, read_ballot, summarize_answer
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings

RENDERER = Renderer(Settings.model_construct())
ENGLISH = RENDERER.localizers["en"]


def ask(method="cumulative", **fields):
    choices = ["Ann", "Ben", "Cyn", "Dan"]
    usual = {"id": "q", "text": "Who?", "method": method, "choices": choices, "seats": 3}
    return Question.from_json(usual | fields)


def form(*values):
    return {f"q0.{choice}": [value] for choice, value in enumerate(values)}


def render(question, filled):
    papers = lay_out(Definition("Board", (question,), ("members",), 1), "seed")
    return RENDERER.environment("en").get_template("question.html").module.fieldsets(papers, filled)


@pytest.mark.parametrize(
    ("values", "answer"),
    [
        (("2", "", "1", "0"), (2, 0, 1, 0)),
        (("", " 1 "), (0, 1, 0, 0)),
        (("0", "0", "", "0"), ()),
        ((), ()),
    ],
)
def test_empty_field_is_no_vote_and_no_votes_are_a_blank_answer(values, answer):
    assert read_ballot([ask()], form(*values)) == ((answer,), [])


@pytest.mark.parametrize(
    ("question", "values", "message"),
    [
        (ask(), ("2", "2"), "You gave 4 votes. Give at most 3."),
        (ask(), ("-1", "3"), "Enter a whole number from 0 to 3."),
        (ask(max_per_candidate=2), ("3",), "Enter a whole number from 0 to 2."),
        (ask(min=2), ("3", "0"), "You chose 1. Choose 2 to 4."),
        (ask(blank=False), ("0",), "Please answer this question; it can't be left blank."),
        (
            ask("yes-no-abstain", max_yes=2),
            ("2", "2", "0", "2"),
            "You voted yes 3 times. Vote yes for at most 2 of them.",
        ),
    ],
)
def test_answer_beyond_a_limit_is_refused_with_what_to_do(question, values, message):
    _, [error] = read_ballot([question], form(*values))
    assert ENGLISH.render(error.message) == message


def test_no_votes_and_abstentions_do_not_use_up_yes_votes():
    question = ask("yes-no-abstain", max_yes=1)
    assert read_ballot([question], form("2", "1", "0", "1")) == (((2, 1, 0, 1),), [])


def test_form_keeps_back_the_votes_that_fill_up_a_minimum_after_withdrawals():
    question = ask(min=2)
    withdrawn = [1, 2, 3]
    [answer], errors = read_ballot([question], form("2"), {"q": withdrawn})
    assert not errors
    assert check(question, complete(question, answer, withdrawn)) == ""
    _, [error] = read_ballot([question], form("3"), {"q": withdrawn})
    assert ENGLISH.render(error.message) == "You gave 3 votes. Give at most 2."


@pytest.mark.parametrize(
    ("question", "sentence"),
    [
        (ask(), "You have 3 votes, and need not use them all."),
        (ask(votes=1), "You have one vote."),
        (ask(votes=6, max_per_candidate=2), "Give each candidate at most 2."),
        (ask(max=2), "Vote for 1 to 2 of them."),
        (ask("yes-no-abstain", max_yes=3), "Vote yes for at most 3 of them."),
    ],
)
def test_instructions_state_the_limits(question, sentence):
    assert sentence in map(ENGLISH.render, instructions(question))


def test_review_lists_the_candidates_with_votes_and_counts_the_unused_ones():
    summary = summarize_answer(ask(votes=5), (1, 0, 2, 0), withdrawn=[1])
    assert summary.lines == [(("Cyn",), "2"), (("Ann",), "1")]
    assert (summary.left, summary.unused_votes, summary.withdrawn) == (0, 2, [])


def test_refused_votes_are_shown_again_as_typed():
    page = render(ask(), form("2", "", "7"))
    assert 'data-budget="3"' in page
    assert re.findall(r'placeholder="0" value="(\d*)"', page) == ["2", "", "7", ""]


def test_yes_votes_are_counted_down_only_if_they_can_run_out():
    assert 'data-budget="3"' in render(ask("yes-no-abstain", max_yes=3), {})
    assert "data-budget" not in render(ask("yes-no-abstain", max_yes=4), {})

"""The ballot form with fields for written names."""

import pytest

from quorate_counting import Question
from quorate_counting.definition import Definition
from quorate_web.server.ballot_form import (
    carried,
    instructions,
    lay_out,
    read_ballot,
    summarize_answer,
)
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings

RENDERER = Renderer(Settings.model_construct())
ENGLISH = RENDERER.localizers["en"]
CONFLICT = "You chose an answer and also wrote a name. Choose “Somebody else”, or delete the name."


def ask(**fields):
    usual = {"id": "q", "text": "Who?", "method": "plurality", "choices": ["Ann", "Ben"]}
    return Question.from_json(usual | {"write_ins": True} | fields)


@pytest.mark.parametrize(
    ("seats", "ticked", "typed", "answer"),
    [
        (1, ["w"], [" Zoe \t Park\u202e"], ("Zoe Park",)),
        (1, [], ["Zoe"], ("Zoe",)),
        (1, ["1"], [" "], (1,)),
        (1, [""], [""], ()),
        (3, ["1"], ["Zoe", "", "Yan"], (1, "Yan", "Zoe")),
        (2, [], ["Zoe", "Zoe "], ("Zoe",)),
    ],
)
def test_typed_names_are_tidied_and_follow_the_listed_choices(seats, ticked, typed, answer):
    filled = carried({"q0": ticked, "q0.w": typed})
    assert read_ballot([ask(seats=seats)], filled) == ((answer,), [])


@pytest.mark.parametrize(
    ("seats", "ticked", "typed", "message"),
    [
        (1, ["0"], ["Zoe"], CONFLICT),
        (1, [""], ["Zoe"], CONFLICT),
        (1, ["w"], [""], "Write the person's name, or choose another answer."),
        (1, ["w"], ["ß" * 51], "A name is too long. Shorten it."),
        (2, ["0", "1"], ["Zoe"], "You chose 3. Choose 1 to 2."),
    ],
)
def test_unclear_or_excessive_write_in_is_refused(seats, ticked, typed, message):
    _, [error] = read_ballot([ask(seats=seats)], {"q0": ticked, "q0.w": typed})
    assert ENGLISH.render(error.message) == message


def test_instructions_do_not_call_seats_empty_that_write_ins_can_fill():
    sentences = list(map(ENGLISH.render, instructions(ask(seats=3))))
    assert sentences == ["Choose up to 3.", "A name that you write counts as one choice."]


def test_review_points_out_a_written_name_that_is_listed_or_withdrawn():
    summary = summarize_answer(ask(seats=3), ("BEN", "Zoe", "ann"), withdrawn=[1])
    assert summary.written == (("BEN", 1, 1), ("Zoe", None, 1), ("ann", 0, 1))
    assert summary.withdrawn == ["Ben"]


def test_typed_names_are_shown_again_as_text_with_the_notice():
    papers = lay_out(Definition("Board", (ask(seats=2),), ("members",), 1), "seed")
    macros = RENDERER.environment("en").get_template("question.html").module
    page = macros.fieldsets(papers, {"q0.w": ['"><b>']})
    assert page.count('name="q0.w"') == 2
    assert 'value="&#34;&gt;&lt;b&gt;"' in page
    assert "record shows what you write, together with your other answers." in page
    by_shares = macros.fieldsets([paper._replace(has_secret_shares=True) for paper in papers])
    assert "can show your share" in by_shares
    assert "record shows" not in by_shares


SPREAD = ask(method="cumulative", seats=3, max_per_candidate=2)
HALF_FILLED = "A written name needs both the name and its votes. Fill in both, or neither."


def test_written_name_gets_cumulative_votes_which_the_review_shows():
    filled = carried({"q0.1": ["1"], "q0.w": ["", " Zoe", ""], "q0.wv": ["0", "2", ""]})
    (answer,), errors = read_ballot([SPREAD], filled)
    assert (answer, errors) == ((0, 1, ("Zoe", 2)), [])
    summary = summarize_answer(SPREAD, answer)
    assert (summary.written, summary.unused_votes) == ((("Zoe", None, 2),), 0)


@pytest.mark.parametrize(
    ("names", "votes", "message"),
    [
        (["Zoe"], [""], HALF_FILLED),
        ([" "], ["1"], HALF_FILLED),
        (["Zoe", "Zoe"], ["2", "1"], "Give each candidate at most 2."),
        (["Zoe", "Yan"], ["2", "2"], "You gave 4 votes. Give at most 3."),
        (["é" * 51], ["1"], "A name is too long. Shorten it."),
    ],
)
def test_wrong_votes_for_written_names_are_refused(names, votes, message):
    _, [error] = read_ballot([SPREAD], {"q0.w": names, "q0.wv": votes})
    assert ENGLISH.render(error.message) == message

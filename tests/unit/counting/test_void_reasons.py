"""A review of write-ins keeps the word for spoilt papers, and says why votes are void."""

from dataclasses import replace

import pytest

from quorate_counting import Context, Question, count, pack
from quorate_counting.answers import SPOILT_PACKED
from quorate_counting.publishing.publication import PaperCount
from quorate_counting.publishing.sections import sections
from quorate_counting.write_ins import CountInput, count_excess, list_spellings, recount
from support.samples.results import published

BOARD = {"id": "q0", "text": "Board", "choices": ["Ann", "Ben"], "seats": 2, "write_ins": True}
ACCEPTED = {"anne": "Ann"}


def before_and_after(fields, votes_by_answer):
    """Return a publication with one spoilt paper, the same after a review, and the excess."""
    question = Question.from_json(BOARD | fields)
    profile = {pack(question, answer): votes for answer, votes in votes_by_answer.items()}
    count_input = CountInput(question, profile | {SPOILT_PACKED: 1}, b"lot", Context())
    before = replace(published((question, count(*count_input))), paper=PaperCount(ballots=1))
    recounted = recount(count_input, ACCEPTED)
    excess = count_excess(recounted, ACCEPTED, list_spellings(question, profile))
    return before, before.reviewed({"q0": recounted.canonical(question)}), excess


def verdict_of(publication):
    [section] = sections(publication, name=str)
    return str(section.verdict)


def test_spoilt_paper_is_spoilt_before_and_after_a_review():
    votes = {(0, "anne"): 2, ("Mickey",): 3, (0, 1): 9}
    before, after, _ = before_and_after({"method": "plurality"}, votes)
    assert sections(before)[0].set_aside == ["1 spoilt"]
    assert sections(after)[0].set_aside == ["1 spoilt", "3 void after the review"]


@pytest.mark.parametrize(
    ("fields", "votes", "figures", "without_figures"),
    [
        (
            {"method": "plurality"},
            {(0, "anne"): 2, ("anne",): 4, (1, "Mickey"): 1},
            "Declared invalid in the review: 1. Duplicates of a name on the same ballot: 2.",
            "They were declared invalid, or named a person twice on one ballot.",
        ),
        (
            {"method": "cumulative", "max_per_candidate": 1},
            {(1, 0, ("anne", 1)): 2, (0, 1, ("Mickey", 1)): 1},
            "Declared invalid in the review: 1. Above the limit for one candidate: 2.",
            "They were declared invalid, or exceeded the limit for one candidate.",
        ),
        (
            {"method": "plurality", "seats": 1},
            {("anne",): 9, ("Mickey",): 3},
            "Declared invalid in the review: 3.",
            "Declared invalid in the review: 3.",
        ),
    ],
)
def test_void_write_in_votes_have_their_reasons(fields, votes, figures, without_figures):
    _, after, excess = before_and_after(fields, votes)
    explained = after.with_excess({"q0": excess})
    assert f"Void write-in votes: 3. {figures}" in verdict_of(explained)
    assert f"Void write-in votes: 3. {without_figures}" in verdict_of(after)
    assert explained.recounts == after.recounts

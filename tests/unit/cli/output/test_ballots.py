"""What a voter reads about the weight of a sealed ballot."""

from dataclasses import replace
from pathlib import Path

import pytest

from quorate_cli.output.ballots import introduction
from quorate_record.formats.definition import Definition
from support import trust
from support.state.actions import FEE


@pytest.mark.parametrize(
    ("weighted", "sentence"),
    [
        ((None, True), "Your ballot counts 4 times"),
        ((False, True), "On weighted questions your ballot counts 4 times"),
        ((False, False), "Every ballot counts once."),
    ],
)
def test_introduction_says_that_weight_counts_only_for_weighted_questions(weighted, sentence):
    questions = tuple(replace(FEE, weighted=each) for each in weighted)
    definition = replace(Definition.read(trust.member("definition.json")), questions=questions)
    assert sentence in next(introduction(definition, 4, Path("board.ballot")))


@pytest.mark.parametrize("small", ["accept", "withhold"])
def test_a_voter_is_told_if_a_lone_ballot_would_be_opened(small):
    definition = replace(Definition.read(trust.member("definition.json")), small=small, min_cast=3)
    text = " ".join(introduction(definition, 3, Path("board.ballot")))
    assert ("your vote can be read from the record" in text) == (small == "accept")

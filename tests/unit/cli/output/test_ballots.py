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


def introduction_text(definition, weight):
    return " ".join(line.strip() for line in introduction(definition, weight, Path("board.ballot")))


@pytest.mark.parametrize("small", ["accept", "withhold"])
def test_voter_is_told_what_unequal_shares_give_away(small):
    definition = replace(Definition.read(trust.member("definition.json")), small=small, min_cast=3)
    told = "Votes count by shares. The totals can give your vote away, and whoever recounts may"
    assert told in introduction_text(definition, 3)
    equal = replace(definition, classes=definition.classes[:1])
    assert told not in introduction_text(equal, 1)


def test_voter_is_told_who_could_find_out_a_vote_with_a_key_holder():
    definition = Definition.read(trust.member("definition.json"))
    held = replace(definition, key_holder="officer", small="accept", min_cast=3)
    text = introduction_text(held, 3)
    assert "an officer or whoever runs the servers could find out your vote." in text
    assert "If fewer than 3 ballots are cast, none is opened" in text

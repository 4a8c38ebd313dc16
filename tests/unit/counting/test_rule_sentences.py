"""A question's rules in words, as voters read them before the vote."""

import pytest

from quorate_counting import Question
from quorate_counting.publishing.rule_wording import describe_rules, share
from quorate_counting.rules import Headcount, Threshold


def ask(method: str, **fields: object) -> Question:
    choices = {} if method == "motion" else {"choices": ["Ann", "Ben", "Cyn"]}
    return Question.from_json({"id": "q", "text": "?", "method": method, **choices, **fields})


def test_a_plain_question_has_no_rules_to_explain() -> None:
    assert describe_rules(ask("plurality")) == []


def test_a_motion_states_its_share_its_base_and_what_abstentions_do() -> None:
    motion = ask("motion", majority={"at_least": "2/3"}, quorum={"at_least": "1/3"})
    assert describe_rules(motion, entitled=Headcount(1000, 1000)) == [
        "To be adopted, the motion needs at least two thirds of yes and no votes.",
        "Abstentions do not count for or against.",
        "Quorum: at least a third of the voters must vote, that is 334 of 1000.",
        "Abstentions and blank ballots count towards the quorum.",
    ]


@pytest.mark.parametrize(
    ("question", "sentence"),
    [
        (ask("motion"), "In a tie, the motion is rejected."),
        (ask("motion", casting_vote=True), "In a tie, the chair has a casting vote."),
        (ask("motion", majority={"of": "ballots"}), "An abstention has the same effect as a no."),
        (ask("motion", weighted=False), "Each voter has one vote."),
        (
            ask("motion", quorum={"more_than": "1/2", "by": "both"}),
            "Quorum: more than half of the total weight must be cast, that is 61 of 120.",
        ),
        (
            ask("plurality", majority={"more_than": "1/2"}),
            "If nobody reaches this, the best 2 candidates go to a run-off.",
        ),
        (
            ask("meek", seats=2, none_of_the_above="RON"),
            "Each seat that “RON” wins stays vacant.",
        ),
        (ask("irv", none_of_the_above="RON"), "A candidate must be ahead of “RON” to be elected."),
        (
            ask("schulze", default_option="No change", ratios={"Ann": "3:1"}),
            "“Ann” must beat it by at least 3 to 1.",
        ),
        (
            ask("dhondt", seats=9, threshold={"at_least": "5/100"}),
            "A list needs at least 5% of the valid votes to win a seat.",
        ),
    ],
)
def test_each_rule_has_its_sentence(question: Question, sentence: str) -> None:
    assert sentence in describe_rules(question, entitled=Headcount(100, 120))


@pytest.mark.parametrize(
    ("threshold", "words"),
    [
        (Threshold(4, 6), "at least two thirds"),
        (Threshold(7, 12, more_than=True), "more than 7/12"),
        (Threshold(1, 1), "100%"),
        (Threshold(20), "at least 20"),
    ],
)
def test_a_threshold_is_worded_exactly(threshold: Threshold, words: str) -> None:
    assert share(threshold) == words

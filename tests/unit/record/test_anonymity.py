"""The people among whom a ballot hides, and the warnings if they are too few."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from quorate_record.anonymity import (
    Ballot,
    anonymity_sets,
    exposed_papers,
    is_rare_weight,
    online_warnings,
    papers_warning,
    secret_weights_warning,
)
from quorate_record.formats.definition import WeightClass
from support.trust.stages import DEFINITION_READ

TERMS = replace(
    DEFINITION_READ, classes=(WeightClass(1, 20), WeightClass(5, 4)), min_cast=3, small="withhold"
)
CARDS = SimpleNamespace(proxies=[SimpleNamespace(card=it, holder=500) for it in (501, 502)])
"""The first voter of weight 5 casts the next two ballots too."""


def ballots(weight, online, papers=0):
    return [Ballot(100 * weight + at, weight, at >= online) for at in range(online + papers)]


def warned(cast, entitled=None, *, may_follow=False):
    found = online_warnings(TERMS, anonymity_sets(cast, entitled), papers_may_follow=may_follow)
    return [(each.code, each.params["weights"]) for each in found]


def test_papers_of_one_weight_expose_its_online_voter_however_many_others_vote():
    assert warned(ballots(1, 12) + ballots(5, 1, 2)) == [("paper-few-online-of", "5")]
    assert warned(ballots(1, 4, 1) + ballots(5, 1, 2)) == [("paper-few-online-of", "1, 5")]


def test_nobody_is_exposed_without_papers_or_in_a_withheld_weight():
    assert warned(ballots(1, 5, 3) + ballots(5, 3)) == []
    assert warned(ballots(1, 12) + ballots(5, 1, 1)) == []


def test_expected_papers_warn_only_for_a_weight_with_voters_who_have_not_voted():
    assert warned(ballots(1, 12) + ballots(5, 3), may_follow=True) == [("paper-few-online-of", "5")]
    assert warned(ballots(1, 12) + ballots(5, 4), may_follow=True) == []


def test_a_holder_of_proxies_counts_once():
    assert warned(ballots(1, 12) + ballots(5, 4), CARDS) == [("proxies-few-people-of", "5")]
    papers = ballots(1, 0, 3) + ballots(5, 0, 4)
    assert exposed_papers(anonymity_sets(papers)) == []
    assert exposed_papers(anonymity_sets(papers, CARDS)) == [5]


@pytest.mark.parametrize(
    ("people", "min_class", "code"),
    [
        ({1: 3, 5: 3}, 3, None),
        ({5: 2}, 1, None),
        ({1: 9, 5: 2}, 1, "secrecy-rare-weights"),
        ({1: 9, 5: 2}, 3, "secrecy-refused"),
        ({1: 30, 5: 19}, 20, "secrecy-refused"),
        ({2: 1, 3: 1, 5: 1}, 1, "secrecy-none"),
        ({2: 1, 3: 1, 5: 1}, 3, "secrecy-refused-for-all"),
    ],
)
def test_rare_weights_get_one_warning_that_offers_a_vote_by_heads(people, min_class, code):
    warning = secret_weights_warning(people, "", min_class)
    assert (warning and warning.code) == code
    assert warning is None or "vote by heads" in warning


def test_warnings_name_no_weight_if_all_voters_have_the_same():
    definition = replace(TERMS, classes=(WeightClass(5, 20),))
    for cast, entitled, code in (
        (ballots(5, 1, 2), None, "paper-few-online"),
        (ballots(5, 4), CARDS, "proxies-few-people"),
    ):
        sets = anonymity_sets(cast, entitled)
        (warning,) = online_warnings(definition, sets, papers_may_follow=False)
        assert warning.code == code


def test_few_papers_get_a_stronger_warning_if_one_is_spoilt():
    assert papers_warning([5], None).code == "paper-few-papers"
    warning = papers_warning([5], "", spoilt=True)
    assert warning.code == "paper-spoilt-identifies"
    assert "voted on paper with the weight 5, and a spoilt answer" in warning


def test_a_weight_is_rare_among_two_voters_or_a_small_minority():
    rare = [(1, 1), (1, 12), (2, 3), (9, 500)]
    common = [(2, 2), (3, 3), (7, 12), (10, 500)]
    assert all(is_rare_weight(holders, voters) for holders, voters in rare)
    assert not any(is_rare_weight(holders, voters) for holders, voters in common)

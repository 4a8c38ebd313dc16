"""The checker notices a sealed result or a review that the acknowledged ballots contradict."""

from dataclasses import replace
from functools import cache

import pytest

from chaos.sealed.results import Ballot, compare_results, count_kinds
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from support.sealed.insiders import forge
from support.sealed.memory_cluster import VOTERS
from support.sealed.written_in import NEWER, NEWER_VOTES, reviews

MEANT = {"Zoe Park": "Zoe Park", "ben": "Ben", "Yan": "Yan", "yan": "Yan", "Wu": "Wu"}
REVIEW = {
    "board": {"Zoe Park": "Zoe Park", "ben": "Ben"},
    "treasurer": {"Yan": "Yan", "yan": "Yan"},
    "auditors": {"Wu": "Wu"},
    "clerk": {},
}


@cache
def confirmed_record():
    report, record = audit(archive.read(forge({"publish": reviews(REVIEW)}, **NEWER)))
    assert report.findings == []
    return record


def broken_rules(record, votes=NEWER_VOTES, meant=MEANT):
    ballots = [Ballot(VOTERS.get(name, 1), answers) for name, answers in votes.items()]
    return {rule for rule, _ in compare_results(record, ballots, meant)}


def test_honest_result_breaks_no_rule_and_has_every_kind_of_vote():
    assert broken_rules(confirmed_record()) == set()
    assert set(+count_kinds(confirmed_record())) == {"cumulative_votes", "written_votes", "reviews"}


@pytest.mark.parametrize("board", [[1, 0, 0, 0], [0, 0, 0, 0, ["Mickey", 1]]])
def test_acknowledged_vote_that_the_result_lacks_is_found(board):
    votes = NEWER_VOTES | {"ada": (board, [], [], [])}
    assert "sealed-result-differs" in broken_rules(confirmed_record(), votes)


def test_review_that_the_officer_did_not_mean_is_found():
    assert broken_rules(confirmed_record(), meant=MEANT | {"Xi": "Xi"}) == {"review-differs"}


def test_missing_review_is_found():
    assert broken_rules(replace(confirmed_record(), actions=())) == {"review-differs"}


def test_confirmation_within_the_time_for_complaints_is_found():
    record = confirmed_record()
    definition = replace(record.definition, complaints_s=10**9)
    object.__setattr__(definition, "e", record.definition.e)  # the log's rows name this hash
    assert broken_rules(replace(record, definition=definition)) == {"confirmed-too-soon"}

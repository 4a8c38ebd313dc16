"""Withheld ballots never decide."""

import json
import random
import re
from collections import Counter
from dataclasses import replace

import pytest

from quorate_cli.output.results import result_lines
from quorate_counting import Context, Headcount, Question, Result, count
from quorate_counting.decision import awaits_casting_vote, runoff_candidates
from quorate_counting.doubts import Doubts
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_office.publishing import write_certificate
from support.samples.doubts import could_change, with_withheld
from support.samples.results import EXAMPLES, as_sentence, counted, published
from support.samples.withheld import WithheldCase


def outcome(question, result):
    return result.decision, set(result.elected), runoff_candidates(question, result)


@pytest.mark.long
def test_the_verdict_on_withheld_ballots_agrees_with_trying_every_ballot():
    rng, seen = random.Random(1), Counter()  # noqa: S311 - repeatable cases
    for _ in range(2000):
        case = WithheldCase(rng)
        question, result = case.question, case.result
        shown = outcome(question, result)
        changes = any(outcome(question, each) != shown for each in case.completions())
        is_careful = result.decision == "vacant" or any(tie.by == "all" for tie in result.ties)
        if changes or not is_careful:
            assert could_change(question, result, sum(case.weights)) == changes, vars(case)
            seen[changes] += 1
    assert min(seen[True], seen[False]) > 300


@pytest.mark.parametrize(
    ("rules", "totals", "withheld"),
    [
        ({}, (3, 3, 3, 0), [(0,), (2,)]),
        ({"seats": 2, "max": 2, "none_of_the_above": "B"}, (3, 7, 0, 0), [(2, 3)]),
    ],
)
def test_votes_spread_over_several_candidates_can_change_a_runoff(rules, totals, withheld):
    asked = {"id": "q", "text": "Who?", "method": "plurality", "choices": list("ABCD"), "max": 1}
    question = Question.from_json(asked | {"min": 1, "majority": {"more_than": "2/3"}} | rules)
    opened = +Counter({bytes([choice]): votes for choice, votes in enumerate(totals)})
    profiles = (opened, opened + Counter(map(bytes, withheld)))
    shown, true = (count(question, each, b"", Context()) for each in profiles)
    assert shown.runoff != true.runoff
    assert could_change(question, shown, len(withheld))


@pytest.mark.parametrize("example", sorted(EXAMPLES.keys() - {"no quorum"}))
def test_every_form_says_no_decision_and_the_signed_result_is_unchanged(example):
    signed = published(EXAMPLES[example])
    shown = signed.doubting(Doubts(withheld=Headcount(9000, 9000)))
    files = (write(shown).decode() for write in (write_csv, write_page, write_certificate))
    texts = (*files, "\n".join(result_lines(shown)))
    for text, votes in zip(texts, ("9000", "9,000", "9,000", "9000"), strict=True):
        assert "No decision: withheld ballots could change the outcome." in as_sentence(text)
        assert f"Votes withheld: {votes}." in text
        assert not re.search(r'[>"]elected[<"]|Elected', text)
    assert not runoff_candidates(*shown.counted[0])
    assert not awaits_casting_vote(*shown.counted[0])
    before, after = (json.loads(write_json(each)) for each in (signed, shown))
    assert (after["result"], after["digest"]) == (before["result"], before["digest"])
    [said] = after["outcomes"]
    assert "they stay unopened" in said["sentence"]
    assert b"sealed" not in write_page(shown) + write_certificate(shown)
    assert (after["undecided"], said["decision"], said["elected"]) == (["q0"], "undecided", [])


def test_other_methods_are_always_undecided_and_a_missed_quorum_stands():
    assert could_change(*counted("irv", {"0": 90}), 1)
    assert not could_change(*EXAMPLES["no quorum"], 90)


def test_withheld_votes_are_not_void_and_count_in_the_questions_measure():
    motions = (counted("motion", {"0": 5, "1": 1}, weighted=each) for each in (False, True))
    pairs = ((each, replace(result, void=7 if each.weighted else 3)) for each, result in motions)
    results = published(*pairs).doubting(Doubts(withheld=Headcount(2, 6))).results
    found = [(each.decision, each.void, each.withheld) for each in results]
    assert found == [("adopted", 1, 2), ("undecided", 1, 6)]


def test_an_earlier_casting_vote_stays_in_the_json_and_decides_nothing():
    signed = published(EXAMPLES["tied"], casting_votes={"q0": True})
    after = json.loads(write_json(signed.doubting(Doubts(withheld=Headcount(1, 1)))))
    assert after["result"] == json.loads(write_json(signed))["result"]
    assert after["undecided"] == ["q0"]


def test_a_written_result_with_the_decision_undecided_is_refused():
    question, result = EXAMPLES["tied"]
    with pytest.raises(ValueError, match="no result"):
        Result.from_json(question, with_withheld(question, result, 1).as_json(question))

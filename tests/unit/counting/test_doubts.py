"""Marks for paper without a ballot: only uncounted ones can take a decision away."""

import json
import random
import re
from collections import Counter
from dataclasses import replace

import pytest

from quorate_cli.output.results import result_lines
from quorate_counting import Headcount, Question, count, pack
from quorate_counting.decision import awaits_casting_vote, runoff_candidates
from quorate_counting.doubts import Doubts, assess
from quorate_counting.publishing.corrections import describe_corrections, describe_dispute
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.publication import Corrections, PaperCount
from quorate_counting.registry import METHODS
from quorate_office.publishing import write_certificate
from support.samples.result_mail import result_mail
from support.samples.results import EXAMPLES, as_sentence, counted, published
from support.samples.uncounted import UncountedCase
from support.second_reader.doubts import Doubt
from support.second_reader.rules import People

NO_DECISION = "No decision: uncounted paper ballots could change the outcome."
NOT_EXACT = {"irv", "meek", "scottish-stv", "star", "star/2"}


def outcome(question, result):
    return result.decision, sorted(result.elected), runoff_candidates(question, result)


def with_marks(pair, marks, *, done=False):
    signed = replace(published(pair), paper=PaperCount(marks=marks))
    return signed.doubting(Doubts(papers=Headcount(marks, marks), is_paper_done=done))


def forms(publication):
    files = (write(publication).decode() for write in (write_csv, write_json, write_page))
    mail = "\n".join(result_mail(publication))
    certificate = write_certificate(publication).decode()
    return [*files, certificate, "\n".join(result_lines(publication)), mail]


@pytest.mark.long
def test_uncounted_papers_cannot_change_a_decided_question_but_most_undecided_ones():
    rng, seen = random.Random(1), Counter()  # noqa: S311 - repeatable cases
    for _ in range(1200):
        case = UncountedCase(rng)
        question, signed = case.question, outcome(case.question, case.result)
        changes = any(outcome(question, case.completion(rng)) != signed for _ in range(20))
        if case.shown.decision != "undecided":
            assert not changes, vars(case)
            seen[question.counting_method.short_name] += 1
        elif not (case.withheld or question.method in NOT_EXACT):
            seen[changes] += 1
    assert min(seen[each.short_name] for each in METHODS.values()) > 10
    assert seen[True] > 10 * seen[False]


@pytest.mark.long
def test_the_documented_rules_find_the_same_questions_undecided():
    rng = random.Random(2)  # noqa: S311 - repeatable cases
    for _ in range(3000):
        case = UncountedCase(rng)
        written = case.question.as_json(), case.result.as_json(case.question)
        doubt = Doubt(*written, People(*case.doubts.withheld), People(*case.doubts.papers))
        assert doubt.is_undecided() == (case.shown.decision == "undecided"), vars(doubt)


@pytest.mark.parametrize("method", METHODS.values(), ids=METHODS)
@pytest.mark.parametrize("seats", [1, 2])
def test_a_landslide_survives_one_uncounted_paper_under_every_method(method, seats):
    asked = {"id": "q", "text": "?", "choices": list("ABC"), "method": method.short_name}
    asked |= {"grades": ["bad", "fair", "good"]} if method.name == "majority-judgment" else {}
    asked |= {} if method.single_seat or method.is_motion else {"seats": seats}
    question = Question.from_json(asked)
    answer = {
        "ranking": [[0], [1], [2]],
        "scoring": [question.best * (each < question.seats) for each in range(3)],
        "choosing": [*range(1 if method.lists else question.seats)],
    }[question.kind]
    if method.cumulative:
        answer = [int(choice < seats) for choice in range(3)]
    result = count(question, {pack(question, answer): 20}, b"")
    few, many = (Doubts(papers=Headcount(marks, marks)) for marks in (1, 50))
    shown = assess(question, result, few, weighted=False).result
    assert outcome(question, shown) == outcome(question, result)
    assert assess(question, result, many, weighted=False).result.decision == "undecided"


@pytest.mark.parametrize("example", ["tied", "no quorum"])
def test_every_form_says_no_decision_and_the_signed_result_is_unchanged(example):
    shown = with_marks(EXAMPLES[example], 900)
    for text in forms(shown):
        assert NO_DECISION in as_sentence(text)
        assert "Paper ballots not counted by the deadline: 900." in text
        assert "papers are missing" not in text
    assert not awaits_casting_vote(*shown.counted[0])
    before, after = (json.loads(write_json(it)) for it in (published(EXAMPLES[example]), shown))
    assert (after["result"], after["digest"]) == (before["result"], before["digest"])
    assert (after["undecided"], after["paper"]["uncounted"]) == (["q0"], 900)


@pytest.mark.parametrize("done", [False, True])
def test_a_meetings_vote_states_its_late_marks_although_no_paper_was_counted(done):
    shown = with_marks(counted("motion", {"0": 4, "1": 1}), 1, done=done)
    paper = replace(shown.paper, ballots=0, marks=1, late_marks=1)
    vote = replace(shown, heading="1. Dues", paper=paper)
    for text in (write(vote).decode() for write in (write_csv, write_certificate, write_page)):
        assert "0 ballots were on paper." in text
        assert "1 voter was marked for paper after online voting had ended." in text


@pytest.mark.parametrize(
    ("marks", "done", "sentence"),
    [
        (2, False, "not counted by the deadline: 2. They could not have changed the outcome."),
        (2, True, "report as missing: 2. They could not have changed the outcome."),
        (3, True, "report as missing: 3. They could have changed the outcome, but the result"),
    ],
)
def test_missing_papers_and_too_few_uncounted_ones_only_add_a_sentence(marks, done, sentence):
    for text in forms(with_marks(counted("motion", {"0": 4, "1": 1}), marks, done=done)):
        assert re.search(r"Adopted: 4 yes, 1 no\.|<strong>Adopted</strong>|\nAdopted\n", text)
        assert sentence in text


def test_a_disputed_mark_has_its_own_wording_and_may_have_cost_the_quorum():
    question, result = EXAMPLES["no quorum"]
    short = result.quorum.heads.needed - result.quorum.heads.voted
    made = Corrections(disputed=Headcount(short, short), disputed_marks=short)
    shown = replace(with_marks((question, result), short, done=True), corrections=made)
    [said] = describe_corrections(shown)
    assert "did not ask to vote on paper" in said
    assert "somebody else" not in said
    assert "kept them from" not in said  # a mark may have come after online voting
    assert shown.results[0].decision == "no-quorum"
    effect = describe_dispute(shown, *shown.counted[0])
    assert effect == "The disputed votes could have changed the outcome."


def test_the_csv_has_the_fingerprint_under_both_names():
    notes = ("Secret ballot ABCD", "Trustees: Tess.")
    written = write_csv(replace(published(EXAMPLES["tied"]), about_sealed=notes)).decode()
    for note in ("Sealed election ABCD", *notes):
        assert written.count(f"note: {note},") == 1

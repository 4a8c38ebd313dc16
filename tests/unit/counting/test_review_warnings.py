"""A result warns where a review of write-ins may have decided it, and names the right cause."""

import json
from dataclasses import replace

import pytest

from quorate_cli.output.results import result_lines
from quorate_counting import Context, Headcount, Question, count, pack
from quorate_counting.doubts import Doubts, assess
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.sections import sections
from quorate_counting.write_ins import CountInput, recount
from quorate_office.publishing import write_certificate
from support.samples.result_mail import result_mail
from support.samples.results import published

ASKED = {"id": "q0", "text": "Who?", "choices": ["Ann"], "method": "plurality", "write_ins": True}
UNLIKE = "does not clearly resemble what the voters wrote:"
VOIDED = "Had the review counted the void write-in votes, the outcome could be different."
LOT = "can change whom the lot picks"


def input_of(votes_by_answer, context=None, **fields):
    question = Question.from_json(ASKED | fields)
    profile = {pack(question, answer): votes for answer, votes in votes_by_answer.items()}
    return CountInput(question, profile, b"lot", context or Context())


def reviewed(count_input, accepted):
    question = count_input.question
    publication = published((question, count(*count_input)))
    recounted = recount(count_input, accepted).canonical(question)
    return publication.reviewed({"q0": recounted}).doubting(Doubts())


def warnings_of(publication):
    return " ".join(sections(publication, name=str)[0].warnings)


def test_every_form_tells_of_votes_for_an_unlike_name_without_the_spelling():
    plain = reviewed(input_of({(0,): 3, ("Zoe Park",): 4}), {"Zoe Park": "Ann"})
    publication = plain.with_unlike({"q0": {"Ann": 4}})
    writers = (write_page, write_certificate, write_csv, write_json)
    forms = [write(publication).decode() for write in writers]
    forms += [" ".join(result_mail(publication, "en")), " ".join(result_lines(publication))]
    for text in forms:
        assert UNLIKE in text
        assert "Zoe" not in text
    assert warnings_of(publication).endswith(f"{UNLIKE} Ann 4.")
    entry = json.loads(write_json(publication))["write_ins"]["q0"]
    assert entry["unlike"] == [{"choice": "Ann", "count": 4}]
    assert (publication.digest, publication.recounts) == (plain.digest, plain.recounts)
    assert warnings_of(plain.with_unlike({"q0": {"Ann": 5}}, at_most=True)).endswith("at most 5.")


@pytest.mark.parametrize(
    ("fields", "votes", "could_change"),
    [
        ({}, {(0,): 3, ("Zoe",): 4}, True),
        ({}, {(0,): 3, ("Zoe",): 3}, True),
        ({}, {(0,): 3, ("Zoe",): 2}, False),
        ({"method": "cumulative", "votes": 3}, {(3,): 1, (0, ("Zoe", 2)): 2}, True),
        ({"method": "cumulative", "votes": 3}, {(3,): 2, (0, ("Zoe", 2)): 2}, False),
    ],
)
def test_result_warns_of_void_votes_that_could_change_it(fields, votes, could_change):
    publication = reviewed(input_of(votes, **fields), {})
    assert publication.results[0].elected == (0,)
    assert (VOIDED in warnings_of(publication)) is could_change
    assert "Void write-in votes: " in str(sections(publication)[0].verdict)


def test_result_says_that_a_review_can_steer_the_lot():
    tied = input_of({(0,): 2, ("Zoe",): 2})
    assert LOT in warnings_of(reviewed(tied, {"Zoe": "Zoe"}))
    assert warnings_of(reviewed(input_of({(0,): 1, ("Zoe",): 2}), {"Zoe": "Zoe"})) == ""


def test_recount_without_a_decision_leaves_invalid_ballots_out_of_void():
    count_input = input_of({(0, "Zoe"): 2}, Context(invalid=5), seats=2)
    signed = count(*count_input)
    recounted = recount(count_input, {"Zoe": "Zoe"})
    assert (signed.decision, signed.void) == ("vacant", 5)
    assert (recounted.decision, recounted.void) == ("", 0)


def short_of_quorum():
    context = Context(entitled=Headcount(20, 20))
    return input_of({(0,): 8, ("Zoe",): 1}, context, quorum={"at_least": 10})


@pytest.mark.parametrize(
    ("count_input", "papers", "cause"),
    [
        (short_of_quorum(), 1, "Uncounted paper ballots"),
        (input_of({(0,): 8, ("Zoe",): 1}), 9, "Uncounted paper ballots"),
        (input_of({(0,): 8, ("Zoe",): 9}), 1, "Write-in votes"),
    ],
)
def test_write_ins_are_the_cause_of_no_decision_only_if_they_alone_are(count_input, papers, cause):
    signed = published((count_input.question, count(*count_input)))
    publication = signed.doubting(Doubts(papers=Headcount(papers, papers)))
    [section] = sections(publication)
    assert section.headline.notes[0] == f"{cause} could change the outcome."
    assert section.verdict.headline == f"No decision: {cause.lower()} could change the outcome."
    assert publication.awaits_review


def test_dispute_has_an_unknown_effect_where_a_paper_could_bring_the_quorum():
    count_input = short_of_quorum()
    question, result = count_input.question, count(*count_input)
    uncounted = Doubts(papers=Headcount(1, 1), disputed=Headcount(1, 1), disputed_marks=1)
    missing = replace(uncounted, is_paper_done=True)
    assert assess(question, result, uncounted, weighted=False).disputes.could_change is None
    assert assess(question, result, missing, weighted=False).disputes.could_change is True


@pytest.mark.parametrize(("papers", "is_undecided"), [(3, False), (4, True)])
def test_base_of_a_loser_grows_with_the_papers(papers, is_undecided):
    # Ann has 2 yes and 5 no. With 3 more yes votes she has 5, and then needs 6 of 10.
    fields = {"id": "q0", "text": "Who?", "choices": ["Ann"], "method": "yes-no-abstain"}
    question = Question.from_json(fields)
    result = count(question, {pack(question, (2,)): 2, pack(question, (0,)): 5}, b"")
    shown, _ = assess(question, result, Doubts(papers=Headcount(papers, papers)), weighted=False)
    assert (shown.decision == "undecided") is is_undecided

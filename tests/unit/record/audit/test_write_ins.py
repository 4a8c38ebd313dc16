"""What a review of write-ins did is shown to auditors, and to the voters whose names it read."""

from functools import cache

import pytest

from quorate_counting import Context, Question, count, pack
from quorate_counting.write_ins import CountInput
from quorate_record.audit.audit import audit
from quorate_record.audit.report import Report, as_json, as_text
from quorate_record.audit.write_ins import apply_review
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.formats import archive
from quorate_record.voters.written_votes import find_written_votes
from quorate_record.write_in_review import count_review, write_review
from support.sealed import written_in
from support.sealed.insiders import forge
from support.sealed.written_in import DEE, PUBLISHED, REVIEW, WRITTEN, reviews
from support.trust.stages import DEFINITION_READ
from support.trust.versions import FOLDER

ASKED = {"id": "q", "text": "Who?", "choices": ["Ann"], "method": "plurality", "write_ins": True}
GIVEN_AWAY = REVIEW | {"chair": {"Zoe Park": "Ann", "zoe park": "Zoe Park", "Z. Park": "Z. Park"}}


@cache
def copy_of(name):
    """Return a copy of one election's record."""
    deviations, options = {
        "fair": ({"publish": reviews()}, PUBLISHED),
        "fair and final": ({"publish": reviews()}, WRITTEN),
        "given away": ({"publish": reviews(GIVEN_AWAY)}, PUBLISHED),
        "unreviewed": ({}, PUBLISHED),
        "confirmed unreviewed": ({}, WRITTEN),
    }[name]
    return forge({"announcement": DEE} | deviations, **options)


def audit_together(*names):
    return run_audit(AuditRequest(records={name: copy_of(name) for name in names}))


def test_audit_lists_each_spelling_with_its_votes_and_its_name():
    report, _ = audit(archive.read((FOLDER / "version-5-write-ins.qrecord").read_bytes()))
    chair = [entry for entry in as_json(report)["write_ins"] if entry["question"] == "chair"]
    assert [(entry["spelling"], entry["votes"], entry["counts_for"]) for entry in chair] == [
        ("Zoe Park", 4, "Zoe Park"),
        ("Z. Park", 3, "Zoe Park"),
        ('<b>"Mickey"</b>', 1, None),
        ("zoe park", 1, "Zoe Park"),
    ]
    assert not any(entry["unlike"] for entry in chair)
    assert '- chair: "Z. Park" (votes: 3): counted for Zoe Park\n' in as_text(report)
    assert '- chair: "<b>\\"Mickey\\"</b>" (votes: 1): void\n' in as_text(report)


@pytest.mark.long
def test_audit_warns_of_votes_given_away_and_of_a_split_name_and_still_passes():
    report = audit_together("given away")
    assert report.is_good
    assert "does not clearly resemble what the voters wrote: Ann 4;" in report.results[0]
    text = " ".join(as_text(report).split())
    assert '"Zoe Park" (votes: 4): counted for Ann, whose name it does not clearly resemble' in text
    assert 'the names "Zoe Park" and "Z. Park" look alike' in text


@pytest.mark.long
@pytest.mark.parametrize(
    "names",
    [
        ("fair", "given away"),
        ("given away", "fair and final"),
        ("fair", "unreviewed", "given away"),
        ("fair", "confirmed unreviewed"),
        ("confirmed unreviewed", "fair"),
    ],
)
def test_copies_with_different_reviews_are_a_finding(names):
    [finding] = audit_together(*names).findings
    assert finding.what == f"the review of write-ins differs from that in {names[0]}"
    assert not finding.parties


@pytest.mark.long
def test_copy_from_before_the_review_is_no_finding():
    assert audit_together("fair and final", "unreviewed", "fair").is_good
    report = audit_together("unreviewed", "fair")
    assert report.is_good
    assert "fair has a review of write-ins, which unreviewed does not have yet." in report.notes


@pytest.mark.long
def test_nodes_answer_for_a_review_of_no_question_but_not_for_a_wrong_count():
    empty = forge({"announcement": DEE, "publish": reviews({})}, **WRITTEN)
    miscounted = written_in.WRONG["a review invents votes"].record()
    assert audit(archive.read(empty))[0].parties == ["node n1", "node n2"]
    assert audit(archive.read(miscounted))[0].parties == []


def test_audit_accepts_a_review_that_is_too_long_for_nodes():
    question = Question.from_json(ASKED)
    spellings = [f"{number:0100}" for number in range(160)]
    profile = {pack(question, (spelling,)): 1 for spelling in spellings}
    count_input = CountInput(question, profile, b"", Context())
    review = count_review([count_input], {"q": dict.fromkeys(spellings, "Ann")})
    with pytest.raises(ValueError, match="15360 are allowed"):
        write_review(review)

    report = Report()
    [result] = apply_review(DEFINITION_READ, [count_input], [count(*count_input)], review, report)
    assert report.is_good
    assert result.counts == (160,)


@pytest.mark.parametrize(
    ("fields", "answer", "name", "ending"),
    [
        ({}, ("Zoe",), "Ann", "counts for Ann."),
        ({}, ("Zoe",), None, "was declared void, and counts for nobody."),
        ({"seats": 2}, (0, "Zoe"), "Ann", "and the excess is void."),
        ({"seats": 3, "method": "cumulative"}, (1, ("Zoe", 2)), "Ann", "counts for Ann."),
        (
            {"seats": 3, "method": "cumulative", "max_per_candidate": 2},
            (1, ("Zoe", 2)),
            "Ann",
            "and the excess is void.",
        ),
    ],
)
def test_voter_learns_whom_their_written_name_counts_for(fields, answer, name, ending):
    question = Question.from_json(ASKED | fields)
    review = {"q": {} if name is None else {"Zoe": name}}
    [reviewed] = find_written_votes(question, answer, review)
    assert str(reviewed).endswith(ending)
    assert reviewed.is_doubtful
    [waiting] = find_written_votes(question, answer, {})
    assert "counts for nobody until an officer has reviewed" in str(waiting)

"""How a result shows write-in votes, before and after their review."""

import csv
import io
import json

import pytest

from quorate_cli.output.results import result_lines
from quorate_counting import Context, Question, count, pack
from quorate_counting.doubts import Doubts
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.sections import sections
from quorate_counting.write_ins import CountInput, recount
from quorate_office.publishing import write_certificate
from support.samples.result_mail import result_mail
from support.samples.results import EXAMPLES, published

CHAIR = Question.from_json(
    {"id": "q0", "text": "Who?", "method": "plurality", "choices": ["Ann"], "write_ins": True}
)
WRITTEN = {("zoe prak",): 5, ("Z. Park",): 3, ("annn",): 1, ("Mickey",): 1}
ACCEPTED = {"zoe prak": "=Zoe <Park>", "Z. Park": "=Zoe <Park>", "annn": "Ann"}


def publish(listed_votes, accepted=None, *others, **facts):
    votes_by_answer = {(0,): listed_votes} | WRITTEN
    profile = {pack(CHAIR, answer): votes for answer, votes in votes_by_answer.items()}
    count_input = CountInput(CHAIR, profile, b"lot", Context())
    publication = published((CHAIR, count(*count_input)), *others, **facts)
    if accepted is not None:
        publication = publication.reviewed({"q0": recount(count_input, accepted).canonical(CHAIR)})
    return publication.doubting(Doubts())


def every_form(publication):
    files = [write(publication).decode() for write in (write_page, write_certificate, write_csv)]
    mail = "\n".join(result_mail(publication, "en"))
    return [*files, write_json(publication).decode(), mail, "\n".join(result_lines(publication))]


@pytest.mark.parametrize(
    ("publication", "phrases"),
    [
        (publish(3), ["not reviewed: 10.", "once an election officer has reviewed the names"]),
        (publish(30), ["not reviewed: 10.", "These votes could not have changed the outcome."]),
        (publish(3, ACCEPTED), ["counted after the review:", "Void write-in votes: 1."]),
    ],
)
def test_every_form_accounts_for_the_votes_and_has_no_spelling(publication, phrases):
    for text in every_form(publication):
        for phrase in phrases:
            assert phrase in text
        for unwanted in ("prak", "Z. Park", "annn", "Mickey", "must be repeated"):
            assert unwanted not in text


def test_unreviewed_votes_are_one_row_of_the_picture_and_the_reason_for_no_decision():
    [section] = sections(publish(3), name=str)
    assert section.headline.word == "No decision"
    assert section.headline.notes[0] == "Write-in votes could change the outcome."
    rows = [(row.name, row.figure, row.choice) for row in section.pictures[0].rows]
    assert rows == [("Ann", "3", 0), ("Write-ins (not reviewed)", "10", None)]


def test_accepted_name_wins_and_stays_text():
    publication = publish(3, ACCEPTED)
    [section] = sections(publication, name=str)
    assert section.headline.names == ["=Zoe <Park>"]
    assert "counted after the review: =Zoe <Park> 8, Ann 1." in str(section.verdict)
    assert b"<Park>" not in write_page(publication)
    table = csv.DictReader(io.StringIO(write_csv(publication).decode("utf-8-sig")))
    rows = [(row["what"], row["choice"], row["amount"]) for row in table]
    assert ("write-in votes moved", "'=Zoe <Park>", "8") in rows
    assert ("write-in votes void", "", "1") in rows


def test_json_keeps_the_signed_result_beside_the_recount_and_a_casting_vote():
    publication = publish(3, ACCEPTED, EXAMPLES["tied"], casting_votes={"q1": True})
    document = json.loads(write_json(publication))
    assert document["result"]["questions"][0]["counts"] == [3]
    assert document["outcomes"][0]["elected"] == ["=Zoe <Park>"]
    review = document["write_ins"]["q0"]
    assert (review["votes"], review["void"], review["result"]["counts"]) == (10, 1, [4, 8])
    assert json.loads(publication.content_with_recounts)["write_ins"] == {"q0": review["result"]}
    assert json.loads(write_json(publish(3)))["undecided"] == ["q0"]


def test_reviewed_result_says_that_its_hash_is_of_the_count_before_the_review():
    signed, reviewed = publish(3), publish(3, ACCEPTED)
    assert reviewed.digest == signed.digest
    assert "before the review" in list(result_lines(reviewed))[-1]
    assert "before the review" not in list(result_lines(signed))[-1]


def test_certificate_says_that_its_hash_is_of_the_count_before_the_review():
    label = b"Result hash, before the review of write-ins"

    assert label in write_certificate(publish(3, ACCEPTED))
    assert label not in write_certificate(publish(3))


@pytest.mark.parametrize("method", ["plurality", "cumulative"])
@pytest.mark.parametrize(
    ("ballots", "accepted", "word"),
    [
        (0, None, "Nobody is elected"),
        (4, None, "No decision"),
        (4, {}, "Nobody is elected"),
        (4, {"zoe": "Zoe"}, "Elected"),
    ],
)
def test_every_form_shows_a_question_without_a_candidate(method, ballots, accepted, word):
    asked = {"id": "q0", "text": "Who?", "method": method, "write_ins": True}
    question = Question.from_json(asked)
    answer = [("zoe", 1)] if method == "cumulative" else ["zoe"]
    count_input = CountInput(question, {pack(question, answer): ballots}, b"lot", Context())
    publication = published((question, count(*count_input)))
    if accepted is not None:
        recounted = recount(count_input, accepted)
        publication = publication.reviewed({"q0": recounted.canonical(question)})
    publication = publication.doubting(Doubts())

    [section] = sections(publication, name=str)
    assert section.headline.word == word
    for text in every_form(publication):
        assert ("Zoe" in text) == bool(accepted)

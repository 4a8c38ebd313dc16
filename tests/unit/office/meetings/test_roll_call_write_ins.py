"""A roll call shows the names that the officer accepted, and never what a member wrote."""

from datetime import UTC, datetime
from unittest.mock import Mock

from quorate_client import AuditLogEntry
from quorate_counting import Question
from quorate_office.meetings.minutes import NamedBallot, VoteRecord
from quorate_office.meetings.minutes_votes import roll_call_lines
from quorate_office.meetings.votes import draft_of
from quorate_office.results.accepted_names import accepted_names
from support.fakes.fake_meeting import vote

FIELDS = {"id": "q1", "text": "Who?", "method": "plurality", "choices": ["Ann"], "seats": 2}
BOARD = vote(draft=draft_of(Question.from_json(FIELDS | {"write_ins": True})))
ANSWERS = {"Ed": [0], "Fay": [0, "annn"], "Gus": ["zoe"], "Hal": ["Z. Park"], "Ida": ["Mickey"]}


def lines(accepted):
    ballots = [NamedBallot(1, name, [answer]) for name, answer in ANSWERS.items()]
    record = VoteRecord(1, BOARD, roll_call=ballots, accepted=accepted)
    text = "; ".join(
        f"{label}: {' '.join(voters)}" for label, voters in roll_call_lines(record, 0, str)
    )
    return text.replace("\u2068", "").replace("\u2069", "")


def test_roll_call_before_the_review_says_only_that_a_name_was_written():
    assert lines({}) == (
        "Ann: Ed; Ann and Write-in (not reviewed): Fay; Write-in (not reviewed): Gus Hal Ida"
    )


def test_roll_call_after_the_review_joins_the_spellings_of_one_person():
    pairs = [["Z. Park", "Zoe Park"], ["annn", "Ann"], ["zoe", "Zoe Park"]]
    fields = {"name": "agm-1", "questions": [{"accepted": pairs, "question": "q1", "result": {}}]}
    log = Mock(actions=[AuditLogEntry(datetime.now(UTC), "", "write-ins", fields, signed=True)])
    assert accepted_names(log, "agm-2") == {}
    assert lines(accepted_names(log, "agm-1")) == (
        "Ann: Ed Fay; Write-in (void): Ida; Zoe Park: Gus Hal"
    )

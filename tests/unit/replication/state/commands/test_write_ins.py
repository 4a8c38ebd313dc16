"""Write-ins in the state machine: votes with written names, and their review."""

import json

import pytest

from quorate_common.data_format import DataFormat
from quorate_counting import Question
from quorate_record.meetings import VoteDraft
from quorate_replication.state.ballot_box import VoteError, read_vote
from quorate_replication.state.commands.officers import needs_newer_format
from quorate_replication.state.outcome import Outcome
from support.state.actions import FEE, act, define, draft, result_in, vote
from support.state.meeting_state import Hall
from support.state.state_commands import Machine

from .test_decisions import counted, holding

CHAIR = Question("chair", "Who shall chair?", ("Ann",), "plurality", write_ins=True)
RECOUNT = {
    "blank": 0,
    "counts": [0, 1],
    "id": "chair",
    "write_ins": {"answers": 1, "moved": [0, 1], "names": ["Zoë"], "votes": 1},
}


def review(accepted=(("zoe", "Zoë"),)):
    entry = {"accepted": list(map(list, accepted)), "question": "chair", "result": RECOUNT}
    return act("write-ins", name="board", questions=[entry])


def test_review_follows_the_count_once_and_leaves_the_result_as_it_was():
    machine = holding(CHAIR)
    first = review()
    machine.given(vote("ann", ["zoe"]))
    assert machine.do(first) is Outcome.ELECTION_OPEN
    signed = counted(machine)

    machine.given(first)
    machine.restart()

    assert machine.batch(first, review(())) == [Outcome.ACCEPTED, Outcome.WRITE_INS_REVIEWED]
    stored = machine.state.summary_of(machine.election("board")).write_ins
    assert json.loads(stored["chair"]) == RECOUNT
    assert json.loads(result_in(machine.state)) == signed
    assert "zoe" not in json.dumps(signed)


def test_election_without_write_ins_takes_no_review():
    machine = holding(FEE)
    counted(machine)

    assert machine.do(review()) is Outcome.NOT_BY_HAND


def test_review_lists_pairs_of_a_spelling_and_a_name():
    assert holding(CHAIR).do(review([["zoe"]])) is Outcome.MALFORMED


@pytest.mark.parametrize(
    "question",
    [
        CHAIR,
        Question("q", "?", ("Ann",), "cumulative"),
        Question.from_json(
            {"id": "q", "text": "?", "choices": ["Ann"], "method": "yes-no-abstain", "max_yes": 1}
        ),
    ],
)
def test_draft_with_a_question_of_version_4_needs_format_8(question):
    action = draft(define(question)).act
    state = Machine().state

    assert needs_newer_format(state, action, DataFormat.V7)
    assert not needs_newer_format(state, action, DataFormat.V8)


@pytest.mark.parametrize(
    "question",
    [
        Question("q", "?", ("Ann",), "cumulative", write_ins=True),
        Question("q", "?", (), "plurality", write_ins=True),
    ],
)
def test_draft_with_a_question_of_version_5_needs_format_9(question):
    action = draft(define(question)).act
    state = Machine().state

    assert needs_newer_format(state, action, DataFormat.V8)
    assert not needs_newer_format(state, action, DataFormat.V9)


@pytest.mark.parametrize(("version", "is_too_new"), [(5, False), (6, True)])
def test_sealed_definition_of_version_6_needs_format_9(version, is_too_new):
    action = act("announce", election="A" * 43).act
    action.attachment = b'{"definition":{"version":%d}}' % version

    assert needs_newer_format(Machine().state, action, DataFormat.V8) == is_too_new


@pytest.mark.parametrize(
    "written", [b'[[ "Zoe"]]', b'[["Zo\\u0065"]]', b'[["Zoe\xff"]]', b'"Zoe"', b"[0]", b"[false]"]
)
def test_vote_with_a_written_name_must_be_canonical_and_its_error_has_no_name(written):
    with pytest.raises(VoteError) as refused:
        read_vote([CHAIR], written)

    assert "Zo" not in str(refused.value)


def test_only_a_paper_can_be_spoilt_beside_a_written_name():
    assert read_vote([CHAIR, FEE], b'[["Zoe"],0]', on_paper=True) == (b"\xffZoe", b"\xff\xff")
    with pytest.raises(VoteError, match="question 2"):
        read_vote([CHAIR, FEE], b'[["Zoe"],0]')


def test_meetings_vote_with_a_question_of_version_5_needs_format_9():
    question = Question("q", "?", (), "plurality", write_ins=True)
    vote_draft = VoteDraft("Chair", (question,), secret=False, excluded=())
    hall = Hall(members=3)
    action = hall.put_vote("chair", vote_draft).act

    assert needs_newer_format(hall.state, action, DataFormat.V8)
    assert not needs_newer_format(hall.state, action, DataFormat.V9)

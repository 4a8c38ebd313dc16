"""Absent members' instructions with cumulative votes, a limit on yes votes, or write-ins."""

from itertools import permutations

from quorate_counting import Question
from quorate_office.instructions.former_wordings import follow_choices
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.meetings import absence
from quorate_office.meetings.rewording import Rewording
from quorate_office.meetings.votes import draft_of
from support.fakes.fake_meeting import vote


def election(method, **fields):
    usual = {"id": "q1", "text": "Who?", "method": method, "choices": ["A", "B", "C"], "seats": 2}
    return draft_of(Question.from_json(usual | fields))


def test_instruction_names_only_the_candidates_with_votes():
    board = vote(draft=election("cumulative", votes=3))
    assert absence.describe(absence.instruct(board, [(2, 0, 1)]), board, str) == "A (2), C (1)"


def test_written_name_stays_when_a_correction_moves_the_candidates():
    board = vote(draft=election("plurality", write_ins=True))
    [answer] = follow_choices(board, [(0, "Zoe")], [[2, 1, 0]])
    assert (
        absence.describe(absence.instruct(board, [answer]), board, str) == "C and Zoe (written in)"
    )


def test_other_limits_are_a_change_of_meaning_that_no_instruction_survives():
    drafts = [
        election("plurality"),
        election("plurality", write_ins=True),
        election("score"),
        election("cumulative"),
        election("cumulative", votes=5),
        election("cumulative", votes=5, max_per_candidate=2),
        election("yes-no-abstain"),
        election("yes-no-abstain", max_yes=2),
        election("yes-no-abstain", max_yes=1),
    ]
    for old, new in permutations(drafts, 2):
        assert wording_digest(old) != wording_digest(new)
        assert Rewording(vote(draft=old), new, 1).places is None


def test_question_without_such_limits_keeps_the_digest_of_stored_instructions():
    assert wording_digest(election("yes-no-abstain")) == "fd398c3c9d9797657ff6ab4467fae2fd"

"""The signed actions that bear on a result: a withdrawal, a casting vote, a review of write-ins.

A casting vote is the chair's yes or no on a motion whose count is a tie.

Rule 1: a candidate withdraws only before the close. Ballots stay as they are, and later ones may
still name the candidate. The count skips them.
Rule 2: a casting vote follows the committed count, which it never changes. A motion has only one.
Rule 3: an unsealed motion is counted again here, to see that it is tied. That is quick, since it
has at most five distinct answers. For a sealed motion the state has only the outcome's hash, so the
proposing node checks the tie, and so does every audit.
Rule 4: a tie takes no casting vote if a sealed ballot was withheld from the count, or a paper was
not counted in time, or a restore may have lost a ballot. That ballot might have broken the tie.
Rule 5: write-ins are reviewed once, after the committed count, which never changes. The proposing
node has checked the results that the review states.

A sealed election keeps these actions only as rows of the audit log. Its history is read from those.
"""

from collections.abc import Collection, Mapping, Sequence

from quorate_common.data_format import DataFormat
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.questions import Question
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import FieldReader, from_base64
from quorate_record.action_types import (
    CastingVote,
    ReviewWriteIns,
    WithdrawCandidate,
    read_casting_vote,
    read_withdrawal,
)
from quorate_record.formats.audit_log import Action
from quorate_record.write_in_review import results_in
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.sealed_audit import history_of, log_if_allowed
from quorate_replication.state.commands.voting import is_in_time
from quorate_replication.state.election import Election, holds
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore


def withdrawn_from(state: StateStore, election: Election) -> Mapping[str, tuple[int, ...]]:
    """Return the candidates who withdrew from an election of any kind, by question id."""
    if holds(election, SealedBox):
        return history_of(state, election.box).withdrawn
    return election.box.withdrawn if holds(election, ContestBox) else {}


def withdraw_candidate(
    state: StateStore, election: Election, action: WithdrawCandidate, act: pb.Act, batch: pb.Batch
) -> Outcome:
    """Take a candidate out of the count of an unsealed election."""
    if not holds(election, ContestBox):
        return Outcome.NOT_BY_HAND
    choice = _find_candidate(state, election, action.question, action.candidate)
    if isinstance(choice, Outcome):
        return choice
    if not is_in_time(state, election, act.id, batch):
        return Outcome.ELECTION_CLOSED

    box = state.mutable(election).box
    choices = tuple(sorted((*box.withdrawn.get(action.question, ()), choice)))
    box.withdrawn = {**box.withdrawn, action.question: choices}
    return Outcome.ACCEPTED


def withdraw_sealed_candidate(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Take a candidate out of the count of a sealed election."""
    election = state.sealed(from_base64(row.payload["election"]))
    if election is not None and not election.annulled_because:
        question_id, candidate = read_withdrawal(FieldReader(row.payload))
        choice = _find_candidate(state, election, question_id, candidate)
        if isinstance(choice, Outcome):
            return choice
        if not election.accepts_at(state.clock.now_us, row.at_us):
            return Outcome.ELECTION_CLOSED
    return log_if_allowed(state, act, row)


def give_casting_vote(
    state: StateStore, election: Election, action: CastingVote, _: pb.Act, batch: pb.Batch
) -> Outcome:
    """Decide a tied motion of an unsealed election."""
    if not holds(election, ContestBox):
        return Outcome.NOT_BY_HAND
    box = election.box
    motion = _find_motion(election, action.question, box.casting_votes, counted=bool(box.result))
    if isinstance(motion, Outcome):
        return motion
    if not may_break_ties(election, batch.version):
        return Outcome.NOT_TIED
    if election.deletion is not None:  # an open tie would have prevented the deletion
        return Outcome.NOT_TIED
    if not _is_tied(state, election, motion):
        return Outcome.NOT_TIED

    state.mutable(election).box.casting_votes = {**box.casting_votes, motion.id: action.yes}
    return Outcome.ACCEPTED


def may_break_ties(election: Election, version: int) -> bool:
    """Return whether rule 4 allows casting votes in an unsealed election.

    `version` is the data format. The rule applies from format 7 on.
    """
    if election.lacking.voters:
        return False
    return version < DataFormat.V7 or not election.has_uncounted_paper


def has_open_tie(state: StateStore, election: Election[ContestBox]) -> bool:
    """Return whether a closed election has a tied motion that waits for its casting vote."""
    box = election.box
    # Searching the bytes first saves parsing most definitions when elections are listed.
    if b'"casting_vote"' not in box.definition:
        return False
    for question in box.terms.questions:
        is_undecided = question.casting_vote and question.id not in box.casting_votes
        if is_undecided and _is_tied(state, election, question):
            return True
    return False


def _is_tied(state: StateStore, election: Election[ContestBox], motion: Question) -> bool:
    box = election.box
    profiles = box.profiles_of(box.terms.questions.index(motion))
    facts = state.count_facts(election)
    result = facts.count_question(box.terms, motion, profiles, lot=b"")  # a motion draws no lot
    return awaits_casting_vote(motion, result)


def give_sealed_casting_vote(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Decide a tied motion of a sealed election, whose outcome is published."""
    election = state.sealed(from_base64(row.payload["election"]))
    if election is not None and not election.annulled_because:
        question_id, _ = read_casting_vote(FieldReader(row.payload))
        history = history_of(state, election.box)
        is_counted = bool(history.outcome)
        motion = _find_motion(election, question_id, history.casting_votes, counted=is_counted)
        if isinstance(motion, Outcome):
            return motion
    return log_if_allowed(state, act, row)


def review_write_ins(
    state: StateStore, election: Election, action: ReviewWriteIns, *_: object
) -> Outcome:
    """Store the results that follow from the review of an unsealed election's write-ins."""
    takes_write_ins = any(question.write_ins for question in election.questions)
    if not holds(election, ContestBox) or not takes_write_ins:
        return Outcome.NOT_BY_HAND
    if not election.box.result:
        return Outcome.ELECTION_OPEN
    if election.box.write_ins:
        return Outcome.WRITE_INS_REVIEWED
    if election.deletion is not None:
        return Outcome.ELECTION_DELETED
    state.mutable(election).box.write_ins = results_in(action.review)
    return Outcome.ACCEPTED


def review_sealed_write_ins(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Log the review of a sealed election's write-ins, whose outcome is published."""
    election = state.sealed(from_base64(row.payload["election"]))
    if election is None or election.annulled_because:
        return log_if_allowed(state, act, row)
    if history_of(state, election.box).write_ins:
        return Outcome.WRITE_INS_REVIEWED
    return log_if_allowed(state, act, row)


def _find_candidate(
    state: StateStore, election: Election, question_id: str, name: str
) -> int | Outcome:
    """Return the index of a candidate who has not withdrawn, or the rejection."""
    question = _find_question(election.questions, question_id)
    if question is None:
        return Outcome.QUESTION_NOT_FOUND
    choice = next((index for index in question.candidates if question.choices[index] == name), None)
    if choice is None:
        return Outcome.NOT_A_CANDIDATE
    has_withdrawn = choice in withdrawn_from(state, election).get(question_id, ())
    return Outcome.ALREADY_WITHDRAWN if has_withdrawn else choice


def _find_motion(
    election: Election, question_id: str, decided: Collection[str], *, counted: bool
) -> Question | Outcome:
    """Return a counted motion that the chair may decide if it is tied, or the rejection.

    `decided` has the ids of the motions that have had their casting vote.
    """
    question = _find_question(election.questions, question_id)
    if question is None:
        return Outcome.QUESTION_NOT_FOUND
    if not question.casting_vote:
        return Outcome.NOT_TIED
    if not counted:
        return Outcome.ELECTION_OPEN
    return Outcome.CASTING_VOTE_GIVEN if question_id in decided else question


def _find_question(questions: Sequence[Question], question_id: str) -> Question | None:
    return next((question for question in questions if question.id == question_id), None)

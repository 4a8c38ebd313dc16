"""The signed actions on paper ballots: `paper`, `paper-ballots` and `paper-done`.

Rule 1: a number has a mark or an online ballot, never both. The log's order settles a race, and
neither is ever undone.
Rule 2: the end stops only online voting. Marks and papers are taken until `paper-done` or the
deadline, and nothing is counted before. A meeting's vote without marks does not wait.
Rule 3: each paper uses up one mark of its weight.
Rule 4: the papers of an unsealed election come after online voting, and have names only in a roll
call. A sealed paper is an ordinary ballot, signed with the key of its mark.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from hashlib import sha256

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.ed25519 import KEY_BYTES
from quorate_proto.signing.encoding import FieldReader, from_base64
from quorate_record.action_types import CountPapers, FinishPaper, MarkPaper
from quorate_record.formats.audit_log import Action
from quorate_record.meetings import card_name
from quorate_record.offline_votes import MAX_MARKS, Papers, PaperStack
from quorate_replication.state.ballot_box import VoteError, read_vote
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.meetings import may_cast, time_of
from quorate_replication.state.commands.sealed import (
    has_valid_ballot,
    log_if_allowed,
    why_key_is_unfit,
)
from quorate_replication.state.election import Election, holds
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.paper import Mark, Paper
from quorate_replication.state.store import StateStore


def ballot_weight(state: StateStore, election: Election, number: int) -> int:
    """Return the weight of an entry's or a card's ballot; 1 if the election uses no weights."""
    entry = state.roll_of(election.electorate_id).voters.sealed_voter(number)
    weight = 1 if entry is None else entry.weight
    if holds(election, SealedBox):
        return election.box.terms.ballot_weight(number, weight)
    if not (holds(election, ContestBox) and election.box.terms.uses_weights):
        return 1
    return weight if (entitled := election.entitlement) is None else entitled.weight_of(number)


# ---------------------------------------------------------------------- marks


def mark(
    state: StateStore, election: Election, action: MarkPaper, _: pb.Act, batch: pb.Batch
) -> Outcome:
    """Let a number vote on paper in an unsealed election."""
    outcome = _check_mark(state, election, action.number, batch.clock_us)
    if outcome is Outcome.ACCEPTED:
        _add_mark(state, election, action.number, time_of(state, batch))
    return outcome


def mark_sealed(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Let a number vote on paper in a sealed election, with a new ballot key."""
    fields = FieldReader(row.payload)
    election = state.sealed(fields.data("election"))
    number = fields.integer("number", 1)
    if election is None or election.annulled_because:
        return log_if_allowed(state, act, row)
    if (outcome := _check_mark(state, election, number, row.at_us)) is not Outcome.ACCEPTED:
        return outcome
    key = fields.data("key", KEY_BYTES)
    if why_key_is_unfit(state, election, key):
        return Outcome.ACT_REFUSED
    if (outcome := log_if_allowed(state, act, row)) is Outcome.ACCEPTED:
        election = state.mutable(election)
        entry = state.roll_of(election.electorate_id).voters.sealed_voter(number)
        if entry is not None and entry.name in election.participation:  # a forged ballot
            del election.participation[entry.name]
            election.box.weight -= ballot_weight(state, election, number)
        _add_mark(state, election, number, row.at_us, key)
    return outcome


def _check_mark(state: StateStore, election: Election, number: int, reading_us: int) -> Outcome:
    if election.paper is None:
        return Outcome.NO_PAPER
    if not election.takes_paper_at(reading_us):
        return Outcome.ELECTION_CLOSED
    has_opened = election.has_opened(min(state.clock.now_us, reading_us))
    is_early = election.box.opens_us and not has_opened
    if is_early or (holds(election, SealedBox) and not election.box.is_announced):
        return Outcome.ELECTION_NOT_OPEN
    if number in election.paper.marks:
        return Outcome.ALREADY_MARKED
    outcome = _check_voter(state, election, number)
    is_full = len(election.paper.marks) >= MAX_MARKS
    return Outcome.TOO_MANY_MARKS if outcome is Outcome.ACCEPTED and is_full else outcome


def _check_voter(state: StateStore, election: Election, number: int) -> Outcome:
    """Check that a number could still cast its ballot online."""
    if not election.box.is_sealed and election.member_of(number) != number:
        # Its holder can cast it even if the card's entry is struck.
        has_cast = card_name(number) in election.participation
        return Outcome.HAS_CAST if has_cast else Outcome.ACCEPTED
    entry = state.roll_of(election.electorate_id).voters.voter(number)
    if entry is None or not may_cast(election, number, entry.group):
        return Outcome.NOT_ENTITLED
    has_cast = entry.name in election.participation
    if has_cast and holds(election, SealedBox):
        has_cast = has_valid_ballot(state, election, entry)
    if has_cast:
        return Outcome.HAS_CAST
    return Outcome.HAS_OWN_KEYS if entry.own_keys else Outcome.ACCEPTED


def _add_mark(
    state: StateStore, election: Election, number: int, at_us: int, key: bytes = b""
) -> None:
    late = not election.accepts_at(state.clock.now_us, at_us)
    weight = ballot_weight(state, election, number)
    if (paper := state.mutable(election).paper) is not None:
        paper.add(number, Mark(election.member_of(number), weight, at_us, late, key))


# ---------------------------------------------------------------------- papers


def count_papers(
    state: StateStore, election: Election, action: CountPapers, act: pb.Act, batch: pb.Batch
) -> Outcome:
    """Count a stack of papers in an unsealed election: all of them, or none."""
    if election.paper is None or not holds(election, ContestBox):
        return Outcome.NO_PAPER
    if not election.takes_paper_at(batch.clock_us):
        return Outcome.ELECTION_CLOSED
    if not election.awaits_paper:
        return Outcome.ELECTION_OPEN
    if sha256(act.attachment).digest() != action.stack:
        return Outcome.MALFORMED
    if action.before != election.paper.totals.ballots:
        return Outcome.PAPERS_DIFFER
    try:
        papers = PaperStack.read(act.attachment).papers
        answers = list(_read_papers(election.box, papers))
    except VoteError:
        return Outcome.VOTE_INVALID
    except ValueError:
        return Outcome.MALFORMED
    if (numbers := _marks_for(election.paper, papers)) is None:
        return Outcome.TOO_MANY_PAPERS
    _add_papers(state.mutable(election), papers, answers, numbers)
    return Outcome.ACCEPTED


def _read_papers(box: ContestBox, papers: Sequence[Papers]) -> Iterator[Sequence[bytes]]:
    """Yield the packed answers of each kind of paper. Raises VoteError."""
    for place, each in enumerate(papers, 1):
        if box.terms.roll_call and not each.member:
            raise VoteError(f"paper {place}: in a roll call, every paper names its member")
        if each.member and not box.terms.roll_call:
            raise VoteError(f"paper {place}: only in a roll call does a paper name its member")
        try:
            yield read_vote(box.terms.questions, each.vote, on_paper=True)
        except VoteError as error:
            raise VoteError(f"paper {place}: {error}") from None


def _marks_for(paper: Paper, papers: Sequence[Papers]) -> list[int] | None:
    """Return a mark's number for each paper, or None if there are too few (rule 3)."""
    is_named = bool(papers[0].member)
    free = defaultdict[tuple[int, int], list[int]](list)
    for number, each in sorted(paper.marks.items(), reverse=True):
        if not each.counted:
            free[each.weight, each.member if is_named else 0].append(number)
    used = list[int]()
    for some in papers:
        fitting = free[some.weight, some.member]
        if len(fitting) < some.ballots:
            return None
        used += (fitting.pop() for _ in range(some.ballots))
    return used


def _add_papers(
    election: Election[ContestBox],
    papers: Sequence[Papers],
    answers: Sequence[Sequence[bytes]],
    numbers: Sequence[int],
) -> None:
    for each, packed in zip(papers, answers, strict=True):
        election.box.tally(packed, each.weight, each.ballots)
        election.box.call_roll(each.member, packed)
    election.entered += len(numbers)
    if election.paper is not None:
        for number in numbers:
            election.paper.count(number)


def why_invalid(state: StateStore, action: CountPapers, attachment: bytes) -> str:
    """Return why a stack got VOTE_INVALID. The text reveals no choice."""
    election = state.elections.get(action.name)
    try:
        if holds(election, ContestBox):
            list(_read_papers(election.box, PaperStack.read(attachment).papers))
    except ValueError as error:
        return str(error)
    return ""


# ---------------------------------------------------------------------- the close


def finish(
    state: StateStore, election: Election, action: FinishPaper, _: pb.Act, batch: pb.Batch
) -> Outcome:
    """Close an unsealed election that awaits paper."""
    outcome = _check_finish(election, action.marks, action.papers, batch.clock_us)
    if outcome is Outcome.ACCEPTED and holds(election, ContestBox):
        state.close_contest(election, time_of(state, batch))
    return outcome


def finish_sealed(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Accept the action after which a sealed election that awaits paper closes."""
    election = state.sealed(from_base64(row.payload["election"]))
    fields = FieldReader(row.payload)
    if election is not None and not election.annulled_because:
        stated = fields.integer("marks"), fields.integer("papers")
        outcome = _check_finish(election, *stated, row.at_us)
        if outcome is not Outcome.ACCEPTED:
            return outcome
    return log_if_allowed(state, act, row)


def _check_finish(election: Election, marks: int, papers: int, reading_us: int) -> Outcome:
    if election.paper is None:
        return Outcome.NO_PAPER
    if not election.takes_paper_at(reading_us):
        return Outcome.ELECTION_CLOSED
    if not election.awaits_paper:
        return Outcome.ELECTION_OPEN
    totals = election.paper.totals
    is_exact = (marks, papers) == (totals.marks, totals.ballots)
    return Outcome.ACCEPTED if is_exact else Outcome.PAPERS_DIFFER

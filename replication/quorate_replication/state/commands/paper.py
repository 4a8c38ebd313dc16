"""The signed actions on paper ballots: `paper`, `paper-ballots` and `paper-done`.

An officer first marks a voter or a voting card, given by its number (`paper`). That mark lets it
vote on paper instead of online. Tellers then enter the papers in stacks (`paper-ballots`), in which
equal papers form a pile. `paper-done` closes the election. A roll call is a meeting's vote that
records how each member voted.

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
from quorate_proto.signing.ed25519 import KEY_BYTES, is_of_small_order
from quorate_proto.signing.encoding import FieldReader, from_base64
from quorate_record.action_types import CountPapers, FinishPaper, MarkPaper
from quorate_record.formats.audit_log import Action
from quorate_record.meetings import card_name
from quorate_record.offline_votes import MAX_MARKS, Papers, PaperStack
from quorate_replication.state.ballot_box import VoteError, read_vote
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.meetings import may_cast, time_of
from quorate_replication.state.commands.sealed_audit import has_valid_ballot, log_if_allowed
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
    if not holds(election, ContestBox) or not election.box.terms.uses_weights:
        return 1
    entitled = election.entitlement
    return weight if entitled is None else entitled.weight_of(number)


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
        return log_if_allowed(state, act, row)  # which rejects it

    outcome = _check_mark(state, election, number, row.at_us)
    if outcome is not Outcome.ACCEPTED:
        return outcome
    key = fields.data("key", KEY_BYTES)
    if why_key_is_unfit(state, election, key):
        return Outcome.ACT_REFUSED
    outcome = log_if_allowed(state, act, row)
    if outcome is not Outcome.ACCEPTED:
        return outcome

    election = state.mutable(election)
    entry = state.roll_of(election.electorate_id).voters.sealed_voter(number)
    if entry is not None and entry.name in election.participation:
        # This ballot is forged, because `_check_mark` would have rejected a valid one.
        del election.participation[entry.name]
        election.box.weight -= ballot_weight(state, election, number)
    _add_mark(state, election, number, row.at_us, key)
    return Outcome.ACCEPTED


def why_key_is_unfit(state: StateStore, election: Election[SealedBox], key: bytes) -> str:
    """Return why a new mark for paper cannot have this ballot key, or ""."""
    if is_of_small_order(key):
        return "anybody could sign with the mark's key"
    is_key_of_mark = election.paper is not None and key in election.paper.keys
    if is_key_of_mark or key in state.roll_of(election.electorate_id).voters.keys:
        return "the mark's key is that of an entry, or of another mark"
    return ""


def _check_mark(state: StateStore, election: Election, number: int, reading_us: int) -> Outcome:
    """Return ACCEPTED if a number can be marked now, or the rejection."""
    if election.paper is None:
        return Outcome.NO_PAPER
    if not election.takes_paper_at(reading_us):
        return Outcome.ELECTION_CLOSED
    if election.box.opens_us and not election.has_opened(min(state.clock.now_us, reading_us)):
        return Outcome.ELECTION_NOT_OPEN
    if holds(election, SealedBox) and not election.box.is_announced:
        return Outcome.ELECTION_NOT_OPEN

    if number in election.paper.marks:
        return Outcome.ALREADY_MARKED
    outcome = _check_voter(state, election, number)
    if outcome is not Outcome.ACCEPTED:
        return outcome
    return Outcome.TOO_MANY_MARKS if len(election.paper.marks) >= MAX_MARKS else Outcome.ACCEPTED


def _check_voter(state: StateStore, election: Election, number: int) -> Outcome:
    """Check that a number could still cast its ballot online."""
    if not election.box.is_sealed and election.member_of(number) != number:
        # It is a voting card, whose holder can cast its ballot even if its entry was removed.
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
    is_late = not election.accepts_at(state.clock.now_us, at_us)
    weight = ballot_weight(state, election, number)
    paper = state.mutable(election).paper
    if paper is not None:
        paper.add(number, Mark(election.member_of(number), weight, at_us, is_late, key))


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
    # A stack names how many papers were counted before it, so it cannot be entered twice.
    if action.before != election.paper.totals.ballots:
        return Outcome.PAPERS_DIFFER

    try:
        papers = PaperStack.read(act.attachment).papers
        answers = list(_read_papers(election.box, papers))
    except VoteError:
        return Outcome.VOTE_INVALID
    except ValueError:
        return Outcome.MALFORMED

    numbers = _choose_marks(election.paper, papers)
    if numbers is None:
        return Outcome.TOO_MANY_PAPERS
    _add_papers(state.mutable(election), papers, answers, numbers)
    return Outcome.ACCEPTED


def _read_papers(box: ContestBox, papers: Sequence[Papers]) -> Iterator[Sequence[bytes]]:
    """Yield the packed answers of each pile of equal papers. Raises VoteError."""
    for position, pile in enumerate(papers, 1):
        if box.terms.roll_call and not pile.member:
            raise VoteError(f"paper {position}: in a roll call, every paper names its member")
        if pile.member and not box.terms.roll_call:
            raise VoteError(f"paper {position}: only in a roll call does a paper name its member")
        try:
            yield read_vote(box.terms.questions, pile.vote, on_paper=True)
        except VoteError as error:
            raise VoteError(f"paper {position}: {error}") from None


def _choose_marks(paper: Paper, papers: Sequence[Papers]) -> list[int] | None:
    """Return the number of an unused mark for each paper, or None if there are too few (rule 3)."""
    is_roll_call = bool(papers[0].member)  # `_read_papers` has checked that all piles agree in this

    # The numbers of the unused marks, by weight and member. Outside a roll call papers name nobody,
    # so the member is 0 for all. Each list descends, so that `pop` takes the lowest number.
    unused = defaultdict[tuple[int, int], list[int]](list)
    for number, paper_mark in sorted(paper.marks.items(), reverse=True):
        if not paper_mark.counted:
            member = paper_mark.member if is_roll_call else 0
            unused[paper_mark.weight, member].append(number)

    chosen = list[int]()
    for pile in papers:
        numbers = unused[pile.weight, pile.member]
        if len(numbers) < pile.ballots:
            return None
        chosen.extend(numbers.pop() for _ in range(pile.ballots))
    return chosen


def _add_papers(
    election: Election[ContestBox],
    papers: Sequence[Papers],
    answers: Sequence[Sequence[bytes]],
    numbers: Sequence[int],
) -> None:
    """Add checked papers to a mutable election, and use up the marks with these numbers."""
    for pile, packed in zip(papers, answers, strict=True):
        election.box.tally(packed, pile.weight, pile.ballots)
        election.box.call_roll(pile.member, packed)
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
    """Accept the action that closes a sealed election that awaits paper. The caller closes it."""
    election = state.sealed(from_base64(row.payload["election"]))
    fields = FieldReader(row.payload)
    if election is not None and not election.annulled_because:
        marks = fields.integer("marks")
        papers = fields.integer("papers")
        outcome = _check_finish(election, marks, papers, row.at_us)
        if outcome is not Outcome.ACCEPTED:
            return outcome
    return log_if_allowed(state, act, row)


def _check_finish(election: Election, marks: int, papers: int, reading_us: int) -> Outcome:
    """Check that an election awaits paper, and has the totals that the officer has signed."""
    if election.paper is None:
        return Outcome.NO_PAPER
    if not election.takes_paper_at(reading_us):
        return Outcome.ELECTION_CLOSED
    if not election.awaits_paper:
        return Outcome.ELECTION_OPEN
    totals = election.paper.totals
    if marks != totals.marks or papers != totals.ballots:
        return Outcome.PAPERS_DIFFER
    return Outcome.ACCEPTED

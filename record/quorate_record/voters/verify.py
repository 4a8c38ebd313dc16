"""Individual verification: finding a voter's ballot on the board, in every list and in the count.

A `BallotFile` gives the ballot's bytes at every layer, so each can be looked up in its list. The
search runs on the whole record, locally, so no server learns which ballot is the voter's. The voter
types their number from their letter, which exposes a ballot file made with somebody else's key.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum
from textwrap import wrap
from typing import NamedTuple

from quorate_counting.naming import describe_answer
from quorate_record.audit.reader import Record
from quorate_record.audit.report import COLUMNS, Report, sanitize, verdict, wrapped
from quorate_record.evidence import Evidence, LayerEvidence, ReceiptEvidence
from quorate_record.formats import ballots
from quorate_record.formats.definition import format_fingerprint
from quorate_record.voters.ballot_file import BallotFile
from quorate_record.voters.written_votes import WrittenVote, find_written_votes
from quorate_record.write_in_review import Accepted


class CheckState(StrEnum):
    """The result of one check. FOUND passes, MISSING fails, and NOT_YET needs a later record."""

    FOUND = "found"
    NOT_YET = "not yet"
    MISSING = "missing"


class BallotCheck(NamedTuple):
    """One check of a ballot. `what` describes the thing that was looked for."""

    what: str
    state: CheckState


class Complaint(NamedTuple):
    """Evidence that a voter can submit.

    `shown_to` names those who could read the vote from it. It is empty if nobody could.
    """

    evidence: Evidence
    shown_to: str


def check_ballot(ballot: BallotFile, number: int, record: Record) -> Iterator[BallotCheck]:
    """Yield the checks of a ballot, in the order of the election. Raises ValueError.

    `number` is the voter's number, from the letter. The record must have been audited.
    """
    if ballot.definition.e != record.definition.e:
        raise ValueError("the ballot file is from another election, not from this record")
    key_state = _check_key(record, number, ballot.key)
    yield BallotCheck(f"your key is that of number {number}", key_state)

    sealed = ballot.sealed()
    if record.board is None:
        yield BallotCheck("your ballot on the board", CheckState.NOT_YET)
        return
    is_on_board = _is_on_board(record, ballot.key, sealed.cast)
    yield BallotCheck("your ballot on the board", _found_or_missing(is_on_board))
    if weight := mismatched_weight(ballot, record):
        what = f"your ballot for weight {weight}: it was sealed for {ballot.weight}, and can't open"
        yield BallotCheck(what, CheckState.MISSING)
        return
    if ballot.weight in record.withheld():
        yield BallotCheck("so few ballots had your weight that they stay sealed", CheckState.FOUND)
        return

    has_written_name = bool(_find_written(ballot, accepted={}))
    for layer in range(1, len(record.definition.trustees) + 1):
        what = _describe_layer(record, layer, ballot.weight, has_written_name=has_written_name)
        if record.has_output(layer, ballot.weight):
            is_found = record.output_has(layer, ballot.weight, [sealed.layers[layer]])
            yield BallotCheck(what, _found_or_missing(is_found))
        else:
            yield BallotCheck(what, CheckState.NOT_YET)


def _find_written(ballot: BallotFile, accepted: Accepted) -> list[WrittenVote]:
    """Return the names that a ballot writes in, with what the review has made of them."""
    vote = ballots.read_vote(ballot.definition, ballot.sealed().layers[-1])
    if isinstance(vote, str):  # it is invalid
        return []
    written = list[WrittenVote]()
    for question, answer in zip(ballot.definition.questions, vote.answers, strict=True):
        if not isinstance(answer, int):  # a spoilt answer is a number
            written += find_written_votes(question, answer, accepted)
    return written


def _is_on_board(record: Record, ballot_key: bytes, ciphertext: bytes) -> bool:
    return any(row.key == ballot_key and row.ballot == ciphertext for row in record.rows)


def _found_or_missing(is_found: bool) -> CheckState:
    return CheckState.FOUND if is_found else CheckState.MISSING


def _describe_layer(record: Record, layer: int, weight: int, *, has_written_name: bool) -> str:
    """Return the label of a layer's check, which names the trustee who decrypted it."""
    trustees = record.definition.trustees
    owner = trustees[layer - 1].name
    suffix = ""
    if layer == len(trustees):
        suffix = _AS_CAST if has_written_name else _AS_COUNTED
    opening = record.openings.get((layer, weight))
    if opening is not None and opening.by != layer and opening.by <= len(trustees):
        substitute = trustees[opening.by - 1].name
        return f"your ballot when {substitute} had opened it for {owner}{suffix}"
    return f"your ballot when {owner} had opened it{suffix}"


def mismatched_weight(ballot: BallotFile, record: Record) -> int:
    """Return the ballot's weight on the board if it was encrypted for another weight, or 0.

    In that case the voter was given a false weight. No trustee is at fault, and there is no
    evidence.
    """
    ciphertext = ballot.sealed().cast
    for row in record.rows:
        if row.key == ballot.key and row.ballot == ciphertext and row.weight != ballot.weight:
            return row.weight
    return 0


def never_accepted(ballot: BallotFile, record: Record) -> bool:
    """Return whether a ballot is off the board and has no receipt, and so was never cast."""
    if record.board is None:
        return False
    if ballot.receipt and ballot.receipt.signers(record.definition):
        return False
    ciphertext = ballot.sealed().cast
    return not any(row.ballot == ciphertext for row in record.rows)


def has_voted(record: Record, number: int) -> bool:
    """Return whether the board has a ballot with this voter number."""
    return any(row.number == number for row in record.rows)


def complaint(ballot: BallotFile, record: Record) -> Complaint | None:
    """Return the evidence that a ballot was dropped, if there is any."""
    sealed = ballot.sealed()
    trustees = record.definition.trustees
    if record.board is None or mismatched_weight(ballot, record):
        return None
    if not _is_on_board(record, ballot.key, sealed.cast):
        if ballot.receipt is None:
            return None
        return Complaint(ReceiptEvidence(ballot.receipt), shown_to="")

    for layer in range(1, len(trustees) + 1):
        if not record.has_output(layer, ballot.weight):
            return None
        if not record.output_has(layer, ballot.weight, [sealed.layers[layer]]):
            evidence = LayerEvidence(
                election=record.definition.e,
                layer=layer,
                weight=ballot.weight,
                before=sealed.layers[layer - 1],
                after=sealed.layers[layer],
                ephemeral=sealed.ephemerals[layer - 1],
            )
            # The evidence links the voter to the ballot inside this layer. The later trustees can
            # decrypt that together, and after the last layer it is the vote itself.
            later_trustees = " and ".join(trustee.name for trustee in trustees[layer:])
            return Complaint(evidence, shown_to=later_trustees or "everybody")
    return None


def _check_key(record: Record, number: int, key: bytes) -> CheckState:
    """Return whether the roll has this ballot key for the voter number."""
    person = record.people.get(number)
    if person is not None and person.ballot_key == key:
        return CheckState.FOUND
    # Before the board, the record has only the definition's roll, without later changes.
    return CheckState.MISSING if record.board is not None else CheckState.NOT_YET


_STATE_COLUMN_WIDTH = max(map(len, CheckState)) + 2
_WRONG_KEY = (
    "Is that the number on your letter? Then this file was made with another key than the one that "
    "counts for you: somebody else has made it, or your keys were replaced since."
)
_NEVER_ACCEPTED = (
    "This ballot was never accepted: it has no receipt, and it is not on the board. It does not "
    "count."
)
_OTHER_CAST = (
    "Another ballot was cast under your number. Check that one with its own file. If you cast "
    "none, tell the election officers at once."
)
_NONE_CAST = "No ballot was cast under your number."
_IF_CONFIRMED = (
    "Were you told that this very ballot was cast? Then use the file with its receipt, and tell "
    "the election officers at once."
)
_IF_MISREAD = (
    "An election officer decided this. If it is not what you meant, complain to the election "
    "officers at once."
)
_AS_COUNTED = " (your vote, as it counts)"
_AS_CAST = " (your vote, as you cast it)"
_IF_UNASKED = "If you did not ask for paper, tell the election officers at once."


def describe_mark(record: Record, number: int) -> str:
    """Return what became of a voter's paper mark, or "" if their number has none."""
    if number not in record.marks:
        return ""
    about_paper = ""
    if has_voted(record, number):
        about_paper = (
            " A paper was entered under it. Papers are shuffled, so yours cannot be traced."
        )
    elif record.board is not None:
        about_paper = (
            " No paper was entered under it. Papers go to marks at random, so yours may count."
        )
    about_mark = f"Number {number} is marked for a paper ballot, so only paper counts for it."
    return f"{about_mark}{about_paper} {_IF_UNASKED}"


@dataclass(frozen=True, slots=True)
class Verification:
    """The result of verifying a ballot.

    Attributes:
        e: the election hash.
        tracker: empty until the ballot is fully decrypted, as is `vote`.
        vote: one line for each question.
        report: the audit of the record.
        never_accepted: the ballot has no receipt, and is not on the board.
        number_voted: the board has some ballot with the voter's number.
        mark: a description of the number's paper mark, if it has one.
        written: the names that `vote` writes in, and whom they count for.
    """

    title: str
    e: bytes
    checks: tuple[BallotCheck, ...]
    tracker: str
    vote: tuple[str, ...]
    report: Report
    never_accepted: bool = False
    number_voted: bool = False
    mark: str = ""
    written: tuple[WrittenVote, ...] = ()

    @property
    def is_good(self) -> bool:
        """Whether nothing is missing so far, and nothing is wrong with the record."""
        is_missing = any(check.state == CheckState.MISSING for check in self.checks)
        return self.report.is_good and not is_missing

    def as_json(self) -> dict[str, object]:
        """Return the result as JSON values, including the vote as counted."""
        return {
            "election": format_fingerprint(self.e),
            "findings": len(self.report.findings),
            "good": self.is_good,
            "looks": [{"state": check.state.value, "what": check.what} for check in self.checks],
            "never_accepted": self.never_accepted,
            "on_paper": bool(self.mark),
            "reached": self.report.reached,
            "recounted": self.report.is_recounted,
            "title": self.title,
            "tracker": self.tracker,
            "unsigned": self.report.is_unsigned,
            "vote": list(self.vote),
            "write_ins": [written._asdict() for written in self.written],
        }

    def lines(self) -> Iterator[str]:
        """Yield the result as text, with advice if something is missing."""
        yield from self._written_lines()
        yield from wrap(sanitize(self.title), COLUMNS)
        yield f"Fingerprint: {format_fingerprint(self.e)}"
        yield f"Stage: {self.report.reached}."
        yield ""
        # A ballot that was never accepted is missing everywhere, so only its key is worth showing.
        checks = self.checks[:1] if self.never_accepted else self.checks
        for check in checks:
            yield from wrapped(
                f"{check.state:<{_STATE_COLUMN_WIDTH}}{check.what}", _STATE_COLUMN_WIDTH
            )

        if self.never_accepted:
            about_other_ballot = _OTHER_CAST if self.number_voted else _NONE_CAST
            for paragraph in (_NEVER_ACCEPTED, self.mark or about_other_ballot, _IF_CONFIRMED):
                yield ""
                yield from wrapped(paragraph)
        elif self.mark:
            yield ""
            yield from wrapped(self.mark)
        if self.vote:
            yield ""
            yield f"Your vote is in the last list under the tracker {self.tracker}:"
            for line in self.vote:
                yield from wrapped(f"  {line}", 4)
            if self.is_good and (caveat := self.report.recount_caveat):
                yield ""
                yield from wrapped(f"Your ballot was opened unchanged. {caveat}")
        key_check = self.checks[0]
        if key_check.state == CheckState.MISSING:
            yield ""
            yield from wrapped(_WRONG_KEY)
        if not self.report.is_good:
            yield ""
            yield from wrapped(f"The record itself: {verdict(self.report)}")

    def _written_lines(self) -> Iterator[str]:
        """Yield whom the written names count for. That comes first, since no check shows it."""
        for written in self.written:
            yield from wrapped(str(written))
        if any(written.is_doubtful for written in self.written):
            yield from wrapped(_IF_MISREAD)
        if self.written:
            yield ""


def verify(ballot: BallotFile, number: int, record: Record, report: Report) -> Verification:
    """Verify a ballot against a record and the `report` of auditing it for the ballot's election.

    `number` is the voter's, from the letter. Raises ValueError for a record of another election.
    """
    definition = ballot.definition
    checks = tuple(check_ballot(ballot, number, record))

    sealed = ballot.sealed()
    plaintext = sealed.layers[-1]
    vote_lines: tuple[str, ...] = ()
    if record.output_has(len(definition.trustees), ballot.weight, [plaintext]):
        vote = ballots.read_vote(definition, plaintext)
        if isinstance(vote, str):
            vote_lines = (f"invalid, and not counted: {vote}",)
        else:
            vote_lines = _describe_vote(vote, record)

    return Verification(
        title=definition.title,
        e=definition.e,
        checks=checks,
        tracker=sealed.tracker if vote_lines else "",
        vote=vote_lines,
        report=report,
        never_accepted=never_accepted(ballot, record),
        number_voted=has_voted(record, number),
        mark=describe_mark(record, number),
        written=tuple(_find_written(ballot, report.accepted)) if vote_lines else (),
    )


def check_abstention(record: Record, number: int) -> BallotCheck:
    """Check that the board has no ballot for a voter who did not vote.

    Raises ValueError for a number that is not on the roll, so that a typo does not look like
    success. Before the board, the record lacks the latecomers, so their numbers cannot be checked.
    """
    may_be_late = record.board is None and record.definition.latecomers
    if number not in record.people and not may_be_late:
        raise ValueError(f"nobody on the roll has number {number}; take yours from your letter")
    what = f"nobody has voted in the name of number {number}"
    if record.board is None:
        return BallotCheck(what, CheckState.NOT_YET)
    return BallotCheck(what, CheckState.MISSING if has_voted(record, number) else CheckState.FOUND)


def _describe_vote(vote: ballots.OpenedVote, record: Record) -> tuple[str, ...]:
    """Return the answers in the names on the ballot, a line for each question."""
    lines: list[str] = []
    for question, answer in zip(record.definition.questions, vote.answers, strict=True):
        question_text = " ".join(question.text.split())
        answer_text = "spoilt" if isinstance(answer, int) else describe_answer(question, answer)
        lines.append(f"{question_text}  {answer_text}")
    return tuple(lines)

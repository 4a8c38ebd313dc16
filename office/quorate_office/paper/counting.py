"""The tellers' count: typed papers, their summary, the confirmation, and sending.

A `Papers` is any number of equal papers, and a stack is a list of those. The outbox has what a
confirmed count is still to send to the cluster.

Rule 1. Typed papers are in the store until they are confirmed, and nowhere afterwards.
Rule 2. Confirming stores every byte that will be sent, in one transaction. Sending sends only
        those, so any desk can repeat it.
Rule 3. Every change raises the count's revision. So of two desks that change it at once, one
        starts again, and only the summary that the tellers saw is confirmed.
Rule 4. Sealed papers go to marks of their weight at random. Their seeds are never stored.
"""

import sqlite3
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from hashlib import sha256
from secrets import SystemRandom, token_bytes
from typing import NamedTuple, cast

from quorate_client import ActionOutcome, CastSealedBallotOutcome, Envelope, LocalError, Unknown
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.answers import SPOILT
from quorate_counting.paper import named_choices
from quorate_counting.questions import Question
from quorate_counting.written_names import split_answer, written_votes
from quorate_office.elections.closing import warnings_of
from quorate_office.paper import marking
from quorate_office.paper.poll import Poll, unexpected
from quorate_office.paper.typed import Given, merged
from quorate_office.refusal import Refused
from quorate_office.roll.shares.reading import as_message
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.confusables import name_key, tidy
from quorate_proto.signing.encoding import from_json
from quorate_proto.v1.office_pb2 import PaperMark
from quorate_proto.v1.sealed_pb2 import CastSealedBallotRequest
from quorate_record.anonymity import ONLINE_CODES, ballots_needed, papers_warning
from quorate_record.crypto.onion import SEED_BYTES, seal_ballot
from quorate_record.formats import signed_messages
from quorate_record.formats.definition import Definition as SealedDefinition
from quorate_record.offline_votes import SALT_BYTES, Papers, PaperStack

TELLERS = 2
MAX_TELLER_CHARS = 100
_STACK_BYTES = 12 << 10
"""A stack is sent once it has about this size, so that it fits into one action."""
_PAPER_OVERHEAD_BYTES = 80
_TEMPORARY_REFUSALS = {"LOG_FULL", "ACT_REFUSED", "ELECTION_OPEN", "ELECTION_NOT_OPEN"}
"""After these outcomes a confirmed count stays, to be sent again."""


class UnconfirmedError(Exception):
    """The tellers have not stated that they have checked the summary."""


class Entry(NamedTuple):
    """One paper, or one set of totals, as typed at a desk. `position` counts from 1."""

    id: bytes
    position: int
    papers: tuple[Papers, ...]

    @property
    def answers(self) -> list[tuple[int, list[Given]]]:
        """For each kind of paper, how many there are, and its answer to each question."""
        return [(papers.ballots, answers_of(papers)) for papers in self.papers]


class Line(NamedTuple):
    """The marks and papers of one weight. `papers` includes those that the cluster has already."""

    weight: int
    marks: int
    papers: int


class Totals(NamedTuple):
    """The papers' answers to one question, without weights.

    `votes` has for each choice one number: its crosses, first places, points or cumulative votes.
    With grades, it has a number for each grade. `written` has each spelling of a written name with
    its number of papers, or of cumulative votes.
    """

    question: Question
    votes: tuple[tuple[int, ...], ...]
    blank: int
    spoilt: int
    written: tuple[tuple[str, int], ...] = ()


@dataclass(frozen=True, slots=True)
class Summary:
    """Everything that confirming would make final.

    Attributes:
        stack: the papers that it would send.
        entries: the same as they were typed at a desk, the latest first.
        lines: the marks and papers of each weight.
        totals: the papers' answers to each question.
        warnings: what the tellers should know about secrecy and the count.
        seen: the count's revision and a digest of the marks. It changes with any paper or mark.
        needs_comparison: marks may be lost, because the cluster was restored or recovered.
        is_confirmed: only `send` is left to do.
        tellers: the tellers of this count, or else of the meeting's last one.
    """

    stack: tuple[Papers, ...]
    entries: tuple[Entry, ...]
    lines: tuple[Line, ...]
    totals: tuple[Totals, ...]
    warnings: tuple[Message, ...]
    seen: str
    needs_comparison: bool
    is_confirmed: bool
    tellers: tuple[str, ...]

    @property
    def marks(self) -> int:
        """The number of marks."""
        return sum(line.marks for line in self.lines)

    @property
    def papers(self) -> int:
        """The number of papers."""
        return sum(line.papers for line in self.lines)

    @property
    def missing(self) -> int:
        """The number of marks without a paper."""
        return self.marks - self.papers


@dataclass(frozen=True, slots=True, kw_only=True)
class Confirmation:
    """The tellers' statement about a summary that they were shown earlier.

    Attributes:
        seen: that summary's `seen`.
        is_sure: they have checked its numbers.
        tellers: their names.
        accepts_missing: they accept that some marks have no paper.
        has_compared: after a restore, they have compared the marks with the return slips.
    """

    seen: str
    is_sure: bool
    tellers: Sequence[str]
    accepts_missing: bool
    has_compared: bool


class Finished(NamedTuple):
    """The final numbers. Unless `is_new`, they were final before."""

    marks: int
    papers: int
    is_new: bool = True


class _StoredCount(NamedTuple):
    """A poll's row in `paper_counts`. `marks` and `papers` are set by the confirmation."""

    cluster: str = ""
    revision: int = 0
    tellers: str = ""
    marks: int | None = None
    papers: int = 0

    @property
    def is_confirmed(self) -> bool:
        return self.marks is not None


class _Response(NamedTuple):
    """The name of the cluster's outcome, and its reason if it is a refusal."""

    outcome: str = ""
    reason: str = ""


# ------------------------------------------------------------------ entering


def add(poll: Poll, entry_id: bytes, papers: Sequence[Papers]) -> None:
    """Store typed papers, once for each id. Raises Refused if they are more than the marks."""

    def insert(database: sqlite3.Connection) -> None:
        entries = _read_entries(poll)
        if any(entry.id == entry_id for entry in entries):
            return
        _check_against_marks(poll, [*_papers_of(entries), *papers])
        position = max((entry.position for entry in entries), default=0) + 1
        row = (poll.subject, entry_id, position, _salted_stack(papers).written)
        database.execute("INSERT INTO paper_entries VALUES (?, ?, ?, ?)", row)

    _change(poll, insert)


def remove(poll: Poll, entry_id: bytes) -> None:
    """Delete a typed paper, or a set of totals."""
    sql = "DELETE FROM paper_entries WHERE subject = ? AND id = ?"
    _change(poll, lambda database: database.execute(sql, (poll.subject, entry_id)))


def remove_if_present(poll: Poll, entry_hex: str) -> None:
    """Delete the entry with this id in hex. Without one, the count's revision stays."""
    for entry in summarize(poll).entries:
        if entry.id.hex() == entry_hex:
            remove(poll, entry.id)


def _change(poll: Poll, change: Callable[[sqlite3.Connection], object]) -> None:
    """Change an unconfirmed count in one transaction, and raise its revision (rule 3)."""
    if not poll.is_awaited:
        raise poll.refusal()
    _ = poll.marks  # fetch them now: a transaction must not wait for the cluster
    poll.register()

    def attempt() -> None:
        with poll.store.transaction() as database:
            if _read_count(poll).is_confirmed:
                raise marking.already_confirmed()
            change(database)
            sql = "UPDATE paper_counts SET revision = revision + 1 WHERE subject = ?"
            database.execute(sql, (poll.subject,))

    retrying(attempt)


def _check_against_marks(poll: Poll, stack: Sequence[Papers]) -> None:
    """Raise Refused unless each paper has a mark of its weight, or in a roll call its member's."""
    if poll.definition.roll_call:
        waiting = {mark.member for mark in poll.marks if not mark.counted}
        for papers in stack:
            if papers.member not in waiting or papers.ballots != 1:
                problem = "this member is not marked, or has a paper already"
                raise Refused("TOO_MANY_PAPERS", Message(problem, code="paper-member"))
            waiting.remove(papers.member)
    lines = _lines(poll, stack)
    for line in lines:
        if line.papers > line.marks:
            message = _too_many_papers(poll, line, names_weight=len(lines) > 1)
            raise Refused("TOO_MANY_PAPERS", message)


def _too_many_papers(poll: Poll, line: Line, *, names_weight: bool) -> Message:
    if not names_weight:
        return Message(
            f"that makes {line.papers} papers for {line.marks} marks; count again, or mark "
            "the member whose mark is missing",
            code="paper-too-many",
            papers=line.papers,
            marks=line.marks,
        )
    weight = as_message(line.weight, poll.unit)
    return Message(
        f"that makes {line.papers} papers of {weight} for "
        f"{line.marks} marks; check the weight or share, and count again",
        code="paper-too-many-of",
        papers=line.papers,
        marks=line.marks,
        weight=weight,
    )


# ------------------------------------------------------------------ the summary


def summarize(poll: Poll, papers: Sequence[Papers] | None = None) -> Summary:
    """Return the summary of these papers, or else of those typed at a desk. Raises Refused."""
    if not poll.is_awaited:
        raise poll.refusal()
    with poll.store.reading():
        count = _read_count(poll)
        entries = _read_entries(poll)
    if papers is None:
        papers = _papers_of(entries)
    elif count.is_confirmed:
        raise marking.already_confirmed()
    elif entries:
        raise local_error(
            "papers have been typed at the desk; finish the count there, or remove them",
            code="paper-typed-at-desk",
        )
    else:
        _check_against_marks(poll, papers)
    stack = tuple(merged(papers))
    mark_states = [(mark.number, mark.counted) for mark in poll.marks]
    marks_digest = sha256(repr(mark_states).encode()).hexdigest()[:16]
    questions = poll.definition.questions
    return Summary(
        stack=stack,
        entries=tuple(reversed(entries)),
        lines=tuple(_lines(poll, stack)),
        totals=tuple(totals_of(index, question, stack) for index, question in enumerate(questions)),
        warnings=tuple(_warnings(poll, stack)),
        seen=f"{count.revision}-{marks_digest}",
        needs_comparison=may_lack_marks(poll),
        is_confirmed=count.is_confirmed,
        tellers=tuple((count.tellers or _last_tellers(poll)).splitlines()),
    )


def may_lack_marks(poll: Poll) -> bool:
    """Return whether the cluster was restored or recovered, or lacks a mark that it has had."""
    # Each mark is noted for its mail. The numbers from 0 down are the officer's mails.
    sql = "SELECT number FROM paper_notices WHERE subject = ? AND number > 0"
    noted = {number for (number,) in poll.store.query(sql, (poll.subject,))}
    lacking = noted - {mark.number for mark in poll.marks}
    if lacking:  # these marks may be newer than `poll`
        lacking -= {mark.number for mark in poll.client.list_paper_marks(poll.name)}
    return bool(lacking) or _read_count(poll).cluster not in {"", poll.cluster_id()}


def answers_of(papers: Papers) -> list[Given]:
    """Return a paper's answer to each question."""
    return cast("list[Given]", from_json(papers.vote))


def _lines(poll: Poll, stack: Sequence[Papers]) -> list[Line]:
    marks = Counter(mark.weight for mark in poll.marks)
    entered = Counter(mark.weight for mark in poll.marks if mark.counted)
    for papers in stack:
        entered[papers.weight] += papers.ballots
    return [Line(weight, marks[weight], entered[weight]) for weight in sorted({*marks, *entered})]


def totals_of(index: int, question: Question, stack: Sequence[Papers]) -> Totals:
    """Add up the papers' answers to the question with this index."""
    columns = len(question.grades) or 1
    votes = [[0] * columns for _ in question.choices]
    blank = 0
    spoilt = 0
    written = Counter[str]()
    for papers in stack:
        answer = answers_of(papers)[index]
        if answer == SPOILT:
            spoilt += papers.ballots
        elif not answer:
            blank += papers.ballots
        elif question.kind == "scoring":
            scores, _ = split_answer(answer)
            for choice, score in enumerate(scores):
                if score < 0:  # its box is empty
                    continue
                if question.grades:
                    votes[choice][score] += papers.ballots
                else:
                    votes[choice][0] += score * papers.ballots
        else:
            counted_part = answer[:1] if question.kind == "ranking" else answer
            for choice in named_choices(question, counted_part):
                votes[choice][0] += papers.ballots
        for name, name_votes in written_votes(answer or ()).items():
            written[name] += name_votes * papers.ballots
    return Totals(question, tuple(map(tuple, votes)), blank, spoilt, tuple(sorted(written.items())))


def _warnings(poll: Poll, stack: Sequence[Papers]) -> Iterator[Message]:
    yield from warnings_of(poll.election, ONLINE_CODES)
    yield from _spoilt_paper_warnings(poll, stack)
    ballots = poll.election.turnout.voted + sum(papers.ballots for papers in stack)
    if poll.sealed and (least := ballots_needed(poll.sealed, ballots)):
        yield Message(
            f"with fewer than {least} ballots, online and on paper together, none "
            "is counted, to keep them secret",
            code="paper-too-few",
            least=least,
        )


def _spoilt_paper_warnings(poll: Poll, stack: Sequence[Papers]) -> Iterator[Message]:
    """Warn of spoilt answers that would let the record's readers tell whose paper it is."""
    if not poll.sealed:
        return
    spoilt_weights = {papers.weight for papers in stack if SPOILT in answers_of(papers)}
    with_paper: list[PaperMark] = []
    for line in _lines(poll, stack):
        if line.weight in spoilt_weights:
            marks = [mark for mark in poll.marks if mark.weight == line.weight]
            with_paper += marks[: line.papers]  # a mark whose paper is missing hides nobody
    if exposed := marking.exposed_weights(poll, with_paper):
        yield papers_warning(exposed, marking.unit_of(poll), spoilt=True)


def _last_tellers(poll: Poll) -> str:
    """Return the tellers of the meeting's last count, one on each line."""
    if not poll.election.meeting:
        return ""
    vote_names = {vote.name for vote in poll.client.get_meeting(poll.election.meeting).votes}
    sql = "SELECT name, tellers FROM paper_counts ORDER BY rowid DESC LIMIT 200"
    for name, tellers in poll.store.query(sql):
        if tellers and name in vote_names:
            return str(tellers)
    return ""


# ------------------------------------------------------------------ confirming and sending


def _check_tellers(names: Sequence[str]) -> list[str]:
    tellers = [tidy(name) for name in names]
    are_printable = all(
        0 < len(name) <= MAX_TELLER_CHARS and name.isprintable() for name in tellers
    )
    distinct = {name_key(name) for name in tellers}
    if not are_printable or len(tellers) != TELLERS or len(distinct) != TELLERS:
        raise local_error(
            f"name two different tellers with --teller, in at most {MAX_TELLER_CHARS} "
            "characters each",
            code="paper-tellers",
            most=MAX_TELLER_CHARS,
        )
    return tellers


def check(
    summary: Summary, tellers: Sequence[str], *, accepts_missing: bool, has_compared: bool
) -> list[str]:
    """Raise what `confirm` would, and return the tellers' names. Without marks, none are needed."""
    if summary.needs_comparison and not has_compared:
        problem = (
            "the cluster was restored, so marks may be lost; compare `quorate paper marks` with "
            "the return slips, mark those who are missing, and confirm that with --compared"
        )
        raise Refused("NEEDS_COMPARISON", Message(problem, code="paper-compare"))
    if summary.missing and not accepts_missing:
        message = Message(
            f"marks without a paper: {summary.missing}; find the papers, or confirm that with "
            f"--missing {summary.missing}",
            code="paper-missing",
            missing=summary.missing,
        )
        raise Refused("PAPERS_MISSING", message)
    return _check_tellers(tellers) if summary.marks else []


def confirm(
    poll: Poll,
    summary: Summary,
    *,
    tellers: Sequence[str] = (),
    accepts_missing: bool = False,
    has_compared: bool = False,
) -> None:
    """Make a summary's papers final (rule 2), unless they already are. Raises LocalError.

    `send` must follow.
    """
    if summary.is_confirmed:
        return
    names = check(summary, tellers, accepts_missing=accepts_missing, has_compared=has_compared)
    _check_against_marks(poll, summary.stack)
    outbox = _seal(poll, poll.sealed, summary.stack) if poll.sealed else _split(poll, summary.stack)
    rows = [(poll.subject, position, content) for position, content in sorted(outbox)]

    def save(database: sqlite3.Connection) -> None:
        if not summary.seen.startswith(f"{_read_count(poll).revision}-"):
            raise changed()
        database.execute("DELETE FROM paper_entries WHERE subject = ?", (poll.subject,))
        database.executemany("INSERT INTO paper_outbox VALUES (?, ?, ?)", rows)
        database.execute(
            "UPDATE paper_counts SET tellers = ?, marks = ?, papers = ? WHERE subject = ?",
            ("\n".join(names), summary.marks, summary.papers, poll.subject),
        )

    _change(poll, save)


def finish(poll: Poll, confirmation: Confirmation) -> Finished:
    """Confirm the papers that were typed at a desk, and send them. Safe to repeat.

    Raises UnconfirmedError, and what `confirm` and `send` do.
    """
    try:
        if poll.is_awaited:
            _confirm_as_seen(poll, confirmation)
    except Refused as refusal:  # a second click, or another desk, may have confirmed it
        if refusal.outcome != "ALREADY_CONFIRMED":
            raise
    return send(poll)


def unmarked_parts(poll: Poll) -> list[Poll]:
    """Return the parts of a set that wait for papers, though nobody is marked in them.

    After a restore, that needs a look at the return slips, so those parts are left out.
    """
    waiting = [part for part in poll.parts if part.is_awaited and not part.marks]
    return [part for part in waiting if not may_lack_marks(part)]


def finish_unmarked(poll: Poll) -> list[str]:
    """Stop waiting for papers in a set's `unmarked_parts`, and return their names."""
    without_papers = Confirmation(
        seen="", is_sure=True, tellers=(), accepts_missing=False, has_compared=False
    )
    parts = unmarked_parts(poll)
    for part in parts:
        finish(part, without_papers)
    return [part.name for part in parts]


def _confirm_as_seen(poll: Poll, confirmation: Confirmation) -> None:
    summary = summarize(poll)
    if summary.marks and not summary.is_confirmed:
        if summary.seen != confirmation.seen:
            raise changed()
        if not confirmation.is_sure:
            raise UnconfirmedError
    confirm(
        poll,
        summary,
        tellers=confirmation.tellers,
        accepts_missing=confirmation.accepts_missing,
        has_compared=confirmation.has_compared,
    )


def changed() -> Refused:
    """Return the refusal of a summary that is out of date."""
    problem = "a paper or a mark was added or removed meanwhile; check the summary again"
    return Refused("PAPERS_DIFFER", Message(problem, code="paper-changed"))


def _seal(
    poll: Poll, definition: SealedDefinition, stack: Sequence[Papers]
) -> Iterator[tuple[int, bytes]]:
    """Yield each paper as a sealed ballot, with the number of its random mark (rule 4)."""
    free_marks = [mark for mark in poll.marks if not mark.counted]
    SystemRandom().shuffle(free_marks)
    marks_by_weight: defaultdict[int, list[PaperMark]] = defaultdict(list)
    for mark in free_marks:
        marks_by_weight[mark.weight].append(mark)
    secret = poll.secret() if stack else b""
    for papers in stack:
        for _ in range(papers.ballots):
            mark = marks_by_weight[papers.weight].pop()
            key = marking.key_of(poll, secret, mark.number, mark.key)
            seed = token_bytes(SEED_BYTES)
            sealed = seal_ballot(definition, mark.weight, mark.key, answers_of(papers), seed).cast
            signature = key.sign(signed_messages.ballot(definition.e, mark.key, sealed))
            envelope = Envelope(definition, mark.number, mark.key, sealed, signature)
            yield mark.number, envelope.request.SerializeToString()


def _split(poll: Poll, stack: Sequence[Papers]) -> Iterator[tuple[int, bytes]]:
    """Yield stacks that each fit into one action, with the number of papers before them."""
    papers_before = sum(mark.counted for mark in poll.marks)
    part: list[Papers] = []
    part_bytes = 0
    for position, papers in enumerate(stack, 1):
        part.append(papers)
        part_bytes += len(papers.vote) + _PAPER_OVERHEAD_BYTES
        if part_bytes >= _STACK_BYTES or position == len(stack):
            yield papers_before, _salted_stack(part).written
            papers_before += sum(included.ballots for included in part)
            part = []
            part_bytes = 0


def send(poll: Poll) -> Finished:
    """Send what is confirmed, and let the count begin. Repeat it after NotDone and Unknown.

    Raises LocalError if not all of it is counted, or the deadline has come first.
    """
    with poll.store.reading():
        count = _read_count(poll)
        sql = "SELECT position, content FROM paper_outbox WHERE subject = ? ORDER BY 1"
        outbox = poll.store.query(sql, (poll.subject,))
    response = _Response()
    if count.marks is not None and poll.is_awaited:
        refusal = _send_outbox(poll, outbox)
        response = refusal or _send_final_numbers(poll, count.marks, count.papers)

    # The poll's state decides, and not the response: another desk may have finished it.
    current = poll.again()
    if current.is_over:
        clear(current.store, current.subject, is_secret=bool(current.sealed))
        return _final_numbers(current, is_new=poll.is_awaited)
    if not current.is_awaited:
        raise current.refusal()
    if response.outcome in _TEMPORARY_REFUSALS:
        raise unexpected(response.outcome, response.reason)
    if not count.is_confirmed:
        raise changed()
    _reopen(poll, count.revision)
    problem = (
        "marks or papers were added elsewhere while this count was sent, so it is not finished; "
        "check the numbers, and enter only the papers that they lack"
    )
    raise Refused("PAPERS_DIFFER", Message(problem, code="paper-overtaken"))


def _send_outbox(poll: Poll, outbox: Sequence[tuple[int, bytes]]) -> _Response | None:
    """Send the papers, and return the cluster's first refusal, if any."""
    if poll.sealed is not None:
        return _cast_sealed(poll, poll.sealed, [content for _, content in outbox])
    for papers_before, content in outbox:
        stack = PaperStack.read(content)
        action_id = _action_id(stack.digest)
        result = poll.client.count_papers(poll.name, stack, before=papers_before, act_id=action_id)
        if result.outcome != ActionOutcome.DONE:
            return _Response(result.outcome.name, result.refused_because)
    return None


def _cast_sealed(
    poll: Poll, definition: SealedDefinition, contents: Sequence[bytes]
) -> _Response | None:
    requests = [CastSealedBallotRequest.FromString(content) for content in contents]
    ballots = [
        Envelope(definition, request.number, request.key, request.ballot, request.signature)
        for request in requests
    ]
    # The first goes alone. If a copy of this folder has counted too, no other is then cast.
    for part in (ballots[:1], ballots[1:]):
        if not part:
            continue
        for result in poll.client.cast_sealed_ballots(part, repeated=True):
            if result.outcome != CastSealedBallotOutcome.ACCEPTED:
                return _Response(result.outcome.name)
            if not result.is_cast:
                raise Unknown("too few nodes have signed for the papers; repeat it", poll.subject)
    return None


def _send_final_numbers(poll: Poll, marks: int, papers: int) -> _Response:
    # With the end, since an election that is reopened after a restore is finished a second time.
    ends_us = poll.election.end_time.ToMicroseconds()
    action_id = _action_id(poll.subject + f"{marks} {papers} {ends_us}".encode())
    result = poll.client.finish_paper(poll.name, marks=marks, papers=papers, act_id=action_id)
    return _Response(result.outcome.name, result.refused_because)


def expected_papers(poll: Poll) -> int:
    """Return the number of papers that the tellers have confirmed, or else that of the marks."""
    count = _read_count(poll)
    return count.papers if count.is_confirmed else poll.election.paper.marks


def _final_numbers(poll: Poll, *, is_new: bool) -> Finished:
    """Return the numbers of a poll that is over. Raises Refused if papers were lost."""
    paper = poll.election.paper
    expected = expected_papers(poll)
    if poll.election.annulled_because:
        raise poll.refusal()
    if paper.ballots < expected:
        text = (
            f"the election was closed when only {paper.ballots} of the {expected} papers were "
            "counted; if the others matter, annul it"
        )
        message = Message(text, code="paper-too-late", counted=paper.ballots, papers=expected)
        raise Refused("ELECTION_CLOSED", message)
    return Finished(paper.marks, paper.ballots, is_new)


def _reopen(poll: Poll, revision: int) -> None:
    """Give up a confirmed count that the cluster will never take as a whole."""

    def reopen() -> None:
        with poll.store.transaction() as database:
            sql = """UPDATE paper_counts SET marks = NULL, papers = NULL, revision = revision + 1
                WHERE subject = ? AND revision = ?"""
            if database.execute(sql, (poll.subject, revision)).rowcount:
                database.execute("DELETE FROM paper_outbox WHERE subject = ?", (poll.subject,))

    retrying(reopen)


def clear(store: Store, subject: bytes, *, is_secret: bool) -> None:
    """Delete what is left of a count that is over, and of secret papers every trace."""

    def delete() -> int:
        deleted_rows = 0
        with store.transaction() as database:
            for table in ("paper_entries", "paper_outbox"):
                sql = f"DELETE FROM {table} WHERE subject = ?"  # noqa: S608
                deleted_rows += database.execute(sql, (subject,)).rowcount
        return deleted_rows

    with suppress(LocalError):  # the desk's job tries again
        if retrying(delete) and is_secret:
            store.scrub()


def is_confirmed(poll: Poll) -> bool:
    """Return whether the tellers have confirmed a count."""
    return _read_count(poll).is_confirmed


def _read_count(poll: Poll) -> _StoredCount:
    sql = """SELECT cluster, revision, tellers, marks, coalesce(papers, 0) FROM paper_counts
        WHERE subject = ?"""
    rows = poll.store.query(sql, (poll.subject,))
    return _StoredCount(*rows[0]) if rows else _StoredCount()


def _read_entries(poll: Poll) -> list[Entry]:
    sql = "SELECT id, position, stack FROM paper_entries WHERE subject = ? ORDER BY position"
    return [
        Entry(entry_id, position, PaperStack.read(stack).papers)
        for entry_id, position, stack in poll.store.query(sql, (poll.subject,))
    ]


def _papers_of(entries: Sequence[Entry]) -> list[Papers]:
    return [papers for entry in entries for papers in entry.papers]


def _salted_stack(papers: Sequence[Papers]) -> PaperStack:
    return PaperStack(tuple(papers), token_bytes(SALT_BYTES))


def _action_id(content: bytes) -> bytes:
    """Derive an action's id from its content, so that every desk repeats the same action."""
    return sha256(content).digest()[:ID_BYTES]

"""The tellers' count: typed papers, their summary, the confirmation, and sending.

Rule 1. Typed papers are in the store until they are confirmed, and nowhere afterwards.
Rule 2. Confirming stores every byte that will be sent, in one transaction. Sending sends only
        those, so any desk can repeat it.
Rule 3. Every change raises the count's revision. So of two desks that change it at once, one
        starts again, and only the summary that the tellers saw is confirmed.
Rule 4. Sealed papers go to marks of their weight at random. Their seeds are never stored.
"""

import sqlite3
from collections import Counter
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
from quorate_office.elections.closing import warnings_of
from quorate_office.paper import marking
from quorate_office.paper.poll import Poll, unexpected
from quorate_office.paper.typed import Given, merged
from quorate_office.refusal import Refused
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.confusables import name_key, tidy
from quorate_proto.signing.encoding import from_json
from quorate_proto.v1.sealed_pb2 import CastSealedBallotRequest
from quorate_record.anonymity import ONLINE_CODES, papers_warning
from quorate_record.crypto.onion import SEED_BYTES, seal_ballot
from quorate_record.formats import signed_messages
from quorate_record.formats.definition import Definition as SealedDefinition
from quorate_record.offline_votes import SALT_BYTES, Papers, PaperStack

TELLERS = 2
MAX_TELLER_CHARS = 100
_STACK_BYTES = 12 << 10
_PAPER_OVERHEAD_BYTES = 80
_MAY_PASS = {"LOG_FULL", "ACT_REFUSED", "ELECTION_OPEN", "ELECTION_NOT_OPEN"}
"""After these outcomes a confirmed count stays, to be sent again."""


class Entry(NamedTuple):
    """One paper, or one set of totals, as typed at a desk. `position` counts from 1."""

    id: bytes
    position: int
    papers: tuple[Papers, ...]


class Line(NamedTuple):
    """The numbers of one weight. `papers` includes those that the cluster has already."""

    weight: int
    marks: int
    papers: int


class Totals(NamedTuple):
    """What the papers say on one question, by heads.

    `votes` has for each choice its marks, its first places or its points. With grades, it has how
    often the choice got each.
    """

    question: Question
    votes: tuple[tuple[int, ...], ...]
    blank: int
    spoilt: int


@dataclass(frozen=True, slots=True)
class Summary:
    """What confirming would make final.

    Attributes:
        stack: the papers that it would send.
        entries: the same as they were typed at a desk, the latest first.
        seen: differs whenever a paper or a mark has changed.
        needs_comparison: marks may be lost, because the cluster was restored or recovered.
        is_confirmed: only `send` is left to do.
        tellers: of this count, or else of the meeting's last one.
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
        return sum(each.marks for each in self.lines)

    @property
    def papers(self) -> int:
        """The number of papers."""
        return sum(each.papers for each in self.lines)

    @property
    def missing(self) -> int:
        """The number of marks without a paper."""
        return self.marks - self.papers


class Finished(NamedTuple):
    """The final numbers. Unless `is_new`, they were final before."""

    marks: int
    papers: int
    is_new: bool = True


class _Count(NamedTuple):
    cluster: str = ""
    revision: int = 0
    tellers: str = ""
    marks: int | None = None
    papers: int = 0


# ------------------------------------------------------------------ entering


def add(poll: Poll, entry_id: bytes, papers: Sequence[Papers]) -> None:
    """Store typed papers, once for each id. Raises Refused if they are more than the marks."""

    def insert(database: sqlite3.Connection) -> None:
        entries = _entries(poll)
        if all(each.id != entry_id for each in entries):
            _check_against_marks(poll, [*_papers_of(entries), *papers])
            position = max((each.position for each in entries), default=0) + 1
            row = poll.subject, entry_id, position, _stack(papers).written
            database.execute("INSERT INTO paper_entries VALUES (?, ?, ?, ?)", row)

    _change(poll, insert)


def remove(poll: Poll, entry_id: bytes) -> None:
    """Delete a typed paper, or a set of totals."""
    sql = "DELETE FROM paper_entries WHERE subject = ? AND id = ?"
    _change(poll, lambda database: database.execute(sql, (poll.subject, entry_id)))


def _change(poll: Poll, change: Callable[[sqlite3.Connection], object]) -> None:
    """Apply rule 3."""
    if not poll.is_awaited:
        raise poll.refusal()
    _ = poll.marks  # a transaction must not wait for them
    poll.register()

    def attempt() -> None:
        with poll.store.transaction() as database:
            if _count(poll).marks is not None:
                raise marking.already_confirmed()
            change(database)
            sql = "UPDATE paper_counts SET revision = revision + 1 WHERE subject = ?"
            database.execute(sql, (poll.subject,))

    retrying(attempt)


def _check_against_marks(poll: Poll, papers: Sequence[Papers]) -> None:
    if poll.definition.roll_call:
        waiting = {each.member for each in poll.marks if not each.counted}
        for each in papers:
            if each.member not in waiting or each.ballots != 1:
                problem = "this member is not marked, or has a paper already"
                raise Refused("TOO_MANY_PAPERS", Message(problem, code="paper-member"))
            waiting.remove(each.member)
    for line in _lines(poll, papers):
        if line.papers <= line.marks:
            continue
        if len(_lines(poll, papers)) == 1:
            message = Message(
                f"that makes {line.papers} papers for {line.marks} marks; count again, or mark "
                "the member whose mark is missing",
                code="paper-too-many",
                papers=line.papers,
                marks=line.marks,
            )
        else:
            message = Message(
                f"that makes {line.papers} papers of {poll.unit.format(line.weight)} for "
                f"{line.marks} marks; check the weight or share, and count again",
                code="paper-too-many-of",
                papers=line.papers,
                marks=line.marks,
                weight=poll.unit.format(line.weight),
            )
        raise Refused("TOO_MANY_PAPERS", message)


# ------------------------------------------------------------------ the summary


def summarize(poll: Poll, papers: Sequence[Papers] | None = None) -> Summary:
    """Return the summary of these papers, or else of those typed at a desk. Raises Refused."""
    if not poll.is_awaited:
        raise poll.refusal()
    with poll.store.reading():
        count = _count(poll)
        entries = _entries(poll)
    if papers is None:
        papers = _papers_of(entries)
    elif count.marks is not None:
        raise marking.already_confirmed()
    elif entries:
        raise local_error(
            "papers have been typed at the desk; finish the count there, or remove them",
            code="paper-typed-at-desk",
        )
    else:
        _check_against_marks(poll, papers)
    stack = tuple(merged(papers))
    numbers = [(each.number, each.counted) for each in poll.marks]
    return Summary(
        stack=stack,
        entries=tuple(reversed(entries)),
        lines=tuple(_lines(poll, stack)),
        totals=tuple(
            totals_of(at, each, stack) for at, each in enumerate(poll.definition.questions)
        ),
        warnings=tuple(_warnings(poll, stack)),
        seen=f"{count.revision}-{sha256(repr(numbers).encode()).hexdigest()[:16]}",
        needs_comparison=may_lack_marks(poll),
        is_confirmed=count.marks is not None,
        tellers=tuple((count.tellers or _last_tellers(poll)).splitlines()),
    )


def may_lack_marks(poll: Poll) -> bool:
    """Return whether the cluster was restored or recovered, or lacks a mark that it has had."""
    sql = "SELECT number FROM paper_notices WHERE subject = ? AND number > 0"
    lacking = {number for (number,) in poll.store.query(sql, (poll.subject,))}
    lacking -= {each.number for each in poll.marks}
    if lacking:  # it may be newer than `poll`
        lacking -= {each.number for each in poll.client.list_paper_marks(poll.name)}
    return bool(lacking) or _count(poll).cluster not in {"", poll.cluster_id()}


def answers_of(papers: Papers) -> list[Given]:
    """Return a paper's answer to each question."""
    return cast("list[Given]", from_json(papers.vote))


def _lines(poll: Poll, papers: Sequence[Papers]) -> list[Line]:
    marks = Counter(each.weight for each in poll.marks)
    entered = Counter(each.weight for each in poll.marks if each.counted)
    for each in papers:
        entered[each.weight] += each.ballots
    return [Line(weight, marks[weight], entered[weight]) for weight in sorted({*marks, *entered})]


def totals_of(at: int, question: Question, stack: Sequence[Papers]) -> Totals:
    """Return what papers say on the question with this index."""
    votes = [[0] * (len(question.grades) or 1) for _ in question.choices]
    blank = 0
    spoilt = 0
    for papers in stack:
        answer = answers_of(papers)[at]
        if answer == SPOILT:
            spoilt += papers.ballots
        elif not answer:
            blank += papers.ballots
        elif question.kind == "scoring":
            for choice, score in enumerate(cast("Sequence[int]", answer)):
                if score >= 0 and question.grades:
                    votes[choice][score] += papers.ballots
                elif score >= 0:
                    votes[choice][0] += score * papers.ballots
        else:
            first = answer[:1] if question.kind == "ranking" else answer
            for choice in named_choices(question, first):
                votes[choice][0] += papers.ballots
    return Totals(question, tuple(map(tuple, votes)), blank, spoilt)


def _warnings(poll: Poll, stack: Sequence[Papers]) -> Iterator[Message]:
    yield from warnings_of(poll.election, ONLINE_CODES)
    yield from _spoilt_papers(poll, stack)
    ballots = poll.election.turnout.voted + sum(each.ballots for each in stack)
    if poll.sealed and poll.sealed.withheld({1: ballots}):
        yield Message(
            f"with fewer than {poll.sealed.min_cast} ballots, online and on paper together, none "
            "is counted, to keep them secret",
            code="paper-too-few",
            least=poll.sealed.min_cast,
        )


def _spoilt_papers(poll: Poll, stack: Sequence[Papers]) -> Iterator[Message]:
    """Warn of spoilt answers that would let the record's readers tell whose paper it is."""
    spoilt = {each.weight for each in stack if poll.sealed and SPOILT in answers_of(each)}
    arrived = [
        mark
        for line in _lines(poll, stack)
        if line.weight in spoilt
        for mark in [it for it in poll.marks if it.weight == line.weight][: line.papers]
    ]
    if exposed := marking.exposed_weights(poll, arrived):
        yield papers_warning(exposed, marking.unit_of(poll), spoilt=True)


def _last_tellers(poll: Poll) -> str:
    """Return the tellers of the meeting's last count."""
    if not poll.election.meeting:
        return ""
    votes = {each.name for each in poll.client.get_meeting(poll.election.meeting).votes}
    rows = poll.store.query("SELECT name, tellers FROM paper_counts ORDER BY rowid DESC LIMIT 200")
    return next((str(tellers) for name, tellers in rows if tellers and name in votes), "")


# ------------------------------------------------------------------ confirming and sending


def _check_tellers(names: Sequence[str]) -> list[str]:
    tellers = [tidy(each) for each in names]
    is_valid = all(0 < len(each) <= MAX_TELLER_CHARS and each.isprintable() for each in tellers)
    if not is_valid or not len(tellers) == len(set(map(name_key, tellers))) == TELLERS:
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
    """Raise what `confirm` would. Return the tellers' names, of which no marks need none."""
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
    """Make a summary's papers final, by rule 2, unless they are. Raises LocalError.

    `send` must follow.
    """
    if summary.is_confirmed:
        return
    names = check(summary, tellers, accepts_missing=accepts_missing, has_compared=has_compared)
    _check_against_marks(poll, summary.stack)
    outbox = _seal(poll, poll.sealed, summary.stack) if poll.sealed else _split(poll, summary.stack)
    rows = [(poll.subject, position, content) for position, content in sorted(outbox)]

    def store(database: sqlite3.Connection) -> None:
        if not summary.seen.startswith(f"{_count(poll).revision}-"):
            raise changed()
        database.execute("DELETE FROM paper_entries WHERE subject = ?", (poll.subject,))
        database.executemany("INSERT INTO paper_outbox VALUES (?, ?, ?)", rows)
        database.execute(
            "UPDATE paper_counts SET tellers = ?, marks = ?, papers = ? WHERE subject = ?",
            ("\n".join(names), summary.marks, summary.papers, poll.subject),
        )

    _change(poll, store)


def changed() -> Refused:
    """Return the refusal of a summary that is out of date."""
    problem = "a paper or a mark was added or removed meanwhile; check the summary again"
    return Refused("PAPERS_DIFFER", Message(problem, code="paper-changed"))


def _seal(
    poll: Poll, definition: SealedDefinition, stack: Sequence[Papers]
) -> Iterator[tuple[int, bytes]]:
    """Apply rule 4."""
    free = [each for each in poll.marks if not each.counted]
    SystemRandom().shuffle(free)
    by_weight = {weight: list[int]() for weight in {each.weight for each in free}}
    for at, each in enumerate(free):
        by_weight[each.weight].append(at)
    secret = poll.secret() if stack else b""
    for papers in stack:
        for _ in range(papers.ballots):
            mark = free[by_weight[papers.weight].pop()]
            key = marking.key_of(poll, secret, mark.number, mark.key)
            seed = token_bytes(SEED_BYTES)
            sealed = seal_ballot(definition, mark.weight, mark.key, answers_of(papers), seed).cast
            signature = key.sign(signed_messages.ballot(definition.e, mark.key, sealed))
            envelope = Envelope(definition, mark.number, mark.key, sealed, signature)
            yield mark.number, envelope.request.SerializeToString()


def _split(poll: Poll, stack: Sequence[Papers]) -> Iterator[tuple[int, bytes]]:
    """Yield stacks that each fit into one action, with the number of papers before them."""
    before = sum(each.counted for each in poll.marks)
    part = list[Papers]()
    size = 0
    for at, papers in enumerate(stack, 1):
        part.append(papers)
        size += len(papers.vote) + _PAPER_OVERHEAD_BYTES
        if size >= _STACK_BYTES or at == len(stack):
            yield before, _stack(part).written
            before = before + sum(each.ballots for each in part)
            part = []
            size = 0


def send(poll: Poll) -> Finished:
    """Send what is confirmed, and let the count begin. Repeat it after NotDone and Unknown.

    Raises LocalError if not all of it is counted, or the deadline has come first.
    """
    with poll.store.reading():
        count = _count(poll)
        sql = "SELECT position, content FROM paper_outbox WHERE subject = ? ORDER BY 1"
        outbox = poll.store.query(sql, (poll.subject,))
    outcome = because = ""
    if count.marks is not None and poll.is_awaited:
        outcome, because = _send_outbox(poll, outbox)
        if not outcome:
            act_id = _action_id(poll.subject + f"{count.marks} {count.papers}".encode())
            act = poll.client.finish_paper(
                poll.name, marks=count.marks, papers=count.papers, act_id=act_id
            )
            outcome = act.outcome.name
            because = act.refused_because
    now = poll.again()
    if now.is_over:
        clear(now.store, now.subject, is_secret=bool(now.sealed))
        return _final_numbers(now, is_new=poll.is_awaited)
    if not now.is_awaited:
        raise now.refusal()
    if outcome in _MAY_PASS:
        raise unexpected(outcome, because)
    if count.marks is None:
        raise changed()
    _reopen(poll, count.revision)
    problem = (
        "marks or papers were added elsewhere while this count was sent, so it is not finished; "
        "check the numbers, and enter only the papers that they lack"
    )
    raise Refused("PAPERS_DIFFER", Message(problem, code="paper-overtaken"))


def _send_outbox(poll: Poll, outbox: Sequence[tuple[int, bytes]]) -> tuple[str, str]:
    """Return the name of the first outcome that is a refusal, and its reason."""
    if poll.sealed is None:
        for before, written in outbox:
            stack = PaperStack.read(written)
            act_id = _action_id(stack.digest)
            act = poll.client.count_papers(poll.name, stack, before=before, act_id=act_id)
            if act.outcome != ActionOutcome.DONE:
                return act.outcome.name, act.refused_because
        return "", ""
    requests = (CastSealedBallotRequest.FromString(content) for _, content in outbox)
    ballots = [Envelope(poll.sealed, it.number, it.key, it.ballot, it.signature) for it in requests]
    # The first goes alone. If a copy of this folder has counted too, no other is then cast.
    for part in filter(None, (ballots[:1], ballots[1:])):
        for result in poll.client.cast_sealed_ballots(part, repeated=True):
            if result.outcome != CastSealedBallotOutcome.ACCEPTED:
                return result.outcome.name, ""
            if not result.is_cast:
                raise Unknown("too few nodes have signed for the papers; repeat it", poll.subject)
    return "", ""


def expected_papers(poll: Poll) -> int:
    """Return the number of papers that the tellers have confirmed, or else that of the marks."""
    count = _count(poll)
    return poll.election.paper.marks if count.marks is None else count.papers


def _final_numbers(poll: Poll, *, is_new: bool) -> Finished:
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
        with store.transaction() as database:
            return sum(
                database.execute(f"DELETE FROM {table} WHERE subject = ?", (subject,)).rowcount  # noqa: S608
                for table in ("paper_entries", "paper_outbox")
            )

    with suppress(LocalError):  # the desk's job tries again
        if retrying(delete) and is_secret:
            store.scrub()


def is_confirmed(poll: Poll) -> bool:
    """Return whether the tellers have confirmed a count."""
    return _count(poll).marks is not None


def _count(poll: Poll) -> _Count:
    sql = """SELECT cluster, revision, tellers, marks, coalesce(papers, 0) FROM paper_counts
        WHERE subject = ?"""
    return next(map(_Count._make, poll.store.query(sql, (poll.subject,))), _Count())


def _entries(poll: Poll) -> list[Entry]:
    sql = "SELECT id, position, stack FROM paper_entries WHERE subject = ? ORDER BY position"
    rows = poll.store.query(sql, (poll.subject,))
    return [Entry(entry_id, at, PaperStack.read(stack).papers) for entry_id, at, stack in rows]


def _papers_of(entries: Sequence[Entry]) -> list[Papers]:
    return [papers for each in entries for papers in each.papers]


def _stack(papers: Sequence[Papers]) -> PaperStack:
    return PaperStack(tuple(papers), token_bytes(SALT_BYTES))


def _action_id(content: bytes) -> bytes:
    return sha256(content).digest()[:ID_BYTES]

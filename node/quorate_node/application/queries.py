"""Read queries: elections, ballots, results and exported answers.

Views are copied in the Raft thread in constant time, and decoded outside it.

Exported answers let anyone count an election again:

Rule 1: equal answers are one entry, questions are separate, and entries are sorted by their bytes.
Nothing reveals who gave an answer, or when.
Rule 2: a rare answer with several choices can be demanded from a voter and looked up later. Such
answers are exported only if the definition announced it.
Rule 3: nothing is exported of an election with few ballots. A spoilt answer is left out.
"""

import asyncio
import json
import zlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from enum import Enum, auto
from functools import lru_cache
from heapq import merge
from itertools import chain, groupby, islice
from time import monotonic
from typing import NamedTuple, TypeVar, cast

import grpc

from quorate_counting.answers import SPOILT_PACKED, unpack
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_counting.rules import Headcount, Presence
from quorate_node.auth.audience import ANYBODY, INSIDER, Reader, is_hidden_from, not_found
from quorate_node.auth.tokens import Bearer
from quorate_node.counting.cache import ResultCache
from quorate_node.counting.child import encode_result, result_of
from quorate_node.errors import Refusal, election_deleted, invalid_field, invalid_token
from quorate_node.sealed.record.sync_task import ElectionProgress, RecordStore
from quorate_proto.internal.command_pb2 import KeptResult
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import from_base64, to_json
from quorate_proto.v1 import record_pb2 as pb
from quorate_record.formats.tally import Outcome, results
from quorate_record.meetings import VoteDraft
from quorate_replication import Elections, NotCommitted, Replica
from quorate_replication import Outcome as ActOutcome
from quorate_replication.state import limits
from quorate_replication.state.ballot_box import BoxSummary
from quorate_replication.state.ballot_box.contest import ContestBox, CountFacts
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.collections import Page, SortedView, paginate
from quorate_replication.state.commands.corrections import Summary, corrections_of
from quorate_replication.state.commands.decisions import withdrawn_from
from quorate_replication.state.commands.deletion import check_deletion, expire_us, finish_us
from quorate_replication.state.commands.electorates import elections_of
from quorate_replication.state.commands.erasure import has_erased_ballot
from quorate_replication.state.commands.sealed import may_vote
from quorate_replication.state.election import Election, Restore, holds
from quorate_replication.state.paper import PaperTotals
from quorate_replication.state.roll.voters import Voter, is_listed


class SealedResult(NamedTuple):
    """`result` is set once it is published. Before that, `waits_for` names the pending step."""

    result: bytes = b""
    waits_for: str = ""
    is_counted: bool = False
    casting_votes: Mapping[str, bool] = {}


async def sealed_result(
    record_store: RecordStore, view: "ElectionView", now_us: int, timeout_s: float
) -> SealedResult:
    """Return the result of a closed election. Raises NotCommitted."""
    progress = await record_store.progress(view.box.e, "", timeout_s, INSIDER)
    if progress is None:
        return SealedResult()
    stage = progress.stage(now_us)
    if stage in (pb.SEALED_STAGE_PROVISIONAL, pb.SEALED_STAGE_FINAL):
        result = _result(progress, view, Outcome.read(await record_store.outcome(progress)))
        return SealedResult(result, is_counted=True, casting_votes=progress.life.casting_votes)
    if stage == pb.SEALED_STAGE_COUNTED:
        return SealedResult(is_counted=True)
    if not progress.waits_for:
        return SealedResult(waits_for="the nodes are still working: ask again in a moment")
    may_open_us = progress.may_open_us(await record_store.since_us(progress.last_step))
    begins = f", from {format_time(may_open_us)} on" if may_open_us > now_us else ""
    due = format_time(progress.overdue_us())
    return SealedResult(waits_for=f"{progress.waits_for} has to open them{begins}, until {due}")


def _result(progress: ElectionProgress, view: "ElectionView", outcome: Outcome) -> bytes:
    """Return a sealed election's outcome in the format of all results."""
    board = progress.source.sealed.ballots
    voted = outcome.voted or Headcount(0 if board is None else board.count)
    electorate = outcome.electorate or Headcount()
    named = progress.terms.e
    counted = outcome.questions
    return encode_result(named, view.terms, counted, voted, electorate, view.paper)


def format_time(time_us: int) -> str:
    """Format microseconds since 1970 for a message."""
    time = datetime.fromtimestamp(0, UTC) + timedelta(microseconds=time_us)
    return f"{time:%Y-%m-%d %H:%M} UTC"


@dataclass(frozen=True, slots=True)
class ElectionView:
    """An election as it was at one point in the log."""

    name: str
    creator: str
    box: BoxSummary
    end_us: int
    closed: bool
    """Whether online voting is over."""
    annulled_because: str
    """An officer's reason; empty unless it is annulled."""
    cluster_us: int
    """The cluster clock, or the time that the election reached before that was set back."""
    voted: Headcount
    eligible: Headcount | None = None
    """The electorate. None in lists, where it would be too expensive to compute."""
    opens_us: int = 0
    """When it opens; 0 if it was open at once."""
    withdrawn: Mapping[str, Sequence[int]] = field(default_factory=dict[str, Sequence[int]])
    """The candidates who withdrew, by question id. Empty in lists."""
    announced_us: int = 0
    """When an officer announced it; 0 in lists, and if a voter created it."""
    meeting: str = ""
    """The name of the meeting whose vote it is. `presence` is then set too."""
    presence: Presence | None = None
    finish_us: int | None = None
    """Set while it is finished, and has its ballots. The retention period counts from then."""
    expire_us: int | None = None
    deleted_us: int | None = None
    electorate: bytes = b""
    members_only: bool = False
    corrections: Summary | None = None
    restore: Restore | None = None
    """None in lists."""
    vote_draft: bytes = b""
    """Of a meeting's secret vote, whose definition has its name as the title."""
    paper: PaperTotals | None = None
    """None unless it allows paper ballots."""
    awaits_paper: bool = False
    deadline_us: int = 0
    has_uncounted_paper: bool = False
    missing_weight: int | None = None
    """Of the marks without a ballot. None without any, in lists, and until it is over."""

    @property
    def is_over(self) -> bool:
        """Whether it takes no more ballots, not even on paper."""
        return self.closed and not self.awaits_paper

    @property
    def title(self) -> str:
        """The heading of the ballot."""
        return _title_of(self.vote_draft) if self.vote_draft else self.terms.title

    @property
    def groups(self) -> Sequence[str]:
        """The groups that may vote."""
        return self.box.groups()

    @property
    def choices(self) -> Sequence[str]:
        """The choices in ballot order; empty if there are several questions."""
        questions = self.terms.questions
        return questions[0].choices if len(questions) == 1 else ()

    @property
    def is_open(self) -> bool:
        """Whether the election accepts ballots by the cluster clock.

        An election without an opening time is open even before a new cluster has a clock.
        """
        return not self.closed and (not self.opens_us or self.cluster_us >= self.opens_us)

    @property
    def terms(self) -> Definition:
        """The parsed definition, or its equivalent for a course or sealed election."""
        return self.box.terms()

    def as_definition(self) -> bytes:
        """Return the definition as canonical JSON, or b"" if JSON cannot represent its end."""
        if self.box.definition:
            return self.box.definition
        try:
            return to_json(self.terms.as_json())
        except ValueError:
            return b""


@lru_cache(256)
def _title_of(vote_draft: bytes) -> str:
    return VoteDraft.read(vote_draft).title


class VotersElection(NamedTuple):
    """An election, and where one voter stands in it."""

    view: ElectionView
    voted: bool
    excluded: bool
    read_token: bytes
    entry: Voter | None
    """The one that the login can vote with, if the election has an electorate."""
    needs_other_code: bool
    on_paper: bool = False


@dataclass(frozen=True, slots=True)
class BallotView:
    """The status of a ballot and its election at one point in the log."""

    counted: bool
    closed: bool
    annulled_because: str
    replaced: bool = False
    """The voter cast another one in its place."""
    deleted: bool = False
    """The election's ballots are gone, so `counted` and `replaced` say nothing."""


def view_of(state: Elections, election: Election) -> ElectionView:
    """Return the view of an election."""
    meeting = state.meetings.of_vote(election.name)
    vote = meeting.vote(election.name) if meeting and election.box.is_sealed else None
    is_finished = check_deletion(state, election) is ActOutcome.ACCEPTED
    return ElectionView(
        name=election.name,
        creator=election.creator,
        box=state.summary_of(election),
        end_us=election.end_us,
        closed=state.is_closed(election),
        annulled_because=election.annulled_because,
        cluster_us=max(state.clock.now_us, election.reached_us),
        voted=election.voted,
        opens_us=election.box.opens_us,
        meeting="" if meeting is None else meeting.name,
        presence=election.presence,
        finish_us=finish_us(state, election) if is_finished else None,
        expire_us=expire_us(state, election),
        deleted_us=None if election.deletion is None else election.deletion.at_us,
        electorate=election.electorate_id,
        members_only=state.access(election.name).members_only,
        vote_draft=b"" if vote is None else vote.draft,
        paper=None if election.paper is None else election.paper.totals,
        awaits_paper=election.awaits_paper,
        has_uncounted_paper=election.has_uncounted_paper,
        restore=election.restore,
        deadline_us=min(election.deadline_us, limits.LATEST_US),
    )


def find(state: Elections, name: str, reader: Reader) -> ElectionView | None:
    """Return the view of the named election, or None if it is unknown or hidden."""
    election = reader.election(state, name)
    if election is None:
        return None
    view = view_of(state, election)
    is_announced = bool(view.box.definition or view.box.e)
    lacks_papers = view.is_over and view.paper and view.paper.ballots < view.paper.marks
    return replace(
        view,
        missing_weight=election.missing_weight if lacks_papers else None,
        eligible=state.eligible.size(election),
        withdrawn=withdrawn_from(state, election),
        announced_us=state.audit_log.time_of(election.request_id) if is_announced else 0,
        corrections=corrections_of(state, election),
    )


def _page(
    state: Elections, after: str, size: int, is_shown: Callable[[Election], bool]
) -> Page[Election]:
    """Return a page of elections. The others are left out first, since a page token is a name."""
    shown = filter(is_shown, state.elections.after(after))
    return paginate(((each.name, each, each.listed_bytes) for each in shown), size)


def list_elections(state: Elections, after: str, size: int, reader: Reader) -> Page[ElectionView]:
    """Return a page of the elections that a reader may see."""
    page = _page(state, after, size, lambda each: reader.may_read(state, each.name))
    return Page([view_of(state, each) for each in page.records], page.next_after)


def list_mine(state: Elections, bearer: Bearer, after: str, size: int) -> Page[VotersElection]:
    """Return a page of the elections of a login's group, or with its entry. Raises Refusal."""
    if (voter := state.login(bearer.message)) is None:
        raise invalid_token()

    def is_shown(election: Election) -> bool:
        if bearer.electorate:
            return election.electorate_id == bearer.electorate
        return not is_hidden_from(state, election.name, bearer)

    page = _page(state, after, size, is_shown)
    mine = list[VotersElection]()
    for election in page.records:
        has_entry = _has_entry(state, election, voter.name)
        if not has_entry and voter.group not in election.box.groups:
            continue
        entry = state.entry_for(election.electorate_id, bearer.message) if has_entry else None
        needs_other_code = has_entry and entry is None
        on_paper = entry is not None and entry.number in election.marks
        view = view_of(state, election)
        if not election.box.is_sealed and (withdrawn := withdrawn_from(state, election)):
            view = replace(view, withdrawn=withdrawn)
        found = VotersElection(
            view,
            voted=voter.name in election.participation and not (needs_other_code or on_paper),
            excluded=is_excluded(state, election, voter),
            read_token=state.access(election.name).read_token,
            entry=entry,
            needs_other_code=needs_other_code,
            on_paper=on_paper,
        )
        mine.append(found)
    return Page(mine, page.next_after)


def _has_entry(state: Elections, election: Election, name: str) -> bool:
    of = election.electorate_id
    return bool(of) and state.roll_of(of).roll.key(name) is not None


class VoterSelection(NamedTuple):
    """A page of the roll or of an `electorate`, or all who have one of `numbers` or `names`."""

    after: str
    size: int
    numbers: Sequence[int] = ()
    names: Sequence[str] = ()
    electorate: bytes = b""
    guests: bool = False
    """Only a meeting's guests. Otherwise a guest is listed only by number or name."""

    def has(self, voter: Voter) -> bool:
        """Return whether an entry is of a kind that is asked for."""
        is_guest = bool(self.electorate) and voter.group == GUEST
        is_named = bool(self.numbers or self.names) and not self.guests
        return is_listed(voter) and (is_named or is_guest == self.guests)


def list_voters(state: Elections, which: VoterSelection) -> Page[Voter]:
    """Return some voters by name."""
    signed = state.roll_of(which.electorate)
    if not (which.numbers or which.names):
        return signed.roll.page(which.after, which.size, which.has)
    return Page(list(filter(which.has, _named(state, which))), "")


def _named(state: Elections, which: VoterSelection) -> list[Voter]:
    """Return the entries with one of the numbers or names, voting cards too."""
    signed = state.roll_of(which.electorate)
    found = chain(map(signed.voters.voter, which.numbers), map(signed.roll.get, which.names))
    return sorted(set(filter(None, found)))


def hides_voters(election: Election) -> bool:
    """Return whether even officers may not see who has voted in an election."""
    return holds(election, SealedBox) and not election.box.terms.officers_see_voters


def list_participants(state: Elections, name: str, which: VoterSelection) -> Page[Voter] | None:
    """Like `list_voters`, but only those with a ballot or a mark. None if that is secret.

    A voting card is listed if it is asked for by number or name.
    """
    election = state.elections.get(name)
    if election is None or election.deletion is not None or hides_voters(election):
        return None
    if not (which.numbers or which.names):
        numbers = state.roll_of(election.electorate_id).voters.numbers
        marked = sorted(name for name in map(numbers.name_of, election.marks) if name > which.after)
        names = groupby(merge(election.participation.keys_after(which.after), marked))
        return state.roll_of(which.electorate).roll.page_of((name for name, _ in names), which.size)
    marks = election.marks if which.electorate == election.electorate_id else {}
    cast = election.participation
    return Page([it for it in _named(state, which) if it.name in cast or it.number in marks], "")


def list_excluded(state: Elections, name: str, which: VoterSelection) -> Page[Voter]:
    """Like `list_voters`, but only those whom an election refuses despite their group."""
    election = state.elections.get(name)
    if election is None or not (election.box.is_sealed or election.electorate_id):
        return Page([], "")
    page = list_voters(state, which)
    return Page([it for it in page.records if is_excluded(state, election, it)], page.next_after)


def disputes_in(state: Elections, electorate_id: bytes) -> dict[int, list[str]]:
    """Return, by an entry's number, the elections in which its ballot is disputed."""
    electorate = state.electorates.get(electorate_id)
    found = dict[int, list[str]]()
    for election in () if electorate is None else elections_of(state, electorate):
        for number in election.corrections.disputed:
            found.setdefault(number, []).append(election.name)
    return found


def is_excluded(state: Elections, election: Election, voter: Voter) -> bool:
    """Return whether an election that is not over refuses a voter of one of its groups.

    A meeting's votes are left out, because the meeting says who may vote in them.
    """
    if election.entitled or state.is_closed(election) or voter.group not in election.box.groups:
        return False
    if election.electorate_id:
        return not _has_entry(state, election, voter.name)
    return holds(election, SealedBox) and not (
        voter.number and may_vote(state, election, voter.number, voter.group, voter.weight)
    )


def find_ballot(
    state: Elections, name: str, voter: str, ballot_id: bytes, reader: Reader
) -> BallotView | None:
    """Return a ballot's status, or None if the election is unknown or hidden.

    The id of an accepted ballot does for a read token.
    """
    election = state.elections.get(name)
    if election is None:
        return None
    counted = election.participation.get(voter) == ballot_id
    counted = counted or has_erased_ballot(state, election, ballot_id)
    replaced = not counted and election.has_counted(voter, ballot_id)
    if not (counted or replaced or reader.may_read(state, name)):
        return None
    return BallotView(
        counted=counted,
        closed=state.is_closed(election),
        annulled_because=election.annulled_because,
        replaced=replaced,
        deleted=election.deletion is not None,
    )


CLOSE_WAIT_S = 3.0  # how long a query for results waits for a close or count that is due
POLL_S = 0.05  # the close may happen between a read and the wait for a change


class Stage(Enum):
    """An election's progress towards a result."""

    MISSING = auto()
    OPEN = auto()
    ANNULLED = auto()
    AWAITS_PAPER = auto()
    COUNTING = auto()
    OPENING = auto()
    """The trustees have not finished opening the sealed ballots."""
    UNPUBLISHED = auto()
    AVAILABLE = auto()


class ResultLookup(NamedTuple):
    """The result of a query. `counts` is parallel to the view's choices; `result` is JSON."""

    stage: Stage
    view: ElectionView | None = None
    counts: Sequence[int] = ()
    result: bytes = b""
    waits_for: str = ""
    """For a sealed election, a sentence about the step that is pending."""
    casting_votes: Mapping[str, bool] = {}
    """By question id. `result` does not have them."""


class ResultQueries:
    """Looks up results. `clock_us` returns this machine's time."""

    def __init__(self, replica: Replica, clock_us: Callable[[], int]) -> None:
        self._replica = replica
        self._clock_us = clock_us
        self.counter = ResultCache(replica)
        self.record_store: RecordStore | None = None
        """Holds the outcomes of sealed elections; set at startup."""

    async def find(
        self, name: str, timeout_s: float, reader: Reader = ANYBODY, *, unpublished: bool = False
    ) -> ResultLookup:
        """Return an election's results. Raises NotCommitted.

        Officers may ask for `unpublished` results.
        """
        started = monotonic()
        view = await self._await_close(name, timeout_s, reader)
        if view is None:
            return ResultLookup(Stage.MISSING)
        if view.annulled_because or not view.closed:
            return ResultLookup(Stage.ANNULLED if view.annulled_because else Stage.OPEN, view)
        if view.awaits_paper:
            waits_for = f"officers enter the paper ballots, until {format_time(view.deadline_us)}"
            return ResultLookup(Stage.AWAITS_PAPER, view, waits_for=waits_for)
        if view.box.counts:
            return ResultLookup(Stage.AVAILABLE, view, view.box.counts, _simple_result(view))
        if view.box.e:
            return await self._sealed_result(view, timeout_s)
        if not view.box.counted:
            return ResultLookup(Stage.COUNTING, view)
        if not (view.box.published or unpublished):
            return ResultLookup(Stage.UNPUBLISHED, view)
        result = await self._own_count(name, timeout_s - (monotonic() - started))
        if result is None:
            return ResultLookup(Stage.ANNULLED, view)
        return _available(view, result, view.box.casting_votes)

    async def to_keep(self, name: str, timeout_s: float) -> KeptResult | ActOutcome:
        """Return what the state needs to delete an election's ballots, or RESULT_TOO_LARGE.

        It is empty unless the election is finished. Raises NotCommitted and OSError.
        """
        started = monotonic()
        view = await self._await_close(name, timeout_s, INSIDER)
        if view is None or view.finish_us is None or view.box.counts:
            return KeptResult()
        if view.box.e and (store := self.record_store) is not None:
            progress = await store.progress(view.box.e, "", timeout_s, INSIDER)
            return KeptResult(**(await store.losses(progress))._asdict() if progress else {})
        result = await self._own_count(name, timeout_s - (monotonic() - started))
        if result is None:  # annulled
            return KeptResult()
        compressed = await asyncio.to_thread(zlib.compress, result)
        if len(compressed) > limits.MAX_KEPT_RESULT_BYTES or len(result) > limits.MAX_RESULT_BYTES:
            return ActOutcome.RESULT_TOO_LARGE
        return KeptResult(result=compressed)

    async def check_sealed_tie(
        self, fields: Mapping[str, object], timeout_s: float
    ) -> ActOutcome | None:
        """Return the rejection of a casting vote in a sealed election, if it needs the outcome.

        The state machine has only the outcome's hash, so it cannot see whether a motion is tied.
        A published outcome never changes, so the answer is still true when the action is applied.
        Raises NotCommitted and StoreError.
        """
        store = self.record_store
        e = _election_hash(fields)
        progress = await store.progress(e, "", timeout_s, INSIDER) if store and e else None
        if store is None or progress is None:
            return ActOutcome.ELECTION_NOT_FOUND
        if progress.source.annulled_because:
            return ActOutcome.ELECTION_ANNULLED
        if not progress.life.outcome:
            return ActOutcome.ELECTION_OPEN
        outcome = Outcome.read(await store.outcome(progress))
        view = await self._await_close(progress.terms.title, timeout_s, INSIDER)
        is_whole = not outcome.withheld and not (view and view.has_uncounted_paper)
        counted = results(progress.terms, outcome)
        for question, result in zip(progress.terms.questions, counted, strict=True):
            is_tied = is_whole and awaits_casting_vote(question, result)
            if question.id == fields.get("question") and not is_tied:
                return ActOutcome.NOT_TIED
        return None

    async def _own_count(self, name: str, timeout_s: float) -> bytes | None:
        """Return this node's count of a result that the cluster has, or None if it is annulled.

        A restarted node counts again. Meanwhile it raises NotCommitted, so that the client retries:
        another node may have given the result already. The count goes on.
        """
        try:
            async with asyncio.timeout(max(0.0, timeout_s)):
                return await asyncio.shield(self.counter.result(name))
        except TimeoutError:
            raise NotCommitted("this node is still counting the result") from None

    async def _sealed_result(self, view: ElectionView, timeout_s: float) -> ResultLookup:
        if self.record_store is None:
            return ResultLookup(Stage.OPENING, view)
        status = await sealed_result(self.record_store, view, self._clock_us(), timeout_s)
        if status.result:
            return _available(view, status.result, status.casting_votes)
        stage = Stage.UNPUBLISHED if status.is_counted else Stage.OPENING
        return ResultLookup(stage, view, waits_for=status.waits_for)

    async def _await_close(
        self, name: str, timeout_s: float, reader: Reader
    ) -> ElectionView | None:
        """Return an election, waiting briefly for a close or count that is due.

        A closed election changes only by an officer's action, which needs a majority. So without
        one it is read from the local state. Any other raises NotCommitted.
        """
        started = monotonic()
        try:
            view = await self._replica.read_latest(lambda s: find(s, name, reader), timeout_s / 2)
        except NotCommitted:
            view = await self._replica.read(lambda state: find(state, name, reader))
            if view is None or not view.is_over:
                raise
        left_s = timeout_s - (monotonic() - started)
        with suppress(TimeoutError):
            async with asyncio.timeout(min(CLOSE_WAIT_S, left_s)):
                while view is not None and self._is_due(view):
                    with suppress(TimeoutError):
                        async with asyncio.timeout(POLL_S):
                            await self._replica.wait_for_change()
                    view = await self._replica.read(lambda state: find(state, name, reader))
        return view

    def _is_due(self, view: ElectionView) -> bool:
        if not view.is_over:
            return self._clock_us() >= (view.deadline_us if view.closed else view.end_us)
        return bool(view.box.definition) and not (view.box.counted or view.annulled_because)


def _simple_result(view: ElectionView) -> bytes:
    """Return the result of a course election in the format of all results."""
    profile = {bytes((choice,)): count for choice, count in enumerate(view.box.counts)}
    definition = view.as_definition()
    if not definition:
        return b""
    return result_of(definition, view.terms, [profile], CountFacts(view.voted, Headcount(), {}))


def _available(view: ElectionView, result: bytes, casting: Mapping[str, bool]) -> ResultLookup:
    return ResultLookup(Stage.AVAILABLE, view, _counts(view, result), result, casting_votes=casting)


def _election_hash(fields: Mapping[str, object]) -> bytes:
    try:
        return from_base64(fields.get("election"))
    except ValueError:
        return b""


def _counts(view: ElectionView, result: bytes) -> Sequence[int]:
    """Return the votes per choice if the election has a single choosing question."""
    questions = view.terms.questions
    if len(questions) != 1 or questions[0].kind != "choosing":
        return ()
    return cast("list[int]", json.loads(result)["questions"][0]["counts"])


MIN_BALLOTS = 20
_SPOILT = SPOILT_PACKED.decode("latin-1")


class AnswerPage(NamedTuple):
    """A page of answers (canonical JSON) with their counts. `next_start` is 0 on the last page."""

    entries: Sequence[tuple[bytes, int]]
    next_start: int


class _Question(NamedTuple):
    question: Question
    profile: SortedView[int]


async def list_answers(  # noqa: PLR0913, PLR0917 - a question and a page
    replica: Replica,
    name: str,
    question_id: str,
    start: int,
    size: int,
    timeout_s: float,
    reader: Reader = ANYBODY,
) -> AnswerPage:
    """Return a page of the answers to a question. Raises Refusal and NotCommitted."""
    found = await replica.read_latest(
        lambda state: find_answers(reader.election(state, name), question_id), timeout_s
    )
    if isinstance(found, Refusal):
        raise found
    answers = (
        (to_json(unpack(found.question, packed.encode("latin-1"))), weight)
        for packed, weight in islice(found.profile.in_order(), start, start + size)
    )
    entries = fit_page(answers, limits.MAX_PAGE_BYTES, lambda entry: len(entry[0]) + 10)
    end = start + len(entries)
    return AnswerPage(entries, end if end < len(found.profile) else 0)


T = TypeVar("T")


def fit_page(items: Iterable[T], max_bytes: int, size_of: Callable[[T], int]) -> list[T]:
    """Return the first items that fit into a page. An oversized one gets a page of its own."""
    page = list[T]()
    for item in items:
        max_bytes -= size_of(item)
        if page and max_bytes < 0:
            break
        page.append(item)
    return page


def find_answers(election: Election | None, question_id: str) -> _Question | Refusal:
    """Return a question with its answers, or the refusal to export them."""
    if not holds(election, ContestBox):
        return not_found("election of that name with a definition")
    if election.deletion is not None:
        return election_deleted()
    contest = election.box
    if not contest.published or election.annulled_because:
        return _refused("there are no published results of this election")
    if election.voted.voters < MIN_BALLOTS:
        return _refused(
            f"there are fewer than {MIN_BALLOTS} ballots, so voters could be identified"
        )
    for question, profile in zip(contest.terms.questions, contest.profiles, strict=False):
        if question.id == question_id:
            if not (contest.terms.export or (question.kind == "choosing" and question.max == 1)):
                return _refused("this election's definition does not allow exporting ballots")
            answers = profile.copy()
            answers.delete_all([_SPOILT] if _SPOILT in answers else [])
            return _Question(question, answers)
    return invalid_field("question_id", "is that of no question of this election")


def _refused(why: str) -> Refusal:
    return Refusal(grpc.StatusCode.PERMISSION_DENIED, why)

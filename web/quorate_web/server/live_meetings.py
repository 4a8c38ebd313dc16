"""The meetings that phones follow through this process, read once for all of them.

Each phone has an event stream, which sleeps until this module wakes it. A `Snapshot` is a meeting
at one moment. Its `Scene` is the part that does not depend on attendance, and can outlive it.

Rule 1. A meeting is read again only when the nodes' feed reports a change. So the cost to the nodes
        does not depend on the number of phones. Without a feed it is read every POLL_S.
Rule 2. A change of attendance wakes only the phones of the members that it concerns.
Rule 3. A meeting that the nodes have not confirmed for STALE_S is stale, and phones are told so.
Rule 4. Every phone is woken each BEAT_S, so that it can tell silence from a dead connection.
Rule 5. A member has at most MAX_PHONES streams. A further one ends the oldest.
Rule 6. A meeting is kept with the read token that fetched it, and is given out for that token only.
Rule 7. The result of an earlier vote is read once, unless it waits for the chair's casting vote.
"""

import asyncio
import time
from collections import defaultdict
from collections.abc import Generator, Hashable, Iterable, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from quorate_client import (
    ElectionDetails,
    GetResultsOutcome,
    Meeting,
    MeetingState,
    MeetingSummary,
    MeetingVote,
    NotFound,
    QuorateError,
    SealedElection,
    VoteState,
    reading_with,
)
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.publishing.publication import Publication
from quorate_office.publishing import read_publication
from quorate_record.meetings import Proxy
from quorate_web.server.attachments import AttachmentCache
from quorate_web.server.cluster import ClusterClient

TICK_S = 0.05
POLL_S = 0.5
STALE_S = 3.0
BEAT_S = 3.0
MAX_PHONES = 4
MAX_MEETINGS = 16
"""Beyond this, the meetings that no phone follows are forgotten."""
_OVER = {VoteState.CLOSED, VoteState.PUBLISHED}
_WITH_ELECTION = {VoteState.OPEN, *_OVER}


@dataclass(frozen=True, slots=True)
class Agenda:
    """A meeting's rendered agenda: the markup of each item, and the events that send them."""

    items: list[str]
    events: list[bytes]


@dataclass(frozen=True, slots=True)
class Scene:
    """The current vote and the results: all that a meeting shows regardless of attendance."""

    election: ElectionDetails | None = None
    statements: Mapping[str, str] = field(default_factory=dict)
    """The candidates' long statements."""
    publication: Publication | None = None
    sealed: SealedElection | None = None
    """Set with the publication of a secret vote."""
    is_counting: bool = False
    """The result is due at any moment."""
    outcomes: Mapping[str, Publication] = field(default_factory=dict)
    """The results of the agenda's votes, by name."""
    rendered: dict[Hashable, bytes] = field(default_factory=dict, compare=False)
    """A cache of rendered events, by language and standing."""
    agenda: dict[str, Agenda] = field(default_factory=dict, compare=False)
    """A cache of the rendered agenda, by language."""


class _Versions(NamedTuple):
    """The counters of the nodes' feed. `feed` is None while there is no feed."""

    feed: int | None
    attendance: int


class Snapshot:
    """A meeting at one moment, with its proxies indexed by roll number."""

    def __init__(self, meeting: Meeting, scene: Scene) -> None:
        self.meeting = meeting
        self.scene = scene
        entitled = meeting.entitled
        self.holders = {proxy.member: proxy.holder for proxy in meeting.proxies}
        """The holder of each member's proxy."""
        self.holds = _by_holder(meeting.proxies)
        """The proxies that each holder has now."""
        self.voters = entitled.voters if entitled else {}
        """For each number that may cast in the current vote, the member that it stands for."""
        self.counted = frozenset(self.voters.values())
        """The members who have a ballot in the current vote, in person or by proxy."""
        at_opening = entitled.proxies if entitled else ()
        self.cards = _by_holder(proxy for proxy in at_opening if proxy.card in self.voters)
        """The proxies with which each holder may cast in the current vote."""
        self.rendered: dict[Hashable, bytes] = {}
        """A cache of the rendered attendance, by language."""

    def weight_of(self, number: int) -> int:
        """Return the weight of a member's or a card's ballot in the current vote."""
        entitled = self.meeting.entitled
        return entitled.weight_of(number) if entitled else 1

    @property
    def vote(self) -> MeetingVote | None:
        """The vote that was opened last, once members can see it."""
        current = self.meeting.current
        if current is None or current.state in {VoteState.PREPARED, VoteState.OPENING}:
            return None
        return current


def _by_holder(proxies: Iterable[Proxy]) -> Mapping[int, list[Proxy]]:
    held = defaultdict[int, list[Proxy]](list)
    for proxy in proxies:
        held[proxy.holder].append(proxy)
    return dict(held)


class Phone:
    """One event stream's subscription."""

    def __init__(self) -> None:
        self.woken = asyncio.Event()
        self.is_ended = False

    def end(self) -> None:
        """Ask the stream to finish."""
        self.is_ended = True
        self.woken.set()


class LiveMeeting:
    """One meeting, kept current while a phone follows it."""

    snapshot: Snapshot
    """Set once `read` has returned."""

    def __init__(
        self, client: ClusterClient, attachments: AttachmentCache, name: str, read_token: bytes
    ) -> None:
        self._client = client
        self._attachments = attachments
        self._name = name
        self._read_token = read_token
        self._phones: dict[int, list[Phone]] = {}
        self._tasks: list[asyncio.Task[None]] = []
        self._reading: asyncio.Task[None] | None = None
        self._versions = _Versions(feed=None, attendance=0)
        self._read_at = float("-inf")
        self._confirmed_at = float("-inf")
        self._has_snapshot = False
        self.phone_count = 0

    @property
    def is_stale(self) -> bool:
        """Whether the snapshot may be out of date by more than a moment."""
        return not self._is_current() and time.monotonic() - self._confirmed_at > STALE_S

    async def read(self, *, cached: bool = True) -> Snapshot:
        """Return the meeting. Raises NotFound, and what the client raises.

        Without `cached`, the answer is newer than the call. Concurrent callers share their reads.
        """
        if cached and self._is_current():
            return self.snapshot
        if not cached and self._reading is not None:
            await asyncio.shield(self._reading)  # it began too early
        if self._reading is None:
            with reading_with(self._read_token):
                self._reading = asyncio.create_task(self._refresh())
            self._reading.add_done_callback(_retrieve_exception)
        await asyncio.shield(self._reading)
        return self.snapshot

    @contextmanager
    def subscribe(self, number: int) -> Generator[Phone]:
        """Follow the meeting for the member with this roll number."""
        phone = Phone()
        phones = self._phones.setdefault(number, [])
        phones.append(phone)
        for oldest in phones[:-MAX_PHONES]:
            oldest.end()
        self.phone_count += 1
        if not self._tasks:
            self._tasks = [asyncio.create_task(self._follow()), asyncio.create_task(self._beat())]
        try:
            yield phone
        finally:
            self.phone_count -= 1
            phones.remove(phone)
            if not phones:
                del self._phones[number]
            if not self._phones:
                for task in self._tasks:
                    task.cancel()
                self._tasks = []

    def end_streams(self) -> None:
        """Make every phone connect again."""
        for phones in self._phones.values():
            for phone in phones:
                phone.end()

    def _current_versions(self) -> _Versions:
        return _Versions(self._client.feed_version, self._client.attendance_version)

    def _is_current(self) -> bool:
        versions = self._current_versions()
        if not self._has_snapshot or versions != self._versions:
            return False
        age_s = time.monotonic() - self._read_at
        if self.snapshot.scene.is_counting:
            return age_s < 2 * TICK_S
        return versions.feed is not None or age_s < POLL_S

    async def _follow(self) -> None:
        while True:
            try:
                await self.read()
            except NotFound:  # deleted
                self.end_streams()
            except QuorateError:
                await asyncio.sleep(POLL_S)
            else:
                self._confirmed_at = time.monotonic()
            await asyncio.sleep(TICK_S)

    async def _beat(self) -> None:
        while True:
            await asyncio.sleep(BEAT_S)
            self._wake(self._phones)

    def _wake(self, numbers: Iterable[int]) -> None:
        for number in numbers:
            for phone in self._phones.get(number, ()):
                phone.woken.set()

    async def _refresh(self) -> None:
        """Read a new snapshot, and wake the phones for which something has changed."""
        began = time.monotonic()
        versions = self._current_versions()
        before = self.snapshot if self._has_snapshot else None
        try:
            meeting = await self._client.get_meeting(self._name, numbers=True)
            has_same_outline = before is not None and _outline(before.meeting) == _outline(meeting)
            is_feed_quiet = versions.feed is not None and versions.feed == self._versions.feed
            if before and has_same_outline and is_feed_quiet and not before.scene.is_counting:
                scene = before.scene
            else:
                scene = await self._read_scene(meeting.current)
                known = before.scene.outcomes if before else {}
                scene = replace(scene, outcomes=await self._read_outcomes(meeting, scene, known))
        finally:
            self._reading = None

        if before and has_same_outline and _appearance(scene) == _appearance(before.scene):
            self.snapshot = Snapshot(meeting, before.scene)  # which keeps its rendered pages
            self._wake(_members_concerned(before.meeting, meeting))
        else:
            self.snapshot = Snapshot(meeting, scene)
            self._wake(self._phones)
        self._versions = versions
        self._read_at = began
        self._has_snapshot = True
        self._confirmed_at = time.monotonic()

    async def _read_outcomes(
        self, meeting: Meeting, scene: Scene, known: Mapping[str, Publication]
    ) -> dict[str, Publication]:
        """Return the results of the votes that are over. `scene` has that of the current one."""

        async def read_outcome(vote: MeetingVote) -> Publication | None:
            if meeting.current and vote.name == meeting.current.name:
                return scene.publication
            cached = known.get(vote.name)
            if cached is None or _awaits_chair(cached) or cached.has_unreviewed:
                with suppress(QuorateError):  # the agenda must not keep anybody from a ballot
                    return (await self._read_scene(vote)).publication
            return cached

        votes = [vote for vote in meeting.votes if vote.state in _OVER]
        outcomes = await asyncio.gather(*map(read_outcome, votes))
        return {
            vote.name: outcome for vote, outcome in zip(votes, outcomes, strict=True) if outcome
        }

    async def _read_scene(self, vote: MeetingVote | None) -> Scene:
        if vote is None or vote.state not in _WITH_ELECTION:
            return Scene()
        election = await self._client.get_election_details(vote.name)
        if vote.state == VoteState.OPEN:
            questions = election.definition.questions
            return Scene(election, await self._attachments.statements(self._client, questions))

        results = await self._client.get_results(vote.name)
        if results.outcome != GetResultsOutcome.AVAILABLE:
            due = {GetResultsOutcome.COUNTING, GetResultsOutcome.ELECTION_OPEN}
            return Scene(election, is_counting=results.outcome in due)
        if election.election.HasField("paper"):  # its deadline may have passed meanwhile
            election = await self._client.get_election_details(vote.name)
        sealed = None
        if vote.sealed:
            sealed = await self._client.get_sealed_election(vote.name, e=vote.sealed)
        publication = read_publication(vote.name, results, election, sealed=sealed)
        return Scene(election, publication=publication, sealed=sealed)


def _retrieve_exception(task: asyncio.Task[None]) -> None:
    """Keep asyncio from logging the error of a read whose callers have all gone."""
    if not task.cancelled():
        task.exception()


def _awaits_chair(publication: Publication) -> bool:
    return any(awaits_casting_vote(question, result) for question, result in publication.counted)


def _members_concerned(before: Meeting, after: Meeting) -> set[int]:
    """Return the numbers of those whose attendance, proxies or marks for paper have changed."""
    numbers = set(after.present ^ before.present)
    for proxy in set(after.proxies) ^ set(before.proxies):
        numbers |= {proxy.member, proxy.holder}
    marked = after.on_paper ^ before.on_paper
    numbers |= marked
    if marked and after.entitled:
        numbers |= {proxy.holder for proxy in after.entitled.proxies if proxy.card in marked}
    return numbers


def _outline(meeting: Meeting) -> object:
    """Return all of a meeting that a page shows, except for attendance, for comparing."""
    agenda = [(item.name, item.state, item.draft, item.awaits_paper) for item in meeting.agenda]
    current = (meeting.current.name, meeting.current.opened_us) if meeting.current else None
    in_debate = meeting.shown.name if meeting.shown else None
    return meeting.terms, meeting.state, agenda, current, in_debate, meeting.documents


def _appearance(scene: Scene) -> object:
    """Return all of a scene that a page shows beyond the outline, for comparing."""
    amendments = None
    if details := scene.election:
        amendments = (details.withdrawn, len(details.election.corrections.notices))
    return amendments, scene.outcomes, scene.is_counting


class LiveMeetings:
    """The meetings of one process, by name and read token."""

    def __init__(self) -> None:
        self._meetings: dict[tuple[str, bytes], LiveMeeting] = {}
        self.is_closed = False

    @property
    def phone_count(self) -> int:
        """The number of open event streams."""
        return sum(live.phone_count for live in self._meetings.values())

    async def get(
        self, client: ClusterClient, attachments: AttachmentCache, name: str, read_token: bytes
    ) -> LiveMeeting:
        """Return a meeting with a current snapshot. Raises NotFound, and what the client raises."""
        if (name, read_token) not in self._meetings:
            if len(self._meetings) >= MAX_MEETINGS:
                self._meetings = {
                    key: live for key, live in self._meetings.items() if live.phone_count
                }
            self._meetings[name, read_token] = LiveMeeting(client, attachments, name, read_token)
        live = self._meetings[name, read_token]
        await live.read()
        return live

    async def of_member(self, client: ClusterClient, token: bytes) -> list[MeetingSummary]:
        """Return a voter's meetings that have not ended. Nodes that fail or know none give none."""
        try:
            listed = await client.list_meetings(by=token)
        except QuorateError:
            return []
        meetings = list[MeetingSummary]()
        for summary in listed:
            if summary.state == MeetingState.ENDED:
                continue
            with suppress(NotFound):  # just deleted
                mine = await client.my_meeting(summary.name, token)
                if mine.is_member:
                    meetings.append(summary)
        return meetings

    def close(self) -> None:
        """End all event streams, because the server stops."""
        self.is_closed = True
        for live in self._meetings.values():
            live.end_streams()

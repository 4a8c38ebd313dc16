"""The meetings that phones follow through this process, read once for all of them.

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
    """What a meeting shows regardless of attendance. `rendered` keeps its pages, by viewer."""

    election: ElectionDetails | None = None
    statements: Mapping[str, str] = field(default_factory=dict)
    publication: Publication | None = None
    sealed: SealedElection | None = None
    """Set with the publication of a secret vote."""
    is_counting: bool = False
    """The result is due at any moment."""
    outcomes: Mapping[str, Publication] = field(default_factory=dict)
    """The results of the agenda's votes, by name."""
    rendered: dict[Hashable, bytes] = field(default_factory=dict, compare=False)
    agenda: dict[str, Agenda] = field(default_factory=dict, compare=False)
    """By language."""


class Snapshot:
    """A meeting at one moment, with its proxies indexed by roll number."""

    def __init__(self, meeting: Meeting, scene: Scene) -> None:
        self.meeting = meeting
        self.scene = scene
        self.holders = {proxy.member: proxy.holder for proxy in meeting.proxies}
        self.holds = _by_holder(meeting.proxies)
        self.weight_of = meeting.entitled.weight_of if meeting.entitled else lambda _: 1
        self.voters = meeting.entitled.voters if meeting.entitled else {}
        """For each number that may cast in the current vote, the member that it stands for."""
        self.counted = frozenset(self.voters.values())
        fixed = meeting.entitled.proxies if meeting.entitled else ()
        self.cards = _by_holder(proxy for proxy in fixed if proxy.card in self.voters)
        self.rendered: dict[Hashable, bytes] = {}

    @property
    def vote(self) -> MeetingVote | None:
        """The vote that was opened last, once members can see it."""
        current = self.meeting.current
        is_hidden = current is None or current.state in {VoteState.PREPARED, VoteState.OPENING}
        return None if is_hidden else current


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
        self._versions: tuple[int | None, int] = (None, 0)
        self._read_at = self._confirmed_at = float("-inf")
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
            self._reading.add_done_callback(lambda task: task.cancelled() or task.exception())
        await asyncio.shield(self._reading)
        return self.snapshot

    @contextmanager
    def subscribe(self, number: int) -> Generator[Phone]:
        """Follow the meeting for the member with this roll number."""
        phone = Phone()
        own = self._phones.setdefault(number, [])
        own.append(phone)
        for oldest in own[:-MAX_PHONES]:
            oldest.end()
        self.phone_count += 1
        if not self._tasks:
            self._tasks = [asyncio.create_task(each()) for each in (self._follow, self._beat)]
        try:
            yield phone
        finally:
            self.phone_count -= 1
            own.remove(phone)
            if not own:
                del self._phones[number]
            while self._tasks and not self._phones:
                self._tasks.pop().cancel()

    def end_streams(self) -> None:
        """Make every phone connect again."""
        for phones in self._phones.values():
            for phone in phones:
                phone.end()

    def _is_current(self) -> bool:
        now = self._client.feed_version, self._client.attendance_version
        if not self._has_snapshot or now != self._versions:
            return False
        age_s = time.monotonic() - self._read_at
        if self.snapshot.scene.is_counting:
            return age_s < 2 * TICK_S
        return now[0] is not None or age_s < POLL_S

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
        began = time.monotonic()
        versions = self._client.feed_version, self._client.attendance_version
        before = self.snapshot if self._has_snapshot else None
        try:
            meeting = await self._client.get_meeting(self._name, numbers=True)
            is_same = before is not None and _outline(before.meeting) == _outline(meeting)
            is_unchanged = versions[0] is not None and versions[0] == self._versions[0]
            if before and is_same and is_unchanged and not before.scene.is_counting:
                scene = before.scene
            else:
                scene = await self._read_scene(meeting.current)
                known = before.scene.outcomes if before else {}
                scene = replace(scene, outcomes=await self._read_outcomes(meeting, scene, known))
        finally:
            self._reading = None
        if before and is_same and _is_alike(scene, before.scene):
            self.snapshot = Snapshot(meeting, before.scene)
            self._wake(meeting.present ^ before.meeting.present)
            for proxy in set(meeting.proxies) ^ set(before.meeting.proxies):
                self._wake((proxy.member, proxy.holder))
            if marked := meeting.on_paper ^ before.meeting.on_paper:
                fixed = meeting.entitled.proxies if meeting.entitled else ()
                self._wake({*marked, *(each.holder for each in fixed if each.card in marked)})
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

        async def outcome(vote: MeetingVote) -> Publication | None:
            if meeting.current and vote.name == meeting.current.name:
                return scene.publication
            found = known.get(vote.name)
            if found is None or any(awaits_casting_vote(*each) for each in found.counted):
                with suppress(QuorateError):  # the agenda must not keep anybody from a ballot
                    return (await self._read_scene(vote)).publication
            return found

        over = [each for each in meeting.votes if each.state in _OVER]
        results = zip(over, await asyncio.gather(*map(outcome, over)), strict=True)
        return {vote.name: found for vote, found in results if found}

    async def _read_scene(self, vote: MeetingVote | None) -> Scene:
        if vote is None or vote.state not in _WITH_ELECTION:
            return Scene()
        election = await self._client.get_election_details(vote.name)
        if vote.state == VoteState.OPEN:
            questions = election.definition.questions
            return Scene(election, await self._attachments.statements(self._client, questions))
        results = await self._client.get_results(vote.name)
        if results.outcome == GetResultsOutcome.AVAILABLE:
            if election.election.HasField("paper"):  # its deadline may have passed meanwhile
                election = await self._client.get_election_details(vote.name)
            e = vote.sealed
            sealed = await self._client.get_sealed_election(vote.name, e=e) if e else None
            publication = read_publication(vote.name, results, election, sealed=sealed)
            return Scene(election, publication=publication, sealed=sealed)
        due = {GetResultsOutcome.COUNTING, GetResultsOutcome.ELECTION_OPEN}
        return Scene(election, is_counting=results.outcome in due)


def _outline(meeting: Meeting) -> object:
    """Return all of a meeting that a page shows, except for attendance."""
    votes = [(each.name, each.state, each.draft, each.awaits_paper) for each in meeting.agenda]
    current = meeting.current and (meeting.current.name, meeting.current.opened_us)
    return meeting.terms, meeting.state, votes, current, meeting.shown and meeting.shown.name


def _is_alike(one: Scene, other: Scene) -> bool:
    """Return whether two scenes of one outline look the same. The election's turnout may differ."""
    shown = [
        (each.election and _amendments(each.election), each.outcomes, each.is_counting)
        for each in (one, other)
    ]
    return shown[0] == shown[1]


def _amendments(details: ElectionDetails) -> object:
    return details.withdrawn, len(details.election.corrections.notices)


class LiveMeetings:
    """The meetings of one process, by name and read token."""

    def __init__(self) -> None:
        self._meetings: dict[tuple[str, bytes], LiveMeeting] = {}
        self.is_closed = False

    @property
    def phone_count(self) -> int:
        """The number of open event streams."""
        return sum(each.phone_count for each in self._meetings.values())

    async def get(
        self, client: ClusterClient, attachments: AttachmentCache, name: str, read_token: bytes
    ) -> LiveMeeting:
        """Return a meeting with a current snapshot. Raises NotFound, and what the client raises."""
        if (name, read_token) not in self._meetings:
            if len(self._meetings) >= MAX_MEETINGS:
                self._meetings = {
                    key: each for key, each in self._meetings.items() if each.phone_count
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
        own = list[MeetingSummary]()
        for each in (each for each in listed if each.state != MeetingState.ENDED):
            with suppress(NotFound):  # just deleted
                if (await client.my_meeting(each.name, token)).is_member:
                    own.append(each)
        return own

    def close(self) -> None:
        """End all event streams, because the server stops."""
        self.is_closed = True
        for each in self._meetings.values():
            each.end_streams()

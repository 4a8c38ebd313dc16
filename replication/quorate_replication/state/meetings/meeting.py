"""A meeting with its agenda, and the copy-on-write table of all meetings.

The agenda is a list of items, each a `Vote`, even if it has no questions to vote on. A vote keeps
its draft and, from its opening on, its entitled set: the members and voting cards that have a
ballot in it. A voting card is the entry with which a proxy's holder votes; see `attendance.py`.

Everything else about a vote is in the election of the same name. Deleting that election's ballots
leaves only the totals of the set. The attendance is deleted once all opened votes have lost theirs.

This file holds the data. `commands/meetings.py` has the rules for changing it.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from enum import IntEnum
from functools import lru_cache
from typing import NamedTuple

from quorate_counting.rules import Presence
from quorate_proto.internal import snapshot_pb2 as pb
from quorate_proto.signing.encoding import from_json, to_json
from quorate_record.meetings import EntitledSet, MeetingTerms, VoteDraft
from quorate_replication.state.access import PUBLIC, Access
from quorate_replication.state.collections import SortedMap
from quorate_replication.state.limits import PARTICIPANTS_PER_RECORD, batched
from quorate_replication.state.meetings.attendance import Attendance, Event, Kind

EVENT_BYTES = 300
"""The memory that one change of attendance takes with its indexes, as the quota counts it."""


class Stage(IntEnum):
    """A meeting's stage. The numbers are stored, and are those of `quorate.v1`."""

    PLANNED = 1
    OPEN = 2
    ENDED = 3


@lru_cache(16)
def parse_entitled(written: bytes) -> EntitledSet:
    """Parse an entitled set, which every ballot of an open vote needs. Raises ValueError."""
    return EntitledSet.read(written)


class Vote(NamedTuple):
    """One item of the agenda. All fields after `draft` are set by the opening."""

    name: str
    draft: bytes
    entitled: bytes = b""
    """The entitled set, as canonical JSON."""
    presence: Presence | None = None
    """The totals of `entitled`. They are copied, so that showing the agenda parses no sets."""
    turn: int = 0
    """Its place in the order of opening, from 1; 0 if it has not been opened."""
    opened_us: int = 0
    hands_us: int = 0
    """When the totals of its show of hands were entered, or 0. The show was held at `opened_us`."""

    @property
    def is_deleted(self) -> bool:
        """Whether it was opened, and its entitled set has since been deleted."""
        return self.presence is not None and not self.entitled

    @property
    def has_questions(self) -> bool:
        """Whether it can be voted on.

        Searching the draft's bytes saves parsing it. JSON escapes the quotes inside a text, so only
        the field `questions` itself can match.
        """
        return b'"questions":' in self.draft

    @property
    def election_name(self) -> str:
        """The name of its election. Only one that is held in advance has another than its own."""
        if b'"election":' not in self.draft:  # as in `has_questions`
            return self.name
        return VoteDraft.read(self.draft).election or self.name

    def prepared(self) -> "Vote":
        """Return the vote as it was before its opening."""
        return Vote(self.name, self.draft)

    def save(self) -> pb.MeetingVoteState:
        """Return its part of a snapshot."""
        record = pb.MeetingVoteState(
            name=self.name,
            draft=self.draft,
            entitled=self.entitled,
            turn=self.turn,
            opened_us=self.opened_us,
            hands_us=self.hands_us,
        )
        if self.presence is not None and not self.entitled:  # otherwise the set has the totals
            record.presence = to_json(self.presence.as_json())
        return record

    @classmethod
    def load(cls, record: pb.MeetingVoteState) -> "Vote":
        """Restore it from a snapshot. Raises ValueError."""
        VoteDraft.read(record.draft)  # only to check it
        presence = EntitledSet.read(record.entitled).presence if record.entitled else None
        if record.presence:
            presence = Presence.from_json(from_json(record.presence))
        return cls(
            name=record.name,
            draft=record.draft,
            entitled=record.entitled,
            presence=presence,
            turn=record.turn,
            opened_us=record.opened_us,
            hands_us=record.hands_us,
        )


@dataclass(slots=True)
class Meeting:
    """One meeting. Times are microseconds since 1970 UTC."""

    name: str
    terms: MeetingTerms
    stage: Stage = Stage.PLANNED
    began_us: int = 0
    ended_us: int = 0
    votes: tuple[Vote, ...] = ()
    """The agenda in its order, including the items without a vote."""
    attendance: Attendance = field(default_factory=Attendance)
    requests: dict[int, tuple[bytes, ...]] = field(default_factory=dict[int, tuple[bytes, ...]])
    """By member, short hashes of their latest check-ins and check-outs, to recognise repeats."""
    access: Access = PUBLIC
    shown: str = ""
    """The name of the unopened vote that the chair is showing to the members, or empty."""

    @property
    def electorate_id(self) -> bytes:
        """The id of its electorate, or empty if its members are the roll's voters."""
        return self.terms.meeting_id if self.terms.has_electorate else b""

    def copy(self) -> "Meeting":
        """Return an independent copy."""
        return replace(self, attendance=self.attendance.copy(), requests=self.requests.copy())

    def vote(self, name: str) -> Vote | None:
        """Return the vote of that name. An item without questions is no vote, and never opens."""
        item = self.item(name)
        return item if item is not None and item.has_questions else None

    def item(self, name: str) -> Vote | None:
        """Return the item of that name, with or without a vote."""
        return next((item for item in self.votes if item.name == name), None)

    @property
    def current(self) -> Vote | None:
        """The vote that was opened last, even if it has closed; None before the first."""
        opened = (vote for vote in self.votes if vote.turn)
        return max(opened, key=lambda vote: vote.turn, default=None)

    @property
    def is_attendance_deleted(self) -> bool:
        """Whether votes were opened, and all of those are deleted."""
        return self.current is not None and not any(vote.entitled for vote in self.votes)

    def update(self, vote: Vote) -> None:
        """Replace the vote that has the same name."""
        self.votes = tuple(vote if item.name == vote.name else item for item in self.votes)

    @property
    def size_bytes(self) -> int:
        """Its approximate size, for the quota."""
        agenda_bytes = sum(len(vote.draft) + len(vote.entitled) for vote in self.votes)
        return len(self.terms.written) + agenda_bytes + self.attendance.revision * EVENT_BYTES

    def records(self) -> Iterator[pb.SnapshotRecord]:
        """Yield its snapshot records."""
        yield pb.SnapshotRecord(
            meeting=pb.MeetingRecord(
                name=self.name,
                terms=self.terms.written,
                stage=self.stage,
                began_us=self.began_us,
                ended_us=self.ended_us,
                access=self.access.save(),
                shown=self.shown,
            )
        )
        for part in self._parts():
            yield pb.SnapshotRecord(meeting_part=part)

    def _parts(self) -> Iterator[pb.MeetingPart]:
        for vote in self.votes:
            yield pb.MeetingPart(vote=vote.save())
        for events in batched(iter(self.attendance.journal), PARTICIPANTS_PER_RECORD):
            yield pb.MeetingPart(events=(pb.AttendanceState(**event._asdict()) for event in events))
        for members in batched(iter(sorted(self.requests)), PARTICIPANTS_PER_RECORD):
            requests = [
                pb.CheckInRequests(member=member, hashes=self.requests[member])
                for member in members
            ]
            yield pb.MeetingPart(requests=requests)


class Meetings:
    """All meetings. Every change of one must start with `mutable`."""

    def __init__(self) -> None:
        self.by_name = SortedMap[Meeting]()
        self._of_vote: dict[str, str] = {}  # each meeting's name, by the names of its votes
        self._in_advance: dict[str, set[str]] = {}  # items' names, by the election that they name
        self._unshared: set[str] = set()  # names of the meetings that no frozen view shares

    def get(self, name: str) -> Meeting | None:
        """Return the meeting of that name."""
        return self.by_name.get(name)

    def of_vote(self, name: str) -> Meeting | None:
        """Return the meeting that has a vote of that name."""
        return self.by_name[self._of_vote[name]] if name in self._of_vote else None

    def find_vote(self, name: str) -> tuple[Meeting, Vote] | None:
        """Return the vote of that name with its meeting. An item without questions is no vote."""
        meeting = self.of_vote(name)
        if meeting is None:
            return None
        vote = meeting.vote(name)
        return None if vote is None else (meeting, vote)

    def item_of(self, election_name: str) -> str:
        """Return the name of the item that an election decides in advance, or ""."""
        return min(self._in_advance.get(election_name, ()), default="")

    def uses_name(self, name: str) -> bool:
        """Return whether a meeting or a vote has the name."""
        return name in self._of_vote or name in self.by_name

    @property
    def size_bytes(self) -> int:
        """The approximate size of all meetings."""
        return sum(meeting.size_bytes for meeting in self.by_name.values())

    def add(self, meeting: Meeting) -> None:
        """Add a meeting without votes, whose name is free."""
        self.by_name[meeting.name] = meeting
        self._unshared.add(meeting.name)

    def remove(self, meeting: Meeting) -> None:
        """Remove a meeting, and free the names of its votes."""
        self.set_votes(meeting, ())
        del self.by_name[meeting.name]
        self._unshared.discard(meeting.name)

    def mutable(self, meeting: Meeting) -> Meeting:
        """Return the meeting for changing. It is copied first if a frozen view shares it."""
        if meeting.name not in self._unshared:
            self.add(meeting.copy())
        return self.by_name[meeting.name]

    def set_votes(self, meeting: Meeting, votes: tuple[Vote, ...]) -> None:
        """Replace a meeting's agenda."""
        meeting = self.mutable(meeting)
        for vote in meeting.votes:
            del self._of_vote[vote.name]
            self._in_advance.get(vote.election_name, set()).discard(vote.name)
        for vote in votes:
            if vote.election_name != vote.name:
                self._in_advance.setdefault(vote.election_name, set()).add(vote.name)
        meeting.votes = votes
        self._of_vote.update((vote.name, meeting.name) for vote in votes)

    def reset_vote(self, name: str) -> None:
        """Undo the opening of a vote whose election is removed. Any other name changes nothing."""
        if meeting_and_vote := self.find_vote(name):
            meeting, vote = meeting_and_vote
            self.mutable(meeting).update(vote.prepared())

    def delete_entitled(self, name: str) -> None:
        """Delete the entitled set of the vote of that name. Any other name changes nothing."""
        if meeting_and_vote := self.find_vote(name):
            meeting, vote = meeting_and_vote
            self.mutable(meeting).update(vote._replace(entitled=b""))

    def delete_attendance(self, meeting: Meeting) -> None:
        """Delete a meeting's attendance and proxies."""
        meeting = self.mutable(meeting)
        meeting.attendance = Attendance()
        meeting.requests = {}

    def freeze(self) -> tuple[Meeting, ...]:
        """Return all meetings in the order of their names. Later changes go to copies."""
        self._unshared.clear()
        return tuple(self.by_name.values())

    def load(self, record: pb.MeetingRecord) -> Meeting:
        """Add a meeting from a snapshot. Raises ValueError."""
        terms = MeetingTerms.read(record.terms)
        stage = Stage(record.stage)
        meeting = Meeting(record.name, terms, stage, record.began_us, record.ended_us)
        meeting.access = Access.load(record.access)
        meeting.shown = record.shown
        self.add(meeting)
        return meeting

    def load_part(self, meeting: Meeting, part: pb.MeetingPart) -> None:
        """Add a vote, events or requests from a snapshot. Raises ValueError."""
        if part.HasField("vote"):
            if self.uses_name(part.vote.name):
                raise ValueError(f"the vote {part.vote.name!r} appears twice")
            self.set_votes(meeting, (*meeting.votes, Vote.load(part.vote)))

        for saved in part.events:
            event = Event(
                Kind(saved.kind), saved.member, saved.at_us, saved.at_door, saved.holder, saved.card
            )
            try:
                meeting.attendance.append(event)
            except KeyError:
                raise ValueError("a proxy ends that was never given") from None

        for requests in part.requests:
            meeting.requests[requests.member] = tuple(requests.hashes)

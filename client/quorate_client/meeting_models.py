"""The results of the client's calls about general meetings.

Members and voting cards are named by their numbers on the signed roll. Times are microseconds since
1970 UTC, and 0 where there is none.
"""

from dataclasses import dataclass, field
from datetime import datetime

from quorate_client.models import ActionOutcome, ActionResult, Outcome
from quorate_counting.decision import check_quorum
from quorate_counting.result import QuorumCheck
from quorate_counting.rules import Presence
from quorate_proto.v1.attachment_pb2 import Document
from quorate_record.meetings import PAPER_S, EntitledSet, MeetingTerms, Proxy, VoteDraft


class MeetingState(Outcome):
    """A meeting's state. Members check in and vote only while it is OPEN."""

    PLANNED = 1
    OPEN = 2
    ENDED = 3


class VoteState(Outcome):
    """A vote's state. A secret vote is OPENING until the nodes have signed its announcement."""

    PREPARED = 1
    OPENING = 2
    OPEN = 3
    CLOSED = 4
    PUBLISHED = 5
    ANNULLED = 6


class CheckInOutcome(Outcome):
    """Whether a member was checked in or out, or why not."""

    DONE = 1
    INVALID_TOKEN = 2
    MEETING_NOT_FOUND = 3
    MEETING_NOT_OPEN = 4
    MEETING_ENDED = 5
    NOT_A_MEMBER = 6
    AT_DOOR_ONLY = 7
    MEETING_FULL = 8


class AttendanceKind(Outcome):
    """The kind of an `AttendanceEvent`."""

    ARRIVED = 1
    LEFT = 2
    PROXY_GIVEN = 3
    PROXY_ENDED = 4


@dataclass(frozen=True, slots=True)
class MeetingResult(ActionResult):
    """The result of a signed action on a meeting. It is true if the outcome is DONE."""

    def __bool__(self) -> bool:
        return self.outcome is ActionOutcome.DONE


@dataclass(frozen=True, slots=True)
class VoteResult(MeetingResult):
    """The result of `put_vote`. `name` is the vote's name, and later that of its election."""

    name: str = ""


@dataclass(frozen=True, slots=True)
class OpenResult(MeetingResult):
    """The result of `open_vote`, with the `entitled` set that it fixed."""

    entitled: EntitledSet | None = None


@dataclass(frozen=True, slots=True)
class ProxyResult(MeetingResult):
    """The result of `give_proxy`: the voting card's number and code.

    `derived` says that the holder's phone can derive the code. If it cannot, the holder needs
    `code` for secret votes. `code` is empty if the proxy already existed and its code is not
    derived.
    """

    card: int = 0
    code: str = field(default="", repr=False)
    derived: bool = False


@dataclass(frozen=True, slots=True)
class HeldProxy:
    """A proxy that a voter holds. `display_name` is the name of the member who gave it."""

    member: int
    card: int
    display_name: str


@dataclass(frozen=True, slots=True)
class MyBallot:
    """A ballot that a voter may cast. `card` is 0 for their own."""

    member: int
    card: int
    display_name: str
    weight: int
    voted: bool
    on_paper: bool = False


@dataclass(frozen=True, slots=True)
class MyMeeting:
    """A voter's part in a meeting.

    Attributes:
        represented_by: the display name of the holder of the voter's proxy, if they have given one.
        vote: the name of the vote that was opened last. `ballots` are the voter's ballots in it.
        token: a login token that lasts until `token_ends`, 12 hours after the login. It is empty
            for somebody who is not a member, and once the meeting has ended.
        read_token: the token for `reading_with`, if the meeting is for members only.
        needs_other_code: the voter is a member, but must use the code in this meeting's invitation.
        is_guest: the voter only holds proxies. `is_member` is set too.
    """

    number: int
    name: str
    display_name: str
    is_member: bool
    present: bool
    represented_by: str = ""
    holds: tuple[HeldProxy, ...] = ()
    vote: str = ""
    ballots: tuple[MyBallot, ...] = ()
    token: bytes = field(default=b"", repr=False)
    token_ends: datetime | None = None
    read_token: bytes = field(default=b"", repr=False)
    needs_other_code: bool = False
    is_guest: bool = False


@dataclass(frozen=True, slots=True)
class CheckInResult:
    """The result of a check-in. It is true if the outcome is DONE.

    `mine` is the member's part in the meeting. It is None in the result of `set_attendance`.
    """

    outcome: CheckInOutcome
    mine: MyMeeting | None = None

    def __bool__(self) -> bool:
        return self.outcome is CheckInOutcome.DONE


@dataclass(frozen=True, slots=True)
class MeetingVote:
    """A vote of a meeting.

    Attributes:
        name: its name on the agenda. It is also its `election`, unless that is held in advance.
        presence: the attendance that was fixed when the vote opened.
        ballots: how many ballots were cast so far.
        sealed: the election hash of a secret vote, once it is announced.
        deleted: whether its ballots and its entitled set are deleted.
        takes_paper: whether it has opened, and allows paper ballots.
        awaits_paper: whether it is CLOSED, and its count waits for the paper ballots.
        hands_us: for a show of hands, when it was entered. `opened_us` is when it was held.
        held: whether it is CLOSED, and a restore keeps it from being counted.
    """

    name: str
    draft: VoteDraft
    state: VoteState
    presence: Presence | None = None
    ballots: int = 0
    opened_us: int = 0
    closed_us: int = 0
    sealed: bytes = b""
    deleted: bool = False
    takes_paper: bool = False
    paper_marks: int = 0
    paper_ballots: int = 0
    awaits_paper: bool = False
    hands_us: int = 0
    held: bool = False

    @property
    def election(self) -> str:
        """The name of its election, for `cast_vote`, `close_election` and `get_results`."""
        return self.draft.election or self.name

    @property
    def has_own_election(self) -> bool:
        """Whether it has opened in advance. It then has that election's state, and no presence."""
        return self.draft.in_advance and self.state != VoteState.PREPARED

    @property
    def paper_deadline_us(self) -> int:
        """The time until which it waits for its paper ballots; 0 unless it `awaits_paper`."""
        if not self.awaits_paper:
            return 0
        return self.closed_us + PAPER_S * 1_000_000


@dataclass(frozen=True, slots=True)
class Meeting:
    """A meeting as it is now.

    `present`, `proxies`, `entitled` and `on_paper` are filled in only if you pass `numbers=True`
    to `get_meeting`.

    Attributes:
        revision: how often attendance and proxies have changed.
        votes: the votes, in the order of the agenda.
        current: the vote that was opened last.
        proxies: all valid proxies, including those whose holder is absent.
        entitled: the members and proxies that may vote in `current`.
        members_only: whether its terms restrict it to members, and no officer has made it public.
        shown: the unopened vote that the chair shows to the members.
        on_paper: the members and cards that are marked for paper in `current`.
        without_vote: the items on which the meeting itself takes no vote, as pairs of the position
            in `agenda`, from 1, and the item. They have no questions, or have opened in advance.
        documents: its own, and then those of its items. Withdrawn ones are listed too.
    """

    name: str
    terms: MeetingTerms
    state: MeetingState
    revision: int
    presence: Presence
    votes: tuple[MeetingVote, ...] = ()
    current: MeetingVote | None = None
    began_us: int = 0
    ended_us: int = 0
    present: frozenset[int] = frozenset()
    proxies: tuple[Proxy, ...] = ()
    entitled: EntitledSet | None = None
    members_only: bool = False
    shown: MeetingVote | None = None
    on_paper: frozenset[int] = frozenset()
    without_vote: tuple[tuple[int, MeetingVote], ...] = ()
    documents: tuple[Document, ...] = ()

    @property
    def agenda(self) -> list[MeetingVote]:
        """The votes and the items without a vote, in their order."""
        items = list(self.votes)
        for position, item in self.without_vote:
            items.insert(position - 1, item)
        return items

    @property
    def advance_votes(self) -> list[MeetingVote]:
        """The items whose voting opens with the notice, whether it has opened or not."""
        return [item for item in self.agenda if item.draft.in_advance]

    @property
    def quorum(self) -> QuorumCheck | None:
        """The attendance against the meeting's quorum, or None if it has none.

        A quorum of ballots is checked against the members who could vote now.
        """
        quorum = self.terms.quorum
        if quorum is None:
            return None
        return check_quorum(quorum, self.presence.voting, self.presence.members, self.presence)

    @property
    def is_attendance_deleted(self) -> bool:
        """Whether attendance and proxies were deleted, as they are once all opened votes are."""
        opened_votes = [vote for vote in self.votes if vote.presence]
        return bool(opened_votes) and all(vote.deleted for vote in opened_votes)

    def item(self, name: str) -> MeetingVote | None:
        """Return the agenda's item of that name, with or without a vote, or None."""
        return next((item for item in self.agenda if item.name == name), None)

    def vote(self, name: str) -> MeetingVote | None:
        """Return the vote of that name, or None."""
        return next((vote for vote in self.votes if vote.name == name), None)


@dataclass(frozen=True, slots=True)
class MeetingSummary:
    """A meeting in a list. `starts_us` is its planned start."""

    name: str
    title: str
    state: MeetingState
    starts_us: int
    groups: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class AttendanceEvent:
    """One change of attendance or of a proxy. `at_door` says that an officer recorded it."""

    kind: AttendanceKind
    member: int
    holder: int
    card: int
    at_us: int
    at_door: bool

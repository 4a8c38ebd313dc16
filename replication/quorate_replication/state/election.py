"""One election: its end, who is eligible, who has voted, and its ballot box.

Turnout and quorums count as eligible everybody who could vote at any time while it was open:

Rule 1: a name counts once, however often it leaves and returns, as it has only one ballot.
Rule 2: it counts with the greatest weight that it had while entitled, so the ballots never weigh
        more than the eligible.
Rule 3: after the end their number never changes.

In a meeting's vote they are fixed at the opening instead; see `commands/meetings.py`.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Generic, NamedTuple, Self, TypeGuard

from typing_extensions import TypeVar

from quorate_counting.questions import Question
from quorate_counting.rules import Headcount, Presence
from quorate_proto.internal import snapshot_pb2 as pb
from quorate_record.meetings import EntitledSet
from quorate_replication.state import limits
from quorate_replication.state.access import PUBLIC, Access
from quorate_replication.state.ballot_box import BallotBox, VoteError, read_vote
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.collections import SortedMap
from quorate_replication.state.meetings.meeting import parse_entitled
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.paper import Mark, Paper


@dataclass(slots=True)
class Eligible:
    """The eligible voters. Until the end, only their difference from the roll is stored."""

    final: Headcount | None = None
    """Its size, once that can no longer change."""
    surplus: Headcount = field(default_factory=Headcount)
    """What `former` adds to the voters entitled now."""
    former: SortedMap[int] = field(default_factory=SortedMap[int])
    """By name, the greatest weight of each voter who now has less, or is no longer entitled."""

    def copy(self) -> "Eligible":
        """Return an independent copy."""
        return replace(self, former=self.former.copy())

    def size(self, entitled_now: Headcount) -> Headcount:
        """Return how many voters it has, and their weight."""
        if self.final is not None:
            return self.final
        return Headcount(
            entitled_now.voters + self.surplus.voters, entitled_now.weight + self.surplus.weight
        )

    def change(self, name: str, before: int, after: int) -> None:
        """Record that a voter's weight changed while voting is open; 0 means not entitled."""
        counted = self.former.get(name, before)
        greatest = max(counted, after)
        was_gone = counted > 0 and not before
        is_gone = greatest > 0 and not after
        self.surplus = Headcount(
            self.surplus.voters + is_gone - was_gone,
            self.surplus.weight + (greatest - after) - (counted - before),
        )
        if greatest > after:
            self.former[name] = greatest
        elif name in self.former:
            del self.former[name]

    def finalize(self, size: Headcount) -> None:
        """Fix its size for good, and forget the names."""
        self.final, self.surplus, self.former = size, Headcount(), SortedMap[int]()


class Deletion(NamedTuple):
    """When an election's ballots were deleted, and what is kept in their place."""

    at_us: int
    ballots: int
    result: bytes = b""
    """Of an election with a definition: the result, compressed with zlib."""
    unopened: int = 0
    """Of a sealed election: the ballots that did not open. `copies` were left out."""
    copies: int = 0
    withheld_ballots: int = 0
    """Of a sealed election: the ballots that stayed sealed. The next is their weight."""
    withheld_weight: int = 0
    missing_weight: int = 0
    """From format 7, the properties of `Election` with this name and the next."""
    disputed_marks: int | None = None


class Restore(NamedTuple):
    """A restore: the time of the data that it brought back, and its own."""

    to_us: int
    at_us: int

    def save(self) -> pb.RestoreState:
        """Return its part of a snapshot."""
        return pb.RestoreState(to_us=self.to_us, at_us=self.at_us)

    @classmethod
    def load(cls, record: pb.RestoreState) -> Self:
        """Read it from a snapshot."""
        return cls(record.to_us, record.at_us)


@dataclass(slots=True)
class Corrections:
    """What officers have changed since the announcement, apart from the end."""

    added: int = 0
    may_add: int = 0
    rekeyed: int = 0
    notices: tuple[bytes, ...] = ()
    """Their rows of the audit log."""
    disputed: dict[int, int] = field(default_factory=dict[int, int])
    """The weight of each disputed ballot, by its entry's number."""

    def save(self) -> pb.CorrectionsState | None:
        """Return its part of a snapshot record, if it has one."""
        if self == Corrections():
            return None
        return pb.CorrectionsState(
            added=self.added,
            may_add=self.may_add,
            rekeyed=self.rekeyed,
            notices=self.notices,
            disputed=self.disputed.keys(),
            disputed_weights=self.disputed.values(),
        )

    @classmethod
    def load(cls, record: pb.CorrectionsState) -> Self:
        """Restore it from a snapshot. Raises ValueError."""
        disputed = dict(zip(record.disputed, record.disputed_weights, strict=True))
        return cls(record.added, record.may_add, record.rekeyed, tuple(record.notices), disputed)


Box_co = TypeVar("Box_co", bound=BallotBox, default=BallotBox, covariant=True)


@dataclass(slots=True)
class Election(Generic[Box_co]):
    """An election. Who voted (`participation`) is kept apart from the answers (`box`).

    `participation` maps each voter to the request id of their ballot, or to the encrypted ballot in
    a sealed election. Times are microseconds since 1970 UTC.
    """

    name: str
    creator: str
    request_id: bytes
    box: Box_co
    end_us: int
    born_closed: bool
    participation: SortedMap[bytes] = field(default_factory=SortedMap[bytes])
    extensions: dict[bytes, int] = field(default_factory=dict[bytes, int])
    late: SortedMap[tuple[bytes, ...]] = field(default_factory=SortedMap[tuple[bytes, ...]])
    """By voter, the requests that only the proposer's clock found late. They are remembered, or a
    repeat through a node with a slower clock would be counted.
    """
    late_extensions: tuple[bytes, ...] = ()
    """Extensions, and withdrawals of candidates, that were rejected in the same way."""
    annulled_because: str = ""
    """An officer's reason; empty unless it is annulled."""
    creator_since: int = 0
    """The creator's `Voter.since`, because the name may later belong to another person."""
    eligible: Eligible | None = None
    """None until the cluster writes format 5."""
    entitled: bytes = b""
    """The entitled set, if it is a meeting's vote. The meeting stores it, and the next field."""
    presence: Presence | None = None
    deletion: Deletion | None = None
    electorate_id: bytes = b""
    """Of its own electorate, or its meeting's; empty if the roll says who may vote."""
    access: Access = PUBLIC
    """A meeting's vote has that of its meeting instead; see `StateStore.access`."""
    corrections: Corrections = field(default_factory=Corrections)
    paper: Paper | None = None
    """None unless its definition allows paper ballots."""
    entered: int = 0
    """The ballots that `participation` lacks: unsealed papers, or hands."""
    restore: Restore | None = None
    """The latest that may have lost some of its ballots."""
    reached_us: int = 0
    """The last of its times that the cluster clock had reached before it was set back, or 0."""

    def copy(self) -> Self:
        """Return an independent copy. Large maps are copied on write."""
        return replace(
            self,
            box=self.box.copy(),
            participation=self.participation.copy(),
            extensions=self.extensions.copy(),
            late=self.late.copy(),
            eligible=None if self.eligible is None else self.eligible.copy(),
            corrections=replace(self.corrections, disputed=self.corrections.disputed.copy()),
            paper=None if self.paper is None else self.paper.copy(),
        )

    @property
    def questions(self) -> tuple[Question, ...]:
        """The questions on the ballot."""
        return self.box.questions(self.name)

    @property
    def entitlement(self) -> EntitledSet | None:
        """The parsed entitled set, if it is a meeting's vote."""
        return parse_entitled(self.entitled) if self.entitled else None

    @property
    def text_bytes(self) -> int:
        """The size of its texts, for quotas."""
        return len(self.name.encode()) + self.box.text_bytes

    @property
    def listed_bytes(self) -> int:
        """An upper bound on its size in a list response."""
        fixed = 80 if self.restore is None else 120
        return self.text_bytes + len((self.creator + self.annulled_because).encode()) + fixed

    @property
    def voted(self) -> Headcount:
        """How many have voted, and the weight of their ballots where that is known."""
        cast = len(self.participation) + self.entered
        ballots = cast if self.deletion is None else self.deletion.ballots
        return Headcount(ballots, self.box.total_weight(ballots))

    @property
    def is_untouched(self) -> bool:
        """Whether no ballot has been counted, rejected as late, or handed out on paper."""
        is_by_hands = isinstance(self.box, ContestBox) and self.box.terms.by_hands
        return not (self.participation or self.late or self.marks or is_by_hands)

    @property
    def marks(self) -> Mapping[int, Mark]:
        """The marks for paper ballots, by number."""
        return {} if self.paper is None else self.paper.marks

    @property
    def missing_weight(self) -> int:
        """The weight of the marks without a ballot; 0 if a deletion has not kept it."""
        if self.deletion is not None:
            return self.deletion.missing_weight
        return sum(each.weight for each in self.marks.values() if not each.counted)

    @property
    def disputed_marks(self) -> int | None:
        """How many of the disputes are about marks; None if a deletion has not kept that."""
        if self.deletion is not None and self.paper is not None and self.paper.totals.marks:
            return self.deletion.disputed_marks
        return sum(number in self.marks for number in self.corrections.disputed)

    @property
    def has_uncounted_paper(self) -> bool:
        """Whether the deadline, and not `paper-done`, has left marks without a ballot."""
        paper = self.paper
        if paper is None or paper.totals.ballots == paper.totals.marks:
            return False
        return paper.closed_us >= self.deadline_us

    @property
    def awaits_paper(self) -> bool:
        """Whether online voting is over, and it still takes marks and papers."""
        return self.paper is not None and self.paper.is_awaited

    @property
    def deadline_us(self) -> int:
        """When it takes no more paper; its end, if it takes none."""
        return self.end_us + (0 if self.paper is None else self.paper.wait_s * 1_000_000)

    @property
    def closes_us(self) -> int:
        """When the clock closes it. A meeting's vote without marks does not wait for paper."""
        return self.end_us if self.entitled and not self.marks else self.deadline_us

    @property
    def due_us(self) -> int:
        """When the cluster clock ends its present phase."""
        return self.deadline_us if self.awaits_paper else self.end_us

    def member_of(self, number: int) -> int:
        """Return whose ballot a number casts: its own, unless it is a card of the entitled set."""
        entitled = self.entitlement
        return number if entitled is None else entitled.voters.get(number, number)

    def is_closed(self, cluster_us: int) -> bool:
        """Return whether online voting is over by the cluster clock. It never reopens."""
        over = self.born_closed or bool(self.annulled_because) or cluster_us >= self.end_us
        return over or self.box.closed or self.awaits_paper or self._had_reached(self.end_us)

    def has_opened(self, now_us: int) -> bool:
        """Return whether its opening has come by a clock, or came before that was set back."""
        return now_us >= self.box.opens_us or self._had_reached(self.box.opens_us)

    def _had_reached(self, time_us: int) -> bool:
        return self.reached_us != 0 and self.reached_us >= time_us

    def is_over(self, cluster_us: int) -> bool:
        """Return whether it is closed, and awaits no paper either."""
        return self.is_closed(cluster_us) and not self.awaits_paper

    def takes_paper_at(self, reading_us: int) -> bool:
        """Like `accepts_at`, for a mark or a paper. The cluster clock closes the box."""
        return not (self.box.closed or self.annulled_because) and reading_us < self.closes_us

    def stop_paper(self, at_us: int) -> None:
        """Take no more marks and papers."""
        if self.paper is not None:
            self.paper.is_awaited, self.paper.closed_us = False, min(at_us, self.deadline_us)

    def accepts_at(self, cluster_us: int, reading_us: int) -> bool:
        """Return whether a request that its proposer read at `reading_us` is in time.

        Both clocks must be before the end. The cluster clock may lag after an outage that spanned
        the end, and a single reading may be wrong.
        """
        return not self.is_closed(cluster_us) and reading_us < self.end_us

    def has_counted(self, voter: str, request_id: bytes) -> bool:
        """Return whether the voter's request was accepted, even if they have voted again since."""
        last = self.participation.get(voter)
        return last is not None and (last == request_id or self.box.was_replaced(voter, request_id))

    def count(  # noqa: PLR0913, PLR0917 - a ballot, and its voter's weight and number
        self,
        voter: str,
        choice: str,
        request_id: bytes,
        vote: bytes = b"",
        weight: int = 1,
        number: int = 0,
    ) -> Outcome:
        """Count a ballot: the answers in `vote`, or one named `choice` if `vote` is empty."""
        box = self.box
        previous = self.participation.get(voter)
        if previous is not None and not box.may_revote(voter):
            return Outcome.ALREADY_CAST
        try:
            packed = read_vote(self.questions, vote) if vote else box.pack_choice(choice)
            box.add(voter, packed, weight, previous)
        except VoteError:
            return Outcome.VOTE_INVALID if vote else Outcome.CHOICE_NOT_FOUND
        if self.entitled and isinstance(box, ContestBox):
            box.call_roll(self.member_of(number), packed)
        self.participation[voter] = request_id
        return Outcome.ACCEPTED

    def extend(self, request_id: bytes, end_us: int, *, bounded: bool = True) -> Outcome:
        """Move the end later. `bounded` selects the limit that applies since batch version 2."""
        old = limits.MAX_EXTENSIONS_V1
        limit = limits.MAX_EXTENSIONS if bounded else old
        if not limits.is_time(end_us):
            return Outcome.END_TIME_INVALID
        if end_us <= self.end_us:
            return Outcome.END_TIME_NOT_LATER
        if len(self.extensions) >= limit:
            return Outcome.TOO_MANY_EXTENSIONS
        self.extensions[request_id] = end_us
        self.end_us = end_us
        return Outcome.ACCEPTED

    def annul(self, reason: str) -> None:
        """End it for good and discard its ballots, so that nobody can count them."""
        self.annulled_because = reason
        self.participation = SortedMap[bytes]()
        self.extensions = {}
        self.late = SortedMap[tuple[bytes, ...]]()
        self.late_extensions = ()
        self.entered = 0
        if self.paper is not None:
            self.paper = Paper(self.paper.wait_s)
        self.box.annul()

    def delete_ballots(self, deletion: Deletion) -> None:
        """Drop the ballots, and everything that says who voted or could."""
        self.deletion = deletion
        self.participation = SortedMap[bytes]()
        self.late = SortedMap[tuple[bytes, ...]]()
        self.entitled = b""
        if self.paper is not None:
            self.paper.drop_marks()
        self.box.delete_ballots()


def holds(election: Election | None, kind: type[Box_co]) -> TypeGuard[Election[Box_co]]:
    """Return whether there is an election, and its ballot box is of the given kind."""
    return election is not None and type(election.box) is kind


def was_late(request_id: bytes, late: tuple[bytes, ...]) -> bool:
    """Return whether a request was rejected as late, or must be treated as if it was.

    Only a few requests are remembered. Once the limit is reached, every request counts as late.
    """
    return request_id in late or len(late) >= limits.MAX_LATE_REQUESTS

"""One election: its end, who is eligible, who has voted, and its ballot box.

An election goes through these times:

- `box.opens_us`: voting starts.
- `end_us`: online voting ends, and the election is "closed" (`is_closed`).
- `deadline_us`: at the latest now it takes no more paper ballots, and is "over" (`is_over`). While
  it is closed but not over, it "awaits paper". Without paper ballots, the deadline is the end.

Two clocks judge a request. `cluster_us` is the cluster clock (`clock.py`). `reading_us` is the
clock of the proposer, which is the node that put the request into the log.

A voter is "entitled" while they may vote in the election. Turnout and quorums count as "eligible"
everybody who was entitled at any time while it was open:

Rule 1: a name counts once, however often it leaves and returns, as it has only one ballot.
Rule 2: a voter counts with the greatest weight that they had while entitled, so the ballots never
        weigh more than the eligible voters.
Rule 3: after the end, the number of eligible voters never changes, unless a restore holds the
        election; see `commands/restores.py`.

In a meeting's vote, the opening fixes the eligible voters instead; see `commands/meetings.py`.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from enum import IntEnum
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

SECOND_US = 1_000_000
_LISTED_OVERHEAD_BYTES = 80
"""An upper bound on an election's size in a list response, apart from its texts."""
_LISTED_RESTORE_BYTES = 40
"""What the times of a restore add to that."""


@dataclass(slots=True)
class Eligible:
    """The number and weight of an election's eligible voters.

    Until the end, only the difference from the voters who are entitled now is stored. If 10 are
    entitled, and Ann, of weight 3, has left the roll, then `former` is {"Ann": 3}, `surplus` is one
    voter of weight 3, and 11 are eligible.
    """

    final: Headcount | None = None
    """Their number and weight, once those can no longer change."""
    surplus: Headcount = field(default_factory=Headcount)
    """The voters and the weight that `former` adds to those who are entitled now."""
    former: SortedMap[int] = field(default_factory=SortedMap[int])
    """By name, the greatest weight of each voter who now has less, or is no longer entitled."""

    def copy(self) -> "Eligible":
        """Return an independent copy."""
        return replace(self, former=self.former.copy())

    def size(self, entitled_now: Headcount) -> Headcount:
        """Return how many voters are eligible, and their weight."""
        if self.final is not None:
            return self.final
        return Headcount(
            entitled_now.voters + self.surplus.voters, entitled_now.weight + self.surplus.weight
        )

    def change(self, name: str, before: int, after: int) -> None:
        """Record that a voter's weight changed while voting is open; 0 means not entitled."""
        counted_before = self.former.get(name, before)
        greatest = max(counted_before, after)

        # The surplus has a voter who counts but is no longer entitled, and any weight that a voter
        # has lost. This voter's old share of it is replaced by the new one.
        voters, weight = self.surplus
        if counted_before > 0 and before == 0:
            voters -= 1
        if greatest > 0 and after == 0:
            voters += 1
        weight -= counted_before - before
        weight += greatest - after
        self.surplus = Headcount(voters, weight)

        if greatest > after:
            self.former[name] = greatest
        elif name in self.former:
            del self.former[name]

    def finalize(self, size: Headcount) -> None:
        """Fix the number and weight for good, and forget the names."""
        self.final = size
        self.surplus = Headcount()
        self.former = SortedMap[int]()


class Deletion(NamedTuple):
    """When an election's ballots were deleted, and what is kept in their place."""

    at_us: int
    ballots: int
    """How many ballots it had."""
    result: bytes = b""
    """Of an election with a definition: the result, compressed with zlib."""
    unopened: int = 0
    """Of a sealed election: the ballots that could not be decrypted."""
    copies: int = 0
    """Of a sealed election: the ballots that were left out as copies."""
    withheld_ballots: int = 0
    """Of a sealed election: the ballots that stayed sealed."""
    withheld_weight: int = 0
    """The weight of the withheld ballots."""
    missing_weight: int = 0
    """`Election.missing_weight` at the deletion. Kept from format 7 on."""
    disputed_marks: int | None = None
    """`Election.disputed_marks` at the deletion. Kept from format 7 on."""


class Restore(NamedTuple):
    """A restore of the cluster from a backup."""

    to_us: int
    """The time of the data that it brought back."""
    at_us: int
    """When it was carried out."""

    def save(self) -> pb.RestoreState:
        """Return its part of a snapshot."""
        return pb.RestoreState(to_us=self.to_us, at_us=self.at_us)

    @classmethod
    def load(cls, record: pb.RestoreState) -> Self:
        """Read it from a snapshot."""
        return cls(record.to_us, record.at_us)


class Hold(IntEnum):
    """What a restore means for a result, from format 10 on; see `commands/restores.py`."""

    NONE = 0
    DUE = 1
    """It is held from its end on."""
    LIFTED = 2
    """An officer has reopened it, or dealt with the restore before its end."""
    INCOMPLETE = 3
    """An officer has published it, although it may lack ballots."""


@dataclass(slots=True)
class Corrections:
    """What officers have changed since the announcement, apart from the end.

    `commands/electorates.py` adds latecomers and new keys, and `commands/corrections.py` the rest.
    """

    added: int = 0
    """The number of latecomers who were added to the electorate."""
    may_add: int = 0
    """The limit on `added`."""
    rekeyed: int = 0
    """How often a voter of the electorate got new keys."""
    notices: tuple[bytes, ...] = ()
    """The audit log's row of each notice."""
    disputed: dict[int, int] = field(default_factory=dict[int, int])
    """By voter number, the weight of each ballot that its voter says they did not cast."""
    remarks: tuple[bytes, ...] = ()
    """The audit log's row of each remark on the result."""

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
            remarks=self.remarks,
        )

    @classmethod
    def load(cls, record: pb.CorrectionsState) -> Self:
        """Restore it from a snapshot. Raises ValueError."""
        disputed = dict(zip(record.disputed, record.disputed_weights, strict=True))
        return cls(
            added=record.added,
            may_add=record.may_add,
            rekeyed=record.rekeyed,
            notices=tuple(record.notices),
            disputed=disputed,
            remarks=tuple(record.remarks),
        )


Box_co = TypeVar("Box_co", bound=BallotBox, default=BallotBox, covariant=True)


@dataclass(slots=True)
class Election(Generic[Box_co]):
    """An election. Who voted (`participation`) is kept apart from the answers (`box`).

    `participation` maps each voter to the request id of their ballot, or to the encrypted ballot in
    a sealed election. Times are microseconds since 1970 UTC.
    """

    name: str
    creator: str
    """The voter who created it; empty if an officer announced it, or it was left to nobody."""
    request_id: bytes
    """The request that created it, by which a repeat is recognised."""
    box: Box_co
    end_us: int
    born_closed: bool
    """Whether its end had passed when it was created, by the proposer's clock.

    It is then closed from the start, even if the cluster clock lags behind.
    """
    participation: SortedMap[bytes] = field(default_factory=SortedMap[bytes])
    extensions: dict[bytes, int] = field(default_factory=dict[bytes, int])
    """The new end that each extension set, by request id, in log order."""
    late: SortedMap[tuple[bytes, ...]] = field(default_factory=SortedMap[tuple[bytes, ...]])
    """By voter, the ids of the ballots that were rejected because the proposer's clock was past the
    end, while the cluster clock was not. They are remembered, or a repeat through a node with a
    slower clock would be counted.
    """
    late_extensions: tuple[bytes, ...] = ()
    """The ids of extensions, notices and withdrawals of candidates that were late in that way."""
    annulled_because: str = ""
    """An officer's reason; empty unless it is annulled."""
    annulled_result: bytes = b""
    """The result that was published before the annulment; see `commands/annulments.py`."""
    creator_since: int = 0
    """The creator's `Voter.since`, because the name may later belong to another person."""
    eligible: Eligible | None = None
    """None until the cluster writes format 5."""
    entitled: bytes = b""
    """In a meeting's vote, who has a ballot: an `EntitledSet` as canonical JSON. Else empty."""
    presence: Presence | None = None
    """The totals of `entitled`. Snapshots hold both with the meeting, and not with the election."""
    deletion: Deletion | None = None
    """None until its ballots are deleted."""
    electorate_id: bytes = b""
    """The id of its own or its meeting's electorate; empty if the roll says who may vote."""
    access: Access = PUBLIC
    """Who may read it. A meeting's vote follows its meeting instead; see `StateStore.access`."""
    corrections: Corrections = field(default_factory=Corrections)
    paper: Paper | None = None
    """None unless its definition allows paper ballots."""
    entered: int = 0
    """The number of ballots that `participation` lacks: unsealed papers, or raised hands."""
    restore: Restore | None = None
    """The latest restore that may have lost some of its ballots."""
    hold: Hold = Hold.NONE
    reached_us: int = 0
    """0 unless an officer has set the cluster clock back. Then it is the latest milestone, such as
    the opening or the end, that the election had passed by then. Milestones up to this time stay
    passed, whatever the clock says. See `commands/clock_back.py`.
    """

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
        size = self.text_bytes + len((self.creator + self.annulled_because).encode())
        if self.restore is not None:
            size += _LISTED_RESTORE_BYTES
        return size + _LISTED_OVERHEAD_BYTES

    @property
    def voted(self) -> Headcount:
        """How many have voted, and the weight of their ballots where that is known."""
        if self.deletion is None:
            ballots = len(self.participation) + self.entered
        else:
            ballots = self.deletion.ballots
        return Headcount(ballots, self.box.total_weight(ballots))

    @property
    def is_untouched(self) -> bool:
        """Whether no ballot has been counted, rejected as late, or handed out on paper."""
        is_by_hands = isinstance(self.box, ContestBox) and self.box.terms.by_hands
        return not (self.participation or self.late or self.marks or is_by_hands)

    @property
    def marks(self) -> Mapping[int, Mark]:
        """The notes of who votes on paper instead of online, by voter number. See `paper.py`."""
        return {} if self.paper is None else self.paper.marks

    @property
    def missing_weight(self) -> int:
        """The weight of the voters who were marked for paper, and whose paper was not counted.

        It is 0 if the ballots were deleted before format 7.
        """
        if self.deletion is not None:
            return self.deletion.missing_weight
        return sum(mark.weight for mark in self.marks.values() if not mark.counted)

    @property
    def disputed_marks(self) -> int | None:
        """How many disputes are by voters marked for paper; None if a deletion lost that number."""
        if self.deletion is not None and self.paper is not None and self.paper.totals.marks:
            return self.deletion.disputed_marks
        return len(self.marks.keys() & self.corrections.disputed.keys())

    @property
    def has_uncounted_paper(self) -> bool:
        """Whether it stopped taking paper at the deadline, while some marks had no ballot.

        It is false if an officer stopped it earlier, with the action `paper-done`.
        """
        paper = self.paper
        if paper is None or paper.totals.ballots == paper.totals.marks:
            return False
        return paper.closed_us >= self.deadline_us

    @property
    def lacking(self) -> Headcount:
        """Everybody without a ballot, if it was published although a restore may have lost some."""
        if self.hold is not Hold.INCOMPLETE or self.eligible is None or self.eligible.final is None:
            return Headcount()
        eligible = self.eligible.final
        voted = self.voted
        return Headcount(eligible.voters - voted.voters, eligible.weight - voted.weight)

    @property
    def awaits_paper(self) -> bool:
        """Whether online voting is over, and it still takes marks and papers."""
        return self.paper is not None and self.paper.is_awaited

    @property
    def deadline_us(self) -> int:
        """When it stops taking paper ballots; its end, if it takes none."""
        if self.paper is None:
            return self.end_us
        return self.end_us + self.paper.wait_s * SECOND_US

    @property
    def closes_us(self) -> int:
        """When it will be over, unless an officer acts first.

        That is `deadline_us`, but a meeting's vote in which nobody is marked for paper ends at once
        with online voting.
        """
        return self.end_us if self.entitled and not self.marks else self.deadline_us

    @property
    def due_us(self) -> int:
        """When the clock next changes it: at its end, or at its deadline once it awaits paper."""
        return self.deadline_us if self.awaits_paper else self.end_us

    def member_of(self, number: int) -> int:
        """Return the number of the member whose ballot is cast under a number.

        A proxy's holder casts under the number of a voting card. Any other is a member's own.
        """
        entitled = self.entitlement
        return number if entitled is None else entitled.voters.get(number, number)

    def is_closed(self, cluster_us: int) -> bool:
        """Return whether online voting is over by the cluster clock. Only a held one reopens."""
        if self.born_closed or self.annulled_because or cluster_us >= self.end_us:
            return True
        return self.box.closed or self.awaits_paper or self._had_reached(self.end_us)

    def has_opened(self, now_us: int) -> bool:
        """Return whether it has opened by `now_us`, or had opened before the clock was set back."""
        return now_us >= self.box.opens_us or self._had_reached(self.box.opens_us)

    def _had_reached(self, time_us: int) -> bool:
        """Return whether the cluster clock had reached a time before it was set back."""
        return self.reached_us != 0 and self.reached_us >= time_us

    def is_over(self, cluster_us: int) -> bool:
        """Return whether it is closed, and awaits no paper either."""
        return self.is_closed(cluster_us) and not self.awaits_paper

    def takes_paper_at(self, reading_us: int) -> bool:
        """Return whether a mark or a paper that its proposer read at `reading_us` is in time.

        The cluster clock needs no check here, because it closes the box at the deadline.
        """
        if self.box.closed or self.annulled_because:
            return False
        return reading_us < self.closes_us

    def stop_paper(self, at_us: int) -> None:
        """Take no more marks and papers."""
        if self.paper is not None:
            self.paper.is_awaited = False
            self.paper.closed_us = min(at_us, self.deadline_us)

    def accepts_at(self, cluster_us: int, reading_us: int) -> bool:
        """Return whether a request that its proposer read at `reading_us` is in time.

        Both clocks must be before the end. The cluster clock may lag after an outage that spanned
        the end, and a single reading may be wrong.
        """
        return not self.is_closed(cluster_us) and reading_us < self.end_us

    def has_counted(self, voter: str, request_id: bytes) -> bool:
        """Return whether the voter's request was accepted, even if they have voted again since."""
        last_request = self.participation.get(voter)
        if last_request is None:
            return False
        return last_request == request_id or self.box.was_replaced(voter, request_id)

    def count(  # noqa: PLR0913, PLR0917 - a ballot, and its voter's weight and number
        self,
        voter: str,
        choice: str,
        request_id: bytes,
        vote: bytes = b"",
        weight: int = 1,
        number: int = 0,
    ) -> Outcome:
        """Count a ballot: the answers in `vote`, or one named `choice` if `vote` is empty.

        It rejects a voter who has voted and may not vote again, and then an invalid choice.
        `number` is that of the voter or the voting card. Only a roll call uses it: that is a
        vote which records how each member voted.
        """
        box = self.box
        previous_request = self.participation.get(voter)
        if previous_request is not None and not box.may_revote(voter):
            return Outcome.ALREADY_CAST

        try:
            packed = read_vote(self.questions, vote) if vote else box.pack_choice(choice)
            box.add(voter, packed, weight, previous_request)
        except VoteError:
            return Outcome.VOTE_INVALID if vote else Outcome.CHOICE_NOT_FOUND

        if (self.entitled or self.electorate_id) and isinstance(box, ContestBox):
            box.call_roll(self.member_of(number), packed)  # does nothing unless it is a roll call
        self.participation[voter] = request_id
        return Outcome.ACCEPTED

    def extend(self, request_id: bytes, end_us: int, *, bounded: bool = True) -> Outcome:
        """Move the end later. `bounded` is false for format 1, which allowed more extensions."""
        limit = limits.MAX_EXTENSIONS if bounded else limits.MAX_EXTENSIONS_V1
        if not limits.is_time(end_us):
            return Outcome.END_TIME_INVALID
        if end_us <= self.end_us:
            return Outcome.END_TIME_NOT_LATER
        if len(self.extensions) >= limit:
            return Outcome.TOO_MANY_EXTENSIONS
        self.extensions[request_id] = end_us
        self.end_us = end_us
        return Outcome.ACCEPTED

    def end_now(self, cluster_us: int, reading_us: int) -> None:
        """Move the end to now. The proposer's clock counts if the cluster clock lags behind it."""
        now_us = max(cluster_us, reading_us)
        if self.reached_us:  # the clock was set back, and the end must not precede the opening
            now_us = max(now_us, self.reached_us)
        if limits.is_time(now_us):
            self.end_us = min(self.end_us, now_us)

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
        """Drop the ballots, and everything that says who voted or was entitled to."""
        self.deletion = deletion
        self.participation = SortedMap[bytes]()
        self.late = SortedMap[tuple[bytes, ...]]()
        self.entitled = b""
        if self.paper is not None:
            self.paper.drop_marks()
        self.box.delete_ballots()


def holds(election: Election | None, kind: type[Box_co]) -> TypeGuard[Election[Box_co]]:
    """Return whether there is an election, and its ballot box is of the given kind.

    After `holds(election, SealedBox)`, the type checker knows the class of `election.box`.
    """
    return election is not None and type(election.box) is kind


def was_late(request_id: bytes, late: tuple[bytes, ...]) -> bool:
    """Return whether a request was rejected as late, or must be treated as if it was.

    Only a few requests are remembered. Once the limit is reached, every request counts as late.
    """
    return request_id in late or len(late) >= limits.MAX_LATE_REQUESTS

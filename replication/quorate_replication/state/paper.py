"""The paper ballots of one election: who is marked for one, and how many are counted.

`commands/paper.py` has the rules. A mark has numbers only, so erasure leaves it alone.
"""

from dataclasses import dataclass, field, replace
from typing import NamedTuple, Self

from quorate_proto.internal import snapshot_pb2 as pb


class Mark(NamedTuple):
    """One entry or voting card that votes on paper. The fields are those of `quorate.v1`."""

    member: int
    weight: int
    at_us: int
    late: bool
    key: bytes = b""
    counted: bool = False


class PaperTotals(NamedTuple):
    """The numbers that a result states."""

    ballots: int = 0
    late_marks: int = 0
    marks: int = 0


@dataclass(slots=True)
class Paper:
    """The marks, and the totals that outlive them."""

    wait_s: int
    """From the end of online voting to the deadline."""
    totals: PaperTotals = field(default_factory=PaperTotals)
    marks: dict[int, Mark] = field(default_factory=dict[int, Mark])
    """By the number of the entry or card."""
    keys: set[bytes] = field(default_factory=set[bytes])
    """The marks' ballot keys. Snapshots omit them."""
    is_awaited: bool = False
    """Whether online voting is over, and the election is not."""
    closed_us: int = 0

    @classmethod
    def allowing(cls, wait_s: int) -> Self | None:
        """Return the paper of a new election, or None if its definition allows none."""
        return cls(wait_s) if wait_s else None

    def copy(self) -> Self:
        """Return an independent copy."""
        return replace(self, marks=self.marks.copy(), keys=self.keys.copy())

    def add(self, number: int, mark: Mark) -> None:
        """Mark a number that has no mark."""
        self.marks[number] = mark
        if mark.key:
            self.keys.add(mark.key)
        ballots, late_marks, marks = self.totals
        self.totals = PaperTotals(ballots, late_marks + mark.late, marks + 1)

    def count(self, number: int) -> None:
        """Record that a paper is counted for a mark that had none."""
        self.marks[number] = self.marks[number]._replace(counted=True)
        self.totals = self.totals._replace(ballots=self.totals.ballots + 1)

    def drop_marks(self) -> None:
        """Forget who was marked. The totals stay."""
        self.marks, self.keys = {}, set()

    def save(self) -> pb.PaperState:
        """Return its part of a snapshot record."""
        return pb.PaperState(
            wait_s=self.wait_s,
            is_awaited=self.is_awaited,
            closed_us=self.closed_us,
            marked=(pb.MarkState(number=n, **it._asdict()) for n, it in sorted(self.marks.items())),
            **self.totals._asdict(),
        )

    @classmethod
    def load(cls, record: pb.PaperState) -> Self:
        """Restore it from a snapshot."""
        paper = cls(record.wait_s, is_awaited=record.is_awaited, closed_us=record.closed_us)
        for it in record.marked:
            paper.add(it.number, Mark(it.member, it.weight, it.at_us, it.late, it.key, it.counted))
        paper.totals = PaperTotals(record.ballots, record.late_marks, record.marks)
        return paper

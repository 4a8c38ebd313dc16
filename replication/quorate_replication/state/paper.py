"""The paper ballots of one election: who is marked for one, and how many are counted.

A mark is an officer's note that takes one voter out of online voting, and lets them hand in a paper
instead. It is stored under the number of the voter, or of the voting card of a proxy.
`commands/paper.py` has the rules. A mark holds no name, so erasure leaves it alone.
"""

from dataclasses import dataclass, field, replace
from typing import NamedTuple, Self

from quorate_proto.internal import snapshot_pb2 as pb


class Mark(NamedTuple):
    """The mark of one voter or voting card, as in `quorate.v1.PaperMark`."""

    member: int
    """Whose ballot it is: the marked number, or the member whom a marked card represents."""
    weight: int
    at_us: int
    late: bool
    """Whether online voting had ended when it was made."""
    key: bytes = b""
    """In a sealed election, the key that signs the paper's ballot."""
    counted: bool = False
    """Whether a paper has used it up."""


class PaperTotals(NamedTuple):
    """The numbers that a result states: papers counted, marks made after the end, and all marks."""

    ballots: int = 0
    late_marks: int = 0
    marks: int = 0


@dataclass(slots=True)
class Paper:
    """The marks, and the totals that outlive them."""

    wait_s: int
    """The seconds from the end of online voting to the deadline for papers."""
    totals: PaperTotals = field(default_factory=PaperTotals)
    marks: dict[int, Mark] = field(default_factory=dict[int, Mark])
    """By the number of the voter or card."""
    keys: set[bytes] = field(default_factory=set[bytes])
    """The marks' ballot keys. They follow from `marks`, so snapshots omit them."""
    is_awaited: bool = False
    """Whether online voting is over, and the election is not."""
    closed_us: int = 0
    """When it stopped taking marks and papers; 0 until then."""

    @classmethod
    def allowing(cls, wait_s: int) -> Self | None:
        """Return the empty state for a new election, or None if its definition allows no paper."""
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
        if mark.late:
            late_marks += 1
        self.totals = PaperTotals(ballots, late_marks, marks + 1)

    def count(self, number: int) -> None:
        """Record that a paper is counted for a mark that had none."""
        self.marks[number] = self.marks[number]._replace(counted=True)
        self.totals = self.totals._replace(ballots=self.totals.ballots + 1)

    def drop_marks(self) -> None:
        """Forget who was marked. The totals stay."""
        self.marks = {}
        self.keys = set()

    def save(self) -> pb.PaperState:
        """Return its part of a snapshot record."""
        marked = [
            pb.MarkState(number=number, **mark._asdict())
            for number, mark in sorted(self.marks.items())
        ]
        return pb.PaperState(
            wait_s=self.wait_s,
            is_awaited=self.is_awaited,
            closed_us=self.closed_us,
            marked=marked,
            **self.totals._asdict(),
        )

    @classmethod
    def load(cls, record: pb.PaperState) -> Self:
        """Restore it from a snapshot."""
        paper = cls(record.wait_s, is_awaited=record.is_awaited, closed_us=record.closed_us)
        for saved in record.marked:
            mark = Mark(
                saved.member, saved.weight, saved.at_us, saved.late, saved.key, saved.counted
            )
            paper.add(saved.number, mark)
        # After a deletion the marks are gone and the totals are not, so the stored totals count.
        paper.totals = PaperTotals(record.ballots, record.late_marks, record.marks)
        return paper

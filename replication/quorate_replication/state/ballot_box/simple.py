"""The ballot box of an election with one list of choices, as a voter creates it.

The ballot paper, here, is the election's groups and choices; it has nothing to do with voting on
paper. It is kept packed, as in a snapshot. Python strings cost up to four bytes a character plus
fifty bytes each, whereas a packed paper costs what the quotas charge for it.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import ClassVar, NamedTuple, Self

from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_proto.internal import snapshot_pb2 as pb
from quorate_replication.state import limits
from quorate_replication.state.ballot_box import BoxSummary, VoteError
from quorate_replication.state.limits import PARTICIPANTS_PER_RECORD
from quorate_replication.state.outcome import Outcome

_PACKED_CHOICES = tuple((bytes([index]),) for index in range(limits.MAX_CHOICES))
"""By the index of a choice, the packed answers of a ballot for it: one answer of one byte."""
_CACHE_SIZE = 64
"""How many ballot papers are kept unpacked. Each takes at most about 100 kB."""


class BallotPaper(NamedTuple):
    """The eligible groups, and the choices in ballot order."""

    groups: tuple[str, ...]
    choices: tuple[str, ...]


def pack_ballot_paper(groups: Sequence[str], choices: Sequence[str]) -> bytes:
    """Return groups and choices as part of an `ElectionState`. Equal papers have equal bytes."""
    return pb.ElectionState(groups=groups, choices=choices).SerializeToString(deterministic=True)


@lru_cache(_CACHE_SIZE)
def unpack_paper(packed: bytes) -> BallotPaper:
    """Decode a packed ballot paper."""
    record = pb.ElectionState.FromString(packed)
    return BallotPaper(tuple(record.groups), tuple(record.choices))


def check_ballot_paper(
    name: str, groups: Sequence[str], choices: Sequence[str], *, bounded: bool = True
) -> Outcome:
    """Return ACCEPTED, or the rejection for a new election's texts.

    `bounded` also limits their total size, which applies since format 2.
    """
    if not groups or not choices:
        return Outcome.GROUPS_OR_CHOICES_MISSING
    if not limits.is_name(name):
        return Outcome.NAME_INVALID
    if not are_groups(groups):
        return Outcome.GROUP_INVALID
    if len(choices) > limits.MAX_CHOICES or not all(map(limits.is_name, choices)):
        return Outcome.CHOICES_INVALID
    if len(set(choices)) < len(choices):
        return Outcome.CHOICES_INVALID
    size = len(name.encode()) + len(pack_ballot_paper(groups, choices))
    if bounded and size > limits.MAX_BALLOT_PAPER_BYTES:
        return Outcome.BALLOT_PAPER_TOO_LARGE
    return Outcome.ACCEPTED


def are_groups(groups: Sequence[str]) -> bool:
    """Return whether the groups are valid names and within the limit."""
    return len(groups) <= limits.MAX_GROUPS and all(map(limits.is_name, groups))


@dataclass(slots=True)
class SimpleBox:
    """A `BallotBox` with a packed ballot paper and one count for each choice."""

    is_sealed: ClassVar[bool] = False
    logs_close: ClassVar[bool] = False
    participants_per_record: ClassVar[int] = PARTICIPANTS_PER_RECORD
    opens_us: ClassVar[int] = 0
    closed: ClassVar[bool] = False

    paper: bytes
    tally: list[int]

    @property
    def choices(self) -> tuple[str, ...]:
        """The choices, in ballot order."""
        return unpack_paper(self.paper).choices

    @property
    def groups(self) -> tuple[str, ...]:
        return unpack_paper(self.paper).groups

    @property
    def text_bytes(self) -> int:
        return len(self.paper)

    def questions(self, election_name: str) -> tuple[Question, ...]:
        return (Question(election_name, election_name, self.choices, "plurality", blank=False),)

    def summary(self, election_name: str, end_us: int) -> BoxSummary:
        return BoxSummary(
            groups=lambda: self.groups,
            terms=lambda: Definition.of_one_choice(
                election_name, self.choices, self.groups, end_us
            ),
            counts=tuple(self.tally),
        )

    def pack_choice(self, choice: str) -> Sequence[bytes]:
        try:
            return _PACKED_CHOICES[unpack_paper(self.paper).choices.index(choice)]
        except ValueError:
            raise VoteError("there is no such choice") from None

    def add(self, voter: str, packed: Sequence[bytes], weight: int, replaces: bytes | None) -> None:
        choice_index = packed[0][0]  # see `_PACKED_CHOICES`
        self.tally[choice_index] += 1

    def annul(self) -> None:
        self.tally = [0] * len(self.tally)

    def delete_ballots(self) -> None:
        """Keep the tally, which is the result."""

    def copy(self) -> Self:
        return replace(self, tally=self.tally.copy())

    def save(self, record: pb.ElectionState) -> None:
        record.MergeFromString(self.paper)
        record.tally.extend(self.tally)

    def total_weight(self, ballots: int) -> int:
        return ballots

    def may_revote(self, voter: str) -> bool:
        return False

    def was_replaced(self, voter: str, request_id: bytes) -> bool:
        return False

    def dismantle(self) -> Iterator[None]:
        return iter(())

    def extra_records(self) -> Iterator[pb.SnapshotRecord]:
        return iter(())

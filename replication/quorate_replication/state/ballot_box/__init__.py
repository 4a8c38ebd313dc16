"""Ballot boxes: the part of an election that depends on its kind.

- `simple`: one choice from a list, as a voter creates it. It keeps a tally.
- `contest`: the questions of an officer's definition. It keeps profiles: how often each distinct
  answer was given.
- `sealed`: encrypted ballots. It keeps the attestations and the decryption steps.

Code that applies to every election uses the `BallotBox` interface. A command for one kind, such as
publishing a result or attesting a board, asks for that kind's class.

A vote is canonical JSON with one answer for each question, such as `[[0],[2,1]]`. `read_vote`
checks it and packs each answer into the few bytes that a box counts (`quorate_counting.answers`).
One invalid answer rejects the whole vote.
"""

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import ClassVar, NamedTuple, Protocol, Self, cast

from quorate_counting.answers import SPOILT, SPOILT_PACKED, check, pack
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_proto.internal import snapshot_pb2 as pb
from quorate_proto.signing.encoding import from_json


class BoxSummary(NamedTuple):
    """The part of a box that queries show. It is made in constant time; any thread may read it."""

    groups: Callable[[], Sequence[str]]
    """Returns the groups that may vote. It is a function, since it may have to parse."""
    terms: Callable[[], Definition]
    """Parses the definition, or builds its equivalent."""
    definition: bytes = b""
    """An officer's definition of an unsealed election."""
    e: bytes = b""
    """The election hash of a sealed election."""
    counts: Sequence[int] = ()
    """The votes for each choice, if the box keeps a tally."""
    counted: bool = False
    published: bool = False
    casting_votes: Mapping[str, bool] = {}
    """The chair's yes or no on tied motions, by question id. Empty for a sealed election."""
    write_ins: Mapping[str, bytes] = {}
    """The results after the review of write-ins, by question id. Empty for a sealed election."""


class BallotBox(Protocol):
    """An election's questions and the voters' answers."""

    is_sealed: ClassVar[bool]
    logs_close: ClassVar[bool]
    """Whether the election's end leaves a row in the audit log."""
    participants_per_record: ClassVar[int]
    """How many voters one snapshot record lists. It is part of the snapshot format."""

    @property
    def groups(self) -> tuple[str, ...]:
        """The groups that may vote."""
        ...

    @property
    def opens_us(self) -> int:
        """When voting starts; 0 means at once."""
        ...

    @property
    def closed(self) -> bool:
        """Whether the box has been closed. A `simple` box never is: only its end time counts."""
        ...

    @property
    def text_bytes(self) -> int:
        """The size of its texts, for quotas."""
        ...

    def questions(self, election_name: str) -> tuple[Question, ...]:
        """Return the questions on the ballot."""
        ...

    def summary(self, election_name: str, end_us: int) -> BoxSummary:
        """Return what queries show of the box."""
        ...

    def total_weight(self, ballots: int) -> int:
        """Return the weight of all ballots, or their number where weights are not known."""
        ...

    def may_revote(self, voter: str) -> bool:
        """Return whether a voter who has voted may replace their ballot."""
        ...

    def was_replaced(self, voter: str, request_id: bytes) -> bool:
        """Return whether the request cast a ballot that a later one replaced."""
        ...

    def pack_choice(self, choice: str) -> Sequence[bytes]:
        """Return the packed answers of a ballot that names one choice. Raises VoteError."""
        ...

    def add(self, voter: str, packed: Sequence[bytes], weight: int, replaces: bytes | None) -> None:
        """Count a ballot's valid answers.

        `replaces` is the request id of the voter's previous ballot, or None if this is their first.
        """
        ...

    def annul(self) -> None:
        """Discard the answers."""
        ...

    def delete_ballots(self) -> None:
        """Drop the answers of a finished election, except for totals that are its result."""
        ...

    def copy(self) -> Self:
        """Return an independent copy. Large maps are copied on write."""
        ...

    def dismantle(self) -> Iterator[None]:
        """Free the memory of a copy that is no longer needed, yielding after each short step."""
        ...

    def save(self, record: pb.ElectionState) -> None:
        """Write the box into its election's snapshot record."""
        ...

    def extra_records(self) -> Iterator[pb.SnapshotRecord]:
        """Yield the further snapshot records, for the data that does not fit into that record."""
        ...


# A vote is a list of answers, and an answer is a list of numbers. In a ranking, an inner list holds
# the choices that share a rank.
_NUMBER = r"(?:-1|0|[1-9][0-9]{0,5})"
_RANK = rf"(?:{_NUMBER}|\[{_NUMBER}(?:,{_NUMBER})*\])"
_ANSWER = rf"\[(?:{_RANK}(?:,{_RANK})*)?\]"
_VOTE = re.compile(rf"\[{_ANSWER}(?:,{_ANSWER})*\]".encode())
"""Matches only canonical JSON, so a vote need not be encoded again for comparison."""
_PAPER = re.compile(rf"\[(?:{_ANSWER}|{SPOILT})(?:,(?:{_ANSWER}|{SPOILT}))*\]".encode())
"""Like `_VOTE`, but an answer may be spoilt."""


class VoteError(ValueError):
    """An invalid vote. The message never reveals a choice."""


def read_vote(
    questions: Sequence[Question], vote: bytes, *, on_paper: bool = False
) -> tuple[bytes, ...]:
    """Return the answers of a vote (canonical JSON), each packed. Raises VoteError.

    Only an answer `on_paper` can be spoilt.
    """
    pattern = _PAPER if on_paper else _VOTE
    answers: list[object]
    if pattern.fullmatch(vote):
        answers = json.loads(vote)
    elif any(question.write_ins for question in questions):
        answers = _parse_with_names(vote)
    else:
        raise VoteError("a vote is a list of answers, lists of whole numbers, in canonical JSON")
    if len(answers) != len(questions):
        raise VoteError(f"there are {len(questions)} questions, and {len(answers)} answers")

    packed: list[bytes] = []
    for number, (question, answer) in enumerate(zip(questions, answers, strict=True), 1):
        if on_paper and type(answer) is int and answer == SPOILT:
            packed.append(SPOILT_PACKED)
        elif error := check(question, answer):
            raise VoteError(f"question {number}: {error}")
        else:
            packed.append(pack(question, cast("Sequence[int]", answer)))
    return tuple(packed)


def _parse_with_names(vote: bytes) -> list[object]:
    """Parse a vote that may have written names, which the quick patterns do not match."""
    try:
        answers = from_json(vote)
    except ValueError:
        answers = None  # the error's text could reveal a choice
    if not isinstance(answers, list):
        raise VoteError("a vote is a list of answers, in canonical JSON")
    return cast("list[object]", answers)

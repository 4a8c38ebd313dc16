"""A set of elections, as the nodes report it."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Self

from quorate_proto.v1 import election_pb2 as pb
from quorate_proto.v1.election_pb2 import Election, MyElection
from quorate_record.election_sets import SetTerms

_STATES = (
    pb.ELECTION_STATE_OPEN,
    pb.ELECTION_STATE_ANNOUNCED,
    pb.ELECTION_STATE_CLOSED,
    pb.ELECTION_STATE_PUBLISHED,
    pb.ELECTION_STATE_ANNULLED,
)
"""A set is in the first of these states that any of its parts is in."""
_RUNNING = {pb.ELECTION_STATE_OPEN, pb.ELECTION_STATE_ANNOUNCED}


@dataclass(frozen=True, slots=True)
class ElectionSet:
    """Separate elections, its parts, which officers and members meet as one.

    Attributes:
        name: the name that commands take. No election has it.
        terms: its title, and each part's name, electorate and definition hash.
        parts: the elections, in the order of a member's ballots. A part that was annulled before
            its first ballot may be gone.
        unannounced: the names of the parts that an interrupted announcement has left.
        read_tokens: those of the parts that are for members only, by name.
    """

    name: str
    terms: SetTerms
    parts: Sequence[Election]
    unannounced: Sequence[str] = ()
    read_tokens: Mapping[str, bytes] = field(default_factory=dict[str, bytes], repr=False)

    @classmethod
    def from_message(cls, response: pb.GetSetResponse) -> Self:
        """Convert a node's response. Raises ValueError."""
        return cls(
            name=response.name,
            terms=SetTerms.read(response.terms),
            parts=tuple(response.parts),
            unannounced=tuple(response.unannounced),
            read_tokens=dict(response.read_tokens),
        )

    @property
    def standing(self) -> list[Election]:
        """The parts that are not annulled."""
        return [part for part in self.parts if not part.annulled_because]

    def read_token(self, name: str) -> bytes:
        """Return a part's token for `reading_with`. It is empty if anybody may read that part."""
        return self.read_tokens.get(name, b"")

    def as_election(self) -> Election:
        """Return the set in the form of one election, whose `part_of` equals its `name`."""
        return merge_parts(self.name, self.terms, self.parts)


@dataclass(frozen=True, slots=True)
class SetBallots:
    """A member's ballots in a set, and how far they have come.

    Attributes:
        name: the set's.
        title: the set's.
        ballots: in their order, without annulled ones.
        annulled: the title and the reason of each annulled one.
    """

    name: str
    title: str
    ballots: Sequence[MyElection]
    annulled: Sequence[pb.AnnulledBallot] = ()

    @classmethod
    def of(cls, mine: MyElection) -> Self | None:
        """Return those of a listed election's set. None if it has no set, or none stands."""
        if not mine.set_ballots:
            return None
        ballots = tuple(mine.set_ballots)
        return cls(mine.election.part_of, mine.set_title, ballots, tuple(mine.set_annulled))

    def position(self, name: str) -> int:
        """Return which of the member's ballots this part is, from 1. An annulled one has 0."""
        names = [ballot.election.name for ballot in self.ballots]
        return names.index(name) + 1 if name in names else 0

    @property
    def cast_count(self) -> int:
        """How many are cast online, with any of the member's codes."""
        return sum(ballot.voted for ballot in self.ballots)

    @property
    def are_all_cast(self) -> bool:
        """Whether every ballot is cast online."""
        return self.cast_count == len(self.ballots)

    @property
    def left(self) -> list[MyElection]:
        """The ballots that are open, and that the member has yet to cast online."""
        return [
            ballot
            for ballot in self.ballots
            if ballot.election.state == pb.ELECTION_STATE_OPEN
            and not (ballot.voted or ballot.on_paper)
        ]

    @property
    def due(self) -> list[MyElection]:
        """Those of `left` that this code can cast."""
        return [ballot for ballot in self.left if not ballot.needs_other_code]


def leading_part(parts: Sequence[Election]) -> Election:
    """Return the part whose state and times are those of the whole set."""
    return min(parts, key=lambda part: _STATES.index(part.state))


def merge_parts(name: str, terms: SetTerms, parts: Sequence[Election]) -> Election:
    """Return what the parts of a set have in common. Its hash stands for a definition's."""
    whole = Election(name=name, part_of=name, title=terms.title, state=pb.ELECTION_STATE_ANNOUNCED)
    if terms.is_sealed:
        whole.sealed = terms.hash
    else:
        whole.definition_hash = terms.hash
    if not parts:
        return whole

    leading = leading_part(parts)
    whole.state = leading.state
    whole.annulled_because = leading.annulled_because
    whole.groups.extend(sorted({group for part in parts for group in part.groups}))
    whole.members_only = any(part.members_only for part in parts)
    whole.end_time.CopyFrom(leading.end_time)
    for time_field in ("open_time", "announce_time"):
        if leading.HasField(time_field):
            getattr(whole, time_field).CopyFrom(getattr(leading, time_field))
    if leading.HasField("paper"):
        whole.paper.deadline.CopyFrom(leading.paper.deadline)
        have_all_ended = leading.state not in _RUNNING
        whole.paper.awaited = have_all_ended and any(part.paper.awaited for part in parts)
    if leading.HasField("restore"):
        whole.restore.CopyFrom(leading.restore)
    whole.held = any(part.held for part in parts)
    whole.incomplete = any(part.incomplete for part in parts)
    if all(part.HasField("delete_time") for part in parts):
        whole.delete_time.CopyFrom(leading.delete_time)
    whole.corrections.MergeFrom(shared_corrections(parts))
    return whole


def shared_corrections(parts: Sequence[Election]) -> pb.Corrections:
    """Return a set's extensions, and the notices that all its standing parts have."""
    leading = leading_part(parts)
    shared = pb.Corrections(extensions=leading.corrections.extensions)
    standing = [part for part in parts if not part.annulled_because]
    for notice in leading.corrections.notices:
        if all(_has_notice(part, notice.text) for part in standing):
            shared.notices.append(notice)
    return shared


def _has_notice(election: Election, text: str) -> bool:
    return any(notice.text == text for notice in election.corrections.notices)

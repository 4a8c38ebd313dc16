"""The value that stands for every kind of vote in the officers' workflows.

Rule 1. A vote's *parts* are the elections that take its ballots. A set has several. Any other
        election is its own only part, so a workflow loops over the parts and need not ask.
Rule 2. A vote is what the cluster showed at one moment. Look it up again after a write.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum, auto
from hashlib import sha256
from pathlib import Path
from typing import Self

from quorate_client import ElectionDetails, ElectionSet, ElectionState, MeetingState
from quorate_client.election_sets import leading_part, shared_corrections
from quorate_client.validation import from_microseconds
from quorate_counting.definition import Definition
from quorate_proto.v1.election_pb2 import (
    Corrections,
    Election,
    Paper,
    Removal,
    Restore,
    Turnout,
    Withdrawn,
)
from quorate_record.meetings import MeetingTerms

RUNNING = frozenset({ElectionState.ANNOUNCED, ElectionState.OPEN})
_MEETING_STATES = {
    MeetingState.PLANNED: ElectionState.ANNOUNCED,
    MeetingState.OPEN: ElectionState.OPEN,
    MeetingState.ENDED: ElectionState.CLOSED,
}


class VoteKind(StrEnum):
    """What a name stands for. A run-off is an election, and any kind may be secret."""

    DRAFT = auto()
    ELECTION = auto()
    DECISION = auto()
    SET = auto()
    PART = auto()
    MEETING = auto()
    MEETING_VOTE = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class Vote:
    """An election, a set or one of its parts, a meeting or one of its votes, or a draft.

    Attributes:
        whole: the name of the set or the meeting that it belongs to, or else its own.
        state: a set has that of its least advanced part. A planned meeting is ANNOUNCED, and so is
            a draft. A vote that was removed is ANNULLED.
        identity: tells it from an earlier vote of the same name. A secret ballot's is the hash
            behind its fingerprint.
        ends_us: the end of voting, or the time of its removal. 0 for a meeting.
        parts: in the order of a member's ballots. A draft, a meeting and a removed vote have none.
        election_set: the set that it is, or is a part of.
        as_officer: it was read with what only officers see.
        details: the only part with its definition, if the lookup has read that.
        draft: a draft's definition.
        file: a draft's file. None if the draft is in the cluster.
    """

    kind: VoteKind
    name: str
    title: str
    whole: str
    state: ElectionState
    groups: tuple[str, ...]
    identity: bytes = b""
    is_sealed: bool = False
    is_removed: bool = False
    ends_us: int = 0
    annulled_because: str = ""
    parts: Sequence[Election] = ()
    election_set: ElectionSet | None = None
    as_officer: bool = False
    details: ElectionDetails | None = None
    draft: Definition | None = None
    file: Path | None = None

    @classmethod
    def of_election(cls, election: Election) -> Self:
        """Describe one election, which may be a part of a set or a meeting's vote."""
        # An election that a voter has created has no hash.
        ballot = repr((list(election.groups), list(election.choices))).encode()
        return cls(
            kind=_kind_of(election),
            name=election.name,
            title=election.title or election.name,
            whole=election.meeting or election.part_of or election.name,
            state=ElectionState(election.state),
            groups=tuple(election.groups),
            identity=election.sealed or election.definition_hash or sha256(ballot).digest(),
            is_sealed=bool(election.sealed),
            ends_us=election.end_time.ToMicroseconds(),
            annulled_because=election.annulled_because,
            parts=(election,),
        )

    @classmethod
    def of_set(cls, election_set: ElectionSet) -> Self:
        """Describe a set. After an interrupted announcement, it may have no part yet."""
        parts = election_set.parts
        vote = cls(
            kind=VoteKind.SET,
            name=election_set.name,
            title=election_set.terms.title,
            whole=election_set.name,
            state=ElectionState.ANNOUNCED,
            groups=tuple(sorted({group for part in parts for group in part.groups})),
            identity=election_set.terms.hash,
            is_sealed=election_set.terms.is_sealed,
            parts=parts,
            election_set=election_set,
        )
        if not parts:
            return vote
        return replace(
            vote,
            state=ElectionState(vote.leading.state),
            ends_us=vote.leading.end_time.ToMicroseconds(),
            annulled_because=vote.leading.annulled_because,
        )

    @classmethod
    def of_meeting(cls, name: str, terms: MeetingTerms, state: MeetingState) -> Self:
        """Describe a meeting. Each of its votes has a name, and so is looked up by itself."""
        return cls(
            kind=VoteKind.MEETING,
            name=name,
            title=terms.title,
            whole=name,
            state=_MEETING_STATES[state],
            groups=tuple(terms.groups),
            identity=terms.meeting_id,
        )

    @classmethod
    def of_removal(cls, removal: Removal) -> Self:
        """Describe an election that was annulled before its first ballot, and so is gone."""
        return cls(
            kind=VoteKind.PART if removal.part_of else VoteKind.ELECTION,
            name=removal.name,
            title=removal.title or removal.name,
            whole=removal.part_of or removal.name,
            state=ElectionState.ANNULLED,
            groups=tuple(removal.groups),
            identity=removal.identity,
            is_removed=True,
            ends_us=removal.remove_time.ToMicroseconds(),
            annulled_because=removal.annulled_because,
        )

    @classmethod
    def of_draft(cls, name: str, definition: Definition, file: Path | None = None) -> Self:
        """Describe an election or a set that is not announced yet."""
        return cls(
            kind=VoteKind.DRAFT,
            name=name,
            title=definition.title,
            whole=name,
            state=ElectionState.ANNOUNCED,
            groups=tuple(definition.groups),
            ends_us=definition.ends_us,
            draft=definition,
            file=file,
        )

    @property
    def is_set(self) -> bool:
        """Whether it is a whole set."""
        return self.kind == VoteKind.SET

    @property
    def is_part(self) -> bool:
        """Whether it is one part of a set."""
        return self.kind == VoteKind.PART

    @property
    def meeting(self) -> str:
        """The name of the meeting that it is, or is a vote of. Otherwise empty."""
        return self.whole if self.kind in {VoteKind.MEETING, VoteKind.MEETING_VOTE} else ""

    @property
    def with_siblings(self) -> "Vote":
        """The set that it is a part of, or else itself."""
        return self if self.election_set is None else Vote.of_set(self.election_set)

    @property
    def standing(self) -> Sequence[Election]:
        """The parts that are not annulled. If all are, it has all, and they refuse every step."""
        return [part for part in self.parts if not part.annulled_because] or self.parts

    @property
    def running(self) -> list[Election]:
        """The parts that are open, or will open."""
        return [part for part in self.parts if part.state in RUNNING]

    @property
    def leading(self) -> Election:
        """The least advanced part. Its state and times are those of the whole."""
        return leading_part(self.parts) if len(self.parts) > 1 else self.parts[0]

    @property
    def unannounced(self) -> Sequence[str]:
        """The names of the parts that an interrupted announcement has left."""
        return self.election_set.unannounced if self.election_set and self.is_set else ()

    @property
    def part_names(self) -> list[str]:
        """The names of all parts that it was announced with, also of those that are gone."""
        if self.election_set and self.is_set:
            return [part.name for part in self.election_set.terms.parts]
        return [self.name]

    @property
    def electorate_ids(self) -> list[bytes]:
        """The ids of its parts' lists of voters, also of parts that are not announced yet."""
        if self.election_set and self.is_set:
            return [part.electorate_id for part in self.election_set.terms.parts]
        return [part.electorate for part in self.parts if part.electorate]

    @property
    def removed_parts(self) -> list[str]:
        """The names of the parts that were annulled before their first ballot, and so are gone."""
        known = {self.name, *self.unannounced, *(part.name for part in self.parts)}
        return [name for name in self.part_names if name not in known]

    @property
    def is_running(self) -> bool:
        """Whether voting is open, or will open."""
        return self.state in RUNNING

    @property
    def is_annulled(self) -> bool:
        """Whether it is annulled as a whole, or is a cancelled meeting."""
        return self.state == ElectionState.ANNULLED

    @property
    def is_deleted(self) -> bool:
        """Whether the ballots of all its parts are deleted."""
        return bool(self.parts) and all(part.HasField("delete_time") for part in self.parts)

    @property
    def ends(self) -> datetime:
        """The end of voting."""
        return from_microseconds(self.ends_us)

    @property
    def members_only(self) -> bool:
        """Whether reading any of its parts needs a token."""
        return any(part.members_only for part in self.parts)

    @property
    def has_electorate(self) -> bool:
        """Whether its parts have their own lists of voters."""
        return any(part.electorate for part in self.parts)

    @property
    def held(self) -> bool:
        """Whether any part waits for an officer, because a restore may have lost ballots."""
        return any(part.held for part in self.parts)

    @property
    def incomplete(self) -> bool:
        """Whether any part was published although a restore may have lost ballots."""
        return any(part.incomplete for part in self.parts)

    @property
    def restore(self) -> Restore | None:
        """The latest restore that may have lost some of its ballots."""
        restores = [part.restore for part in self.standing if part.HasField("restore")]
        return max(restores, key=lambda restore: restore.restore_time.seconds, default=None)

    @property
    def corrections(self) -> Corrections:
        """Its own corrections. A set has the extensions and notices that its parts share."""
        if not self.parts:
            return Corrections()
        return shared_corrections(self.parts) if self.is_set else self.leading.corrections

    @property
    def withdrawn(self) -> Mapping[str, Withdrawn]:
        """The withdrawals by question id. Those in a set concern one part, and not the whole."""
        return {} if self.is_set or not self.parts else self.leading.withdrawn

    @property
    def ballot_changes(self) -> int:
        """The number of its notices and withdrawals."""
        withdrawals = sum(len(withdrawal.choices) for withdrawal in self.withdrawn.values())
        return len(self.corrections.notices) + withdrawals

    @property
    def has_paper(self) -> bool:
        """Whether it allows paper ballots."""
        return any(part.HasField("paper") for part in self.parts)

    @property
    def paper(self) -> Paper:
        """Its paper ballots. The figures count a member once, however many ballots they have."""
        if not self.has_paper:
            return Paper()
        return Paper(
            marks=self._count_members(lambda part: part.paper.marks),
            late_marks=self._count_members(lambda part: part.paper.late_marks),
            ballots=self._count_members(lambda part: part.paper.ballots),
            awaited=not self.is_running and any(part.paper.awaited for part in self.parts),
            deadline=self.leading.paper.deadline,
        )

    @property
    def turnout(self) -> Turnout | None:
        """The members' turnout, if some parts have each member exactly once.

        With common questions, that is their turnout.
        """
        known = [part for part in self.standing if part.HasField("turnout")]
        if len(self.standing) == 1:
            return known[0].turnout if known else None
        counted = _without_overlap(sorted(known, key=lambda part: -len(part.groups)))
        covered = {group for part in counted for group in part.groups}
        if not counted or not all(covered.issuperset(part.groups) for part in self.standing):
            return None
        voted = sum(part.turnout.voted for part in counted)
        return Turnout(voted=voted, eligible=sum(part.turnout.eligible for part in counted))

    def _count_members(self, count: Callable[[Election], int]) -> int:
        """Add up a figure over parts that share no member: the districts, or the common part."""
        narrowest_first = sorted(self.standing, key=lambda part: len(part.groups))
        in_districts = sum(map(count, _without_overlap(narrowest_first)))
        in_common = sum(map(count, _without_overlap(reversed(narrowest_first))))
        return max(in_districts, in_common)


def _kind_of(election: Election) -> VoteKind:
    if election.meeting:
        return VoteKind.MEETING_VOTE
    if election.part_of:
        return VoteKind.PART
    return VoteKind.DECISION if election.is_decision else VoteKind.ELECTION


def _without_overlap(parts: Iterable[Election]) -> list[Election]:
    """Return the parts, without any that shares a group with one that is kept before it."""
    kept = list[Election]()
    covered = set[str]()
    for part in parts:
        if covered.isdisjoint(part.groups):
            covered.update(part.groups)
            kept.append(part)
    return kept

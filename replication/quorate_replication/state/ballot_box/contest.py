"""The ballot box of an election that an officer announced with a definition.

The box adds the ballots up into a profile for each question: how many votes each distinct
answer has. After three ballots, a motion's profile might say "yes: 2, no: 1". The nodes count the
result from the profiles, outside the state machine.

A roll call is a vote that records how each member voted.

Rule 1: a profile counts how often each answer to a question was given. Its order reveals nothing
about who gave which.
Rule 2: who answered what is kept only if voters may vote again, and only until online voting
ends for good. A roll call keeps it by the member's number, until the ballots are deleted.
Rule 3: no candidate withdraws after the close, so every count of a closed box has the same input.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from itertools import chain
from typing import ClassVar, NamedTuple

from quorate_counting import answers as packing
from quorate_counting.answers import pack
from quorate_counting.counter import count
from quorate_counting.decision import Context
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.rules import Headcount, Presence
from quorate_proto.internal import snapshot_pb2 as pb
from quorate_proto.signing.encoding import from_json, to_json
from quorate_record.offline_votes import Hands
from quorate_replication.state import limits
from quorate_replication.state.ballot_box import BoxSummary, VoteError
from quorate_replication.state.collections import SortedMap, SortedView
from quorate_replication.state.limits import (
    ANSWERED_PER_RECORD,
    PARTICIPANTS_PER_RECORD,
    batched,
    late_chunk,
)
from quorate_replication.state.paper import PaperTotals

_CACHE_SIZE = 128
"""Parsed definitions, which every ballot needs. A long one takes a few hundred kilobytes."""


@lru_cache(_CACHE_SIZE)
def parse_definition(definition: bytes) -> Definition:
    """Parse a definition. Raises ValueError with a message for users."""
    terms = Definition.from_json(from_json(definition))
    if to_json(terms.as_json()) != definition:
        raise ValueError("definition: a field has its default value; leave it out")
    return terms


def profile_layout(terms: Definition) -> tuple[tuple[int, bool], ...]:
    """Return for each profile the index of its question, and whether it adds up weights.

    Each question has one profile. A weighted motion may also need a majority "by heads", with one
    vote for each voter. It then has a second, unweighted profile, which comes after all the first
    ones. For two weighted questions, of which the first needs both majorities, the layout is
    `((0, True), (1, True), (0, False))`.
    """
    layout = list[tuple[int, bool]]()
    for index, question in enumerate(terms.questions):
        layout.append((index, terms.is_weighted(question)))
    for index, question in enumerate(terms.questions):
        if question.heads_majority:
            layout.append((index, False))
    return tuple(layout)


class _Weighting(NamedTuple):
    """Whether anything in a definition uses the voters' weights, and its `profile_layout`."""

    uses_weights: bool
    layout: tuple[tuple[int, bool], ...]


@lru_cache(_CACHE_SIZE)
def _weighting(definition: bytes) -> _Weighting:
    terms = parse_definition(definition)
    return _Weighting(terms.uses_weights, profile_layout(terms))


class CountFacts(NamedTuple):
    """The facts that a count needs besides the definition and the answers."""

    voted: Headcount
    electorate: Headcount
    """The eligible voters."""
    withdrawn: Mapping[str, Sequence[int]]
    """The candidates who withdrew, by question id."""
    presence: Presence | None = None
    """In a meeting's vote, the totals of who was present or represented."""
    paper: PaperTotals | None = None

    def count_question(
        self, terms: Definition, question: Question, profiles: Sequence[packing.Profile], lot: bytes
    ) -> Result:
        """Count one question, given its one or two profiles. `lot` seeds the draw for a tie."""
        return count(question, profiles[0], lot, self.context_of(terms, question, profiles))

    def context_of(
        self, terms: Definition, question: Question, profiles: Sequence[packing.Profile]
    ) -> Context:
        """Return these facts as the count of one question takes them."""
        return Context(
            entitled=self.electorate,
            voted=self.voted,
            weighted=terms.is_weighted(question),
            withdrawn=self.withdrawn.get(question.id, ()),
            presence=self.presence,
            heads=profiles[1] if question.heads_majority else None,
        )


Profile = SortedMap[int]
"""Maps a packed answer to its votes: the voters' weight, or their number.

A `SortedMap` needs strings as keys, so the answer is decoded as Latin-1, one character a byte.
"""


@dataclass(slots=True)
class ContestBox:
    """A `BallotBox` with a definition, and the profiles of `profile_layout`."""

    is_sealed: ClassVar[bool] = False
    logs_close: ClassVar[bool] = True
    participants_per_record: ClassVar[int] = PARTICIPANTS_PER_RECORD

    definition: bytes
    profiles: list[Profile]
    opens_us: int = 0
    """Copied from the definition, so that listing elections parses no definitions."""
    weight: int = 0
    """The total weight of all ballots; their number if nothing uses weights."""
    answers: SortedMap[bytes] = field(default_factory=SortedMap[bytes])
    """By voter, an `AnswerState` without the name. Kept only while they may vote again."""
    replaced: SortedMap[tuple[bytes, ...]] = field(default_factory=SortedMap[tuple[bytes, ...]])
    """By voter, the request ids of their replaced ballots, oldest first."""
    roll_call: SortedMap[bytes] = field(default_factory=SortedMap[bytes])
    """The answers of a roll call, each an `AnswerState`, by `roll_call_key`."""
    closed: bool = False

    result: bytes = b""
    """The digest of the result that the nodes counted."""
    published: bool = False
    withdrawn: Mapping[str, tuple[int, ...]] = field(default_factory=dict[str, tuple[int, ...]])
    """The candidates who withdrew, by question id. Copies share it, so it is only ever replaced."""
    casting_votes: Mapping[str, bool] = field(default_factory=dict[str, bool])
    """The chair's yes or no, by question id. It too is only ever replaced."""
    write_ins: Mapping[str, bytes] = field(default_factory=dict[str, bytes])
    """The results after the review of write-ins, by question id. Likewise only ever replaced."""

    @classmethod
    def create(cls, definition: bytes) -> "ContestBox":
        """Return an empty box."""
        terms = parse_definition(definition)
        return cls(definition, [Profile() for _ in profile_layout(terms)], terms.opens_us)

    def copy(self) -> "ContestBox":
        return replace(
            self,
            profiles=[profile.copy() for profile in self.profiles],
            answers=self.answers.copy(),
            replaced=self.replaced.copy(),
            roll_call=self.roll_call.copy(),
        )

    @property
    def terms(self) -> Definition:
        """The parsed definition."""
        return parse_definition(self.definition)

    @property
    def groups(self) -> tuple[str, ...]:
        return self.terms.groups

    @property
    def text_bytes(self) -> int:
        return len(self.definition)

    def questions(self, election_name: str) -> tuple[Question, ...]:
        return self.terms.questions

    def summary(self, election_name: str, end_us: int) -> BoxSummary:
        return BoxSummary(
            groups=lambda: self.groups,
            terms=lambda: self.terms,
            definition=self.definition,
            counted=bool(self.result),
            published=self.published,
            casting_votes=self.casting_votes,
            write_ins=self.write_ins,
        )

    def total_weight(self, ballots: int) -> int:
        return self.weight

    def may_revote(self, voter: str) -> bool:
        # A box that was closed before format 10 and reopened cannot take an earlier ballot out.
        if not self.terms.revote or voter not in self.answers:
            return False
        return len(self.replaced.get(voter, ())) < limits.MAX_REPLACED_BALLOTS

    def was_replaced(self, voter: str, request_id: bytes) -> bool:
        return request_id in self.replaced.get(voter, ())

    def pack_choice(self, choice: str) -> Sequence[bytes]:
        """Pack a ballot that names one choice, as the course API's clients send it.

        That works only if the definition has a single question, which one choice answers.
        """
        questions = self.terms.questions
        question = questions[0]
        takes_one_choice = len(questions) == 1 and question.kind == "choosing" and question.min == 1
        if not takes_one_choice or choice not in question.choices:
            raise VoteError("there is no such choice")
        return (pack(question, (question.choices.index(choice),)),)

    def add(self, voter: str, packed: Sequence[bytes], weight: int, replaces: bytes | None) -> None:
        if replaces is not None:
            self.replaced[voter] = (*self.replaced.get(voter, ()), replaces)
        if not _weighting(self.definition).uses_weights:
            weight = 1

        if previous_answers := self.answers.get(voter):
            previous = pb.AnswerState.FromString(previous_answers)
            self.tally(previous.packed, previous.weight, ballots=-1)
        self.tally(packed, weight, ballots=1)

        if self.terms.revote:  # the voter's next ballot must take this one out again
            answers = pb.AnswerState(packed=packed, weight=weight)
            self.answers[voter] = answers.SerializeToString(deterministic=True)

    def tally(self, packed: Sequence[bytes], weight: int, ballots: int) -> None:
        """Add `ballots` equal ballots to the profiles, or take them out if it is negative."""
        self.weight += ballots * weight
        layout = _weighting(self.definition).layout
        for profile, (question_index, by_weight) in zip(self.profiles, layout, strict=True):
            answer = packed[question_index].decode("latin-1")
            votes = ballots * weight if by_weight else ballots
            total = profile.get(answer, 0) + votes
            if total:
                profile[answer] = total
            else:
                del profile[answer]

    def call_roll(self, member: int, packed: Sequence[bytes]) -> None:
        """Record how the member with this number voted, if this is a roll call."""
        if self.terms.roll_call:
            answers = pb.AnswerState(packed=packed).SerializeToString(deterministic=True)
            self.roll_call[roll_call_key(member)] = answers

    def set_hands(self, hands: Hands) -> None:
        """Fill an empty box with the valid totals of a show of hands, and close it."""
        (question,) = self.terms.questions
        layout = _weighting(self.definition).layout
        for profile, (_, by_weight) in zip(self.profiles, layout, strict=True):
            for answer, total in hands.profile(question, by_weight=by_weight).items():
                profile[answer.decode("latin-1")] = total
        self.weight = hands.voted.weight
        self.close()

    def profiles_of(self, question: int) -> list[packing.Profile]:
        """Return the one or two profiles of the question at an index, as a count takes them."""
        profiles = list[packing.Profile]()
        layout = _weighting(self.definition).layout
        for profile, (question_index, _) in zip(self.profiles, layout, strict=True):
            if question_index == question:
                entries = profile.in_order()
                profiles.append({answer.encode("latin-1"): votes for answer, votes in entries})
        return profiles

    def record(self, digest: bytes, *, is_released: bool) -> None:
        """Store the result's digest, and publish it unless an officer has yet to release it."""
        self.result = digest
        self.published = is_released or not self.terms.publish_by_hand

    def forget_answers(self) -> None:
        """Forget who answered what, once nobody can vote again."""
        self.answers = SortedMap[bytes]()

    def close(self) -> None:
        """Take no more ballots of any kind."""
        self.closed = True
        self.forget_answers()

    def annul(self) -> None:
        self.close()
        self.delete_ballots()
        self.weight = 0
        self.result = b""
        self.write_ins = {}

    def delete_ballots(self) -> None:
        self.profiles = [Profile() for _ in self.profiles]
        self.replaced = SortedMap[tuple[bytes, ...]]()
        self.roll_call = SortedMap[bytes]()

    def dismantle(self) -> Iterator[None]:
        views: list[SortedView[int] | SortedView[bytes] | SortedView[tuple[bytes, ...]]] = [
            self.answers.freeze(),
            self.replaced.freeze(),
            self.roll_call.freeze(),
        ]
        views += [profile.freeze() for profile in self.profiles]
        return chain.from_iterable(view.dismantle() for view in views)

    @classmethod
    def load(cls, record: pb.ContestState) -> "ContestBox":
        """Restore a box from a snapshot, without its extra records. Raises ValueError."""
        box = cls.create(record.definition)
        box.weight = record.weight
        box.closed = record.closed
        box.result = record.result
        box.published = record.published
        box.withdrawn = {saved.question_id: tuple(saved.choices) for saved in record.withdrawn}
        box.casting_votes = {saved.question_id: saved.yes for saved in record.casting_votes}
        box.write_ins = {saved.question_id: saved.result for saved in record.write_ins}
        return box

    def save(self, record: pb.ElectionState) -> None:
        saved = record.contest
        saved.definition = self.definition
        saved.weight = self.weight
        saved.closed = self.closed
        saved.result = self.result
        saved.published = self.published
        for question_id, choices in sorted(self.withdrawn.items()):
            saved.withdrawn.add(question_id=question_id, choices=choices)
        for question_id, yes in sorted(self.casting_votes.items()):
            saved.casting_votes.add(question_id=question_id, yes=yes)
        for question_id, result in sorted(self.write_ins.items()):
            saved.write_ins.add(question_id=question_id, result=result)

    def extra_records(self) -> Iterator[pb.SnapshotRecord]:
        for replaced in batched(self.replaced.in_order(), PARTICIPANTS_PER_RECORD):
            yield pb.SnapshotRecord(replaced=late_chunk(replaced))
        for chunk in _answer_chunks(self.answers):
            yield pb.SnapshotRecord(answers=chunk)
        for chunk in _answer_chunks(self.roll_call):
            yield pb.SnapshotRecord(roll_call=chunk)
        for profile in self.profile_chunks():
            yield pb.SnapshotRecord(profile=profile)

    def profile_chunks(self) -> Iterator[pb.ProfileChunk]:
        """Yield how often each answer was given, profile by profile."""
        for profile_index, profile in enumerate(self.profiles):
            for answers in batched(profile.in_order(), PARTICIPANTS_PER_RECORD):
                entries = (
                    pb.ProfileEntry(packed=packed.encode("latin-1"), weight=weight)
                    for packed, weight in answers
                )
                yield pb.ProfileChunk(question=profile_index, entries=entries)


def roll_call_key(member: int) -> str:
    """Return a key that sorts as the member's number does."""
    return f"{member:016d}"


def _answer_chunks(answers: SortedMap[bytes]) -> Iterator[pb.AnswerChunk]:
    for answered in batched(answers.in_order(), ANSWERED_PER_RECORD):
        chunk = pb.AnswerChunk()
        for name, voter_answers in answered:
            chunk.voters.add(voter_name=name).MergeFromString(voter_answers)
        yield chunk

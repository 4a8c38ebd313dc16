"""The outcomes and results that client methods return, and the election that an officer specifies.

Outcomes have the numbers of `quorate.v1`, so each equals its generated constant. An outcome that
only a newer cluster knows is named OUTCOME_n. In every result, `annulled_because` is the officer's
reason if the election is annulled, and empty otherwise.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import IntEnum
from typing import Self, TypeVar

from quorate_client.errors import Unknown
from quorate_common.messages import Message
from quorate_counting.decision import check_quorum
from quorate_counting.definition import Definition
from quorate_counting.result import QuorumCheck
from quorate_counting.rules import Headcount, Presence
from quorate_proto.signing.encoding import from_json
from quorate_proto.v1.ballot_pb2 import Receipt
from quorate_proto.v1.election_pb2 import Annulment, ChoiceCount, Election
from quorate_proto.v1.members_pb2 import Member
from quorate_record.formats.signed_messages import Signer


class Outcome(IntEnum):
    """An outcome number that prints as its name."""

    def __eq__(self, other: object) -> bool:
        """Compare numbers. Declared so that type checkers allow comparison with `quorate.v1`."""
        return int(self) == other

    __hash__ = IntEnum.__hash__

    def __str__(self) -> str:
        return self.name

    def __format__(self, specification: str) -> str:
        return format(self.name, specification)

    @classmethod
    def _missing_(cls, value: object) -> Self | None:
        """Return a member named OUTCOME_n for a number that only a newer cluster knows."""
        if not isinstance(value, int):
            return None
        member = int.__new__(cls, value)
        member._name_ = f"OUTCOME_{value}"
        member._value_ = value
        return member


class CastBallotOutcome(Outcome):
    """Whether a ballot was counted, or why not.

    After ELECTION_DELETED, nobody can tell any more whether an earlier attempt was counted.
    """

    COUNTED = 1
    INVALID_TOKEN = 2
    ELECTION_NOT_FOUND = 3
    GROUP_NOT_ALLOWED = 4
    ELECTION_CLOSED = 5
    ALREADY_CAST = 6
    CHOICE_NOT_FOUND = 7
    ELECTION_ANNULLED = 8
    ELECTION_NOT_OPEN = 9
    VOTE_INVALID = 10
    NOT_ENTITLED = 11
    ELECTION_DELETED = 12
    ON_PAPER = 13


class CheckBallotOutcome(Outcome):
    """Whether a ballot is counted. NOT_COUNTED is final, NOT_COUNTED_YET is not.

    ELECTION_DELETED says nothing about the ballot: it may have been counted.
    """

    COUNTED = 1
    ELECTION_NOT_FOUND = 2
    NOT_COUNTED = 3
    NOT_COUNTED_YET = 4
    ELECTION_ANNULLED = 5
    REPLACED = 6
    ELECTION_DELETED = 7


class CreateElectionOutcome(Outcome):
    """Whether an election was created."""

    CREATED = 1
    INVALID_TOKEN = 2
    GROUPS_OR_CHOICES_MISSING = 3
    NAME_INVALID = 4
    GROUPS_INVALID = 5
    CHOICES_INVALID = 6
    END_TIME_INVALID = 7
    NAME_TAKEN = 8
    TOO_MANY_ELECTIONS = 9
    NOT_A_CREATOR = 10
    BALLOT_PAPER_TOO_LARGE = 11
    TOO_MANY_OPEN = 12
    TOO_MANY_OF_CREATOR = 13
    TOO_MUCH_TEXT_OF_CREATOR = 14
    TOO_MUCH_TEXT = 15
    WITHDRAWN = 16
    REQUEST_ID_REUSED = 17


class ExtendElectionOutcome(Outcome):
    """Whether an election's end was postponed."""

    EXTENDED = 1
    INVALID_TOKEN = 2
    ELECTION_NOT_FOUND = 3
    NOT_CREATOR = 4
    ELECTION_CLOSED = 5
    END_TIME_INVALID = 6
    END_TIME_NOT_LATER = 7
    TOO_MANY_EXTENSIONS = 8
    ELECTION_ANNULLED = 9


class ElectionState(Outcome):
    """The `state` of an Election."""

    OPEN = 1
    CLOSED = 2
    ANNULLED = 3
    ANNOUNCED = 4
    PUBLISHED = 5


class GetResultsOutcome(Outcome):
    """Whether there are results."""

    AVAILABLE = 1
    ELECTION_NOT_FOUND = 2
    ELECTION_OPEN = 3
    ELECTION_ANNULLED = 4
    COUNTING = 5
    NOT_PUBLISHED = 6
    BEING_OPENED = 7
    AWAITS_PAPER = 8


class WithdrawElectionOutcome(Outcome):
    """Whether an election was removed or annulled."""

    WITHDRAWN = 1
    ANNULLED = 2
    REASON_INVALID = 3
    ELECTION_NOT_FOUND = 4
    ALREADY_ANNULLED = 5
    REQUEST_ID_REUSED = 6
    ELECTION_DELETED = 7


class ActionOutcome(Outcome):
    """Whether an officer's signed action was applied, or why not."""

    DONE = 1
    ANNULLED = 2
    ID_TAKEN = 3
    LOG_FULL = 4
    ELECTION_NOT_FOUND = 5
    ELECTION_ANNULLED = 6
    ELECTION_CLOSED = 7
    ELECTION_OPEN = 8
    NOT_BY_HAND = 9
    NAME_TAKEN = 10
    DRAFT_NOT_FOUND = 11
    DRAFT_CHANGED = 12
    TOO_MANY_DRAFTS = 13
    END_TIME_INVALID = 14
    END_TIME_PASSED = 15
    END_TIME_NOT_LATER = 16
    TOO_MANY_EXTENSIONS = 17
    VOTER_NOT_FOUND = 18
    TOO_MANY_ELECTIONS = 19
    TOO_MUCH_TEXT = 20
    ROLL_DIFFERS = 21
    ACT_REFUSED = 22
    QUESTION_NOT_FOUND = 23
    NOT_A_CANDIDATE = 24
    ALREADY_WITHDRAWN = 25
    NOT_TIED = 26
    CASTING_VOTE_GIVEN = 27
    MEETING_NOT_FOUND = 28
    MEETING_NOT_OPEN = 29
    MEETING_ENDED = 30
    MEETING_IN_USE = 31
    VOTE_OPENED = 32
    ANOTHER_VOTE_OPEN = 33
    ATTENDANCE_DIFFERS = 34
    NOBODY_ENTITLED = 35
    NOT_A_MEMBER = 36
    PROXY_LIMIT = 37
    PROXY_CHAIN = 38
    PROXY_EXISTS = 39
    PROXY_NOT_FOUND = 40
    CARD_INVALID = 41
    MEETING_FULL = 42
    VOTER_IN_ELECTION = 50
    ON_SIGNED_ROLL = 51
    ELECTION_DELETED = 60
    NOT_FINAL = 61
    AWAITS_CASTING_VOTE = 62
    MEETING_NOT_ENDED = 63
    RESULT_TOO_LARGE = 64
    TOO_MANY_NOTICES = 70
    HAS_NOT_CAST = 71
    ALREADY_DISPUTED = 72
    NO_RESULT = 73
    RESULT_NOT_FINAL = 74
    TOO_MANY_REMARKS = 75
    NO_PAPER = 80
    HAS_CAST = 81
    ALREADY_MARKED = 82
    HAS_OWN_KEYS = 83
    NOT_ENTITLED = 84
    TOO_MANY_PAPERS = 85
    PAPERS_DIFFER = 86
    VOTE_INVALID = 87
    TOO_MANY_HANDS = 88
    ELECTION_NOT_OPEN = 89
    TOO_MANY_MARKS = 90
    AWAITS_WRITE_INS = 100
    WRITE_INS_REVIEWED = 101
    NOT_HELD = 110
    DOCUMENT_EXISTS = 120
    DOCUMENT_NOT_FOUND = 121
    TOO_MANY_DOCUMENTS = 122


class SetCreatorsOutcome(Outcome):
    """Whether the groups that may create elections were set."""

    SET = 1
    GROUPS_INVALID = 2


class RegisterVoterOutcome(Outcome):
    """Whether a voter is on the roll now."""

    REGISTERED = 1
    REPLACED = 2
    NAME_INVALID = 3
    GROUP_INVALID = 4
    PUBLIC_KEY_INVALID = 5
    ROLL_FULL = 6
    REQUEST_ID_REUSED = 7
    ON_SIGNED_ROLL = 8
    NAME_TAKEN = 9


class UnregisterVoterOutcome(Outcome):
    """Whether a voter was removed from the roll."""

    UNREGISTERED = 1
    VOTER_NOT_FOUND = 2
    ON_SIGNED_ROLL = 3


class PutRollBatchOutcome(Outcome):
    """Whether a signed batch of roll changes was applied, or why not."""

    DONE = 1
    CLUSTER_DIFFERS = 2
    SEQ_TAKEN = 3
    SIGNATURE_INVALID = 4
    ACT_INVALID = 5
    GROUP_INVALID = 6
    WEIGHT_INVALID = 7
    NUMBER_TAKEN = 8
    NUMBER_UNKNOWN = 9
    NAME_INVALID = 10
    NAME_TAKEN = 11
    KEYS_ARE_HERS = 12
    HAS_OWN_KEYS = KEYS_ARE_HERS
    """The voter has made their own keys. It prints as KEYS_ARE_HERS, its name in gRPC and JSON."""
    VERSION_WRONG = 13
    PUBLIC_KEY_INVALID = 14
    KEY_TAKEN = 15
    ROLL_FULL = 16
    ROLL_FROZEN = 17
    HAS_CAST = 18
    TOO_MANY_LATECOMERS = 19
    ELECTION_OVER = 20


class ReplaceMyKeysOutcome(Outcome):
    """Whether a voter's keys were replaced."""

    REPLACED = 1
    NUMBER_UNKNOWN = 2
    VERSION_WRONG = 3
    TOO_MANY_KEYS = 4
    PUBLIC_KEY_INVALID = 5
    KEY_TAKEN = 6
    SIGNATURE_INVALID = 7
    ROLL_FULL = 8
    ROLL_FROZEN = 9


class PutMemberOutcome(Outcome):
    """Whether a member was added, moved or replaced."""

    PUT = 1
    UNCHANGED = 2
    MEMBER_NOT_FOUND = 3
    ELSEWHERE = 4
    ADDRESS_TAKEN = 5
    TOO_MANY_MEMBERS = 6
    STILL_RUNNING = 7
    UNREACHABLE = 8


class RemoveMemberOutcome(Outcome):
    """Whether a member was removed."""

    REMOVED = 1
    MEMBER_NOT_FOUND = 2
    LAST_MEMBER = 3
    NO_MAJORITY = 4


T = TypeVar("T", bound=Outcome)


def parse_outcome(kind: type[T], number: int, request_id: bytes) -> T:
    """Return the outcome with this number. Raises Unknown if the response had none."""
    if number == 0:  # in proto3, the same as an unset field
        raise Unknown("the node answered without an outcome; repeat it", request_id)
    return kind(number)


Vote = Sequence[Sequence[int | str] | Sequence[Sequence[int]] | Sequence[int | tuple[str, int]]]
"""The answers to all questions of an election, in their order; see `AsyncClient.cast_vote`."""


@dataclass(frozen=True, slots=True)
class CastBallot:
    """The result of casting a ballot. `receipt` is empty unless the outcome is COUNTED."""

    outcome: CastBallotOutcome
    receipt: Receipt
    annulled_because: str = ""
    error: str = ""
    """The invalid answer and the reason, if the outcome is VOTE_INVALID."""


@dataclass(frozen=True, slots=True)
class CheckedBallot:
    """Whether a ballot is counted; `receipt` is empty unless the outcome is COUNTED."""

    outcome: CheckBallotOutcome
    receipt: Receipt
    annulled_because: str = ""


@dataclass(frozen=True, slots=True)
class ElectionDetails:
    """An election, its definition, and the cluster's time, by which it opens and ends."""

    election: Election
    definition: Definition
    cluster_time: datetime

    @property
    def withdrawn(self) -> Mapping[str, tuple[int, ...]]:
        """The numbers of the candidates who have withdrawn, by question id."""
        withdrawals = self.election.withdrawn.items()
        return {question_id: tuple(withdrawal.choices) for question_id, withdrawal in withdrawals}

    @property
    def quorums(self) -> Mapping[str, QuorumCheck]:
        """The turnout against each quorum, by question id. Empty if the turnout is hidden."""
        if not self.election.HasField("turnout"):
            return {}
        turnout = self.election.turnout
        voted = Headcount(turnout.voted, turnout.voted_weight)
        entitled = Headcount(turnout.eligible, turnout.eligible_weight)
        presence = Presence.from_json(from_json(turnout.presence)) if turnout.presence else None
        return {
            question.id: check_quorum(question.quorum, voted, entitled, presence)
            for question in self.definition.questions
            if question.quorum is not None
        }

    @property
    def missing_papers(self) -> Headcount:
        """The voters who were marked for paper and whose paper was never entered.

        It is zero until the time for papers is over. If the nodes do not report these voters'
        weight, it has an upper bound instead.
        """
        paper = self.election.paper
        missing_count = paper.marks - paper.ballots if paper.HasField("missing") else 0
        if missing_count == 0 or not self.definition.uses_weights:
            return Headcount(missing_count, missing_count)
        if paper.missing.weight:
            return Headcount(missing_count, paper.missing.weight)

        # Each of the other voters without a ballot has a weight of at least 1.
        turnout = self.election.turnout
        other_non_voters = turnout.eligible - turnout.voted - missing_count
        unused_weight = turnout.eligible_weight - turnout.voted_weight
        return Headcount(missing_count, max(missing_count, unused_weight - other_non_voters))

    @property
    def lost_ballots(self) -> Headcount:
        """The ballots that a restore may have lost: one for each voter who has none.

        It is zero unless the election was held, and an officer has published it.
        """
        if not self.election.incomplete:
            return Headcount()
        turnout = self.election.turnout
        voters = turnout.eligible - turnout.voted
        if not self.definition.uses_weights:
            return Headcount(voters, voters)
        return Headcount(voters, turnout.eligible_weight - turnout.voted_weight)

    @property
    def open_quorums(self) -> list[str]:
        """The ids of the questions whose quorum papers or lost ballots could still reach."""
        paper = self.election.paper
        checks = self.quorums
        uncounted = Headcount() if paper.missing.confirmed else self.missing_papers
        if self.election.incomplete:
            uncounted = self.lost_ballots
        question_ids = list[str]()
        for question in self.definition.questions:
            if question.quorum is None or question.quorum.counts != "ballots":
                continue
            check = checks.get(question.id)
            if check is None or check.met:
                continue
            if paper.awaited or self.election.held or check.is_met_with(uncounted):
                question_ids.append(question.id)
        return question_ids


@dataclass(frozen=True, slots=True)
class Results:
    """An election's results, which are empty unless the outcome is AVAILABLE.

    Attributes:
        outcome: whether there are results.
        counts: each choice with its count, in ballot order. Only for a single question.
        annulled_because: the officer's reason, if the election is annulled.
        result: the results of all questions as canonical JSON, identical on every node.
        waits_for: the trustee who must open a sealed election next.
        casting_votes: by question id, whether the chair decided a tied motion with yes. `result`
            never changes, so it still says `tied`.
        write_ins: by question id, the result after the review of write-ins, as canonical JSON. It
            replaces the one in `result`. `counts` follows it, and ends with the new names.
        unlike_votes: by question id and name, the votes that the review counted for that name
            although their spellings do not clearly resemble it.
        unlike_at_most: those are upper bounds, since the ballots are deleted.
        excess_votes: by question id, the void write-in votes that exceed what one person may get,
            such as a name given twice. A question may be missing, as after a deletion.
        annulment: who annulled the election when, and the result that it had published before.
    """

    outcome: GetResultsOutcome
    counts: Sequence[ChoiceCount]
    annulled_because: str = ""
    result: bytes = b""
    waits_for: str = ""
    casting_votes: Mapping[str, bool] = field(default_factory=dict[str, bool])
    write_ins: Mapping[str, bytes] = field(default_factory=dict[str, bytes])
    unlike_votes: Mapping[str, Mapping[str, int]] = field(
        default_factory=dict[str, Mapping[str, int]]
    )
    unlike_at_most: bool = False
    excess_votes: Mapping[str, int] = field(default_factory=dict[str, int])
    annulment: Annulment | None = None


@dataclass(frozen=True, slots=True)
class ActionResult:
    """The result of an officer's signed action.

    `warnings` point out likely typos. If the outcome is ACT_REFUSED, `refused_because` names the
    rule of sealed elections that the action breaks. For VOTE_INVALID it says which paper, and why.
    """

    outcome: ActionOutcome
    annulled_because: str = ""
    warnings: Sequence[str] = ()
    refused_because: str = ""


@dataclass(frozen=True, slots=True)
class AuditLogRow:
    """An unverified audit log row as canonical JSON, and its signer's certificate (DER)."""

    row: bytes
    certificate: bytes = b""


@dataclass(frozen=True, slots=True)
class Withdrawal:
    """The result of `withdraw_election`. `annulled_because` is the reason on record."""

    outcome: WithdrawElectionOutcome
    annulled_because: str = ""


@dataclass(frozen=True, slots=True)
class PutMember:
    """The result of `put_member`: the current members, and the `reason` for a refusal."""

    outcome: PutMemberOutcome
    members: Sequence[Member]
    reason: str = ""


@dataclass(frozen=True, slots=True)
class RemovedMember:
    """The result of `remove_member`: the current members, and the `reason` for a refusal."""

    outcome: RemoveMemberOutcome
    members: Sequence[Member]
    reason: str = ""


class CastSealedBallotOutcome(Outcome):
    """Whether a node accepted a sealed ballot, or why not."""

    ACCEPTED = 1
    ELECTION_NOT_FOUND = 2
    ELECTION_ANNULLED = 3
    SIGNATURE_INVALID = 4
    NUMBER_UNKNOWN = 5
    KEY_REPLACED = 6
    GROUP_NOT_ALLOWED = 7
    VOTE_INVALID = 8
    ELECTION_CLOSED = 9
    ELECTION_NOT_OPEN = 10
    ALREADY_CAST = 11
    ELECTION_DELETED = 12
    ON_PAPER = 13


class SealedStage(Outcome):
    """The stage that a sealed election has reached."""

    ANNOUNCED = 1
    READY = 2
    OPEN = 3
    CLOSED = 4
    OPENING = 5
    COUNTED = 6
    PROVISIONAL = 7
    FINAL = 8
    ANNULLED = 9


DAY_S = 86_400


@dataclass(frozen=True, slots=True)
class SealedTerms:
    """The settings of a sealed election.

    Attributes:
        trustees: the trustees' names, in the order in which they open the ballots.
        auditors: the named auditors, with their keys.
        complaints: the seconds from the provisional result until it can be confirmed.
        late_roll: whether voters who are added after the roll was frozen may vote.
        min_cast: if one weight has fewer ballots than this, `small` applies to them.
        min_class: the fewest voters that the roll must have of each weight. With a key holder, 0
            leaves it to the weights, like `small`.
        opening_days: the days that all trustees together have for opening the ballots.
        page: the hash of the voting page, or empty if that is published later.
        reissues: how many lost letters may be replaced while the roll is frozen. None means 2% of
            the roll, and at least 5.
        small: "withhold" leaves such ballots encrypted and uncounted; "accept" counts them.
            With a key holder, "" counts them if the weights differ, from data format 10.
        wait_board: the seconds that voters have to find their ballots before the first opening.
        wait_last: the same, before the last trustee's opening.
        key_holder: "officer" if the officer's machine is the only trustee. `trustees` is then
            empty, and `held_by_officer` has the defaults.
    """

    trustees: tuple[str, ...]
    auditors: tuple[Signer, ...] = ()
    complaints: int = 7 * DAY_S
    late_roll: bool = False
    min_cast: int = 5
    min_class: int = 20
    opening_days: int = 7
    page: bytes = b""
    reissues: int | None = None
    small: str = "withhold"
    wait_board: int = DAY_S
    wait_last: int = DAY_S
    key_holder: str = ""

    @classmethod
    def held_by_officer(cls) -> "SealedTerms":
        """Return the default settings of an election whose key the officer holds."""
        return cls(
            trustees=(),
            key_holder="officer",
            complaints=0,
            min_cast=3,
            min_class=0,
            small="",
            wait_board=0,
            wait_last=0,
        )


@dataclass(frozen=True, slots=True)
class LoginId:
    """A voter who is named by exactly this login id. A plain text may also fit a namesake."""

    login: str


@dataclass(frozen=True, slots=True)
class WrittenElection:
    """An election's name and definition, and its `sealed` settings if it is sealed.

    `attachments` has the photos and long statements to upload with it, by hash.
    `ignores_weights` says that its file has `weighted = false`, and `is_public` that it has
    `audience = "public"`. A definition cannot tell either from silence. `warnings` say what
    its file leaves in doubt, which keeps it from opening. `voters` are the members who may vote, if
    the definition has `named_voters`. If some questions are only for some groups, it is announced
    as a set, and `parts` has the set's elections. They get their own names then.
    """

    name: str
    definition: Definition
    sealed: SealedTerms | None = None
    attachments: Mapping[str, bytes] = field(
        default_factory=dict[str, bytes], compare=False, repr=False
    )
    ignores_weights: bool = field(default=False, compare=False, repr=False)
    warnings: Sequence[Message] = field(default=(), compare=False, repr=False)
    voters: Sequence[str | LoginId] = field(default=(), repr=False)
    parts: Sequence["WrittenElection"] = field(default=(), repr=False)
    is_public: bool = field(default=False, compare=False, repr=False)

    @property
    def is_set(self) -> bool:
        """Whether members get different questions, so that it cannot be one election."""
        return bool(self.parts)

    @property
    def question_groups(self) -> dict[str, tuple[str, ...]]:
        """The groups of each question that is not for all, by its id."""
        return {
            question.id: part.definition.groups
            for part in self.parts
            for question in part.definition.questions
            if part.definition.groups != self.definition.groups
        }


def count_ballot_changes(election: Election) -> int:
    """Return the number of notices and withdrawals.

    Neither can be undone, so the number serves as the version of the election's ballot.
    """
    withdrawals = sum(len(withdrawal.choices) for withdrawal in election.withdrawn.values())
    return len(election.corrections.notices) + withdrawals

"""An election, or a meeting's vote, that takes paper ballots."""

from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cached_property
from typing import Self

from quorate_client import (
    ActionOutcome,
    Client,
    ElectionState,
    EntitledSet,
    LocalError,
    MeetingState,
    NotFound,
)
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.definition import Definition
from quorate_counting.shares import WeightUnit
from quorate_office.paper_tellers import cluster_id, register_paper, subject_of
from quorate_office.refusal import Refused
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.secret import require_secret
from quorate_office.store.database import Store
from quorate_proto.v1.election_pb2 import ELECTION_STATE_ANNOUNCED, Election
from quorate_proto.v1.office_pb2 import PaperMark
from quorate_record.formats.definition import Definition as SealedDefinition


@dataclass(frozen=True)
class Poll:
    """What takes the papers, as it was when it was read.

    Attributes:
        election: with the numbers that officers see. A meeting's unopened vote is ANNOUNCED.
        sealed: its definition, if its ballots are sealed.
    """

    client: Client = field(repr=False)
    codes: CodeList = field(repr=False)
    election: Election
    definition: Definition
    sealed: SealedDefinition | None = None

    @classmethod
    def of(cls, client: Client, codes: CodeList, name: str) -> Self:
        """Read an election or a vote. Raises NotFound, and Refused unless it allows paper."""
        try:
            details = client.get_election_details(name, as_officer=True)
        except NotFound:
            if (unopened := _find_unopened(client, name)) is None:
                raise
            election, definition = unopened
        else:
            election = details.election
            definition = details.definition
        if not (election.HasField("paper") or definition.paper_s):
            problem = f"{name} takes no paper ballots; they must be allowed before voting opens"
            raise Refused("NO_PAPER", Message(problem, code="paper-not-allowed", name=name))
        sealed = client.get_sealed_election(name, e=election.sealed) if election.sealed else None
        if sealed and election.meeting:  # its sealed definition has only its name for a title
            vote = client.get_meeting(election.meeting).vote(name)
            election.title = vote.draft.title if vote else election.title
        return cls(client, codes, election, definition, sealed.definition if sealed else None)

    def again(self) -> Self:
        """Return it as it is now."""
        return self.of(self.client, self.codes, self.name)

    @property
    def name(self) -> str:
        """The name of the election or the vote."""
        return self.election.name

    @property
    def title(self) -> str:
        """What members call it."""
        return self.election.title or self.definition.title

    @property
    def subject(self) -> bytes:
        """Its key in the store."""
        return subject_of(self.election)

    @property
    def store(self) -> Store:
        """The officers' store."""
        return self.codes.store

    @property
    def is_awaited(self) -> bool:
        """Whether online voting is over, and the count waits for the papers."""
        return self.election.paper.awaited

    @property
    def is_marking(self) -> bool:
        """Whether members can be marked."""
        return self.is_awaited or self.election.state == ElectionState.OPEN

    @property
    def is_over(self) -> bool:
        """Whether it takes nothing any more."""
        return not self.is_marking and self.election.state != ElectionState.ANNOUNCED

    @property
    def ends(self) -> datetime:
        """When online voting ends."""
        return self.election.end_time.ToDatetime(UTC)

    @property
    def deadline(self) -> datetime:
        """When it stops waiting for papers."""
        return self.election.paper.deadline.ToDatetime(UTC)

    @property
    def unit(self) -> WeightUnit:
        """How people read its weights."""
        return WeightUnit((self.sealed or self.definition).weight_unit)

    @property
    def uses_weights(self) -> bool:
        """Whether a ballot has its voter's weight."""
        if self.sealed is None:
            return self.definition.uses_weights
        return not (self.sealed.meeting or self.sealed).by_heads

    @cached_property
    def entitled(self) -> EntitledSet | None:
        """Who takes part, if it is a meeting's vote."""
        meeting = self.election.meeting
        return self.client.get_entitled(meeting, self.name) if meeting else None

    @cached_property
    def marks(self) -> list[PaperMark]:
        """Its marks, by number."""
        has_none = self.election.state == ElectionState.ANNOUNCED
        return [] if has_none else list(self.client.list_paper_marks(self.name))

    def withdrawn(self, question: str) -> tuple[int, ...]:
        """Return the candidates who have withdrawn from the question with this id."""
        withdrawn = self.election.withdrawn
        return tuple(withdrawn[question].choices) if question in withdrawn else ()

    def secret(self) -> bytes:
        """Return the electorate's secret. Raises LocalError if this folder lacks it."""
        return require_secret(self.codes, self.election.electorate, self.name)

    def cluster_id(self) -> str:
        """Return the cluster's id, which changes with a restore."""
        return cluster_id(self.client)

    def register(self) -> None:
        """Give it a row in the store, unless its announcement has."""
        register_paper(self.client, self.codes, self.election)

    def refusal(self) -> Refused:
        """Return why it takes no marks, or no papers, now."""
        match self.election.state:
            case ElectionState.ANNOUNCED:
                text = Message("voting has not opened yet", code="paper-not-open")
                return Refused("ELECTION_NOT_OPEN", text)
            case ElectionState.OPEN:
                problem = "papers are counted after online voting, which is still open"
                return Refused("ELECTION_OPEN", Message(problem, code="paper-still-open"))
            case ElectionState.ANNULLED:
                text = Message("the election is annulled", code="paper-annulled")
                return Refused("ELECTION_ANNULLED", text)
            case _:
                text = Message(
                    "voting is over, and no more paper ballots are taken", code="paper-over"
                )
                return Refused("ELECTION_CLOSED", text)


def unexpected(outcome: ActionOutcome | str, because: str = "") -> LocalError:
    """Return the error for a refusal by the cluster that has no wording of its own."""
    reason = " ".join(filter(None, (getattr(outcome, "name", str(outcome)), because)))
    text = f"the servers have refused that ({reason})"
    return local_error(text, code="paper-refused", reason=reason)


def _find_unopened(client: Client, name: str) -> tuple[Election, Definition] | None:
    for listed in client.list_meetings():
        with suppress(NotFound):
            is_over = listed.state == MeetingState.ENDED
            meeting = None if is_over else client.get_meeting(listed.name)
            if meeting and (vote := meeting.vote(name)):
                terms = meeting.terms
                election = Election(
                    name=name,
                    meeting=meeting.name,
                    groups=terms.groups,
                    electorate=terms.meeting_id,
                    state=ELECTION_STATE_ANNOUNCED,
                )
                return election, vote.draft.definition(terms, 0)
    return None

"""An election, or a meeting's vote, that takes paper ballots."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import cached_property
from typing import Self

from quorate_client import (
    ActionOutcome,
    Client,
    ElectionDetails,
    ElectionState,
    EntitledSet,
    LocalError,
    Meeting,
    MeetingState,
    MeetingVote,
    NotFound,
)
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.definition import Definition
from quorate_counting.display import quoted
from quorate_counting.publishing.sentences import display_names
from quorate_counting.questions import Question
from quorate_counting.shares import WeightUnit
from quorate_office.i18n import translations
from quorate_office.mail.participation import marked_for_paper
from quorate_office.organisation.settings import Organisation
from quorate_office.printing.templates import grade_names
from quorate_office.refusal import Refused
from quorate_office.results.tellers import register_paper, subject_of, subject_of_set
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.secret import require_secret
from quorate_office.roll.roll_copy import in_pages
from quorate_office.store.database import Store
from quorate_office.votes.cluster_id import cluster_id
from quorate_office.votes.lookup import look_up, read_details, read_sealed
from quorate_office.votes.steps import require_announced
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import ELECTION_STATE_ANNOUNCED, Election
from quorate_proto.v1.office_pb2 import PaperMark
from quorate_record.formats.definition import Definition as SealedDefinition


@dataclass(frozen=True)
class Poll:
    """An election or a meeting's vote that takes paper ballots, as it was when it was read.

    Attributes:
        client: an officer's client.
        codes: the officer's code list, whose store has the count.
        vote: with the numbers that officers see. A meeting's unopened vote is ANNOUNCED.
        definition: its questions and rules.
        sealed: its sealed definition, if its ballots are sealed.
        parts: those that stand, if it is a whole set. `definition` is then the first one's. Members
            are marked in a set, and papers are counted in its parts.
        marked: how many members are marked for any of their ballots.
        meeting: the meeting, if it is one of its votes.
    """

    client: Client = field(repr=False)
    codes: CodeList = field(repr=False)
    vote: Vote
    definition: Definition
    sealed: SealedDefinition | None = None
    parts: Sequence["Poll"] = ()
    marked: int = 0
    meeting: Meeting | None = field(default=None, repr=False)

    @classmethod
    def of(cls, client: Client, codes: CodeList, name: str) -> Self:
        """Like `read`, for a poll whose papers are counted. Raises Refused for a whole set."""
        poll = cls.read(client, codes, name)
        if poll.parts:
            names = ", ".join(quoted(part.name) for part in poll.parts)
            text = f"each ballot's papers are counted by themselves; name one of these: {names}"
            raise Refused("PART_OF_SET", Message(text, code="paper-of-set", names=names))
        return poll

    @classmethod
    def read(cls, client: Client, codes: CodeList, name: str, *, whole: bool = False) -> Self:
        """Read an election, a set or a vote. Raises NotFound, and Refused unless it allows paper.

        With `whole`, the name of a part gives its set.
        """
        try:
            vote = look_up(client, name, as_officer=True)
        except NotFound:
            unopened = _find_unopened_vote(client, name)
            if unopened is None:
                raise
            vote = unopened
        if whole and vote.is_part:
            vote = look_up(client, vote.whole, as_officer=True)
        require_announced(vote)
        polls = [cls._of_part(client, codes, vote, part) for part in vote.standing]
        if not vote.is_set:
            return polls[0]
        weighted = [poll for poll in polls if poll.uses_weights]
        marked = len(marked_for_paper(client, vote.standing))
        return replace((weighted or polls)[0], vote=vote, parts=polls, marked=marked)

    @classmethod
    def _of_part(cls, client: Client, codes: CodeList, vote: Vote, part: Election) -> Self:
        details = read_details(client, vote, part)
        election = details.election
        name = election.name
        if not (election.HasField("paper") or details.definition.paper_s):
            problem = f"{name} takes no paper ballots; they must be allowed before voting opens"
            raise Refused("NO_PAPER", Message(problem, code="paper-not-allowed", name=name))
        title = election.title or details.definition.title
        sealed = read_sealed(client, election)
        meeting = client.get_meeting(election.meeting) if election.meeting else None
        if meeting and (item := meeting.vote(name)):
            title = item.draft.title  # a sealed definition has only the vote's name for a title
        alone = replace(
            Vote.of_election(election), title=title, details=details, election_set=vote.election_set
        )
        return cls(
            client,
            codes,
            alone,
            details.definition,
            sealed.definition if sealed else None,
            marked=election.paper.marks,
            meeting=meeting,
        )

    @classmethod
    def whole(cls, client: Client, codes: CodeList, name: str) -> Self:
        """Like `read`, but the name of any part of a set gives the whole set."""
        return cls.read(client, codes, name, whole=True)

    @classmethod
    def planned(cls, client: Client, codes: CodeList, meeting: Meeting, item: MeetingVote) -> Self:
        """Like `read`, for a vote that has not opened."""
        vote = _as_unopened_vote(client, meeting, item)
        return cls._of_part(client, codes, vote, vote.leading)

    def again(self) -> Self:
        """Read the poll from the cluster again."""
        return self.read(self.client, self.codes, self.name)

    @property
    def election(self) -> Election:
        """The election whose papers are counted. Of a set, it is the least advanced part."""
        return self.vote.leading

    @property
    def item(self) -> MeetingVote | None:
        """Its entry on the agenda, if it is a meeting's vote."""
        return self.meeting.vote(self.name) if self.meeting else None

    @property
    def is_planned(self) -> bool:
        """Whether it is a meeting's vote that has not opened, so that it can still change."""
        return self.meeting is not None and self.election.state == ElectionState.ANNOUNCED

    @property
    def warns_of_exposure(self) -> bool:
        """Whether to warn that tellers can tell whose a paper is.

        A roll call shows that anyway. A meeting's other open votes warn once, in their form.
        """
        if self.item is not None:
            return self.item.draft.secret
        return not self.definition.roll_call

    @property
    def counted_polls(self) -> Sequence["Poll"]:
        """The polls that have an electorate and a count: the parts of a set, or else itself."""
        return self.parts or [self]

    @property
    def name(self) -> str:
        """The name of the election or the vote."""
        return self.vote.name

    @property
    def title(self) -> str:
        """The title that members see."""
        return self.vote.title

    @property
    def subject(self) -> bytes:
        """The poll's key in the store."""
        if self.parts:  # its return slips stay valid, whichever of its parts are annulled
            return subject_of_set(self.vote)
        return subject_of(self.election)

    @property
    def store(self) -> Store:
        """The officers' store."""
        return self.codes.store

    @cached_property
    def language(self) -> str:
        """The language that the ballot papers are printed in."""
        return Organisation.load(self.store.folder).language

    @cached_property
    def printed_questions(self) -> tuple[Question, ...]:
        """The questions with yes, no and abstain in the words that tellers see on the paper."""
        gettext = translations(self.language).gettext
        questions: list[Question] = []
        for question in self.definition.questions:
            if question.counting_method.is_motion:
                choices = tuple(display_names(question, gettext))
                questions.append(replace(question, choices=choices))
            elif question.counting_method.yes_or_no:
                questions.append(replace(question, grades=tuple(grade_names(question, gettext))))
            else:
                questions.append(question)
        return tuple(questions)

    @property
    def is_awaited(self) -> bool:
        """Whether online voting is over, and the count waits for the papers."""
        return self.vote.paper.awaited

    @property
    def is_marking(self) -> bool:
        """Whether members can be marked."""
        return self.is_awaited or self.election.state == ElectionState.OPEN

    @property
    def is_over(self) -> bool:
        """Whether the poll takes no more marks or papers."""
        return not self.is_marking and self.election.state != ElectionState.ANNOUNCED

    @property
    def ends(self) -> datetime:
        """The end of online voting."""
        return self.election.end_time.ToDatetime(UTC)

    @property
    def deadline(self) -> datetime:
        """The time at which the count stops waiting for papers."""
        return self.election.paper.deadline.ToDatetime(UTC)

    @property
    def unit(self) -> WeightUnit:
        """The unit in which people read weights, such as percent. It is false if there is none."""
        return WeightUnit((self.sealed or self.definition).weight_unit)

    @property
    def uses_weights(self) -> bool:
        """Whether a ballot has its voter's weight."""
        if self.sealed is None:
            return self.definition.uses_weights
        return not (self.sealed.meeting or self.sealed).by_heads

    @cached_property
    def entitled(self) -> EntitledSet | None:
        """The members who take part, if this is a meeting's vote."""
        meeting = self.election.meeting
        return self.client.get_entitled(meeting, self.name) if meeting else None

    @cached_property
    def marks(self) -> list[PaperMark]:
        """The marks, by ballot number. The first use asks the cluster.

        A set has one for each member: that of their last ballot, which is marked last.
        """
        if self.election.state == ElectionState.ANNOUNCED:
            return []
        if not self.parts:
            return list(self.client.list_paper_marks(self.name))
        by_login = dict[str, PaperMark]()
        for part in self.parts:
            by_number = {mark.number: mark for mark in part.marks}
            for numbers in in_pages(by_number):
                for entry in self.client.list_entries(part.election.electorate, numbers=numbers):
                    by_login[entry.name] = by_number[entry.number]
        return list(by_login.values())

    def withdrawn(self, question: str) -> tuple[int, ...]:
        """Return the candidates who have withdrawn from the question with this id."""
        withdrawn = self.vote.withdrawn
        return tuple(withdrawn[question].choices) if question in withdrawn else ()

    def secret(self) -> bytes:
        """Return the electorate's secret. Raises LocalError if this folder lacks it."""
        return require_secret(self.codes, self.election.electorate, self.name)

    def cluster_id(self) -> str:
        """Return the cluster's id, which changes with a restore."""
        return cluster_id(self.client)

    def register(self) -> None:
        """Give the poll a row in the store, unless it has one."""
        register_paper(self.client, self.codes, self.election)

    def refusal(self) -> Refused:
        """Return why the poll takes no marks, or no papers, now."""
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
    name = outcome.name if isinstance(outcome, ActionOutcome) else outcome
    reason = f"{name} {because}" if name and because else name or because
    text = f"the servers have refused that ({reason})"
    return local_error(text, code="paper-refused", reason=reason)


def _find_unopened_vote(client: Client, name: str) -> Vote | None:
    """Find a vote on some meeting's agenda. It is no election until the chair opens it."""
    for listed in client.list_meetings():
        if listed.state == MeetingState.ENDED:
            continue
        try:
            meeting = client.get_meeting(listed.name)
        except NotFound:
            continue
        if vote := meeting.vote(name):
            return _as_unopened_vote(client, meeting, vote)
    return None


def _as_unopened_vote(client: Client, meeting: Meeting, item: MeetingVote) -> Vote:
    election = Election(
        name=item.name,
        meeting=meeting.name,
        groups=meeting.terms.groups,
        electorate=meeting.terms.meeting_id,
        state=ELECTION_STATE_ANNOUNCED,
    )
    definition = item.draft.definition(meeting.terms, 0)
    details = ElectionDetails(election, definition, client.cluster_clock())
    return replace(Vote.of_election(election), details=details)

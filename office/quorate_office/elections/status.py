"""How far a vote has come, the actions that it allows, and the one step that comes next.

The desk and the commands both take the next step from `Status.next_step`. A step is due for a vote
if it is due for any part that stands.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Literal, get_args

from quorate_client import (
    Client,
    ElectionDetails,
    ElectionState,
    GetResultsOutcome,
    SealedElection,
    SealedStage,
)
from quorate_client.validation import from_microseconds
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.definition import Definition
from quorate_counting.publishing.corrections import swayed_by_disputes
from quorate_counting.publishing.publication import Publication
from quorate_counting.questions import Question
from quorate_office.elections.runoff import needs_runoff
from quorate_office.elections.set_drafts import join_definitions
from quorate_office.results.fetching import read_publication
from quorate_office.results.rounds import with_rounds
from quorate_office.votes.lookup import read_details, read_sealed
from quorate_office.votes.steps import HalfDone, count_done, half_done_while_running
from quorate_office.votes.vote import Vote, VoteKind
from quorate_proto.v1.election_pb2 import Election

NextStep = Literal[
    "announce",
    "none",
    "resume",
    "held",
    "uncountable",
    "signatures",
    "invite",
    "wait",
    "follow",
    "paper",
    "open",
    "trustees",
    "publish",
    "counting",
    "casting-vote",
    "write-ins",
    "tell",
    "confirm",
    "runoff",
    "certificate",
]
"""The steps, the most urgent first. The desk has a text for each, and the command line a hint."""
_STATES = ("OPEN", "ANNOUNCED", "CLOSED", "COUNTING", "PUBLISHED", "ANNULLED")


@dataclass(frozen=True, slots=True, kw_only=True)
class PartStatus:
    """One part of a vote, as its officers see it.

    Attributes:
        state: the name of an `ElectionState`, or COUNTING.
        publication: the result, once it is published.
    """

    details: ElectionDetails
    sealed: SealedElection | None
    state: str
    publication: Publication | None

    @property
    def election(self) -> Election:
        """The part as the nodes report it."""
        return self.details.election

    @property
    def stage(self) -> str:
        """The name of a sealed election's stage, or an empty string."""
        return self.sealed.stage.name if self.sealed else ""

    @property
    def is_running(self) -> bool:
        """Whether voting is open, or will open."""
        return self.state in {"ANNOUNCED", "OPEN"}

    @property
    def is_deleted(self) -> bool:
        """Whether its ballots are deleted."""
        return self.election.HasField("delete_time")

    @property
    def is_on_hold(self) -> bool:
        """Whether it is a secret ballot that waits to be resumed after a restore."""
        return self.sealed is not None and self.sealed.is_on_hold

    @property
    def awaits_paper(self) -> bool:
        """Whether online voting is over, and the count waits for the paper ballots."""
        return self.election.paper.awaited

    @property
    def has_key_holder(self) -> bool:
        """Whether it is a secret ballot whose key the officer holds."""
        return self.sealed is not None and bool(self.sealed.definition.key_holder)

    @property
    def needs_key(self) -> bool:
        """Whether its ballots wait for the officer's key."""
        is_waiting = self.sealed is not None and bool(self.sealed.response.waits_for)
        return self.has_key_holder and is_waiting

    @property
    def tied(self) -> list[Question]:
        """The motions that wait for the chair's casting vote."""
        if self.publication is None or self.stage == SealedStage.FINAL.name:
            return []
        counted = self.publication.counted
        return [question for question, result in counted if awaits_casting_vote(question, result)]

    @property
    def disputed(self) -> Sequence[Question]:
        """The questions whose outcome disputed ballots may have changed."""
        return swayed_by_disputes(self.publication) if self.publication else ()

    @property
    def may_review(self) -> bool:
        """Whether it has write-ins that an officer can still review."""
        if self.publication is None or self.is_deleted or self.stage == SealedStage.FINAL.name:
            return False
        return self.publication.has_unreviewed

    @property
    def awaits_review(self) -> bool:
        """Whether the result has no decision until that review."""
        return self.may_review and self.publication is not None and self.publication.awaits_review

    @property
    def complaints_until(self) -> datetime | None:
        """The end of the time for complaints, if the result is provisional and has such a time."""
        if self.sealed is None or self.stage != SealedStage.PROVISIONAL.name:
            return None
        if not self.sealed.definition.complaints_s:
            return None
        return from_microseconds(self.sealed.response.complaints_until_us)

    @property
    def takes_remark(self) -> bool:
        """Whether its result is published and, if it is a secret ballot, confirmed."""
        if self.publication is None:
            return False
        return self.sealed is None or self.stage == SealedStage.FINAL.name

    @property
    def needs_runoff(self) -> bool:
        """Whether the result calls for a run-off. A meeting's chair holds those of its votes."""
        if self.election.meeting:
            return False
        return self.publication is not None and needs_runoff(self.publication)

    @property
    def runoff_name(self) -> str:
        """The name of its first run-off that is not annulled, or an empty string."""
        runoffs = self.publication.later_rounds if self.publication else ()
        return next((runoff.name for runoff in runoffs if runoff.stage != "annulled"), "")

    @property
    def allowed(self) -> set[str]:
        """The actions that officers can take: "extend", "close", "publish", "annul", "delete"."""
        if self.is_on_hold:
            return set()
        if self.is_deleted:
            return self._allowed_by_state & {"publish"}
        if self.election.HasField("finish_time"):
            return self._allowed_by_state | {"delete"}
        return self._allowed_by_state

    @property
    def _allowed_by_state(self) -> set[str]:
        match self.state:
            case "OPEN" if self.details.definition.close_by_hand:
                return {"extend", "annul", "close"}
            case "ANNOUNCED" | "OPEN":
                return {"extend", "annul"}
            case "CLOSED" if self._awaits_publishing:
                return {"annul", "publish"}
            case "CLOSED" | "COUNTING":
                return {"annul"}
            case "PUBLISHED" if self.stage != "FINAL":
                return {"annul"}
            case _:
                return set()

    @property
    def _awaits_publishing(self) -> bool:
        """Whether a closed election's result waits for nothing but an officer."""
        if self.awaits_paper:
            return False
        if self.sealed is not None:
            return self.stage == "COUNTED"
        return self.details.definition.publish_by_hand or self.election.held

    @property
    def steps(self) -> set[NextStep]:
        """The steps that are due, as far as the cluster knows."""
        is_due: dict[NextStep, bool] = {
            "none": self.state == "ANNULLED",
            "resume": self.is_on_hold,
            "held": self.election.held,
            "uncountable": self.sealed is not None and self.sealed.is_uncountable,
            "signatures": self.stage == "ANNOUNCED",
            "wait": self.state == "ANNOUNCED",
            "follow": self.is_running,
            "paper": self.awaits_paper,
            "open": self.has_key_holder and self.stage in {"OPENING", "COUNTED"},
            "trustees": self.stage == "OPENING",
            "publish": "publish" in self.allowed,
            "counting": self.publication is None,
            "casting-vote": bool(self.tied),
            "write-ins": self.awaits_review,
            "confirm": self.stage == "PROVISIONAL",
            "runoff": self.needs_runoff and not self.runoff_name,
            "certificate": True,
        }
        return {step for step in is_due if is_due[step]}


@dataclass(frozen=True, slots=True, kw_only=True)
class Status:
    """A vote with the state of each part. A draft has no parts."""

    vote: Vote
    parts: Sequence[PartStatus]

    @property
    def standing(self) -> Sequence[PartStatus]:
        """The parts that are not annulled, or all if all are."""
        return [part for part in self.parts if part.state != "ANNULLED"] or self.parts

    @property
    def slowest(self) -> PartStatus:
        """The part that has most steps left. Its state and its stage are those of the whole."""

        def progress(part: PartStatus) -> tuple[int, int]:
            return _STATES.index(part.state), part.sealed.stage.value if part.sealed else 0

        return min(self.parts, key=progress)

    @property
    def definition(self) -> Definition:
        """The questions of all parts, with their rules."""
        if self.vote.details is not None:
            return self.vote.details.definition
        definitions = [part.details.definition for part in self.parts]
        return join_definitions(self.vote.title, definitions).definition

    @property
    def allowed(self) -> set[str]:
        """The actions that officers can take on all parts at once."""
        if any(part.is_on_hold for part in self.parts):
            return set()
        allowed = {action for part in self.parts for action in part.allowed}
        if not all("annul" in part.allowed for part in self.standing):
            allowed.discard("annul")
        if not all(part.is_deleted or "delete" in part.allowed for part in self.parts):
            allowed.discard("delete")
        return allowed

    @property
    def needs_key(self) -> bool:
        """Whether any part waits for the officer's key."""
        return any(part.needs_key for part in self.parts)

    @property
    def may_review(self) -> bool:
        """Whether any part has write-ins that an officer can still review."""
        return any(part.may_review for part in self.parts)

    @property
    def tied(self) -> list[Question]:
        """The motions of all parts that wait for the chair's casting vote."""
        return [question for part in self.parts for question in part.tied]

    @property
    def disputed(self) -> list[Question]:
        """The questions of all parts whose outcome disputed ballots may have changed."""
        return [question for part in self.parts for question in part.disputed]

    @property
    def takes_remark(self) -> bool:
        """Whether every part that stands takes a remark."""
        return all(part.takes_remark for part in self.standing)

    @property
    def complaints_until(self) -> datetime | None:
        """The end of the last part's time for complaints."""
        return max(filter(None, (part.complaints_until for part in self.parts)), default=None)

    @property
    def latest_end(self) -> datetime:
        """The end to which an interrupted extension has moved some parts."""
        return max(part.end_time.ToDatetime(UTC) for part in self.vote.standing)

    @property
    def half_done(self) -> HalfDone | None:
        """The step that was interrupted, or was taken for some parts alone."""
        standing = self.standing
        if self.vote.running:
            return half_done_while_running(self.vote)

        # Without a key or an officer's word, each part gets its result by itself.
        waits_for_officer = any(part.needs_key or "publish" in part.allowed for part in standing)
        counting = count_done("count", standing, lambda part: part.state == "PUBLISHED")
        if counting and waits_for_officer:
            return counting
        if confirming := count_done("confirm", standing, lambda part: part.stage == "FINAL"):
            return confirming
        if "delete" in self.allowed:
            return count_done("delete", standing, lambda part: part.is_deleted)
        return None

    @property
    def steps(self) -> set[NextStep]:
        """The steps that are due. The desk adds those that depend on its mail."""
        if self.vote.kind == VoteKind.DRAFT or self.vote.unannounced:
            return {"announce"}
        return {step for part in self.standing for step in part.steps} or {"none"}

    @property
    def next_step(self) -> NextStep:
        """The most urgent step."""
        return min(self.steps, key=get_args(NextStep).index)

    @property
    def next_parts(self) -> list[PartStatus]:
        """The parts for which the next step is due."""
        step = self.next_step
        return [part for part in self.standing if step in part.steps]


def read_status(client: Client, vote: Vote, result_page: str = "") -> Status:
    """Read how far each part of a vote has come. Links to run-offs lead to `result_page`."""
    parts = [_read_part(client, vote, part, result_page) for part in vote.parts]
    return Status(vote=vote, parts=parts)


def _read_part(client: Client, vote: Vote, part: Election, result_page: str) -> PartStatus:
    details = read_details(client, vote, part)
    part = details.election
    sealed = read_sealed(client, part)
    state = ElectionState(part.state).name
    publication = None
    is_being_counted = state == "CLOSED" and sealed is None and not part.paper.awaited
    if is_being_counted or state == "PUBLISHED":
        results = client.get_results(part.name)
        if results.outcome == GetResultsOutcome.COUNTING:
            state = "COUNTING"
        elif results.outcome == GetResultsOutcome.AVAILABLE:
            state = "PUBLISHED"
            publication = read_publication(part.name, results, details, sealed=sealed)
    if publication is not None and needs_runoff(publication):
        publication = with_rounds(client, publication, result_page)
    return PartStatus(details=details, sealed=sealed, state=state, publication=publication)

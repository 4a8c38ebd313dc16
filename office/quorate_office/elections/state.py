"""An announced election's state, and the actions that it allows."""

from dataclasses import dataclass

from quorate_client import ElectionDetails, SealedElection, SealedStage
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.publishing.publication import Publication
from quorate_counting.questions import Question
from quorate_office.elections.runoff import needs_runoff


@dataclass(frozen=True, slots=True, kw_only=True)
class AnnouncedElection:
    """An election as its officers see it.

    Attributes:
        state: the name of an `ElectionState`, or COUNTING.
        publication: the result, once it is published.
    """

    details: ElectionDetails
    sealed: SealedElection | None
    state: str
    publication: Publication | None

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
        return self.details.election.HasField("delete_time")

    @property
    def awaits_paper(self) -> bool:
        """Whether online voting is over, and the count waits for the paper ballots."""
        return self.details.election.paper.awaited

    @property
    def may_lack_ballots(self) -> bool:
        """Whether it is held after a restore, until an officer reopens or publishes it."""
        return self.details.election.held

    @property
    def is_held(self) -> bool:
        """Whether it is a secret ballot whose key the officer holds."""
        return self.sealed is not None and bool(self.sealed.definition.key_holder)

    @property
    def needs_key(self) -> bool:
        """Whether its ballots wait for the officer's key."""
        return self.is_held and self.sealed is not None and bool(self.sealed.response.waits_for)

    @property
    def tied(self) -> list[Question]:
        """The motions that wait for the chair's casting vote."""
        if self.publication is None or self.stage == SealedStage.FINAL.name:
            return []
        counted = self.publication.counted
        return [question for question, result in counted if awaits_casting_vote(question, result)]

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
    def takes_remark(self) -> bool:
        """Whether its result is published and, if it is a secret ballot, confirmed."""
        if self.publication is None:
            return False
        return self.sealed is None or self.stage == SealedStage.FINAL.name

    @property
    def needs_runoff(self) -> bool:
        """Whether the result calls for a run-off. A meeting's chair holds those of its votes."""
        if self.details.election.meeting:
            return False
        return self.publication is not None and needs_runoff(self.publication)

    @property
    def allowed(self) -> set[str]:
        """The actions that officers can take: "extend", "close", "publish", "annul", "delete"."""
        if self.sealed is not None and self.sealed.is_on_hold:
            return set()
        if self.is_deleted:
            return self._allowed_by_state & {"publish"}
        if self.details.election.HasField("finish_time"):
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
        return self.details.definition.publish_by_hand or self.may_lack_ballots

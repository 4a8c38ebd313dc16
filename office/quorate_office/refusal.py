"""The error for a step that the cluster's state or rules do not allow, and its wording."""

from datetime import UTC
from typing import TYPE_CHECKING

from quorate_client import LocalError
from quorate_common.messages import Message
from quorate_proto.v1.election_pb2 import Election, Paper

if TYPE_CHECKING:
    from quorate_counting.publishing.publication import Publication


class Refused(LocalError):  # noqa: N818 - an outcome, shown as one
    """Nothing was sent. `outcome` names the reason, as the cluster's outcomes do."""

    exit_code = 3
    code = "rejected"

    def __init__(self, outcome: str, message: Message) -> None:
        super().__init__(message)
        self.outcome = outcome

    def __str__(self) -> str:
        return f"rejected ({self.args[0]})"


def describe_awaited_paper(paper: Paper) -> Message:
    """Return the message for an election whose count still waits for paper ballots."""
    deadline = paper.deadline.ToDatetime(UTC)
    return Message(
        f"online voting is over, and the count waits for paper ballots until "
        f"{deadline:%Y-%m-%dT%H:%M:%SZ}; enter them at the desk or with `quorate paper enter`. "
        "If there are none, run `quorate paper finish`",
        code="paper-awaited",
    )


def require_no_paper_awaited(election: Election) -> None:
    """Raise Refused if an election waits for its paper ballots."""
    if election.paper.awaited:
        raise Refused("AWAITS_PAPER", describe_awaited_paper(election.paper))


def require_reviewed(publication: "Publication") -> None:
    """Raise Refused while a result is undecided, and its write-ins wait for their review."""
    if publication.awaits_review:
        problem = (
            f"write-ins could change the result of {publication.name}, so review them first; see "
            "`quorate election write-ins`"
        )
        message = Message(problem, code="awaits-write-ins", name=publication.name)
        raise Refused("AWAITS_WRITE_INS", message)

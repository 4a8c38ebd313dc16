"""What other steps say while an election's count waits for its paper ballots."""

from datetime import UTC

from quorate_client import Client
from quorate_common.messages import Message
from quorate_office.refusal import Refused
from quorate_proto.v1.election_pb2 import Election
from quorate_record.audit.paper import FEW_ONLINE


def describe(election: Election) -> Message:
    """Return until when papers are awaited, and what to do."""
    deadline = election.paper.deadline.ToDatetime(UTC)
    return Message(
        f"online voting is over, and the count waits for paper ballots until "
        f"{deadline:%Y-%m-%dT%H:%M:%SZ}; enter them at the desk or with `quorate paper enter`. "
        "If there are none, run `quorate paper finish`",
        code="paper-awaited",
    )


def require_no_paper_awaited(client: Client, name: str) -> None:
    """Raise Refused if an election waits for its paper ballots."""
    if (election := client.get_election(name)).paper.awaited:
        raise Refused("AWAITS_PAPER", describe(election))


def few_online_warning(election: Election) -> Message | None:
    """Return a warning if the tellers of a secret ballot could tell the online votes.

    The election must have the turnout that officers see.
    """
    online = election.turnout.voted - election.paper.ballots
    if not (election.sealed and election.HasField("paper") and 0 < online < FEW_ONLINE):
        return None
    return Message(
        f"only {online} voted online. The tellers know the papers, so the result may show them "
        "how these members voted",
        code="paper-few-online",
        online=online,
    )

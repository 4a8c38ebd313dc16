"""Deleting ballots: those of one election, or all after a retention period."""

from collections.abc import Iterable, Iterator
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionOutcome, ActionResult, Client, Meeting
from quorate_common.messages import Message
from quorate_counting.questions import attachments_of
from quorate_office.election_toml.details import delete_attachments
from quorate_office.nominations.records import SourceKind, find_call, forget_call
from quorate_office.refusal import Refused, describe_awaited_paper
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.electorates.upkeep import delete_spent_secrets
from quorate_office.store.database import expect_change
from quorate_office.votes.lookup import read_details
from quorate_office.votes.steps import for_each_part, require_announced, require_whole
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election

_PAGE_SIZE = 1000


class Deletion(NamedTuple):
    """The effects of deleting an election's ballots.

    `takes_attendance` says that its meeting's lists of attendance and proxies are deleted too.
    """

    vote: Vote
    takes_attendance: bool

    def remains(self) -> Iterator[str]:
        """Yield a phrase for each kind of data that the deletion leaves."""
        vote = self.vote
        if not vote.is_annulled:
            yield "the result and the turnout"
        yield "the questions, and the audit log"
        if vote.is_sealed:
            yield "every copy of the published record; an audit now needs one of those"
        if vote.meeting and vote.is_sealed:
            yield (
                "the roll numbers of those who could vote, which are part of the vote's definition"
            )
        yield "earlier backups, until they are pruned (35 days by default), and your exported files"
        yield "the list of reminders that you have sent, which went to those who had not voted yet"


def plan_deletion(client: Client, vote: Vote) -> Deletion:
    """Return what `delete` would do. Raises Refused while the election is running."""
    _require_ended(vote)
    meeting = client.get_meeting(vote.meeting) if vote.meeting else None
    return Deletion(vote, meeting is not None and takes_attendance(meeting, vote.name))


def _require_ended(vote: Vote) -> None:
    require_whole(vote)
    require_announced(vote)
    if vote.paper.awaited:
        raise Refused("AWAITS_PAPER", describe_awaited_paper(vote.paper))
    if vote.is_running:
        problem = f"it is not finished: voting ends {vote.ends:%Y-%m-%dT%H:%M:%SZ}"
        raise Refused("ELECTION_OPEN", Message(problem, code="not-finished"))


def delete(
    client: Client, folder: Path, vote: Vote, *, action_id: bytes | None = None
) -> ActionResult:
    """Delete a finished vote's ballots, and its attachments and codes in `folder`.

    Raises Refused while it is running.
    """
    expect_change(folder)
    _require_ended(vote)
    # An unfinished part comes first, so the nodes refuse before any ballot is deleted.
    parts = sorted(vote.parts, key=lambda part: part.HasField("finish_time"))
    return for_each_part(vote, parts, partial(_delete, client, folder, vote), action_id)


def _delete(
    client: Client, folder: Path, vote: Vote, part: Election, action_id: bytes | None
) -> ActionResult:
    result = client.delete_election(part.name, act_id=action_id)
    if result.outcome not in {ActionOutcome.DONE, ActionOutcome.ELECTION_DELETED}:
        return result
    questions = read_details(client, vote, part).definition.questions
    delete_attachments(folder, attachments_of(questions))  # the cluster keeps them
    if part.electorate:
        delete_spent_secrets(client, codes_in(folder))
    call = find_call(folder, vote.name)
    if call and call.source.kind != SourceKind.MEETING:  # the desk's job deletes a meeting's
        forget_call(folder, call.source, has_result=True)
    return ActionResult(ActionOutcome.DONE)


def plan_retention(client: Client, period: timedelta) -> list[Election]:
    """Return the elections whose ballots `client.set_retention(period)` deletes at once."""
    elections = client.list_elections(page_size=_PAGE_SIZE)
    return expiring_at_once(elections, period, client.cluster_clock())


def expiring_at_once(
    elections: Iterable[Election], period: timedelta, now: datetime
) -> list[Election]:
    """Return the elections whose ballots a retention period deletes at once, the oldest first."""
    finished = (election for election in elections if election.HasField("finish_time"))
    due = (
        election for election in finished if now - election.finish_time.ToDatetime(UTC) >= period
    )
    return sorted(due, key=lambda election: election.finish_time.ToMicroseconds())


def takes_attendance(meeting: Meeting, vote: str) -> bool:
    """Return whether deleting this vote also deletes the meeting's attendance and proxies."""
    using_attendance = [
        other.name for other in meeting.votes if other.presence and not other.deleted
    ]
    return using_attendance == [vote]

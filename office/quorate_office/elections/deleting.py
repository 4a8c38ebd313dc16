"""Deleting ballots: those of one election, or all after a retention period."""

from collections.abc import Iterable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionOutcome, ActionResult, Client, ElectionState, Meeting
from quorate_common.messages import Message
from quorate_counting.questions import attachments_of
from quorate_office.election_sets import find_undivided, for_each_part, require_announced
from quorate_office.election_toml.details import delete_attachments
from quorate_office.nominations.records import SourceKind, find_call, forget_call
from quorate_office.refusal import Refused, describe_awaited_paper
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.electorates.upkeep import delete_spent_secrets
from quorate_office.store.database import expect_change
from quorate_proto.v1.election_pb2 import Election

_RUNNING = {ElectionState.ANNOUNCED, ElectionState.OPEN}
_PAGE_SIZE = 1000


class Deletion(NamedTuple):
    """The effects of deleting an election's ballots.

    `takes_attendance` says that its meeting's lists of attendance and proxies are deleted too.
    """

    election: Election
    takes_attendance: bool

    def remains(self) -> Iterator[str]:
        """Yield a phrase for each kind of data that the deletion leaves."""
        election = self.election
        if not election.annulled_because:
            yield "the result and the turnout"
        yield "the questions, and the audit log"
        if election.sealed:
            yield "every copy of the published record; an audit now needs one of those"
        if election.meeting and election.sealed:
            yield (
                "the roll numbers of those who could vote, which are part of the vote's definition"
            )
        yield "earlier backups, until they are pruned (35 days by default), and your exported files"
        yield "the list of reminders that you have sent, which went to those who had not voted yet"


def plan_deletion(client: Client, name: str) -> Deletion:
    """Return what `delete` would do. Raises Refused while the election is running."""
    election_set = find_undivided(client, name)
    election = client.get_election(name) if election_set is None else election_set.as_election()
    if election.paper.awaited:
        raise Refused("AWAITS_PAPER", describe_awaited_paper(election))
    if election.state in _RUNNING:
        ends = election.end_time.ToDatetime(UTC)
        problem = f"it is not finished: voting ends {ends:%Y-%m-%dT%H:%M:%SZ}"
        raise Refused("ELECTION_OPEN", Message(problem, code="not-finished"))
    meeting = client.get_meeting(election.meeting) if election.meeting else None
    return Deletion(election, meeting is not None and takes_attendance(meeting, name))


def delete(
    client: Client, folder: Path, name: str, *, action_id: bytes | None = None
) -> tuple[ActionResult, bool]:
    """Delete a finished election's ballots, and its attachments and codes in `folder`.

    Also returns whether the ballots were deleted before. Raises Refused while it is running.
    """
    expect_change(folder)
    election_set = find_undivided(client, name)
    if election_set is None:
        return _delete(client, folder, name, action_id)
    require_announced(election_set)
    remaining = [part for part in election_set.parts if not part.HasField("delete_time")]
    if not all(part.HasField("finish_time") for part in remaining):
        plan_deletion(client, name)  # raises with the reason if it is running
        return ActionResult(ActionOutcome.ELECTION_OPEN), False
    result = for_each_part(
        election_set.parts, lambda part, own_id: _delete(client, folder, part, own_id)[0], action_id
    )
    return result, not remaining


def _delete(
    client: Client, folder: Path, name: str, action_id: bytes | None
) -> tuple[ActionResult, bool]:
    result = client.delete_election(name, act_id=action_id)
    if result.outcome == ActionOutcome.ELECTION_OPEN:  # it is running, or being counted
        plan_deletion(client, name)  # raises with the reason if it is running
    was_deleted = result.outcome == ActionOutcome.ELECTION_DELETED
    if result.outcome != ActionOutcome.DONE and not was_deleted:
        return result, False
    details = client.get_election_details(name)
    questions = details.definition.questions
    delete_attachments(folder, attachments_of(questions))  # the cluster keeps them
    if details.election.electorate:
        delete_spent_secrets(client, codes_in(folder))
    call = find_call(folder, details.election.part_of or name)
    if call and call.source.kind != SourceKind.MEETING:  # the desk's job deletes a meeting's
        forget_call(folder, call.source)
    return ActionResult(ActionOutcome.DONE), was_deleted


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

"""What a deletion or a retention period would remove, for the officer to see beforehand."""

from collections.abc import Iterable
from datetime import UTC, datetime, timedelta

from quorate_client import Meeting
from quorate_proto.v1.election_pb2 import Election


def expiring_at_once(
    elections: Iterable[Election], period: timedelta, now: datetime
) -> list[Election]:
    """Return the elections whose ballots a retention period deletes at once, the oldest first."""
    finished = (each for each in elections if each.HasField("finish_time"))
    due = (each for each in finished if now - each.finish_time.ToDatetime(UTC) >= period)
    return sorted(due, key=lambda each: each.finish_time.ToMicroseconds())


def takes_attendance(meeting: Meeting, vote: str) -> bool:
    """Return whether deleting this vote also deletes the meeting's attendance and proxies."""
    return [each.name for each in meeting.votes if each.presence and not each.deleted] == [vote]

"""The error for a change of a meeting that the cluster has refused."""

from collections.abc import Mapping
from typing import Protocol

from quorate_client import ActionOutcome, CastBallotOutcome, CheckInOutcome, QuorateError

Outcome = ActionOutcome | CastBallotOutcome | CheckInOutcome

_REASONS: Mapping[str, str] = {
    "ANOTHER_VOTE_OPEN": "another vote is open; close it first",
    "DRAFT_CHANGED": "somebody has changed it in the meantime; check it, and try again",
    "DRAFT_NOT_FOUND": "the meeting has no such vote",
    "MEETING_ENDED": "the meeting has ended",
    "MEETING_FULL": "the meeting has reached its limit of votes, proxies or check-ins",
    "MEETING_IN_USE": "the meeting has attendance or votes that depend on this",
    "MEETING_NOT_FOUND": "there is no such meeting",
    "MEETING_NOT_OPEN": "the meeting has not begun",
    "NAME_TAKEN": "an election, a meeting or a vote has that name already",
    "NOBODY_ENTITLED": "nobody who may vote is present; check members in first",
    "NOT_A_MEMBER": "that voter is in none of the meeting's groups",
    "PROXY_CHAIN": "a member cannot both give a proxy and hold one",
    "PROXY_EXISTS": "that member has given a proxy already; revoke it first",
    "PROXY_LIMIT": "the holder has as many proxies as the meeting allows",
    "PROXY_NOT_FOUND": "that member has given no proxy",
    "TOO_MANY_HANDS": "these are more votes than were entitled",
    "VOTE_OPENED": "the vote has been opened, so it cannot change",
}


class MeetingRefused(QuorateError):  # noqa: N818 - an outcome's name
    """The cluster has refused a change of a meeting. Nothing was changed."""

    exit_code = 3
    code = "rejected"

    def __init__(self, outcome: Outcome, because: str = "") -> None:
        reason = because or _REASONS.get(outcome.name, "the cluster refused this")
        super().__init__(f"{reason} ({outcome.name})")
        self.outcome = outcome
        self.because = because


class _Result(Protocol):
    @property
    def outcome(self) -> Outcome: ...


def require(result: _Result) -> None:
    """Raise MeetingRefused unless the change was made."""
    if result.outcome.name not in {"DONE", "ANNULLED"}:
        raise MeetingRefused(result.outcome, getattr(result, "refused_because", ""))

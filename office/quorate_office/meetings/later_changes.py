"""Warnings about changes between a show of hands and its entry.

The nodes count a show of hands with the attendance of its time, but with today's terms, draft,
members and weights. This module finds out from the audit log which of those have changed.
"""

import json
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from quorate_client import AuditLogEntry, Client, Meeting, MeetingVote, validation
from quorate_common.messages import Message
from quorate_counting.shares import WeightUnit
from quorate_office.meetings.members import electorate_id
from quorate_office.meetings.participants import names_of, replay_weights
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.shares.reading import as_message
from quorate_proto.signing.encoding import to_base64

MAX_NAMED = 10
"""How many changed members are listed by name."""


class _WeightChange(NamedTuple):
    """A member's weight at the show of hands, and today. It is 0 while they are no member."""

    old: int
    new: int


def changes_since(
    client: Client, codes: CodeList | None, meeting: Meeting, vote: MeetingVote, held_us: int
) -> list[Message]:
    """Return a sentence for each change. `vote` is the one that was on the agenda then."""
    log_then = _log_until(client, held_us)
    return [
        *_describe_changed_rules(meeting, vote, log_then),
        *_describe_changed_members(client, codes, meeting, log_then),
    ]


def have_members_changed(client: Client, meeting: Meeting, held_us: int) -> bool:
    """Return whether any member was added, removed or given another weight since then."""
    if not held_us:
        return False
    return bool(_changed_members(client, meeting, _log_until(client, held_us)))


def _log_until(client: Client, held_us: int) -> list[AuditLogEntry]:
    held_at = validation.from_microseconds(held_us)
    return [row for row in client.read_audit_log().actions if row.at <= held_at]


def _describe_changed_rules(
    meeting: Meeting, vote: MeetingVote, log_then: Sequence[AuditLogEntry]
) -> Iterator[Message]:
    """Yield whether the terms or the draft differ. The log has only digests, so not how."""
    rows = [row for row in log_then if row.object.get("name") == meeting.name]
    terms_digests = [row.object["terms"] for row in rows if row.what == "meeting"]
    harmless = {  # setting up secret votes and allowing paper change no count
        to_base64(replace(meeting.terms, charter=charter, paper=paper).digest)
        for charter in (meeting.terms.charter, b"")
        for paper in (meeting.terms.paper, False)
    }
    if terms_digests and terms_digests[-1] not in harmless:
        text = "the meeting's settings have changed since that time; today's quorum rule applies"
        yield Message(text, code="hands-terms-changed")

    draft_digests = [
        row.object["draft"]
        for row in rows
        if row.what == "meeting-vote" and row.object["vote"] == vote.name
    ]
    if draft_digests and draft_digests[-1] != to_base64(vote.draft.digest):
        text = (
            "this vote has been edited since that time; today's wording, majority, weighting and "
            "exclusions apply"
        )
        yield Message(text, code="hands-draft-changed")


def _changed_members(
    client: Client, meeting: Meeting, log_then: Sequence[AuditLogEntry]
) -> dict[int, _WeightChange]:
    """Return the members whom a later batch of the roll has touched, by number."""
    electorate = electorate_id(meeting.terms)
    sequence_numbers_then = {
        row.object.get("seq")
        for row in log_then
        if row.what == "roll" and row.object.get("electorate", "") == to_base64(electorate)
    }
    rows = map(json.loads, client.get_roll_log(electorate=electorate))
    batches = [row for row in rows if "acts" in row]
    earlier = [batch for batch in batches if batch["seq"] in sequence_numbers_then]
    later = [batch for batch in batches if batch["seq"] not in sequence_numbers_then]
    old_weights, _ = replay_weights(meeting.terms, earlier)
    new_weights, _ = replay_weights(meeting.terms, batches)

    touched = set[int]()
    for batch in later:
        for action in batch["acts"]:
            if action["act"] in {"add", "change", "strike"}:
                touched.add(action["number"])
    members = touched & (old_weights.keys() | new_weights.keys())
    return {
        number: _WeightChange(old_weights.get(number, 0), new_weights.get(number, 0))
        for number in sorted(members)
    }


def _describe_changed_members(
    client: Client, codes: CodeList | None, meeting: Meeting, log_then: Sequence[AuditLogEntry]
) -> Iterator[Message]:
    changes = _changed_members(client, meeting, log_then)
    if not changes:
        return
    text = (
        "the members or their weights have changed since that time; the quorum and the majorities "
        "are reckoned with today's"
    )
    yield Message(text, code="hands-members-changed")

    numbers = [number for number, change in changes.items() if change.old != change.new]
    named = numbers[:MAX_NAMED]
    names = {number: name for number, _, name, *_ in names_of(client, codes, named)}
    unit = WeightUnit(meeting.terms.weight_unit)
    for number in named:
        yield _describe_change(names.get(number, str(number)), changes[number], unit)
    if more := len(numbers) - len(named):
        yield Message(f"further members who changed: {more}", code="hands-more-changed", count=more)


def _describe_change(name: str, change: _WeightChange, unit: WeightUnit) -> Message:
    if not change.old:
        return Message(f"{name} was added", code="hands-member-added", name=name)
    if not change.new:
        return Message(f"{name} was removed", code="hands-member-removed", name=name)
    old = as_message(change.old, unit)
    new = as_message(change.new, unit)
    text = f"{name} had {old}, and now has {new}"
    return Message(text, code="hands-weight-changed", name=name, old=old, new=new)

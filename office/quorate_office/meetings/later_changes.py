"""What has changed since a show of hands was held. The nodes reckon it with today's values."""

import json
from collections.abc import Iterator, Sequence
from dataclasses import replace

from quorate_client import AuditLogEntry, Client, Meeting, MeetingVote, validation
from quorate_common.messages import Message
from quorate_counting.shares import WeightUnit
from quorate_office.meetings.participants import names_of, replay_weights
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.shares.reading import as_message
from quorate_proto.signing.encoding import to_base64

MAX_NAMED = 10


def changes_since(
    client: Client, letters: CodeList | None, meeting: Meeting, vote: MeetingVote, held_us: int
) -> list[Message]:
    """Return a sentence for each change. `vote` is the one that was on the agenda then."""
    early = _log_until(client, held_us)
    return [*_rules(meeting, vote, early), *_members(client, letters, meeting, early)]


def have_members_changed(client: Client, meeting: Meeting, held_us: int) -> bool:
    """Return whether any member was added, removed or given another weight since then."""
    return bool(held_us and _touched(client, meeting, _log_until(client, held_us)))


def _log_until(client: Client, held_us: int) -> list[AuditLogEntry]:
    held = validation.from_microseconds(held_us)
    return [row for row in client.read_audit_log().actions if row.at <= held]


def _rules(
    meeting: Meeting, vote: MeetingVote, early: Sequence[AuditLogEntry]
) -> Iterator[Message]:
    """The audit log has only the hashes of the earlier terms and draft."""
    own = [each for each in early if each.object.get("name") == meeting.name]
    terms = [each.object["terms"] for each in own if each.what == "meeting"]
    harmless = {  # setting up secret votes and allowing paper change no count
        to_base64(replace(meeting.terms, charter=charter, paper=paper).digest)
        for charter in (meeting.terms.charter, b"")
        for paper in (meeting.terms.paper, False)
    }
    if terms and terms[-1] not in harmless:
        text = "the meeting's settings have changed since that time; today's quorum rule applies"
        yield Message(text, code="hands-terms-changed")
    puts = (each.object for each in own if each.what == "meeting-vote")
    drafts = [each["draft"] for each in puts if each["vote"] == vote.name]
    if drafts and drafts[-1] != to_base64(vote.draft.digest):
        text = (
            "this vote has been edited since that time; today's wording, majority, weighting and "
            "exclusions apply"
        )
        yield Message(text, code="hands-draft-changed")


def _touched(
    client: Client, meeting: Meeting, early: Sequence[AuditLogEntry]
) -> dict[int, tuple[int, int]]:
    """Return the weights then and now of the members who have changed. A non-member's is 0."""
    terms = meeting.terms
    electorate = terms.meeting_id if terms.has_electorate else b""
    own = (each.object for each in early if each.what == "roll")
    known = {it.get("seq") for it in own if it.get("electorate", "") == to_base64(electorate)}
    rows = map(json.loads, client.get_roll_log(electorate=electorate))
    batches = [each for each in rows if "acts" in each]
    then, _ = replay_weights(terms, (each for each in batches if each["seq"] in known))
    now, _ = replay_weights(terms, batches)
    later = (act for each in batches if each["seq"] not in known for act in each["acts"])
    numbers = {act["number"] for act in later if act["act"] in {"add", "change", "strike"}}
    members = numbers & (then.keys() | now.keys())
    return {each: (then.get(each, 0), now.get(each, 0)) for each in sorted(members)}


def _members(
    client: Client, letters: CodeList | None, meeting: Meeting, early: Sequence[AuditLogEntry]
) -> Iterator[Message]:
    if not (touched := _touched(client, meeting, early)):
        return
    text = (
        "the members or their weights have changed since that time; the quorum and the majorities "
        "are reckoned with today's"
    )
    yield Message(text, code="hands-members-changed")
    changed = [number for number, (then, now) in touched.items() if then != now]
    names = {row[0]: row[2] for row in names_of(client, letters, changed[:MAX_NAMED])}
    unit = WeightUnit(meeting.terms.weight_unit)
    for number in changed[:MAX_NAMED]:
        name, (then, now) = names.get(number, str(number)), touched[number]
        if not then:
            yield Message(f"{name} was added", code="hands-member-added", name=name)
        elif not now:
            yield Message(f"{name} was removed", code="hands-member-removed", name=name)
        else:
            old = as_message(then, unit)
            new = as_message(now, unit)
            text = f"{name} had {old}, and now has {new}"
            yield Message(text, code="hands-weight-changed", name=name, old=old, new=new)
    if more := len(changed[MAX_NAMED:]):
        yield Message(f"further members who changed: {more}", code="hands-more-changed", count=more)

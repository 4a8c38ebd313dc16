"""Counts how a meeting's members and their codes changed, from the log of its electorate."""

import json
from collections import Counter

from quorate_client import AuditLog, Client, Meeting
from quorate_client.api.meetings import FIRST_CARD
from quorate_counting.publishing.conduct import MemberChanges
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_proto.signing.roll import Add, Change, Reissue, Remove, parse_change


def count_member_changes(client: Client, meeting: Meeting, log: AuditLog) -> MemberChanges:
    """Count new codes, and changes of members after the meeting began. Not cards or guests."""
    if not meeting.terms.has_electorate:
        return MemberChanges()
    before_begin = _batches_before_begin(meeting, log)
    counts = Counter[type]()
    removed = set[int]()
    guests = set[int]()
    for batch in map(json.loads, client.get_roll_log(electorate=meeting.terms.meeting_id)):
        for written in batch["acts"]:
            change = parse_change(to_json(written))
            if isinstance(change, Add) and change.group == GUEST:
                guests.add(change.number)
            # Any change of a removed member brings them back.
            kind = Add if change.number in removed else type(change)
            is_member = change.number < FIRST_CARD and change.number not in guests
            if is_member and (isinstance(change, Reissue) or batch["seq"] not in before_begin):
                counts[kind] += 1
            if kind is Remove:
                removed.add(change.number)
            else:
                removed.discard(change.number)
    return MemberChanges(counts[Reissue], counts[Add], counts[Remove], counts[Change])


def _batches_before_begin(meeting: Meeting, log: AuditLog) -> set[object]:
    """Return the sequence numbers of the electorate's batches from before the meeting began."""
    meeting_id = to_base64(meeting.terms.meeting_id)
    sequence_numbers = set[object]()
    for row in log.actions:
        if row.what == "meeting-begin" and row.object.get("meeting") == meeting_id:
            break
        if row.object.get("electorate") == meeting_id:
            sequence_numbers.add(row.object.get("seq"))
    return sequence_numbers

"""Counts how a meeting's members and their codes changed, from the log of its electorate."""

import json
from collections import Counter
from collections.abc import Collection

from quorate_client import AuditLog, Client, Meeting
from quorate_client.api.meetings import FIRST_CARD
from quorate_common.recent import Recent
from quorate_counting.publishing.conduct import MemberChanges
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import to_base64

_counts = Recent[MemberChanges](16)


def count_member_changes(client: Client, meeting: Meeting, log: AuditLog) -> MemberChanges:
    """Count new codes, and changes of members after the meeting began. Not cards or guests."""
    if not meeting.terms.has_electorate:
        return MemberChanges()
    meeting_id = meeting.terms.meeting_id
    before_begin = frozenset(_batches_before_begin(meeting, log))
    key = (client.get_roll_head(electorate=meeting_id).root, before_begin)
    return _counts.get(key, lambda: _count(client, meeting_id, before_begin))


def _count(client: Client, meeting_id: bytes, before_begin: Collection[object]) -> MemberChanges:
    counts = Counter[str]()
    removed = set[int]()
    guests = set[int]()
    for batch in map(json.loads, client.get_roll_log(electorate=meeting_id)):
        for change in batch["acts"]:
            act = change["act"]
            number = change["number"]
            if act == "add" and change["group"] == GUEST:
                guests.add(number)
            kind = "add" if number in removed else act  # any change brings a removed member back
            is_member = number < FIRST_CARD and number not in guests
            if is_member and (act == "reissue" or batch["seq"] not in before_begin):
                counts[kind] += 1
            if kind == "strike":
                removed.add(number)
            else:
                removed.discard(number)
    return MemberChanges(counts["reissue"], counts["add"], counts["strike"], counts["change"])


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

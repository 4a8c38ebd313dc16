"""Members who lose their vote because the holder of their proxy is excluded from it.

A vote can exclude members, for example for a conflict of interest. An excluded member cannot vote
for others either. The chair is asked about such *lost proxies*, and the minutes name them.
"""

import json
from collections.abc import Collection, Iterable, Sequence

from quorate_client import AuditLog, Client, Meeting, MeetingVote
from quorate_common.messages import Message
from quorate_office.meetings.attendance import attendees
from quorate_office.meetings.members import MeetingMembers, electorate_id
from quorate_office.meetings.participants import replay_weights
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_proto.signing.encoding import FieldReader, to_base64
from quorate_record.meetings import Proxy


def lost_proxies(proxies: Iterable[Proxy], excluded: Collection[int]) -> list[Proxy]:
    """Return the proxies that excluded members hold for members who are not excluded."""
    return [proxy for proxy in proxies if proxy.holder in excluded and proxy.member not in excluded]


def lost_in_vote(
    client: Client, meeting: Meeting, vote: MeetingVote, log: AuditLog
) -> list[tuple[int, int]]:
    """Return each member who had no vote in an opened vote, with the holder of their proxy.

    This replays the attendance, which stays when the vote's entitled set is deleted.
    """
    opening_of_vote = to_base64(meeting.terms.meeting_id), vote.name
    openings = [
        index
        for index, row in enumerate(log.actions)
        if row.what in ("meeting-open", "meeting-hands")
        and (row.object["meeting"], row.object["vote"]) == opening_of_vote
    ]
    if not vote.draft.excluded or not openings:
        return []
    opening = openings[-1]  # a secret vote's entitled set can be fixed again until it is announced
    revision = FieldReader(dict(log.actions[opening].object)).integer("revision")
    attendance = attendees((), meeting.terms, client.list_attendance(meeting.name)[:revision])
    present = {attendee.member.number for attendee in attendance if attendee.present}
    standing = [
        Proxy(attendee.member.number, attendee.holder.number, card=0)
        for attendee in attendance
        if attendee.holder and attendee.holder.number in present
    ]
    lost = lost_proxies(standing, vote.draft.excluded)
    # A proxy does not count while its member or its holder is outside the meeting's groups.
    members = _members_before(client, meeting, log, opening) if lost else ()
    return [(member, holder) for member, holder, _ in lost if {member, holder}.issubset(members)]


def _members_before(client: Client, meeting: Meeting, log: AuditLog, index: int) -> Collection[int]:
    """Return the numbers of a meeting's members before a row of the audit log."""
    electorate = electorate_id(meeting.terms)
    later_batches = {
        row.object["seq"]
        for row in log.actions[index:]
        if row.what == "roll" and row.object.get("electorate", "") == to_base64(electorate)
    }
    rows = map(json.loads, client.get_roll_log(electorate=electorate))
    batches = (row for row in rows if "acts" in row and row["seq"] not in later_batches)
    weights, _ = replay_weights(meeting.terms, batches)
    return weights.keys()


def describe(members: MeetingMembers, lost: Sequence[Proxy]) -> dict[int, Message]:
    """Return a warning for each lost proxy, by the number of the member who gave it."""
    names = members.names([proxy.member for proxy in lost] + [proxy.holder for proxy in lost])
    messages = dict[int, Message]()
    for proxy in lost:
        member = names.get(proxy.member, str(proxy.member))
        holder = names.get(proxy.holder, str(proxy.holder))
        text = (
            f"{member} has no vote in this one, because their proxy {holder} is excluded; to let "
            "them vote, give the proxy to somebody else before it opens"
        )
        messages[proxy.member] = Message(text, code="proxy-excluded", member=member, holder=holder)
    return messages


def warnings(
    client: Client, codes: CodeList | None, meeting: Meeting, excluded: Collection[int]
) -> dict[int, Message]:
    """Return a warning for each proxy that would be lost if a vote excluded these members now."""
    if not excluded:
        return {}
    proxies = client.get_meeting(meeting.name, numbers=True).proxies
    lost = lost_proxies(proxies, excluded)
    if not lost:
        return {}
    return describe(MeetingMembers(Directory(client, codes), meeting.terms), lost)

"""Members who lose their vote because the holder of their proxy is excluded from it."""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence

from quorate_client import Client, Meeting
from quorate_common.messages import Message
from quorate_office.meetings.members import MeetingMembers
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_record.meetings import Proxy

Review = Callable[[Mapping[int, Message]], None]
"""Gets the `warnings` before a vote opens, if there are any. It raises to keep the vote shut."""


def lost_proxies(proxies: Iterable[Proxy], excluded: Collection[int]) -> list[Proxy]:
    """Return the proxies that excluded members hold for members who are not excluded."""
    return [each for each in proxies if each.holder in excluded and each.member not in excluded]


def describe(members: MeetingMembers, lost: Sequence[Proxy]) -> dict[int, Message]:
    """Name each member of `lost_proxies`, by their number."""
    names = members.names(number for each in lost for number in (each.member, each.holder))
    found = dict[int, Message]()
    for each in lost:
        member, holder = (names.get(it, str(it)) for it in (each.member, each.holder))
        text = (
            f"{member} has no vote in this one, because their proxy {holder} is excluded; to let "
            "them vote, give the proxy to somebody else before it opens"
        )
        found[each.member] = Message(text, code="proxy-excluded", member=member, holder=holder)
    return found


def warnings(
    client: Client, letters: CodeList | None, meeting: Meeting, excluded: Collection[int]
) -> dict[int, Message]:
    """Return `describe` for a vote that excludes these members, with the proxies that stand now."""
    proxies = client.get_meeting(meeting.name, numbers=True).proxies if excluded else ()
    if not (lost := lost_proxies(proxies, excluded)):
        return {}
    return describe(MeetingMembers(Directory(client, letters), meeting.terms), lost)

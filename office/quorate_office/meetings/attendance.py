"""A meeting's members: finding them at the door, their attendance, and their proxies.

The cluster knows members by their number on the roll. This module adds their names.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple
from urllib.parse import parse_qs

from quorate_client import (
    AttendanceEvent,
    AttendanceKind,
    Client,
    ProxyResult,
    Unauthenticated,
)
from quorate_client.errors import local_error
from quorate_counting.display import quoted
from quorate_office.meetings.refusals import require
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.members import Member, search_members
from quorate_proto.signing.codes import read_code
from quorate_proto.signing.confusables import name_key
from quorate_record.meetings import MeetingTerms

MAX_NAMED_MATCHES = 5
_DOOR_PREFIX = "quorate-member:"
# A scanner that types with another keyboard layout changes the punctuation.
_DOOR_CODE = re.compile(r"quorate.member.([0-9]{1,20})", re.IGNORECASE)
_CODE_IN_LINK = re.compile(r"\bcode.([0-9a-z]{26})\b", re.IGNORECASE)


class Stay(NamedTuple):
    """A time in the meeting. `left_us` is 0 if the member has not left."""

    arrived_us: int
    left_us: int = 0


class Representation(NamedTuple):
    """A proxy that a member has given. `ended_us` is 0 while it stands."""

    holder: Member
    given_us: int
    ended_us: int = 0


class Attendee(NamedTuple):
    """A member, with their stays and the proxies that they have given, the earliest first."""

    member: Member
    stays: Sequence[Stay] = ()
    proxies: Sequence[Representation] = ()

    @property
    def present(self) -> bool:
        """Whether the member is checked in."""
        return bool(self.stays) and not self.stays[-1].left_us

    @property
    def holder(self) -> Member | None:
        """The holder of the member's proxy, if one stands."""
        return next((each.holder for each in self.proxies if not each.ended_us), None)


def members_of(members: Iterable[Member], terms: MeetingTerms) -> list[Member]:
    """Return those who belong to a meeting."""
    return [each for each in members if each.number and each.group in terms.groups]


def unique_names(members: Sequence[Member]) -> dict[int, str]:
    """Return a name for each number that `find_member` accepts. Namesakes get an addition."""
    sharing = Counter(name_key(each.display_name) for each in members)
    return {
        each.number: each.display_name
        if sharing[name_key(each.display_name)] == 1
        else f"{each.display_name} ({each.member_number or each.email or each.number})"
        for each in members
    }


def find_member(members: Sequence[Member], text: str) -> Member:
    """Return the one member whom a name, a part of it, a number or an address means.

    Raises LocalError if it fits nobody, or several.
    """
    key, names = name_key(text), unique_names(members)
    found = [each for each in members if key == name_key(names[each.number])]
    found = found or [each for each in members if key == name_key(each.display_name)]
    found = found or [each for each in members if key in _identifiers(each)]
    found = found or search_members(members, text)
    if not key or not found:
        raise local_error(
            f"no member of the meeting matches {quoted(text)}", code="member-unknown", text=text
        )
    if len(found) > 1:
        listed = ", ".join(names[each.number] for each in found[:MAX_NAMED_MATCHES])
        raise local_error(
            f"{quoted(text)} matches several members, such as {listed}; write one of them in full",
            code="member-ambiguous",
            names=listed,
            text=text,
        )
    return found[0]


def _identifiers(member: Member) -> set[str]:
    return set(map(name_key, (member.login_id, member.member_number, member.email)))


def door_code(number: int) -> str:
    """Return the text of the QR code that a member shows at the door. It is no secret."""
    return f"{_DOOR_PREFIX}{number}"


def is_scanned(text: str) -> bool:
    """Return whether a text comes from a QR code, and not from a search. It may be secret."""
    return bool(_DOOR_CODE.search(text) or _code_in(text) or "://" in text)


def scanned_member(
    client: Client, letters: CodeList | None, members: Iterable[Member], text: str
) -> Member | None:
    """Return the member whose door code, personal link or voting code this is."""
    if door := _DOOR_CODE.search(text):
        return next((each for each in members if each.number == int(door[1])), None)
    if not (code := _code_in(text)):
        return None
    login = next((each.name for each in letters or () if each.code == code), None)
    if login is None:  # a second officer has no code list
        try:
            login = client.voter_by_code(code=code).name
        except Unauthenticated:
            return None
    return next((each for each in members if each.login_id == login), None)


def _code_in(text: str) -> str:
    """Return the voting code in a personal link, or the text if it is a code. Else ""."""
    linked = parse_qs(text.partition("#")[2]).get("code") or _CODE_IN_LINK.findall(text)
    try:
        return read_code(linked[0] if linked else text)
    except ValueError:
        return ""


def give_proxy(
    client: Client, letters: CodeList | None, meeting: str, member: Member, holder: Member
) -> ProxyResult:
    """Record that `holder` represents `member`, and make the voting card. Raises MeetingRefused.

    The card's code derives from the holder's. If `letters` lacks that, the holder's phone can use
    the card only in votes that are not secret.
    """
    letter = letters.get(holder.login_id) if letters and holder.has_code else None
    code = letter.code if letter else ""
    result = client.give_proxy(meeting, member.number, holder.number, holder_code=code)
    require(result)
    return result


def attendees(
    roll: Sequence[Member], terms: MeetingTerms, events: Iterable[AttendanceEvent]
) -> list[Attendee]:
    """Replay a meeting's journal. Somebody who has since left the roll is named by number."""
    known = {each.number: each for each in roll if each.number}
    stays = defaultdict[int, list[Stay]](list)
    proxies = defaultdict[int, list[Representation]](list)
    for event in events:
        for number in filter(None, (event.member, event.holder)):
            known.setdefault(number, unnamed_member(number))
        match event.kind:
            case AttendanceKind.ARRIVED:
                stays[event.member].append(Stay(event.at_us))
                _end_proxy(proxies[event.member], event.at_us)
            case AttendanceKind.LEFT:
                stays[event.member][-1] = stays[event.member][-1]._replace(left_us=event.at_us)
            case AttendanceKind.PROXY_GIVEN:
                proxies[event.member].append(Representation(known[event.holder], event.at_us))
            case AttendanceKind.PROXY_ENDED:
                _end_proxy(proxies[event.member], event.at_us)
    return [
        Attendee(each, tuple(stays[number]), tuple(proxies[number]))
        for number, each in known.items()
        if each.group in terms.groups or stays[number] or proxies[number]
    ]


def _end_proxy(given: list[Representation], at_us: int) -> None:
    if given and not given[-1].ended_us:
        given[-1] = given[-1]._replace(ended_us=at_us)


def unnamed_member(number: int) -> Member:
    """Return a member of whom only the number is known."""
    name = str(number)
    return Member(name, name, "", 1, number, "", "", own_keys=False, key_pairs=0, has_code=False)

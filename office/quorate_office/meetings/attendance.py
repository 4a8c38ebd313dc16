"""Replays who attended a meeting, and who held whose proxy.

The cluster knows members by their number on the roll. This module adds their names.
"""

import math
from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from quorate_client import AttendanceEvent, AttendanceKind
from quorate_office.roll.directory import Member
from quorate_proto.signing.folding import fold
from quorate_record.meetings import MeetingTerms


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
    def took_part(self) -> bool:
        """Whether the member has ever checked in, or given a proxy."""
        return bool(self.stays or self.proxies)

    @property
    def holder(self) -> Member | None:
        """The holder of the member's proxy, if one stands."""
        return next((proxy.holder for proxy in self.proxies if not proxy.ended_us), None)


def attendees(
    roll: Sequence[Member], terms: MeetingTerms, events: Iterable[AttendanceEvent]
) -> list[Attendee]:
    """Replay a meeting's attendance log. Somebody who has left the roll is named by number."""
    members = {member.number: member for member in roll if member.number}
    stays = defaultdict[int, list[Stay]](list)
    proxies = defaultdict[int, list[Representation]](list)
    for event in events:
        for number in (event.member, event.holder):
            if number:
                members.setdefault(number, unnamed_member(number))
        match event.kind:
            case AttendanceKind.ARRIVED:
                stays[event.member].append(Stay(event.at_us))
                _end_proxy(proxies[event.member], event.at_us)
            case AttendanceKind.LEFT:
                stays[event.member][-1] = stays[event.member][-1]._replace(left_us=event.at_us)
            case AttendanceKind.PROXY_GIVEN:
                proxies[event.member].append(Representation(members[event.holder], event.at_us))
            case AttendanceKind.PROXY_ENDED:
                _end_proxy(proxies[event.member], event.at_us)
    return [
        Attendee(member, tuple(stays[number]), tuple(proxies[number]))
        for number, member in members.items()
        if member.group in terms.groups or stays[number] or proxies[number]
    ]


def only_represented(attendance: Sequence[Attendee]) -> list[Attendee]:
    """Return the members who never came, and whose proxy stood while its holder was present."""
    stays = {attendee.member.number: attendee.stays for attendee in attendance}

    def has_counted(proxy: Representation) -> bool:
        return any(_overlap(proxy, stay) for stay in stays.get(proxy.holder.number, ()))

    absent = [attendee for attendee in attendance if not attendee.stays]
    return [attendee for attendee in absent if any(map(has_counted, attendee.proxies))]


def _overlap(proxy: Representation, stay: Stay) -> bool:
    begin_us = max(proxy.given_us, stay.arrived_us)
    end_us = min(proxy.ended_us or math.inf, stay.left_us or math.inf)
    return begin_us < end_us


def _end_proxy(given: list[Representation], at_us: int) -> None:
    if given and not given[-1].ended_us:
        given[-1] = given[-1]._replace(ended_us=at_us)


def by_name(members: Iterable[Member]) -> list[Member]:
    """Return members sorted by name, as the pages of the member list are."""
    return sorted(members, key=_name_order)


def _name_order(member: Member) -> tuple[list[str], str]:
    words = [fold(word) for word in member.display_name.split()]
    return words, member.login_id


def unnamed_member(number: int) -> Member:
    """Return a member of whom only the number is known."""
    name = str(number)
    return Member(
        login_id=name,
        display_name=name,
        group="",
        weight=1,
        number=number,
        email="",
        member_number="",
        own_keys=False,
        key_pairs=0,
        has_code=False,
    )

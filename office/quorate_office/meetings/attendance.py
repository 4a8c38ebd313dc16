"""Replays who attended a meeting, and who held whose proxy.

The cluster knows members by their number on the roll. This module adds their names.
"""

import math
from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from quorate_client import (
    AttendanceEvent,
    AttendanceKind,
)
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
    def holder(self) -> Member | None:
        """The holder of the member's proxy, if one stands."""
        return next((each.holder for each in self.proxies if not each.ended_us), None)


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


def only_represented(attendance: Sequence[Attendee]) -> list[Attendee]:
    """Return the members who never came, and whose proxy stood while its holder was present."""
    stays = {each.member.number: each.stays for each in attendance}
    return [
        each
        for each in attendance
        if not each.stays
        if any(
            max(given_us, arrived_us) < min(ended_us or math.inf, left_us or math.inf)
            for holder, given_us, ended_us in each.proxies
            for arrived_us, left_us in stays.get(holder.number, ())
        )
    ]


def _end_proxy(given: list[Representation], at_us: int) -> None:
    if given and not given[-1].ended_us:
        given[-1] = given[-1]._replace(ended_us=at_us)


def by_name(members: Iterable[Member]) -> list[Member]:
    """Return members in the order of the roll's pages."""
    return sorted(members, key=lambda it: (list(map(fold, it.display_name.split())), it.login_id))


def unnamed_member(number: int) -> Member:
    """Return a member of whom only the number is known."""
    name = str(number)
    return Member(name, name, "", 1, number, "", "", own_keys=False, key_pairs=0, has_code=False)

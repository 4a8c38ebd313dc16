"""The queries behind the door's two lists: the people, and the proxies."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from quorate_client import Meeting, MeetingState
from quorate_office.meetings.codes import who_has_voted
from quorate_office.meetings.door import end_stale_proxies
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.proxy_requests import count_waiting, standing_requests
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.shares.units import weight_unit
from quorate_record.meetings import Proxy


@dataclass(frozen=True)
class Weights:
    """Whether a meeting's members have different weights, and the unit of those, or ""."""

    is_weighted: bool
    unit: str


@dataclass(frozen=True)
class PeopleDetails:
    """The facts that the door shows with one page of its list of people."""

    guests: Mapping[int, Member]
    """All guests of the meeting, by number."""
    names: Mapping[int, str]
    """The names of both sides of each proxy that involves somebody on the page."""
    voted: Collection[int]
    """The numbers of those who have voted in the open vote, if officers may see that."""
    weights: Weights
    waiting_requests: int


@dataclass(frozen=True)
class ProxyList:
    """A meeting's proxies, sorted by the name of the member who gave each."""

    meeting: Meeting
    proxies: Sequence[Proxy]
    names: Mapping[int, str]
    """It lacks those who are no longer members or guests of the meeting."""
    guests: Mapping[int, Member]
    waiting_requests: int


def read_weights(directory: Directory, meeting: Meeting) -> Weights:
    """Return how the member list states the weights of a meeting's members."""
    counts = directory.counts(meeting.terms.groups)
    return Weights(counts.is_weighted, weight_unit(directory.codes).text)


def read_people_details(
    directory: Directory, meeting: Meeting, members: MeetingMembers, people: Sequence[Member]
) -> PeopleDetails:
    """Return the details of these people. `meeting` was read with `numbers=True`."""
    listed = {person.number for person in people}
    involved = set[int]()
    for proxy in meeting.proxies:
        if proxy.member in listed or proxy.holder in listed:
            involved |= {proxy.member, proxy.holder}
    return PeopleDetails(
        guests=members.guests,
        names=members.names(involved),
        voted=who_has_voted(directory.client, meeting, people),
        weights=read_weights(directory, meeting),
        waiting_requests=count_waiting(meeting, standing_requests(directory.store.folder, meeting)),
    )


def read_proxy_list(directory: Directory, meeting: Meeting) -> ProxyList:
    """Return the proxies, after ending any that a member's removal has left behind.

    `meeting` was read with `numbers=True`.
    """
    members = MeetingMembers(directory, meeting.terms, guests=True)
    involved = {proxy.member for proxy in meeting.proxies}
    involved |= {proxy.holder for proxy in meeting.proxies}
    names = members.names(involved)
    guests = members.guests
    has_removed_people = not involved.issubset(names)
    if has_removed_people and meeting.state != MeetingState.ENDED:
        end_stale_proxies(directory.client, meeting.name)
        meeting = directory.client.get_meeting(meeting.name, numbers=True)
    standing = standing_requests(directory.store.folder, meeting)
    return ProxyList(
        meeting=meeting,
        proxies=sorted(meeting.proxies, key=lambda proxy: names.get(proxy.member, "").casefold()),
        names=names,
        guests=guests,
        waiting_requests=count_waiting(meeting, standing),
    )

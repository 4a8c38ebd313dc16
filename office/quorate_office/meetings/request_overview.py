"""The officer's overview of the requests for a proxy: which need a decision, and their effect."""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import NamedTuple

from quorate_client import LocalError, Meeting
from quorate_counting.decision import check_quorum
from quorate_counting.result import QuorumCheck
from quorate_counting.rules import Headcount, Presence
from quorate_office.mail.deliveries import Delivery, SingleKind
from quorate_office.mail.queue import MailQueue
from quorate_office.mail.singles import deliveries_of
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.proxy_requests import Request, settle
from quorate_office.meetings.walk_ins import look_alikes
from quorate_office.roll.directory import Directory, Member

MAX_DECIDED_AT_ONCE = 200
_MAX_NAME_WORDS = 8
"""How many words of a holder's name are looked up one by one."""


class Forecast(NamedTuple):
    """The attendance to expect, and its check against the quorum if the meeting has one."""

    attending: Headcount
    quorum: QuorumCheck | None


@dataclass(frozen=True)
class RequestOverview:
    """A meeting's requests. Every key is the number of a member.

    Attributes:
        undecided: the members whose request waits, and then those whose proxy has ended.
        holders: the holder of each proxy that stands.
        suggested: the holder whom each undecided request seems to name, or 0.
        strangers: the undecided requests whose holder is like nobody on the member list.
        chair: the holder of the proxies that members gave to "the chair", or 0 if that is unclear.
        people: the members who have made a request.
        expected: the forecast with the proxies so far, and the one with all waiting requests.
        mails: the last mail about each request, by its member's login id.
    """

    meeting: Meeting
    requests: Mapping[int, Request]
    undecided: Sequence[int]
    holders: Mapping[int, int]
    suggested: Mapping[int, int]
    strangers: Collection[int]
    chair: int
    names: Mapping[int, str]
    people: Mapping[int, Member]
    expected: Sequence[Forecast]
    mails: Mapping[str, Delivery]


def read_overview(directory: Directory, name: str) -> RequestOverview:
    """Bring a meeting's requests up to date with `settle`, and return their overview."""
    meeting, requests = settle(directory.client, directory.store.folder, name)
    holders = {proxy.member: proxy.holder for proxy in meeting.proxies}
    waiting = [number for number, request in requests.items() if request.state == "waiting"]
    accepted = [number for number, request in requests.items() if request.state == "accepted"]
    unrepresented = [
        number for number in accepted if number not in holders and number not in meeting.present
    ]
    undecided = [*waiting, *unrepresented][:MAX_DECIDED_AT_ONCE]

    chair = known_chair(meeting, requests)

    members = MeetingMembers(directory, meeting.terms, guests=True)
    guesses = {
        number: _suggest_holder(directory, members, requests[number])
        for number in undecided
        if requests[number].holder
    }
    suggested = {number: guess or 0 for number, guess in guesses.items()}
    wanted = {
        number: suggested.get(number) or requests[number].holder.casefold() or chair
        for number in waiting
    }
    return RequestOverview(
        meeting=meeting,
        requests=requests,
        undecided=undecided,
        holders=holders,
        suggested=suggested,
        strangers={number for number, guess in guesses.items() if guess is None},
        mails=deliveries_of(MailQueue(directory.store), name, SingleKind.PROXY_REQUEST),
        chair=chair,
        names=members.names({*requests, *holders, *holders.values(), *suggested.values()}),
        people=directory.by_numbers(requests),
        expected=[_forecast(directory, meeting, {}), _forecast(directory, meeting, wanted)],
    )


def known_chair(meeting: Meeting, requests: Mapping[int, Request]) -> int:
    """Return the number of the chair, or 0. Nothing records it, but earlier decisions may agree."""
    chairs = set[int]()
    for proxy in meeting.proxies:
        request = requests.get(proxy.member)
        if request and request.state == "accepted" and not request.holder:
            chairs.add(proxy.holder)
    return chairs.pop() if len(chairs) == 1 else 0


def _suggest_holder(directory: Directory, members: MeetingMembers, request: Request) -> int | None:
    """Return the one person whom a request seems to name: 0 for several, and None for nobody."""
    try:
        return members.find(request.holder).number
    except LocalError as error:
        if error.code == "member-ambiguous":
            return 0
    candidates = {member.number for member in look_alikes(directory, request.holder)}
    if not candidates:
        # The name may be part of a phrase, such as "my neighbour Archer".
        for word in request.holder.split()[:_MAX_NAME_WORDS]:
            if word.istitle():
                with suppress(LocalError):
                    candidates.add(members.find(word.strip(",.()")).number)
    candidates.discard(request.member)
    if not candidates:
        return None
    return candidates.pop() if len(candidates) == 1 else 0


def _forecast(directory: Directory, meeting: Meeting, wanted: Mapping[int, int | str]) -> Forecast:
    """Forecast the attendance and the quorum, if only the holders of proxies come.

    `wanted` has the requested holder of further members: a number, or the name of a stranger.
    """
    holders = _holders_after_requests(meeting, wanted)
    coming = set(holders.values()) - holders.keys()
    numbers = {person for person in (*holders, *coming) if isinstance(person, int)}
    members = directory.by_numbers(numbers)
    present = [member for number, member in members.items() if number in coming]
    represented = [member for number, member in members.items() if holders.get(number) in coming]
    presence = Presence(meeting.presence.members, _headcount(present), _headcount(represented))
    quorum = meeting.terms.quorum
    if not quorum:
        return Forecast(presence.attending, None)
    check = check_quorum(quorum, presence.attending, presence.members, presence)
    return Forecast(presence.attending, check)


def _holders_after_requests(
    meeting: Meeting, wanted: Mapping[int, int | str]
) -> dict[int, int | str]:
    """Return each member's holder, if all requests within the limit of proxies were accepted."""
    holders: dict[int, int | str] = {proxy.member: proxy.holder for proxy in meeting.proxies}
    proxies_held = Counter(holders.values())
    for member, holder in wanted.items():
        if proxies_held[holder] < meeting.terms.max_proxies:
            former_holder = holders.get(member, "")
            proxies_held[former_holder] -= 1
            proxies_held[holder] += 1
            holders[member] = holder
    return holders


def _headcount(members: Iterable[Member]) -> Headcount:
    weights = [member.weight for member in members]
    return Headcount(len(weights), sum(weights))

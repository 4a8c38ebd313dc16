"""A meeting's attendance: a journal of events, and who is present or represented after them.

With a proxy, a member lets somebody else, the holder, vote for them. The holder casts that ballot
with a voting card: an extra entry on the roll, with its own number and the member's weight. A guest
is somebody who may attend and hold proxies, but has no vote of their own.

Rule 1: the journal only grows. Its length is the revision, so any earlier state can be replayed.
Rule 2: a member has at most one proxy. Nobody both gives a proxy and holds one.
Rule 3: a proxy counts while its holder is present and its member is not. A holder may be a guest.
Rule 4: a member's arrival ends their proxy for good. A card serves one proxy only.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from enum import IntEnum
from itertools import islice, pairwise
from typing import NamedTuple

from quorate_counting.rules import Headcount, Presence
from quorate_record.meetings import EntitledSet, Proxy
from quorate_replication.state.outcome import Outcome


class Kind(IntEnum):
    """The kind of an event. The numbers are stored, and are those of `quorate.v1`."""

    ARRIVED = 1
    LEFT = 2
    PROXY_GIVEN = 3
    PROXY_ENDED = 4


class Event(NamedTuple):
    """One change of attendance.

    `at_door` says that an officer recorded it, and not the member themselves. Only a proxy's events
    have a `holder` and a `card`.
    """

    kind: Kind
    member: int
    at_us: int
    at_door: bool
    holder: int = 0
    card: int = 0


@dataclass(slots=True)
class Attendance:
    """The journal, and the indexes that follow from it. People and cards appear by their number."""

    journal: list[Event] = field(default_factory=list[Event])
    present: set[int] = field(default_factory=set[int])
    proxies: dict[int, Proxy] = field(default_factory=dict[int, Proxy])
    """The current proxies, by the member who gave each."""
    held: dict[int, tuple[Proxy, ...]] = field(default_factory=dict[int, tuple[Proxy, ...]])
    """The same proxies by holder, in the order in which they were given."""
    cards: set[int] = field(default_factory=set[int])
    """Every card that was ever used."""
    own_changes: Counter[int] = field(default_factory=Counter[int])
    """By member, how often they have checked themselves in or out."""

    @property
    def revision(self) -> int:
        """The number of events."""
        return len(self.journal)

    def copy(self) -> "Attendance":
        """Return an independent copy."""
        return Attendance(
            self.journal.copy(),
            self.present.copy(),
            self.proxies.copy(),
            self.held.copy(),
            self.cards.copy(),
            self.own_changes.copy(),
        )

    def as_of(self, revision: int) -> "Attendance":
        """Return the attendance after that many events, for reading only."""
        if revision == self.revision:
            return self
        earlier = Attendance()
        for event in islice(self.journal, revision):
            earlier.append(event)
        return earlier

    def revision_at(self, time_us: int) -> int:
        """Return the revision just before the first event that is later than a time."""
        for revision, event in enumerate(self.journal):
            if event.at_us > time_us:
                return revision
        return self.revision

    def has_revocation_since(self, revision: int) -> bool:
        """Return whether a proxy has ended since a revision, other than by its member's arrival."""
        # An arrival comes directly before the end that it causes, so start one event earlier.
        events = self.journal[max(revision - 1, 0) :]
        for previous, event in pairwise(events):
            follows_arrival = previous.kind == Kind.ARRIVED and previous.member == event.member
            if event.kind == Kind.PROXY_ENDED and not follows_arrival:
                return True
        return False

    def append(self, event: Event) -> None:
        """Record an event that the rules allow. Raises KeyError if it ends an unknown proxy."""
        proxy = Proxy(event.member, event.holder, event.card)
        match event.kind:
            case Kind.ARRIVED:
                self.present.add(event.member)
            case Kind.LEFT:
                self.present.discard(event.member)
            case Kind.PROXY_GIVEN:
                self.proxies[proxy.member] = proxy
                self.held[proxy.holder] = (*self.held.get(proxy.holder, ()), proxy)
                self.cards.add(proxy.card)
            case Kind.PROXY_ENDED:
                del self.proxies[proxy.member]
                held_before = self.held.pop(proxy.holder)
                still_held = tuple(other for other in held_before if other != proxy)
                if still_held:
                    self.held[proxy.holder] = still_held
        if not event.at_door and event.kind in (Kind.ARRIVED, Kind.LEFT):
            self.own_changes[event.member] += 1
        self.journal.append(event)

    def move(self, member: int, at_us: int, *, present: bool, at_door: bool) -> None:
        """Record that an absent member arrives, or that a present one leaves."""
        kind = Kind.ARRIVED if present else Kind.LEFT
        self.append(Event(kind, member, at_us, at_door))
        if present and member in self.proxies:  # rule 4
            self.end_proxy(member, at_us, at_door=at_door)

    def end_proxy(self, member: int, at_us: int, *, at_door: bool) -> None:
        """End the proxy that a member has given."""
        proxy = self.proxies[member]
        self.append(Event(Kind.PROXY_ENDED, member, at_us, at_door, proxy.holder, proxy.card))

    def check_proxy(self, member: int, holder: int, limit: int) -> Outcome:
        """Return ACCEPTED if a member may give a proxy to a holder, or the rejection.

        `limit` is how many proxies one person may hold.
        """
        if member in self.proxies:
            return Outcome.PROXY_EXISTS
        if member == holder or member in self.held or holder in self.proxies:  # rule 2
            return Outcome.PROXY_CHAIN
        if len(self.held.get(holder, ())) >= limit:
            return Outcome.PROXY_LIMIT
        return Outcome.ACCEPTED

    def entitled(
        self,
        meeting_id: bytes,
        members: Headcount,
        weight_of: Callable[[int], int],
        excluded: Iterable[int],
        is_guest: Callable[[int], bool] = lambda _: False,
    ) -> EntitledSet:
        """Return who takes part in a vote.

        Args:
            meeting_id: the id of the meeting.
            members: the number and weight of all its members, present or not.
            weight_of: returns a member's weight, or 0 for a number that is not a member's.
            excluded: the members who may not vote on this matter.
            is_guest: returns whether a number is a guest's.
        """
        # The dicts in this function all map members' numbers to their weights.
        # A member attends in person, or through a holder who is present.
        present = _weigh_members(self.present, weight_of)
        guests = {number for number in self.present - present.keys() if is_guest(number)}
        possible_holders = present.keys() | guests

        absent_with_holder = [  # rule 3
            proxy.member
            for proxy in self.proxies.values()
            if proxy.holder in possible_holders and proxy.member not in self.present
        ]
        represented = _weigh_members(absent_with_holder, weight_of)
        proxies = tuple(self.proxies[member] for member in represented)
        attending = present | represented

        # An excluded member casts neither their own ballot nor those of their proxies.
        barred = _weigh_members(excluded, weight_of)
        with_barred_holder = {proxy.member for proxy in proxies if proxy.holder in barred}
        without_ballot = barred.keys() | with_barred_holder
        voting = {
            member: weight for member, weight in attending.items() if member not in without_ballot
        }

        guests_with_proxies = {proxy.holder for proxy in proxies} - present.keys()
        return EntitledSet(
            meeting_id=meeting_id,
            revision=self.revision,
            present=tuple(present),
            proxies=proxies,
            excluded=tuple(barred),
            presence=Presence(
                members, _total(present), _total(represented), _total(barred), _total(voting)
            ),
            weights={member: weight for member, weight in attending.items() if weight != 1},
            guests=tuple(sorted(guests_with_proxies)),
        )


def _weigh_members(numbers: Iterable[int], weight_of: Callable[[int], int]) -> dict[int, int]:
    """Return the weights by ascending number, leaving out the numbers that are not members'."""
    weights = dict[int, int]()
    for number in sorted(numbers):
        weight = weight_of(number)
        if weight:
            weights[number] = weight
    return weights


def _total(weights: Mapping[int, int]) -> Headcount:
    return Headcount(len(weights), sum(weights.values()))

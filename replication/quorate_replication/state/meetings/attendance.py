"""A meeting's attendance: a journal of events, and who is present or represented after them.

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
    """One change of attendance. `at_door` says that an officer recorded it."""

    kind: Kind
    member: int
    at_us: int
    at_door: bool
    holder: int = 0
    card: int = 0


@dataclass(slots=True)
class Attendance:
    """The journal, and the indexes that follow from it."""

    journal: list[Event] = field(default_factory=list[Event])
    present: set[int] = field(default_factory=set[int])
    proxies: dict[int, Proxy] = field(default_factory=dict[int, Proxy])
    """By member."""
    held: dict[int, tuple[Proxy, ...]] = field(default_factory=dict[int, tuple[Proxy, ...]])
    """By holder, in the order in which they were given."""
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
        later = (place for place, event in enumerate(self.journal) if event.at_us > time_us)
        return next(later, self.revision)

    def has_revocation_since(self, revision: int) -> bool:
        """Return whether a proxy has ended since then, other than by its member's arrival."""
        return any(
            event.kind == Kind.PROXY_ENDED
            and (before.kind, before.member) != (Kind.ARRIVED, event.member)
            for before, event in pairwise(self.journal[max(revision - 1, 0) :])
        )

    def append(self, event: Event) -> None:
        """Record an event that the rules allow. Raises KeyError for the end of no proxy."""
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
                if rest := tuple(each for each in self.held.pop(proxy.holder) if each != proxy):
                    self.held[proxy.holder] = rest
        if not event.at_door and event.kind in (Kind.ARRIVED, Kind.LEFT):
            self.own_changes[event.member] += 1
        self.journal.append(event)

    def move(self, member: int, at_us: int, *, present: bool, at_door: bool) -> None:
        """Record that an absent member arrives, or that a present one leaves."""
        self.append(Event(Kind.ARRIVED if present else Kind.LEFT, member, at_us, at_door))
        if present and member in self.proxies:
            self.end_proxy(member, at_us, at_door=at_door)

    def end_proxy(self, member: int, at_us: int, *, at_door: bool) -> None:
        """End the proxy that a member has given."""
        _, holder, card = self.proxies[member]
        self.append(Event(Kind.PROXY_ENDED, member, at_us, at_door, holder, card))

    def check_proxy(self, member: int, holder: int, limit: int) -> Outcome:
        """Return ACCEPTED if a member may give a proxy to a holder, or the rejection."""
        if member in self.proxies:
            return Outcome.PROXY_EXISTS
        if member == holder or member in self.held or holder in self.proxies:
            return Outcome.PROXY_CHAIN
        return Outcome.ACCEPTED if len(self.held.get(holder, ())) < limit else Outcome.PROXY_LIMIT

    def entitled(
        self,
        meeting_id: bytes,
        members: Headcount,
        weight_of: Callable[[int], int],
        excluded: Iterable[int],
        is_guest: Callable[[int], bool] = lambda _: False,
    ) -> EntitledSet:
        """Return who takes part in a vote. `weight_of` is 0 for somebody who is not a member."""
        present = _weighed(self.present, weight_of)
        holders = {*present, *filter(is_guest, self.present - present.keys())}
        absent = (
            proxy.member
            for proxy in self.proxies.values()
            if proxy.holder in holders and proxy.member not in self.present
        )
        represented = _weighed(absent, weight_of)
        barred = _weighed(excluded, weight_of)
        proxies = tuple(self.proxies[member] for member in represented)
        attending = present | represented
        without_ballot = barred.keys() | {each.member for each in proxies if each.holder in barred}
        voting = {each: weight for each, weight in attending.items() if each not in without_ballot}
        return EntitledSet(
            meeting_id=meeting_id,
            revision=self.revision,
            present=tuple(present),
            proxies=proxies,
            excluded=tuple(barred),
            presence=Presence(members, *map(_total, (present, represented, barred, voting))),
            weights={each: weight for each, weight in attending.items() if weight != 1},
            guests=tuple(sorted({each.holder for each in proxies} - present.keys())),
        )


def _weighed(numbers: Iterable[int], weight_of: Callable[[int], int]) -> dict[int, int]:
    """Return the weights of those who are members, by ascending number."""
    return {number: weight for number in sorted(numbers) if (weight := weight_of(number))}


def _total(weights: Mapping[int, int]) -> Headcount:
    return Headcount(len(weights), sum(weights.values()))

"""Decides when a trouble has begun or ended, from a series of looks. It is pure.

Rule 1. A trouble begins once it was seen for a while, and ends once it was gone for a while without
        a break. So a restart is no trouble, and a node that keeps crashing is one.
Rule 2. Time is counted in looks. So none passes while a laptop sleeps, or when a clock is set.
Rule 3. A change that is due takes along those that are a third of the way there, and waits a
        little for younger ones. So one cause makes one mail.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import NamedTuple, Self

from quorate_office.checks.continuous.rule import Key, Kind, Trouble

LOOK_S = 10.0
LOOKS = 7
"""A minute from the first to the last."""
_LOOKS_TO_BEGIN = {
    Kind.NODE_NOT_READY: 13,
    Kind.BACKUPS: 10,  # a failed backup is tried again
    Kind.OFF_SITE: 10,
    Kind.NO_BACKUP: 91,  # an operator may still be setting them up
}
_ALONG = 1 / 3
_OVERDUE = 1.25


class Sighting(NamedTuple):
    """A trouble as it was last seen, when it was first seen, and in how many looks."""

    trouble: Trouble
    since: datetime
    looks: int

    @property
    def progress(self) -> float:
        """From 1 on, the trouble has begun."""
        return self.looks / _LOOKS_TO_BEGIN.get(self.trouble.key.kind, LOOKS)


@dataclass(frozen=True, slots=True)
class Sightings:
    """The recent looks. `gone` counts those in a row that would have shown a trouble."""

    seen: Mapping[Key, Sighting] = field(default_factory=dict[Key, Sighting])
    gone: Mapping[Key, int] = field(default_factory=dict[Key, int])

    def after(
        self,
        now: datetime,
        found: Sequence[Trouble],
        begun: Collection[Key],
        is_visible: Callable[[Key], bool],
    ) -> Self:
        """Return the state after one more look."""
        seen = dict(self.seen)
        for trouble in found:
            _, since, looks = seen.get(trouble.key, Sighting(trouble, now, 0))
            seen[trouble.key] = Sighting(trouble, since, looks + 1)
        gone = {
            key: self.gone.get(key, 0) + 1 if key not in begun or is_visible(key) else 0
            for key in {*seen, *begun} - {each.key for each in found}
        }
        recent = {key: each for key, each in seen.items() if gone.get(key, 0) < LOOKS}
        return replace(self, seen=recent, gone=gone)

    def without(self, keys: Collection[Key]) -> Self:
        """Return the state in which these troubles were never seen."""
        return replace(self, seen={key: it for key, it in self.seen.items() if key not in keys})

    @property
    def lasting(self) -> set[Key]:
        """The troubles that are there now, and were seen for long enough."""
        return {key for key, it in self.seen.items() if it.progress >= 1 and key not in self.gone}

    def changes(self, begun: Collection[Key]) -> tuple[list[Sighting], list[Key]]:
        """Return the troubles that begin now, and those that end."""
        new = [it for key, it in self.seen.items() if key not in begun and key not in self.gone]
        over = {key: self.gone.get(key, 0) / LOOKS for key in begun}
        ages = [*(it.looks / LOOKS for it in new), *over.values()]
        due = _OVERDUE if any(0 < each < _ALONG for each in ages) else 1
        if max((*(it.progress for it in new), *over.values()), default=0) < due:
            return [], []
        return [it for it in new if it.progress >= _ALONG], [k for k in over if over[k] >= _ALONG]

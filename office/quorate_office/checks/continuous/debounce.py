"""Decides from a series of rounds of checks when a trouble has begun or ended. It is pure.

Rule 1. A trouble begins once it was seen for a while, and ends once it was gone for a while without
        a break. So a restart is no trouble, and a node that keeps crashing is one.
Rule 2. Time is counted in rounds. So none passes while a laptop sleeps, or when a clock is set.
Rule 3. A change that is due takes along those that are a third of the way there, and waits a
        little for younger ones. So one cause makes one mail.
Rule 4. A round counts for little while a trouble is planned. So adding or upgrading a server sends
        no mail, unless that gets stuck.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import NamedTuple, Self

from quorate_office.checks.continuous.troubles import Key, Kind, Trouble

ROUND_S = 10.0
ROUNDS = 7
"""The rounds after which a trouble begins or ends: a minute from the first to the last."""
_ROUNDS_TO_BEGIN = {
    Kind.NODE_NOT_READY: 13,
    Kind.BACKUPS: 10,  # a failed backup is tried again
    Kind.OFF_SITE: 10,
    Kind.NO_BACKUP: 91,  # an operator may still be setting them up
}
"""The kinds that must last longer than ROUNDS."""
_PLANNED_ROUND = 1 / 30

# Rule 3, in terms of a change's progress: the share of its rounds that have passed.
_TAKEN_ALONG = 1 / 3
_DUE = 1.0
_DUE_AFTER_WAITING = 1.25


class Sighting(NamedTuple):
    """A trouble as it was last seen, when it was first seen, and in how many rounds."""

    trouble: Trouble
    since: datetime
    rounds: float

    @property
    def progress(self) -> float:
        """The share of the rounds that the trouble needs to begin. From 1 on, it has begun."""
        return self.rounds / _ROUNDS_TO_BEGIN.get(self.trouble.key.kind, ROUNDS)


@dataclass(frozen=True, slots=True)
class Sightings:
    """The troubles that the recent rounds have shown.

    Attributes:
        seen: the troubles that were seen within the last ROUNDS.
        gone: for each trouble that the last round did not show, the number of rounds in a row
            that would have shown it.
    """

    seen: Mapping[Key, Sighting] = field(default_factory=dict[Key, Sighting])
    gone: Mapping[Key, int] = field(default_factory=dict[Key, int])

    def after(
        self,
        now: datetime,
        troubles: Sequence[Trouble],
        begun: Collection[Key],
        is_visible: Callable[[Key], bool],
    ) -> Self:
        """Return the state after one more round.

        Args:
            now: the time of the round.
            troubles: those that it has found.
            begun: the troubles that have begun, and whose end was not reported yet.
            is_visible: whether the round would have found a trouble, were it still there.
        """
        seen = dict(self.seen)
        for trouble in troubles:
            earlier = seen.get(trouble.key, Sighting(trouble, now, 0))
            weight = _PLANNED_ROUND if trouble.is_planned else 1
            seen[trouble.key] = Sighting(trouble, earlier.since, earlier.rounds + weight)

        present = {trouble.key for trouble in troubles}
        gone: dict[Key, int] = {}
        for key in {*seen, *begun} - present:
            may_be_hidden = key in begun and not is_visible(key)
            gone[key] = 0 if may_be_hidden else self.gone.get(key, 0) + 1

        recent = {key: sighting for key, sighting in seen.items() if gone.get(key, 0) < ROUNDS}
        return replace(self, seen=recent, gone=gone)

    def without(self, keys: Collection[Key]) -> Self:
        """Return the state in which these troubles were never seen."""
        remaining = {key: sighting for key, sighting in self.seen.items() if key not in keys}
        return replace(self, seen=remaining)

    @property
    def present(self) -> dict[Key, Sighting]:
        """The troubles that the last round has shown."""
        return {key: sighting for key, sighting in self.seen.items() if key not in self.gone}

    @property
    def lasting(self) -> set[Key]:
        """The troubles that are present, and were seen for long enough."""
        return {key for key, sighting in self.present.items() if sighting.progress >= _DUE}

    def changes(self, begun: Collection[Key]) -> tuple[list[Sighting], list[Key]]:
        """Return the troubles that begin now, and those of `begun` that end now (rule 3)."""
        beginning = [sighting for key, sighting in self.present.items() if key not in begun]
        ending = {key: self.gone.get(key, 0) / ROUNDS for key in begun}

        # Whether a change is young is judged on the usual scale, also for the slower kinds.
        ages = [sighting.rounds / ROUNDS for sighting in beginning] + list(ending.values())
        has_young_change = any(0 < age < _TAKEN_ALONG for age in ages)
        threshold = _DUE_AFTER_WAITING if has_young_change else _DUE

        progresses = [sighting.progress for sighting in beginning] + list(ending.values())
        if max(progresses, default=0) < threshold:
            return [], []
        new = [sighting for sighting in beginning if sighting.progress >= _TAKEN_ALONG]
        ended = [key for key, progress in ending.items() if progress >= _TAKEN_ALONG]
        return new, ended

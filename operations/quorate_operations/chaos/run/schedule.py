"""Drawing the schedule of faults from a seed.

Rule 1: the same arguments give the same schedule on every machine.
Rule 2: the kinds come in shuffled rounds, so each comes once before any comes again.
Rule 3: the first round is in order of priority. So a minute has all essential kinds. A schedule
that is too short for the required kinds grows until it has them.
Rule 4: an irreversible kind comes once at most, and is then moved before all others.
Rule 5: in the second half, a held fault sometimes has a sudden one beside it. A disk that is slow
or full is never combined with a power cut, or with a fault that may hit all nodes.
"""

import random
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from quorate_operations.chaos.run.active_fault import Planned
from quorate_operations.chaos.run.kinds import C, Kind, Pairing, Priority

CALM_S = (1.0, 2.5)  # before each fault
SECOND_FAULT_AFTER_S = (0.1, 0.8)
RECOVERY_S = 1.5  # the usual time until all nodes are ready again
PAIR_PROBABILITY = 0.5


def draw_schedule(seed: int, seconds: float, kinds: Iterable[Kind[C]]) -> tuple[Planned, ...]:
    """Return faults of these kinds that fill about `seconds`."""
    rng = random.Random(seed)  # noqa: S311  a seed must replay it
    irreversible: list[Planned] = []
    others: list[Planned] = []
    passed_s = 0.0
    sorted_kinds = sorted(kinds, key=lambda kind: kind.name)
    missing = {kind.name for kind in sorted_kinds if kind.priority is Priority.REQUIRED}
    for kind in _draw_rounds(sorted_kinds, rng):
        missing.discard(kind.name)
        planned = _draw_fault(kind, rng, CALM_S)
        partners = [other for other in sorted_kinds if _can_pair(kind, other)]
        if passed_s >= seconds / 2 and partners and rng.random() < PAIR_PROBABILITY:
            beside = _draw_fault(rng.choice(partners), rng, SECOND_FAULT_AFTER_S)
            planned = replace(planned, beside=beside)

        if kind.is_irreversible:
            irreversible.append(planned)
        else:
            others.append(planned)
        passed_s += planned.pause_s + planned.longest_s + RECOVERY_S
        if passed_s >= seconds and not missing:
            break
    return (*irreversible, *others)


def _draw_rounds(kinds: Sequence[Kind[C]], rng: random.Random) -> Iterator[Kind[C]]:
    """Yield round after round of the kinds, for ever unless none can be repeated."""
    first_round = rng.sample(kinds, len(kinds))
    yield from sorted(first_round, key=lambda kind: kind.priority)

    repeatable = [kind for kind in kinds if not kind.is_irreversible]
    while repeatable:
        yield from rng.sample(repeatable, len(repeatable))


def _draw_fault(kind: Kind[C], rng: random.Random, pause_s: tuple[float, float]) -> Planned:
    return Planned(
        pause_s=round(rng.uniform(*pause_s), 3),
        kind=kind.name,
        target=rng.choice(kind.targets),
        seconds=round(rng.uniform(*kind.seconds), 3),
        seed=rng.getrandbits(32),
    )


def _can_pair(held: Kind[C], sudden: Kind[C]) -> bool:
    if held.pairing is not Pairing.HELD or sudden.pairing is not Pairing.SUDDEN:
        return False
    if held.harms_disk:
        return not sudden.cuts_power and "all" not in sudden.targets
    return True

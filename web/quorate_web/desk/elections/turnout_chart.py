"""The chart of an election's turnout over time."""

from collections.abc import Sequence
from datetime import datetime
from typing import NamedTuple

from quorate_client import ElectionDetails
from quorate_client.validation import from_microseconds
from quorate_office.jobs.turnout import Sample


class TurnoutChart(NamedTuple):
    """A chart on a grid of 100 by 100, with the origin at the top left.

    `points` is the line. `quorums` has each number of ballots that is needed, with its height.
    """

    points: Sequence[tuple[float, float]]
    quorums: Sequence[tuple[int, float]]
    top: int
    begins: datetime
    ends: datetime


def turnout_chart(samples: Sequence[Sample], details: ElectionDetails) -> TurnoutChart:
    """Lay out the samples, of which there is at least one, with the election's quorums."""
    questions = details.definition.questions
    of_ballots = {each.id for each in questions if each.quorum and each.quorum.counts == "ballots"}
    checks = [check for question_id, check in details.quorums.items() if question_id in of_ballots]
    needed = sorted({check.heads.needed for check in checks if check.heads})
    top = max(1, details.election.turnout.eligible, samples[-1].voted, *needed)
    first = samples[0].at_s
    last = samples[-1].at_s

    def height(voted: int) -> float:
        return round(100 - 100 * voted / top, 1)

    points = [(0.0, height(samples[0].voted))]
    if last > first:
        points += [(round(100 * (at - first) / (last - first), 1), height(n)) for at, n in samples]
    return TurnoutChart(
        [*points, (100.0, height(samples[-1].voted))],
        [(each, height(each)) for each in needed],
        top,
        from_microseconds(first * 1_000_000),
        from_microseconds(last * 1_000_000),
    )

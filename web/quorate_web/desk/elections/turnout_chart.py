"""The chart of an election's turnout over time."""

from collections.abc import Sequence
from datetime import datetime
from typing import NamedTuple

from quorate_client import ElectionDetails
from quorate_client.validation import from_microseconds
from quorate_office.jobs.turnout import Sample

_GRID = 100
_US_PER_S = 1_000_000


class TurnoutChart(NamedTuple):
    """A chart on a grid of 100 by 100, with the origin at the top left.

    `points` is the line. `quorums` has each number of ballots that is needed, with its y.
    `top` is the number of ballots at the upper edge.
    """

    points: Sequence[tuple[float, float]]
    quorums: Sequence[tuple[int, float]]
    top: int
    begins: datetime
    ends: datetime


def turnout_chart(samples: Sequence[Sample], details: ElectionDetails) -> TurnoutChart:
    """Lay out the samples, of which there is at least one, with the election's quorums."""
    quorums = _ballots_needed(details)
    first = samples[0]
    last = samples[-1]
    top = max(1, details.election.turnout.eligible, last.voted, *quorums)
    duration_s = last.at_s - first.at_s

    def y_of(ballots: int) -> float:
        return round(_GRID - _GRID * ballots / top, 1)

    points = [(0.0, y_of(first.voted))]
    if duration_s > 0:
        for sample in samples:
            x = round(_GRID * (sample.at_s - first.at_s) / duration_s, 1)
            points.append((x, y_of(sample.voted)))
    points.append((float(_GRID), y_of(last.voted)))
    return TurnoutChart(
        points=points,
        quorums=[(ballots, y_of(ballots)) for ballots in quorums],
        top=top,
        begins=from_microseconds(first.at_s * _US_PER_S),
        ends=from_microseconds(last.at_s * _US_PER_S),
    )


def _ballots_needed(details: ElectionDetails) -> list[int]:
    """Return the quorums that are a number of ballots. Those of weight or presence do not fit."""
    checks = details.quorums
    needed = set[int]()
    for question in details.definition.questions:
        if question.quorum and question.quorum.counts == "ballots":
            check = checks.get(question.id)
            if check is not None and check.heads:
                needed.add(check.heads.needed)
    return sorted(needed)

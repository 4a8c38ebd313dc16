"""The chart of an election's turnout over time.

The cluster reports the present turnout and keeps no history. So the desk writes down each change
that it sees while it runs, in the officer's folder, and the chart joins these samples.
"""

import json
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from quorate_client import ElectionDetails, ElectionState, LocalError
from quorate_client.files.io import read_file, write_file
from quorate_client.validation import from_microseconds

FOLDER = "turnout"
MAX_SAMPLES = 400
INTERVAL_S = 60
"""Samples are at least this far apart."""


class Sample(NamedTuple):
    """How many had voted at a time, in seconds since 1970."""

    at_s: int
    voted: int


class TurnoutChart(NamedTuple):
    """A chart on a grid of 100 by 100, with the origin at the top left.

    `points` is the line. `quorums` has each number of ballots that is needed, with its height.
    """

    points: Sequence[tuple[float, float]]
    quorums: Sequence[tuple[int, float]]
    top: int
    begins: datetime
    ends: datetime


def observe_turnout(folder: Path, details: ElectionDetails) -> list[Sample]:
    """Record the turnout of an open election, and return its samples up to the present."""
    election, clock = details.election, details.cluster_time
    if clock is None or not election.HasField("turnout"):
        return []
    name = sha256(election.name.encode() + election.definition_hash + election.sealed).hexdigest()
    path = folder / FOLDER / f"{name[:32]}.json"
    now = Sample(min(int(clock.timestamp()), election.end_time.seconds), election.turnout.voted)
    samples = [each for each in _read(path) if each.at_s <= now.at_s and each.voted <= now.voted]
    is_due = not samples or now.at_s - samples[-1].at_s >= INTERVAL_S
    if election.state == ElectionState.OPEN and is_due:
        if len(samples) > 1 and samples[-2].voted == now.voted:  # lengthen a level stretch
            samples.pop()
        if len(samples) >= MAX_SAMPLES:
            samples = samples[::2]
        with suppress(OSError, LocalError):  # the page works without a history
            path.parent.mkdir(mode=0o700, exist_ok=True)
            write_file(path, json.dumps([*samples, now]).encode())
    opened_s = max(election.open_time.seconds, election.announce_time.seconds)
    if 0 < opened_s < (samples or [now])[0].at_s:
        samples.insert(0, Sample(opened_s, 0))
    return [*samples, now]


def _read(path: Path) -> list[Sample]:
    try:
        samples = sorted(Sample(int(at), int(voted)) for at, voted in json.loads(read_file(path)))
    except (LocalError, ValueError, TypeError, OverflowError):
        return []
    return [each for each in samples if min(each) >= 0]


def turnout_chart(samples: Sequence[Sample], details: ElectionDetails) -> TurnoutChart:
    """Lay out the samples, of which there is at least one, with the election's quorums."""
    questions = details.definition.questions
    of_ballots = {each.id for each in questions if each.quorum and each.quorum.counts == "ballots"}
    checks = [check for question_id, check in details.quorums.items() if question_id in of_ballots]
    needed = sorted({check.heads.needed for check in checks if check.heads})
    top = max(1, details.election.turnout.eligible, samples[-1].voted, *needed)
    first, last = samples[0].at_s, samples[-1].at_s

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

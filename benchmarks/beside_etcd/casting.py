"""How fast both take ballots, in turns: plain and sealed, one by one, over a stream, together."""

import statistics
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path

from beside_etcd.etcd import Etcd
from beside_etcd.load import Answers, Load, Way
from beside_etcd.processes import Processes
from beside_etcd.quorate import Quorate

ONE_BY_ONE = {1: 300, 16: 1500, 64: 3000, 256: 4000}
"""Ballots in a round, by how many are outstanding."""
SEALED = {1: 100, 16: 500, 64: 900}
STREAMED = {64: 8000, 256: 16_000}
TOGETHER, MESSAGES, MANY = 100, 6, 20_000
ETCD, PLAIN, SEALED_BALLOT = "etcd: compare-and-put", "Quorate: ballot", "Quorate: sealed ballot"
ETCD_100, QUORATE_100 = "etcd: transaction of 100", "Quorate: 100 ballots a call"
STREAM, SEALED_STREAM = "Quorate: ballots over a stream", "Quorate: sealed, over a stream"

CLIENT, CLIENT_BALLOTS = "Quorate: cast_ballot of one AsyncClient", 4000


@dataclass(frozen=True, slots=True)
class Round:
    """One load in one round. Times are in milliseconds; CPU is for each ballot."""

    what: str
    outstanding: int
    per_s: float
    p50_ms: float
    p99_ms: float
    server_cpu_ms: float
    load_cpu_ms: float


def measured(
    what: str, outstanding: int, cluster: Processes, ballots: int, cast: Callable[[], Answers]
) -> Round:
    """Let a load run through."""
    before = cluster.cpu_s()
    answers = cast()
    used_s, took_ms = cluster.cpu_s() - before, sorted(answers.took_ms)
    return Round(
        what,
        outstanding,
        ballots / answers.lasted_s,
        statistics.median(took_ms),
        took_ms[len(took_ms) * 99 // 100],
        used_s / ballots * 1000,
        answers.cpu_s / ballots * 1000,
    )


def rounds(load: Load, quorate: Quorate, etcds: Path | None, count: int) -> list[dict[str, object]]:
    """Return what was measured in so many rounds. In each, every load has its turn.

    `etcds`: a folder for etcd's data, if there is an etcd. Each round has a new cluster: with some
    ten thousand keys etcd takes half as many a second.
    """
    found = list[Round]()
    for number in range(count):
        if etcds is not None:
            with Etcd(etcds / f"etcd {number}").running() as etcd:
                found += _of_etcd(load, etcd, number)
        found += _of_quorate(load, quorate)
        sys.stderr.write(f"casting: round {number + 1} of {count} done\n")
    return [asdict(each) for each in found]


def _of_etcd(load: Load, etcd: Etcd, number: int) -> Iterator[Round]:
    for outstanding, count in ONE_BY_ONE.items():
        cast = partial(etcd.cast, load, outstanding, etcd_keys(f"{number}/{outstanding}", count))
        yield measured(ETCD, outstanding, etcd, count, cast)
    cast = partial(etcd.cast, load, MESSAGES, etcd_keys(f"{number}/many", MANY), TOGETHER)
    yield measured(ETCD_100, MESSAGES, etcd, MANY, cast)


def etcd_keys(what: str, count: int) -> Sequence[bytes]:
    """Return keys as long as a voter's name and an election's together."""
    return [f"{what}/{number}".encode().ljust(40, b".") for number in range(count)]


def _of_quorate(load: Load, quorate: Quorate) -> Iterator[Round]:
    for outstanding, count in ONE_BY_ONE.items():
        cast = partial(quorate.cast, load, outstanding, quorate.ballots(count))
        yield measured(PLAIN, outstanding, quorate, count, cast)
    for outstanding, count in STREAMED.items():
        ballots = quorate.ballots(count)
        cast = partial(quorate.cast_many, load, Way.TALK, outstanding, ballots, 1)
        yield measured(STREAM, outstanding, quorate, count, cast)
    cast = partial(quorate.cast_by_client, 64, quorate.ballots(CLIENT_BALLOTS))
    yield measured(CLIENT, 64, quorate, CLIENT_BALLOTS, cast)
    cast = partial(quorate.cast_many, load, Way.CALLS, MESSAGES, quorate.ballots(MANY), TOGETHER)
    yield measured(QUORATE_100, MESSAGES, quorate, MANY, cast)
    for outstanding, count in SEALED.items():
        sealed = quorate.sealed_ballots(count)
        cast = partial(quorate.cast_sealed, load, Way.CALLS, outstanding, sealed)
        yield measured(SEALED_BALLOT, outstanding, quorate, count, cast)
    sealed = quorate.sealed_ballots(SEALED[64])
    cast = partial(quorate.cast_sealed, load, Way.TALK, 256, sealed)
    yield measured(SEALED_STREAM, 256, quorate, SEALED[64], cast)

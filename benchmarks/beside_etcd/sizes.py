"""What a large roll costs: memory, the time of a start, and each ballot.

The nodes begin with a state in which all voters are on the roll, and all have voted once. Clusters
of all sizes run at the same time and take turns, for a machine's speed drifts.
"""

import statistics
import sys
import time
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from beside_etcd.casting import measured
from beside_etcd.load import Load, Way
from beside_etcd.quorate import Quorate
from beside_etcd.states import PATIENCE_S, YEAR_US, Large, beginning_with, name_of, plain, running
from quorate_proto.v1.sealed_pb2 import CastSealedBallotRequest
from support.nodes.cluster import eventually

SIZES = (1_000, 100_000, 1_000_000)
OUTSTANDING, BALLOTS, LOADS = 64, 900, 7

Found = dict[str, object]


def sizes(load: Load, folder: Path) -> list[Found]:
    """Return what was measured with each size of roll."""
    with ExitStack() as stack:
        clusters = dict[int, Quorate]()
        for voters in SIZES:
            cluster = beginning_with(folder / f"{voters} voters", plain(voters))
            stack.enter_context(running(cluster))
            spread = range(0, voters, voters // BALLOTS)
            clusters[voters] = Quorate(cluster, list(map(name_of, spread)))
            sys.stderr.write(f"sizes: {voters:,} voters are there\n")
        cpu_ms = {voters: list[float]() for voters in SIZES}
        for _ in range(LOADS):
            for voters, each in clusters.items():
                cast = partial(each.cast, load, OUTSTANDING, each.ballots(BALLOTS))
                cpu_ms[voters].append(measured("", OUTSTANDING, each, BALLOTS, cast).server_cpu_ms)
        return [_found(f"{n:,}", each, cpu_ms[n]) for n, each in clusters.items()]


def sealed_size(load: Load, folder: Path) -> Found:
    """Return the same of the largest, with a signed roll and three trustees."""
    now_us, real = time.time_ns() // 1000, LOADS * BALLOTS
    held = Large(real, SIZES[-1] - real, opens_us=now_us, ends_us=now_us + YEAR_US)
    held.begin()
    held.let_extras_vote()
    cluster = beginning_with(folder / "sealed", held.state)
    held.equip(cluster)
    ballots, cpu_ms = [_ballot(held, name) for name in held.voters], list[float]()
    with running(cluster):
        quorate = Quorate(cluster, ())
        for first in range(LOADS):
            cast = partial(quorate.cast_sealed, load, Way.CALLS, OUTSTANDING, ballots[first::LOADS])
            cpu_ms.append(measured("", OUTSTANDING, quorate, BALLOTS, cast).server_cpu_ms)
        return _found(f"{SIZES[-1]:,}, sealed", quorate, cpu_ms)


def _ballot(held: Large, name: str) -> CastSealedBallotRequest:
    cast = held.casting(name, held.seal(name, [0]).cast).cast_sealed
    return CastSealedBallotRequest(**{field.name: value for field, value in cast.ListFields()})


def _found(voters: str, quorate: Quorate, cpu_ms: list[float]) -> Found:
    memory, cluster = max(quorate.resident_bytes()), quorate.cluster
    follower = cluster.names[quorate.leader() - 1]
    cluster.stop(follower)
    began = time.perf_counter()
    cluster.start(follower)
    eventually(partial(cluster.is_ready, follower), f"{follower} is ready", PATIENCE_S)
    return {
        "voters": voters,
        "server_cpu_ms": statistics.median(cpu_ms),
        "resident_mib": memory / 2**20,
        "ready_s": time.perf_counter() - began,
    }

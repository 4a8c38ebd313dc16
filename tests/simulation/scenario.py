"""One seed, one run: a cluster, its clients, its nemesis, the calm after, and the verdict."""

import asyncio
import contextlib
import gc
import logging
import re
import time
from collections import Counter
from collections.abc import Callable, Collection, Generator
from dataclasses import dataclass, field
from typing import Any, NoReturn
from unittest.mock import patch

import pysyncobj.syncobj

from quorate_common.data_format import LATEST_FORMAT
from quorate_replication import replica
from quorate_replication.errors import FailStop
from quorate_replication.raft import compaction, log_replication, proposals
from quorate_replication.state import office_store, snapshot
from quorate_replication.state.roll.voters import Roll
from quorate_replication.storage import snapshots
from simulation.checker import check
from simulation.cluster import Cluster
from simulation.desks import store_final
from simulation.history import Fate, History
from simulation.life import own_monotonic
from simulation.loop import StuckError, VirtualLoop
from simulation.mutation import always
from simulation.nemesis import CALM_S, CHAOS_S, Nemesis
from simulation.rng import seeded_rng, split
from simulation.workload import Workload
from support.clubs import store_desks

LOOK_S = 0.1
MEETING_EVERY = 3  # seeds
DESKS_EVERY = 7
ELECTORATES_EVERY = 8  # from seed 2 on
BYLAWS_EVERY = 8  # from seed 2 on
BOARDS_EVERY = 8  # from seed FIRST_WITH_BOARDS on
FIRST_WITH_BOARDS = 101
DISTRICTS_EVERY = 8  # from seed FIRST_WITH_DISTRICTS on
FIRST_WITH_DISTRICTS = 1003
DOCUMENTS_EVERY = 8  # from seed FIRST_WITH_DOCUMENTS on
FIRST_WITH_DOCUMENTS = 3005
WRONG_CLOCK_EVERY = 11
WRITE_INS_EVERY = 8  # sealed ones, from seed FIRST_WITH_WRITE_INS on
FIRST_WITH_WRITE_INS = 2004


@dataclass(frozen=True, slots=True)
class Verdict:
    """What became of one seed."""

    seed: int
    nodes: int
    violations: list[str]
    trace_digest: str
    virtual_s: float
    real_s: float
    counts: dict[str, int]
    trace: list[str] = field(default_factory=list[str])

    @property
    def ok(self) -> bool:
        """Whether nothing was found."""
        return not self.violations


def run_seed(seed: int, size: int, *, keep_trace: bool = False, until: str = "") -> Verdict:
    """Run one seed through.

    `until` is a regular expression. If a violation matches it during the faults, the run ends early
    and reports only the violations so far.
    """
    began = time.perf_counter()
    with simulated():
        gc.collect()
        gc.disable()
        try:
            return _run(seed, size, began, keep_trace=keep_trace, until=until)
        finally:
            gc.enable()


def _run(seed: int, size: int, began: float, *, keep_trace: bool, until: str) -> Verdict:
    rng = seeded_rng(f"{seed}/{size}")
    cluster = Cluster(size, rng, keep_all=keep_trace)
    history = History()
    with_meeting = seed % MEETING_EVERY == 0
    with_desks = seed % DESKS_EVERY == 0
    workload = Workload(
        cluster.loop,
        cluster.nodes,
        history,
        split(rng),
        with_meeting=with_meeting,
        with_desks=with_desks,
        with_electorates=seed % ELECTORATES_EVERY == 2,
        with_boards=seed in range(FIRST_WITH_BOARDS, seed + 1, BOARDS_EVERY),
        with_districts=seed in range(FIRST_WITH_DISTRICTS, seed + 1, DISTRICTS_EVERY),
        with_documents=seed in range(FIRST_WITH_DOCUMENTS, seed + 1, DOCUMENTS_EVERY),
        with_bylaws=seed % BYLAWS_EVERY == 2,
        with_wrong_clock=seed % WRONG_CLOCK_EVERY == 0,
        with_sealed_write_ins=seed in range(FIRST_WITH_WRITE_INS, seed + 1, WRITE_INS_EVERY),
    )
    nemesis = Nemesis(cluster, split(rng))
    violations, early = list[str](), list[str]()

    def is_found() -> bool:
        so_far = [*cluster.incidents, *cluster.applied.violations, *history.expectations]
        if until and any(re.search(until, violation) for violation in so_far):
            early[:] = so_far
        return bool(early)

    try:
        cluster.loop.run_until_complete(_live(cluster, workload, nemesis, is_found))
    except StuckError as flaw:
        violations.append(str(flaw))
    violations += cluster.incidents
    violations += check(history, cluster.applied, cluster.finals())
    stores = {each.node: store_final(each.state) for each in cluster.finals() if each.state}
    violations += (what for _, what in store_desks.violations(workload.desks.calls, stores))
    commits = max((len(store.records) for store in stores.values()), default=0)
    violations += _update_stalled(cluster)
    violations += _purge_stalled(cluster)
    violations += _burnt_terms(cluster.applied.leaders)
    cluster.close()
    cluster.loop.close()
    violations += cluster.loop.complaints
    return Verdict(
        seed=seed,
        nodes=size,
        violations=list(dict.fromkeys(early or violations)),  # each once: some go on for ever
        trace_digest=cluster.trace.digest,
        virtual_s=cluster.loop.now,
        real_s=time.perf_counter() - began,
        counts=_counts(cluster, history)
        | {"store commits": commits, "clocks set back": int(workload.wrong_clock.is_audited)}
        | {f"sealed {kind}": count for kind, count in workload.sealed_write_ins.counts.items()},
        trace=cluster.trace.lines() if keep_trace or violations else [],
    )


def _update_stalled(cluster: Cluster) -> list[str]:
    """In the calm all programs are updated: then the newest format is switched on by itself."""
    return [
        f"{node.name} writes format {status.configuration.format}, though all read {LATEST_FORMAT}"
        for node in cluster.nodes
        if (status := node.status) is not None and status.configuration.format < LATEST_FORMAT
    ]


def _purge_stalled(cluster: Cluster) -> list[str]:
    """In the calm every node finishes its purge."""
    stalled = (n for n in cluster.nodes if n.status is not None and n.status.purge_pending)
    return [f"{node.name} did not finish its purge" for node in stalled]


def _burnt_terms(leaders: Collection[int]) -> list[str]:
    """Hardly a term is begun that gets no leader: with pre-vote nobody stands without a chance."""
    last = max(leaders, default=0)
    if last <= 2 * len(leaders) + 6:
        return []
    return [f"{last} terms were begun for {len(leaders)} leaders: members stood without a chance"]


async def _live(
    cluster: Cluster, workload: Workload, nemesis: Nemesis, is_found: Callable[[], bool]
) -> None:
    """Work through the trouble; then let everything become calm, and look everywhere."""
    loop = cluster.loop
    clients = loop.create_task(workload.run(CHAOS_S + 2))
    await nemesis.run(is_found)
    if is_found():
        workload.stop()
        await clients
        return
    await clients
    deadline = loop.now + CALM_S
    await _until(lambda: cluster.healthy and not nemesis.busy, loop, deadline)
    await workload.last_words(deadline)
    await _until(lambda: cluster.settled, loop, deadline)


async def _until(is_so: Callable[[], bool], loop: VirtualLoop, deadline: float) -> None:
    """Wait in virtual time: it costs nothing to look often."""
    while not is_so() and loop.now < deadline:  # noqa: ASYNC110 - many things may make it so
        await asyncio.sleep(LOOK_S)


def _counts(cluster: Cluster, history: History) -> dict[str, int]:
    counts = Counter(cluster.counts)
    for node in cluster.machines:
        counts["snapshots written"] += node.renamed["snapshot.partial to snapshot"]
        counts["snapshots installed"] += node.renamed["snapshot.incoming to snapshot"]
    counts["acknowledged"] = len(history.acknowledged())
    counts["unknown"] = sum(call.fate is Fate.UNKNOWN for call in history.calls)
    counts["erased"] = sum(c.request_id.startswith(b"erasing") for c in history.acknowledged())
    counts["reads"] = len(history.reads)
    counts["messages"] = cluster.wires.delivered
    counts["callbacks"] = cluster.loop.callbacks
    counts["entries"] = max(cluster.applied.entries, default=0)
    counts["terms"] = max(cluster.applied.leaders, default=0)
    return dict(counts)


def _end_process(flaw: FailStop) -> NoReturn:
    raise RuntimeError(f"the process ends: {flaw}")


@contextlib.contextmanager
def simulated() -> Generator[None]:
    """Give PySyncObj the clock of the node that asks; all else gets its clock handed in.

    A replica that ends its process must not end ours. And limits are small, so that they are met.
    """
    logging.disable(logging.CRITICAL)
    clock: Any = own_monotonic
    try:
        with (
            patch.object(pysyncobj.syncobj, "monotonicTime", clock),
            patch.object(replica, "fail_stop", _end_process),
            patch.multiple(compaction, CHUNK_BYTES=2000),
            patch.multiple(snapshots, BLOCK_BYTES=3000),
            patch.multiple(snapshot, STEP_BYTES=1000, PARTICIPANTS_PER_RECORD=10),
            patch.multiple(
                log_replication,
                MAX_MESSAGE_BYTES=3000,
                MAX_MESSAGE_ENTRIES=20,
                MAX_INFLIGHT_BYTES=12_000,
            ),
            # Clients take a new voter's key version to be 1. After an erasure it would be higher.
            patch.object(Roll, "erased_version", property(always(0), always(None)), create=True),
            patch.multiple(office_store, SNAPSHOT_CHUNK_BYTES=100),
            patch.multiple(proposals, MAX_UNCOMMITTED=40),
        ):
            yield
    finally:
        logging.disable(logging.NOTSET)

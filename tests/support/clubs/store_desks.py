"""Desks that compete for the officers' store, and checks of the answers that they get.

The simulator and chaos runs share them. Every commit adds one record, which holds the revision that
the commit was made for. So the final records are a journal of the commits that were applied.
"""

import asyncio
import random
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Literal, NamedTuple, Protocol

from quorate_proto.v1 import store_pb2 as pb

Request = pb.CommitRecordsRequest | pb.PutCommitPartRequest | pb.PutLeaseRequest
DONE = "DONE"
CONFLICT = "CONFLICT"
REFUSED = "REFUSED"
LEASE_MS = 700
PROMPT_S = 0.25
"""A request that is answered within this was sent once, so no copy of it can arrive later."""
REVISIONS_PER_COMMIT = 2


class Cluster(Protocol):
    """How desks reach the store. None means that no answer came."""

    @property
    def is_over(self) -> bool: ...
    def now(self) -> float: ...
    async def revision(self) -> int | None: ...
    async def send(self, request: Request) -> str | None: ...


@dataclass(frozen=True, slots=True, kw_only=True)
class StoreCall:
    """A call, including its retries. `revision` is the one that it read, or committed for."""

    kind: Literal["read", "commit", "take", "renew"]
    start_s: float
    end_s: float
    outcome: str | None
    holder: bytes = b""
    request_id: bytes = b""
    revision: int = 0


class StoreFinal(NamedTuple):
    """A node's store at the end of a run. `records` are ids and values, oldest first."""

    revision: int
    records: tuple[tuple[bytes, bytes], ...]


class Desks:
    """Two desks, which commit with and without the lease, and often keep it for too long."""

    def __init__(self, cluster: Cluster, rng: random.Random) -> None:
        self._cluster = cluster
        self._rng = rng
        self.calls: list[StoreCall] = []

    async def work(self) -> None:
        """Run both desks until the cluster's run is over."""
        await asyncio.gather(self._desk(), self._desk())

    async def _desk(self) -> None:
        while not self._cluster.is_over:
            lease = pb.StoreLease(name="jobs", holder=self._rng.randbytes(16))
            take = pb.PutLeaseRequest(lease=lease, duration_ms=LEASE_MS)
            if await self._call("take", take, holder=lease.holder) == DONE:
                await self._hold(lease)
            elif self._rng.random() < 0.5:
                await self._commit()
            await asyncio.sleep(self._rng.uniform(0.1, 0.4))

    async def _hold(self, lease: pb.StoreLease) -> None:
        renew = pb.PutLeaseRequest(lease=lease, duration_ms=LEASE_MS, renew=True)
        for _ in range(self._rng.randint(1, 5)):
            await asyncio.sleep(self._rng.choice((0.05, 0.2, 2 * LEASE_MS / 1000)))
            await self._commit(lease)
            if await self._call("renew", renew, holder=lease.holder) != DONE:
                return
        await self._cluster.send(pb.PutLeaseRequest(lease=lease))

    async def _commit(self, *fences: pb.StoreLease) -> None:
        cluster = self._cluster
        rng = self._rng
        start_s = cluster.now()
        revision = await cluster.revision()
        if revision is None:
            return
        self._record("read", start_s, DONE, revision=revision)
        request_id = rng.randbytes(16)
        record = pb.StoreRecord(id=request_id, value=b"%d" % revision)
        content = pb.StoreChanges(records=[record]).SerializeToString()
        # A third of the commits are cut in two, and send their first part ahead.
        cut = rng.choice((0, 0, rng.randrange(len(content))))
        if cut:
            await cluster.send(
                pb.PutCommitPartRequest(request_id=request_id, content=content[:cut])
            )
        request = pb.CommitRecordsRequest(
            request_id=request_id,
            revision=revision,
            head=request_id,
            parts=min(cut, 1),
            changes=content[cut:],
            fences=fences,
            purge=rng.random() < 0.03,
        )
        fields = {"request_id": request_id, "revision": revision}
        holder = fences[0].holder if fences else b""
        outcome = await self._call("commit", request, holder=holder, **fields)
        if outcome == DONE:  # retry it, as if the answer had been lost
            await self._call("commit", request, **fields)

    async def _call(self, kind, request: Request, **fields) -> str | None:
        start_s = self._cluster.now()
        outcome = await self._cluster.send(request)
        while outcome is None and not self._cluster.is_over:
            await asyncio.sleep(PROMPT_S)
            outcome = await self._cluster.send(request)
        self._record(kind, start_s, outcome, **fields)
        return outcome

    def _record(self, kind, start_s: float, outcome: str | None, **fields) -> None:
        end_s = self._cluster.now()
        self.calls.append(
            StoreCall(kind=kind, start_s=start_s, end_s=end_s, outcome=outcome, **fields)
        )


def violations(
    calls: Sequence[StoreCall], finals: Mapping[str, StoreFinal]
) -> Iterator[tuple[str, str]]:
    """Yield the name of each broken rule, with a description of the evidence."""
    if len(set(finals.values())) > 1:
        revisions = ", ".join(f"{node} {final.revision}" for node, final in finals.items())
        yield "stores-differ", f"the nodes have different stores: {revisions}"
    for node, final in finals.items():
        yield from _against_journal(calls, node, final)
    yield from _stale_reads(calls)
    yield from _two_holders(calls)


def _against_journal(
    calls: Sequence[StoreCall], node: str, final: StoreFinal
) -> Iterator[tuple[str, str]]:
    made_for = [int(value) for _, value in final.records]
    if made_for != list(range(0, final.revision, REVISIONS_PER_COMMIT)):
        evidence = f"{len(made_for)} commits, at revision {final.revision}"
        yield "doubled-commit", f"{node} applied a commit twice, or out of turn: {evidence}"
    applied = dict(final.records)
    for call in calls:
        name = f"the commit {call.request_id.hex()}"
        if call.kind == "commit" and call.outcome == DONE and call.request_id not in applied:
            yield "lost-commit", f"{node} lacks {name}, which was acknowledged"
        if call.outcome == CONFLICT and call.request_id in applied:
            yield "rejected-then-committed", f"{node} has {name}, which was told of a conflict"


def _stale_reads(calls: Sequence[StoreCall]) -> Iterator[tuple[str, str]]:
    commits = [call for call in calls if call.kind == "commit" and call.outcome == DONE]
    reads = [call for call in calls if call.kind == "read"]
    for read in reads:
        earlier = [commit for commit in commits if commit.end_s < read.start_s]
        if any(commit.revision >= read.revision for commit in earlier):
            evidence = f"a read at {read.start_s:.2f} s lacks an acknowledged commit"
            yield "stale-store", f"{evidence}: it has revision {read.revision}"


def _two_holders(calls: Sequence[StoreCall]) -> Iterator[tuple[str, str]]:
    """Between a holder's taking and any later use of the lease, nobody else can use it.

    A delayed copy of a request can take the lease again, so only prompt takings are judged.
    """
    uses = [call for call in calls if call.holder and call.outcome == DONE]
    last_use_s = {call.holder: call.start_s for call in uses}
    prompt_takes = [
        call for call in uses if call.kind == "take" and call.end_s - call.start_s < PROMPT_S
    ]
    for take in prompt_takes:
        for other in uses:
            is_within = take.end_s < other.start_s and other.end_s < last_use_s[take.holder]
            if is_within and other.holder != take.holder:
                evidence = f"a {other.kind} at {other.start_s:.2f} s succeeded"
                yield "two-holders", f"the lease had two holders: {evidence} while another had it"

"""A web server's cache of open elections, which the nodes' feed of changes keeps true.

Whether a ballot counts is decided by the log alone. Who may vote, and who has voted, is always
asked. The cache only spares the reads that would repeat a recent answer:

Rule 1. It answers only while the feed is current (`ClusterClient.feed_version`). Without a feed, as
        from nodes before 0.3.0 or in the desk, every read goes to the nodes.
Rule 2. An entry is void once the feed has reported any change since it was asked for. So a change
        shows after a quarter of a second, or after FEED_TRUST_S if the feed's node has just failed.
        The ballot form is also compared with the voter's fresh list, so only a notice can be late.
Rule 3. It holds open elections only, and not in their last NEAR_END_S. So no voter is turned away
        on its word. If it says "open" too long, the log refuses the ballot, and the voter is told.
Rule 4. A receipt is kept for the one redirect that follows the log's answer "counted", and only if
        no later ballot can have replaced it.
Rule 5. It holds at most MAX_ELECTIONS and MAX_RECEIPTS. The oldest entry goes first.
Rule 6. An election for members only is served only to visitors who hold its token.
"""

import asyncio
import time
from dataclasses import replace
from datetime import UTC, timedelta
from typing import NamedTuple, TypeVar

from quorate_client import ElectionDetails, ElectionState
from quorate_client.files.ballot_file import SavedBallot
from quorate_proto.v1.ballot_pb2 import Receipt
from quorate_proto.v1.election_pb2 import Election
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.reader import holds, read_token_for

NEAR_END_S = 5.0
MAX_AGE_S = 60.0
"""An entry's time is the cluster's, advanced by our clock. The two must not drift apart."""
MAX_ELECTIONS = 64
RECEIPT_S = 10.0
MAX_RECEIPTS = 4096

K = TypeVar("K")
V = TypeVar("V")


class _Lease(NamedTuple):
    """How long an entry holds: while the feed has this version, and until a time."""

    version: int
    until: float

    def holds(self, client: ClusterClient) -> bool:
        return self.version == client.feed_version and time.monotonic() < self.until


class _Entry(NamedTuple):
    details: ElectionDetails
    read_at: float
    lease: _Lease
    read_token: bytes


class ElectionCache:
    """Open elections by name, and the receipts of ballots that were just cast in them."""

    def __init__(self) -> None:
        self._entries: dict[str, _Entry] = {}
        self._receipts: dict[SavedBallot, tuple[Receipt, _Lease]] = {}
        self._reading: dict[str, asyncio.Event] = {}

    async def get(
        self, client: ClusterClient, name: str, listed: Election | None = None
    ) -> ElectionDetails:
        """Return an election; its turnout may be outdated. Raises what `read` raises.

        `listed` is the election from a list that was just read. The answer is at least as new.
        """
        if name in self._reading and client.feed_version is not None:
            await self._reading[name].wait()  # a crowd asks once
        entry = self._entry(client, name)
        if entry is None or (listed and _terms(listed) != _terms(entry.details.election)):
            return await self.read(client, name)
        age = timedelta(seconds=time.monotonic() - entry.read_at)
        then = entry.details.cluster_time
        return replace(entry.details, cluster_time=then and then + age)

    async def read(self, client: ClusterClient, name: str) -> ElectionDetails:
        """Ask the nodes for an election. Raises NotFound, and what the client raises."""
        version = client.feed_version
        began = time.monotonic()
        is_first = name not in self._reading
        done = self._reading.setdefault(name, asyncio.Event())
        if self._entry(client, name) is not None:  # a stranger evicts nothing
            del self._entries[name]
        try:
            details = await client.get_election_details(name)
        finally:
            if is_first:
                done.set()
                del self._reading[name]
        lasts_s = min(MAX_AGE_S, _open_s(details) - NEAR_END_S)
        if is_first and version is not None and lasts_s > 0:
            entry = _Entry(details, began, _Lease(version, began + lasts_s), read_token_for(name))
            _put(self._entries, name, entry, MAX_ELECTIONS)
        return details

    def keep_receipt(self, client: ClusterClient, ballot: SavedBallot, receipt: Receipt) -> None:
        """Keep the receipt of a ballot that the log has just counted, if rule 4 allows it."""
        entry = self._entry(client, ballot.election)
        if entry is not None and not entry.details.definition.revote:
            lease = _Lease(entry.lease.version, time.monotonic() + RECEIPT_S)
            _put(self._receipts, ballot, (receipt, lease), MAX_RECEIPTS)

    def take_receipt(self, client: ClusterClient, ballot: SavedBallot) -> Receipt | None:
        """Return a kept receipt, once."""
        kept = self._receipts.pop(ballot, None)
        return kept[0] if kept is not None and kept[1].holds(client) else None

    def _entry(self, client: ClusterClient, name: str) -> _Entry | None:
        entry = self._entries.get(name)
        if entry is None or not entry.lease.holds(client):
            return None
        return entry if not entry.details.election.members_only or holds(entry.read_token) else None


def _open_s(details: ElectionDetails) -> float:
    """Return how long an election stays open; 0 if it is not open."""
    if ElectionState(details.election.state) != ElectionState.OPEN or not details.cluster_time:
        return 0
    return (details.election.end_time.ToDatetime(UTC) - details.cluster_time).total_seconds()


def _terms(election: Election) -> tuple[object, ...]:
    """Return what a ballot page depends on, can change, and is in a voter's list."""
    withdrawn = {question: list(each.choices) for question, each in election.withdrawn.items()}
    identity = election.definition_hash, list(election.choices)
    return identity, election.state, election.end_time, withdrawn


def _put(entries: dict[K, V], key: K, value: V, limit: int) -> None:
    entries.pop(key, None)
    entries[key] = value
    if len(entries) > limit:
        del entries[next(iter(entries))]

"""Whether the nodes say the same.

One alone could hide what came last in its record, or tell a voter another weight than hers.
"""

import asyncio
from collections import Counter
from collections.abc import Collection

from quorate_client.errors import NotDone, QuorateError
from quorate_client.sealed.asking import AskingAll
from quorate_client.transport.calls import Route
from quorate_client.transport.downloads import download
from quorate_client.transport.memory import Memory
from quorate_proto.v1.auth_pb2 import GetMyEntryRequest, GetMyEntryResponse
from quorate_proto.v1.auth_pb2_grpc import AuthServiceStub
from quorate_proto.v1.record_pb2 import FetchRecordRequest, FetchRecordResponse
from quorate_proto.v1.record_pb2_grpc import RecordServiceStub

LONGEST_S = 5.0  # for each node, all at once


async def digest_now(route: Route, e: bytes, timeout_s: float) -> bytes:
    """Return the SHA-256 of an election's record, as a node has it now."""
    heard: list[bytes] = []

    def take(part: FetchRecordResponse) -> bool:
        heard.append(part.sha256)
        return True

    request = FetchRecordRequest(election=e)
    await download(
        route,
        lambda channel: RecordServiceStub(channel).FetchRecord,
        request,
        take,
        timeout_s=timeout_s,
    )
    return heard[-1]


async def count_alike(route: Route, request: FetchRecordRequest, timeout_s: float) -> int:
    """Return how many nodes have a record. `request`: for what comes after its last byte."""

    async def has_it(endpoint: str) -> bool:
        heard: list[bytes] = []

        def take(part: FetchRecordResponse) -> bool:
            heard.append(part.sha256)
            return True

        try:
            await download(
                Route(Memory([endpoint]), route.channels, route.whereabouts),
                lambda channel: RecordServiceStub(channel).FetchRecord,
                request,
                take,
                timeout_s=min(timeout_s, LONGEST_S),
            )
        except QuorateError:
            return False
        return heard == [request.sha256]

    return sum(await asyncio.gather(*map(has_it, route.memory.endpoints)))


async def agreed_weight(
    route: Route, token: bytes, *, nodes: Collection[str], majority: int, timeout_s: float
) -> int:
    """Return the weight that so many of the profile's `nodes` tell. Raises NotDone.

    A ballot that is sealed for another weight than its voter's gets receipts, and never opens.
    """
    told: dict[str, int] = {}

    def hear(node: str, entry: GetMyEntryResponse) -> bool:
        if node in nodes:  # a node may name others that nobody has heard of, and be all of them
            told[node] = entry.weight
        return any(count >= majority for count in Counter(told.values()).values())

    asking = AskingAll(
        route,
        lambda channel: AuthServiceStub(channel).GetMyEntry,
        GetMyEntryRequest(token=token),
        hear,
    )
    if not await asking.ask(nodes, timeout_s):
        raise NotDone(
            "no majority of the nodes tells the same weight of your ballot; nothing was sealed or"
            " sent: try again, or tell the officers. If members were changed, they have a newer"
            " cluster.toml for you"
        )
    return Counter(told.values()).most_common(1)[0][0]

"""The record of a sealed election as every node has it in the end."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path

from chaos.full_records import SealedElection
from chaos.sealed.workload import POLL_S, Held
from quorate_client import AsyncClient, QuorateError


async def finals_of(
    held: Held, nodes: Mapping[str, Callable[[], AsyncClient]], folder: Path, timeout_s: float
) -> SealedElection:
    """Fetch the record from every node, until all have the same or patience is at an end."""

    async def one(name: str, connect: Callable[[], AsyncClient]) -> bytes:
        file = folder / f"{held.definition.title}-{name}.qrecord"
        try:
            async with connect() as client:
                await client.fetch_record(held.definition.e, file, full=True)  # for the recount
        except QuorateError:
            return b""
        return file.read_bytes()

    until = time.monotonic() + timeout_s
    while True:
        asked: list[Awaitable[bytes]] = [one(name, connect) for name, connect in nodes.items()]
        records = dict(zip(nodes, await asyncio.gather(*asked), strict=True))
        alike = len(set(records.values())) == 1 and all(records.values())
        if alike or time.monotonic() > until:
            return held.left(records)
        await asyncio.sleep(POLL_S)

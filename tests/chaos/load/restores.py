"""The last questions to a cluster that was restored from a backup of the load's.

Of whatever had an answer before the backup began the checker knows already what it must find there.
"""

import asyncio
from collections.abc import Iterator, Sequence
from contextlib import AsyncExitStack
from copy import copy

from chaos.full_records import Backup, Copy
from chaos.load.clients import LoadClient, one_node_client
from chaos.load.desks import store_final
from quorate_client import Profile
from quorate_operations.chaos.run.records import Op
from quorate_operations.chaos.run.workload.final_reads import CONCURRENT_READS, read_finals
from quorate_operations.chaos.run.workload.reading import Reader
from quorate_operations.chaos.run.workload.recorder import Recorder

CALL_S = 20.0


async def ask_copy(recorder: Recorder, profile: Profile, name: str, backup: Backup) -> Copy:
    """Ask every node for everything, and for the fate of each ballot that was under way then."""
    apart = copy(recorder)  # on the same clock, and with the same list of unexpected answers
    apart.ops = []
    async with AsyncExitStack() as stack:
        clients = {}
        for node in profile.nodes:
            client = one_node_client(lambda: profile, node.name, timeout_s=CALL_S)
            clients[node.name] = await stack.enter_async_context(client)
        finals = await read_finals(clients)
    places = asyncio.Semaphore(CONCURRENT_READS)
    async with LoadClient(lambda: profile, timeout_s=CALL_S) as client:
        reader = Reader(apart, "", client)

        async def ask(op: Op) -> None:
            async with places:
                await reader.check_ballot(op.election, op.voter, bytes.fromhex(op.request_id))

        await asyncio.gather(*map(ask, _in_doubt(recorder.ops, backup)))
        store = await store_final(client)
    return Copy(name=name, backup=backup, finals=finals, ops=tuple(apart.ops), store=store)


def _in_doubt(ops: Sequence[Op], backup: Backup) -> Iterator[Op]:
    """Yield one cast of each ballot that had no answer when the backup began."""
    casts = {op.request_id: op for op in ops if op.kind == "cast" and op.start_s < backup.ended_s}
    answered = (op for op in ops if op.kind == "cast" and op.answered)  # a check may say "not yet"
    known = {op.request_id for op in answered if op.end_s < backup.began_s}
    yield from (op for request_id, op in casts.items() if request_id not in known)

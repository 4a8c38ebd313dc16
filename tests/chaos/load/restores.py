"""The last questions to a cluster that was restored from a backup of the load's.

Of whatever had an answer before the backup began the checker knows already what it must find there.
"""

import asyncio
from collections.abc import Iterator, Sequence

from chaos.load.clients import LoadClient
from chaos.load.desks import store_final
from chaos.load.final_reads import AT_ONCE, finals_of
from chaos.load.reading import Reader
from chaos.load.recorder import Recorder
from chaos.records import Backup, Copy, Op
from quorate_client import Profile

CALL_S = 20.0


async def ask_copy(
    recorder: Recorder, profile: Profile, name: str, backup: Backup, timeout_s: float
) -> Copy:
    """Ask every node for everything, and for the fate of each ballot that was under way then."""
    apart = recorder.apart()
    finals = await finals_of(lambda: profile, timeout_s)
    places = asyncio.Semaphore(AT_ONCE)
    async with LoadClient(lambda: profile, timeout_s=CALL_S) as client:
        reader = Reader(apart, "", client)

        async def ask(op: Op) -> None:
            async with places:
                await reader.check(op.election, op.voter, bytes.fromhex(op.request_id))

        await asyncio.gather(*map(ask, _in_doubt(recorder.ops, backup)))
        store = await store_final(client)
    return Copy(name=name, backup=backup, finals=finals, ops=tuple(apart.ops), store=store)


def _in_doubt(ops: Sequence[Op], backup: Backup) -> Iterator[Op]:
    """Yield one cast of each ballot that had no answer when the backup began."""
    casts = {op.request_id: op for op in ops if op.kind == "cast" and op.start_s < backup.ended_s}
    answered = (op for op in ops if op.kind == "cast" and op.answered)  # a check may say "not yet"
    known = {op.request_id for op in answered if op.end_s < backup.began_s}
    yield from (op for request_id, op in casts.items() if request_id not in known)

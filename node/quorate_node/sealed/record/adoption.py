"""Adopting the old cluster's newest record of an election, after a restore.

Rule 1: the record must pass the audit, and agree with all that this cluster has. An older one adds
nothing.
Rule 2: a majority of the nodes has its files before the Raft log refers to them.
"""

import asyncio
from collections.abc import AsyncIterator, Sequence

from quorate_common.files.reading import MIB, format_size
from quorate_node.errors import invalid
from quorate_node.sealed.record.archive import RecordSource, record_source
from quorate_node.sealed.record.blob_sync import BlobSync
from quorate_node.sealed.record.blobs import BlobStore
from quorate_node.sealed.record.documents import DocumentBuilder
from quorate_node.sealed.record.uploads import READ_S, REPLICATE_TIMEOUT_S
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import MemberError, from_base64, to_base64
from quorate_record.action_types import Resume, parse_action
from quorate_record.formats.definition import HASH_BYTES
from quorate_replication import Elections, NotCommitted, Replica
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.election import holds
from quorate_replication.state.limits import MAX_ADOPTION_BYTES

MAX_RECORD_BYTES = 256 * MIB


class RecordAdopter:
    """Prepares the action `resume`. Methods raise Refusal, ClusterError, StoreError and OSError."""

    def __init__(
        self, replica: Replica, store: BlobStore, blob_sync: BlobSync, documents: DocumentBuilder
    ) -> None:
        self._replica = replica
        self._store = store
        self._blob_sync = blob_sync
        self._documents = documents
        self._lock = asyncio.Lock()

    async def receive(self, chunks: AsyncIterator[bytes]) -> None:
        """Store an uploaded record, until the blob store collects it as garbage."""
        with await asyncio.to_thread(self._store.begin) as writer:
            async for chunk in chunks:
                if writer.size + len(chunk) > MAX_RECORD_BYTES:
                    raise invalid(f"the record is larger than {format_size(MAX_RECORD_BYTES)}")
                await asyncio.to_thread(writer.add, chunk)
            await asyncio.to_thread(writer.finish)

    async def complete(self, act: pb.Act) -> None:
        """Add what its record has beyond the backup, if the action names one."""
        try:
            action = parse_action(act.what, act.object)
        except MemberError:  # the application reports it
            return
        if not isinstance(action, Resume) or not action.record:
            return
        source = await self._replica.read_latest(lambda state: _held(state, action.name), READ_S)
        if source is None:  # the state machine answers
            return
        async with self._lock:
            adopted = await self._unpack(source, action.record)
        files = [f for put in adopted.steps for of in put.files for f in (of.list, of.account)]
        files += {each.subject for each in adopted.attests if each.subject}
        if files and not await self._blob_sync.replicate(files, REPLICATE_TIMEOUT_S):
            raise NotCommitted("no majority of the nodes has the record's files yet; try again")
        act.adopted.CopyFrom(adopted)

    async def _unpack(self, source: RecordSource, record: bytes) -> pb.Adoption:
        if len(record) != HASH_BYTES or await self._blob_sync.fetch(record) is None:
            raise invalid("no node has the record; upload it again")
        sealed = source.sealed
        result = await self._documents.run(  # the file's size does not limit its count's work
            "record", in_thread=False, e=to_base64(sealed.e), record=to_base64(record)
        )
        if "error" in result:
            raise invalid(f"the file {result['error']}")
        whole = pb.Adoption.FromString(
            await asyncio.to_thread(self._store.read, from_base64(result["file"]))
        )
        if not result["board"] or sealed.ballots is None:
            raise invalid("the record or the backup is from before the end of voting")
        steps = [from_base64(result["board"]), *(put.step for put in whole.steps)]
        outcomes = [each.subject for each in whole.attests if each.subject and sealed.outcome]
        if not (
            _agree(steps, sealed.step_hashes())
            and _agree(whole.rows, list(source.acts.rows()))
            and _agree(outcomes, [sealed.outcome])
        ):
            raise invalid("the record contradicts the backup; it may be from a trial restore")
        del whole.rows[: source.acts.count]
        del whole.steps[: len(sealed.steps)]
        if whole.ByteSize() > MAX_ADOPTION_BYTES:
            raise invalid("the record's log is too far ahead of the backup; restore a newer one")
        return whole


def _agree(one: Sequence[bytes], other: Sequence[bytes]) -> bool:
    """Return whether one of two lists begins with the other."""
    return all(a == b for a, b in zip(one, other, strict=False))


def _held(state: Elections, name: str) -> RecordSource | None:
    election = state.elections.get(name)
    if not holds(election, SealedBox) or election.annulled_because:
        return None
    restored = election.box.restored
    return record_source(state, election.box.e) if restored and restored.is_held else None

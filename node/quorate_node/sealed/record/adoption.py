"""Adopting the old cluster's newest record of an election, after a restore.

A backup may be older than the end of the count. An officer then uploads the record that the old
cluster had published, and the action `resume` takes over the rows and steps that the backup lacks.

Rule 1: the record must pass the audit, and agree with all that this cluster has. An older one adds
nothing.
Rule 2: a majority of the nodes has its files before the Raft log refers to them.
Rule 3: a members' copy lacks the opened votes, so it will do only if the backup has them.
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
        """If an action names a record, attach the parts of it that the backup lacks."""
        try:
            action = parse_action(act.what, act.object)
        except MemberError:  # the application reports it
            return
        if not isinstance(action, Resume) or not action.record:
            return
        source = await self._replica.read_latest(
            lambda state: _source_if_held(state, action.name), READ_S
        )
        if source is None:  # the state machine refuses the action, and says why
            return
        async with self._lock:
            adoption = await self._unpack(source, action.record)
        digests = _blobs_of(adoption)
        if digests and not await self._blob_sync.replicate(digests, REPLICATE_TIMEOUT_S):
            raise NotCommitted("no majority of the nodes has the record's files yet; try again")
        act.adopted.CopyFrom(adoption)

    async def _unpack(self, source: RecordSource, record_hash: bytes) -> pb.Adoption:
        """Audit an uploaded record, and return the rows and steps that `source` lacks."""
        if len(record_hash) != HASH_BYTES or await self._blob_sync.fetch(record_hash) is None:
            raise invalid("no node has the record; upload it again")
        sealed = source.sealed
        # Always in the child process: even a small file may be expensive to count.
        result = await self._documents.run(
            "record", in_thread=False, e=to_base64(sealed.e), record=to_base64(record_hash)
        )
        if "error" in result:
            raise invalid(f"the file {result['error']}")
        serialized = await asyncio.to_thread(self._store.read, from_base64(result["file"]))
        adoption = pb.Adoption.FromString(serialized)
        if not result["board"] or sealed.ballots is None:
            raise invalid("the record or the backup is from before the end of voting")
        if not _agrees_with_backup(adoption, from_base64(result["board"]), source):
            raise invalid("the record contradicts the backup; it may be from a trial restore")
        del adoption.rows[: source.actions.count]
        del adoption.steps[: len(sealed.steps)]
        if adoption.steps and result["has_hashes"]:
            raise invalid(
                "the file is a members' copy, and the backup lacks the opened votes; use the full "
                "record, or restore a newer backup"
            )
        if adoption.ByteSize() > MAX_ADOPTION_BYTES:
            raise invalid("the record's log is too far ahead of the backup; restore a newer one")
        return adoption


def _blobs_of(adoption: pb.Adoption) -> list[bytes]:
    """Return the hashes of the blobs that an adoption refers to."""
    digests = []
    for step in adoption.steps:
        for files in step.files:
            digests += [files.list, files.account]
    # Every node's attestation names the same outcome.
    digests += {attest.subject for attest in adoption.attests if attest.subject}
    return digests


def _agrees_with_backup(adoption: pb.Adoption, board_step: bytes, source: RecordSource) -> bool:
    """Return whether the record and this cluster have the same history, as far as both have one."""
    sealed = source.sealed
    step_hashes = [board_step, *(step.step for step in adoption.steps)]
    if not _have_same_start(step_hashes, sealed.step_hashes()):
        return False
    if not _have_same_start(adoption.rows, list(source.actions.rows())):
        return False
    outcomes = [attest.subject for attest in adoption.attests if attest.subject]
    return not sealed.outcome or _have_same_start(outcomes, [sealed.outcome])


def _have_same_start(first: Sequence[bytes], second: Sequence[bytes]) -> bool:
    """Return whether one of two lists begins with the other."""
    return all(ours == theirs for ours, theirs in zip(first, second, strict=False))


def _source_if_held(state: Elections, name: str) -> RecordSource | None:
    """Return the source of an election's record, if a restore has put the election on hold."""
    election = state.elections.get(name)
    if not holds(election, SealedBox) or election.annulled_because:
        return None
    restored = election.box.restored
    if restored is None or not restored.is_held:
        return None
    return record_source(state, election.box.e)

"""Trustees' uploads: verified by the auditor's rules, replicated, and then proposed.

An *opening* removes one layer of encryption. For each weight it has two files: the list of ballots
for the next layer, and the trustee's signed account. An accepted opening is a *step*.

Rule 1: the first valid opening of a layer counts. Repeating it gets the same response.
Rule 2: an upload needs no login, only the trustee's signature.
Rule 3: the Raft log refers only to blobs that a majority of the nodes has.
Rule 4: an upload is never allowed to be larger than an honest one can be.
"""

import asyncio
from collections.abc import AsyncIterator, Mapping, Sequence
from typing import NamedTuple

import grpc

from quorate_node.auth.audience import ANYBODY, Reader, names_unknown_election, not_found
from quorate_node.errors import Refusal, election_deleted, invalid
from quorate_node.sealed.record.archive import RecordBuilder, RecordSource, record_source
from quorate_node.sealed.record.blob_sync import BlobSync
from quorate_node.sealed.record.blobs import Blob, BlobStore, BlobWriter
from quorate_node.sealed.record.documents import DocumentBuilder
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_proto.v1 import record_pb2 as v1_pb
from quorate_record.formats import archive
from quorate_replication import Elections, NotCommitted, Outcome, Replica
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.sealed_audit import HELD, check_note

REPLICATE_TIMEOUT_S = 120.0
PROPOSE_S = 10.0
READ_S = 5.0
UNKNOWN = "sealed election of that name or hash"
EXTERNAL_NOTES = ("seen", "here")
"""The kinds of notes that auditors and trustees may submit."""
MAX_REPORTED = 5
"""The problems listed in a refusal."""
ACCOUNT_BYTES = 16 << 10  # an account without entries
ENTRY_BYTES = 40  # the overhead of one entry in an account

Stream = AsyncIterator[v1_pb.PutOpeningRequest]


class Opened(NamedTuple):
    """The upload for one weight: the next list, and the trustee's account."""

    weight: int
    list: Blob
    account: Blob


class OpeningReceiver:
    """Accepts trustees' openings, one at a time.

    Methods raise Refusal, ClusterError, StoreError and OSError.
    """

    def __init__(
        self,
        replica: Replica,
        store: BlobStore,
        blob_sync: BlobSync,
        documents: DocumentBuilder,
        records: RecordBuilder,
    ) -> None:
        self._replica = replica
        self._store = store
        self._blob_sync = blob_sync
        self._documents = documents
        self._records = records
        self._lock = asyncio.Lock()

    async def is_known(self, election_hash: bytes, reader: Reader) -> bool:
        """Return whether this node has the election, and the reader may see it."""
        return await self._replica.read(
            lambda state: reader.sealed(state, election_hash) is not None
        )

    async def check_layer(self, election_hash: bytes, layer: int) -> RecordSource:
        """Return the election if this layer is the next one or already opened."""
        source = await self._replica.read_latest(
            lambda state: record_source(state, election_hash), READ_S
        )
        if source is None:
            raise not_found(UNKNOWN)
        if source.deletion is not None:
            raise election_deleted()
        if source.annulled_because:
            raise _not_now(f"the election is annulled: {source.annulled_because}")
        if source.sealed.ballots is None:
            raise _not_now("the nodes have yet to sign the board: nothing can be opened before")
        restored = source.sealed.restored
        if restored is not None and not source.may_be_signed:
            reason = HELD if restored.is_held else "the restored nodes lack the keys to count"
            raise _not_now(reason)
        next_layer = len(source.sealed.steps) + 1
        if not 0 < layer <= min(next_layer, len(source.sealed.terms.trustees)):
            raise _not_now(f"it is the turn of layer {next_layer}, not of layer {layer}")
        return source

    async def accept(self, election_hash: bytes, layer: int, opened: Sequence[Opened]) -> bytes:
        """Accept a layer, and return the hash of the completed step."""
        async with self._lock:
            source = await self.check_layer(election_hash, layer)
            if layer <= len(source.sealed.steps):
                return _repeated_step(source.sealed, layer, opened)
            step = await self._verify(source, layer, opened)
            if not await self._blob_sync.replicate(_digests(opened), REPLICATE_TIMEOUT_S):
                raise NotCommitted("no majority of the nodes has the files yet: hand them in again")
            return await self._propose(election_hash, layer, opened, step)

    async def put_note(
        self, what: str, payload: bytes, timeout_s: float, reader: Reader = ANYBODY
    ) -> None:
        """Add an auditor's or trustee's signed note to the audit log."""
        note = pb.PutNote(what=what, object=payload)
        if what not in EXTERNAL_NOTES or len(payload) > limits.MAX_OBJECT_BYTES:
            raise invalid(f"notes are {' and '.join(EXTERNAL_NOTES)}")

        def query(state: Elections) -> str:
            problem = check_note(state, note)
            if problem and names_unknown_election(state, payload, reader):
                return "names no sealed election of this cluster, or one for members only"
            return problem

        # The check keeps an invalid note out of the Raft log.
        problem = await self._replica.read_latest(query, timeout_s)
        if problem:
            raise invalid(f"the note {problem}")
        outcome = await self._replica.propose(pb.Command(put_note=note), timeout_s)
        if outcome is not Outcome.ACCEPTED:
            raise invalid("another note came first")

    async def _verify(self, source: RecordSource, layer: int, opened: Sequence[Opened]) -> bytes:
        """Return the step's hash. Raises Refusal if an auditor would find a problem."""
        files = await self._inputs(source, layer)
        for upload in opened:
            files[archive.list_name(layer, upload.weight)] = upload.list.sha256
            files[archive.account_name(layer, upload.weight)] = upload.account.sha256
        encoded = {name: to_base64(digest) for name, digest in files.items()}
        is_small = await self._documents.are_small(files.values())
        result = await self._documents.run(
            "opening", in_thread=is_small, files=encoded, layer=layer
        )
        problems = result["flaws"]
        if problems:
            message = "; ".join(problems[:MAX_REPORTED])
            raise Refusal(grpc.StatusCode.INVALID_ARGUMENT, message, reason="OPENING_REFUSED")
        return from_base64(result["step"])

    async def _inputs(self, source: RecordSource, layer: int) -> dict[str, bytes]:
        """Return the hashes of the files needed to verify a layer, by their names in the record."""
        needed: dict[str, bytes] = {}
        for file in await self._records.archive_files(source):
            if not _is_input_of(layer, file.name):
                continue
            # The worker reads only blobs, and the small files come from the state.
            if await asyncio.to_thread(self._store.find, file.sha256) is None:
                await asyncio.to_thread(self._store.put, file.chunks())
            needed[file.name] = file.sha256
        return needed

    async def _propose(
        self, election_hash: bytes, layer: int, opened: Sequence[Opened], step: bytes
    ) -> bytes:
        put_step = pb.PutStep(election=election_hash, layer=layer, step=step)
        for upload in opened:
            put_step.files.add(
                weight=upload.weight,
                list=upload.list.sha256,
                list_size=upload.list.size,
                account=upload.account.sha256,
                account_size=upload.account.size,
            )
        outcome = await self._replica.propose(pb.Command(put_step=put_step), PROPOSE_S)
        if outcome is Outcome.ACCEPTED:
            return step
        if outcome is Outcome.ELECTION_ANNULLED:
            raise _not_now("the election was annulled meanwhile")
        raise _conflict(layer)


def files_of(sealed: SealedBox, *, is_deleted: bool = False) -> Mapping[bytes, int]:
    """Return the sizes of the blobs that an election needs. The outcome's is given as 0."""
    sizes = {} if is_deleted else dict(sealed.files())
    if sealed.outcome:
        sizes[sealed.outcome] = 0
    return sizes


def _is_input_of(layer: int, file_name: str) -> bool:
    """Return whether verifying a layer needs a file. It needs no roll, and no older lists."""
    if file_name in (archive.ROLL, archive.ELECTORATE):
        return False
    if file_name.endswith(".list"):
        return file_name.startswith(f"layer-{layer - 1}/")
    return True


def _digests(opened: Sequence[Opened]) -> list[bytes]:
    digests = []
    for upload in opened:
        digests += [upload.list.sha256, upload.account.sha256]
    return digests


def _repeated_step(sealed: SealedBox, layer: int, opened: Sequence[Opened]) -> bytes:
    """Return the accepted step's hash if the upload repeats it. Raises Refusal otherwise."""
    step = sealed.steps[layer - 1]
    accepted = []
    for files in step.files:
        accepted += [files.list, files.account]
    if accepted != _digests(opened):
        raise _conflict(layer)
    return step.step


def _conflict(layer: int) -> Refusal:
    reason = f"another opening of layer {layer} was accepted first"
    return Refusal(grpc.StatusCode.ALREADY_EXISTS, reason)


def _not_now(reason: str) -> Refusal:
    return Refusal(grpc.StatusCode.FAILED_PRECONDITION, reason)


async def receive_files(
    stream: Stream, store: BlobStore, sealed: SealedBox, layer: int, files: list[Blob]
) -> list[Opened]:
    """Store the uploaded files of one layer. Raises Refusal.

    Each is appended to `files` as soon as it is stored, so the caller can clean up.
    """
    opened = list[Opened]()
    while (message := await anext(stream, None)) is not None:
        header = message.file
        expects_list = len(files) % 2 == 0
        ascends = not opened or header.weight > opened[-1].weight
        if not message.HasField("file") or header.is_list != expects_list or not ascends:
            raise invalid("files must ascend by weight, the list before the account of each")
        if len(opened) >= len(sealed.terms.classes):
            raise invalid("there are more weights than the definition has")
        if not 0 <= header.size <= _max_size(sealed, layer, is_list=header.is_list):
            raise invalid(f"a file of weight {header.weight} is longer than what there was to open")
        with await asyncio.to_thread(store.begin) as writer:
            await _receive(stream, writer, header.size)
            files.append(await asyncio.to_thread(writer.finish))
        if not header.is_list:
            opened.append(Opened(header.weight, list=files[-2], account=files[-1]))
    if len(files) != 2 * len(opened):
        raise invalid("the last list came without its account")
    return opened


def _max_size(sealed: SealedBox, layer: int, *, is_list: bool) -> int:
    """Return the limit for a file, which has at most one entry for each ballot."""
    ballots = 0 if sealed.ballots is None else sealed.ballots.count
    if is_list:
        return ballots * sealed.terms.entry_bytes(layer)
    # An account may repeat each entry of the previous layer, in base64.
    encoded_entry_bytes = sealed.terms.entry_bytes(layer - 1) * 4 // 3
    return ACCOUNT_BYTES + ballots * (ENTRY_BYTES + encoded_entry_bytes)


async def _receive(stream: Stream, writer: BlobWriter, size: int) -> None:
    while writer.size < size:
        part = await anext(stream, None)
        if part is None or not part.data or writer.size + len(part.data) > size:
            raise invalid("a file's length differs from the announced one")
        await asyncio.to_thread(writer.add, part.data)

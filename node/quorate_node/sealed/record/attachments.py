"""Photos, long statements and documents, kept in the blob store beside sealed records' files.

Rule 1: an action is proposed only once a majority has every file that it names.
Rule 2: every node fetches the files that the state names, keeps them and puts them into backups.
Rule 3: the public gets only those files, never another blob. One that only elections for members
name needs the read token of one of them, and one of their drafts an officer.
Rule 4: a sealed election's definition is not in the state until it is announced. So while one is
being set up, no blob that could be an attachment is collected.
Rule 5: a hash alone gives nobody a document. It is served only to those who may list it.
Rule 6: a node removes a document's file as soon as it knows that the state has given it up.
"""

import asyncio
import logging
from collections.abc import AsyncIterator, Iterable
from contextlib import suppress
from hashlib import sha256
from typing import Any, NamedTuple, cast

from quorate_common.attachments import (
    MAX_ATTACHMENT_BYTES,
    MAX_DOCUMENT_BYTES,
    MAX_PHOTO_BYTES,
    MAX_STATEMENT_FILE_BYTES,
    MAX_TOTAL_BYTES,
    PDF_PREFIX,
    photo_type,
    statement_text,
)
from quorate_common.data_format import NEEDS_FORMAT_10, DataFormat
from quorate_common.files.reading import MIB
from quorate_counting.definition import MEMBERS
from quorate_counting.display import quoted
from quorate_counting.questions import Question, attachments_of
from quorate_node.auth.audience import Reader, find_documents
from quorate_node.errors import invalid, invalid_field
from quorate_node.sealed.record.blob_sync import BlobSync
from quorate_node.sealed.record.blobs import Blob, BlobStore, StoreError
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import from_json
from quorate_record.action_types import Announce, AnnounceTo, AttachDocument, PutDraft, parse_action
from quorate_replication import Elections, NotCommitted, Replica
from quorate_replication.state.ballot_box.contest import ContestBox, parse_definition
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.documents import Document
from quorate_replication.storage.disk import ReadFile

log = logging.getLogger(__name__)


class _Definitions(NamedTuple):
    """The definitions of all drafts and elections, and all documents."""

    version: tuple[int, int]
    """They change only with a row of the audit log, or when the state forgets something."""
    elections: list[tuple[bytes, bytes]]
    """Each definition, with the token that reading it needs. A public one has b""."""
    drafts: list[bytes]
    documents: list[Document]


class AttachmentStore:
    """One node's attachments. Methods raise Refusal and ClusterError."""

    def __init__(self, replica: Replica, store: BlobStore, blob_sync: BlobSync) -> None:
        self._replica = replica
        self._store = store
        self._blob_sync = blob_sync
        self.named = frozenset[bytes]()
        """The hashes that the state named at the last `refresh`."""
        self._public = frozenset[bytes]()  # anybody may read these
        self._drafted = frozenset[bytes]()  # a draft names these
        self._read_tokens = dict[bytes, set[bytes]]()  # by hash, the tokens that may read it
        self._document_sizes = dict[bytes, int]()  # by hash, of the documents that have a file
        self._given_up = set[bytes]()  # the hashes of the documents that have none any more
        self._to_remove = set[bytes]()  # those of them that may still be on this disk
        self._version = (-1, -1)  # of the definitions at the last `refresh`
        self._by_definition: dict[bytes, tuple[bytes, ...]] = {}
        self._uploaded = set[bytes]()
        self._refreshing = asyncio.Lock()
        self._uploading = asyncio.Lock()

    async def refresh(self) -> None:
        """Update `named`, and start fetching the new files that this node lacks."""
        async with self._refreshing:
            definitions = await self._replica.read(self._changed_definitions)
            if definitions is None:
                return
            serialized = [definition for definition, _ in definitions.elections]
            serialized += definitions.drafts
            self._by_definition = await asyncio.to_thread(self._index, serialized)
            self._note_readers(definitions)
            self._note_documents(definitions.documents)
            named = frozenset(self._document_sizes).union(*self._by_definition.values())
            missing = await asyncio.to_thread(self._store.missing, named - self.named)
            self._blob_sync.want(missing)
            self.named = named
            self._version = definitions.version

    async def remove_given_up(self, timeout_s: float) -> None:
        """Remove the files of withdrawn and deleted documents from this disk (rule 6)."""
        if not self._to_remove:
            return
        # A node that is replaying its log may have yet to see that a file was attached again.
        candidates = set(self._to_remove)
        await self._replica.barrier(timeout_s)
        await self.refresh()
        async with self._uploading:
            await asyncio.to_thread(self._store.drop, candidates & self._to_remove, self.named)
            self._to_remove -= candidates

    async def put(self, content: bytes, timeout_s: float) -> bytes:
        """Store a file on a majority of the nodes, and return its hash."""
        if not (photo_type(content) or statement_text(content)):
            raise invalid_field(
                "content",
                f"must be a JPEG, PNG or WebP image of up to {MAX_PHOTO_BYTES} bytes, or a "
                f"UTF-8 text of up to {MAX_STATEMENT_FILE_BYTES}",
            )
        await self.refresh()
        async with self._uploading:
            try:
                digest = await asyncio.to_thread(self._write, content)
            except OSError as error:
                raise StoreError(f"this node cannot store it ({error.strerror})") from None
        await self._replicate([digest], timeout_s)
        return digest

    async def put_document(
        self, announced: Blob, chunks: AsyncIterator[bytes], timeout_s: float
    ) -> None:
        """Store a PDF file on a majority of the nodes. The limits are checked before it arrives."""
        if self._replica.status.configuration.format < DataFormat.V10:
            raise NotCommitted(NEEDS_FORMAT_10)
        if not 0 < announced.size <= MAX_DOCUMENT_BYTES:
            raise invalid_field("size", f"must be 1 to {MAX_DOCUMENT_BYTES} bytes")
        await self.refresh()
        async with self._uploading:
            await asyncio.to_thread(self._check_room, announced)
            self._to_remove.discard(announced.sha256)
        try:
            await self._receive(announced, chunks)
        except OSError as error:
            raise StoreError(f"this node cannot store it ({error.strerror})") from None
        async with self._uploading:
            self._uploaded.add(announced.sha256)
        await self._replicate([announced.sha256], timeout_s)

    async def list_documents(
        self, name: str, reader: Reader, timeout_s: float
    ) -> list[Document] | None:
        """Return the documents that are listed with a name, or None if it is unknown or hidden."""
        return await self._replica.read_latest(
            lambda state: find_documents(state, name, reader), timeout_s
        )

    async def open_document(
        self, name: str, digest: bytes, reader: Reader, timeout_s: float
    ) -> ReadFile | None:
        """Open a verified document, or return None (rule 5). The caller closes it."""
        documents = await self.list_documents(name, reader, timeout_s) or []
        if not any(document.has_file and document.sha256 == digest for document in documents):
            return None
        if await self._fetch_verified(digest):
            file = await asyncio.to_thread(self._store.open, digest)
            if file is not None:
                return file
        raise StoreError("no node that could be reached has this file")

    async def get(
        self, digest: bytes, timeout_s: float, reader: Reader, *, lab: bool
    ) -> bytes | None:
        """Return a verified file, or None if there is none that the caller may have.

        In `lab` mode anybody may have any file but those of announced elections for members only.
        """
        if not self._may_read(digest, reader):
            # The file may belong to an election that this node has yet to learn of.
            if not lab:
                await self._replica.barrier(timeout_s)
            await self.refresh()
            is_free = lab and (digest in self._drafted or digest not in self._read_tokens)
            if not (is_free or self._may_read(digest, reader)):
                return None
        content = await self._read(digest)
        is_in_definition = digest in self._drafted or digest in self._read_tokens
        if content and content.startswith(PDF_PREFIX):
            return content if is_in_definition or digest in self._public else None  # rule 5
        if content is None and digest not in self._document_sizes and digest in self.named:
            raise StoreError("no node that could be reached has this file")
        return content

    async def require(self, act: pb.Act, timeout_s: float) -> None:
        """Refuse a draft, an announcement or a document unless a majority has its files."""
        if act.what == "document":
            await self._require_document(act, timeout_s)
            return
        questions = await self._replica.read(lambda state: _questions_in(state, act))
        digests = _digests(questions)
        if not digests:
            return
        await self._replica.barrier(timeout_s)  # without a majority, "missing" would mean nothing
        if await self._replica.read(lambda state: state.audit_log.has_id(act.id)):
            return  # a repeated request gets its first answer
        for number, question in enumerate(questions):
            await self._check_files(number, question)
        await self._replicate(digests, timeout_s)

    async def _require_document(self, act: pb.Act, timeout_s: float) -> None:
        try:
            action = parse_action(act.what, act.object)
        except ValueError:  # the application reports it
            return
        if not isinstance(action, AttachDocument):
            return
        await self._replica.barrier(timeout_s)
        if self._replica.status.configuration.format < DataFormat.V10:
            raise NotCommitted(NEEDS_FORMAT_10)
        if await self._replica.read(lambda state: state.audit_log.has_id(act.id)):
            return  # a repeated request gets its first answer

        blob = Blob(action.sha256, action.size)
        await self.refresh()
        async with self._uploading:
            await asyncio.to_thread(self._check_room, blob)  # other nodes take uploads too
            self._to_remove.discard(blob.sha256)
        is_stored = await self._blob_sync.fetch(blob.sha256) == blob
        is_pdf = await asyncio.to_thread(self._store.begins_with, blob.sha256, PDF_PREFIX)
        if not (is_stored and is_pdf):
            raise invalid_field("sha256", "the cluster has no such PDF file; upload it again")
        await self._replicate([blob.sha256], timeout_s)

    async def _check_files(self, number: int, question: Question) -> None:
        """Refuse a question that names a missing file, or a file of the wrong kind."""
        for choice, details in zip(question.choices, question.details, strict=False):
            files = (
                ("photo", details.photo, photo_type),
                ("statement_file", details.statement_file, statement_text),
            )
            for field, digest, is_valid in files:
                if not digest:
                    continue
                content = await self._read(bytes.fromhex(digest))
                if not is_valid(content or b""):
                    raise invalid_field(
                        f"questions[{number}].details",
                        f"the cluster does not have the {field} of {quoted(choice)}, or it is "
                        "another kind of file; upload it again",
                    )

    async def for_backup(self) -> list[bytes]:
        """Return the named files, once they are stored here. A lost one prevents no backup."""
        await self.refresh()
        named = self.named
        for digest in await asyncio.to_thread(self._store.missing, named):
            if await self._blob_sync.fetch(digest) is None:
                log.warning("no node has the attachment %s; the backup lacks it", digest.hex())
                named -= {digest}
        return sorted(named)

    async def awaited(self) -> set[bytes]:
        """Return the blobs to keep by rule 4."""
        if not await self._replica.read(_is_setting_up):
            return set()
        blobs = await asyncio.to_thread(self._store.blobs)
        return {blob.sha256 for blob in blobs if blob.size <= MAX_ATTACHMENT_BYTES}

    def _may_read(self, digest: bytes, reader: Reader) -> bool:
        if reader.sees_all or digest in self._public:
            return True
        return any(reader.has(token) for token in self._read_tokens.get(digest, ()))

    def _note_readers(self, definitions: _Definitions) -> None:
        """Work out who may read each file (rule 3)."""
        public = set[bytes]()
        drafted = set[bytes]()
        tokens = dict[bytes, set[bytes]]()
        for definition, read_token in definitions.elections:
            for digest in self._by_definition[definition]:
                if read_token:
                    tokens.setdefault(digest, set()).add(read_token)
                else:
                    public.add(digest)
        for draft in definitions.drafts:
            digests = self._by_definition[draft]
            drafted.update(digests)
            if digests and parse_definition(draft).audience != MEMBERS:
                public.update(digests)
        self._public = frozenset(public)
        self._drafted = frozenset(drafted)
        self._read_tokens = tokens

    async def _read(self, digest: bytes) -> bytes | None:
        """Return a file from the disk or another member. A corrupt copy is replaced."""
        for _ in range(2):  # reading removes a corrupt copy, so the second round fetches it
            blob = await self._blob_sync.fetch(digest)
            if blob is None or blob.size > MAX_ATTACHMENT_BYTES:
                return None
            with suppress(StoreError):
                return await asyncio.to_thread(self._store.read, digest)
        return None

    async def _fetch_verified(self, digest: bytes) -> bool:
        """Like `_read`, but only return whether the disk has the file now."""
        for _ in range(2):
            if await self._blob_sync.fetch(digest) is None:
                return False
            with suppress(StoreError):
                await asyncio.to_thread(self._store.verify, digest)
                return True
        return False

    async def _receive(self, announced: Blob, chunks: AsyncIterator[bytes]) -> None:
        """Store an upload if it is the announced file, and a PDF."""
        beginning = b""
        with await asyncio.to_thread(self._store.begin) as writer:
            async for chunk in chunks:
                beginning = (beginning + chunk[: len(PDF_PREFIX)])[: len(PDF_PREFIX)]
                if not PDF_PREFIX.startswith(beginning):
                    break
                if writer.size + len(chunk) > announced.size:
                    raise invalid_field("size", "is less than that of the file")
                await asyncio.to_thread(writer.add, chunk)
            if beginning != PDF_PREFIX:
                raise invalid_field("data", "is no PDF file")
            if writer.size < announced.size:
                raise invalid_field("size", "is more than that of the file")
            await asyncio.to_thread(writer.finish, announced.sha256)

    async def _replicate(self, digests: list[bytes], timeout_s: float) -> None:
        if not await self._blob_sync.replicate(digests, timeout_s):
            raise NotCommitted("no majority of the nodes has stored the attachments yet")

    def _write(self, content: bytes) -> bytes:
        """Store a file if the total allows it. Blocks."""
        digest = sha256(content).digest()
        self._check_room(Blob(digest, len(content)))
        self._uploaded.add(digest)
        return self._store.put([content]).sha256

    def _check_room(self, new: Blob) -> None:
        """Refuse a file that would exceed the total. Blocks."""
        blobs = map(self._store.find, self.named | (self._uploaded - self._to_remove))
        sizes = {blob.sha256: blob.size for blob in blobs if blob is not None}
        self._uploaded.intersection_update(sizes)
        sizes |= self._document_sizes  # this node may have yet to fetch one
        sizes[new.sha256] = new.size
        if sum(sizes.values()) > MAX_TOTAL_BYTES:
            raise invalid(
                f"the cluster's photos and documents would exceed {MAX_TOTAL_BYTES // MIB} MiB; "
                "withdraw documents that are no longer needed, or delete drafts with photos",
            )

    def _note_documents(self, documents: list[Document]) -> None:
        """Work out which documents have a file, and which have lost theirs since the last call."""
        sizes = {document.sha256: document.size for document in documents if document.has_file}
        known = self._given_up.union(self._document_sizes)
        known.update(document.sha256 for document in documents)
        given_up = known.difference(sizes)
        self._to_remove |= given_up - self._given_up
        self._given_up = given_up
        self._document_sizes = sizes

    def _changed_definitions(self, state: Elections) -> _Definitions | None:
        """Return all definitions, or None if none can have changed since the last `refresh`."""
        version = len(state.audit_log), state.forgetting.recorded
        if version == self._version:
            return None
        elections = list[tuple[bytes, bytes]]()
        for election in state.in_order():
            if isinstance(election.box, ContestBox | SealedBox):
                access = state.access(election.name)
                read_token = access.read_token if access.members_only else b""
                elections.append((election.box.definition, read_token))
        drafts = [draft for _, draft in state.drafts.in_order()]
        return _Definitions(version, elections, drafts, list(state.documents))

    def _index(self, definitions: list[bytes]) -> dict[bytes, tuple[bytes, ...]]:
        """Return the hashes that each definition names. Only new definitions are parsed."""
        index = {}
        for definition in definitions:
            digests = self._by_definition.get(definition)
            if digests is None:
                digests = tuple(_digests(_detailed_questions(definition)))
            index[definition] = digests
        return index


def _digests(questions: Iterable[Question]) -> list[bytes]:
    return [bytes.fromhex(digest) for digest in attachments_of(questions)]


def _detailed_questions(serialized: bytes) -> list[Question]:
    """Return the questions of a definition or a sealed announcement, if any has details."""
    if b'"details"' not in serialized:
        return []
    try:
        fields = cast("dict[str, Any]", from_json(serialized))
        definition = fields.get("definition", fields)  # a sealed announcement wraps it
        return [Question.from_json(question) for question in definition["questions"]]
    except (ValueError, LookupError, TypeError, AttributeError):
        return []  # the state machine rejects it, and says why


def _questions_in(state: Elections, act: pb.Act) -> list[Question]:
    """Return the questions that an action would put into the state, if any has details."""
    with suppress(ValueError):
        action = parse_action(act.what, act.object)
        if isinstance(action, Announce | AnnounceTo):
            return _detailed_questions(state.drafts.get(action.name) or b"")
        if isinstance(action, PutDraft) or act.what == "announce":
            return _detailed_questions(act.attachment)
    return []


def _is_setting_up(state: Elections) -> bool:
    """Return whether a freeze or an electorate waits for its election to be announced."""
    is_frozen = any(state.by_id(election_id) is None for election_id, _ in state.freezes)
    return is_frozen or any(not electorate.name for electorate in state.electorates)

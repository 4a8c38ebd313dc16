"""A web server's cache of photos, long statements and documents. The client verifies each hash."""

import asyncio
from collections import OrderedDict
from collections.abc import AsyncIterator, Iterable
from contextlib import suppress
from dataclasses import dataclass
from time import monotonic
from weakref import WeakValueDictionary

from quorate_client import AsyncClient, NotFound, QuorateError, reading_with
from quorate_common.attachments import CHUNK_BYTES, statement_text
from quorate_common.logs import once_a_minute
from quorate_counting.questions import Question
from quorate_web.server.reader import held_tokens

MAX_CACHED_BYTES = 32 << 20
MAX_PARALLEL_FETCHES = 8
MAX_CACHED_DOCUMENT_BYTES = 64 << 20
MAX_PARALLEL_DOCUMENTS = 2  # a node allows no more downloads on one connection
CHUNK_PAUSE_S = 0.002
"""Downloads take turns, and each chunk waits for this pause. Together they get at most 32 MB/s."""
_IDLE_LAG_S = 0.001  # the resolution of the event loop's timers
_BACKOFF_PER_LAG = 50
_MAX_BACKOFF_S = 0.25
STATEMENTS_TIMEOUT_S = 5.0
"""After this, a ballot is shown without the statements that have not arrived."""


@dataclass(frozen=True)
class _Document:
    """A document's content. Unlike bytes, it can be referred to weakly."""

    content: bytes


async def _give_way() -> None:
    """Pause a download, and for much longer if the pause shows that the machine is busy.

    Sending also costs the proxy's CPU, which a meeting needs when all phones vote at once.
    """
    began = monotonic()
    await asyncio.sleep(CHUNK_PAUSE_S)
    lag_s = monotonic() - began - CHUNK_PAUSE_S - _IDLE_LAG_S
    if lag_s > 0:
        await asyncio.sleep(min(lag_s * _BACKOFF_PER_LAG, _MAX_BACKOFF_S))


class AttachmentCache:
    """The most recently used files. A file is fetched once, however many voters wait for it.

    Each is kept under its hash and the read token that it needed, which is empty if it is public.
    """

    def __init__(self) -> None:
        self._files = OrderedDict[tuple[str, bytes], bytes]()
        self._size = 0
        self._fetching = WeakValueDictionary[str, asyncio.Lock]()
        self._slots = asyncio.Semaphore(MAX_PARALLEL_FETCHES)
        self._log = once_a_minute(__name__)
        self._recent_documents = OrderedDict[bytes, _Document]()
        # A slow download keeps its document, so later ones share that copy after its eviction.
        self._documents = WeakValueDictionary[bytes, _Document]()
        self._document_slots = asyncio.Semaphore(MAX_PARALLEL_DOCUMENTS)
        self._sending = asyncio.Lock()

    async def get(self, client: AsyncClient, digest: str) -> bytes:
        """Return a file by its hash. Raises what `get_attachment` raises."""
        usable_keys = [(digest, token) for token in (b"", *held_tokens())]
        async with self._fetching.setdefault(digest, asyncio.Lock()):
            key = next((key for key in usable_keys if key in self._files), None)
            if key is None:
                async with self._slots:
                    token, content = await _fetch(client, digest)
                key = digest, token
                self._files[key] = content
                self._size += len(content)
            self._files.move_to_end(key)
            content = self._files[key]
        while self._size > MAX_CACHED_BYTES:
            _, evicted = self._files.popitem(last=False)
            self._size -= len(evicted)
        return content

    async def stream_document(
        self, client: AsyncClient, name: str, digest: bytes
    ) -> AsyncIterator[bytes]:
        """Return the chunks of a document that the nodes have just listed for the visitor.

        Raises what `get_document` raises.
        """
        async with self._fetching.setdefault(f"document {digest.hex()}", asyncio.Lock()):
            document = self._documents.get(digest)
            if document is None:
                async with self._document_slots:
                    document = _Document(await client.get_document(name, digest))
                self._documents[digest] = document
        recent = self._recent_documents
        recent[digest] = document
        recent.move_to_end(digest)
        while sum(len(kept.content) for kept in recent.values()) > MAX_CACHED_DOCUMENT_BYTES:
            recent.popitem(last=False)
        return self._paced_chunks(document)

    async def _paced_chunks(self, document: _Document) -> AsyncIterator[bytes]:
        for start in range(0, len(document.content), CHUNK_BYTES):
            async with self._sending:
                await _give_way()
            yield document.content[start : start + CHUNK_BYTES]

    async def statements(
        self, client: AsyncClient, questions: Iterable[Question]
    ) -> dict[str, str]:
        """Return the long statements by hash.

        One that cannot be fetched is left out, since it must keep nobody from voting.
        """
        statements: dict[str, str] = {}

        async def fetch(digest: str) -> None:
            try:
                async with asyncio.timeout(STATEMENTS_TIMEOUT_S):
                    content = await self.get(client, digest)
                    statements[digest] = statement_text(content)
            except (QuorateError, TimeoutError):
                self._log.warning("a ballot is shown without a statement that cannot be fetched")

        digests = set[str]()
        for question in questions:
            digests.update(details.statement_file for details in question.details)
        digests.discard("")
        await asyncio.gather(*map(fetch, digests))
        return statements


async def _fetch(client: AsyncClient, digest: str) -> tuple[bytes, bytes]:
    """Return the read token that a file needs, and the file."""
    tokens = held_tokens()
    if not tokens:
        return b"", await client.get_attachment(digest)
    # No token comes first, so that a public file is cached for everybody.
    for token in (b"", *tokens):
        with suppress(NotFound), reading_with(token):
            return token, await client.get_attachment(digest)
    raise NotFound("there is no such attachment")

"""A door for monitoring: plain HTTP, one GET or HEAD to a connection, and little to hold.

Rule 1. Whoever sends nothing, or takes nothing, is gone after a few seconds.
Rule 2. When there are too many, the oldest gives way: an honest question is answered in a moment.
Rule 3. An address that can't be had is tried again and again: the node works without.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass
from http import HTTPStatus

log = logging.getLogger(__name__)

CALLERS = 64  # at once
PATIENCE_S = 5.0  # from the connection to its end
HEAD_BYTES = 8192
AGAIN_S = 5.0
TEXT = "text/plain; charset=utf-8"


@dataclass(frozen=True, slots=True)
class Page:
    """What is answered."""

    body: bytes
    status: HTTPStatus = HTTPStatus.OK
    kind: str = TEXT


def line(text: str, status: HTTPStatus = HTTPStatus.OK) -> Page:
    """Return a page of one line."""
    return Page(f"{text}\n".encode(), status)


class WebDoor:
    """Answers at one address.

    Args:
        address: host:port.
        page: returns what is at a path.
    """

    def __init__(self, address: str, page: Callable[[str], Awaitable[Page]]) -> None:
        self._address = address
        self._page = page
        self._callers: dict[asyncio.Task[None], None] = {}

    async def run(self) -> None:
        """Serve until cancelled."""
        server = await self._listen()
        log.info("metrics at http://%s/metrics", self._address)
        try:
            await asyncio.Event().wait()
        finally:
            server.close()
            for caller in self._callers:
                caller.cancel()

    async def _listen(self) -> asyncio.Server:
        host, _, port = self._address.rpartition(":")
        said = False
        while True:
            try:
                return await asyncio.start_server(
                    self._meet, host.strip("[]"), int(port), limit=HEAD_BYTES, backlog=CALLERS
                )
            except OSError as flaw:
                if not said:
                    why = flaw.strerror or flaw
                    log.warning("no metrics yet at %s: %s; trying again", self._address, why)
                said = True
            await asyncio.sleep(AGAIN_S)

    def _meet(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if len(self._callers) >= CALLERS:
            oldest = next(iter(self._callers))
            del self._callers[oldest]
            oldest.cancel()
        task = asyncio.create_task(self._serve(reader, writer), name="monitor")
        self._callers[task] = None
        task.add_done_callback(lambda ended: self._callers.pop(ended, None))

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            with suppress(OSError, TimeoutError, asyncio.IncompleteReadError):
                async with asyncio.timeout(PATIENCE_S):
                    writer.write(await self._answer(reader))
                    writer.close()
                    await writer.wait_closed()  # it has been taken
        finally:
            writer.transport.abort()

    async def _answer(self, reader: asyncio.StreamReader) -> bytes:
        try:
            head = await reader.readuntil(b"\r\n\r\n")
        except asyncio.LimitOverrunError:
            too_long = line("the request is too long", HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE)
            return _head(too_long) + too_long.body
        method, target, version = [*head.split(b"\r\n")[0].split(b" "), b"", b""][:3]
        page = await self._asked_for(method, target, version)
        return _head(page) + (b"" if method == b"HEAD" else page.body)

    async def _asked_for(self, method: bytes, target: bytes, version: bytes) -> Page:
        if not version.startswith(b"HTTP/1."):
            return line("this is no HTTP/1.1 request", HTTPStatus.BAD_REQUEST)
        if method not in (b"GET", b"HEAD"):
            return line("only GET and HEAD are answered", HTTPStatus.METHOD_NOT_ALLOWED)
        try:
            return await self._page(target.partition(b"?")[0].decode("latin-1"))
        except Exception:
            log.exception("a page for monitoring could not be made")
            return line("internal error: see the log", HTTPStatus.INTERNAL_SERVER_ERROR)


def _head(page: Page) -> bytes:
    allow = "Allow: GET, HEAD\r\n" if page.status is HTTPStatus.METHOD_NOT_ALLOWED else ""
    head = (
        f"HTTP/1.1 {page.status.value} {page.status.phrase}\r\n"
        f"Content-Type: {page.kind}\r\nContent-Length: {len(page.body)}\r\n{allow}"
        "Cache-Control: no-store\r\nConnection: close\r\n\r\n"
    )
    return head.encode()

"""One misbehaving connection, which sends only what is needed to stay open."""

import asyncio
import struct
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from hostile import http2

FRAME_BYTES = 16000
WINDOW = 65535  # what each side may send before it is told to go on


@dataclass(frozen=True)
class Target:
    """A node's port for voters."""

    host: str
    port: int
    ca: Path


class Line:
    """Calls over one connection.

    Args:
        window: how much of an answer this caller takes before it is asked again; 0: nothing.
    """

    def __init__(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, window: int
    ) -> None:
        self._reader = reader
        self._writer = writer
        self._next = 1
        self._initial = WINDOW
        self._credit = {0: WINDOW}  # by stream; 0 is the connection's
        self._change = asyncio.Event()
        self.calls: set[int] = set()
        self.begun = asyncio.Event()
        settings = struct.pack(">HI", http2.INITIAL_WINDOW, window)
        writer.write(http2.PREFACE + http2.frame(http2.SETTINGS, 0, 0, settings))
        self._reading = asyncio.create_task(self._read())

    @classmethod
    async def open(cls, target: Target, window: int = WINDOW) -> Self:
        """Connect, with TLS."""
        context = http2.tls(target.ca)
        return cls(*await asyncio.open_connection(target.host, target.port, ssl=context), window)

    def begin(self, path: str, more: tuple[tuple[str, str], ...] = ()) -> int:
        """Send a call's headers; return its stream."""
        stream, self._next = self._next, self._next + 2
        self.calls.add(stream)
        self._credit[stream] = self._initial
        self.write(http2.frame(http2.HEADERS, http2.END_HEADERS, stream, http2.fields(path, more)))
        return stream

    async def room(self, calls: int) -> None:
        """Wait until fewer calls than that are under way; after so many it has begun."""
        if self._next > 2 * calls:  # streams have odd numbers; some may have been refused by now
            self.begun.set()
        while len(self.calls) >= calls:
            await self.change()
        await asyncio.sleep(0)  # the others of this process attack as well

    async def call(self, path: str, content: bytes) -> int:
        """Send a whole call; return its stream."""
        stream = self.begin(path)
        await self.send(stream, http2.message(content), end=True)
        return stream

    async def send(self, stream: int, data: bytes, *, end: bool) -> None:
        """Send a call's bytes, as fast as the node allows."""
        while data and stream in self.calls:
            room = min(FRAME_BYTES, self._credit[0], self._credit[stream])
            if room <= 0:
                await self.change()
                continue
            part, data = data[:room], data[room:]
            self._credit[0] -= len(part)
            self._credit[stream] -= len(part)
            flags = http2.END_STREAM if end and not data else 0
            self.write(http2.frame(http2.DATA, flags, stream, part))
            await self._writer.drain()

    def write(self, frames: bytes) -> None:
        """Send frames as they are. Raises ConnectionError when the node has hung up."""
        if self._reading.done() or self._writer.is_closing():
            raise ConnectionError("the node has hung up")
        self._writer.write(frames)

    async def change(self) -> None:
        """Wait until the node says something. Raises ConnectionError when it has hung up."""
        self._change.clear()
        waiting = asyncio.create_task(self._change.wait())
        await asyncio.wait({waiting, self._reading}, return_when=asyncio.FIRST_COMPLETED)
        waiting.cancel()
        if self._reading.done():
            raise ConnectionError("the node has hung up")

    def close(self) -> None:
        """Hang up."""
        self._reading.cancel()
        self._writer.transport.abort()

    async def _read(self) -> None:
        with suppress(OSError, asyncio.IncompleteReadError):
            while True:
                head = await self._reader.readexactly(http2.HEAD_BYTES)
                length, kind, flags = int.from_bytes(head[:3]), head[3], head[4]
                stream = int.from_bytes(head[5:]) & 0x7FFFFFFF
                self._take(kind, flags, stream, await self._reader.readexactly(length))
                self._change.set()

    def _take(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        if kind == http2.WINDOW and (stream == 0 or stream in self.calls):
            self._credit[stream] += int.from_bytes(payload)
        elif kind == http2.SETTINGS and not flags & http2.ACK:
            for setting, value in struct.iter_unpack(">HI", payload):
                if setting == http2.INITIAL_WINDOW:
                    for call in self.calls:
                        self._credit[call] += value - self._initial
                    self._initial = value
            self._writer.write(http2.frame(http2.SETTINGS, http2.ACK))
        elif kind == http2.PING and not flags & http2.ACK:
            self._writer.write(http2.frame(http2.PING, http2.ACK, 0, payload))
        elif kind == http2.DATA and payload:
            more = struct.pack(">I", len(payload))
            self._writer.write(http2.frame(http2.WINDOW, 0, 0, more))
        if kind == http2.RESET or (
            kind in (http2.HEADERS, http2.DATA) and flags & http2.END_STREAM
        ):
            self.calls.discard(stream)
            self._credit.pop(stream, None)

"""A line on which the first answer comes late, as a handshake's does from far away."""

import asyncio
from collections.abc import AsyncGenerator
from contextlib import asynccontextmanager, closing, suppress


@asynccontextmanager
async def slow_line(endpoint: str, late_s: float) -> AsyncGenerator[str]:
    """Yield an address that leads to `endpoint`; each connection is put through after `late_s`."""
    host, _, port = endpoint.rpartition(":")
    lines = list[asyncio.Task[None]]()

    async def put_through(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer):
            await asyncio.sleep(late_s)
            back, on = await asyncio.open_connection(host, int(port))
            await asyncio.gather(_copy(reader, on), _copy(back, writer))

    def called(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        lines.append(asyncio.create_task(put_through(reader, writer)))

    server = await asyncio.start_server(called, "127.0.0.1", 0)
    with closing(server):
        try:
            yield f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        finally:
            for line in lines:
                line.cancel()
            await asyncio.gather(*lines, return_exceptions=True)


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with closing(writer), suppress(ConnectionError):
        while data := await reader.read(1 << 16):
            writer.write(data)

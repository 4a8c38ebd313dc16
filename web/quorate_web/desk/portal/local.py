"""Serves the portal in the local desk's process, for the web servers of `quorate start`.

It listens on a Unix socket in a private folder, so it opens no port.
"""

import asyncio
import socket
from collections.abc import AsyncGenerator, Generator
from contextlib import asynccontextmanager, contextmanager
from pathlib import Path

import uvicorn

from quorate_client import LocalError
from quorate_web.desk.portal.app import make_site_portal
from quorate_web.desk.state import DeskSite


class _Server(uvicorn.Server):
    """Leaves the signals to the desk's own server."""

    @contextmanager
    def capture_signals(self) -> Generator[None]:
        """Handle no signal."""
        yield


def listen_at(path: Path) -> socket.socket:
    """Return a listening Unix socket. Raises LocalError."""
    try:
        path.unlink(missing_ok=True)  # a desk that was killed has left it
        return socket.create_server(str(path), family=socket.AF_UNIX)
    except OSError as error:
        raise LocalError(
            f"the portal cannot listen at {path}: {error}; set TMPDIR=/tmp, or give --no-portal"
        ) from error


@asynccontextmanager
async def serving_portal(desk: DeskSite, listener: socket.socket) -> AsyncGenerator[None]:
    """Serve the portal on `listener` while the context lasts."""
    config = uvicorn.Config(
        make_site_portal(desk),
        ws="none",
        lifespan="off",
        log_config=None,
        access_log=False,
        forwarded_allow_ips="*",  # only the web servers reach the socket
    )
    server = _Server(config)
    serving = asyncio.create_task(server.serve([listener]))
    try:
        yield
    finally:
        server.should_exit = True
        await serving

"""Serves the real application of the voters' pages from a thread, for tests with a browser."""

import asyncio
import socket
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path
from threading import Event, Thread

import uvicorn

from quorate_client import Profile
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app

TIMEOUT_S = 3.0
"""The timeout of calls to nodes. It is short, so that tests can wait for it to pass."""


@contextmanager
def web_app(profile: Profile, **settings: object) -> Generator[str]:
    """Serve a cluster's pages, and yield their address. `settings` are those of `web.toml`."""
    listener = socket.create_server(("127.0.0.1", 0))
    address = f"http://127.0.0.1:{listener.getsockname()[1]}"
    web_settings = Settings.model_validate({"cluster": Path("-"), **settings})
    started = Event()
    servers = list[uvicorn.Server]()

    async def serve() -> None:
        async with ClusterClient(profile, timeout_s=TIMEOUT_S) as client:
            app = make_app(web_settings, client)
            config = uvicorn.Config(
                app, ws="none", lifespan="off", log_config=None, access_log=False
            )
            servers.append(uvicorn.Server(config))
            started.set()
            await servers[0].serve([listener])

    thread = Thread(target=asyncio.run, args=(serve(),))
    thread.start()
    try:
        started.wait()
        yield address
    finally:
        servers[0].should_exit = True
        thread.join()
        listener.close()

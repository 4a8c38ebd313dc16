"""The server: uvicorn, with sockets and signals of our own."""

import asyncio
import errno
import logging
import signal
import socket
import ssl
from collections.abc import Generator
from contextlib import contextmanager
from ipaddress import ip_address

import uvicorn

from quorate_client.errors import LocalError
from quorate_web.guard.places import Places
from quorate_web.serving.app import make_app
from quorate_web.serving.certificate import keep_fresh, tls_of
from quorate_web.serving.polite import Polite
from quorate_web.serving.threshold import Threshold
from quorate_web.site.client import client_of, in_touch
from quorate_web.site.settings import Settings

log = logging.getLogger(__name__)

AT_ONCE = 1000
"""Connections, and requests under way; more get a 503."""
KEPT_S = 15
LAST_WORDS_S = 10
HEAD_BYTES = 32 << 10


class NotYetError(LocalError):
    """It can't listen there at the moment."""

    exit_code = 75


class _Server(uvicorn.Server):
    """Ends on a signal by itself, with status 0; a second one ends it at once."""

    def __init__(self, config: uvicorn.Config, tls: ssl.SSLContext | None, places: Places) -> None:
        super().__init__(config)
        self._tls = tls
        self._places = places

    @contextmanager
    def capture_signals(self) -> Generator[None]:
        """Hear them through the event loop."""
        loop = asyncio.get_running_loop()
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.add_signal_handler(number, self._end)
        loop.add_signal_handler(signal.SIGHUP, lambda: None)  # renewed files are taken without it
        yield

    async def startup(self, sockets: list[socket.socket] | None = None) -> None:
        """Listen."""
        loop = asyncio.get_running_loop()
        self.servers = [
            await loop.create_server(self._connection, sock=each, backlog=AT_ONCE)
            for each in sockets or ()
        ]
        self.started = True

    def _connection(self) -> asyncio.Protocol:
        if self._tls is None:
            return self._polite()
        return Threshold(self._tls, self._places, self._polite)

    def _polite(self) -> Polite:
        return Polite(self.config, self.server_state, self._places)

    def _end(self) -> None:
        self.force_exit = self.should_exit
        self.should_exit = True


async def serve(settings: Settings) -> None:
    """Serve until a signal comes. Raises LocalError: NotYetError where time may mend it."""
    tls = tls_of(settings)
    async with client_of(settings) as client:
        config = uvicorn.Config(
            make_app(settings, client),
            ws="none",
            lifespan="off",
            log_config=None,
            access_log=False,
            server_header=False,
            proxy_headers=bool(settings.trusted_proxies),
            forwarded_allow_ips=list(settings.trusted_proxies),
            timeout_keep_alive=KEPT_S,
            timeout_graceful_shutdown=LAST_WORDS_S,
            limit_concurrency=AT_ONCE,
            h11_max_incomplete_event_size=HEAD_BYTES,
        )
        with _listening(settings) as listening:
            log.info("pages at %s://%s", "https" if tls else "http", settings.listen)
            async with keep_fresh(tls, settings), in_touch(client):
                await _Server(config, tls, Places(settings.proxies)).serve(sockets=[listening])
        log.info("stopped")


def _listening(settings: Settings) -> socket.socket:
    host, port = settings.address
    try:
        family = socket.AF_INET6 if ip_address(host).version == 6 else socket.AF_INET  # noqa: PLR2004
    except ValueError:
        family = socket.AF_INET
    try:
        return socket.create_server((host, port), family=family, backlog=AT_ONCE)
    except OSError as error:
        if error.errno == errno.EADDRINUSE:
            raise NotYetError(f"listen: {settings.listen} is in use by another process") from error
        why = f"listen: can't use {settings.listen}: {error.strerror or error}"
        may_mend = isinstance(error, socket.gaierror) or error.errno == errno.EADDRNOTAVAIL
        raise (NotYetError if may_mend else LocalError)(why) from error

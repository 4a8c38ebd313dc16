"""The HTTP server: uvicorn on uvloop, with our own listening socket and signals."""

import asyncio
import errno
import gc
import logging
import resource
import signal
import socket
from collections.abc import Generator
from contextlib import contextmanager, suppress
from ipaddress import IPv4Network, IPv6Address, ip_address

import uvicorn
import uvloop
from starlette.applications import Starlette

from quorate_client import LocalError
from quorate_common.connection_limiter import ConnectionLimits
from quorate_common.logs import once_a_minute
from quorate_common.watchdog import watched
from quorate_web.server.admission import AdmissionQueue, Work
from quorate_web.server.cluster import load_profile, make_client
from quorate_web.server.cluster_watch import watch_cluster
from quorate_web.server.connections import HttpConnection, WebConnectionLimiter
from quorate_web.server.live_meetings import LiveMeetings
from quorate_web.server.settings import IPV4_MAPPED_PREFIX_BITS, Settings
from quorate_web.server.tls_reload import Certificate, load_certificate
from quorate_web.server.workers import run_workers
from quorate_web.site.app import make_app
from quorate_web.site.branding import follow_branding

log = logging.getLogger(__name__)

BACKLOG = 4096
FILES_PER_CONNECTION = 2
"""A socket, and the file that it is being sent."""
SPARE_FILES = 100
"""File descriptors for logs, records and connections to the nodes."""
ACCEPT_BATCH = 16
"""Connections that are accepted at a time. The rest are left to workers that are less busy."""
ACCEPT_SHARE = 1 / 32
"""A lone worker accepts this part of its limit at a time. Health checks wait in the backlog too."""
ACCEPT_PAUSE_S = 1.0
GC_THRESHOLD = 20_000
"""New objects between two collections. At the default, waiting requests are scanned repeatedly."""
KEEP_ALIVE_S = 120
GRACEFUL_SHUTDOWN_S = 10


class TemporaryListenError(LocalError):
    """The address cannot be used at the moment."""

    exit_code = 75


class _Server(uvicorn.Server):
    """Stops gracefully on a signal, with status 0. A second signal stops it at once."""

    def __init__(
        self,
        config: uvicorn.Config,
        tls: Certificate | None,
        limiter: WebConnectionLimiter,
        meetings: LiveMeetings,
        queue: AdmissionQueue,
    ) -> None:
        super().__init__(config)
        self._queue = queue
        self._meetings = meetings
        self._tls = tls
        self._limiter = limiter
        self._handshakes = set[asyncio.Task[None]]()  # The loop has only weak references to tasks.
        self._log = once_a_minute(__name__)

    @contextmanager
    def capture_signals(self) -> Generator[None]:
        """Handle signals in the event loop."""
        loop = asyncio.get_running_loop()
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.add_signal_handler(number, self._stop)
        loop.add_signal_handler(signal.SIGHUP, lambda: None)  # Files are reloaded without it.
        yield

    async def startup(self, sockets: list[socket.socket] | None = None) -> None:
        """Accept connections."""
        self.servers = []
        for listener in sockets or ():
            listener.setblocking(False)
            self._listen(listener)
        self.started = True

    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        """Stop accepting, and finish the requests that are under way."""
        for listener in sockets or ():
            asyncio.get_running_loop().remove_reader(listener.fileno())
        self._meetings.close()  # event streams never finish by themselves
        await super().shutdown(sockets)

    def _listen(self, listener: socket.socket) -> None:
        if not self.should_exit:
            asyncio.get_running_loop().add_reader(listener.fileno(), self._accept, listener)

    def _accept(self, listener: socket.socket) -> None:
        """Admit waiting connections. The event loop's own server would begin with the handshake."""
        loop = asyncio.get_running_loop()
        for _ in range(self._accept_batch()):
            try:
                tcp, (peer, *_) = listener.accept()
            except (BlockingIOError, ConnectionAbortedError):
                return
            except OSError as error:  # out of file descriptors or memory
                self._log.warning(f"cannot accept connections: {error.strerror}")
                loop.remove_reader(listener.fileno())
                loop.call_later(ACCEPT_PAUSE_S, self._listen, listener)
                return
            connection = HttpConnection(
                self.config, self.server_state, self._limiter, tcp, self._has_meeting
            )
            if not self._limiter.accept(connection, peer):
                tcp.close()
                continue
            task = loop.create_task(self._start(connection))
            self._handshakes.add(task)
            task.add_done_callback(self._handshakes.discard)

    def _accept_batch(self) -> int:
        """Return how many connections to accept in one turn of the loop."""
        if self.config.workers > 1:
            return ACCEPT_BATCH
        return max(ACCEPT_BATCH, int(self._limiter.limits.per_address * ACCEPT_SHARE))

    async def _start(self, connection: HttpConnection) -> None:
        """Begin a few handshakes in each turn of the loop. Hundreds would block it for seconds."""
        if self._tls is not None:
            await connection.wait_for_data()
            turn = self._queue.enter(Work.HANDSHAKE)
            if not turn.done():
                await asyncio.wait((turn, connection.lost), return_when=asyncio.FIRST_COMPLETED)
            asyncio.get_running_loop().call_soon(self._queue.leave, turn)
        await connection.start(self._tls.context if self._tls else None)

    def _has_meeting(self) -> bool:
        return self._meetings.phone_count > 0

    def _stop(self) -> None:
        self.force_exit = self.should_exit
        self.should_exit = True


def run(settings: Settings) -> None:
    """Serve in `settings.workers` processes until a signal arrives. Raises what `serve` raises."""
    gc.freeze()  # collections skip the imported modules, and workers keep sharing their memory
    gc.set_threshold(GC_THRESHOLD)
    if settings.workers == 1:
        uvloop.run(watched(serve(settings)))
        return
    load_certificate(settings)  # a wrong file must end the server, not each worker in turn
    load_profile(settings)
    with open_listener(settings) as listener:
        run_workers(settings.workers, lambda: uvloop.run(watched(serve(settings, listener))))


async def serve(settings: Settings, shared: socket.socket | None = None) -> None:
    """Serve until a signal arrives. Raises LocalError, including TemporaryListenError.

    `shared` is the listening socket of several workers.
    """
    tls = load_certificate(settings)
    async with make_client(settings) as client:
        app = make_app(settings, client, lambda: tls.names if tls else ())
        with shared or open_listener(settings) as listener:
            log.info("pages at %s://%s", "https" if tls else "http", settings.listen)
            async with watch_cluster(client, settings), asyncio.TaskGroup() as group:
                watchers = [
                    group.create_task(follow_branding(app)),
                    group.create_task(app.state.records.remove_deleted()),
                ]
                if tls is not None:
                    watchers.append(group.create_task(tls.watch()))
                await make_server(app, settings, tls).serve(sockets=[listener])
                for watcher in watchers:
                    watcher.cancel()
        log.info("stopped")


def make_server(
    app: Starlette, settings: Settings, tls: Certificate | None = None
) -> uvicorn.Server:
    """Return a server with the connection limits and trusted proxies of the settings."""
    config = uvicorn.Config(
        app,
        http="httptools",
        ws="none",
        workers=settings.workers,
        lifespan="off",
        log_config=None,
        access_log=False,
        server_header=False,
        proxy_headers=bool(settings.trusted_proxies),
        forwarded_allow_ips=_proxy_networks(settings),
        timeout_keep_alive=KEEP_ALIVE_S,
        timeout_graceful_shutdown=GRACEFUL_SHUTDOWN_S,
    )
    queue = getattr(app.state, "queue", None) or AdmissionQueue()  # the desk queues no requests
    return _Server(config, tls, _make_limiter(settings), app.state.site.meetings, queue)


def _proxy_networks(settings: Settings) -> list[str]:
    """Return the trusted proxies, those of IPv4 also as a dual-stack socket reports them."""
    mapped = [
        f"::ffff:{network.network_address}/{IPV4_MAPPED_PREFIX_BITS + network.prefixlen}"
        for network in settings.proxies
        if isinstance(network, IPv4Network)
    ]
    return [*map(str, settings.proxies), *mapped]


def _make_limiter(settings: Settings) -> WebConnectionLimiter:
    """Return the connection limiter, with lower limits if file descriptors would run out."""
    limits = ConnectionLimits(settings.limits.connections, settings.limits.connections_per_address)
    needed = FILES_PER_CONNECTION * limits.total + SPARE_FILES
    files = _raise_file_limit(needed)
    if files < needed:
        limits = limits.capped((files - SPARE_FILES) // FILES_PER_CONNECTION)
        log.warning(
            "limits.connections is lowered to %d: raise the limit of open files from %d to %d",
            limits.total,
            files,
            needed,
        )
    return WebConnectionLimiter(limits, settings.proxies)


def _raise_file_limit(needed: int) -> int:
    """Try to raise the limit of open files. Return how many of those `needed` are allowed."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft < 0 or soft >= needed:  # "No limit" is negative.
        return needed
    raised = needed if hard < 0 else min(needed, hard)
    try:
        resource.setrlimit(resource.RLIMIT_NOFILE, (raised, hard))
    except (OSError, ValueError):
        return soft
    return raised


def open_listener(settings: Settings) -> socket.socket:
    """Return the listening socket. Raises LocalError, including TemporaryListenError."""
    host, port = settings.address
    family = socket.AF_INET
    dual_stack = False
    with suppress(ValueError):  # it is a host name
        address = ip_address(host)
        if isinstance(address, IPv6Address):
            family = socket.AF_INET6
            dual_stack = address.is_unspecified
    try:
        return socket.create_server(
            (host, port),
            family=family,
            backlog=BACKLOG,
            dualstack_ipv6=dual_stack and socket.has_dualstack_ipv6(),
        )
    except OSError as error:
        if error.errno == errno.EADDRINUSE:
            raise TemporaryListenError(
                f"listen: {settings.listen} is in use by another process"
            ) from error
        reason = f"listen: can't use {settings.listen}: {error.strerror or error}"
        # The name may resolve in a moment, or the interface may get its address.
        if isinstance(error, socket.gaierror) or error.errno == errno.EADDRNOTAVAIL:
            raise TemporaryListenError(reason) from error
        raise LocalError(reason) from error

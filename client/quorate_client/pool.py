"""A connection pool, for a process whose threads each need a client for a short time.

Rule 1. Clients with the same profile share their connections, and so know which node is dead.
Rule 2. They share nothing else. Each has its own logins and read tokens, and each call runs in its
        caller's context, with that caller's `acting_for` and `reading_with`.
Rule 3. An officer's certificate or key that has changed on disk gets new connections. Clients that
        are open keep the former ones.
Rule 4. Connections close when they have had no client for between IDLE_S and twice that.

All calls run on the pool's event loop. A callback must not block it for long, or use the pool.
"""

import asyncio
import atexit
from collections.abc import Awaitable, Callable, Coroutine, Generator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from dataclasses import dataclass
from hashlib import sha256
from threading import Lock, RLock, Thread
from typing import Any, TypeVar

from quorate_client.aio import AsyncClient
from quorate_client.errors import LocalError
from quorate_client.event_loop import silence_late_grpc_errors
from quorate_client.files.io import read_file
from quorate_client.fork import check_not_forked
from quorate_client.profile import Profile
from quorate_client.sync import Client
from quorate_client.tokens import TokenCache
from quorate_client.transport.routes import Routes

T = TypeVar("T")
IDLE_S = 60.0
_STOP_TIMEOUT_S = 2.0  # how long the process waits at its exit for the pool's thread


@dataclass(slots=True, eq=False)
class _Entry:
    """The connections that the clients of one profile share."""

    identity: tuple[Profile, bytes]  # the profile, and the hash of its officers' files
    routes: Routes
    clients: int = 0  # how many are open
    was_used: bool = False  # whether a client was closed since the last check for idleness


class ConnectionPool:
    """Lends clients to any thread. The first client starts the pool's thread, called `name`."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._lock = RLock()  # the garbage collector may return a client at any time
        self._entries = list[_Entry]()
        self._loop: asyncio.AbstractEventLoop | None = None

    def client(self, profile: Profile, *, timeout_s: float = 30.0) -> Client:
        """Return a synchronous client. Closing it leaves its connections open for the next."""
        return _PooledClient(self._borrow(profile, timeout_s))

    def call(
        self, profile: Profile, work: Callable[[AsyncClient], Awaitable[T]], *, timeout_s: float
    ) -> T:
        """Run `work` with a client, and return its result. The caller may be in an event loop."""
        with self._borrow(profile, timeout_s) as client:

            async def run() -> T:
                return await work(client)

            return client.wait(run())

    @contextmanager
    def _borrow(self, profile: Profile, timeout_s: float) -> Generator["_Borrower"]:
        """Lend a client that uses the profile's shared connections, creating those if needed."""
        check_not_forked()
        identity = (profile, _hash_credentials(profile))
        with self._lock:
            if self._loop is None:
                self._loop = _start_loop(self._name)
            loop = self._loop
            entry = next((entry for entry in self._entries if entry.identity == identity), None)
            if entry is None:
                entry = _Entry(identity, Routes(profile))
                self._entries.append(entry)
                asyncio.run_coroutine_threadsafe(self._close_when_idle(entry), loop)
            entry.clients += 1

        try:
            yield _Borrower(profile, timeout_s, entry.routes, loop)
        finally:
            with self._lock:
                entry.clients -= 1
                entry.was_used = True

    async def _close_when_idle(self, entry: _Entry) -> None:
        """Close an entry's connections after a whole period without a client (rule 4)."""
        try:
            while True:
                await asyncio.sleep(IDLE_S)
                with self._lock:
                    if entry.clients == 0 and not entry.was_used:
                        self._entries.remove(entry)
                        return
                    entry.was_used = False
        finally:
            await entry.routes.close()


class _Borrower(AsyncClient):
    """A client on the pool's routes and event loop."""

    def __init__(
        self, profile: Profile, timeout_s: float, routes: Routes, loop: asyncio.AbstractEventLoop
    ) -> None:
        super().__init__(profile, timeout_s=timeout_s)
        self._routes = routes
        self._tokens = TokenCache(routes.logins)
        self._loop = loop

    def wait(self, work: Coroutine[Any, Any, T]) -> T:
        """Run `work` in a copy of the caller's context. Ctrl-C cancels it."""
        future = asyncio.run_coroutine_threadsafe(work, self._loop)
        try:
            return future.result()
        finally:
            future.cancel()  # does nothing if it has ended


class _PooledClient(Client):
    """A synchronous client that runs on the pool's event loop, and so needs none of its own."""

    _client: _Borrower

    def __init__(self, loan: AbstractContextManager[_Borrower]) -> None:
        self._loan = ExitStack()
        self._client = self._loan.enter_context(loan)
        self._in_use = Lock()
        self._closed = False

    def _wait(self, work: Coroutine[Any, Any, None]) -> None:
        self._client.wait(work)

    def _release(self) -> None:
        self._loan.close()


def _hash_credentials(profile: Profile) -> bytes:
    """Hash the officers' files. A call that needs an unreadable one reports that."""
    hasher = sha256()
    for officer in profile.officers.values():
        with suppress(LocalError):
            hasher.update(read_file(officer.certificate) + read_file(officer.key))
    return hasher.digest()


def _start_loop(name: str) -> asyncio.AbstractEventLoop:
    """Start an event loop in a new thread, which runs until the process exits."""
    runner = silence_late_grpc_errors(asyncio.Runner(loop_factory=asyncio.SelectorEventLoop))
    loop = runner.get_loop()

    def run() -> None:
        with runner:  # its end cancels the tasks, which close their connections
            loop.run_forever()

    def stop() -> None:
        loop.call_soon_threadsafe(loop.stop)
        thread.join(_STOP_TIMEOUT_S)

    thread = Thread(target=run, name=name, daemon=True)
    thread.start()
    atexit.register(stop)
    return loop


POOL = ConnectionPool("cluster")
"""The pool of a desk's pages and jobs."""

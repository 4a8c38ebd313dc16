"""Reads other desks' changes before a request, so that its page shows them."""

import time
from contextlib import suppress
from pathlib import Path
from threading import Lock

from starlette.concurrency import run_in_threadpool
from starlette.types import ASGIApp, Receive, Scope, Send

from quorate_client import LocalError
from quorate_office import sharing
from quorate_web.desk.manual import manual_files

_STATIC = ("/booth/", "/looks/")


class RefreshMiddleware:
    """Brings a shared store up to date. Requests that wait together share one read."""

    def __init__(self, app: ASGIApp, folder: Path) -> None:
        self._app = app
        self._folder = folder
        self._lock = Lock()
        self._last_read_began_ns = 0

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass the request on, after a read that began later than it arrived."""
        if _is_page(scope) and sharing.is_shared(self._folder):
            await run_in_threadpool(self._refresh, time.monotonic_ns())
        await self._app(scope, receive, send)

    def _refresh(self, arrived_ns: int) -> None:
        with self._lock, suppress(LocalError):  # the page reports a store that cannot be used
            # A read that began after this request arrived has already seen all that it must.
            if self._last_read_began_ns <= arrived_ns:
                self._last_read_began_ns = time.monotonic_ns()
                sharing.refresh(self._folder)


def _is_page(scope: Scope) -> bool:
    """Return whether a request may show the store's data. Static files and the manual do not."""
    if scope["type"] != "http":
        return False
    return not scope["path"].startswith(_STATIC) and scope["path"] not in manual_files()

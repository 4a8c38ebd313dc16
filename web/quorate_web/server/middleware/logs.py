"""The access log, and the log of unhandled exceptions.

The access log has page, status and duration, and never addresses, names or queries. After an
exception the voter gets a plain message, and the log gets the traceback.

An exception's text may contain user input, so only its type and its source lines are logged.
"""

import logging
import time
import traceback

from starlette.responses import PlainTextResponse
from starlette.types import ASGIApp, Message, Receive, Scope, Send

log = logging.getLogger(__name__)

_METHODS = {"GET", "HEAD", "POST"}  # any other method is arbitrary client input
_HEALTH_CHECKS = {"alive", "ready"}


class AccessLogMiddleware:
    """Logs one line for each response, except for health checks that pass."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Handle the request, and log it."""
        if scope["type"] != "http":
            await self._app(scope, receive, send)
            return
        began = time.monotonic()
        status = 0

        async def tracking_send(message: Message) -> None:
            nonlocal status
            status = message.get("status", status)
            await send(message)

        try:
            await self._app(scope, receive, tracking_send)
        finally:
            page = getattr(scope.get("endpoint"), "__name__", "file")
            took_ms = 1000 * (time.monotonic() - began)
            level = logging.WARNING if status >= 500 else logging.INFO  # noqa: PLR2004 - HTTP
            method = scope["method"] if scope["method"] in _METHODS else "other"
            if page not in _HEALTH_CHECKS or level > logging.INFO:
                log.log(level, "%s %s: %d in %.0f ms", method, page, status, took_ms)


class ErrorMiddleware:
    """Responds with status 500 when a view raises an unexpected exception."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Handle the request, and catch what it raises."""
        started = False

        async def tracking_send(message: Message) -> None:
            nonlocal started
            started = True
            await send(message)

        try:
            await self._app(scope, receive, tracking_send)
        except Exception as error:  # noqa: BLE001 - whatever it is
            where = "".join(traceback.format_tb(error.__traceback__))
            log.error("%s\n%s", type(error).__name__, where)  # noqa: TRY400 - see above
            if started:  # a partial response must not look complete
                raise ConnectionAbortedError from None
            response = PlainTextResponse(
                "Something went wrong here. Nothing that you typed is lost: go back.\n", 500
            )
            await response(scope, receive, send)

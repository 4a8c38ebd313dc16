"""The access log, and the log of unhandled exceptions.

The access log has page, status and duration, and never addresses, names or queries. After an
exception the voter gets a plain message, and the log gets the traceback.

An exception's text may contain user input, so only its type and its source lines are logged.
"""

import logging
import time
import traceback
from http import HTTPStatus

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
            _log_request(scope, status, took_ms=1000 * (time.monotonic() - began))


def _log_request(scope: Scope, status: int, took_ms: float) -> None:
    # The view's name stands for the path, which is the client's input.
    page = getattr(scope.get("endpoint"), "__name__", "file")
    has_failed = status >= HTTPStatus.INTERNAL_SERVER_ERROR
    if page in _HEALTH_CHECKS and not has_failed:
        return
    level = logging.WARNING if has_failed else logging.INFO
    method = scope["method"] if scope["method"] in _METHODS else "other"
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
        except Exception as error:  # noqa: BLE001 - the last resort for every view
            frames = "".join(traceback.format_tb(error.__traceback__))
            # `log.exception` would also write the exception's text.
            log.error("%s\n%s", type(error).__name__, frames)  # noqa: TRY400
            if started:  # a partial response must not look complete
                raise ConnectionAbortedError from None
            response = PlainTextResponse(
                "Something went wrong here. Nothing that you typed is lost: go back.\n", 500
            )
            await response(scope, receive, send)

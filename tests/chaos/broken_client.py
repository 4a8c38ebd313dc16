"""A client that breaks one promise on purpose, as `broken_node` does for nodes."""

from collections.abc import Callable
from unittest import mock

from quorate_client.api import status
from quorate_client.transport.fan_out import Replies


def first_view() -> None:
    """Take the view of the first node that answers for the cluster's, even if it is cut off."""

    async def ask_nobody(*_: object, **__: object) -> Replies[object]:
        return Replies()

    mock.patch.object(status, "ask_each", ask_nobody).start()


BROKEN_CLIENTS: dict[str, Callable[[], None]] = {"first-view": first_view}


def break_client(broken: str) -> None:
    """Break this process's clients, if `broken` is a promise of theirs."""
    if broken in BROKEN_CLIENTS:
        BROKEN_CLIENTS[broken]()

"""Read tokens: secrets that let a client read the elections and meetings for members only."""

from collections.abc import Generator
from contextlib import contextmanager
from contextvars import ContextVar

_READ_TOKEN = ContextVar[bytes | None]("read_token", default=None)


@contextmanager
def reading_with(read_token: bytes) -> Generator[None]:
    """Send this read token, and no other, with the queries that are made in this block.

    It belongs to the current task or thread, so a web server's visitors can share a client.
    With an empty token, the queries see only public elections and meetings.
    """
    reset_token = _READ_TOKEN.set(read_token)
    try:
        yield
    finally:
        _READ_TOKEN.reset(reset_token)


def given_read_token() -> bytes | None:
    """Return the token that `reading_with` has set, or None outside such a block."""
    return _READ_TOKEN.get()

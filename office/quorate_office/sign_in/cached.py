"""Caches a provider's document, such as its keys. Only one thread at a time fetches it."""

import time
from collections.abc import Callable
from threading import Lock
from typing import Generic, TypeVar

from quorate_office.sign_in.errors import SignInError

T = TypeVar("T")


class Cached(Generic[T]):
    """The last result of `fetch`. Threads that have waited for a fetch share its outcome."""

    def __init__(self, fetch: Callable[[], T]) -> None:
        self._fetch = fetch
        self._lock = Lock()
        # Each is paired with its time, so that a reader without the lock sees both or neither.
        self._value: tuple[float, T] | None = None
        self._failure: tuple[float, SignInError] | None = None

    def get(self, max_age_s: float) -> T:
        """Return a result that is at most this old. Raises SignInError."""
        asked_at = time.monotonic()
        if self._value is not None:
            fetched_at, value = self._value
            if fetched_at >= asked_at - max_age_s:
                return value
        with self._lock:
            return self._fetch_unless_done(asked_at, max_age_s)

    def _fetch_unless_done(self, asked_at: float, max_age_s: float) -> T:
        """Fetch the document, unless another thread has done so while this one waited."""
        if self._value is not None:
            fetched_at, value = self._value
            if fetched_at >= asked_at - max_age_s:
                return value
        if self._failure is not None:
            failed_at, failure = self._failure
            if failed_at >= asked_at:
                raise failure
        try:
            value = self._fetch()
        except SignInError as error:
            self._failure = (time.monotonic(), error)
            raise
        self._value = (time.monotonic(), value)
        return value

"""A record of the nodes that calls went to, for a user who wants to see the failover."""

import time
from collections.abc import Generator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field

from quorate_client.errors import QuorateError

ANSWERED = "answered"


@dataclass(slots=True)
class Attempt:
    """One attempt at one endpoint. Times are by the monotonic clock.

    Attributes:
        ended_at: None while it is in flight.
        result: "answered", the reason of its failure, or "abandoned" if it was cancelled.
    """

    endpoint: str
    started_at: float
    ended_at: float | None = None
    result: str = "abandoned"


@dataclass(slots=True)
class Trace:
    """The fate of the attempts of some calls, by endpoint.

    Attributes:
        first: the endpoints that each call tries first, even before the leader.
        answered: the endpoints that answered the latest call.
        failed: the reason why each endpoint was abandoned, unless it has answered since.
        attempts: every attempt of every call and stream, in the order of their start.
    """

    first: tuple[str, ...] = ()
    answered: list[str] = field(default_factory=list[str])
    failed: dict[str, str] = field(default_factory=dict[str, str])
    attempts: list[Attempt] = field(default_factory=list[Attempt])

    def add_answer(self, endpoint: str) -> None:
        """Record that the endpoint has answered."""
        self.failed.pop(endpoint, None)
        if endpoint not in self.answered:
            self.answered.append(endpoint)


_TRACE = ContextVar[Trace | None]("trace", default=None)


@contextmanager
def tracing(trace: Trace) -> Generator[None]:
    """Record the calls that are made in this block, one after another."""
    token = _TRACE.set(trace)
    try:
        yield
    finally:
        _TRACE.reset(token)


@contextmanager
def traced_attempt(endpoint: str) -> Generator[Attempt]:
    """Record an attempt that lasts for this block. The caller sets its `result`."""
    attempt = Attempt(endpoint, time.monotonic())
    trace = _TRACE.get()
    if trace is not None:
        trace.attempts.append(attempt)
    try:
        yield attempt
    except QuorateError:  # a rejection is an answer too
        attempt.result = ANSWERED
        raise
    finally:
        attempt.ended_at = time.monotonic()


def begin_trace() -> Trace:
    """Return the trace for a new call. Outside `tracing`, nobody reads it."""
    trace = _TRACE.get() or Trace()
    trace.answered.clear()
    return trace

"""A record of the nodes that calls went to, for a user who wants to see the failover."""

from collections.abc import Generator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field


@dataclass(slots=True)
class Trace:
    """The fate of the attempts of some calls, by endpoint.

    Attributes:
        first: the endpoints that each call tries first, even before the leader.
        answered: the endpoints that answered the latest call.
        failed: the reason why each endpoint was abandoned, unless it has answered since.
    """

    first: tuple[str, ...] = ()
    answered: list[str] = field(default_factory=list[str])
    failed: dict[str, str] = field(default_factory=dict[str, str])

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


def begin_trace() -> Trace:
    """Return the trace for a new call. Outside `tracing`, nobody reads it."""
    trace = _TRACE.get() or Trace()
    trace.answered.clear()
    return trace

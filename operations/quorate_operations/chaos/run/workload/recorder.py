"""Recording every call: when it began and ended, and what the cluster answered."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from quorate_client import Node, NotDone, NotFound, QuorateError, Unknown
from quorate_client.transport.trace import Trace, tracing
from quorate_operations.chaos.run.records import NOT_DONE, SLOW_S, UNKNOWN, Attempt, CallKind, Op

RETRY_DELAY_S = 0.2


@dataclass(frozen=True, slots=True, kw_only=True)
class Request:
    """A call that is about to be made. `Op` describes the fields."""

    process: str
    kind: CallKind
    election: str = ""
    voter: str = ""
    request_id: bytes = b""
    choice: str = ""
    node: str = ""
    end_us: int = 0
    by_stream: bool = False


@dataclass(frozen=True, slots=True)
class Answer:
    """The cluster's answer to a call. `Op` describes the fields."""

    outcome: str
    end_us: int | None = None
    counts: Mapping[str, int] = field(default_factory=dict[str, int])


Send = Callable[[], Awaitable[Answer]]
"""Makes a call. It raises the client's errors."""


class Recorder:
    """The history of a run, and its clock. `nodes` returns the cluster's current nodes."""

    def __init__(self, nodes: Callable[[], Sequence[Node]] = tuple) -> None:
        self._nodes = nodes
        self.ops: list[Op] = []
        self.unexpected: list[str] = []
        """One line for each answer that no call should ever get."""
        self.began_s = time.monotonic()
        self.began_us = time.time_ns() // 1000
        """The wall clock at second 0, in microseconds since 1970."""

    def now(self) -> float:
        """Return the seconds since the run began."""
        return time.monotonic() - self.began_s

    async def call(self, request: Request, send: Send) -> str:
        """Make a call, record it, and return its outcome."""
        start_s = self.now()
        answer = Answer(UNKNOWN)  # stays if the call is cancelled: it may have been carried out
        trace = Trace()
        try:
            with tracing(trace):
                answer = await send()
        except NotFound:
            answer = Answer("NOT_FOUND")
        except NotDone:
            answer = Answer(NOT_DONE)
        except Unknown:
            pass
        except QuorateError as error:
            call = f"{request.kind} of {request.process} at {start_s:.2f} s"
            self.unexpected.append(f"{call}: {error}")
            answer = Answer(NOT_DONE)
        finally:
            self._record(request, answer, start_s, trace)
        return answer.outcome

    async def call_until_known(self, request: Request, send: Send) -> str:
        """Repeat a call while its outcome is unknown, and return the last outcome."""
        while True:
            outcome = await self.call(request, send)
            if outcome != UNKNOWN:
                return outcome
            await asyncio.sleep(RETRY_DELAY_S)

    def _record(self, request: Request, answer: Answer, start_s: float, trace: Trace) -> None:
        end_s = self.now()
        is_slow = end_s - start_s > SLOW_S
        op = Op(
            process=request.process,
            kind=request.kind,
            start_s=start_s,
            end_s=end_s,
            outcome=answer.outcome,
            election=request.election,
            voter=request.voter,
            request_id=request.request_id.hex(),
            choice=request.choice,
            node=request.node,
            end_us=request.end_us if answer.end_us is None else answer.end_us,
            counts=answer.counts,
            by_stream=request.by_stream,
            attempts=self._attempts_in(trace) if is_slow else (),
        )
        self.ops.append(op)

    def _attempts_in(self, trace: Trace) -> tuple[Attempt, ...]:
        names: dict[str | None, str] = {}
        for node in self._nodes():
            names[node.client] = node.name
            names[node.officer] = node.name
        return tuple(
            Attempt(
                node=names.get(attempt.endpoint, attempt.endpoint),
                start_s=attempt.started_at - self.began_s,
                end_s=(attempt.ended_at or time.monotonic()) - self.began_s,
                result=attempt.result,
            )
            for attempt in trace.attempts
        )


class ProtoEnum(Protocol):
    """An enum of the generated gRPC code."""

    def items(self) -> Sequence[tuple[str, int]]:
        """Return its names and numbers."""
        ...


def outcome_name(enum: ProtoEnum, number: int) -> str:
    """Return a value's name without the enum's prefix, such as ELECTION_CLOSED."""
    names = {value: name for name, value in enum.items()}
    prefix = names[0].removesuffix("UNSPECIFIED")
    return names.get(number, f"OUTCOME_{number}").removeprefix(prefix)

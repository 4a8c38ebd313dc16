"""One request to every known endpoint at once, for answers that differ from node to node.

Each endpoint is asked once. A node that is down therefore costs no retries.
"""

import asyncio
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from typing import Generic, TypeVar

from grpc import aio

from quorate_client.transport.call import Failure, Method, classify_error, trailing_metadata
from quorate_client.transport.channels import NotConnected
from quorate_client.transport.diagnosis import TIMED_OUT, UNEXPLAINED
from quorate_client.transport.routes import Route

Q = TypeVar("Q")
A = TypeVar("A")


@dataclass(slots=True)
class Replies(Generic[A]):
    """The responses by endpoint, and for each other endpoint the reason why it gave none."""

    answers: dict[str, A] = field(default_factory=dict[str, A])
    failures: dict[str, str] = field(default_factory=dict[str, str])


async def ask_each(  # noqa: PLR0913 - a call, and how long it may take
    route: Route,
    method: Method[Q, A],
    request: Q,
    *,
    timeout_s: float,
    is_enough: Callable[[Collection[A]], bool] = lambda _: False,
    grace_s: float = 0.0,
) -> Replies[A]:
    """Return the replies that arrive in time. Raises a node's rejection.

    Once the answers so far are enough, the other endpoints get only `grace_s` more.
    """
    deadline = time.monotonic() + timeout_s
    pending = {
        asyncio.create_task(_ask(route, endpoint, method, request, deadline)): endpoint
        for endpoint in route.health.endpoints
    }
    replies = Replies[A]()
    try:
        while pending and (left_s := deadline - time.monotonic()) > 0:
            done, _ = await asyncio.wait(
                pending, timeout=left_s, return_when=asyncio.FIRST_COMPLETED
            )
            for task in done:
                endpoint = pending.pop(task)
                if task.cancelled():  # this client was closed
                    replies.failures[endpoint] = "the connection was closed"
                    continue
                reply = task.result()
                if isinstance(reply, Failure):
                    replies.failures[endpoint] = reply.reason
                else:
                    replies.answers[endpoint] = reply
            if is_enough(replies.answers.values()):
                deadline = min(deadline, time.monotonic() + grace_s)
    finally:
        for task, endpoint in pending.items():
            task.cancel()
            replies.failures[endpoint] = "no answer in time"
        await asyncio.gather(*pending, return_exceptions=True)
    return replies


async def _ask(
    route: Route, endpoint: str, method: Method[Q, A], request: Q, deadline: float
) -> A | Failure:
    """Ask one endpoint. Try a second time only if the first attempt could not connect in time."""

    async def attempt() -> A | Failure:
        try:
            async with route.channels.ready(endpoint) as lease:
                return await method(lease.channel)(request, timeout=deadline - time.monotonic())
        except NotConnected as error:
            return Failure.of(error)
        except aio.AioRpcError as error:
            return classify_error(error, trailing_metadata(error))

    reply = await attempt()
    if isinstance(reply, Failure) and reply.reason in (TIMED_OUT.reason, UNEXPLAINED.reason):
        # The link may be slow, or the name may have a new address. Neither is a dead node.
        return await attempt()
    return reply

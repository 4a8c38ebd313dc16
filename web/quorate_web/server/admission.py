"""Admission control: a busy web server works on a few requests at a time, and queues the others.

Without it, every request of a burst advances a little, and all of them time out together. With it,
the event loop's turns and the calls to the nodes stay short, however long the queue is.

Rule 1. Ballots, other requests and TLS handshakes have separate concurrency slots. While ballots
        wait, the others keep only a few, so that they slow down and never stop.
Rule 2. A request waits once its body is complete, so a slow client holds no slot. It returns the
        slot when its response starts, or after LEASE_S, since the nodes may not answer at all.
Rule 3. A waiting request is dropped when its client goes. One that has begun is never interrupted.
Rule 4. The oldest request goes first. Once that has waited for LATE_S, the newest does (adaptive
        LIFO): otherwise each would get its turn just as its client gives up.
Rule 5. A server that answers a crowd's ballots is *busy*. A meeting's phones are told so, and wait
        for their turn: a second try would only lengthen the queue, which may be in a proxy.
"""

import asyncio
import time
from collections import OrderedDict, deque
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass, field
from enum import Enum, auto
from http import HTTPStatus
from typing import TYPE_CHECKING

from starlette.requests import ClientDisconnect
from starlette.types import ASGIApp, Message, Receive, Scope, Send

if TYPE_CHECKING:  # it needs Linux, and the desk imports this module on every system
    from quorate_web.server.connections import HttpConnection


class Work(Enum):
    """The kinds of work. Each has its own slots and its own queue."""

    BALLOT = auto()
    PAGE = auto()
    HANDSHAKE = auto()


SLOTS = {Work.BALLOT: 100, Work.PAGE: 48, Work.HANDSHAKE: 8}
"""A node takes 100 calls on one connection. A handshake keeps its slot for one turn of the loop."""
SLOTS_BEHIND_BALLOTS = {Work.PAGE: 4, Work.HANDSHAKE: 1}
LEASE_S = 2.0
LATE_S = 5.0
"""Pages may try another server after 8 seconds."""
BUSY_BALLOTS = 100
BUSY_WITHIN_S = 3.0

Turn = asyncio.Future[bool]
"""Becomes True when a request may begin, and False if it is dropped."""


@dataclass(slots=True)
class _Lane:
    """The queue and the occupied slots of one kind of work."""

    waiting: OrderedDict[Turn, float] = field(default_factory=OrderedDict)
    """Each waiting request with its time of arrival, oldest first."""
    running: dict[Turn, asyncio.TimerHandle] = field(default_factory=dict)
    """Each admitted request with the timer that takes its slot back after LEASE_S."""


class AdmissionQueue:
    """The slots and the waiting requests of one server process."""

    def __init__(self) -> None:
        self._lanes = {work: _Lane() for work in Work}
        self._ballots_answered_at = deque[float](maxlen=BUSY_BALLOTS)

    @property
    def is_busy(self) -> bool:
        """Whether it has answered BUSY_BALLOTS ballots in the last BUSY_WITHIN_S (rule 5)."""
        times = self._ballots_answered_at
        return len(times) == BUSY_BALLOTS and time.monotonic() - times[0] < BUSY_WITHIN_S

    def note_answered_ballot(self) -> None:
        """Count a ballot for `is_busy`."""
        self._ballots_answered_at.append(time.monotonic())

    def enter(self, work: Work) -> Turn:
        """Queue a request. The caller must `leave`."""
        turn: Turn = asyncio.get_running_loop().create_future()
        self._lanes[work].waiting[turn] = time.monotonic()
        self._dispatch()
        return turn

    def leave(self, turn: Turn) -> None:
        """Give up a slot, or a place in the queue. Does nothing the second time."""
        for lane in self._lanes.values():
            lane.waiting.pop(turn, None)
            lease = lane.running.pop(turn, None)
            if lease is not None:
                lease.cancel()
        if not turn.done():
            turn.set_result(False)
        self._dispatch()

    def _dispatch(self) -> None:
        """Hand out the free slots, to ballots first (rule 1)."""
        ballots = self._lanes[Work.BALLOT]
        self._fill(ballots, SLOTS[Work.BALLOT])
        slots = SLOTS_BEHIND_BALLOTS if ballots.waiting else SLOTS
        for work in (Work.PAGE, Work.HANDSHAKE):
            self._fill(self._lanes[work], slots[work])

    def _fill(self, lane: _Lane, slots: int) -> None:
        """Admit waiting requests until the slots are taken, in the order of rule 4."""
        while lane.waiting and len(lane.running) < slots:
            oldest_arrival = next(iter(lane.waiting.values()))
            is_late = time.monotonic() - oldest_arrival > LATE_S
            turn, _ = lane.waiting.popitem(last=is_late)
            if not turn.done():  # else its task was cancelled
                lane.running[turn] = turn.get_loop().call_later(LEASE_S, self.leave, turn)
                turn.set_result(True)


class AdmissionMiddleware:
    """Queues requests. `ballots` are whole paths, and `exempt` the beginnings of paths."""

    def __init__(
        self, app: ASGIApp, queue: AdmissionQueue, ballots: Collection[str], exempt: tuple[str, ...]
    ) -> None:
        self._app = app
        self._queue = queue
        self._ballots = ballots
        self._exempt = exempt

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Handle the request when it is its turn, unless its client has gone by then."""
        if scope["type"] != "http" or scope["path"].startswith(self._exempt):
            await self._app(scope, receive, send)
            return
        work = Work.BALLOT if scope["path"] in self._ballots else Work.PAGE
        request = _Request(self._queue, scope, receive, send, work)
        try:
            with suppress(ClientDisconnect):
                if scope["method"] != "POST":  # A POST waits in `receive`, after its body (rule 2).
                    await request.wait()
                await self._app(scope, request.receive, request.send)
        finally:
            request.leave()


@dataclass(slots=True)
class _Request:
    """One request's way through the queue."""

    queue: AdmissionQueue
    scope: Scope
    raw_receive: Receive
    raw_send: Send
    work: Work
    turn: Turn | None = None

    async def wait(self) -> None:
        """Wait for a slot. Raises ClientDisconnect."""
        self.turn = self.queue.enter(self.work)
        connection = connection_of(self.scope)
        if connection is None:
            await self.turn
            return
        connection.lost.add_done_callback(self.leave)
        await self.turn
        connection.lost.remove_done_callback(self.leave)
        if connection.lost.done():
            raise ClientDisconnect

    def leave(self, _: object = None) -> None:
        """Free the slot, or leave the queue. It is also the callback of a lost connection."""
        if self.turn is not None:
            self.queue.leave(self.turn)

    async def receive(self) -> Message:
        """Pass the body on, but hold its last part back until a slot is free."""
        message = await self.raw_receive()
        ends_body = message["type"] == "http.request" and not message.get("more_body")
        if self.turn is None and ends_body:
            await self.wait()
        return message

    async def send(self, message: Message) -> None:
        """Pass the response on, and free the slot when it starts."""
        if message["type"] == "http.response.start":
            self.leave()
            if self.work is Work.BALLOT and message["status"] == HTTPStatus.OK:
                self.queue.note_answered_ballot()
        await self.raw_send(message)


def connection_of(scope: Scope) -> "HttpConnection | None":
    """Return a request's connection; None if another server runs the application."""
    connection: HttpConnection | None = scope.get("state", {}).get("connection")
    return connection

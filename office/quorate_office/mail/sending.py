"""The send loop: it works through a batch's pending mails, with pacing and retries.

Rule 1. A mail that fails for now goes to the back, so no address holds up the others.
Rule 2. Each pass without progress is followed by a longer pause. After the last, the run ends.
Rule 3. A mail of unknown outcome is repeated once in a run. A server that keeps every mail and
        then hangs up must not fill a voter's inbox.
"""

import time
from collections import Counter, deque
from collections.abc import Callable, Iterable
from enum import StrEnum
from threading import Event
from typing import Any, NamedTuple, Protocol

from quorate_office.mail.pacing import Pacer
from quorate_office.mail.queue import Delivery, MailQueue, State
from quorate_office.mail.replies import Attempt, Outcome

RETRY_PAUSES_S = (1, 2, 4, 8, 15, 30)
"""Together a minute, which outlasts a provider's limit per minute."""
MAX_DEFERRALS_IN_A_ROW = 50
"""More than that means that the server is throttling, so the pass ends."""
MAX_UNKNOWN_IN_A_RUN = 2
_STATES = {
    Outcome.SENT: State.SENT,
    Outcome.DEFERRED: State.DEFERRED,
    Outcome.UNAVAILABLE: State.DEFERRED,
    Outcome.REFUSED: State.REFUSED,
    Outcome.UNKNOWN: State.UNKNOWN,
    Outcome.BLOCKED: State.WAITING,
}


class Transport(Protocol):
    """Where mail goes: `SmtpTransport` or `Outbox`."""

    def send(self, recipient: str, content: bytes, before_body: Callable[[], None]) -> Attempt:
        """Try once to send a mail, and call `before_body` just before it leaves this machine."""

    def close(self) -> None:
        """Close the connection. The next `send` opens another."""


class Ending(StrEnum):
    """Why a run ended. After every one but DONE, running it again continues."""

    DONE = "done"
    STOPPED = "stopped"
    DAILY_LIMIT = "daily_limit"
    DEFERRED = "deferred"
    """The server has not taken some mails, despite retries."""
    BLOCKED = "blocked"
    """The server refuses the sender, or cannot be reached or trusted. An officer has to act."""


class Progress(NamedTuple):
    """A run's state so far.

    Attributes:
        sent: the mails handed over in this run.
        refused: the addresses refused in this run.
        left: the mails still to be sent.
        reason: the last reply that was not a success, or another problem.
        resume_at: the Unix time at which the daily limit or a pause ends; 0 while sending.
    """

    sent: int = 0
    refused: int = 0
    left: int = 0
    reason: str = ""
    resume_at: float = 0.0


class SendLoop:
    """One run over a batch. It may be given fresh deliveries several times.

    Args:
        transport: where the mail goes.
        stop: set it to end the run after the current mail.
        report: called whenever the progress changes.
    """

    def __init__(
        self, transport: Transport, stop: Event, report: Callable[[Progress], None]
    ) -> None:
        self.progress = Progress()
        self._transport, self._stop, self._report = transport, stop, report
        self._unknown = Counter[str]()
        self._fruitless_passes = 0

    def run(  # noqa: C901 - the rules above, in one place
        self,
        queue: MailQueue,
        deliveries: Iterable[Delivery],
        *,
        write: Callable[[Delivery], tuple[str, bytes]],
        pacer: Pacer,
        until: float,
    ) -> Ending | None:
        """Send `deliveries`. Returns None at the time `until`, for the caller to check the roll.

        `write` returns a delivery's recipient and content.
        """
        ordered = sorted(deliveries, key=lambda delivery: delivery.attempts)
        self._update(left=len(ordered), resume_at=0.0)
        pending = deque(each for each in ordered if self._may_repeat(each))
        while pending:
            settled, deferrals = False, 0
            for _ in range(len(pending)):
                if (allowed := pacer.limit_allows_at()) > time.time():
                    self._update(resume_at=allowed)
                    return Ending.DAILY_LIMIT
                if self._stop.wait(max(pacer.rate_allows_at() - time.time(), 0)):
                    return Ending.STOPPED
                if time.time() >= until:
                    return None
                delivery = pending.popleft()
                outcome = self._attempt(queue, delivery, *write(delivery), pacer)
                if outcome == Outcome.BLOCKED:
                    return Ending.BLOCKED
                if outcome in {Outcome.SENT, Outcome.REFUSED}:
                    settled, deferrals = True, 0
                    continue
                if self._may_repeat(delivery):
                    pending.append(delivery)
                deferrals += 1
                if outcome != Outcome.DEFERRED or deferrals >= MAX_DEFERRALS_IN_A_ROW:
                    break
            self._fruitless_passes = 0 if settled else self._fruitless_passes + 1
            if pending and not settled and (ending := self._back_off()):
                return ending
        return Ending.DEFERRED if self.progress.left else Ending.DONE

    def pause(self, until: float) -> bool:
        """Wait without a connection. Returns false if the run is stopped meanwhile."""
        self._transport.close()
        self._update(resume_at=until)
        is_stopped = self._stop.wait(max(until - time.time(), 0))
        self._update(resume_at=0.0)
        return not is_stopped

    def _back_off(self) -> Ending | None:
        if self._fruitless_passes > len(RETRY_PAUSES_S):
            self._fruitless_passes = 0
            return Ending.DEFERRED
        pause_s = RETRY_PAUSES_S[self._fruitless_passes - 1]
        return None if self.pause(time.time() + pause_s) else Ending.STOPPED

    def _attempt(
        self, queue: MailQueue, delivery: Delivery, recipient: str, content: bytes, pacer: Pacer
    ) -> Outcome:
        began, has_left = time.time(), False

        def before_body() -> None:
            nonlocal began, has_left
            began, has_left = time.time(), True
            queue.begin_sending(delivery.token, began)

        outcome, reply = self._transport.send(recipient, content, before_body)
        handed_over = outcome in {Outcome.SENT, Outcome.UNKNOWN}
        pacer.record(began, handed_over=handed_over)
        own_reply = "" if outcome == Outcome.BLOCKED else reply  # which is no fault of the voter
        refund = has_left and not handed_over
        queue.finish(delivery.token, _STATES[outcome], own_reply, time.time(), refund=refund)
        self._unknown[delivery.token] += outcome == Outcome.UNKNOWN
        sent, refused, left, *_ = self.progress
        if outcome == Outcome.SENT:
            self._update(sent=sent + 1, left=left - 1)
        elif outcome == Outcome.REFUSED:
            self._update(refused=refused + 1, left=left - 1)
        else:
            self._update(reason=reply)
        return outcome

    def _may_repeat(self, delivery: Delivery) -> bool:
        return self._unknown[delivery.token] < MAX_UNKNOWN_IN_A_RUN

    def _update(self, **changes: Any) -> None:  # noqa: ANN401 - fields' values
        self.progress = self.progress._replace(**changes)
        self._report(self.progress)

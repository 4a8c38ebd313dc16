"""The send loop: it works through a batch's pending mails, with pacing and retries.

Rule 1. A mail that fails for now goes to the back, so no address holds up the others.
Rule 2. Each pass without progress is followed by a longer pause. After the last, the run ends.
Rule 3. A mail of unknown outcome is repeated once in a run. A server that keeps every mail and
        then hangs up must not fill a voter's inbox.
Rule 4. A refusal is held against an address only once other mails show that the sender is not at
        fault. Until then the mail counts as waiting.
Rule 5. Servers defer a mistyped domain for ever. An address that they still cannot find after the
        last pause is refused, if most of the batch was sent.
Rule 6. Without a login, a server still takes mail for its own domain. So denied relaying is held
        against addresses only at the end, and only if they are very few.
"""

import time
from collections import Counter, deque
from collections.abc import Callable, Iterable
from contextlib import suppress
from enum import StrEnum
from threading import Event
from typing import Any, NamedTuple, Protocol

from quorate_client.errors import LocalError
from quorate_office.mail.ledger import CLAIM_S, Ledger, PausedError
from quorate_office.mail.pacing import Pacer
from quorate_office.mail.queue import Delivery, State
from quorate_office.mail.replies import Attempt, Outcome, denies_relaying, finds_no_recipient, names

RETRY_PAUSES_S = (1, 2, 4, 8, 15, 30)
"""Together a minute, which outlasts a provider's limit per minute."""
MAX_DEFERRALS_IN_A_ROW = 50
"""More than that means that the server is throttling, so the pass ends."""
MAX_UNKNOWN_IN_A_RUN = 2
MAX_REFUSALS_IN_A_ROW = 20
"""So many that may be the sender's fault end the run."""
_MAX_WRONG_ADDRESSES = 2
"""If a server refuses more, and takes none, it objects to the sender whatever it says."""
_STATES = {
    Outcome.SENT: State.SENT,
    Outcome.DEFERRED: State.DEFERRED,
    Outcome.UNAVAILABLE: State.DEFERRED,
    Outcome.REFUSED: State.REFUSED,
    Outcome.UNKNOWN: State.UNKNOWN,
    Outcome.BLOCKED: State.WAITING,
    Outcome.REJECTED: State.WAITING,
}


Write = Callable[[Delivery], tuple[str, bytes] | None]
"""Returns a delivery's recipient and content, or None if the voter has changed since the plan."""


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
        self._transport = transport
        self._stop = stop
        self._report = report
        self._unknown = Counter[str]()
        self._fruitless_passes = 0
        self._sent_in_batch = 0
        self._held = dict[Delivery, Attempt]()  # rule 4: refused since the last mail was sent
        self._not_found = dict[Delivery, Attempt]()  # rule 5
        self._unrelayed = dict[Delivery, Attempt]()  # rule 6

    def run(  # noqa: PLR0913 - the parts of a plan
        self,
        ledger: Ledger,
        deliveries: Iterable[Delivery],
        *,
        write: Write,
        pacer: Pacer,
        until: float,
        already_sent: int = 0,
    ) -> Ending | None:
        """Send `deliveries`. Returns None for the caller to plan again.

        That happens at the time `until`, and when `write` finds a change. `already_sent` counts the
        batch's mails that the server has taken before.
        """
        ordered = sorted(deliveries, key=lambda delivery: delivery.attempts)
        self._update(left=len(ordered), resume_at=0.0)
        pending = deque(each for each in ordered if self._may_repeat(each))
        self._sent_in_batch = already_sent
        self._held = {}
        self._not_found = {}
        self._unrelayed.clear()
        try:
            ending = self._send_all(ledger, pending, write, pacer, until)
            if ending in {Ending.DONE, Ending.DEFERRED}:
                ending = self._conclude(ledger)
            ledger.settle()
        except PausedError:
            return Ending.STOPPED
        except BaseException:
            with suppress(LocalError, PausedError):
                ledger.settle(may_wait=False)
            raise
        return ending

    def _conclude(self, ledger: Ledger) -> Ending:
        """Judge the doubtful addresses, once every mail has been tried."""
        if len(self._not_found) <= self._sent_in_batch:
            self._refuse(ledger, self._not_found)
        if len(self._unrelayed) <= min(_MAX_WRONG_ADDRESSES, self._sent_in_batch):
            self._refuse(ledger, self._unrelayed)
        if self._are_addresses_at_fault():
            self._refuse(ledger, self._held)
        if unexplained := self._held or self._unrelayed:
            self._update(reason=next(iter(unexplained.values())).reply)
            return Ending.BLOCKED
        return Ending.DEFERRED if self.progress.left else Ending.DONE

    def _send_all(  # noqa: C901 - rules 1 to 3, in one place
        self,
        ledger: Ledger,
        pending: deque[Delivery],
        write: Write,
        pacer: Pacer,
        until: float,
    ) -> Ending | None:
        outcome = None
        while pending:
            settled = False
            deferrals = 0
            for _ in range(len(pending)):
                if (allowed := pacer.limit_allows_at()) > time.time():
                    self._update(resume_at=allowed)
                    return Ending.DAILY_LIMIT
                if pacer.rate_allows_at() > time.time() + CLAIM_S:
                    ledger.settle()
                if self._stop.wait(max(pacer.rate_allows_at() - time.time(), 0)):
                    return Ending.STOPPED
                is_due = time.time() >= until and not self._held and outcome != Outcome.REJECTED
                if is_due or ledger.is_stale:
                    return None
                ledger.prepare(pending, pacer)
                if (mail := write(delivery := pending.popleft())) is None:
                    return None
                outcome = self._attempt(ledger, delivery, *mail, pacer)
                doubtful = len(self._held) + len(self._unrelayed)
                if outcome == Outcome.BLOCKED or doubtful >= MAX_REFUSALS_IN_A_ROW:
                    return Ending.BLOCKED
                if outcome in {Outcome.SENT, Outcome.REFUSED, Outcome.REJECTED}:
                    settled = True
                    deferrals = 0
                    continue
                if self._may_repeat(delivery):
                    pending.append(delivery)
                deferrals += 1
                if outcome != Outcome.DEFERRED or deferrals >= MAX_DEFERRALS_IN_A_ROW:
                    break
            self._fruitless_passes = 0 if settled else self._fruitless_passes + 1
            if pending and not settled and (ending := self._back_off(ledger)):
                return ending
        return Ending.DONE

    def wait(self, seconds: float) -> bool:
        """Wait for the cluster or another sender. Returns false if the run is stopped meanwhile."""
        self._transport.close()
        return not self._stop.wait(seconds)

    def pause(self, until: float) -> bool:
        """Wait without a connection. Returns false if the run is stopped meanwhile."""
        self._transport.close()
        self._update(resume_at=until)
        is_stopped = self._stop.wait(max(until - time.time(), 0))
        self._update(resume_at=0.0)
        return not is_stopped

    def _back_off(self, ledger: Ledger) -> Ending | None:
        ledger.settle()
        if self._fruitless_passes > len(RETRY_PAUSES_S):
            self._fruitless_passes = 0
            return Ending.DEFERRED
        pause_s = RETRY_PAUSES_S[self._fruitless_passes - 1]
        return None if self.pause(time.time() + pause_s) else Ending.STOPPED

    def _attempt(
        self, ledger: Ledger, delivery: Delivery, recipient: str, content: bytes, pacer: Pacer
    ) -> Outcome:
        began = time.time()
        has_left = False

        def before_body() -> None:
            nonlocal began, has_left
            began = time.time()
            has_left = True
            ledger.begin(delivery, began)

        outcome, reply = attempt = self._transport.send(recipient, content, before_body)
        if outcome == Outcome.REFUSED and not self._sent_in_batch:
            outcome = Outcome.REJECTED
        handed_over = outcome in {Outcome.SENT, Outcome.UNKNOWN}
        pacer.record(began, handed_over=handed_over)
        own_reply = "" if _STATES[outcome] == State.WAITING else reply  # no fault of the voter
        refund = has_left and not handed_over
        ledger.finish(delivery, _STATES[outcome], own_reply, refund=refund)
        self._unknown[delivery.token] += outcome == Outcome.UNKNOWN
        self._not_found.pop(delivery, None)
        if outcome == Outcome.REJECTED:
            is_denied = attempt.outcome == outcome and denies_relaying(reply)
            (self._unrelayed if is_denied else self._held)[delivery] = attempt
        elif outcome == Outcome.DEFERRED and finds_no_recipient(reply):
            self._not_found[delivery] = attempt
        sent, refused, left, *_ = self.progress
        if outcome == Outcome.SENT:
            self._update(sent=sent + 1, left=left - 1)
            self._sent_in_batch += 1
            self._refuse(ledger, self._held)
        elif outcome == Outcome.REFUSED:
            self._update(refused=refused + 1, left=left - 1)
        else:
            self._update(reason=reply)
        return outcome

    def _are_addresses_at_fault(self) -> bool:
        """Judge the refusals at the end of a run, which no later mail can explain."""
        held = self._held
        if self._sent_in_batch:
            return len(held) == 1 or all(names(held[each].reply, each.address) for each in held)
        are_clear = all(each.outcome == Outcome.REFUSED for each in held.values())
        return are_clear and len(held) <= _MAX_WRONG_ADDRESSES

    def _refuse(self, ledger: Ledger, attempts: dict[Delivery, Attempt]) -> None:
        """Mark the addresses as refused, and empty `attempts`."""
        while attempts:
            delivery, attempt = attempts.popitem()
            ledger.refuse(delivery, attempt.reply)
            self._update(refused=self.progress.refused + 1, left=self.progress.left - 1)

    def _may_repeat(self, delivery: Delivery) -> bool:
        return self._unknown[delivery.token] < MAX_UNKNOWN_IN_A_RUN

    def _update(self, **changes: Any) -> None:  # noqa: ANN401 - fields' values
        self.progress = self.progress._replace(**changes)
        self._report(self.progress)

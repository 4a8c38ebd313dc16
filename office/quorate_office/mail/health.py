"""Whether the mail account works, as one process has last seen it."""

import re
import time
from collections.abc import Callable
from typing import NamedTuple

from quorate_office.mail.replies import Attempt, Outcome
from quorate_office.mail.sending import Transport

OF_ACCOUNT = frozenset({Outcome.BLOCKED, Outcome.UNAVAILABLE})
"""The failures that any other mail would meet too."""


class Failure(NamedTuple):
    """Why the account failed, and when by the monotonic clock. A probe only logs in."""

    reason: str
    at: float
    is_of_probe: bool


class MailHealth:
    """Follows the attempts to send. Any thread may use it.

    A reply about one recipient says nothing about the account.
    """

    def __init__(self) -> None:
        self.failure: Failure | None = None

    def note_probe(self, problem: str) -> None:
        """Take a login into account. One that works does not refute a failed mail."""
        if self.failure is None or self.failure.is_of_probe:
            self.failure = Failure(problem, time.monotonic(), is_of_probe=True) if problem else None

    def note(self, attempt: Attempt, recipient: str) -> None:
        """Take a mail's outcome into account. The recipient, who may be a voter, is not kept."""
        if attempt.outcome in OF_ACCOUNT:
            redacted, found = re.subn(f"(?i){re.escape(recipient)}", "...", attempt.reply)
            reason = redacted if found else attempt.reply  # which may have a code
            self.failure = Failure(reason, time.monotonic(), is_of_probe=False)
        elif attempt.outcome != Outcome.UNKNOWN:
            self.failure = None


class WatchedTransport(NamedTuple):
    """A transport whose outcomes are noted."""

    transport: Transport
    health: MailHealth

    def send(self, recipient: str, content: bytes, before_body: Callable[[], None]) -> Attempt:
        """See `Transport`."""
        attempt = self.transport.send(recipient, content, before_body)
        self.health.note(attempt, recipient)
        return attempt

    def close(self) -> None:
        """See `Transport`."""
        self.transport.close()

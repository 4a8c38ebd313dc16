"""Checks between two mails whether a mailing must pause or stop.

Single mails go before a mailing. A mailing that asks for votes stops when voting is over.
"""

import time
from collections.abc import Callable
from math import inf
from pathlib import Path

from quorate_client import Client, NotDone, NotFound
from quorate_office.letters.mailing import LetterElection
from quorate_office.mail.audience import is_voting_over
from quorate_office.mail.queue import MailQueue
from quorate_office.mail.singles import due_singles
from quorate_office.votes.lookup import look_up

LOOK_EVERY_S = 1.0
GIVE_WAY_S = 5.0
"""If no single mail leaves for this long, nobody is sending them. It outlasts a desk's poll."""
_GIVE_WAY_POLL_S = 0.25
_LOOK_AGAIN_S = 60
"""The pause after no node has answered."""


class Precedence:
    """Lets single mails go before one run of a mailing."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._untaken = set[str]()  # the tokens that this run has waited for in vain
        self._next_look_at = time.monotonic() + LOOK_EVERY_S

    def is_needed(self, queue: MailQueue) -> bool:
        """Return whether a single mail waits for the sender's lock."""
        if time.monotonic() < self._next_look_at:
            return False
        self._next_look_at = time.monotonic() + LOOK_EVERY_S
        return not due_singles(queue) <= self._untaken

    def give_way(self, wait: Callable[[float], bool]) -> bool:
        """Wait while single mails leave. Returns false if `wait` does, since the run is stopped."""
        with MailQueue.open(self._folder, create=False) as queue:
            last_due = set[str]()
            last_change_at = time.monotonic()
            while due := due_singles(queue) - self._untaken:
                if due != last_due:
                    last_due = due
                    last_change_at = time.monotonic()
                if time.monotonic() - last_change_at >= GIVE_WAY_S:
                    self._untaken |= due
                elif not wait(_GIVE_WAY_POLL_S):
                    return False
        return True


class VotingWatch:
    """Notices that voting is over, for one round of a mail that asks for votes."""

    def __init__(self, client: Client, election: LetterElection) -> None:
        self._client = client
        self._name = election.name
        self._ends = election.ends_us / 1e6 or inf
        self._next_look_at = time.monotonic() + LOOK_EVERY_S

    def is_over(self) -> bool:
        """Return whether the end has passed, or the election was closed or annulled before it."""
        is_past_end = time.time() >= self._ends
        if not is_past_end and time.monotonic() < self._next_look_at:
            return False
        try:
            election = look_up(self._client, self._name, meetings=True)
        except NotFound:
            return True
        except NotDone:  # then nobody can close or extend it either
            self._next_look_at = time.monotonic() + _LOOK_AGAIN_S
            return is_past_end
        self._next_look_at = time.monotonic() + LOOK_EVERY_S
        self._ends = election.ends_us / 1e6 or inf
        return is_voting_over(election)

"""The account's rate and daily limit. Times are Unix times, passed in by the caller."""

from collections import deque
from collections.abc import Iterable
from math import inf

from quorate_office.mail.queue import DAY_S
from quorate_office.organisation.mail_account import MailAccount


class Pacer:
    """Says when the next mail may go. The daily limit holds for every span of 24 hours.

    Args:
        account: has the limits.
        handovers: the times of the mails of the last 24 hours, in order.
    """

    def __init__(self, account: MailAccount, handovers: Iterable[float]) -> None:
        self._interval_s = 60 / account.rate if account.rate else 0.0
        self._limit = account.daily_limit
        self._recent = deque(handovers)
        self._last = self._recent[-1] if self._recent else -self._interval_s

    def rate_allows_at(self) -> float:
        """Return the earliest time for the next attempt, by the rate."""
        return self._last + self._interval_s

    def limit_allows_at(self, later: int = 0) -> float:
        """Return the earliest time for the next mail, or a `later` one, by the daily limit."""
        if 0 < self._limit <= later:
            return inf
        is_reached = 0 < self._limit <= len(self._recent) + later
        return self._recent[later - self._limit] + DAY_S if is_reached else 0.0

    def allows_within(self, span_s: float, wanted: int, now: float) -> int:
        """Return how many of `wanted` mails may go in a span that begins with one of them."""
        if self._interval_s:
            wanted = min(wanted, 1 + int(span_s / self._interval_s))
        return next((n for n in range(1, wanted) if self.limit_allows_at(n) > now), wanted)

    def record(self, at: float, *, handed_over: bool) -> None:
        """Count an attempt."""
        self._last = at
        if handed_over:
            self._recent.append(at)


def estimate_s(account: MailAccount, handovers: Iterable[float], mails: int, now: float) -> float:
    """Return how long `mails` mails take from `now`, if the server accepts each at once."""
    if not mails:
        return 0.0
    recent = [*handovers]
    limit = account.daily_limit
    span_s = account.span_s
    last = max(now, Pacer(account, recent[-1:]).rate_allows_at()) + span_s(mails - 1)
    # Each of the first mails waits until the one `limit` places before it is a day old.
    for place in range(max(0, limit - len(recent)), min(limit, mails)):
        last = max(last, recent[place - limit] + DAY_S + span_s(mails - 1 - place))
    return last + account.one_mail_s - now

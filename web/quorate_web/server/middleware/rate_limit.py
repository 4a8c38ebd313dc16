"""Rate limiting: a token bucket for each client address and each voter's name.

Each web server keeps its own buckets, so several servers allow more attempts. That is safe: a code
has 125 random bits, and the limits protect the nodes' capacity, not the codes.
"""

import time
from collections import OrderedDict
from typing import NamedTuple

from quorate_common.logs import once_a_minute

MAX_BUCKETS = 100_000
"""Beyond this, the least recently used bucket is evicted."""


class Rate(NamedTuple):
    """A bucket's size and refill rate. `name` identifies the limit in the log."""

    burst: float
    per_minute: float
    name: str = "a rate limit"


LOGINS_PER_NAME = Rate(10, 6, "the limit on login attempts for one name")


class RateLimiter:
    """The token buckets of all clients."""

    def __init__(self) -> None:
        self._buckets: OrderedDict[tuple[Rate, str], tuple[float, float]] = OrderedDict()
        """Each bucket's tokens, and the time of that count. The least recently used is first."""
        self._log = once_a_minute(__name__)

    def allow(self, rate: Rate, key: str, cost: float = 1) -> bool:
        """Take `cost` tokens from a bucket, and return whether it held at least one.

        A negative cost gives tokens back.
        """
        now = time.monotonic()
        tokens, counted_at = self._buckets.pop((rate, key), (rate.burst, now))
        refill = (now - counted_at) * rate.per_minute / 60
        tokens = min(rate.burst, tokens + refill)
        self._buckets[rate, key] = (max(0.0, tokens - cost), now)
        if len(self._buckets) > MAX_BUCKETS:
            self._buckets.popitem(last=False)
        if tokens < 1:
            self._log.warning(f"{rate.name} ({rate.per_minute:g} a minute) is reached: refusing")
            return False
        return True

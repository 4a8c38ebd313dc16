"""When requests that have gathered leave together: group commit that follows the load.

A round costs much the same for one request as for twenty, so it pays to wait for the others. How
many there are is guessed from the last round: as many as were here at one time since it left.

Rule 1: who is alone never waits, unless there were others a moment ago.
Rule 2: while a round is under way the next waits for it, but at most twice as long as the last:
none that is lost on its way holds up the others.
Rule 3: while none is, it waits for the rest as long as the last took, and `LINGER_S` at most.
"""

import asyncio
from collections.abc import Callable

BEHIND_S = 0.05
LINGER_S = 0.025


class Crowd:
    """Counts who comes and goes, in one event loop.

    Args:
        look_again: called when those who wait have waited long enough.
    """

    def __init__(self, look_again: Callable[[], None]) -> None:
        self._look_again = look_again
        self._present = self._most = 0
        self._timer: asyncio.Handle | None = None
        self._was_behind = self._is_due = False
        self.took_s = 0.0
        """How long the last round took; whoever sees it through says so."""

    def __enter__(self) -> None:
        """One more is here, until she has her answer."""
        self._present += 1
        self._most = max(self._most, self._present)

    def __exit__(self, *_: object) -> None:
        self._present -= 1

    def may_leave(self, waiting: int) -> bool:
        """Tell whether so many, at least one, are a round now; else `look_again` will be called."""
        if self._is_due or waiting >= self._most:
            return True
        is_behind = waiting < self._present
        if self._timer is None or (self._was_behind and not is_behind):
            self._stop_timer()
            wait_s = min(2 * self.took_s, BEHIND_S) if is_behind else min(self.took_s, LINGER_S)
            self._timer = asyncio.get_running_loop().call_later(wait_s, self._waited)
            self._was_behind = is_behind
        return False

    def left(self) -> None:
        """A round has left."""
        self._stop_timer()
        self._most, self._is_due = self._present, False

    def _waited(self) -> None:
        self._is_due = True
        self._look_again()

    def _stop_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

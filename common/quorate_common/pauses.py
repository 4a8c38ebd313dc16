"""Detects pauses of the whole process, such as by `docker pause` or SIGSTOP.

The monotonic clock runs on during a pause. Whatever was being timed then looks slow: a disk, or a
peer. A thread that does nothing but tick tells the two apart, since only a pause stops it too.
"""

import threading
import time
from typing import NamedTuple

TICK_S = 0.1
MIN_PAUSE_S = 2 * TICK_S  # a shorter gap between two ticks is the scheduler's
KEPT_PAUSES = 16


class _Pause(NamedTuple):
    began_at: float
    ended_at: float


class PauseDetector:
    """Knows the latest pauses between `start` and `stop`. Any thread may ask for them."""

    def __init__(self) -> None:
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._tick, name="pause detector", daemon=True)
        # The latest tick and the pauses before it. They are replaced together, so need no lock.
        self._history: tuple[float, tuple[_Pause, ...]] | None = None

    def start(self) -> None:
        """Start the thread."""
        self._history = (time.monotonic(), ())
        self._thread.start()

    def stop(self) -> None:
        """End the thread."""
        self._stopped.set()
        if self._thread.is_alive():
            self._thread.join()
        self._history = None

    def without_pauses(self, duration_s: float) -> float:
        """Return for how much of the last `duration_s` seconds the process was running."""
        if duration_s <= MIN_PAUSE_S:
            return duration_s
        now, pauses = self._look()
        began_at = now - duration_s
        paused_s = 0.0
        for pause in pauses:
            paused_s += max(0.0, pause.ended_at - max(pause.began_at, began_at))
        return max(0.0, duration_s - paused_s)

    def _look(self) -> tuple[float, tuple[_Pause, ...]]:
        """Return the time and the pauses, including one that has ended since the latest tick."""
        history = self._history
        now = time.monotonic()
        if history is None:
            return now, ()
        ticked_at, pauses = history
        if now - ticked_at > MIN_PAUSE_S:
            pauses = (*pauses, _Pause(ticked_at, now))[-KEPT_PAUSES:]
        return now, pauses

    def _tick(self) -> None:
        while not self._stopped.wait(TICK_S):
            self._history = self._look()

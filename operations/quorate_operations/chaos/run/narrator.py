"""Reporting the events of a run as they happen, each with its time."""

from collections.abc import Callable
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Narrator:
    """Prints events.

    Attributes:
        show: prints a line.
        now: returns the seconds since the run began, as on the report's timeline.
        count_ballots: returns the number of ballots that were acknowledged so far.
    """

    show: Callable[[str], None]
    now: Callable[[], float]
    count_ballots: Callable[[], int]

    def report(self, event: str) -> None:
        """Print an event with the present time."""
        self.show(f"{self.now():6.1f} s  {event}")

    def report_detail(self, event: str) -> None:
        """Print an event that belongs to the one before."""
        self.report(f"  {event}")

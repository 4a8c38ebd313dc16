"""Runs the import of a member list in the background, while the desk shows its progress.

The uploaded list is never stored. So after a restart, the officer imports it again to go on.
"""

import logging
from collections.abc import Callable
from dataclasses import dataclass, field
from threading import Event

from quorate_client import NotDone, PutRollBatchOutcome, QuorateError
from quorate_office.jobs.runner import Runner
from quorate_office.roll.importing import Imported

log = logging.getLogger(__name__)


@dataclass(slots=True)
class ImportJob:
    """An import's progress. Once it has `ended`, it has an `outcome`, unless it was interrupted.

    Attributes:
        total: the number of changes, of which `done` are made.
        new: the number of new members.
        recoded: the number of members who get a new code.
        resends: whether their invitations are being sent again.
        error: what interrupted it, if that is known.
    """

    total: int
    new: int
    recoded: int
    done: int = 0
    resends: bool = False
    outcome: Imported | None = None
    error: QuorateError | None = None
    ended: Event = field(default_factory=Event)

    def start(self, runner: Runner, work: Callable[[Callable[[int], None]], Imported]) -> None:
        """Begin `work`, which gets the function to report its progress to."""

        def run(stop: Event) -> None:
            def note_progress(done: int) -> None:
                self.done = done
                if stop.is_set():
                    raise NotDone("the desk is stopping")

            try:
                self.outcome = work(note_progress)
                if self.outcome.changes.outcome == PutRollBatchOutcome.DONE:
                    self.done = self.total  # progress counts only the signed changes
            except QuorateError as error:
                log.warning("the import failed: %s", error)
                self.error = error.with_traceback(None)  # which would keep the list in memory
            finally:
                self.ended.set()

        runner.start(f"import:{id(self)}", run)

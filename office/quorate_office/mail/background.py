"""Sends mail in threads while a long-lived program, such as the desk, does other things.

Rule 1. A run for everybody is noted on disk until it ends or is paused. The next program continues
        the noted runs, so closing it is no pause.
Rule 2. Runs take turns at the queue's lock, and wait while the cluster does not answer.
Rule 3. Scheduled reminders begin, and bounces are read, only while `running`.
"""

import json
import logging
import time
from collections.abc import Callable, Generator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from threading import Event, RLock, Thread

from quorate_client import Client, LocalError, NotDone, QuorateError
from quorate_client.files.io import read_file, write_file, writing
from quorate_common.messages import message_of
from quorate_office.letters.mailing import election_or_meeting
from quorate_office.mail.mailer import QUEUE_FOLDER, Mailer, Request, describe_reason
from quorate_office.mail.queue import Kind
from quorate_office.mail.sending import Ending, Progress

log = logging.getLogger(__name__)

POLL_S = 30
BOUNCE_POLL_S = 600
BOUNCE_WINDOW_S = 7 * 86_400
"""Bounces are looked for this long after a batch began."""
RETRY_S = 2
_CLOSE_TIMEOUT_S = 5


@dataclass(slots=True)
class Run:
    """One request that is being sent, or has ended. `problem` says why it ended early."""

    request: Request
    progress: Progress | None = None
    problem: str = ""
    stop: Event = field(default_factory=Event)
    ended: Event = field(default_factory=Event)


class BackgroundSender:
    """The runs of one officer's folder. Any thread may use it.

    Args:
        folder: the officer's folder.
        connect: makes a client with the registrar's profile.
        mailer: makes the mailer for an election's groups, with the settings of that moment.
    """

    def __init__(
        self, folder: Path, connect: Callable[[], Client], mailer: Callable[[list[str]], Mailer]
    ) -> None:
        self._file = folder / QUEUE_FOLDER / "running.json"
        self._connect, self._mailer = connect, mailer
        self._runs = list[Run]()
        self._lock, self._closing = RLock(), Event()

    def start(self, request: Request) -> Run:
        """Begin a run, or return the one that does the same. Raises LocalError."""
        with self._lock:
            runs = self.runs(request.election, request.kind)
            for run in runs:
                if not run.ended.is_set() and run.request.resend == request.resend:
                    return run
            if not request.resend:
                self._note(request, is_running=True)
            run = Run(request)
            ended = [id(each) for each in runs if each.ended.is_set()]
            self._runs = [*(each for each in self._runs if id(each) not in ended), run]
        Thread(target=self._work, args=(run,), name="mail", daemon=True).start()
        return run

    def runs(self, election: str, kind: Kind | None = None) -> list[Run]:
        """Return an election's runs that are active, or have ended since the last one began."""
        found = [run for run in self._runs if run.request.election == election]
        return [run for run in found if kind in {None, run.request.kind}]

    def pause(self, election: str, kind: Kind) -> None:
        """Stop after the current mail, and stay stopped. `start` continues. Raises LocalError."""
        for run in self.runs(election, kind):
            run.stop.set()
        self._note(Request(election, kind), is_running=False)

    @contextmanager
    def running(self) -> Generator[None]:
        """Continue the noted runs and keep to the schedule. On leaving, stop between two mails."""
        Thread(target=self._poll, name="mail schedule", daemon=True).start()
        try:
            yield
        finally:
            self._closing.set()
            for run in self._runs:
                run.stop.set()
            for run in self._runs:
                run.ended.wait(_CLOSE_TIMEOUT_S)

    def _poll(self) -> None:
        with _logged("interrupted mail was not continued"):
            for election, kind in self._noted():
                self.start(Request(election, kind))
        bounces_at = 0.0
        while not self._closing.is_set():
            with _logged("the reminders' schedule was not read"), self._connect() as client:
                for request in self._mailer([]).due_reminders(client):
                    self.start(request)
            if time.time() >= bounces_at:
                bounces_at = time.time() + BOUNCE_POLL_S
                with _logged("bounces were not read"):
                    mailer = self._mailer([])
                    if any(
                        each.created > time.time() - BOUNCE_WINDOW_S for each in mailer.batches()
                    ):
                        mailer.read_bounces()
            self._closing.wait(POLL_S)

    def _work(self, run: Run) -> None:
        try:
            while not self._attempt(run) and not run.stop.wait(RETRY_S):
                pass
        except QuorateError as error:
            run.problem = message_of(error)
        finally:
            with self._lock:
                if not run.request.resend and not run.stop.is_set():
                    with _logged("the end of a run was not noted"):
                        self._note(run.request, is_running=False)
                run.ended.set()

    def _attempt(self, run: Run) -> bool:
        """Send until the run ends. Returns false if it must be tried again (rule 2)."""
        has_begun = run.progress is not None
        request = replace(run.request, again=False) if has_begun else run.request

        def report(progress: Progress) -> None:
            run.progress = progress

        try:
            with self._connect() as client:
                mailer = self._mailer(list(election_or_meeting(client, request.election).groups))
                ending = mailer.send(client, request, stop=run.stop, wait=True, progress=report)
        except NotDone:
            return False
        except LocalError as error:
            if getattr(message_of(error), "code", "") == "mail-busy":
                return False
            raise
        if ending.ending in {Ending.BLOCKED, Ending.DEFERRED}:
            run.problem = describe_reason(ending.progress.reason)
        return True

    def _noted(self) -> list[tuple[str, Kind]]:
        if not self._file.exists():
            return []
        try:
            return [(str(name), Kind(kind)) for name, kind in json.loads(read_file(self._file))]
        except (TypeError, ValueError):
            raise LocalError(f"{self._file}: is damaged; delete it") from None

    def _note(self, request: Request, *, is_running: bool) -> None:
        key = (request.election, request.kind)
        with self._lock:
            noted = [each for each in self._noted() if each != key] + [key] * is_running
            with writing(self._file):
                self._file.parent.mkdir(0o700, exist_ok=True)
            write_file(self._file, json.dumps(noted).encode())


@contextmanager
def _logged(consequence: str) -> Generator[None]:
    try:
        yield
    except QuorateError as error:
        log.warning("%s: %s", consequence, error)

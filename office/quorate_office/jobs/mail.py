"""Sends mail in jobs while a long-lived program, such as the desk, does other things.

Rule 1. A run for everybody is noted in the store until it ends or is paused. The next program
        continues the noted runs, so closing it is no pause.
Rule 2. Runs take turns at the queue's lock, and wait while the cluster does not answer.
Rule 3. Scheduled reminders begin, and bounces are read, only after `schedule`.
"""

import logging
import time
from collections.abc import Callable, Collection, Generator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import count
from pathlib import Path
from threading import Event, RLock

from quorate_client import Client, ElectionState, LocalError, NotDone, QuorateError
from quorate_common.messages import message_of
from quorate_office.jobs.runner import Runner
from quorate_office.letters.mailing import election_or_meeting
from quorate_office.mail.mailer import Mailer, Request, describe_reason
from quorate_office.mail.queue import Kind, MailQueue
from quorate_office.mail.sending import Ending, Progress
from quorate_office.roll.cards import unended_meetings

POLL_S = 30
BOUNCE_POLL_S = 600
BOUNCE_WINDOW_S = 7 * 86_400
"""Bounces are looked for this long after a batch began."""
RETRY_S = 2
_serials = count()

log = logging.getLogger(__name__)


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
        jobs: runs them. Closing it stops each between two mails.
        connect: makes a client with the registrar's profile.
        mailer: makes the mailer for an election's groups, with the settings of that moment.
    """

    def __init__(
        self,
        folder: Path,
        jobs: Runner,
        connect: Callable[[], Client],
        mailer: Callable[[list[str]], Mailer],
    ) -> None:
        self._folder, self._jobs = folder, jobs
        self._connect, self._mailer = connect, mailer
        self._runs = list[Run]()
        self._lock = RLock()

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
            run.stop = self._jobs.start(f"mail:{next(_serials)}", partial(self._work, run)).stop
            ended = [id(each) for each in runs if each.ended.is_set()]
            self._runs = [*(each for each in self._runs if id(each) not in ended), run]
        return run

    def send_new_codes(self, logins: Collection[str]) -> bool:
        """Start to resend the current invitations that are out. Returns whether there are any.

        A failure is only logged: the codes are in force, and the invitations show as unsent.
        """
        try:
            with self._connect() as client:
                requests = [
                    request
                    for name, groups in _under_way(client)
                    if (request := self._mailer(groups).new_code_request(client, name, logins))
                ]
            for request in requests:
                self.start(request)
        except QuorateError as error:
            log.warning("new codes were not sent: %s", error.code)
            return False
        return bool(requests)

    def runs(self, election: str, kind: Kind | None = None) -> list[Run]:
        """Return an election's runs that are active, or have ended since the last one began."""
        found = [run for run in self._runs if run.request.election == election]
        return [run for run in found if kind in {None, run.request.kind}]

    def pause(self, election: str, kind: Kind) -> None:
        """Stop after the current mail, and stay stopped. `start` continues. Raises LocalError."""
        with self._lock:
            for run in self.runs(election, kind):
                run.stop.set()
            self._note(Request(election, kind), is_running=False)

    def schedule(self) -> None:
        """Start the jobs that continue noted runs, begin reminders and read bounces."""
        self._jobs.start("interrupted mail", lambda _: self._continue())
        self._jobs.every("reminders", POLL_S, self._remind)
        self._jobs.every("bounces", BOUNCE_POLL_S, self._read_bounces)

    @contextmanager
    def running(self) -> Generator[None]:
        """Call `schedule`. The runner stops the jobs."""
        self.schedule()
        yield

    def _continue(self) -> None:
        with self._lock:  # a pause comes wholly before or after
            with MailQueue.open(self._folder, create=False) as queue:
                noted = queue.runs()
            for election, kind in noted:
                self.start(Request(election, kind))

    def _remind(self) -> None:
        with self._connect() as client:
            for request in self._mailer([]).due_reminders(client):
                self.start(request)

    def _read_bounces(self) -> None:
        mailer = self._mailer([])
        if any(each.created > time.time() - BOUNCE_WINDOW_S for each in mailer.batches()):
            mailer.read_bounces()

    def _work(self, run: Run, stop: Event) -> None:
        try:
            while not self._attempt(run, stop) and not stop.wait(RETRY_S):
                pass
        except QuorateError as error:
            run.problem = message_of(error)
        finally:
            with self._lock:
                try:
                    if not run.request.resend and not stop.is_set():
                        self._note(run.request, is_running=False)
                finally:
                    run.ended.set()

    def _attempt(self, run: Run, stop: Event) -> bool:
        """Send until the run ends. Returns false if it must be tried again (rule 2)."""
        has_begun = run.progress is not None
        request = replace(run.request, again=False) if has_begun else run.request

        def report(progress: Progress) -> None:
            run.progress = progress

        try:
            with self._connect() as client:
                mailer = self._mailer(list(election_or_meeting(client, request.election).groups))
                ending = mailer.send(client, request, stop=stop, wait=True, progress=report)
        except NotDone:
            return False
        except LocalError as error:
            if getattr(message_of(error), "code", "") == "mail-busy":
                return False
            raise
        if ending.ending in {Ending.BLOCKED, Ending.DEFERRED}:
            run.problem = describe_reason(ending.progress.reason)
        return True

    def _note(self, request: Request, *, is_running: bool) -> None:
        with MailQueue.open(self._folder) as queue:
            queue.note_run(request.election, request.kind, is_running=is_running)


def _under_way(client: Client) -> list[tuple[str, list[str]]]:
    """Return the name and the groups of each election and meeting that has not ended."""
    listed = client.list_elections(page_size=1000)
    current = {ElectionState.OPEN, ElectionState.ANNOUNCED}
    found = [(e.name, list(e.groups)) for e in listed if e.state in current and not e.meeting]
    return found + [(each.name, list(each.groups)) for each in unended_meetings(client)]

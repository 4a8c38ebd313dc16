"""Sends mail in jobs while a long-lived program, such as the desk, does other things.

A run sends one mail to its voters. Its note in the store lets any desk see it; see `mail.runs`.

Rule 1. A run is noted in the store until it ends or is paused. The next program continues the noted
        runs, so closing it is no pause.
Rule 2. Runs take turns at the queue's lock, and wait while the cluster does not answer.
Rule 3. Scheduled mail begins, and bounces are read, only after `schedule`, and at one desk.
Rule 4. A run stays at the desk where it began. Any other desk that has the account's login takes it
        over once it was left, or once nobody has held the lease "mail" for ABANDONED_S. Only that
        lease decides who sends, so two desks that take one run do no harm.
"""

import logging
import time
from collections import defaultdict
from collections.abc import Callable, Collection, Generator, Iterable, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from threading import Event, RLock
from types import MappingProxyType
from typing import NamedTuple, TypeVar

from quorate_client import Client, LocalError, NotDone, QuorateError
from quorate_common.messages import message_of
from quorate_office import sharing
from quorate_office.jobs.runner import Runner, is_in_service
from quorate_office.mail.automatic import has_waiting_mail, note_due_mail, resume_unreachable
from quorate_office.mail.carrier import describe_reason
from quorate_office.mail.enclosing import invited_with
from quorate_office.mail.ledger import LEASE, TRANSIENT, BusyError
from quorate_office.mail.link_requests import send_requested
from quorate_office.mail.mailer import Mailer
from quorate_office.mail.meeting_mail import find_topic
from quorate_office.mail.microsoft import keep_alive
from quorate_office.mail.packing import BOUNCE_WINDOW_S, keep_room_for_singles, pack_old_mail
from quorate_office.mail.planner import Request
from quorate_office.mail.queue import Kind, MailQueue, new_token
from quorate_office.mail.reminders import note_due_reminder
from quorate_office.mail.runs import Note, Runs
from quorate_office.mail.sending import Ending, Progress
from quorate_office.roll.electorates.announced import Replaced
from quorate_office.roll.electorates.upkeep import Renewal
from quorate_office.votes.lookup import look_up, under_way
from quorate_office.votes.vote import Vote

POLL_S = 30
REQUESTS_POLL_S = 3
AUTOMATIC_POLL_S = 5
BOUNCE_POLL_S = 600
PACK_POLL_S = 600
SIGN_IN_POLL_S = 3600
RETRY_S = 2
WATCH_S = 1
ABANDONED_S = 5
"""Longer than a sender needs to look at the roll again, which it does without the lease."""
_SHARED_STATES = {sharing.State.CURRENT, sharing.State.UNREACHABLE}
"""In these states of the store, other desks may have runs too."""

T = TypeVar("T")
log = logging.getLogger(__name__)


@dataclass(slots=True)
class Run:
    """One request that is being sent, or has ended. `id` is the id of its note."""

    request: Request
    id: str
    progress: Progress | None = None
    stop: Event = field(default_factory=Event)
    ended: Event = field(default_factory=Event)

    def is_for(self, election: str, kind: Kind | None = None) -> bool:
        """Return whether it sends an election's mail, of one kind or of any."""
        return self.request.election == election and kind in {None, self.request.kind}


class _Result(NamedTuple):
    """How a run has ended here. Unless it `is_over`, it is left to the next desk or program."""

    is_over: bool
    problem: str = ""


class BackgroundSender:
    """The runs of one officer's folder. Any thread may use it, but no event loop.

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
        self._folder = folder
        self._jobs = jobs
        self._connect = connect
        self._mailer = mailer
        self._runs: dict[str, Run] = {}  # replaced as a whole, so that readers need no lock
        self._unstored_problems: dict[tuple[str, Kind], str] = {}  # if the store cannot take them
        self._lock = RLock()
        self._may_have_left_runs = True  # only an unshared folder can rule that out
        self._last_busy_at = time.monotonic()  # when the others' runs were last seen alive

    def start(self, request: Request) -> Run:
        """Begin a run, or return the one that does the same. Raises LocalError."""
        name = request.election
        kind = request.kind
        resend = request.resend
        with self._lock:
            for run in self._runs.values():
                if resend and run.request == request and not run.stop.is_set():
                    return run
            run_id = self._change_notes(
                lambda notes: notes.add(name, kind, again=request.again, resend=resend)
            )
            self._unstored_problems.pop((name, kind), None)
            return self._runs.get(run_id) or self._begin(Run(request, run_id))

    def invite(self, election: str, logins: Collection[str]) -> bool:
        """Start to send some voters their invitation, with the code that they have then.

        Returns false if the invitations are not out yet, or none of them has an address. A failure
        is only logged, as in `send_new_codes`.
        """
        return self._invite(lambda client: [look_up(client, election, meetings=True)], logins)

    def send_new_codes(
        self, logins: Collection[str], without: str = "", *, done: Iterable[Renewal] = ()
    ) -> bool:
        """Start to resend the current invitations that are out. Returns whether there are any.

        `without` is an election that the caller invites to. A code that `done` has not replaced,
        for example since it has voted, is not sent again.
        A failure is only logged: the codes are in force, and the invitations show as unsent.
        """
        is_replaced = {
            (renewal.name, renewal.login): renewal.outcome == Replaced.REPLACED for renewal in done
        }

        def find_elections(client: Client) -> list[Vote]:
            return [
                election
                for election in under_way(client)
                if without not in {election.name, *election.part_names}
            ]

        return self._invite(find_elections, logins, is_replaced, without)

    def _invite(
        self,
        find_elections: Callable[[Client], list[Vote]],
        logins: Collection[str],
        is_replaced: Mapping[tuple[str, str], bool] = MappingProxyType({}),
        without: str = "",
    ) -> bool:
        """Start a resend for each election. `is_replaced` is by election and login id.

        A meeting's invitation also has the codes of its elections in advance, and goes out once.
        """
        resends = defaultdict[str, dict[str, None]](dict)
        try:
            with self._connect() as client:
                for election in find_elections(client):
                    names = election.part_names
                    due = [login for login in logins if _has_new_code(login, names, is_replaced)]
                    if not due:
                        continue
                    mailer = self._mailer(list(election.groups))
                    request = mailer.new_code_request(client, election.name, due)
                    if request and request.election != invited_with(self._folder, without):
                        resends[request.election] |= dict.fromkeys(request.resend)
            for name, readers in resends.items():
                self.start(Request(name, resend=tuple(readers)))
        except QuorateError as error:
            log.warning("new codes were not sent: %s", error.code)
            return False
        return bool(resends)

    def runs(self, election: str, kind: Kind | None = None) -> list[Run]:
        """Return an election's active runs, here and at other desks. Raises LocalError."""
        runs = self._runs
        if sharing.status(self._folder).state in _SHARED_STATES:
            with self._notes() as notes:
                noted = {note.id: _run_elsewhere(note) for note in notes.all()}
            runs = noted | runs
        return [run for run in runs.values() if run.is_for(election, kind)]

    def problem(self, election: str, kind: Kind) -> str:
        """Return why a mail's last run has ended early or cannot begin. Raises LocalError."""
        with self._notes() as notes:
            return self._unstored_problems.get((election, kind)) or notes.problem(election, kind)

    def pause(self, election: str, kind: Kind) -> list[Run]:
        """Stop at every desk, and stay stopped. `start` continues. Raises LocalError.

        Returns this desk's runs, which end after the current mail.
        """
        with self._lock:
            local_runs = [run for run in self._runs.values() if run.is_for(election, kind)]
            for run in local_runs:
                run.stop.set()
            self._change_notes(lambda notes: notes.pause(election, kind))
        return local_runs

    def schedule(self) -> None:
        """Start the jobs that continue noted runs, and those that the lease "jobs" guards.

        These begin reminders and the mail of decisions, read bounces, pack old mail, send requested
        links and keep a sign-in to Microsoft alive. They need `Runner.compete`.
        """
        self._jobs.every("noted mail", WATCH_S, self._watch)
        self._jobs.every("reminders", POLL_S, self._remind, exclusive=True)
        self._jobs.every("decisions", AUTOMATIC_POLL_S, self.note_automatic_mail, exclusive=True)
        self._jobs.every("bounces", BOUNCE_POLL_S, self._read_bounces, exclusive=True)
        self._jobs.every("packing", PACK_POLL_S, self._pack, exclusive=True)
        requested = partial(send_requested, self._folder, self._connect, lambda: self._mailer([]))
        self._jobs.every("requested links", REQUESTS_POLL_S, requested, exclusive=True)
        renew = partial(keep_alive, self._folder)
        self._jobs.every("mail sign-in", SIGN_IN_POLL_S, renew, exclusive=True)

    def note_automatic_mail(self) -> None:
        """Note the due mail of decisions, which `_watch` then sends. Raises QuorateError."""
        if not has_waiting_mail(self._folder):
            return
        try:
            with self._connect() as client:
                note_due_mail(client, self._folder)
        finally:  # it may have noted one mail, and failed at the next
            self._may_have_left_runs = True

    def start_automatic_mail(self) -> None:
        """Like `note_automatic_mail`, and begin the runs without waiting for the next `_watch`."""
        self.note_automatic_mail()
        self._watch()

    def _watch(self) -> None:
        """Stop the runs that another desk has paused, and continue those that nobody works on."""
        is_shared = sharing.is_shared(self._folder)
        now = time.monotonic()
        if not is_shared and not self._may_have_left_runs:
            return
        may_take = is_in_service(self._folder) and not sharing.is_leased_elsewhere(
            self._folder, LEASE
        )
        if not may_take:
            self._last_busy_at = now
        with self._lock, self._notes() as notes:  # a pause comes wholly before or after
            self._may_have_left_runs = False
            noted = {note.id: note for note in notes.all()}
            for paused_id in self._runs.keys() - noted:
                self._runs[paused_id].stop.set()
            others = [note for note in noted.values() if note.id not in self._runs]
            # A run that waits for the daily limit holds no lease, and is not abandoned.
            if all(note.resume_at > time.time() for note in others):
                self._last_busy_at = now
            for note in others:
                is_free = note.is_left or now >= self._last_busy_at + ABANDONED_S  # rule 4
                if not is_shared or (may_take and is_free and not self._mailer([]).lacks_login()):
                    self._take_over(notes, note)

    def _take_over(self, notes: Runs, note: Note) -> None:
        voters = notes.voters(note.id)
        if note.is_resend and not voters:  # they were erased
            notes.end(note.id)
        else:
            request = Request(note.election, note.kind, again=note.again, resend=voters)
            self._begin(Run(request, note.id))

    def _remind(self) -> None:
        """Note the due reminders and retries. `_watch` sends them, outside this job's lease."""
        self.note_automatic_mail()  # it drops the reminders that a restore would repeat
        with self._connect() as client:
            if resume_unreachable(client, self._folder):
                self._may_have_left_runs = True
            due = self._mailer([]).due_reminders(client)
        for request in due:
            self._change_notes(partial(self._note_reminder, request.election))
            self._may_have_left_runs = True

    def _note_reminder(self, election: str, notes: Runs) -> None:
        with notes.store.transaction():
            run_id = note_due_reminder(notes, election)
            if run_id and (problem := self._missing_login(self._mailer([]), [])):
                notes.leave(run_id, problem)

    def _read_bounces(self) -> None:
        mailer = self._mailer([])
        with MailQueue.open(self._folder, create=False) as queue:
            last_batch_time = queue.last_batch_time()
        if last_batch_time > time.time() - BOUNCE_WINDOW_S:
            sharing.retrying(mailer.read_bounces)

    def _pack(self) -> None:
        zone = self._mailer([]).organisation.zone
        with self._connect() as client, suppress(BusyError):  # the next turn tries again
            pack_old_mail(client, self._folder, zone)
            keep_room_for_singles(client, self._folder, zone)

    def _begin(self, run: Run) -> Run:
        self._runs = self._runs | {run.id: run}
        job = self._jobs.start(f"mail:{new_token()}", partial(self._work, run))
        run.stop = job.stop
        return run

    def _work(self, run: Run, stop: Event) -> None:
        """Send a run's mail, and close its note. This is the run's job."""
        try:
            result = self._send_with_retries(run, stop)
        except sharing.LeaseLostError:
            log.warning("mail: another desk has taken over")
            self._forget(run)
            return
        except QuorateError as error:
            result = _Result(is_over=True, problem=message_of(error))
        except Exception:
            log.exception("mail failed")
            result = _Result(is_over=True)
        try:
            self._close_note(run, result, stop)
        finally:
            self._forget(run)

    def _send_with_retries(self, run: Run, stop: Event) -> _Result:
        while True:
            result = self._attempt(run, stop)
            if result is not None:
                return result
            if stop.wait(RETRY_S):
                return _Result(is_over=False)

    def _attempt(self, run: Run, stop: Event) -> _Result | None:
        """Send until the run ends. Returns None if it must be tried again (rule 2)."""

        def report(progress: Progress) -> None:
            run.progress = progress

        if sharing.is_leased_elsewhere(self._folder, LEASE):
            return None
        try:
            with self._connect() as client:
                groups = list(find_topic(client, self._folder, run.request.election).groups)
                mailer = self._mailer(groups)
                if problem := self._missing_login(mailer, groups):
                    return _Result(is_over=False, problem=problem)
                ending, progress, _ = mailer.send(
                    client, run.request, stop=stop, wait=True, progress=report, run=run.id
                )
        except (NotDone, BusyError, *TRANSIENT):
            return None
        has_failed = ending in {Ending.BLOCKED, Ending.DEFERRED}
        problem = describe_reason(progress.reason) if has_failed else ""
        return _Result(is_over=ending != Ending.STOPPED, problem=problem)

    def _missing_login(self, mailer: Mailer, groups: list[str]) -> str:
        """Return why this desk leaves mail to the others, or an empty string."""
        return mailer.missing_login(groups) if sharing.is_shared(self._folder) else ""

    def _close_note(self, run: Run, result: _Result, stop: Event) -> None:
        """Delete a run's note, or leave the run to another desk. It waits for the cluster."""
        if not result.is_over and not sharing.is_shared(self._folder):
            return  # the note stays for the next program (rule 1)
        close = Runs.end if result.is_over else Runs.leave
        while True:
            try:
                self._change_notes(lambda notes: close(notes, run.id, result.problem))
            except TRANSIENT:
                if not stop.wait(RETRY_S):
                    continue
            except LocalError as error:
                key = (run.request.election, run.request.kind)
                self._unstored_problems[key] = result.problem or message_of(error)
            return

    def _forget(self, run: Run) -> None:
        with self._lock:
            self._runs = {run_id: other for run_id, other in self._runs.items() if other is not run}
            self._last_busy_at = time.monotonic()
        run.ended.set()

    @contextmanager
    def _notes(self) -> Generator[Runs]:
        with MailQueue.open(self._folder, create=False) as queue:
            yield Runs(queue.store)

    def _change_notes(self, change: Callable[[Runs], T]) -> T:
        with MailQueue.open(self._folder) as queue:
            return sharing.retrying(lambda: change(Runs(queue.store)))


def _run_elsewhere(note: Note) -> Run:
    """Return what is known of another desk's run."""
    resume_at = note.resume_at if note.resume_at > time.time() else 0.0
    return Run(Request(note.election, note.kind), note.id, Progress(resume_at=resume_at))


def _has_new_code(
    login: str, parts: Iterable[str], is_replaced: Mapping[tuple[str, str], bool]
) -> bool:
    """Return false if replacing a member's code was tried, and no part has taken the new one."""
    outcomes = [is_replaced[part, login] for part in parts if (part, login) in is_replaced]
    return any(outcomes) or not outcomes

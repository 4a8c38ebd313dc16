"""Reports where an election's mail stands: what the queue has, and what is being sent.

A batch is one mail to many voters. A run is the job that sends a batch; see `jobs.mail`.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, LocalError
from quorate_office.jobs.mail import BackgroundSender, Run
from quorate_office.mail import (
    Batch,
    Kind,
    Mailer,
    Plan,
    Progress,
    Request,
    State,
    committee_notices,
)
from quorate_office.mail.audience import digest_ballot_changes
from quorate_office.mail.automatic import awaits_invitation
from quorate_office.mail.deliveries import is_sender_suspect
from quorate_office.mail.enclosing import invited_with
from quorate_office.mail.printed import count_due_letters, count_letters
from quorate_office.mail.queue import MailQueue, by_category
from quorate_office.mail.runs import Runs
from quorate_office.mail.singles import SingleMail, read_single_mail
from quorate_office.nominations.records import MAIL_PREFIX
from quorate_office.organisation.settings import Organisation
from quorate_office.votes.vote import Vote

_NO_ELECTION = (MAIL_PREFIX, committee_notices.MAIL_PREFIX)
MAX_SAVED_SHOWN = 10
_RECURRING_KINDS = frozenset(
    {Kind.EXTENSION, Kind.RESTORE, Kind.CORRECTION, Kind.RESULTS, Kind.MINUTES}
)
"""Each new end, restore, correction or result of a meeting gets a new batch of these kinds."""


class MailState(NamedTuple):
    """All mail of one election.

    Attributes:
        election: the election's name.
        batches: its batches, oldest first.
        scheduled: the times of the reminders that have not begun.
        running: whether some desk is sending its mail.
        letters_printed: how many members have a printed letter.
        letters_due: how many members have neither the invitation nor a letter.
        problem: why a batch has stopped with mail left, or an empty string.
        is_invitation_starting: the invitations have no batch yet, but need no officer to send them.
        singles: its single mail, by kind.
        is_resting: the running mail waits for the daily limit, or for the mail server.
        is_enclosed: its codes go out with a meeting's notice, so it needs no invitation of its own.
    """

    election: str
    batches: Sequence[Batch] = ()
    scheduled: Sequence[datetime] = ()
    running: bool = False
    letters_printed: int = 0
    letters_due: int = 0
    problem: str = ""
    is_invitation_starting: bool = False
    singles: Sequence[SingleMail] = ()
    is_resting: bool = False
    is_enclosed: bool = False

    def latest(self, kind: str) -> Batch | None:
        """Return the last batch of a kind."""
        return next((batch for batch in reversed(self.batches) if batch.kind == kind), None)

    def latest_id(self, kind: str) -> int:
        """Return the id of the last batch of a kind, or 0."""
        batch = self.latest(kind)
        return batch.id if batch else 0

    def lacks_correction(self, election: Vote) -> bool:
        """Return whether the latest withdrawal or notice is still to be mailed."""
        batch = self.latest(Kind.CORRECTION)
        if batch and batch.identity.endswith(digest_ballot_changes(election)):
            return bool(batch.pending) and not self.running
        return election.ballot_changes > 0 and not election.meeting

    @property
    def invited(self) -> bool:
        """Whether the invitations are out, or on their way."""
        batch = self.latest(Kind.INVITATION)
        if batch is None:
            return self.is_enclosed
        return self.running or not batch.pending

    @property
    def results_sent(self) -> bool:
        """Whether any mail with the result is out."""
        batch = self.latest(Kind.RESULTS)
        return batch is not None and batch.counts[State.SENT] > 0


def read_mail_state(
    folder: Path, organisation: Organisation, sender: BackgroundSender, election: Vote | str
) -> MailState:
    """Return an election's mail. Letters are not counted if only its name is given.

    An unusable queue counts as empty. `read_mail_status` raises its error.
    """
    name = election if isinstance(election, str) else election.name
    mailer = Mailer(folder, organisation)
    try:
        runs = sender.runs(name)
        is_running = bool(runs)
        is_resting = any(run.progress and run.progress.resume_at for run in runs)
        # This comes before the batches, so that a run which ends meanwhile is not missed.
        will_invite = not isinstance(election, str) and _will_invite(folder, election)
        state = MailState(name, mailer.batches(election), mailer.reminders(name), is_running)
        state = state._replace(singles=read_single_mail(folder, name), is_resting=is_resting)
        state = state._replace(is_enclosed=invited_with(folder, name) != name)
        unfinished = [batch for batch in state.batches if batch.pending]
        if unfinished and not is_running:
            state = state._replace(problem=sender.problem(name, Kind(unfinished[-1].kind)))
        if isinstance(election, str):
            return state
        if not (election.is_running or election.meeting):
            return state._replace(scheduled=())  # they stay stored until due, and are never sent
        invitation = state.latest(Kind.INVITATION)
        if will_invite and invitation is None:
            problem = sender.problem(name, Kind.INVITATION)  # such as that no desk can log in
            state = state._replace(is_invitation_starting=True, problem=problem or state.problem)
        signs_in = bool(organisation.sign_in)
        printed, due = count_letters(folder, election, invitation, signs_in=signs_in)
    except LocalError:
        return MailState(name)
    return state._replace(letters_printed=printed, letters_due=due)


def _will_invite(folder: Path, election: Vote) -> bool:
    """Return whether the invitations have a run, or wait for one."""
    with MailQueue.open(folder, create=False) as queue:
        if awaits_invitation(queue.store, election):
            return True
        return Runs(queue.store).for_everybody(election.name, Kind.INVITATION) is not None


def read_saved_mail(folder: Path, organisation: Organisation) -> list[MailState]:
    """Return the mail of the most recently mailed elections, and of all whose mail waits.

    It works while the cluster has no majority. Letters are not counted, and nothing is `running`.
    """
    mailer = Mailer(folder, organisation)
    with MailQueue.open(folder, create=False) as queue:
        elections = queue.mailed_elections(MAX_SAVED_SHOWN)
    elections = [name for name in elections if not name.startswith(_NO_ELECTION)]
    return [MailState(name, mailer.batches(name), mailer.reminders(name)) for name in elections]


@dataclass(frozen=True, slots=True, kw_only=True)
class MailStatus:
    """One kind of mail about one election.

    Attributes:
        request: the mail.
        state: all mail of the election.
        runs: the active runs of this mail, at any desk.
        problem: why its last run has ended early, or an empty string.
        plan: what sending would do now. None during a run, and if there is an obstacle.
        obstacle: why nothing can be sent, such as that voting is over.
        letters_due: how many members it has missed, who should get a letter instead.
    """

    request: Request
    state: MailState
    runs: Sequence[Run]
    problem: str
    plan: Plan | None
    obstacle: LocalError | None
    letters_due: int = 0

    @property
    def latest_batch_id(self) -> int:
        """The id of the last stored batch of this kind, or 0."""
        return self.state.latest_id(self.request.kind)

    @property
    def is_new(self) -> bool:
        """Whether the officer is about to begin a batch."""
        if self.plan is None or self.plan.batch is not None:
            return False
        is_first = self.state.latest(self.request.kind) is None
        return is_first or self.request.again or self.request.kind in _RECURRING_KINDS

    @property
    def continuation(self) -> Plan | None:
        """The plan, if it continues a stored batch."""
        if self.plan is None or self.plan.batch is None:
            return None
        return self.plan

    @property
    def batch_id(self) -> int:
        """The id of the batch that is continued, or else of the last one, or 0."""
        if self.continuation is None:
            return self.latest_batch_id
        return self.continuation.batch or 0

    @property
    def _states(self) -> Counter[State]:
        if self.continuation is not None:
            return self.continuation.counts
        batch = self.state.latest(self.request.kind)
        return batch.counts if batch else Counter()

    @property
    def counts(self) -> dict[str, int]:
        """The number of that batch's voters in each category of `Search`."""
        return by_category(self._states)

    @property
    def is_sender_suspect(self) -> bool:
        """Whether so many of that batch came back that the sender is the likely cause."""
        return is_sender_suspect(self._states)

    @property
    def is_running(self) -> bool:
        """Whether some desk is sending this mail."""
        return bool(self.runs)

    @property
    def is_stopping(self) -> bool:
        """Whether every run is paused, and only finishes its current mail."""
        return self.is_running and all(run.stop.is_set() for run in self.runs)

    @property
    def progress(self) -> Progress | None:
        """The progress of the first run that has reported any."""
        return next((run.progress for run in self.runs if run.progress), None)

    @property
    def resumes_at(self) -> datetime | None:
        """When a run goes on that waits for the daily limit or the mail server."""
        if self.progress is None or not self.progress.resume_at:
            return None
        return datetime.fromtimestamp(self.progress.resume_at, UTC)


def read_mail_status(
    client: Client, mailer: Mailer, sender: BackgroundSender, election: Vote, request: Request
) -> MailStatus:
    """Return where one kind of mail stands, and what sending would do. Raises LocalError."""
    runs = sender.runs(election.name, request.kind)
    problem = sender.problem(election.name, request.kind)
    state = read_mail_state(mailer.folder, mailer.organisation, sender, election)
    plan = None
    obstacle = None
    if not runs:
        try:
            plan = mailer.summary(client, request)
        except LocalError as error:
            obstacle = error
    return MailStatus(
        request=request,
        state=state,
        runs=runs,
        problem=problem,
        plan=plan,
        obstacle=obstacle,
        letters_due=_count_due_letters(mailer.folder, election, state, request.kind),
    )


def _count_due_letters(folder: Path, election: Vote, state: MailState, kind: Kind) -> int:
    batch = state.latest(kind)
    if kind == Kind.INVITATION:
        return state.letters_due
    if batch is None:
        return 0
    if election.meeting:
        return count_due_letters(folder, election, batch)
    return batch.counts[State.NO_ADDRESS] + batch.failed if kind == Kind.RESTORE else 0

"""`Mailer`: plans, sends and tracks the mail of one officer's folder."""

import time
from collections import Counter
from collections.abc import Callable, Collection, Generator, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import cache, partial
from pathlib import Path
from threading import Event
from typing import NamedTuple

from quorate_client import Client, ElectionState, NotDone
from quorate_client.errors import LocalError, local_error
from quorate_common.address import is_local_url
from quorate_common.messages import Message, message_of
from quorate_common.sample_members import is_practice
from quorate_office import sharing
from quorate_office.letters.mailing import (
    LetterElection,
    election_or_meeting,
    is_set_up_in,
    with_servers,
)
from quorate_office.letters.recipients import AddressBook
from quorate_office.letters.wording import Wording
from quorate_office.mail.audience import (
    Audience,
    find_subject,
    identity_of,
    who_has_voted,
    with_voters,
)
from quorate_office.mail.bounces import check_imap, read_bounces, unreadable
from quorate_office.mail.compose import Composer, Words
from quorate_office.mail.entries import address_book
from quorate_office.mail.health import OF_ACCOUNT, MailHealth, WatchedTransport
from quorate_office.mail.ledger import (
    LEASE,
    TRANSIENT,
    BusyError,
    ClaimingLedger,
    Ledger,
    PausedError,
    only_sender,
)
from quorate_office.mail.ledger import QUEUE_FOLDER as QUEUE_FOLDER  # noqa: PLC0414 - its released path
from quorate_office.mail.login import Login
from quorate_office.mail.message import Mail, Sender, encode, logo_part
from quorate_office.mail.microsoft import login_of, sign_in_of
from quorate_office.mail.outbox import Outbox
from quorate_office.mail.pacing import Pacer, estimate_s
from quorate_office.mail.planner import Planner
from quorate_office.mail.planner import Request as Request  # noqa: PLC0414 - its released path
from quorate_office.mail.planning import failed_addresses, stalled_addresses
from quorate_office.mail.queue import (
    PENDING,
    Batch,
    Delivery,
    Kind,
    Listing,
    MailQueue,
    Search,
    State,
    new_token,
    sender_lock,
)
from quorate_office.mail.replies import Attempt, Outcome
from quorate_office.mail.runs import Runs
from quorate_office.mail.sending import Ending, Progress, SendLoop, Transport
from quorate_office.mail.smtp import SmtpTransport
from quorate_office.organisation.mail_account import MailAccount, SettingError, parse_email
from quorate_office.organisation.microsoft_account import SignIn
from quorate_office.organisation.settings import Organisation, load_password
from quorate_office.publishing import describe_sealed
from quorate_office.roll.credentials import CODES_FILE, CodeList, Letter, open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.renewal import check_renewal, renew_codes
from quorate_office.store.database import STORE_FILE
from quorate_proto.v1.election_pb2 import Election

MAX_REMINDERS = 10
REPLAN_S = 300
"""How often a long run looks again at the election, the roll and who has voted."""
LONG_PAUSES_S = (300, 900, 3600, 4 * 3600)
"""With `wait`: the pauses after the server has deferred mail for a minute."""
_LOCK_POLL_S = 2
_PRACTICE_ACCOUNT = MailAccount(sender="practice@example.invalid")
_SAMPLE_CODE = "X" * 26


@dataclass(frozen=True, slots=True)
class Plan:
    """What sending would do now. Making it changes nothing.

    In a summary, `audience`, `deliveries` and `pending` have only some voters. `counts` and
    `to_send` are for all.

    Attributes:
        audience: the election and its voters.
        batch: the id of the batch that is continued, or None for a new one.
        deliveries: the whole batch, including what was sent before.
        pending: the mails to send.
        estimate_s: how long they take, by the account's rate and daily limit.
        preview: the mail, for a sample voter with a code that does not work.
        composer: writes the mail of each voter who has no language of their own.
        renews_codes: sending begins by replacing the voters' codes.
        lacks_invitation: it is a reminder, and no invitation has been sent.
        unseen: the states of the voters whom a summary has not looked at.
        unseen_to_send: how many of those get a mail.
    """

    audience: Audience
    batch: int | None
    deliveries: Sequence[Delivery] = field(repr=False)
    pending: Sequence[Delivery] = field(repr=False)
    estimate_s: float
    preview: Mail
    composer: Composer = field(repr=False)
    renews_codes: bool
    lacks_invitation: bool = False
    unseen: Counter[State] = field(default_factory=Counter[State])
    unseen_to_send: int = 0

    @property
    def to_send(self) -> int:
        """The number of mails to send."""
        return len(self.pending) + self.unseen_to_send

    @property
    def counts(self) -> Counter[State]:
        """The number of the batch's voters in each state."""
        return self.unseen + Counter(delivery.state for delivery in self.deliveries)

    @property
    def is_practice(self) -> bool:
        """Whether the mail goes to the outbox instead of a server."""
        return is_practice(self.audience.election.groups)

    @property
    def ends_too_late(self) -> bool:
        """Whether the limits would keep some voters' codes until voting is over."""
        ends = self.audience.election.ends_us / 1e6
        is_result = self.audience.publication is not None
        return self.to_send > 0 and not is_result and 0 < ends < time.time() + self.estimate_s


class Report(NamedTuple):
    """How a run ended, what it did, and the id of its batch."""

    ending: Ending
    progress: Progress
    batch: int


class MailboxFailure(NamedTuple):
    """When and why the mailbox for bounces could not be read."""

    at: datetime
    problem: str


class _Voters(NamedTuple):
    """An audience, and the book that it was found in."""

    audience: Audience
    book: AddressBook


class Mailer:
    """The mail of an officer's folder. Any thread may use it. Every method raises LocalError.

    Args:
        folder: has the code list, the organisation's settings and the store with the queue.
        organisation: the settings, if not the stored ones.
        codes: the code list, if not `letters.csv`.
        password: the mail password, if not the stored one.
        run_command: returns the output of the account's token command. This library starts no
            processes itself; pass `quorate_common.commands.command_output`.
        health: learns whether the account works.
    """

    def __init__(  # noqa: PLR0913 - each replaces a default
        self,
        folder: Path,
        organisation: Organisation | None = None,
        *,
        codes: Path | None = None,
        password: str | None = None,
        run_command: Callable[[str], str] | None = None,
        health: MailHealth | None = None,
    ) -> None:
        if organisation is None:
            sharing.refresh(folder)  # another desk may have changed the account
        self.organisation = organisation or Organisation.load(folder)
        self._folder, self._queue_folder = folder, folder / QUEUE_FOLDER
        self.codes = codes or folder / CODES_FILE
        self._password, self._run_command = password, run_command
        self._health = health or MailHealth()

    def plan(self, client: Client, request: Request) -> Plan:
        """Return what `send` would do. Needs the registrar's client; raises NotFound too."""
        audience = self._voters(client, request, is_whole=True).audience
        with MailQueue.open(self._folder, create=False) as queue:
            plan = self._plan(queue, request, audience)
        return _checked(client, plan)

    def summary(self, client: Client, request: Request) -> Plan:
        """Like `plan`, but at a cost that does not grow with the roll; see `Plan`.

        A malformed address counts as one to send to, until its batch has begun.
        """
        if request.resend_failed:
            return self.plan(client, request)
        subject, book = self._subject(client, request)
        with MailQueue.open(self._folder, create=False) as queue:
            audience, unseen = Planner(queue, request, subject).summary(book)
            plan = self._plan(queue, request, audience, unseen=unseen)
        return _checked(client, plan)

    def send(  # noqa: PLR0913 - how to send
        self,
        client: Client,
        request: Request,
        *,
        stop: Event | None = None,
        wait: bool = False,
        progress: Callable[[Progress], None] = lambda _: None,
        run: str = "",
    ) -> Report:
        """Send a mail to all who have not had it. After any interruption, call it again.

        Args:
            client: with the registrar's profile.
            request: the mail.
            stop: set it from another thread to end the run after the current mail.
            wait: also wait for hours, if the daily limit or the server demands it.
            progress: called after every attempt, in this thread.
            run: the id of its note in `Runs`. It goes on where that stands, and stops without it.
        """
        voters = self._voters(client, request)
        transport, pauses = self._transport(voters.audience.election), iter(LONG_PAUSES_S)
        if request.fresh_codes:
            self._renew_codes(client, request)
            voters = self._voters(client, request)
        loop = SendLoop(transport, stop or Event(), progress)
        batch = None
        with closing(transport):
            while True:
                try:
                    ending, batch = self._send_for_a_while(loop, request, voters, batch, run)
                except (BusyError, *TRANSIENT):  # in our pause, or while we looked again
                    if batch is None:
                        raise
                    ending = None if loop.wait(_LOCK_POLL_S) else Ending.STOPPED
                resume_at = 0.0
                if wait and ending == Ending.DAILY_LIMIT:
                    resume_at = loop.progress.resume_at
                elif wait and ending == Ending.DEFERRED and (pause_s := next(pauses, 0)):
                    resume_at = time.time() + pause_s
                elif ending is not None:
                    return Report(ending, loop.progress, batch)
                if run and resume_at:
                    with suppress(*TRANSIENT), MailQueue.open(self._folder) as queue:
                        sharing.retrying(partial(Runs(queue.store).rest, run, resume_at))
                if not loop.pause(resume_at):
                    return Report(Ending.STOPPED, loop.progress, batch)
                voters = self._refreshed(client, request, voters)

    def composer(self, subject: Audience, kind: Kind, words: Words, language: str = "") -> Composer:
        """Return what writes one kind of mail, by default in the organisation's language."""
        language = language or self.organisation.language
        mailing = with_servers(self.organisation.mailing(subject.election))
        logo = self.organisation.logo and logo_part(self._folder / self.organisation.logo)
        if (result := subject.publication) and subject.sealed:
            result = replace(result, about_sealed=(*describe_sealed(subject.sealed, language),))
        return Composer(mailing, kind, words, language, result, logo=logo)

    def check_account(self, plan: Plan) -> None:
        """Raise LocalError if the plan needs a mail account, and none is set up."""
        self._transport(plan.audience.election)

    def has_account(self, groups: Sequence[str]) -> bool:
        """Return whether there is a way to send mail to these groups. A practice needs none."""
        return is_practice(groups) or self.organisation.mail.is_set_up

    def lacks_login(self, groups: Sequence[str] = ()) -> bool:
        """Return whether the account needs a password or a token command that is not here."""
        account = self.organisation.mail
        if is_practice(groups) or not account.user or account.token_command:
            return False
        return not self._mail_password() and self.sign_in() is None

    def sign_in(self) -> SignIn | None:
        """Return the Microsoft sign-in that the account logs in with, if any."""
        return None if self._mail_password() else sign_in_of(self._folder, self.organisation.mail)

    def sign_in_problem(self) -> str:
        """Return why somebody has to sign in to Microsoft 365 again, or an empty string."""
        return sign_in.problem if (sign_in := self.sign_in()) else ""

    def has_local_links(self, groups: Sequence[str]) -> bool:
        """Return whether real members would get links that only this machine can open."""
        site = self.organisation.site
        return bool(site) and is_local_url(site) and not is_practice(groups)

    def send_preview(
        self, client: Client, request: Request, address: str = ""
    ) -> tuple[str, Outbox | None]:
        """Store a request's words, and `send_test` its mail with a sample code.

        Returns the address, and the outbox if that has kept the mail.
        """
        plan = self.summary(client, request)
        name = plan.audience.election.name
        if request.words is not None:
            self.set_words(name, request.kind, request.words)
        return self.send_test(address, plan), self.outbox(name) if plan.is_practice else None

    def new_code_request(
        self, client: Client, name: str, logins: Collection[str]
    ) -> Request | None:
        """Return the resend that brings voters their new codes, if the invitations are out."""
        batches = self.batches(election_or_meeting(client, name))
        if all(each.kind != Kind.INVITATION for each in batches):
            return None
        letters = self._subject(client, Request(name)).book.recipients(logins).letters
        due = tuple(each.name for each in letters if each.email)
        return Request(name, resend=due) if due else None

    def requested_invitations(
        self, client: Client, name: str, logins: Collection[str]
    ) -> Iterator[tuple[str, Mail]]:
        """Yield each voter's invitation for `send_one`, as asked for at the portal."""
        subject, book = self._subject(client, Request(name))
        words = self.words(name, Kind.INVITATION)
        for letter in book.recipients(logins).letters:
            if letter.email and book.is_current(letter):
                to = book.addressee(letter)
                composer = self.composer(subject, Kind.INVITATION, words, book.language(letter))
                yield (
                    letter.name,
                    composer.compose(letter, letter.email, addressee=to, is_requested=True),
                )

    def send_test(self, address: str = "", plan: Plan | None = None) -> str:
        """Send a plan's preview, or else a mail that tests the account. Returns the address.

        Without `address`, it goes to the sender.
        """
        election = plan.audience.election if plan else None
        wording = Wording(self.organisation.for_officers.language)
        text = wording.plain("mail.test.text")
        mail = plan.preview if plan else Mail("", wording.plain("mail.test.title"), text, text)
        subject = wording.plain("mail.test.subject", subject=mail.subject)
        return self.send_one(mail._replace(to=address, subject=subject), election)

    def send_one(self, mail: Mail, election: LetterElection | None = None) -> str:
        """Send one mail at once, to the sender if it has no address. Returns the address.

        It counts towards the account's limits. A practice `election` keeps it in the outbox.
        """
        with closing(self._transport(election)) as transport:
            sender = self._sender(election)
            mail = mail._replace(to=parse_email(mail.to or sender.address))
            content = encode(mail, sender, new_token(), self.organisation.for_officers.language)
            with MailQueue.open(self._folder) as queue:
                outcome, reply = transport.send(
                    mail.to, content, lambda: queue.begin_sending("", time.time())
                )
        if outcome != Outcome.SENT:
            raise LocalError(describe_reason(reply))
        return mail.to

    def send_unrecorded(self, mail: Mail, addresses: Sequence[str]) -> list[Attempt]:
        """Try once to send a mail to each address. It writes nothing, and ignores the limits."""
        attempts = list[Attempt]()
        with closing(self._transport(None)) as transport:
            sender, language = self._sender(None), self.organisation.language
            for address in addresses:
                content = encode(mail._replace(to=address), sender, new_token(), language)
                attempts.append(transport.send(address, content, lambda: None))
                if attempts[-1].outcome in OF_ACCOUNT:
                    break
        return attempts

    def batches(self, election: Election | str | None = None) -> list[Batch]:
        """Return the batches of one election or of all, oldest first.

        Given a whole election, it leaves out those of an earlier one with the same name.
        """
        name = election.name if isinstance(election, Election) else election
        with MailQueue.open(self._folder, create=False) as queue:
            is_abandoned = self._is_abandoned(queue, name)
            found = queue.batches(name)
        for batch in found:
            if is_abandoned and State.SENDING in batch.counts:
                batch.counts[State.UNKNOWN] += batch.counts.pop(State.SENDING)
        if isinstance(election, Election):
            return [batch for batch in found if batch.is_about(identity_of(election))]
        return found

    def deliveries(self, batch: int) -> list[Delivery]:
        """Return the state of each voter's mail in a batch."""
        with MailQueue.open(self._folder, create=False) as queue:
            return self._as_shown(queue, queue.deliveries(batch))

    def listing(self, batch: int, search: Search, summary: Plan | None = None) -> Listing:
        """Return a page of a batch: as it is stored, or as its `summary` would change it."""
        with MailQueue.open(self._folder, create=False) as queue:
            changes = (summary.audience.only or (), summary.deliveries) if summary else ((), ())
            rows, total = queue.listing(batch, search, *changes)
            return Listing(self._as_shown(queue, rows), total)

    def find_voter(self, client: Client, typed: str) -> str:
        """Return the login id of the one listed voter with this login id, name or address."""
        if (codes := self._code_list()).get(typed) is not None:
            return typed
        directory, wanted = Directory(client, codes), typed.casefold()
        found = [
            each.login_id
            for each in directory.search(typed).members
            if wanted in {each.display_name.casefold(), each.email.casefold()}
        ] or [  # an electorate keeps those who have left
            each.name
            for each in directory.former(typed)
            if wanted in {each.display_name.casefold(), each.email.casefold()}
        ]
        if not found:
            raise LocalError(f"{typed!r} is not on the list {codes.path}")
        if len(found) > 1:
            raise LocalError(f"{typed!r} fits several voters; name one of: {', '.join(found[:10])}")
        return found[0]

    def missed(self, election: str | None) -> set[tuple[str, str]]:
        """Return the login ids and addresses that an election's mail, or any, does not reach."""
        with MailQueue.open(self._folder, create=False) as queue:
            rows = queue.of_the_troubled([each.id for each in queue.batches(election)])
        return failed_addresses(rows).keys() | stalled_addresses(rows)

    def unreachable(self, election: str | None, letters: Iterable[Letter]) -> list[Letter]:
        """Return the voters who need paper: they have no address, or mail does not reach it."""
        missed = self.missed(election)
        return [each for each in letters if not each.email or (each.name, each.email) in missed]

    def words(self, election: str, kind: Kind) -> Words:
        """Return the organisation's stored words for a mail."""
        with MailQueue.open(self._folder, create=False) as queue:
            return Words(*queue.words(election, kind))

    def set_words(self, election: str, kind: Kind, words: Words) -> None:
        """Store the organisation's words for a mail."""
        with MailQueue.open(self._folder) as queue:
            queue.set_words(election, kind, words.subject, words.text)

    def reminders(self, election: str) -> list[datetime]:
        """Return the times of an election's scheduled reminders that have not begun."""
        with MailQueue.open(self._folder, create=False) as queue:
            scheduled = queue.reminders()
        return [datetime.fromtimestamp(due, UTC) for name, due in scheduled if name == election]

    def set_reminders(self, election: str, times: Collection[datetime]) -> None:
        """Replace an election's scheduled reminders. The times must have a zone."""
        self._change_reminders(election, lambda _: {each.timestamp() for each in times})

    def add_reminders(
        self, client: Client, election: str, times: Collection[datetime], *, clear: bool = False
    ) -> None:
        """Schedule reminders, with `clear` instead of the others. Raises SettingError too."""
        ends = client.get_election(election).end_time.ToDatetime(UTC)
        for at in times:
            if not (now := datetime.now(UTC)) < at < ends:
                why = (
                    "has passed" if at <= now else f"is too late: voting ends at {ends.isoformat()}"
                )
                problem = Message(f"{at.isoformat()} {why}", code="mail-reminder-time")
                raise SettingError("at", problem)
        added = {each.timestamp() for each in times}
        self._change_reminders(election, lambda known: added if clear else known | added)

    def drop_reminder(self, election: str, at: datetime) -> None:
        """Take one reminder off the schedule."""
        self._change_reminders(
            election, lambda known: {due for due in known if datetime.fromtimestamp(due, UTC) != at}
        )

    def _change_reminders(self, election: str, change: Callable[[set[float]], set[float]]) -> None:
        with MailQueue.open(self._folder) as queue, queue.store.transaction():
            times = change({due for name, due in queue.reminders() if name == election})
            if len(times) > MAX_REMINDERS:
                problem = f"at most {MAX_REMINDERS} reminders can be scheduled"
                raise local_error(problem, code="mail-too-many-reminders", most=MAX_REMINDERS)
            queue.set_reminders(election, sorted(times))

    def due_reminders(self, client: Client) -> list[Request]:
        """Return the reminders to `send` now. Several that were missed become one.

        The schedule of an election that is over is dropped.
        """
        with MailQueue.open(self._folder, create=False) as queue:
            due = dict.fromkeys(name for name, at in queue.reminders() if at <= time.time())
            states = {each.name: each.state for each in client.list_elections()} if due else {}
            for name in due:
                if states.get(name) not in {ElectionState.OPEN, ElectionState.ANNOUNCED}:
                    queue.set_reminders(name, [])
        is_open = [name for name in due if states.get(name) == ElectionState.OPEN]
        return [Request(name, Kind.REMINDER, again=True) for name in is_open]

    def read_bounces(self) -> int:
        """Mark the mails that have come back, and return how many are new. The roll stays as is."""
        account, found = self.organisation.mail, 0
        with MailQueue.open(self._folder, create=False) as queue:
            batches, tokens = queue.batches(), cache(queue.tokens_by_provider_id)
            if not account.bounces or not batches:
                return 0
            with self._noting_failure(queue):
                bounces = list(
                    read_bounces(account, self._mailbox_login(), since=batches[0].created)
                )
            for each in bounces:
                token = each.token or tokens().get(each.provider_id, "")
                state = State.BOUNCED if each.is_address_wrong else State.RETURNED
                found += queue.mark_bounced(token, state, each.reason, time.time())
        return found

    def check_login(self, timeout_s: float) -> None:
        """Log in to the account's server, and send nothing. Raises OSError too."""
        SmtpTransport(self.organisation.mail, self._login()).check(timeout_s)

    def check_mailbox(self) -> None:
        """Raise LocalError unless the account's IMAP folder can be opened."""
        with MailQueue.open(self._folder) as queue, self._noting_failure(queue):
            check_imap(self.organisation.mail, self._mailbox_login())

    def mailbox_failure(self) -> MailboxFailure | None:
        """Return why the account's mailbox could not be read, if the last attempt has failed."""
        mailbox = self.organisation.mail.bounces
        if not mailbox:
            return None
        with MailQueue.open(self._folder, create=False) as queue:
            if (failure := queue.mailbox_failure(mailbox)) is None:
                return None
        at, reason = failure
        problem = message_of(unreadable(mailbox, reason))
        return MailboxFailure(datetime.fromtimestamp(int(at), UTC), problem)

    @contextmanager
    def _noting_failure(self, queue: MailQueue) -> Generator[None]:
        mailbox = self.organisation.mail.bounces
        try:
            yield
        except LocalError as error:
            reason = getattr(message_of(error), "params", {}).get("reason", error)
            queue.note_mailbox(mailbox, (time.time(), str(reason)))
            raise
        queue.note_mailbox(mailbox, None)

    def outbox(self, election: str) -> Outbox:
        """Return the outbox that keeps a practice election's mail."""
        return Outbox(self._queue_folder, election)

    def forget(self, election: str) -> bool:
        """Erase an election's mail and outbox. Return whether the queue had anything about it."""
        with MailQueue.open(self._folder, create=(self._folder / STORE_FILE).exists()) as queue:
            had_mail = queue.forget(election)
        self.outbox(election).clear()
        return had_mail

    def _code_list(self) -> CodeList:
        if not (codes := open_codes(self.codes)).exists:
            raise local_error(
                f"{self.codes}: no such file; `quorate roll import --codes` writes it",
                code="file-missing",
                file=self.codes,
            )
        return codes

    def _subject(self, client: Client, request: Request) -> _Voters:
        codes = self._code_list()
        subject = find_subject(client, request.election, request.kind, self.organisation.language)
        if not subject.is_verified:
            subject = replace(subject, is_verified=is_set_up_in(self._folder, subject.election))
        return _Voters(subject, address_book(client, codes, subject.election))

    def _voters(self, client: Client, request: Request, *, is_whole: bool = False) -> _Voters:
        """Find the audience. A resend in a batch that has begun looks at nobody else."""
        (subject, book), only = self._subject(client, request), None
        if request.resend and not (is_whole or request.resend_failed):
            with MailQueue.open(self._folder, create=False) as queue:
                only = request.resend if Planner(queue, request, subject).batch else None
        found, voted = book.recipients(only), who_has_voted(book, subject, request.kind, only)
        audience = with_voters(subject, found.letters, found.others, voted)
        return _Voters(replace(audience, only=only), book)

    def _refreshed(self, client: Client, request: Request, former: _Voters) -> _Voters:
        """Look again during a run. It goes on without the cluster, unless voting may be over."""
        try:
            return self._voters(client, request)
        except NotDone:
            audience, book = former
            if request.kind.has_code and 0 < audience.election.ends_us <= time.time() * 1e6:
                raise
            letters = [each for each in audience.letters if book.is_current(each)]
            return _Voters(replace(audience, letters=letters), book)

    def _renew_codes(self, client: Client, request: Request) -> None:
        with only_sender(self._folder):
            plan = self.summary(client, request)
            if plan.renews_codes:
                election = plan.audience.election
                renew_codes(client, self._code_list(), election.name, election.groups)

    def _plan(
        self,
        queue: MailQueue,
        request: Request,
        audience: Audience,
        batch: int | None = None,
        unseen: Counter[State] | None = None,
    ) -> Plan:
        """Plan the request, or with `batch` the rest of a run that has begun."""
        election, kind, now = audience.election, request.kind, time.time()
        planner, unseen = Planner(queue, request, audience, batch), unseen or Counter()
        deliveries, pending = planner.compare(audience)
        unseen_to_send = 0 if request.resend else sum(unseen[state] for state in PENDING)
        words = request.words or Words(*queue.words(election.name, kind))
        composer = self.composer(audience, kind, words)
        name = Wording(composer.language).plain("mail.sample_name")
        preview = composer.compose(Letter(10**11, name, "", 1, _SAMPLE_CODE, ""), "")
        account, mails = self._account(election), len(pending) + unseen_to_send
        handovers = queue.handovers(now, account.daily_limit or 1) if mails else []
        kinds, may_renew = {each.kind for each in planner.batches}, {Kind.NOTICE, Kind.INVITATION}
        return Plan(
            audience,
            planner.batch,
            deliveries,
            pending,
            estimate_s(account, handovers, mails, now),
            preview,
            composer,
            renews_codes=request.fresh_codes and planner.batch is None and kind in may_renew,
            lacks_invitation=kind == Kind.REMINDER and Kind.INVITATION not in kinds,
            unseen=unseen,
            unseen_to_send=unseen_to_send,
        )

    def _send_for_a_while(
        self, loop: SendLoop, request: Request, voters: _Voters, batch: int | None, run: str
    ) -> tuple[Ending | None, int]:
        """Store the plan and send, for REPLAN_S at most. Returns the ending and the batch."""
        audience, book = voters
        election, is_shared = audience.election, sharing.is_shared(self._folder)
        with only_sender(self._folder), MailQueue.open(self._folder) as queue:
            try:
                plan, stored = sharing.retrying(
                    partial(self._save_plan, queue, request, audience, batch, run)
                )
            except PausedError:
                return Ending.STOPPED, batch or 0
            if plan.batch is None:  # so that the first summary is quick too
                Planner(queue, request, audience).differing(book, stored)
            letters = {letter.name: letter for letter in audience.letters}
            sender, account = self._sender(election), self._account(election)
            words = Words(*queue.words(election.name, request.kind))
            composer_in = cache(partial(self.composer, audience, request.kind, words))

            def write(delivery: Delivery) -> tuple[str, bytes] | None:
                if not book.is_current(letter := letters[delivery.voter]):
                    return None
                address = parse_email(delivery.address)
                composer = composer_in(own) if (own := book.language(letter)) else plan.composer
                mail = composer.compose(letter, address, addressee=book.addressee(letter))
                return mail.to, encode(mail, sender, delivery.token, composer.language)

            ledger = Ledger(queue, is_shared=is_shared)
            if is_shared and not plan.is_practice:
                ledger = ClaimingLedger(queue, run, loop.wait)
            pacer = Pacer(account, queue.handovers(time.time(), account.daily_limit or 1))
            until, sent = time.time() + REPLAN_S, queue.counts(stored)[State.SENT]
            ending = loop.run(
                ledger, plan.pending, write=write, pacer=pacer, until=until, already_sent=sent
            )
            return ending, stored

    def _save_plan(
        self, queue: MailQueue, request: Request, audience: Audience, batch: int | None, run: str
    ) -> tuple[Plan, int]:
        """Plan and store the batch. Call it as the only sender. Raises PausedError too."""
        name, kind, now, runs = audience.election.name, request.kind, time.time(), Runs(queue.store)
        queue.recover(now)
        if (note := runs.find(run)) is None and run:
            raise PausedError
        if note is not None and note.has_begun and batch is None:
            batches = Planner(queue, request, audience).batches
            batch = max((each.id for each in batches if each.kind == kind), default=None)
        plan = self._plan(queue, request, audience, batch)
        if request.words is not None:
            queue.set_words(name, kind, request.words.subject, request.words.text)

        def begin() -> None:
            runs.begin(run)
            runs.set_problem(name, kind, "")

        stored = queue.save(
            plan.batch,
            plan.deliveries,
            election=name,
            kind=kind,
            identity=audience.occasion(kind),
            now=now,
            only=audience.only,
            also=begin,
        )
        return plan, stored

    def _is_abandoned(self, queue: MailQueue, election: str | None = None) -> bool:
        """Return whether some mail is SENDING, although its sender has died.

        It then shows as UNKNOWN. Only the next sender stores that, so readers need no majority.
        """
        is_sending = any(batch.counts[State.SENDING] for batch in queue.batches(election))
        if not is_sending or sharing.is_leased_elsewhere(self._folder, LEASE):
            return False
        with sender_lock(self._queue_folder, timeout_s=0) as is_free:
            return is_free

    def _as_shown(self, queue: MailQueue, rows: Sequence[Delivery]) -> list[Delivery]:
        if all(each.state != State.SENDING for each in rows) or not self._is_abandoned(queue):
            return [*rows]
        return [
            of._replace(state=State.UNKNOWN) if of.state == State.SENDING else of for of in rows
        ]

    def _account(self, election: LetterElection | None) -> MailAccount:
        is_kept = election is not None and is_practice(election.groups)
        return _PRACTICE_ACCOUNT if is_kept else self.organisation.mail

    def _sender(self, election: LetterElection | None) -> Sender:
        return Sender(self.organisation.name, parse_email(self._account(election).sender))

    def _transport(self, election: LetterElection | None) -> Transport:
        if election is not None and is_practice(election.groups):
            return self.outbox(election.name)
        if not self.organisation.mail.is_set_up:
            raise local_error(
                "no mail account is set up; give --smtp and --from, or store them with "
                "`quorate organisation set`",
                code="mail-no-account",
            )
        transport = SmtpTransport(self.organisation.mail, self._login())
        return WatchedTransport(transport, self._health)

    def _mail_password(self) -> str:
        return load_password(self._folder) if self._password is None else self._password

    def _mailbox_login(self) -> Login:
        mailbox, sign_in = self.organisation.mail.bounces, self.sign_in()
        if sign_in and "://" in mailbox and not sign_in.cloud.has_mailbox(mailbox):
            raise unreadable(mailbox, "the sign-in to Microsoft 365 is not for this server")
        return self._login()

    def _login(self) -> Login:
        account, run = self.organisation.mail, self._run_command
        if not account.token_command:
            if sign_in := self.sign_in():
                return login_of(self._folder, sign_in)
            return Login(account.user, self._mail_password())
        if run is None:
            raise LocalError("the mail account has a token command: give Mailer a `run_command`")

        def token() -> str:
            try:
                return run(account.token_command)
            except OSError as error:
                problem = f"the token command failed: {error}"
                raise local_error(problem, code="mail-token-failed", reason=str(error)) from None

        return Login(account.user or account.sender, token=token)


def describe_reason(reason: str) -> Message:
    """Return a run's `reason` as a message for the officer."""
    if isinstance(reason, Message):
        return reason
    problem = f"the mail server did not take the mail: {reason}"
    return Message(problem, code="mail-not-taken", reply=reason)


def _checked(client: Client, plan: Plan) -> Plan:
    if plan.renews_codes and plan.audience.election.codes:
        raise LocalError(
            f"{plan.audience.election.name} has its own list of voters, whose codes are replaced "
            "one at a time; leave --fresh-codes out"
        )
    if plan.renews_codes:
        check_renewal(client, plan.audience.election.name, plan.audience.election.groups)
    return plan

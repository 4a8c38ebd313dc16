"""`Mailer` plans and sends the mail of one officer's folder.

A run sends in rounds. Each round finds the voters, stores the plan, and sends for REPLAN_S at most.
So a long run notices new addresses, new codes and who has voted, and lets other runs take a turn.
A round ends sooner when voting is over, or a single mail is due; see `interruptions`.

An audience is an election with the voters who get a mail. A subject is an audience whose voters are
not yet filled in. A note is a run's record in the store (see `runs`), and a mark is a stored search
result that later searches only update (see `marks`).
"""

import time
from collections import Counter
from collections.abc import Callable, Collection, Generator, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from functools import cache, partial
from threading import Event
from typing import NamedTuple

from quorate_client import Client, NotDone
from quorate_client.errors import LocalError, local_error
from quorate_common.messages import message_of
from quorate_office import sharing
from quorate_office.letters.mailing import is_set_up_in, with_portal, with_servers
from quorate_office.letters.recipients import AddressBook, Only
from quorate_office.letters.wording import Wording
from quorate_office.mail.audience import (
    Audience,
    find_subject,
    who_has_voted,
    with_ballots_left,
    with_participation,
    with_voters,
)
from quorate_office.mail.automatic import follow_invitation
from quorate_office.mail.carrier import Carrier
from quorate_office.mail.compose import Composer, Words
from quorate_office.mail.deliveries import SingleKind
from quorate_office.mail.enclosing import (
    enclosed_ids,
    invited_with,
    log_enclosures,
    with_enclosures,
)
from quorate_office.mail.entries import address_book
from quorate_office.mail.interruptions import Precedence, VotingWatch
from quorate_office.mail.ledger import (
    TRANSIENT,
    BusyError,
    ClaimingLedger,
    Ledger,
    PausedError,
    only_sender,
)
from quorate_office.mail.left_out import mails_to_left_out
from quorate_office.mail.message import Mail, logo_part, page_part
from quorate_office.mail.outbox import Outbox
from quorate_office.mail.pacing import Pacer, estimate_s, for_mailings
from quorate_office.mail.packing import make_room, pack_election
from quorate_office.mail.planner import Plan, Planner, Request
from quorate_office.mail.queue import PENDING, Delivery, Kind, MailQueue, State
from quorate_office.mail.reminders import Reminders
from quorate_office.mail.runs import Runs
from quorate_office.mail.sending import Ending, Progress, SendLoop
from quorate_office.mail.singles import post
from quorate_office.mail.tracking import Tracking
from quorate_office.mail.writer import Writer
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.results.decisions import describe_decision
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList, open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.renewal import check_renewal, renew_codes
from quorate_office.store.database import STORE_FILE
from quorate_office.votes.lookup import look_up

REPLAN_S = 300
"""How often a long run looks again at the election, the roll and who has voted."""
LONG_PAUSES_S = (300, 900, 3600, 4 * 3600)
"""With `wait`: the pauses after the server has deferred mail for a minute."""
_LOCK_POLL_S = 2
_SAMPLE_CODE = "X" * 26
_SAMPLE_NUMBER = 10**11
_MAX_NAMED_VOTERS = 10
_RENEWING_KINDS = frozenset({Kind.NOTICE, Kind.INVITATION})
"""The kinds of mail whose batch may begin by replacing every code."""


class Report(NamedTuple):
    """How a run ended, what it did, and the id of its batch."""

    ending: Ending
    progress: Progress
    batch: int


class _Voters(NamedTuple):
    """An audience, and the address book that it was found in."""

    audience: Audience
    book: AddressBook


class Mailer(Carrier, Reminders, Tracking):
    """The mail of an officer's folder. Any thread may use it. Every method raises LocalError."""

    def plan(self, client: Client, request: Request) -> Plan:
        """Return what `send` would do. Needs the registrar's client; raises NotFound too."""
        audience = self._find_voters(client, request, is_whole=True).audience
        with MailQueue.open(self._folder, create=False) as queue:
            plan = self._plan(queue, request, audience)
        _check_renewal(client, request, plan)
        return plan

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
        _check_renewal(client, request, plan)
        return plan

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
            run: the id of this run's note. Sending continues the batch that the run has begun,
                and stops if the note is deleted, as a pause does.
        """
        try:
            return self._send(client, request, stop or Event(), progress, run, wait=wait)
        except LocalError as error:
            if getattr(message_of(error), "code", "") == "mail-over":
                with MailQueue.open(self._folder, create=False) as queue:
                    sharing.retrying(partial(queue.outdate, request.election, time.time()))
            raise

    def _send(  # noqa: PLR0913 - those of `send`
        self,
        client: Client,
        request: Request,
        stop: Event,
        progress: Callable[[Progress], None],
        run: str,
        *,
        wait: bool,
    ) -> Report:
        voters = self._find_voters(client, request)
        transport = self.transport(voters.audience.election)  # fails before any code is replaced
        long_pauses = iter(LONG_PAUSES_S)
        if request.fresh_codes:
            self._renew_codes(client, request)
            voters = self._find_voters(client, request)
        loop = SendLoop(transport, stop, progress)
        precedence = Precedence(self._folder)
        batch = None
        with closing(transport):
            while True:
                if not precedence.give_way(loop.wait):
                    return Report(Ending.STOPPED, loop.progress, batch or 0)
                try:
                    ending, batch = self._send_round(loop, precedence, request, voters, batch, run)
                except (BusyError, *TRANSIENT):
                    if batch is None:
                        raise
                    # The run has begun, so it waits for the other sender or for the cluster.
                    ending = None if loop.wait(_LOCK_POLL_S) else Ending.STOPPED
                resume_at = _resume_time(ending, loop.progress, long_pauses) if wait else 0.0
                if ending is not None and not resume_at:
                    return Report(ending, loop.progress, batch)
                if run and resume_at:
                    self._note_pause(run, resume_at)
                if not loop.pause(resume_at):
                    return Report(Ending.STOPPED, loop.progress, batch)
                voters = self._refresh_voters(client, request, voters)

    def send_reminder(
        self,
        client: Client,
        election: str,
        run: str,
        progress: Callable[[Progress], None] = lambda _: None,
    ) -> Report | None:
        """Send a `reminder_run`, and close its note. Returns None if another sender has it."""
        request = Request(election, Kind.REMINDER, again=True)
        try:
            report = self.send(client, request, progress=progress, run=run)
        except BusyError:
            with MailQueue.open(self._folder) as queue:
                note = Runs(queue.store).find(run)
            if note is None or note.has_begun:
                return None
            raise
        if report.ending == Ending.STOPPED and not report.batch:  # it has ended meanwhile
            return None
        close = Runs.end if report.ending == Ending.DONE else Runs.leave
        with MailQueue.open(self._folder) as queue:
            sharing.retrying(partial(close, Runs(queue.store), run))
        return report

    def composer(self, subject: Audience, kind: Kind, words: Words, language: str = "") -> Composer:
        """Return the composer of one kind of mail, by default in the organisation's language."""
        language = language or self.organisation.language
        mailing = with_servers(self.organisation.mailing(subject.election))
        mailing = with_portal(mailing, self._folder)
        logo = logo_part(self._folder / self.organisation.logo) if self.organisation.logo else ""
        news = subject.meeting.news if subject.meeting else None
        colour = self.organisation.colour
        return Composer(
            mailing,
            kind,
            words,
            language,
            subject.result,
            logo=logo,
            colour=colour,
            news=news,
            participation=subject.participation,
            ballot_wording=subject.wording,
            ballots_left=subject.ballots_left,
        )

    def subject(self, client: Client, name: str, kind: Kind) -> Audience:
        """Return what a mail is about, for `composer`. Raises NotFound too."""
        return self._subject(client, Request(name, kind)).audience

    def check_account(self, plan: Plan) -> None:
        """Raise LocalError if the plan needs a mail account, and none is set up."""
        self.transport(plan.audience.election)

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
        preview = plan.preview._replace(attachment=self._attachment(client, name, request.kind))
        sent_to = self.send_test(address, replace(plan, preview=preview))
        outbox = self.outbox(name) if plan.is_practice else None
        return sent_to, outbox

    def new_code_request(
        self, client: Client, name: str, logins: Collection[str]
    ) -> Request | None:
        """Return the resend that brings voters their new codes, if the invitations are out."""
        subject = look_up(client, invited_with(self._folder, name), meetings=True).with_siblings
        name = subject.name
        batches = self.batches(subject)
        if not any(batch.kind == Kind.INVITATION for batch in batches):
            return None
        book = self._subject(client, Request(name)).book
        reachable = tuple(letter.name for letter in book.recipients(logins).letters if letter.email)
        return Request(name, resend=reachable) if reachable else None

    def requested_invitations(
        self, client: Client, name: str, logins: Collection[str]
    ) -> Iterator[tuple[Letter, Mail]]:
        """Yield each voter's invitation for `send_one`, as asked for at the portal."""
        subject, book = self._subject(client, Request(name))
        subject = _with_enclosures(client, book, subject, logins)
        words = self.words(name, Kind.INVITATION)
        for letter in book.recipients(logins).letters:
            if letter.email and book.is_current(letter):
                addressee = book.addressee(letter)
                composer = self.composer(subject, Kind.INVITATION, words, book.language(letter))
                mail = composer.compose(
                    letter, letter.email, addressee=addressee, is_requested=True
                )
                yield letter, mail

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

    def find_voter(self, client: Client, typed: str) -> str:
        """Return the login id of the one listed voter with this login id, name or address."""
        codes = self._code_list()
        if codes.get(typed) is not None:
            return typed
        directory = Directory(client, codes)

        def is_match(display_name: str, email: str) -> bool:
            return typed.casefold() in {display_name.casefold(), email.casefold()}

        members = directory.search(typed).members
        logins = [
            member.login_id for member in members if is_match(member.display_name, member.email)
        ]
        if not logins:  # an electorate keeps those who have left
            former = directory.former(typed)
            logins = [
                letter.name for letter in former if is_match(letter.display_name, letter.email)
            ]
        if not logins:
            raise LocalError(f"{typed!r} is not on the list {codes.path}")
        if len(logins) > 1:
            listed = ", ".join(logins[:_MAX_NAMED_VOTERS])
            raise LocalError(f"{typed!r} fits several voters; name one of: {listed}")
        return logins[0]

    def words(self, election: str, kind: Kind) -> Words:
        """Return the organisation's stored words for a mail."""
        with MailQueue.open(self._folder, create=False) as queue:
            return Words(*queue.words(election, kind))

    def set_words(self, election: str, kind: Kind, words: Words) -> None:
        """Store the organisation's words for a mail."""
        with MailQueue.open(self._folder) as queue:
            queue.set_words(election, kind, words.subject, words.text)

    def forget(self, election: str) -> bool:
        """Erase an election's mail and outbox. Return whether the queue had anything about it."""
        with MailQueue.open(self._folder, create=(self._folder / STORE_FILE).exists()) as queue:
            had_mail = queue.forget(election)
        self.outbox(election).clear()
        return had_mail

    def pack(self, election: str) -> int:
        """Shrink the record of an election's sent mail, and return the number of deliveries.

        It keeps who was sent which kind of mail, on which day, and to which address. Failed and
        unsent mail stays whole. Later bounces are ignored.
        """
        return pack_election(self._folder, election, self.organisation.zone)

    def _code_list(self) -> CodeList:
        codes = open_codes(self.codes)
        if not codes.exists:
            raise local_error(
                f"{self.codes}: no such file; `quorate roll import --codes` writes it",
                code="file-missing",
                file=self.codes,
            )
        return codes

    def _subject(self, client: Client, request: Request) -> _Voters:
        """Return a request's audience without voters, and the book to find them in."""
        codes = self._code_list()
        subject = find_subject(client, request.election, request.kind, codes)
        if not subject.is_verified:
            subject = replace(subject, is_verified=is_set_up_in(self._folder, subject.election))
        if not subject.election.groups and not subject.election.meeting:  # it may have named voters
            label = describe_decision(client, request.election, self.organisation.time_zone)
            subject = replace(subject, election=replace(subject.election, decision=label))
        is_final = bool(subject.publications)
        return _Voters(subject, address_book(client, codes, subject.election, is_final=is_final))

    def _find_voters(self, client: Client, request: Request, *, is_whole: bool = False) -> _Voters:
        """Find the audience.

        A resend in a batch that has begun reads only its own voters, unless `is_whole` is set.
        """
        subject, book = self._subject(client, request)
        only = None
        if request.resend and not (is_whole or request.resend_failed):
            with MailQueue.open(self._folder, create=False) as queue:
                if Planner(queue, request, subject).batch:
                    only = request.resend
        recipients = book.recipients(only)
        voted = who_has_voted(book, subject, request.kind, only)
        audience = with_voters(subject, recipients.letters, recipients.others, voted)
        audience = replace(audience, only=only)
        if request.kind.has_code:
            audience = _with_enclosures(client, book, audience, only)
        if request.kind == Kind.RESULTS:
            audience = with_participation(client, book, audience)
        if request.kind == Kind.REMINDER:
            audience = with_ballots_left(book, audience)
        return _Voters(audience, book)

    def _attachment(self, client: Client, name: str, kind: Kind) -> str:
        """Return the MIME part that every mail of a kind carries, or ""."""
        if kind != Kind.MINUTES:
            return ""
        if self._write_minutes is None:
            raise ValueError("to send minutes, give the mailer `write_minutes`")
        page = self._write_minutes(client, self._code_list(), self.organisation, name)
        return page_part(page, "minutes.html")

    def _refresh_voters(self, client: Client, request: Request, former: _Voters) -> _Voters:
        """Find the audience again, between two rounds.

        If the cluster does not answer, keep the former voters whose code and address still hold.
        Mail with a code stops instead if voting may be over.
        """
        try:
            return self._find_voters(client, request)
        except NotDone:
            audience, book = former
            has_ended = 0 < audience.election.ends_us <= time.time() * 1e6
            if request.kind.has_code and has_ended:
                raise
            letters = [letter for letter in audience.letters if book.is_current(letter)]
            return _Voters(replace(audience, letters=letters), book)

    def _note_pause(self, run: str, resume_at: float) -> None:
        """Let other desks see when the run goes on, if the cluster answers."""
        with suppress(*TRANSIENT), MailQueue.open(self._folder) as queue:
            sharing.retrying(partial(Runs(queue.store).rest, run, resume_at))

    def _renew_codes(self, client: Client, request: Request) -> None:
        """Replace the voters' codes, unless the request's batch has begun already."""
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
        """Plan the request, or with `batch` the rest of a run that has begun.

        `unseen` counts the voters whom a summary has left out of `audience`.
        """
        election = audience.election
        kind = request.kind
        now = time.time()
        planner = Planner(queue, request, audience, batch)
        unseen = unseen or Counter()
        deliveries, pending = planner.compare(audience)
        unseen_to_send = 0 if request.resend else sum(unseen[state] for state in PENDING)
        words = request.words or Words(*queue.words(election.name, kind))
        composer = self.composer(audience, kind, words)
        sample_name = Wording(composer.language).plain("mail.sample_name")
        sample_voter = Letter(_SAMPLE_NUMBER, sample_name, "", 1, _SAMPLE_CODE, "")
        account = _limits_for(request, self.account(election))
        to_send = len(pending) + unseen_to_send
        handovers = queue.handovers(now, account.daily_limit or 1) if to_send else []
        has_invitation = any(earlier.kind == Kind.INVITATION for earlier in planner.batches)
        return Plan(
            audience=audience,
            batch=planner.batch,
            deliveries=deliveries,
            pending=pending,
            estimate_s=estimate_s(account, handovers, to_send, now),
            preview=composer.compose(sample_voter, "", news_of=_typical_reader(audience, pending)),
            composer=composer,
            renews_codes=request.fresh_codes and planner.batch is None and kind in _RENEWING_KINDS,
            lacks_invitation=kind == Kind.REMINDER and not has_invitation,
            unseen=unseen,
            unseen_to_send=unseen_to_send,
        )

    def _send_round(  # noqa: PLR0913, PLR0917 - the state of a run
        self,
        loop: SendLoop,
        precedence: Precedence,
        request: Request,
        voters: _Voters,
        batch: int | None,
        run: str,
    ) -> tuple[Ending | None, int]:
        """Store the plan and send, for REPLAN_S at most. Returns the ending and the batch."""
        audience, book = voters
        is_shared = sharing.is_shared(self._folder)
        with only_sender(self._folder), MailQueue.open(self._folder) as queue:
            try:
                plan, saved_batch = sharing.retrying(
                    partial(self._save_plan, queue, request, voters, batch, run)
                )
            except PausedError:
                return Ending.STOPPED, batch or 0
            if plan.batch is None:  # make the new batch's mark, so that its first summary is quick
                Planner(queue, request, audience).outdated_voters(book, saved_batch)
            writer = self._mail_writer(queue, request.kind, voters, plan.composer)
            account = self.account(audience.election)
            ledger = Ledger(queue, is_shared=is_shared)
            if is_shared and not plan.is_practice:
                ledger = ClaimingLedger(queue, run, loop.wait, account.daily_limit)
            limits = _limits_for(request, account)
            watch = VotingWatch(book.directory.client, audience.election)

            def is_interrupted() -> bool:
                return precedence.is_needed(queue) or (request.kind.has_code and watch.is_over())

            with _recording(queue, request.kind, plan, saved_batch):
                ending = loop.run(
                    ledger,
                    plan.pending,
                    writer=writer,
                    pacer=Pacer(limits, queue.handovers(time.time(), limits.daily_limit or 1)),
                    until=time.time() + REPLAN_S,
                    already_sent=queue.counts(saved_batch)[State.SENT],
                    is_interrupted=is_interrupted,
                )
            return ending, saved_batch

    def _mail_writer(
        self, queue: MailQueue, kind: Kind, voters: _Voters, default_composer: Composer
    ) -> Writer:
        """Return the writer of each delivery's mail, in its voter's language."""
        audience, book = voters
        words = Words(*queue.words(audience.election.name, kind))

        @cache
        def composer_in(language: str) -> Composer:
            return self.composer(audience, kind, words, language) if language else default_composer

        sender = self.sender(audience.election)
        attachment = self._attachment(book.directory.client, audience.election.name, kind)
        return Writer(book, audience.letters, sender, composer_in, attachment)

    def _save_plan(
        self, queue: MailQueue, request: Request, voters: _Voters, batch: int | None, run: str
    ) -> tuple[Plan, int]:
        """Plan and store the batch. Call it as the only sender. Raises PausedError too."""
        audience, book = voters
        name = audience.election.name
        kind = request.kind
        now = time.time()
        runs = Runs(queue.store)
        queue.recover(now)
        if audience.meeting:
            audience.meeting.mailings(queue.store).settle()
        note = runs.find(run)
        if run and note is None:
            raise PausedError
        if note is not None and note.has_begun and batch is None:
            # The run began in another process, so it continues the batch that it saved there.
            batches = Planner(queue, request, audience).batches
            batch = max((stored.id for stored in batches if stored.kind == kind), default=None)
        plan = self._plan(queue, request, audience, batch)
        if request.words is not None:
            queue.set_words(name, kind, request.words.subject, request.words.text)
        to_left_out = [] if plan.batch else mails_to_left_out(book.directory, audience, kind)

        def begin() -> None:
            runs.begin(run)
            if plan.batch is None:
                runs.join_new_batch(name, kind)
                if kind == Kind.INVITATION and audience.decision is not None:
                    follow_invitation(queue.store, audience.decision, now)
                post(queue, name, SingleKind.LEFT_OUT, to_left_out)
            runs.set_problem(name, kind, "")

        saved_batch = queue.save(
            plan.batch,
            plan.deliveries,
            election=name,
            kind=kind,
            identity=audience.occasion(kind),
            now=now,
            only=audience.only,
            also=begin,
            make_room=partial(
                make_room, book.directory.client, queue, self.organisation.zone, spared=plan.batch
            ),
        )
        return plan, saved_batch


def _with_enclosures(client: Client, book: AddressBook, audience: Audience, only: Only) -> Audience:
    election = with_enclosures(client, book.directory.codes, audience.election, only)
    return replace(audience, election=election)


@contextmanager
def _recording(queue: MailQueue, kind: Kind, plan: Plan, batch: int) -> Generator[None]:
    """Record in a meeting's `Mailings` whom the block mails. It does nothing for an election."""
    meeting = plan.audience.meeting
    if meeting is None or not plan.pending:
        yield
        return
    mailings = meeting.mailings(queue.store)
    logins = {delivery.voter for delivery in plan.pending}
    readers = [letter for letter in plan.audience.letters if letter.name in logins]
    numbers = [reader.number for reader in readers]
    enclosed = enclosed_ids(plan.audience.election, readers)

    def begin() -> None:
        with queue.store.transaction():
            meeting.keep_edition(queue.store)
            mailings.begin_round(kind, meeting.digest, batch, numbers)
            log_enclosures(queue.store, meeting.election.name, enclosed)

    sharing.retrying(begin)
    yield
    with suppress(*TRANSIENT):  # the next round does it
        sharing.retrying(mailings.settle)


def _limits_for(request: Request, account: MailAccount) -> MailAccount:
    """Return a request's limits. A resend to named voters may use the room for single mails."""
    return account if request.resend else for_mailings(account)


def _typical_reader(audience: Audience, pending: Sequence[Delivery]) -> str:
    """Return the login id of a member whose news the preview shows, or ""."""
    outdated = audience.meeting.news.outdated if audience.meeting else {}
    waiting = [delivery.voter for delivery in pending if delivery.voter in outdated]
    return next(iter(waiting or outdated), "")


def _resume_time(ending: Ending | None, progress: Progress, long_pauses: Iterator[int]) -> float:
    """Return the Unix time at which to go on after an ending, or 0 if waiting does not help."""
    if ending == Ending.DAILY_LIMIT:
        return progress.resume_at
    if ending == Ending.DEFERRED and (pause_s := next(long_pauses, 0)):
        return time.time() + pause_s
    return 0.0


def _check_renewal(client: Client, request: Request, plan: Plan) -> None:
    """Raise LocalError if the request asks for fresh codes, and they cannot be made."""
    if not plan.renews_codes:
        if request.fresh_codes:
            raise LocalError(
                "this mailing has begun, so no code was replaced; to replace them and write to "
                "everybody once more, add --again; to send only the rest, leave out --fresh-codes"
            )
        return
    election = plan.audience.election
    if election.codes:
        raise LocalError(
            f"{election.name} has its own list of voters, whose codes are replaced "
            "one at a time; send this mail without fresh codes"
        )
    check_renewal(client, election.name, election.groups)

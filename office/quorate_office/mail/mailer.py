"""`Mailer`: plans and sends the mail of one officer's folder."""

# ruff: noqa: PLC0414 - names keep their released paths

import time
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from contextlib import closing, suppress
from dataclasses import replace
from functools import cache, partial
from threading import Event
from typing import NamedTuple

from quorate_client import Client, NotDone
from quorate_client.errors import LocalError, local_error
from quorate_office import sharing
from quorate_office.letters.mailing import (
    election_or_meeting,
    is_set_up_in,
    with_portal,
    with_servers,
)
from quorate_office.letters.recipients import AddressBook
from quorate_office.letters.wording import Wording
from quorate_office.mail.audience import (
    Audience,
    find_subject,
    who_has_voted,
    with_voters,
)
from quorate_office.mail.carrier import Carrier
from quorate_office.mail.carrier import MailboxFailure as MailboxFailure
from quorate_office.mail.carrier import describe_reason as describe_reason
from quorate_office.mail.compose import Composer, Words
from quorate_office.mail.entries import address_book
from quorate_office.mail.ledger import QUEUE_FOLDER as QUEUE_FOLDER
from quorate_office.mail.ledger import (
    TRANSIENT,
    BusyError,
    ClaimingLedger,
    Ledger,
    PausedError,
    only_sender,
)
from quorate_office.mail.message import Mail, encode, logo_part
from quorate_office.mail.outbox import Outbox
from quorate_office.mail.pacing import Pacer, estimate_s
from quorate_office.mail.planner import Plan as Plan
from quorate_office.mail.planner import Planner
from quorate_office.mail.planner import Request as Request
from quorate_office.mail.queue import (
    PENDING,
    Delivery,
    Kind,
    MailQueue,
    State,
)
from quorate_office.mail.reminders import MAX_REMINDERS as MAX_REMINDERS
from quorate_office.mail.reminders import Reminders
from quorate_office.mail.runs import Runs
from quorate_office.mail.sending import Ending, Progress, SendLoop
from quorate_office.mail.tracking import Tracking
from quorate_office.organisation.mail_account import parse_email
from quorate_office.publishing import describe_sealed
from quorate_office.roll.credentials import CodeList, Letter, open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.renewal import check_renewal, renew_codes
from quorate_office.store.database import STORE_FILE

REPLAN_S = 300
"""How often a long run looks again at the election, the roll and who has voted."""
LONG_PAUSES_S = (300, 900, 3600, 4 * 3600)
"""With `wait`: the pauses after the server has deferred mail for a minute."""
_LOCK_POLL_S = 2
_SAMPLE_CODE = "X" * 26


class Report(NamedTuple):
    """How a run ended, what it did, and the id of its batch."""

    ending: Ending
    progress: Progress
    batch: int


class _Voters(NamedTuple):
    """An audience, and the book that it was found in."""

    audience: Audience
    book: AddressBook


class Mailer(Carrier, Reminders, Tracking):
    """The mail of an officer's folder. Any thread may use it. Every method raises LocalError."""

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
        transport = self._transport(voters.audience.election)
        pauses = iter(LONG_PAUSES_S)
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
        mailing = with_portal(mailing, self._folder)
        logo = self.organisation.logo and logo_part(self._folder / self.organisation.logo)
        if (result := subject.publication) and subject.sealed:
            result = replace(result, about_sealed=(*describe_sealed(subject.sealed, language),))
        return Composer(mailing, kind, words, language, result, logo=logo)

    def check_account(self, plan: Plan) -> None:
        """Raise LocalError if the plan needs a mail account, and none is set up."""
        self._transport(plan.audience.election)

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

    def find_voter(self, client: Client, typed: str) -> str:
        """Return the login id of the one listed voter with this login id, name or address."""
        if (codes := self._code_list()).get(typed) is not None:
            return typed
        directory = Directory(client, codes)
        wanted = typed.casefold()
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
        found = book.recipients(only)
        voted = who_has_voted(book, subject, request.kind, only)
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
        election = audience.election
        kind = request.kind
        now = time.time()
        planner = Planner(queue, request, audience, batch)
        unseen = unseen or Counter()
        deliveries, pending = planner.compare(audience)
        unseen_to_send = 0 if request.resend else sum(unseen[state] for state in PENDING)
        words = request.words or Words(*queue.words(election.name, kind))
        composer = self.composer(audience, kind, words)
        name = Wording(composer.language).plain("mail.sample_name")
        preview = composer.compose(Letter(10**11, name, "", 1, _SAMPLE_CODE, ""), "")
        account = self._account(election)
        mails = len(pending) + unseen_to_send
        handovers = queue.handovers(now, account.daily_limit or 1) if mails else []
        kinds = {each.kind for each in planner.batches}
        may_renew = {Kind.NOTICE, Kind.INVITATION}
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
        election = audience.election
        is_shared = sharing.is_shared(self._folder)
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
            sender = self._sender(election)
            account = self._account(election)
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
                ledger = ClaimingLedger(queue, run, loop.wait, account.daily_limit)
            pacer = Pacer(account, queue.handovers(time.time(), account.daily_limit or 1))
            until = time.time() + REPLAN_S
            sent = queue.counts(stored)[State.SENT]
            ending = loop.run(
                ledger, plan.pending, write=write, pacer=pacer, until=until, already_sent=sent
            )
            return ending, stored

    def _save_plan(
        self, queue: MailQueue, request: Request, audience: Audience, batch: int | None, run: str
    ) -> tuple[Plan, int]:
        """Plan and store the batch. Call it as the only sender. Raises PausedError too."""
        name = audience.election.name
        kind = request.kind
        now = time.time()
        runs = Runs(queue.store)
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


def _checked(client: Client, plan: Plan) -> Plan:
    if plan.renews_codes and plan.audience.election.codes:
        raise LocalError(
            f"{plan.audience.election.name} has its own list of voters, whose codes are replaced "
            "one at a time; send this mail without fresh codes"
        )
    if plan.renews_codes:
        check_renewal(client, plan.audience.election.name, plan.audience.election.groups)
    return plan

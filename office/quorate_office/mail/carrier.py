"""Uses the mail account: finds its login, opens its transport, and reads its bounces."""

import time
from collections import defaultdict
from collections.abc import Callable, Generator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from datetime import UTC, datetime
from functools import cache
from pathlib import Path
from typing import NamedTuple, Protocol

from quorate_client import Client
from quorate_client.errors import LocalError, QuorateError, local_error
from quorate_common.address import is_local_url
from quorate_common.messages import Message, message_of
from quorate_common.sample_members import is_practice
from quorate_office import sharing
from quorate_office.mail.bounces import Bounce, check_imap, read_bounces, unreadable
from quorate_office.mail.deliveries import Batch, are_too_many
from quorate_office.mail.health import ACCOUNT_FAILURES, MailHealth, WatchedTransport
from quorate_office.mail.ledger import QUEUE_FOLDER
from quorate_office.mail.login import Login
from quorate_office.mail.message import Mail, Sender, encode
from quorate_office.mail.microsoft import login_of, sign_in_of
from quorate_office.mail.outbox import Outbox
from quorate_office.mail.pacing import Pacer
from quorate_office.mail.queue import MailQueue, State, new_token
from quorate_office.mail.refusals import explain_sending_limit
from quorate_office.mail.replies import Attempt, Outcome
from quorate_office.mail.sending import Transport
from quorate_office.mail.smtp import SmtpTransport
from quorate_office.organisation.mail_account import MailAccount, parse_email
from quorate_office.organisation.microsoft_account import SignIn
from quorate_office.organisation.operator_site import operator_site
from quorate_office.organisation.settings import Organisation, load_password
from quorate_office.roll.credentials import CODES_FILE, CodeList

_PRACTICE_ACCOUNT = MailAccount(sender="practice@example.invalid")


class Topic(Protocol):
    """The election that a mail is about. Its groups tell whether it is a practice."""

    @property
    def name(self) -> str:
        """The election's name."""

    @property
    def groups(self) -> Sequence[str]:
        """The groups that vote in it."""


class MailboxFailure(NamedTuple):
    """When and why the mailbox for bounces could not be read."""

    at: datetime
    problem: str


class Carrier:
    """The part of `Mailer` that uses the account.

    Args:
        folder: has the code list, the organisation's settings and the store with the queue.
        organisation: the settings, if not the stored ones.
        codes: the code list, if not `letters.csv`.
        password: the mail password, if not the stored one.
        run_command: returns the output of the account's token command. This library starts no
            processes itself; pass `quorate_common.commands.command_output`.
        write_minutes: needed to send a meeting's minutes. Pass
            `quorate_office.meetings.minutes_mail.minutes_for_members`.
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
        write_minutes: Callable[[Client, CodeList, Organisation, str], bytes] | None = None,
        health: MailHealth | None = None,
    ) -> None:
        if organisation is None:
            sharing.refresh(folder)  # another desk may have changed the account
        settings = organisation or Organisation.load(folder)
        site = operator_site(folder)
        self.organisation = replace(settings, site=site) if site else settings
        self._folder = folder
        self._queue_folder = folder / QUEUE_FOLDER
        self.codes = codes or folder / CODES_FILE
        self._password = password
        self._run_command = run_command
        self._write_minutes = write_minutes
        self._health = health or MailHealth()

    @property
    def folder(self) -> Path:
        """The officer's folder."""
        return self._folder

    def has_account(self, groups: Sequence[str]) -> bool:
        """Return whether there is a way to send mail to these groups. A practice needs none."""
        return is_practice(groups) or self.organisation.mail.is_set_up

    def lacks_login(self, groups: Sequence[str] = ()) -> bool:
        """Return whether the account needs a password or a token command that is not here."""
        account = self.organisation.mail
        if is_practice(groups) or not account.user or account.token_command:
            return False
        return not self._mail_password() and self.sign_in() is None

    def missing_login(self, groups: Sequence[str] = ()) -> str:
        """Return the reason if this desk `lacks_login`, or else an empty string."""
        if not self.lacks_login(groups):
            return ""
        user = self.organisation.mail.user
        problem = (
            f"this e-mail waits for a desk that can sign in as {user}; enter the password in the "
            "mail settings, or ask your operator to set the token command at every desk"
        )
        return Message(problem, code="mail-waits-for-login", user=user)

    def account_state(self) -> int:
        """Return a number that changes with the account's settings and its password."""
        return hash((self.organisation.mail, self._mail_password(), self.lacks_login()))

    def sign_in(self) -> SignIn | None:
        """Return the Microsoft sign-in that the account logs in with, if any."""
        return None if self._mail_password() else sign_in_of(self._folder, self.organisation.mail)

    def sign_in_problem(self) -> str:
        """Return why somebody has to sign in to Microsoft 365 again, or an empty string."""
        sign_in = self.sign_in()
        return sign_in.problem if sign_in else ""

    def has_local_links(self, groups: Sequence[str]) -> bool:
        """Return whether real members would get links that only this machine can open."""
        site = self.organisation.site
        return bool(site) and is_local_url(site) and not is_practice(groups)

    def send_one(self, mail: Mail, election: Topic | None = None) -> str:
        """Send one mail at once, to the sender if it has no address. Returns the address.

        The account's limits hold for it. A practice `election` keeps it in the outbox.
        """
        with closing(self.transport(election)) as transport:
            sender = self.sender(election)
            mail = mail._replace(to=parse_email(mail.to or sender.address))
            content = encode(mail, sender, new_token(), self.organisation.for_officers.language)
            with MailQueue.open(self._folder) as queue:
                _wait_for_turn(queue, self.account(election))

                def count_handover() -> None:
                    queue.begin_sending("", time.time())  # the mail belongs to no batch

                outcome, reply = transport.send(mail.to, content, count_handover)
        if outcome != Outcome.SENT:
            raise LocalError(describe_reason(reply))
        return mail.to

    def send_unrecorded(self, mail: Mail, addresses: Sequence[str]) -> list[Attempt]:
        """Try once to send an alert to each address, also at the limit or with a broken store.

        The mails count towards the limits afterwards, if the store takes that.
        """
        attempts: list[Attempt] = []
        with closing(self.transport(None)) as transport:
            sender = self.sender(None)
            language = self.organisation.language
            for address in addresses:
                content = encode(mail._replace(to=address), sender, new_token(), language)
                attempt = transport.send(address, content, before_body=lambda: None)
                attempts.append(attempt)
                if attempt.outcome in ACCOUNT_FAILURES:
                    break
        with suppress(QuorateError), MailQueue.open(self._folder, create=False) as queue:
            for attempt in attempts:
                if attempt.outcome in {Outcome.SENT, Outcome.UNKNOWN}:
                    queue.begin_sending("", time.time())
        return attempts

    def read_bounces(self) -> int:
        """Mark the mails that have come back, and return how many are new. The roll stays as is."""
        account = self.organisation.mail
        new_bounces = 0
        with MailQueue.open(self._folder, create=False) as queue:
            batches = queue.all_batches() if account.bounces else []
            if not batches:
                return 0
            with self._recording_mailbox_failure(queue):
                login = self._mailbox_login()
                since = min(batch.created for batch in batches)
                bounces = list(read_bounces(account, login, since=since))
            tokens_by_provider_id = cache(queue.tokens_by_provider_id)  # read only if needed
            by_batch: dict[int, dict[str, Bounce]] = defaultdict(dict)
            for bounce in bounces:
                token = bounce.token or tokens_by_provider_id().get(bounce.provider_id, "")
                by_batch[queue.batch_of(token)].setdefault(token, bounce)
            for batch in batches:
                new_bounces += _mark_bounces(queue, batch, by_batch[batch.id])
        return new_bounces

    def check_login(self, timeout_s: float) -> None:
        """Log in to the account's server, and send nothing. Raises OSError too."""
        SmtpTransport(self.organisation.mail, self._login()).check(timeout_s)

    def check_mailbox(self) -> None:
        """Raise LocalError unless the account's IMAP folder can be opened."""
        with MailQueue.open(self._folder) as queue, self._recording_mailbox_failure(queue):
            check_imap(self.organisation.mail, self._mailbox_login())

    def mailbox_failure(self) -> MailboxFailure | None:
        """Return why the account's mailbox could not be read, if the last attempt has failed."""
        mailbox = self.organisation.mail.bounces
        if not mailbox:
            return None
        with MailQueue.open(self._folder, create=False) as queue:
            failure = queue.mailbox_failure(mailbox)
        if failure is None:
            return None
        failed_at, reason = failure
        problem = message_of(unreadable(mailbox, reason))
        return MailboxFailure(datetime.fromtimestamp(int(failed_at), UTC), problem)

    @contextmanager
    def _recording_mailbox_failure(self, queue: MailQueue) -> Generator[None]:
        """Store whether the block could read the mailbox, for `mailbox_failure`."""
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

    def account(self, election: Topic | None) -> MailAccount:
        """Return the account for an election's mail, or for mail about none."""
        if election is not None and is_practice(election.groups):
            return _PRACTICE_ACCOUNT
        return self.organisation.mail

    def sender(self, election: Topic | None) -> Sender:
        """Return whom an election's mail comes from."""
        return Sender(self.organisation.name, parse_email(self.account(election).sender))

    def transport(self, election: Topic | None) -> Transport:
        """Return where an election's mail goes. It connects with its first mail."""
        if election is not None and is_practice(election.groups):
            return self.outbox(election.name)
        if not self.organisation.mail.is_set_up:
            raise local_error(
                "no mail account is set up; store one with `quorate organisation set`",
                code="mail-no-account",
            )
        transport = SmtpTransport(self.organisation.mail, self._login())
        return WatchedTransport(transport, self._health)

    def _mail_password(self) -> str:
        return load_password(self._folder) if self._password is None else self._password

    def _mailbox_login(self) -> Login:
        """Return the login for the mailbox. A sign-in's tokens go only to its own servers."""
        account = self.organisation.mail
        sign_in = self.sign_in()
        if sign_in and account.has_imap_mailbox and not sign_in.cloud.has_mailbox(account.bounces):
            raise unreadable(account.bounces, "the sign-in to Microsoft 365 is not for this server")
        return self._login()

    def _login(self) -> Login:
        """Return the account's login: its token command, its sign-in, or else its password."""
        account = self.organisation.mail
        if not account.token_command:
            if sign_in := self.sign_in():
                return login_of(self._folder, sign_in)
            return Login(account.user, self._mail_password())
        run_command = self._run_command
        if run_command is None:
            raise LocalError("the mail account has a token command: give Mailer a `run_command`")

        def token() -> str:
            try:
                return run_command(account.token_command)
            except OSError as error:
                problem = f"the token command failed: {error}"
                raise local_error(problem, code="mail-token-failed", reason=str(error)) from None

        return Login(account.user or account.sender, token=token)


def _wait_for_turn(queue: MailQueue, account: MailAccount) -> None:
    """Wait until the account's rate allows a mail. Raises LocalError at its daily limit."""
    now = time.time()
    pacer = Pacer(account, queue.handovers(now, account.daily_limit or 1))
    if pacer.limit_allows_at() > now:
        problem = (
            f"the daily limit of {account.daily_limit} mails is reached; try again later, or "
            "raise the limit if your provider allows more"
        )
        raise local_error(problem, code="mail-limit-reached", limit=account.daily_limit)
    time.sleep(max(pacer.rate_allows_at() - now, 0))


def describe_reason(reason: str) -> Message:
    """Return a run's `reason` as a message for the officer."""
    if isinstance(reason, Message):
        return reason
    if explanation := explain_sending_limit(reason):
        return explanation
    problem = f"the mail server did not take the mail: {reason}"
    return Message(problem, code="mail-not-taken", reply=reason)


def _mark_bounces(queue: MailQueue, batch: Batch, bounces: Mapping[str, Bounce]) -> int:
    """Record a batch's bounces, given by token, and return how many are new.

    If many came back without proof of a wrong address, only proof blames one.
    """
    unproven = sum(bounce.is_doubtful or not bounce.is_address_wrong for bounce in bounces.values())
    needs_proof = are_too_many(unproven, batch.counts)
    new_bounces = 0
    for token, bounce in bounces.items():
        is_excused = needs_proof and bounce.is_doubtful
        state = State.BOUNCED if bounce.is_address_wrong and not is_excused else State.RETURNED
        if queue.mark_bounced(token, state, bounce.reason, time.time()):
            new_bounces += 1
    return new_bounces

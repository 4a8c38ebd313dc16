"""Reads bounces from a mailbox, which it never changes: IMAP over TLS, an mbox file or a Maildir.

A bounce is a server's report that a mail could not be delivered. It is matched by the Message-ID
that it quotes. Amazon SES replaces that with an id from its reply to us, so that id and our MIME
boundary count too. All are random, so only somebody who has seen the mail can forge a bounce.
Reports of a delay, replies and out-of-office notes are not bounces.
"""

import imaplib
import mailbox
import re
import unicodedata
from base64 import b64encode
from collections.abc import Generator, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from datetime import UTC, datetime
from email import message_from_bytes
from email.message import Message as MimeMessage
from pathlib import Path
from typing import NamedTuple

from quorate_client.errors import LocalError, local_error
from quorate_office.mail.login import Login, tls_context
from quorate_office.mail.message import BOUNDARY, MESSAGE_ID
from quorate_office.mail.queue import DAY_S
from quorate_office.mail.replies import (
    clean_reply,
    explanation_in,
    is_wrong_address,
    proves_wrong_address,
)
from quorate_office.organisation.mail_account import IMAP_PORTS, MailAccount, parse_server

MAX_BOUNCE_BYTES = 128 << 10
"""Only the beginning of each message is read."""
MAX_IMAP_MESSAGES = 20_000
IMAP_TIMEOUT_S = 60
CHECK_TIMEOUT_S = 10
"""Shorter, because an officer waits for the check."""
_FETCH_AT_ONCE = 50
_CANDIDATES = 'OR OR FROM "mailer-daemon" FROM "postmaster" HEADER Content-Type "report"'
"""The IMAP search for messages that may be bounces."""
_MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split()  # noqa: SIM905
"""IMAP needs the English names, which `strftime` gives only in some locales."""
_END_OF_HEADERS = re.compile(rb"\n\r?\n")
_DAEMON = re.compile(r"(?i)\b(mailer-daemon|postmaster)\b")
_DELAY = re.compile(r"(?i)delay|warning|verzöger")
_SES_ID = re.compile(rb"<([\w-]{16,100})@[\w.-]{0,100}amazonses\.com>")
_QUOTED_HEADER = re.compile(r"(?im)^[> ]{0,8}(?:received|return-path|message-id|from|dkim-\w+):")
"""Finds where a bounce's own text ends, and its copy of our mail begins."""
_SMTP_REPLY = re.compile(r"\b[45]\d\d[ -][45]\.\d.*")
_HTML_TAG = re.compile(r"<[^<>]{1,1000}>")
_WORD = re.compile(r"[^\W\d]{2}")
_MODIFIED_UTF7 = re.compile(r"([ -%'-~]|&([A-Za-z0-9+,]{3,})?-)*")


class Bounce(NamedTuple):
    """A mail that could not be delivered.

    Attributes:
        token: the delivery's, or empty if the bounce does not quote it.
        reason: what the server said.
        is_address_wrong: the report blames the address, and not a cause that may pass.
        provider_id: the id that the provider gave the mail in place of ours, or empty.
        is_doubtful: it blames the address in a way that a sender's trouble can also cause.
    """

    token: str
    reason: str
    is_address_wrong: bool = True
    provider_id: str = ""
    is_doubtful: bool = False


class _Failure(NamedTuple):
    """A reported failure. `evidence` is all that the report says about the cause."""

    reason: str
    evidence: str


def read_bounces(account: MailAccount, login: Login, since: float) -> Iterator[Bounce]:
    """Yield the bounces in the account's mailbox, at least from `since` on. Raises LocalError."""
    with _as_local_error(account, login):
        if account.has_imap_mailbox:
            messages = _from_imap(account, login, since)
        else:
            messages = _from_disk(account.bounces)
        for content in messages:
            if bounce := parse_bounce(content):
                yield bounce


def check_imap(account: MailAccount, login: Login) -> None:
    """Log in, and open the folder. Raises LocalError."""
    with _as_local_error(account, login), _imap_folder(account, login, CHECK_TIMEOUT_S):
        pass


@contextmanager
def _as_local_error(account: MailAccount, login: Login) -> Generator[None]:
    """Report a failure to read the mailbox as a LocalError, without the login's secrets."""
    try:
        yield
    except (OSError, UnicodeError, imaplib.IMAP4.error, mailbox.Error) as error:
        detail = error.args[0] if error.args else ""  # imaplib may pass on the server's bytes
        text = detail.decode(errors="replace") if isinstance(detail, bytes) else str(error)
        reason = clean_reply(login.redact(getattr(error, "strerror", "") or text))
        raise unreadable(account.bounces, reason) from None


def parse_bounce(content: bytes) -> Bounce | None:
    """Return what a message reports, if that is the failure of one of our mails (RFC 3464)."""
    body = _END_OF_HEADERS.split(content, maxsplit=1)[-1]
    token_match = MESSAGE_ID.search(content) or BOUNDARY.search(body)
    token = token_match[1].decode() if token_match else ""
    ses_ids = [ses_id.decode() for ses_id in _SES_ID.findall(content)]
    if not token and not ses_ids:
        return None
    try:
        message = message_from_bytes(content)
        reports = [part for part in message.walk() if "Action" in part and "Status" in part]
        prose = _prose_of(message)
        failure = (
            _failure_in_reports(reports, prose) if reports else _failure_in_prose(message, prose)
        )
    except (RecursionError, ValueError):
        return None
    # A bounce that SES has sent has an id of the same form itself.
    quoted_ids = [ses_id for ses_id in ses_ids if ses_id not in _field(message, "Message-ID")]
    if failure is None or not failure.reason or not (token or quoted_ids):
        return None
    is_address_wrong = is_wrong_address(failure.evidence)
    return Bounce(
        token=token,
        reason=clean_reply(failure.reason),
        is_address_wrong=is_address_wrong,
        provider_id=quoted_ids[0] if quoted_ids else "",
        is_doubtful=is_address_wrong and not proves_wrong_address(failure.evidence),
    )


def _failure_in_reports(reports: Sequence[MimeMessage], prose: str) -> _Failure | None:
    """Return the first failure among a message's delivery status reports."""
    for report in reports:
        if _field(report, "Action").lower().startswith("failed"):
            diagnosis = _field(report, "Diagnostic-Code").removeprefix("smtp;")
            status = _field(report, "Status")
            reason = diagnosis
            if not _WORD.search(diagnosis):
                reason = f"{diagnosis or status} {explanation_in(prose)}".strip()
            return _Failure(reason, f"{status} {reason}")
    return None


def _failure_in_prose(message: MimeMessage, prose: str) -> _Failure | None:
    """Return the failure that a server reports in plain text, without a status report."""
    subject = _field(message, "Subject")
    if not _DAEMON.search(_field(message, "From")) or _DELAY.search(subject):
        return None
    reply = _SMTP_REPLY.search(prose)
    reason = reply[0] if reply else explanation_in(prose)
    return _Failure(reason or subject or "returned", prose.strip() or subject)


def _prose_of(message: MimeMessage) -> str:
    """Return the text that a bounce has for people, without its copy of our mail."""
    parts = (part for part in message.walk() if part.get_content_maintype() != "multipart")
    first_part = next(parts, message)
    if first_part.get_content_maintype() != "text":  # it may be our mail, with its code
        return ""
    payload = first_part.get_payload(decode=True)
    text = payload.decode(errors="replace") if isinstance(payload, bytes) else ""
    if first_part.get_content_subtype() == "html":
        text = _HTML_TAG.sub(" ", text)
    return _QUOTED_HEADER.split(text, maxsplit=1)[0]


def _field(part: MimeMessage, name: str) -> str:
    return str(part.get(name, "")).strip()


def _from_disk(name: str) -> Iterator[bytes]:
    path = Path(name)
    if not path.is_file() and not (path / "new").is_dir():
        raise unreadable(name, "there is no mbox file or Maildir")
    mailbox_type = mailbox.Maildir if path.is_dir() else mailbox.mbox
    box = mailbox_type(path, create=False)
    with closing(box):
        for key in box.iterkeys():
            # Another program may move or delete a message meanwhile.
            with suppress(KeyError, FileNotFoundError), closing(box.get_file(key)) as file:
                yield file.read(MAX_BOUNCE_BYTES)


@contextmanager
def _imap_folder(account: MailAccount, login: Login, timeout_s: float) -> Generator[imaplib.IMAP4]:
    server = parse_server(account.bounces, IMAP_PORTS)
    context = tls_context(account.ca)
    with imaplib.IMAP4_SSL(
        server.host, server.port, ssl_context=context, timeout=timeout_s
    ) as imap:
        if login.token is None and "AUTH=PLAIN" not in imap.capabilities:
            imap.login(_quoted(login.user), login.password)
        else:
            _authenticate(imap, login)
        status, _ = imap.select(_quoted(_folder_name(server.path or "INBOX")), readonly=True)
        if status != "OK":
            raise unreadable(account.bounces, "there is no such folder")
        yield imap


def _authenticate(imap: imaplib.IMAP4, login: Login, *, is_retry: bool = False) -> None:
    """Log in with SASL. A refused token is renewed and tried once more."""
    mechanism, responses = login.sasl(["PLAIN"], is_retry=is_retry)
    try:
        imap.authenticate(mechanism, lambda _: responses.pop() if responses else b"")
    except imaplib.IMAP4.error:
        if is_retry or login.renew is None:
            raise
        _authenticate(imap, login, is_retry=True)


def _folder_name(name: str) -> str:
    """Return a name in IMAP's modified UTF-7 (RFC 3501 section 5.1.3), unless it is already."""

    def encode_run(run: re.Match[str]) -> str:
        encoded = b64encode(run[0].encode("utf-16-be"), altchars=b"+,").decode()
        return f"&{encoded.rstrip('=')}-"

    if _MODIFIED_UTF7.fullmatch(name):
        return name
    escaped = unicodedata.normalize("NFC", name).replace("&", "&-")
    return re.sub("[^ -~]+", encode_run, escaped)


def _from_imap(account: MailAccount, login: Login, since: float) -> Iterator[bytes]:
    day = datetime.fromtimestamp(since - DAY_S, UTC)  # the server has its own time zone
    with _imap_folder(account, login, IMAP_TIMEOUT_S) as imap:
        date = f"{day.day}-{_MONTHS[day.month - 1]}-{day.year}"
        status, matches = imap.search(None, f"SINCE {date} {_CANDIDATES}")
        if status != "OK":
            raise unreadable(account.bounces, "the server refused to search it")
        numbers = (matches[0] or b"").decode().split()[-MAX_IMAP_MESSAGES:]
        for first in range(0, len(numbers), _FETCH_AT_ONCE):
            message_set = ",".join(numbers[first : first + _FETCH_AT_ONCE])
            _, parts = imap.fetch(message_set, f"(BODY.PEEK[]<0.{MAX_BOUNCE_BYTES}>)")
            yield from (part[1] for part in parts if isinstance(part, tuple))


def _quoted(text: str) -> str:
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


def unreadable(name: str, reason: str) -> LocalError:
    """Return the error for a mailbox that cannot be read."""
    text = f"returned mail cannot be read from {name}: {reason}"
    return local_error(text, code="mail-bounces-unreadable", mailbox=name, reason=reason)

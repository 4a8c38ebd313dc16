"""Reads bounces from a mailbox, which it never changes: IMAP over TLS, an mbox file or a Maildir.

A bounce is matched by the Message-ID that it quotes. That is random, so only somebody who has seen
the mail can forge one. Reports of a delay, replies and out-of-office notes are no bounces.
"""

import imaplib
import mailbox
import re
from collections.abc import Iterator
from contextlib import closing, suppress
from datetime import UTC, datetime
from email import message_from_bytes
from email.message import Message as MimeMessage
from pathlib import Path
from typing import NamedTuple

from quorate_client.errors import LocalError, local_error
from quorate_office.mail.login import Login, tls_context
from quorate_office.mail.message import MESSAGE_ID
from quorate_office.mail.queue import DAY_S
from quorate_office.mail.replies import clean_reply
from quorate_office.mail_account import IMAP_PORTS, MailAccount, parse_server

MAX_BOUNCE_BYTES = 128 << 10
"""Of each message, only the beginning is read."""
MAX_IMAP_MESSAGES = 20_000
IMAP_TIMEOUT_S = 60
_FETCH_AT_ONCE = 50
_CANDIDATES = 'OR OR FROM "mailer-daemon" FROM "postmaster" HEADER Content-Type "report"'
_MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split()  # noqa: SIM905 - in any locale
_DAEMON = re.compile(r"(?i)\b(mailer-daemon|postmaster)\b")
_DELAY = re.compile(r"(?i)delay|warning|verzöger")


class Bounce(NamedTuple):
    """The token of a mail that could not be delivered, and the reason."""

    token: str
    reason: str


def read_bounces(account: MailAccount, login: Login, since: float) -> Iterator[Bounce]:
    """Yield the bounces in the account's mailbox, at least from `since` on. Raises LocalError."""
    is_imap = "://" in account.bounces
    try:
        messages = _from_imap(account, login, since) if is_imap else _from_disk(account.bounces)
        yield from filter(None, map(parse_bounce, messages))
    except (OSError, UnicodeError, imaplib.IMAP4.error, mailbox.Error) as error:
        reason = clean_reply(login.redact(getattr(error, "strerror", "") or str(error)))
        raise _unreadable(account.bounces, reason) from None


def parse_bounce(content: bytes) -> Bounce | None:
    """Return what a message reports, if that is the failure of one of our mails (RFC 3464)."""
    if not (quoted := MESSAGE_ID.search(content)):
        return None
    try:
        message = message_from_bytes(content)
        reports = [part for part in message.walk() if "Action" in part and "Status" in part]
    except (RecursionError, ValueError):
        return None
    if reports:
        failed = [part for part in reports if _field(part, "Action").lower().startswith("failed")]
        reason = failed and (_field(failed[0], "Diagnostic-Code") or _field(failed[0], "Status"))
    else:  # some servers write only prose
        subject = _field(message, "Subject")
        is_failure = _DAEMON.search(_field(message, "From")) and not _DELAY.search(subject)
        reason = (subject or "returned") if is_failure else ""
    if not reason:
        return None
    return Bounce(quoted[1].decode(), clean_reply(reason.removeprefix("smtp;")))


def _field(part: MimeMessage, name: str) -> str:
    return str(part.get(name, "")).strip()


def _from_disk(name: str) -> Iterator[bytes]:
    path = Path(name)
    if not path.is_file() and not (path / "new").is_dir():
        raise _unreadable(name, "there is no mbox file or Maildir")
    box = (mailbox.Maildir if path.is_dir() else mailbox.mbox)(path, create=False)
    with closing(box):
        for key in box.iterkeys():
            with suppress(KeyError, FileNotFoundError), closing(box.get_file(key)) as file:
                yield file.read(MAX_BOUNCE_BYTES)


def _from_imap(account: MailAccount, login: Login, since: float) -> Iterator[bytes]:
    server, context = parse_server(account.bounces, IMAP_PORTS), tls_context(account.ca)
    day = datetime.fromtimestamp(since - DAY_S, UTC)  # the server has its own time zone
    with imaplib.IMAP4_SSL(
        server.host, server.port, ssl_context=context, timeout=IMAP_TIMEOUT_S
    ) as imap:
        if login.token is None and "AUTH=PLAIN" not in imap.capabilities:
            imap.login(_quoted(login.user), login.password)
        else:
            mechanism, responses = login.sasl(["PLAIN"])
            imap.authenticate(mechanism, lambda _: responses.pop() if responses else b"")
        if imap.select(_quoted(server.path or "INBOX"), readonly=True)[0] != "OK":
            raise _unreadable(account.bounces, "there is no such folder")
        date = f"{day.day}-{_MONTHS[day.month - 1]}-{day.year}"
        status, found = imap.search(None, f"SINCE {date} {_CANDIDATES}")
        if status != "OK":
            raise _unreadable(account.bounces, "the server refused to search it")
        numbers = (found[0] or b"").decode().split()[-MAX_IMAP_MESSAGES:]
        for first in range(0, len(numbers), _FETCH_AT_ONCE):
            wanted = ",".join(numbers[first : first + _FETCH_AT_ONCE])
            _, parts = imap.fetch(wanted, f"(BODY.PEEK[]<0.{MAX_BOUNCE_BYTES}>)")
            yield from (part[1] for part in parts if isinstance(part, tuple))


def _quoted(text: str) -> str:
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


def _unreadable(name: str, reason: str) -> LocalError:
    return local_error(
        f"{name}: cannot read bounces: {reason}",
        code="mail-bounces-unreadable",
        mailbox=name,
        reason=reason,
    )

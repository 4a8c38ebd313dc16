"""A mail, and its encoding as a MIME message.

The parts are joined here: `email.message.EmailMessage` parses every header that it is given,
and takes longer for one mail than everything else together. On Python 3.11.7 it also turned an
encoded word in a subject into a real `Bcc:` header.

No user's text reaches a header as it is. It is made one line, and encoded by RFC 2047 unless it is
plain ASCII that cannot be mistaken for an encoded word.
"""

import re
from base64 import encodebytes
from binascii import b2a_qp
from email.header import Header
from email.utils import formatdate, quote
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

from quorate_client.files.io import read_file
from quorate_counting.display import visible

MESSAGE_ID = re.compile(rb"<quorate\.([0-9a-f]{32})@")
"""Finds our Message-IDs in a bounce. The group is a delivery's token."""
BOUNDARY = re.compile(rb'multipart/alternative;\s+boundary="=_([0-9a-f]{32})"')
"""Finds the same token where a provider has replaced the Message-ID."""
LOGO_ID = "logo@quorate.invalid"
"""The Content-ID by which the HTML shows the attached logo."""
MAX_LOGO_BYTES = 100 << 10
"""Every mail carries the logo, so a larger one is left out."""
_LOGO_TYPES = {".png": "png", ".jpg": "jpeg", ".jpeg": "jpeg"}  # many mail programs show no other
_MAX_LINE_BYTES = 998  # RFC 5322 section 2.1.1


class Mail(NamedTuple):
    """One mail. `to` is a bare address."""

    to: str
    subject: str
    text: str
    html: str
    logo: str = ""
    """The MIME part that the HTML refers to, from `logo_part`."""
    attachment: str = ""
    """A MIME part from `page_part`."""

    @property
    def link(self) -> str:
        """The address behind the mail's button."""
        match = re.search(r'<a href="([^"]*)"', self.html)
        return match[1].replace("&amp;", "&") if match else ""

    @property
    def language(self) -> str:
        """The language that its HTML states."""
        match = re.search('<html lang="([a-z]+)"', self.html)
        return match[1] if match else ""


class Sender(NamedTuple):
    """The organisation's name, which may be empty, and its validated address."""

    name: str
    address: str


def one_line(text: str) -> str:
    """Return a text with single spaces for its line breaks, and no control characters."""
    return visible(" ".join(text.split()))


def logo_part(file: Path) -> str:
    """Return a logo as a MIME part, or "" if there is none that suits mail. Raises LocalError."""
    subtype = _LOGO_TYPES.get(file.suffix.lower())
    if not subtype or not file.is_file() or file.stat().st_size > MAX_LOGO_BYTES:
        return ""
    lines = (
        f"Content-Type: image/{subtype}",
        "Content-Transfer-Encoding: base64",
        f"Content-ID: <{LOGO_ID}>",
        f'Content-Disposition: inline; filename="logo.{subtype}"',
        "",
        *encodebytes(read_file(file, limit=MAX_LOGO_BYTES)).decode().splitlines(),
    )
    return "\r\n".join(lines)


def page_part(page: bytes, file_name: str) -> str:
    """Return an HTML page in UTF-8 as a MIME part to attach. `file_name` is no user's text."""
    lines = (
        "Content-Type: text/html; charset=utf-8",
        "Content-Transfer-Encoding: base64",
        f'Content-Disposition: attachment; filename="{file_name}"',
        "",
        *encodebytes(page).decode().splitlines(),
    )
    return "\r\n".join(lines)


def encode(mail: Mail, sender: Sender, token: str, language: str) -> bytes:
    """Return a mail as it is sent. `mail.to` must come from `parse_email`.

    `token` goes into the Message-ID and the MIME boundary, by which a bounce is recognised.
    """
    html = _part("html", mail.html)
    if mail.logo:
        html = _multipart('related; type="text/html"', f"=_related_{token}", html, mail.logo)
    body = _multipart("alternative", f"=_{token}", _part("plain", mail.text), html)
    if mail.attachment:
        body = _multipart("mixed", f"=_mixed_{token}", body, mail.attachment)
    lines = (
        f"From: {_from_header(sender)}",
        f"To: {mail.to}",
        f"Subject: {_header(one_line(mail.subject), 'Subject')}",
        f"Date: {formatdate(usegmt=False, localtime=True)}",
        f"Message-ID: <quorate.{token}@{sender.address.rpartition('@')[2]}>",
        "Auto-Submitted: auto-generated",
        f"Content-Language: {mail.language or language}",
        "MIME-Version: 1.0",
        body,
        "",
    )
    return "\r\n".join(lines).encode()


def _from_header(sender: Sender) -> str:
    name = one_line(sender.name)
    if not name:
        return sender.address
    if _is_plain(name):
        return f'"{quote(name)}" <{sender.address}>'
    return f"{_header(name, 'From')}\r\n <{sender.address}>"


def _multipart(subtype: str, boundary: str, *parts: str) -> str:
    body = "".join(f"--{boundary}\r\n{part}\r\n" for part in parts)
    return f'Content-Type: multipart/{subtype}; boundary="{boundary}"\r\n\r\n{body}--{boundary}--'


def _is_plain(text: str) -> bool:
    """Return whether a header can have a text without encoding. `=?` begins an encoded word."""
    return text.isascii() and "=?" not in text and len(text) < _MAX_LINE_BYTES // 2


@lru_cache(maxsize=16)  # most mails of a batch have the same subject and sender
def _header(text: str, name: str) -> str:
    charset = "us-ascii" if _is_plain(text) else "utf-8"
    return Header(text, charset, maxlinelen=76, header_name=name).encode(linesep="\r\n")


def _part(subtype: str, text: str) -> str:
    """Return a part's headers and body. Plain ASCII stays readable, with its links unbroken."""
    encoding = "7bit"
    lines = text.split("\n")
    if not text.isascii() or max(map(len, lines)) > _MAX_LINE_BYTES:
        encoding = "quoted-printable"
        lines = list(map(_quoted_printable, lines))
    content_type = f"Content-Type: text/{subtype}; charset=utf-8"
    return "\r\n".join([content_type, f"Content-Transfer-Encoding: {encoding}", "", *lines])


@lru_cache(maxsize=256)  # most lines are the same for every voter
def _quoted_printable(line: str) -> str:
    """Return a line in that encoding, which breaks it if it is long."""
    return b2a_qp(line.encode()).decode().replace("\n", "\r\n")

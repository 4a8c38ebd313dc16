"""Bounces are told from other mail, and read from each kind of mailbox without changing it."""

import mailbox
import socket
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor

import pytest

from quorate_client import LocalError
from quorate_office.mail.bounces import Bounce, parse_bounce, read_bounces
from quorate_office.mail.login import Login
from quorate_office.mail_account import MailAccount

TOKEN = "ab" * 16
QUOTED = f"Message-ID: <quorate.{TOKEN}@example.org>\n"
REPORT = f"""\
From: Mail Delivery System <MAILER-DAEMON@example.org>
Content-Type: multipart/report; report-type=delivery-status; boundary=b

--b
Content-Type: message/delivery-status

Reporting-MTA: dns; example.org

Final-Recipient: rfc822; ada@example.org
Action: failed
Status: 5.1.1
Diagnostic-Code: smtp; 550 5.1.1 no
    such user

--b
Content-Type: text/rfc822-headers

{QUOTED}
--b--
""".encode()
BOUNCE = Bounce(TOKEN, "550 5.1.1 no such user")


@pytest.mark.parametrize(
    "content",
    [
        REPORT.replace(b"failed", b"delayed"),
        REPORT.replace(b"quorate.", b"other."),
        f"From: ada@example.org\nSubject: Out of office\n\n{QUOTED}".encode(),
        f"From: postmaster@example.org\nSubject: Warning: delayed\n\n{QUOTED}".encode(),
        b"\xff\0" + QUOTED.encode(),
    ],
    ids=["delay", "another's mail", "reply", "delay in prose", "no mail"],
)
def test_other_mail_is_no_bounce(content):
    assert parse_bounce(content) is None


@pytest.mark.parametrize("kind", [mailbox.mbox, mailbox.Maildir])
def test_a_mailbox_on_disk_is_read(tmp_path, kind):
    account = MailAccount(bounces=str(tmp_path / "box"))
    with pytest.raises(LocalError, match="no mbox file or Maildir"):
        list(read_bounces(account, Login(), 0))
    box = kind(account.bounces)
    for content in (b"Subject: Hello\n\n", REPORT):
        box.add(content)
    box.close()
    assert list(read_bounces(account, Login(), 0)) == [BOUNCE]


def serve_imap(listener, context):
    """Answer one session of a mailbox that has REPORT, and return its commands."""
    answers = {
        b"CAPABILITY": b"* CAPABILITY IMAP4rev1 AUTH=PLAIN\r\n",
        b"EXAMINE": b"* 7 EXISTS\r\n",
        b"SEARCH": b"* SEARCH 7\r\n",
        b"FETCH": b"* 7 FETCH (BODY[]<0> {%d}\r\n%s)\r\n" % (len(REPORT), REPORT),
        b"LOGOUT": b"* BYE\r\n",
    }
    commands, (plain, _) = [], listener.accept()
    with plain, context.wrap_socket(plain, server_side=True) as tls, tls.makefile("rb") as lines:
        tls.sendall(b"* OK\r\n")
        for line in lines:
            tag, command, *rest = line.split()
            if command == b"AUTHENTICATE":
                tls.sendall(b"+ \r\n")
                rest = [b64decode(next(lines))]
            commands.append((command, *rest[:1]))
            tls.sendall(answers.get(command, b"") + tag + b" OK done\r\n")
            if command == b"LOGOUT":
                break
    return commands


def test_imap_needs_a_trusted_certificate_and_only_reads(tls):
    login = Login("vote", "secret")
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as thread:
        listener.settimeout(60)
        url = f"imaps://127.0.0.1:{listener.getsockname()[1]}/Returned"
        thread.submit(serve_imap, listener, tls.context)
        with pytest.raises(LocalError, match="certificate"):
            list(read_bounces(MailAccount(bounces=url), login, 1e9))
        session = thread.submit(serve_imap, listener, tls.context)
        assert list(read_bounces(MailAccount(bounces=url, ca=tls.ca), login, 1e9)) == [BOUNCE]
    assert {(b"AUTHENTICATE", b"\0vote\0secret"), (b"EXAMINE", b'"Returned"')} < {*session.result()}

"""Bounces are told from other mail, and read from each kind of mailbox without changing it."""

import json
import mailbox
import socket
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest

from quorate_cli.main import main
from quorate_client import LocalError
from quorate_office.mail import Delivery, Kind, Mail, Mailer, State
from quorate_office.mail.account import save_account
from quorate_office.mail.bounces import Bounce, parse_bounce, read_bounces
from quorate_office.mail.deliveries import is_sender_suspect
from quorate_office.mail.login import Login
from quorate_office.mail.message import Sender, encode
from quorate_office.mail.queue import MailQueue
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation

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
def test_reply_or_delay_report_is_not_read_as_a_bounce(content):
    assert parse_bounce(content) is None


@pytest.mark.parametrize(
    ("status", "reply", "is_wrong"),
    [
        ("5.1.1", "550 5.1.1 no such user; see our policy", True),
        ("5.0.0", "550 5.2.1 the account is disabled", True),
        ("5.4.4", "Host not found", True),
        ("5.5.0", "550 mailbox unavailable: spam@example.org", True),
        ("5.2.2", "552 5.2.2 sorry", False),
        ("5.0.0", "552 Mailbox is full", False),
        ("5.7.1", "550 5.7.1 no", False),
        ("5.0.0", "554 Your host 5.1.1.7 is blocked", False),
        ("5.1.8", "553 5.1.8 bad sender", False),
        ("4.4.7", "no answer for five days", False),
    ],
)
def test_only_a_permanent_failure_of_the_address_makes_it_wrong(status, reply, is_wrong):
    report = REPORT.replace(b"550 5.1.1 no\n    such user", reply.encode())
    report = report.replace(b"Status: 5.1.1", f"Status: {status}".encode())
    prose = f"From: postmaster@example.org\n\n{status} {reply}\n\n{QUOTED}\nOur spam policy"
    is_doubtful = is_wrong and status != "5.1.1"
    assert parse_bounce(report) == Bounce(TOKEN, reply, is_wrong, is_doubtful=is_doubtful)
    assert parse_bounce(prose.encode()).is_address_wrong == is_wrong


LIMIT = "Domain example.org has sent too much this hour. Message discarded."


def vague_report(prose, token=TOKEN, status="5.0.0"):
    """Return a report whose only explanation is its text for people."""
    report = REPORT.decode().replace(TOKEN, token).replace("Status: 5.1.1", f"Status: {status}")
    report = report.replace("Diagnostic-Code: smtp; 550 5.1.1 no\n    such user\n", "")
    return report.replace("--b\n", f"--b\nContent-Type: text/plain\n\n{prose}\n--b\n", 1).encode()


@pytest.mark.parametrize(
    "prose",
    [
        f"This is a robot.\n\nThese have failed:\n\n  ada@example.org\n    {LIMIT}\n\nSorry.",
        f"This is a robot.\n\n<ada@example.org>: {LIMIT}",
        f"Not delivered to:\n\nada@example.org\n\n{LIMIT}\n\nSorry.",
        LIMIT,
    ],
)
def test_bounce_without_evidence_blames_no_address_and_shows_its_own_sentence(prose):
    assert parse_bounce(vague_report(prose)) == Bounce(TOKEN, f"5.0.0 {LIMIT}", False)
    plain = f"From: postmaster@example.org\nSubject: Failed\n\n{prose}\n\n{QUOTED}"
    assert parse_bounce(plain.encode()) == Bounce(TOKEN, LIMIT, False)


def test_reason_of_a_bounce_never_quotes_the_mail_that_came_back():
    ours = "Content-Type: message/rfc822\n\nSubject: Vote\n\nYour code is 1234"
    report = vague_report("MARK").replace(b"Content-Type: text/plain\n\nMARK", ours.encode())
    assert parse_bounce(report).reason == "5.0.0"


class Mailing:
    """Ten invitations that were sent, and the mailbox that they come back to."""

    def __init__(self, folder):
        self.tokens = [f"{number:032x}" for number in range(10)]
        sent = [
            Delivery(token, token, f"{token}@example.org", "", token, State.SENT)
            for token in self.tokens
        ]
        with MailQueue.open(folder) as queue:
            queue.save(None, sent, election="board", kind=Kind.INVITATION, identity="", now=0)
        self.box = mailbox.Maildir(folder / "box")
        self.mailer = Mailer(folder, Organisation(mail=MailAccount(bounces=str(folder / "box"))))

    def come_back(self, count, prose, status="5.0.0"):
        for _ in range(count):
            self.box.add(vague_report(prose, self.tokens.pop(), status))
        assert self.mailer.read_bounces() == count
        return self.mailer.batches()[0].counts


def test_many_bounces_without_proof_excuse_the_addresses_that_they_blame(tmp_path):
    mailing = Mailing(tmp_path)
    counts = mailing.come_back(2, "550 mailbox unavailable")
    assert counts == {State.SENT: 8, State.BOUNCED: 2}
    assert not is_sender_suspect(counts)
    counts = mailing.come_back(2, "550 mailbox unavailable")
    assert counts == {State.SENT: 6, State.RETURNED: 4}
    assert is_sender_suspect(counts)


def test_many_bounces_with_proof_blame_the_addresses(tmp_path):
    counts = Mailing(tmp_path).come_back(5, "Gone", status="5.1.1")
    assert counts == {State.SENT: 5, State.BOUNCED: 5}
    assert not is_sender_suspect(counts)


def test_status_suspects_the_sender_when_many_mails_come_back(tmp_path, capsys):
    Mailing(tmp_path).come_back(4, LIMIT)
    assert main(["mail", "status", "--codes", str(tmp_path / "letters.csv")]) == 0
    output = capsys.readouterr()
    assert LIMIT in output.out
    assert "4 mails came back" in output.err
    assert "`quorate mail resend board`" in output.err


@pytest.mark.parametrize("quotes_boundary", [False, True])
def test_a_bounce_is_matched_when_the_provider_has_replaced_the_message_id(
    tmp_path, quotes_boundary
):
    ses = "0100018c5e3a1b2c-5d6e7f80-1a2b-4c3d-8e9f-0a1b2c3d4e5f-000000"
    reply = "250 queued" if quotes_boundary else f"250 Ok {ses}"
    with MailQueue.open(tmp_path) as queue:
        sent = [Delivery("ada", "Ada", "ada@example.org", "", TOKEN, State.SENT, reply)]
        queue.save(None, sent, election="board", kind=Kind.INVITATION, identity="", now=0)
    mail = encode(Mail("ada@example.org", "", "", ""), Sender("", "v@example.org"), TOKEN, "en")
    quoted = f"Message-ID: <{ses}@email.amazonses.com>\n".encode()
    quoted += mail[mail.index(b"MIME-Version") :] if quotes_boundary else b""
    own = f"Message-ID: <{ses[::-1]}@email.amazonses.com>\n".encode()
    box = mailbox.Maildir(tmp_path / "box")
    box.add(own + REPORT.replace(QUOTED.encode(), quoted).replace(b"5.1.1", b"5.2.2"))
    mailer = Mailer(tmp_path, Organisation(mail=MailAccount(bounces=str(tmp_path / "box"))))
    assert (mailer.read_bounces(), mailer.read_bounces()) == (1, 0)
    assert mailer.batches()[0].counts == {State.RETURNED: 1}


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
            commands.append((command, b" ".join(rest)))
            tls.sendall(answers.get(command, b"") + tag + b" OK done\r\n")
            if command == b"LOGOUT":
                break
    return commands


def test_imap_needs_a_trusted_certificate_and_only_reads(tls):
    login = Login("vote", "secret")
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as thread:
        listener.settimeout(60)
        url = f"imaps://127.0.0.1:{listener.getsockname()[1]}/Rückläufer & Co"
        thread.submit(serve_imap, listener, tls.context)
        with pytest.raises(LocalError, match="certificate"):
            list(read_bounces(MailAccount(bounces=url), login, 1e9))
        session = thread.submit(serve_imap, listener, tls.context)
        assert list(read_bounces(MailAccount(bounces=url, ca=tls.ca), login, 1e9)) == [BOUNCE]
    folder = b'"R&APw-ckl&AOQ-ufer &- Co"'
    assert {(b"AUTHENTICATE", b"\0vote\0secret"), (b"EXAMINE", folder)} < {*session.result()}


@pytest.mark.long
def test_saving_tests_imap_and_the_last_failure_is_shown_until_it_works(tls, tmp_path, capsys):
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as thread:
        listener.settimeout(60)
        account = MailAccount(user="vote", bounces=f"imaps://127.0.0.1:{listener.getsockname()[1]}")
        thread.submit(serve_imap, listener, tls.context)
        problem = save_account(tmp_path, lambda old: replace(old, mail=account), password="secret")  # noqa: S106
        assert "certificate" in problem
        assert Mailer(tmp_path).mailbox_failure().problem == problem
        assert main(["mail", "status", "--codes", str(tmp_path / "letters.csv"), "--json"]) == 0
        assert json.loads(capsys.readouterr().out)["mailbox_failure"]["message"] == problem
        thread.submit(serve_imap, listener, tls.context)
        trusting = replace(account, ca=tls.ca)
        assert save_account(tmp_path, lambda old: replace(old, mail=trusting)) is None
    assert Mailer(tmp_path).mailbox_failure() is None


@pytest.mark.long
def test_the_command_that_saves_the_account_tests_imap_too(tls, tmp_path, capsys):
    (password := tmp_path / "typed").write_text("secret")
    words = ["organisation", "set", "--folder", str(tmp_path)]
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as thread:
        listener.settimeout(60)
        url = f"imaps://127.0.0.1:{listener.getsockname()[1]}"
        thread.submit(serve_imap, listener, tls.context)
        login = ["--user", "vote", "--password-from", str(password)]
        assert main([*words, *login, "--bounces", url]) == 0
        assert "certificate" in capsys.readouterr().err
        session = thread.submit(serve_imap, listener, tls.context)
        assert main([*words, "--smtp-ca", str(tls.ca)]) == 0
    assert (b"EXAMINE", b'"INBOX"') in session.result()
    assert not capsys.readouterr().err
    assert Mailer(tmp_path).mailbox_failure() is None

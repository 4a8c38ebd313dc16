"""The desk's mail pages, with a real node and a real SMTP server."""

import re
import time
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from html import unescape
from itertools import count
from threading import Event

import httpx2
import pytest

from quorate_cli.main import main
from quorate_client import ActionOutcome, Client, Unauthenticated, WrittenElection
from quorate_counting.definition import Definition
from quorate_office.elections import drafting, practice
from quorate_office.mail import Mailer, State
from quorate_office.mail.queue import MailQueue
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.microsoft_account import save_cloud
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CodeList
from quorate_record.meetings import MeetingTerms
from support.nodes.cluster import LocalCluster, eventually
from support.pages.officer import open_desk
from support.services.mail_server import MailServer, text_of
from support.services.microsoft import APPLICATION, TENANT, USER, Microsoft, refusal

pytestmark = [pytest.mark.cluster, pytest.mark.long]

ADA, BEN, CYN = (f"{name}@example.org" for name in ("ada", "ben", "cyn"))
SITE = "https://vote.example.org"
_numbers = count()


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("desk-mail")
    (folder / "members.csv").write_text(f"name,email\nAda,{ADA}\nBen,{BEN}\nCyn,{CYN}\nEve,\n")
    with LocalCluster(folder / "cluster", nodes=1) as cluster:
        files = [str(folder / "members.csv"), "--codes", str(folder / "letters.csv")]
        assert main(["roll", "import", *files, "--cluster", str(cluster.folder)]) == 0
        yield folder


@pytest.fixture(scope="module")
def client(folder):
    with Client(folder / "cluster") as connected:
        yield connected


@pytest.fixture
def server(folder):
    with MailServer() as running:
        account = MailAccount(running.url, sender="vote@example.org")
        Organisation("Club", contact="Ida", site=SITE, mail=account).save(folder)
        yield running


@pytest.fixture
def election(client):
    ends_us = int((client.cluster_clock() + timedelta(days=9)).timestamp()) * 10**6
    question = {"id": "1", "text": "Who chairs?", "choices": ["Ann", "Bo"], "method": "plurality"}
    fields = {"title": "Board", "groups": ["members"], "ends": ends_us, "close_by_hand": True}
    definition = Definition.from_json({"version": 1, "questions": [question], **fields})
    name = f"board-{next(_numbers)}"
    client.put_draft(name, definition)
    client.announce_election(name, definition)
    return name


@contextmanager
def browser_at_desk(folder):
    with open_desk(folder) as link:
        here, _, secret = link.partition("/#")
        options = {"headers": {"Origin": here}, "follow_redirects": True, "timeout": 60}
        with httpx2.Client(base_url=here, **options) as browser:
            browser.post("/open", data={"secret": secret})
            yield browser


def await_page(desk, about, wanted):
    eventually(lambda: wanted in desk.get("/mail", params=about).text, wanted)


def change(folder, **settings):
    replace(Organisation.load(folder), **settings).save(folder)


def test_meeting_invitation_is_sent_from_the_desk(folder, client, server):
    assert client.put_meeting("agm", MeetingTerms(bytes(16), "Assembly", ("members",)))
    about = {"election": "agm"}
    with browser_at_desk(folder) as desk:
        page = desk.get("/mail", params=about).text
        assert "Back to the meeting" in page
        assert "kind=reminder" in page
        desk.post("/mail/write", data=about | {"do": "send", "sure": "yes"})
        await_page(desk, about, "The invitations are sent")
        assert f"{SITE}/?link=1&meeting=agm#" in text_of(server.to(ADA)[0])
        assert desk.get("/letters", params=about).status_code == 200
        paper = {"organisation": "Club", "entrances": SITE, "who": "not-mailed"}
        assert "1 letter is ready" in desk.post("/letters", data=about | paper).text


def test_members_without_mail_count_as_invited_once_their_letters_are_opened(
    folder, client, server, election
):
    definition = replace(client.get_election_details(election).definition, codes="election")
    written = WrittenElection(election := "with-own-codes", definition)
    created = drafting.create(client, written, codes=CodeList(folder / "letters.csv"))
    assert created.outcome == ActionOutcome.DONE
    about, page = {"election": election}, f"/election?name={election}"
    change(folder, mail=MailAccount())
    with browser_at_desk(folder) as desk:
        assert "Who provides your e-mail?" in desk.get("/mail", params=about).text
        account = {"provider": "other", "server": server.url, "sender": ADA, "do": "save"}
        assert "Send 3 e-mails" in desk.post("/settings/mail", data=about | account).text
        desk.post("/mail/write", data=about | {"do": "send", "sure": "yes"})
        await_page(desk, about, "The invitations are sent")
        paper = {"organisation": "Club", "entrances": SITE, "who": "not-mailed"}
        ready = desk.post("/letters", data=about | paper).text
        assert "Print 1 letter" in desk.get(page).text
        desk.get(unescape(re.findall('href="(/letters/print[^"]*)"', ready)[0]))
        assert not re.search("Print 1 letter|Invite the members", desk.get(page).text)


@pytest.mark.usefixtures("server")
def test_election_counts_as_invited_once_everybody_has_a_letter(folder, election):
    command = ["letters", str(folder / "letters.csv"), "--election", election]
    command += ["--cluster", str(folder / "cluster")]
    with browser_at_desk(folder) as desk:
        for some in (["--not-mailed"], []):
            assert main([*command, *some, "--output", str(folder / f"post-{len(some)}")]) == 0
            page = desk.get("/election", params={"name": election}).text
            assert ("Invite the members" in page) == bool(some)


def test_desk_sends_invitations_reminders_and_the_result(folder, client, server, election):
    about = {"election": election, "kind": "invitation"}
    words = about | {"subject": "Vote now", "text": "Our <b>words</b>"}
    send = {"do": "send", "sure": "yes"}
    server.script["RCPT", BEN].append("550 5.1.1 no such user")
    with browser_at_desk(folder) as desk:
        change(folder, site="http://127.0.0.1:1")
        assert "works on this computer only" in desk.get("/mail", params=about).text
        asked = desk.post("/mail/resend", data=about | {"name": "Ada"})
        assert "Send it anyway" in asked.text
        change(folder, site=SITE)
        assert desk.post("/mail/write", data=words | {"do": "send"}).status_code == 422
        injected = words | send | {"subject": "Vote\r\nBcc: x@example.org"}
        assert desk.post("/mail/write", data=injected).status_code == 422
        tested = desk.post("/mail/write", data=words | {"do": "test", "test": "ida@example.org"})
        assert "Our &lt;b&gt;words" in tested.text
        assert server.recipients == ["ida@example.org"]

        desk.post("/mail/write", data=words | send)
        await_page(desk, about, "The invitations are sent")
        page, codes = desk.get("/mail", params=about).text, CodeList(folder / "letters.csv")
        assert "no such user" in page
        assert not any(letter.code in page for letter in codes)
        assert "Our <b>words</b>" in text_of(server.to(ADA)[0])
        assert "2 of 3 sent" in desk.get("/mail").text

        paper = {"organisation": "Club", "entrances": SITE, "who": "not-mailed"}
        ready = desk.post("/letters", data=about | paper).text
        letters = desk.get(unescape(re.findall('href="(/letters/print[^"]*)"', ready)[0])).text
        assert {each.name for each in codes if f"Login name: {each.name}<" in letters} == {
            "Ben",
            "Eve",
        }
        assert desk.get("/letters/print", params={"folder": "cluster/.."}).status_code == 404

        desk.post("/mail/resend", data=about | {"name": "Ben"})
        eventually(lambda: server.to(BEN), "the mail is sent again")
        await_page(desk, about, "The invitations are sent")
        client.cast_vote(election, [[0]], by=client.voter_by_code("Ada", codes.get("Ada").code))
        about["kind"] = "reminder"
        [after] = re.findall(r'name="after" value="(\d+)"', desk.get("/mail", params=about).text)
        for _ in range(2):  # one form, sent twice
            desk.post("/mail/write", data=about | send | {"again": "yes", "after": after})
            await_page(desk, about, "The reminder is sent")
        assert server.recipients[1:] == [ADA, CYN, BEN, BEN, CYN]

        client.close_election(election)
        about["kind"] = "results"
        await_page(desk, about, "Send 3 e-mails")
        desk.post("/mail/write", data=about | send)
        await_page(desk, about, "The result is sent")
        assert "Ann" in text_of(server.to(ADA)[-1])

        name = practice.begin(client, folder)
        desk.post("/mail/write", data={"election": name, "do": "send"})
        await_page(desk, {"election": name}, "The invitations are sent")
        inbox = desk.get("/mail/outbox", params={"election": name, "mail": 1}).text
        assert f"code={CodeList(folder / 'letters.csv').get('Alex Sample').code}" in inbox
        assert len(server.recipients) == 9


def test_mail_that_the_senders_limit_has_returned_is_sent_again(folder, server, election):
    about = {"election": election, "kind": "invitation"}
    warning = "Many e-mails came back"

    def return_all():
        with MailQueue.open(folder) as queue:
            [batch] = queue.batches(election)
            for delivery in queue.deliveries(batch.id):
                queue.mark_bounced(delivery.token, State.RETURNED, "over the limit", time.time())

    with browser_at_desk(folder) as desk:
        desk.post("/mail/write", data=about | {"do": "send", "sure": "yes"})
        await_page(desk, about, "The invitations are sent")
        assert warning not in desk.get("/mail", params=about).text
        return_all()
        await_page(desk, about, warning)
        desk.post("/mail/resend", data=about | {"failed": "yes"})
        eventually(lambda: len(server.recipients) == 6, "the mail is sent again")
        await_page(desk, about, "The invitations are sent")
        assert warning not in desk.get("/mail", params=about).text
    assert sorted(server.recipients) == [ADA, ADA, BEN, BEN, CYN, CYN]


def test_restarted_desk_keeps_a_pause_and_continues_runs_and_schedules(folder, server, election):
    about, mailer = {"election": election, "kind": "invitation"}, Mailer(folder)
    send, has_begun, may_answer = about | {"do": "send", "sure": "yes"}, Event(), Event()
    server.script["DATA", ADA].append(lambda: has_begun.set() or (may_answer.wait(60) and None))
    account = Organisation.load(folder).mail
    with browser_at_desk(folder) as desk:
        desk.post("/mail/write", data=send)
        assert has_begun.wait(60)
        desk.post("/mail/pause", data=about)
        may_answer.set()
        await_page(desk, about, "2 e-mails are not sent yet")
        reminder = about | {"kind": "reminder"}
        assert desk.post("/mail/schedule", data=reminder | {"at": "2020-01-01"}).status_code == 422
        later = f"{datetime.now(UTC) + timedelta(days=3):%Y-%m-%dT%H:%M}"
        desk.post("/mail/schedule", data=reminder | {"at": later})
        assert len(mailer.reminders(election)) == 1

    mailer.set_reminders(election, [datetime.now(UTC)])
    with browser_at_desk(folder) as desk:
        await_page(desk, reminder, "The reminder is sent")
        assert "2 e-mails are not sent yet" in desk.get("/mail", params=about).text
        change(folder, mail=replace(account, daily_limit=1))
        desk.post("/mail/write", data=send)
        await_page(desk, about, "takes no more for now")
    assert server.recipients == [ADA, ADA, BEN, CYN]

    change(folder, mail=account)
    with browser_at_desk(folder):
        eventually(lambda: mailer.batches(election)[0].counts[State.SENT] == 3, "all are invited")
    assert server.recipients[4:] == [BEN, CYN]


def test_an_unreadable_mailbox_is_shown_on_saving_and_on_every_mail_page(folder, server, election):
    about, warning = {"election": election}, "cannot see which e-mails came back"
    account = {"provider": "other", "server": server.url, "sender": "vote@example.org"}
    not_imap = {"read_bounces": "yes", "bounces": server.url.replace("smtp://", "imaps://")}
    with browser_at_desk(folder) as desk:
        desk.post("/mail/write", data=about | {"do": "send", "sure": "yes"})
        await_page(desk, about, "The invitations are sent")
        saved = desk.post("/settings/mail", data=account | not_imap).text
        assert "saved, but the test failed" in saved
        assert "Returned mail cannot be read" in saved
        for path in ("/mail", f"/mail?election={election}", "/settings/mail"):
            assert warning in desk.get(path).text
        desk.post("/settings/mail", data=account)
        assert warning not in desk.get("/mail").text


def test_a_corrected_address_gets_a_new_code(folder, client, server, election):
    about = {"election": election}
    with browser_at_desk(folder) as desk:
        flo = {"display_name": "Flo", "email": "stranger@example.org", "group": "members"}
        desk.post("/voter/save", data=flo)
        desk.post("/mail/write", data=about | {"do": "send", "sure": "yes"})
        await_page(desk, about, "The invitations are sent")
        old = CodeList(folder / "letters.csv")["Flo"].code
        corrected = {"name": "Flo", "email": "flo@example.org"}
        desk.post("/voter/save", data=flo | corrected)
        eventually(lambda: server.to("flo@example.org"), "the new code is sent")
        new = CodeList(folder / "letters.csv")["Flo"].code
        assert new in text_of(server.to("flo@example.org")[0])
        assert client.voter_by_code(code=new).name == "Flo"
        with pytest.raises(Unauthenticated):
            client.voter_by_code(code=old)
        desk.post("/voter/strike", data={"name": "Flo", "sure": "yes"})


@pytest.mark.extended
def test_desk_signs_in_to_microsoft_365_sends_and_signs_out(folder, server, election, tmp_path):
    about, path = {"election": election, "kind": "invitation"}, "/settings/mail/microsoft"
    ids, send = {"application": APPLICATION, "tenant": TENANT}, {"do": "send", "sure": "yes"}

    def sign_in(answer, wanted):
        microsoft.answer = None
        waiting = desk.post(path, data=about | ids)
        assert "F7KQ2XJ9B" in waiting.text
        microsoft.answer = answer
        eventually(lambda: wanted in desk.get(waiting.url).text, wanted)

    with Microsoft(tmp_path) as microsoft, browser_at_desk(folder) as desk:
        save_cloud(folder, microsoft.cloud)
        sign_in(refusal("authorization_declined", 70000), "was declined")
        assert Organisation.load(folder).mail.server == server.url
        sign_in(USER, "Signed in to Microsoft 365 as")
        form = {"provider": "microsoft", "sender": USER, "read_bounces": "yes", "rate": "0"}
        assert "is saved</h2>" in desk.post("/settings/mail", data=form | {"do": "save"}).text

        microsoft.revoke()
        desk.post("/mail/write", data=about | send)
        await_page(desk, about, "until you sign in again")
        assert APPLICATION in desk.get(path).text
        sign_in(USER, "Signed in to Microsoft 365 as")
        desk.post("/mail/write", data=about | send)
        await_page(desk, about, "The invitations are sent")
        assert sorted(microsoft.smtp.recipients) == [ADA, BEN, CYN]

        quoted = f"550 5.1.1 no such user\n\nMessage-ID: {microsoft.smtp.to(BEN)[0]['Message-ID']}"
        microsoft.inbox.append(f"From: postmaster@example.org\n\n{quoted}\n".encode())
        assert "Came back" in desk.post("/mail/bounces", data=about).text
        assert "is signed out" in desk.post(f"{path}/sign-out", data={"id": "1"}).text

"""`quorate mail` with a real node and a real SMTP server that throttles, refuses and hangs up."""

import csv
import re
import signal
import time
from datetime import UTC, datetime, timedelta
from itertools import count
from pathlib import Path
from threading import Event
from urllib.parse import parse_qs, urlsplit

import grpc
import httpx2
import pytest

from quorate_cli.main import main
from quorate_client import Client, LocalError, Profile, Unauthenticated
from quorate_counting.definition import Definition
from quorate_office.elections import practice
from quorate_office.mail import Ending, Kind, Mailer, Request, pacing, sending
from quorate_office.mail.ledger import Ledger
from quorate_office.mail.queue import MailQueue
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CodeList
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.schema.mail import TABLES as MAIL_TABLES
from quorate_proto.v1.roll_pb2 import ListVotersRequest
from quorate_proto.v1.roll_pb2_grpc import RollServiceStub
from support.browsers.web_app import web_app
from support.disks.displacing import replace_with_copy
from support.nodes.cluster import LocalCluster
from support.processes import programs
from support.processes.cli_user import Desk
from support.services.mail_server import HANG_UP, MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NAMES = ("Ada", "Ben", "Cyn", "Dan")
ADA, BEN, CYN, DAN = ADDRESSES = [f"{name.lower()}@example.org" for name in NAMES]
SITE = "https://vote.example.org"
_numbers = count()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("mail")
    rows = [f"{name},members,{at}" for name, at in zip(NAMES, ADDRESSES, strict=True)]
    rows += ["Eve,members,", "Gus,guests,gus@example.org"]
    (folder / "members.csv").write_text("\n".join(("name,group,email", *rows)))
    with LocalCluster(folder / "cluster", nodes=1) as running:
        files = [str(folder / "members.csv"), "--codes", str(folder / "letters.csv")]
        assert main(["roll", "import", *files, "--cluster", str(running.folder)]) == 0
        yield running


@pytest.fixture(scope="module")
def client(cluster):
    with Client(cluster.folder) as connected:
        yield connected


@pytest.fixture
def server():
    with MailServer() as running:
        yield running


def define(client, title="The board", group="members"):
    ends_us = int((client.cluster_clock() + timedelta(days=9)).timestamp()) * 10**6
    question = {"id": "1", "text": "Who chairs?", "choices": ["Ann", "Bo"], "method": "plurality"}
    fields = {"title": title, "groups": [group], "ends": ends_us, "close_by_hand": True}
    return Definition.from_json({"version": 1, "questions": [question], **fields})


def announce(client, name, definition):
    client.put_draft(name, definition)
    client.announce_election(name, definition)


@pytest.fixture
def election(client):
    announce(client, name := f"board-{next(_numbers)}", define(client))
    return name


@pytest.fixture
def officer(cluster, server, tmp_path, monkeypatch, capsys):
    """A terminal in a folder with the codes and a stored account."""
    (tmp_path / "letters.csv").write_bytes((cluster.folder.parent / "letters.csv").read_bytes())
    account = MailAccount(server.url, sender="vote@example.org")
    Organisation("Sailing club", site=SITE, contact="Grace", mail=account).save(tmp_path)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_CLUSTER", str(cluster.folder))
    monkeypatch.setattr(sending, "RETRY_PAUSES_S", (0,) * 6)
    return Desk(capsys)


def states(officer, election):
    voters = officer.ask("mail", "status", election)["mails"][-1]["voters"]
    return {each["voter"]: each["state"] for each in voters}


def vote(client, election, name):
    by = client.voter_by_code(name, CodeList(Path("letters.csv")).get(name).code)
    client.cast_vote(election, [[0]], by=by)


def change_address(name, address):
    codes = CodeList(Path("letters.csv"))
    codes.set_emails({name: address})
    codes.save()


def test_one_command_invites_everybody_once_with_a_link_that_votes(
    officer, server, client, election
):
    Path("organisation.toml").unlink()
    words = ["mail", "invite", election, "--codes", "letters.csv", "--smtp", server.url]
    words += ["--from", "vote@example.org", "--url", SITE, "--yes"]
    assert officer.ask(*words)["sent"] == 4
    assert "sent: 0 mails; in all 4 sent, 1 without an address" in officer.type(*words)
    assert server.recipients == ADDRESSES

    [mail] = server.to(BEN)
    link = urlsplit(re.search(r"https://\S+#\S+", text_of(mail))[0])
    assert parse_qs(link.query)["next"] == [election]
    [code] = parse_qs(link.fragment)["code"]
    client.cast_vote(election, [[0]], by=client.voter_by_code("Ben", code))
    assert client.who_has_voted(election) == {"Ben"}
    with Store(Path()) as store:
        assert code not in str([store.query(f"SELECT * FROM {each.name}") for each in MAIL_TABLES])  # noqa: S608
    for file in (*Path("mail").iterdir(), Path(STORE_FILE)):
        assert file.stat().st_mode & 0o777 == 0o600


def test_a_mailing_stops_in_a_swapped_folder_and_the_next_one_finishes_it(
    officer, server, election, tmp_path, monkeypatch
):
    finish = Ledger.finish

    def finish_and_swap(*arguments, **options):
        finish(*arguments, **options)
        replace_with_copy(tmp_path)

    with monkeypatch.context() as patch:
        patch.setattr(Ledger, "finish", finish_and_swap)
        assert main(["mail", "invite", election, "--yes"]) == 6
    assert server.recipients == ADDRESSES[:1]
    monkeypatch.chdir(tmp_path)
    officer.type("mail", "invite", election, "--yes")
    assert server.recipients == ADDRESSES


def test_the_mail_has_the_logo_and_its_code_alone_makes_a_key_file(officer, server, election):
    Path("club.png").write_bytes(b"an image")
    officer.type("organisation", "set", "--logo", "club.png")
    officer.type("mail", "invite", election, "--yes")
    [mail] = server.to(ADA)
    _html, logo = mail.get_body(("related",)).iter_parts()
    assert logo.get_content() == b"an image"
    Path("code.txt").write_text(re.search(r"Your code: (\S+)", text_of(mail))[1])
    assert officer.ask("key", "from-code", "ada.pem", "--code-from", "code.txt")["voter"] == "Ada"


def test_failure_of_one_mail_does_not_hold_up_the_others(officer, server, election):
    server.script["MAIL", ""] = ["421 4.7.0 slow down", HANG_UP]
    server.script["RCPT", ADA] = ["451 4.7.1 try later", HANG_UP]
    server.script["RCPT", BEN] = ["550 5.1.1 no such user"]
    server.script["DATA", CYN] = [HANG_UP]
    server.script["DATA", DAN] = ["452 4.3.1 no space"]
    told = officer.type("mail", "invite", election, "--yes")
    assert f"refused: Ben <{BEN}>: 550 5.1.1 no such user" in told
    assert sorted(server.recipients) == [ADA, CYN, CYN, DAN]
    first, second = server.to(CYN)
    assert (first["Message-ID"], text_of(first)) == (second["Message-ID"], text_of(second))

    officer.type("letters", "letters.csv", "--election", election, "--not-mailed")
    with Path("letters/merge.csv").open(encoding="utf-8-sig") as table:
        printed = [(row["name"], row["email"]) for row in csv.DictReader(table)]
    assert printed == [("Ben", BEN), ("Eve", "")]

    server.mails.clear()
    officer.type("mail", "remind", election, "--yes")
    assert BEN not in server.recipients
    server.mails.clear()
    change_address("Ben", "ben@example.net")
    officer.type("mail", "invite", election, "--yes")
    assert server.recipients == ["ben@example.net"]


def test_a_quota_pauses_the_run_and_blames_no_voter(officer, server, election):
    server.script["DATA", BEN] = ["550 5.4.5 Daily user sending quota exceeded"]
    told = officer.type("mail", "invite", election, "--yes", exit_code=4)
    assert "3 mails left: the daily limit is reached; run this again after" in told
    assert list(states(officer, election).values()) == ["sent", *["waiting"] * 3, "no_address"]
    officer.type("mail", "invite", election, "--yes")
    assert sorted(server.recipients) == ADDRESSES


def test_a_run_gives_up_on_mail_that_is_never_settled_and_says_so(officer, server, election):
    server.script["RCPT", ADA] = ["450 4.2.0 later"] * 99
    server.script["DATA", BEN] = [HANG_UP] * 99
    assert "2 mails left" in officer.type("mail", "invite", election, "--yes", exit_code=5)
    assert sorted(server.recipients) == [BEN, BEN, CYN, DAN]
    assert list(states(officer, election).values())[:2] == ["deferred", "unknown"]
    assert needs_paper(election) == ["Ada", "Eve"]


def needs_paper(election):
    letters = Mailer(Path()).unreachable(election, CodeList(Path("letters.csv")))
    return sorted(each.name for each in letters)


@pytest.mark.parametrize(
    ("step", "reply", "names"),
    [
        ("RCPT", "554 5.7.1 <{}>: access denied", ["Ada", "Cyn", "Dan"]),
        ("RCPT", "554 5.7.1 <{}>: Relay access denied", ["Ben"]),
        ("DATA", "554 5.7.1 not allowed", ["Ada", "Dan"]),
        ("RCPT", "550 5.1.1 no such user", ["Ada"]),
        ("RCPT", "450 4.1.2 <{}>: domain not found", ["Ben"]),
    ],
)
def test_address_that_fails_while_others_work_gets_a_printed_letter(  # noqa: PLR0913
    officer, server, election, *, step, reply, names
):
    for address in (f"{name.lower()}@example.org" for name in names):
        server.script[step, address] = [reply.format(address)] * 99
    done = officer.ask("mail", "invite", election, "--yes")
    assert (done["sent"], done["refused"], done["left"]) == (4 - len(names), len(names), 0)
    assert needs_paper(election) == [*names, "Eve"]


@pytest.mark.parametrize(
    ("reply", "taken"),
    [
        ("550 5.1.0 <vote@example.org>: unknown here", 0),
        ("550 5.1.1 mailbox unavailable", 0),
        ("554 5.7.1 <{}>: access denied", 0),
        ("450 4.1.2 <{}>: domain not found", 0),
        ("554 5.7.1 <{}>: Relay access denied", 0),
        ("554 5.7.1 <{}>: Relay access denied", 1),
        ("554 5.7.1 account suspended", 2),
    ],
)
def test_failure_of_every_mail_marks_no_address_as_refused(officer, server, election, reply, taken):
    for address in ADDRESSES[taken:]:
        server.script["RCPT", address] = [reply.format(address)] * 99
    assert reply[:9] in officer.type("mail", "invite", election, "--yes", exit_code=4)
    server.script.clear()
    officer.type("mail", "invite", election, "--yes")
    assert sorted(server.recipients) == ADDRESSES


def test_the_daily_limit_holds_across_runs_and_is_in_the_estimate(officer, server, election):
    words = ("mail", "invite", election, "--daily-limit", "3", "--yes")
    planned = officer.ask(*words, "--dry-run")
    assert (planned["planned"], planned["estimate_s"] // 3600) == (4, 24)
    assert Mailer(Path()).batches() == []
    for _ in range(2):
        assert "1 mail left: the daily limit is reached" in officer.type(*words, exit_code=4)
    assert server.recipients == ADDRESSES[:3]


@pytest.mark.parametrize("step", ["RCPT", "DATA"])
def test_run_that_meets_the_providers_limit_waits_and_goes_on(
    officer, server, client, election, step
):
    pauses = []

    class NoWait(Event):
        def wait(self, timeout=None):
            if timeout:
                pauses.append(round(timeout / 60))
            return False

    server.script[step, BEN] = ["550 5.4.5 Daily user sending limit exceeded."] * 3
    assert "daily limit" in officer.type("mail", "invite", election, "--yes", exit_code=4)
    report = Mailer(Path()).send(client, Request(election), stop=NoWait(), wait=True)
    assert (report.ending, server.recipients, pauses) == (Ending.DONE, ADDRESSES, [60, 60])
    with MailQueue.open(Path()) as queue:
        assert max(delivery.attempts for delivery in queue.deliveries(report.batch)) == 1
        assert len(queue.handovers(time.time())) == len(ADDRESSES)


def test_a_waiting_run_goes_on_and_looks_again_who_has_voted(
    officer, server, client, election, monkeypatch
):
    def next_day(progress):
        if progress.resume_at and pacing.DAY_S:
            vote(client, election, "Dan")
            monkeypatch.setattr(pacing, "DAY_S", 0)

    class NoWait(Event):
        def wait(self, timeout=None):  # noqa: ARG002
            return False

    officer.type("organisation", "set", "--daily-limit", "2")
    request = Request(election, Kind.REMINDER, again=True)
    report = Mailer(Path()).send(client, request, stop=NoWait(), wait=True, progress=next_day)
    assert (report.ending, server.recipients) == (Ending.DONE, [ADA, BEN, CYN])


@pytest.mark.parametrize(("step", "twice"), [("RCPT", []), ("DATA", [BEN])])
def test_a_kill_repeats_only_a_mail_of_unknown_outcome(officer, server, election, step, twice):
    started = Event()

    def kill():
        started.wait()
        process.send_signal(signal.SIGKILL)
        process.wait()
        killed.set()
        return HANG_UP

    killed, server.script[step, BEN] = Event(), [kill]
    codes = Path("letters.csv").absolute()
    words = ("mail", "invite", election, "--codes", str(codes), "--yes")
    process = programs.start("quorate", *words, log=codes.with_name("log"))
    started.set()
    assert killed.wait(60)
    assert states(officer, election)["Ben"] == ("unknown" if twice else "waiting")
    officer.type(*words)
    assert sorted(server.recipients) == sorted(ADDRESSES + twice)
    assert len({mail["Message-ID"] for mail in server.to(BEN)}) == 1


def test_a_run_can_be_stopped_and_excludes_a_second_one(officer, server, client, election):
    mailer, stop, request = Mailer(Path()), Event(), Request(election)

    def interfere(progress):
        if progress.sent == 1:
            with pytest.raises(LocalError, match="other mail is being sent"):
                Mailer(Path()).send(client, request)
            stop.set()

    assert mailer.send(client, request, stop=stop, progress=interfere).ending == Ending.STOPPED
    assert server.recipients == [ADA]
    officer.type("mail", "invite", election, "--yes")
    assert server.recipients == ADDRESSES


def test_reminders_skip_who_has_voted_and_are_not_repeated_by_accident(
    officer, server, client, election
):
    vote(client, election, "Ada")
    for _ in range(2):
        officer.type("mail", "remind", election, "--yes")
    assert server.recipients == [BEN, CYN, DAN]

    server.mails.clear()
    vote(client, election, "Ben")
    now = datetime.now(UTC)
    mailer, tomorrow = Mailer(Path()), (now + timedelta(days=1)).replace(microsecond=0)
    mailer.set_reminders(election, [now - timedelta(hours=2), now - timedelta(hours=1)])
    officer.type("mail", "schedule", election, "--at", tomorrow.isoformat())
    for _ in range(2):
        officer.type("mail", "schedule", election, "--run")
    assert (server.recipients, mailer.reminders(election)) == ([CYN, DAN], [tomorrow])


def due_now(election):
    mailer = Mailer(Path())
    mailer.set_reminders(election, [datetime.now(UTC)])
    return mailer


@pytest.mark.parametrize("other", [("schedule", "--run"), ("remind", "--yes")])
def test_a_reminder_that_another_command_sends_meanwhile_goes_out_once(
    officer, server, election, monkeypatch, other
):
    due_now(election)
    check_account = Mailer.check_account

    def overtake(_mailer, _plan):
        monkeypatch.setattr(Mailer, "check_account", check_account)
        assert main(["mail", *other, election]) == 0

    monkeypatch.setattr(Mailer, "check_account", overtake)
    officer.type("mail", "schedule", election, "--run")
    officer.type("mail", "schedule", election, "--run")
    assert server.recipients == ADDRESSES


def test_a_desk_that_has_noted_a_reminder_does_not_repeat_the_command(
    officer, server, client, election
):
    mailer = due_now(election)
    run = mailer.reminder_run(client, election)
    officer.type("mail", "schedule", election, "--run")
    mailer.send(client, Request(election, Kind.REMINDER, again=True), run=run)
    assert server.recipients == ADDRESSES


def interrupt_reminder(client, election):
    mailer = due_now(election)

    def die(progress):
        if progress.sent:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        mailer.send_reminder(client, election, mailer.reminder_run(client, election), die)


def test_the_next_run_finishes_an_interrupted_reminder(officer, server, client, election):
    interrupt_reminder(client, election)
    assert server.recipients == [ADA]
    for _ in range(2):
        officer.type("mail", "schedule", election, "--run")
    assert server.recipients == ADDRESSES


def test_an_old_interrupted_reminder_does_not_swallow_the_next(
    officer, server, client, election, monkeypatch
):
    interrupt_reminder(client, election)
    monkeypatch.setattr("quorate_office.mail.reminders.REMINDER_GAP_S", 0)
    due_now(election)
    officer.type("mail", "schedule", election, "--run")
    assert server.recipients == [ADA, *ADDRESSES]


def test_an_interrupted_reminder_is_dropped_when_voting_ends(officer, server, client, election):
    interrupt_reminder(client, election)
    client.close_election(election)
    assert "no reminder is scheduled" in officer.type("mail", "schedule", election, "--run")
    assert server.recipients == [ADA]


def test_clearing_the_schedule_drops_a_noted_reminder(officer, server, client, election):
    mailer = due_now(election)
    run = mailer.reminder_run(client, election)
    officer.type("mail", "schedule", election, "--clear")
    assert mailer.send_reminder(client, election, run) is None
    assert server.recipients == []


def test_a_reminder_is_scheduled_only_for_the_time_of_voting(officer, election):
    for at, why in (("2020-01-01T00:00Z", "has passed"), ("2999-01-01T00:00Z", "is too late")):
        assert why in officer.type("mail", "schedule", election, "--at", at, exit_code=2)
    assert Mailer(Path()).reminders(election) == []
    assert "no invitation has been sent" in officer.type("mail", "remind", election, "--dry-run")


def test_only_the_registrar_learns_who_has_voted(cluster, client, election):
    assert client.who_has_voted("no such election") is None
    as_operator = cluster.officer_channel("n1", "operator")
    with as_operator as channel, pytest.raises(grpc.RpcError) as refused:
        RollServiceStub(channel).ListVoters(ListVotersRequest(voted_in=election))
    assert refused.value.code() == grpc.StatusCode.PERMISSION_DENIED


def test_a_bounce_is_shown_and_a_resend_has_the_same_code(officer, server, election):
    officer.type("mail", "invite", election, "--yes")
    Path("inbox").write_text(
        "From MAILER-DAEMON Thu Jan  1 00:00:00 2030\nFrom: MAILER-DAEMON@example.org\n"
        f"Subject: Undelivered: user unknown\n\nMessage-ID: {server.to(CYN)[0]['Message-ID']}\n"
    )
    assert "Undelivered" in officer.type("mail", "status", "--bounces", "inbox")
    assert states(officer, election)["Cyn"] == "bounced"
    officer.type("mail", "resend", election, "--yes")
    officer.type("mail", "resend", election, ADA, "--yes")
    assert server.recipients == [*ADDRESSES, CYN, ADA]
    first, second = server.to(ADA)
    assert text_of(first) == text_of(second)
    assert first["Message-ID"] != second["Message-ID"]
    officer.type("mail", "status", "--bounces", "inbox")
    assert states(officer, election)["Cyn"] == "sent"
    assert "no e-mail address" in officer.type("mail", "resend", election, "Eve", exit_code=6)


def test_a_notice_a_test_and_the_result_have_no_real_code(officer, server, client):
    client.put_draft("chair", definition := define(client))
    officer.type("mail", "notice", "chair", "--yes")
    client.announce_election("chair", definition)
    Path("words.txt").write_text("Our own words.")
    officer.type("mail", "test", "chair", "--text-from", "words.txt")
    assert "Our own words." in officer.type("mail", "invite", "chair", "--dry-run")
    assert "not published" in officer.type("mail", "results", "chair", "--yes", exit_code=6)
    vote(client, "chair", "Ada")
    client.close_election("chair")
    client.wait_results("chair")
    assert "chair is over" in officer.type("mail", "invite", "chair", "--yes", exit_code=6)
    officer.type("mail", "results", "chair", "--yes")

    notice, result = server.to(ADA)
    [test] = server.to("vote@example.org")
    assert [mail["Subject"] for mail in (notice, test, result)] == [
        f"{start}: The board" for start in ("Coming up", "[Test] Please vote", "Result")
    ]
    assert "Who chairs?\nElected: Ann\n" in text_of(result)
    everything = "".join(text_of(mail) for mail in (notice, test, result)).replace("-", "")
    assert not [each for each in CodeList(Path("letters.csv")) if each.code in everything]
    assert "has no mail of chiar" in officer.type("mail", "forget", "chiar", "--yes")
    assert "erased" in officer.type("mail", "forget", "chair", "--yes")
    token = result["Message-ID"].split(".")[1][:32].encode()
    assert not [file for file in Path().glob(f"{STORE_FILE}*") if token in file.read_bytes()]
    assert Mailer(Path()).batches() == []


def test_a_new_election_with_an_old_name_invites_again(officer, server, client, election):
    officer.type("mail", "invite", election, "--yes")
    client.annul_election(election, reason="A typo")
    announce(client, election, define(client, "The new board"))
    assert Mailer(Path()).batches(client.get_election(election)) == []
    officer.type("mail", "invite", election, "--yes")
    assert server.recipients == ADDRESSES * 2


def test_fresh_codes_are_made_once_and_refused_during_another_election(officer, server, client):
    old = CodeList(Path("letters.csv")).get("Gus").code
    for name in ("guests", "more guests"):
        announce(client, name, define(client, name, "guests"))
    words = ("mail", "invite", "guests", "--fresh-codes", "--yes")
    assert "break the links of more guests" in officer.type(*words, exit_code=6)
    client.annul_election("more guests", reason="In the way")
    officer.type(*words)
    assert "add --again" in officer.type(*words, exit_code=6)
    new = CodeList(Path("letters.csv")).get("Gus").code
    [mail] = server.to("gus@example.org")
    assert f"code={new}" in text_of(mail)
    vote(client, "guests", "Gus")
    with pytest.raises(Unauthenticated):
        client.get_my_entry(by=client.voter_by_code("Gus", old))


def test_the_small_print_that_a_mail_links_to_is_served(officer, server, cluster, election):
    with web_app(Profile.load(cluster.folder)) as site, httpx2.Client(trust_env=False) as browser:
        officer.type("mail", "invite", election, "--url", site, "--yes")
        link = re.search(r"\S+/small-print\S+", text_of(server.to(ADA)[0]))[0]
        assert "This is not a secret ballot" in browser.get(link).text
        for query, status in (("", 200), ("?name=nothing", 404), ("?e=x", 404)):
            general = browser.get(f"{site}/small-print{query}")
            assert general.status_code == status
            assert "We created it" in general.text
            assert f'href="/small-print?name={election}"' in general.text
        assert "nicht geheim" in browser.get(f"{link}&language=de").text


def test_a_practice_keeps_its_mail_and_needs_no_account(officer, server, client):
    name = practice.begin(client, Path())
    officer.type("mail", "invite", name, "--yes")
    mails = Mailer(Path()).outbox(name).mails()
    assert (len(mails), server.mails) == (5, [])
    assert mails[0].link.startswith(f"{SITE}/?link=1")
    assert mails[0].link in mails[0].text
    practice.end(client, Path())
    assert Mailer(Path()).outbox(name).mails() == Mailer(Path()).batches(name) == []

"""A summary says what the whole plan says, at the cost of the members who have changed."""

import sqlite3
from collections import Counter
from contextlib import closing, contextmanager
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial
from hashlib import sha256
from itertools import count, product
from pathlib import Path
from threading import Event

import pytest

from quorate_cli.main import main
from quorate_client import Client
from quorate_counting.definition import Definition
from quorate_office.jobs.mail import BackgroundSender
from quorate_office.jobs.runner import Runner
from quorate_office.mail import Kind, Mailer, Request, Search, State
from quorate_office.mail.printing import Order, prepare_letters
from quorate_office.mail.queue import by_category
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CodeList, open_codes
from quorate_office.roll.members import add_member, edit_member, reissue_code, remove_member
from quorate_office.store.database import Store
from quorate_office.votes.lookup import look_up
from quorate_proto.v1.roll_pb2 import ListVotersRequest
from quorate_proto.v1.roll_pb2_grpc import RollServiceStub
from support.nodes.cluster import LocalCluster, eventually
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MEMBERS, SITE, CODES = 200, "https://vote.example.org", Path("letters.csv")
INVITE, REMIND = Request("board"), Request("board", Kind.REMINDER)


@pytest.fixture
def server():
    with MailServer() as running:
        yield running


@pytest.fixture
def cluster(tmp_path):
    with LocalCluster(tmp_path / "cluster", nodes=1) as running:
        yield running


@pytest.fixture
def client(tmp_path, monkeypatch, cluster, server):
    """The registrar of an open election, in a folder with the codes and a mail account."""
    monkeypatch.chdir(tmp_path)
    rows = [f"M{at:03},members,m{at}@example.org" for at in range(MEMBERS)]
    rows += ["Paper,members,", "Guest,guests,guest@example.org"]
    Path("members.csv").write_text("\n".join(("name,group,email", *rows)))
    with Client(cluster.folder) as connected:
        assert main(["roll", "import", "members.csv", f"--codes={CODES}", "--cluster=cluster"]) == 0
        ends = int((datetime.now(UTC) + timedelta(days=9)).timestamp()) * 10**6
        question = {"id": "1", "text": "Who?", "choices": ["Ann", "Bo"], "method": "plurality"}
        fields = {"title": "Board", "groups": ["members"], "ends": ends, "questions": [question]}
        definition = Definition.from_json({"version": 1, **fields})
        connected.put_draft("board", definition)
        connected.announce_election("board", definition)
        account = MailAccount(server.url, sender="vote@example.org")
        Organisation("Club", site=SITE, mail=account).save(tmp_path)
        yield connected


def send(client, request, mails):
    stop = Event()

    def watch(progress):
        if progress.sent >= mails:
            stop.set()

    return Mailer(Path()).send(client, request, stop=stop, progress=watch)


def check(client):
    """Compare the summaries and their lists with the plans."""
    mailer = Mailer(Path())
    for request in (INVITE, REMIND, replace(REMIND, again=True), replace(INVITE, resend=["M009"])):
        plan, summary = mailer.plan(client, request), mailer.summary(client, request)
        assert (summary.batch, summary.counts) == (plan.batch, plan.counts)
        assert (summary.to_send, summary.audience.voted) == (len(plan.pending), plan.audience.voted)
        skipped = plan.audience.skipped.items()
        present = {why: who for why, who in skipped if why.code != "letter-voter-removed"}
        assert summary.audience.skipped == present
        if plan.batch and not request.resend:
            check_lists(mailer, plan, summary)


def check_lists(mailer, plan, summary):
    order = list(by_category(Counter()))
    category_of = {s: next(c for c, n in by_category(Counter([s])).items() if n) for s in State}
    rows = sorted(plan.deliveries, key=lambda of: (order.index(category_of[of.state]), of.name))
    for text, category, offset in product(("", "m00", "zed"), ("", "sent", "pending"), (0, 7, 900)):
        wanted = [
            (each.voter, each.name, each.address, each.state)
            for each in rows
            if text in each.name.lower() and category in {"", category_of[each.state]}
        ]
        found = mailer.listing(plan.batch, Search(text, category, offset, 7), summary)
        shown = [(*each[:3], each.state) for each in found.rows]
        assert (shown, found.total) == (wanted[offset : offset + 7], len(wanted))


@pytest.mark.extended
def test_a_summary_agrees_with_the_plan_after_every_kind_of_change(client, server):
    def vote(name):
        by = client.voter_by_code(name, open_codes(CODES)[name].code)
        client.cast_vote("board", [[0]], by=by)

    def edit(name, **changes):
        edit_member(client, open_codes(CODES), name, **changes)

    server.script["RCPT", "m2@example.org"] = ["550 5.1.1 no such user"]
    elsewhere = Path("other") / CODES
    elsewhere.parent.mkdir()
    for step in (
        lambda: None,
        lambda: reissue_code(client, open_codes(elsewhere), "M050"),
        lambda: send(client, INVITE, 8),
        lambda: add_member(
            client, open_codes(CODES), "New", email="n@example.org", group="members"
        ),
        lambda: edit("M000", email="other@example.org"),
        lambda: edit("M001", display_name="Zed"),
        lambda: edit("Paper", email="paper@example.org"),
        lambda: reissue_code(client, open_codes(CODES), "M003"),
        lambda: [vote(name) for name in ("M004", "M100")],
        lambda: send(client, REMIND, 3),
        lambda: [vote(name) for name in ("M000", "M101")],
        lambda: [remove_member(client, name) for name in ("M005", "M102")],
        lambda: [edit(name, group=to) for name, to in (("M103", "guests"), ("Guest", "members"))],
        lambda: reissue_code(client, open_codes(elsewhere), "M104"),
        lambda: send(client, replace(INVITE, resend=["M006", "New"]), 2),
        lambda: send(client, INVITE, 2),
    ):
        step()
        check(client)


@contextmanager
def little_work(client, monkeypatch):
    """Fail if the block reads many rows of the store, or asks the nodes about everybody."""
    rows, query, list_voters = count(), Store.query, client.list_voters

    def counted(*arguments):
        return [row for row, _ in zip(query(*arguments), rows, strict=False)]

    def by_number(*, numbers, **options):
        return list_voters(numbers=numbers, **options)

    with monkeypatch.context() as patch:
        patch.setattr(Store, "query", counted)
        patch.setattr(client, "list_voters", by_number)
        yield
    assert next(rows) < MEMBERS


def test_pages_letters_and_a_resend_do_not_read_the_whole_roll(client, server, monkeypatch):
    mailer = Mailer(Path())
    mailer.plan(client, INVITE)
    with little_work(client, monkeypatch):
        assert mailer.summary(client, INVITE).to_send == MEMBERS
    batch = mailer.send(client, INVITE).batch
    reissue_code(client, open_codes(CODES), "M007")
    code = open_codes(CODES)["M007"].code
    with little_work(client, monkeypatch):
        page = mailer.listing(batch, Search(limit=3), mailer.summary(client, INVITE))
        assert [each.voter for each in page.rows] == ["M007", "Paper", "M000"]
    with little_work(client, monkeypatch):
        mailer.send(client, mailer.new_code_request(client, "board", {"M007", "Paper", "Guest"}))
    assert server.recipients[MEMBERS:] == ["m7@example.org"]
    assert code in text_of(server.to("m7@example.org")[1])
    assert mailer.batches()[0].counts == {State.SENT: MEMBERS, State.NO_ADDRESS: 1}
    order = Order(organisation="Club", contact="", sites=[SITE], election="board", not_mailed=True)
    with little_work(client, monkeypatch):
        letters = prepare_letters(client, open_codes(CODES), order).recipients.letters
    assert [each.name for each in letters] == ["Paper"]


def test_those_who_voted_are_paged_without_the_rest_of_the_roll(client, cluster):
    for name in ("M150", "M003", "M199", "M020", "M070"):
        by = client.voter_by_code(name, open_codes(CODES)[name].code)
        client.cast_vote("board", [[0]], by=by)
    remove_member(client, "M020")
    request, pages = ListVotersRequest(voted_in="board", page_size=2), []
    with cluster.officer_channel("n1", "registrar") as channel:
        while request.page_token or not pages:
            page = RollServiceStub(channel).ListVoters(request)
            pages.append([each.name for each in page.voters])
            request.page_token = page.next_page_token
    assert pages == [["M003", "M070"], ["M150", "M199"]]


def test_a_code_that_is_replaced_during_a_run_is_not_sent(client, server):
    stop = Event()

    def interfere(progress):
        if progress.sent == 1 and open_codes(CODES)["M001"].email == "m1@example.org":
            edit_member(client, open_codes(CODES), "M001", email="right@example.org")
            reissue_code(client, open_codes(CODES), "M001")
        elif progress.sent == 3:
            stop.set()

    Mailer(Path()).send(client, INVITE, stop=stop, progress=interfere)
    assert server.recipients == ["m0@example.org", "right@example.org", "m2@example.org"]
    assert open_codes(CODES)["M001"].code in text_of(server.to("right@example.org")[0])


def test_interrupted_run_of_an_earlier_release_is_continued(client, server, tmp_path):
    (folder := tmp_path / "released" / "mail").mkdir(parents=True)
    for name in (CODES, "organisation.toml"):
        (folder.parent / name).write_bytes(Path(name).read_bytes())
    (folder / "running.json").write_text('[["board", "invitation"]]')
    letters = [each for each in CodeList(CODES) if each.email and each.group == "members"]
    states = [*["sent"] * (MEMBERS - 3), "sending", "waiting", "waiting"]
    with closing(sqlite3.connect(folder / "queue.sqlite")) as old, old:
        old.executescript("""
            CREATE TABLE batches (id INTEGER PRIMARY KEY, election, kind, identity, created);
            CREATE TABLE deliveries (
                batch, voter, name, address, code_hash, token, state, reply, attempts, changed
            );
            CREATE TABLE handovers (at);
            CREATE TABLE words (election, kind, subject, text);
            CREATE TABLE reminders (election, due);
            INSERT INTO words VALUES ('board', 'invitation', 'Our subject', '');
            PRAGMA user_version = 1;
        """)
        identity = look_up(client, "board").identity.hex()
        old.execute("INSERT INTO batches VALUES (1, 'board', 'invitation', ?, 1)", (identity,))
        for each, state in zip(letters, states, strict=True):
            code_hash = sha256(b"quorate/mail/1\0" + each.code.encode()).hexdigest()[:12]
            row = each.name, each.email, code_hash, f"{each.number:032}", state
            old.execute("INSERT INTO deliveries VALUES (1, ?1, ?1, ?, ?, ?, ?, '', 0, 1)", row)
    mailer, connect = Mailer(folder.parent), partial(Client, tmp_path / "cluster")
    assert mailer.summary(client, INVITE).to_send == 3
    with closing(Runner()) as jobs:
        BackgroundSender(folder.parent, jobs, connect, lambda _: mailer).schedule()
        eventually(lambda: not mailer.batches()[0].pending, "the rest is sent")
    assert server.recipients == [each.email for each in letters[-3:]]
    [repeated] = server.to(letters[-3].email)
    assert repeated["Subject"] == "Our subject"
    assert f"{letters[-3].number:032}" in repeated["Message-ID"]

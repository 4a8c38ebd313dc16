"""An officer hears of a limit before the election opens."""

from contextlib import chdir
from datetime import UTC, datetime, timedelta
from pathlib import Path
from unittest.mock import Mock

import pytest

from quorate_cli.main import main
from quorate_client import Client, LocalError
from quorate_office import sharing
from quorate_office.elections import capacity
from quorate_office.mail import Delivery, Kind, Mailer, Request, State, queue
from quorate_office.mail.runs import Runs
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.electorates.announced import Electorate
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.services.mail_server import MailServer

pytestmark = [pytest.mark.cluster, pytest.mark.long]
KINDS = {"plain": 'sealed = false\ntitle = "Board"', "secret": 'key_holder = "officer"'}


@pytest.fixture(scope="module", autouse=True)
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("capacity")
    with LocalCluster(folder / "cluster", nodes=1) as cluster, chdir(folder):
        rows = "".join(f"Member {n},m{n}@example.org\n" for n in range(10))
        Path("members.csv").write_text(f"name,email\n{rows}")
        quorate("roll", "import", "members.csv", "--codes=letters.csv")
        sharing.share(folder, cluster.folder)
        quorate("election", "draft", write("earlier", "plain"))
        quorate("election", "announce", "earlier", "--yes")
        yield folder


def quorate(*words):
    assert main([*words, "--cluster=cluster"]) == 0


def write(name, kind):
    ends = (datetime.now(UTC) + timedelta(hours=36)).isoformat(timespec="seconds")
    Path(file := f"{name}.toml").write_text(
        f'name = "{name}"\ngroups = ["members"]\nends = {ends}\n{KINDS[kind]}\n'
        'codes = "election"\nofficers_see_voters = true\n'
        '[[questions]]\ntext = "Who?"\nchoices = ["Ann", "Ben"]\n'
    )
    return file


@pytest.fixture
def set_daily_limit(folder):
    with MailServer() as server:
        yield lambda limit: Organisation(
            "Club",
            site="https://vote.example.org",
            mail=MailAccount(server.url, sender="vote@example.org", daily_limit=limit),
        ).save(folder)


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("short", [0, 1])
def test_a_draft_warns_of_each_limit_that_is_too_low(
    kind, short, set_daily_limit, monkeypatch, capsys
):
    set_daily_limit(5 - short)
    quorate("election", "draft", file := write(kind, kind))  # the store takes the file up
    capsys.readouterr()
    with Client("cluster") as client:
        used = client.read_records().used_bytes
    needed = 2 * 15 * (queue.MAIL_BYTES + queue.HANDOVER_BYTES)  # with the earlier election
    assert used > 10 * queue.HANDOVER_BYTES
    monkeypatch.setattr(queue, "MAX_STORE_BYTES", used + needed - short)
    monkeypatch.setattr(capacity, "MAX_ENTRIES", 20 - short)
    quorate("election", "draft", file)
    said = " ".join(capsys.readouterr().err.split())
    for warning in ("only 9 more voters", "cannot send 10 invitations", "room to record 14"):
        assert (warning in said) == bool(short), said


@pytest.mark.extended
def test_the_desk_shows_the_warnings(folder, set_daily_limit):
    set_daily_limit(4)
    quorate("election", "draft", write("plain", "plain"))
    with officer_at_desk(folder) as officer:
        for page in ("/draft?name=plain", f"/secret?file={write('secret', 'secret')}"):
            assert "cannot send 10 invitations before voting ends" in officer.open(page)


@pytest.mark.parametrize("kind", KINDS)
def test_a_file_in_a_subfolder_is_checked_too(kind, set_daily_limit, capsys):
    set_daily_limit(4)
    Path("elections").mkdir(exist_ok=True)
    file = Path(write(f"{kind}-below", kind))
    quorate("election", "draft", str(file.rename("elections" / file)))
    assert "cannot send 10 invitations" in " ".join(capsys.readouterr().err.split())


def leave_room(monkeypatch, free):
    with Client("cluster") as client:
        monkeypatch.setattr(queue, "MAX_STORE_BYTES", client.read_records().used_bytes + free)


def save(mail, election, count):
    rows = [Delivery(f"m{n}", "M", "", "", queue.new_token(), State.WAITING) for n in range(count)]
    mail.save(None, rows, election=election, kind=Kind.NOTICE, identity="", now=1)


def test_a_batch_that_does_not_fit_stores_nothing(folder, monkeypatch):
    monkeypatch.setattr(queue, "SAVED_AT_ONCE", 2)
    monkeypatch.setattr(queue, "KEPT_HANDOVERS", 3)
    with queue.MailQueue.open(folder) as mail:
        mail.claim([], [1, 2, 3])  # these are reused, and need no more room
        save(mail, "large", 3)  # the next batch takes their place
        leave_room(monkeypatch, 2 * queue.MAIL_BYTES)
        before = mail.batches()
        with pytest.raises(LocalError, match="only 5 of these 6 e-mails; send again"):
            save(mail, "large", 6)
        assert mail.batches() == before
        save(mail, "large", 5)


@pytest.mark.extended
def test_the_desk_completes_a_batch_that_was_cut_short(folder, set_daily_limit, monkeypatch):
    set_daily_limit(0)
    monkeypatch.setattr(queue, "SAVED_AT_ONCE", 2)
    mailer = Mailer(folder)
    with queue.MailQueue.open(folder) as mail:
        run = Runs(mail.store).add("earlier", Kind.INVITATION)
    with monkeypatch.context() as patch, Client("cluster") as client:
        two_rows = [queue.listing("M", "", State.WAITING)] * 2
        patch.setattr(queue, "listing", Mock(side_effect=[*two_rows, KeyboardInterrupt]))
        with pytest.raises(KeyboardInterrupt):
            mailer.send(client, Request("earlier"), run=run)
    assert mailer.batches("earlier")[0].pending == 2
    with officer_at_desk(folder) as officer:
        eventually(lambda: mailer.batches("earlier")[0].counts[State.SENT] == 10, "all are sent")
        page = officer.open("/election?name=earlier")
    assert "10 of 10 sent" in page
    assert "Delete the e-mail records" not in page
    mailer.forget("earlier")


@pytest.mark.extended
def test_the_desk_deletes_mail_records_also_after_the_ballots(folder):
    file = Path(write("old", "plain"))
    file.write_text(f"close_by_hand = true\n{file.read_text()}")
    quorate("election", "draft", str(file))
    for step in ("announce", "close"):
        quorate("election", step, "old", "--yes")
    with queue.MailQueue.open(folder) as mail, officer_at_desk(folder) as officer:
        save(mail, "old", 3)
        button = "Delete the e-mail records"
        eventually(lambda: button in officer.open("/election?name=old"), "it is finished")
        officer.press("Delete the ballots", {"sure": "yes"})
        assert button not in officer.press(button, {"sure": "yes"})
        assert not mail.batches("old")


@pytest.mark.extended
def test_a_run_off_warns_before_it_opens(folder, set_daily_limit, capsys):
    file = Path(write("first", "plain"))
    question = file.read_text().replace('"Ben"]', '"Ben", "Cyn"]\nmajority = { more_than = "1/2" }')
    file.write_text(f"close_by_hand = true\n{question}")
    quorate("election", "draft", str(file))
    quorate("election", "announce", "first", "--yes")
    with Client("cluster") as client:
        letters = Electorate.of(client, codes_in(folder), "first").letters(["Member 0", "Member 1"])
        for choice, each in enumerate(letters):
            client.cast_vote("first", [[choice]], by=client.voter_by_code(each.name, each.code))
        quorate("election", "close", "first", "--yes")
        client.wait_results("first")
    set_daily_limit(1)
    with officer_at_desk(folder) as officer:
        officer.open("/election?name=first")
        assert "cannot send 10 invitations" in officer.press("Open the run-off", {"sure": "yes"})
        assert "/draft?" in officer.url
    capsys.readouterr()
    quorate("election", "runoff", "first", "--name=second", "--for=1d", "--yes")
    assert "cannot send 10 invitations" in " ".join(capsys.readouterr().err.split())


@pytest.mark.parametrize("most", [0, 1])
def test_a_draft_warns_of_too_many_papers(most, monkeypatch, capsys):
    monkeypatch.setattr(capacity, "MAX_MARKS", most)
    group = f"by-post-{most}"
    quorate("roll", "add", f"Postal {most}", f"--group={group}", "--codes=letters.csv")
    file = Path(write(group, "plain"))
    file.write_text("paper = true\n" + file.read_text().replace("members", group))
    quorate("election", "draft", str(file))
    assert ("can vote on paper" in " ".join(capsys.readouterr().err.split())) == (not most)

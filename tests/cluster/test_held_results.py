"""Elections that a restore holds, at the command line, the desk and the site."""

import json
import re
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import httpx2
import pytest

from quorate_client import Client, ElectionState, GetResultsOutcome, Profile, QuorateError
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.results.roll_call import read_roll_call
from quorate_operations.recovery.inspect import survey
from quorate_operations.recovery.recover import recover_cluster, restore
from support.browsers.web_app import web_app
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NAMES = ("Ada", "Bob", "Cyd", "Dan", "Eve")
ELECTION = """\
name = "{name}"
title = "The {name} election"
groups = ["north", "south"]
codes = "election"
audience = "public"
sealed = false
close_by_hand = true
ends = {ends}
{settings}
[[questions]]
text = "Who shall chair the club?"
choices = ["Ann", "Ben"]
{more}
"""
DISTRICT = """
[[questions]]
text = "Who shall speak for the north?"
choices = ["Ina", "Jo"]
groups = ["north"]
"""


@pytest.fixture
def server():
    with MailServer() as running:
        yield running


@pytest.fixture
def officer(tmp_path, monkeypatch, capsys, server):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_CLUSTER", str(tmp_path / "cluster"))
    rows = [
        f"{name},{'north' if name < 'D' else 'south'},{name.lower()}@example.org" for name in NAMES
    ]
    Path("members.csv").write_text("\n".join(("name,group,email", *rows)))
    account = MailAccount(server.url, sender="vote@example.org")
    Organisation("Club", site="https://vote.example.org", mail=account).save(tmp_path)
    return Desk(capsys)


def announce(officer, name, *, settings="", more=""):
    ends = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
    text = ELECTION.format(name=name, ends=ends.isoformat(), settings=settings, more=more)
    Path(f"{name}.toml").write_text(text)
    officer.type("election", "draft", f"{name}.toml")
    officer.type("election", "announce", name, "--yes")
    officer.type("mail", "invite", name, "--yes")


def last_mail(server, member):
    return text_of(server.to(f"{member.lower()}@example.org")[-1])


def vote(client, server, election, member, choice):
    """Vote with the code of the member's latest mail, and return the outcome's name."""
    code = re.search(r"code=(\w+)", last_mail(server, member))[1]
    return client.cast_ballot(election, choice, by=client.voter_by_code(code=code)).outcome.name


@contextmanager
def first_cluster(officer, nodes=1):
    with LocalCluster(Path("cluster").absolute(), nodes=nodes) as cluster:
        officer.type("roll", "import", "members.csv", "--codes=letters.csv")
        with Client("cluster") as client:
            yield cluster, client


@contextmanager
def restored(backup, nodes=1, **options):
    Path("cluster").rename("lost")
    make = partial(restore, backup, key=Path("lost/backup.key"), **options)
    with (
        LocalCluster(Path("cluster").absolute(), nodes=nodes, make=make) as cluster,
        Client("cluster") as client,
    ):
        yield cluster, client


def test_held_election_shows_no_totals_until_it_is_reopened_or_published(officer, server):
    with first_cluster(officer) as (_, client):
        announce(officer, "safe")
        for member in NAMES[:3]:
            assert vote(client, server, "safe", member, "Ben") == "COUNTED"
        for name in ("narrow", "chair"):
            announce(officer, name, settings="roll_call = true")
            assert vote(client, server, name, "Ada", "Ben") == "COUNTED"
        backup = client.backup(Path("backup")).path

    with restored(backup) as (_, client), web_app(Profile.load(Path("cluster"))) as site:
        officer.type("mail", "restore", "chair", "--yes")
        for name in ("safe", "narrow", "chair"):
            assert client.close_election(name)
        assert officer.ask("election", "restored", "--done", "--yes")["held"] == [
            "chair",
            "narrow",
            "safe",
        ]
        check_no_totals(officer, client, site, "chair")

        officer.type("election", "publish", "safe")
        assert "Ben is elected" in officer.type("election", "result", "safe", "--wait")
        officer.type("election", "publish", "narrow")
        table = officer.type("election", "result", "narrow", "--wait")
        assert "No decision" in table
        assert "is elected" not in table
        assert officer.ask("election", "result", "narrow")["undecided"] == ["q1"]
        assert client.get_undecided("narrow") == ["q1"]
        assert "No decision" in httpx2.get(f"{site}/certificate?name=narrow", timeout=60).text
        assert "NOT_HELD" in officer.type(
            "election", "reopen", "narrow", "--for=2d", "--yes", "--json", exit_code=3
        )

        mails_before = len(server.mails)
        officer.type("election", "reopen", "chair", "--for=2d", "--yes")
        assert len(server.mails) == mails_before + len(NAMES)
        assert "were lost" in last_mail(server, "Bob")
        assert vote(client, server, "chair", "Ada", "Ann") == "ALREADY_CAST"
        for member in ("Bob", "Cyd"):
            assert vote(client, server, "chair", member, "Ann") == "COUNTED"
        assert client.close_election("chair")
        assert "Ann is elected" in officer.type("election", "result", "chair", "--wait")
        assert "every restore is dealt with" in officer.type("election", "restored")


def check_no_totals(officer, client, site, name):
    results = client.wait_results(name)
    assert (results.outcome, results.result) == (GetResultsOutcome.NOT_PUBLISHED, b"")
    assert read_roll_call(client, name) is None
    assert not client.list_roll_call(name)
    with pytest.raises(QuorateError):
        client.list_answers(name, "q1")
    for command in ("result", "certificate"):
        assert "it is held" in officer.type("election", command, name, exit_code=3)
    assert "held" in officer.type("election", "show", name)
    mail = officer.type("mail", "results", name, "--yes", exit_code=6)
    assert "is not published" in mail
    for path in ("/result", "/result.json", "/certificate"):
        page = httpx2.get(f"{site}{path}?name={name}", timeout=60, follow_redirects=True)
        assert "whether voting opens again" in page.text


@pytest.mark.extended
def test_desk_reopens_and_publishes_whole_sets_while_a_node_is_dead(officer, server, tmp_path):
    with first_cluster(officer) as (_, client):
        for name in ("first", "second"):
            announce(officer, name, more=DISTRICT)
        backup = client.backup(Path("backup")).path

    with restored(backup, nodes=3) as (cluster, client), officer_at_desk(tmp_path) as desk:
        cluster.kill("n3")
        for name in ("first", "second"):
            assert "It is held" in officer.type("election", "close", name, "--yes")
        assert "Decide what happens" in desk.open("/")
        assert desk.open("/restored").count("Held after the restore") == len(("first", "second"))

        mails_before = len(server.mails)
        desk.open("/election?name=first")
        assert "are being told" in desk.press("Reopen and tell the members")
        assert {part.state for part in client.find_set("first").parts} == {ElectionState.OPEN}
        eventually(lambda: len(server.mails) == mails_before + len(NAMES), "the members are told")

        desk.open("/election?name=second")
        desk.press("Publish", {"sure": "yes"})
        result = json.loads(officer.type("election", "result", "second", "--wait", "--json"))
        assert all(part["undecided"] for part in result["parts"])
        assert "No decision" in desk.open("/election?name=second")


@pytest.mark.extended
def test_planned_move_holds_nothing(officer):
    with first_cluster(officer) as (_, client):
        announce(officer, "chair")
        backup = client.backup(Path("backup")).path
    with restored(backup, planned=True) as (_, client):
        assert client.close_election("chair")
        assert client.wait_results("chair").outcome == GetResultsOutcome.AVAILABLE


@pytest.mark.extended
def test_recovery_that_may_have_lost_ballots_holds_the_election(officer):
    with first_cluster(officer, nodes=3) as (cluster, _):
        announce(officer, "chair")
        cluster.same_digest()
        for node in cluster.names:
            cluster.stop(node)
        for node in ("n1", "n3"):
            cluster.wipe(node)
        recover_cluster(cluster.folder, survey(cluster.folder))
        for node in cluster.names:
            cluster.start(node)
        cluster.wait_ready()
        with Client("cluster") as client:
            assert client.close_election("chair")
            assert client.wait_results("chair").outcome == GetResultsOutcome.NOT_PUBLISHED

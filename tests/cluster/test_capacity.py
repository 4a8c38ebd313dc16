"""An officer hears of a limit before the election opens."""

from contextlib import chdir
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import Client
from quorate_office import capacity, sharing
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from support.cluster import LocalCluster
from support.mail_server import MailServer
from support.pages.scriptless_officer import officer_at_desk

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
            "Club", mail=MailAccount(server.url, sender="vote@example.org", daily_limit=limit)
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
    needed = 25 * (capacity.MAIL_BYTES + capacity.HANDOVER_BYTES)
    assert used > 10 * capacity.HANDOVER_BYTES
    monkeypatch.setattr(capacity, "MAX_STORE_BYTES", used + needed - short)
    monkeypatch.setattr(capacity, "MAX_ENTRIES", 20 - short)
    quorate("election", "draft", file)
    said = " ".join(capsys.readouterr().err.split())
    for warning in ("only 9 more voters", "cannot send 10 invitations", "room to record 24"):
        assert (warning in said) == bool(short), said


@pytest.mark.extended
def test_the_desk_shows_the_warnings(folder, set_daily_limit):
    set_daily_limit(4)
    quorate("election", "draft", write("plain", "plain"))
    with officer_at_desk(folder) as officer:
        for page in ("/draft?name=plain", f"/secret?file={write('secret', 'secret')}"):
            assert "cannot send 10 invitations before voting ends" in officer.open(page)

"""A member who is added to a frozen roll is offered a secret ballot only if the nodes accept it."""

from pathlib import Path

import httpx2
import pytest

from quorate_client import Client, Profile, SealedStage
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CodeList
from quorate_office.sealed.setup_folder import SetupFolder
from support.browsers.web_app import web_app
from support.nodes.cluster import LocalCluster
from support.pages.officer import open_desk
from support.processes.cli_user import Desk
from support.sealed.frozen_roll import freeze_roll
from support.sealed.on_nodes import set_peers
from support.services.mail_server import MailServer

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CODES, ZOE = ("--codes", "letters.csv"), "zoe@example.org"
FILE = """\
groups = ["members"]
key_holder = "officer"
ends = 2099-01-01T12:00:00Z
questions = [{ text = "Who?", choices = ["Ann", "Bo"] }]
"""


@pytest.fixture
def officer(tmp_path, monkeypatch, capsys):
    """A terminal at a cluster with two older elections. Only `lenient` admits latecomers."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    Path("members.csv").write_text("name\nAda\nBen\nCyn\nDan\nEve\n")
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster, Client(cluster.folder) as client:
        monkeypatch.setenv("QUORATE_CLUSTER", str(cluster.folder))
        officer = Desk(capsys)
        officer.type("roll", "import", "members.csv", *CODES)
        for name, admits in (("strict", "false"), ("lenient", "true")):
            Path(f"{name}.toml").write_text(f'name = "{name}"\nlate_roll = {admits}\n{FILE}')
            freeze_roll(client, SetupFolder(Path(f"{name}.toml")))
            officer.type("election", "announce", f"{name}.toml", "--yes")
            set_peers(client, name, SealedStage.OPEN)
        yield officer


def browser_at(url):
    return httpx2.Client(base_url=url, headers={"Origin": url}, follow_redirects=True, timeout=60)


def test_mail_letters_and_pages_leave_out_the_latecomers_whom_the_nodes_refuse(officer, tmp_path):
    added = officer.type("roll", "add", "Zoe", "--email", ZOE, *CODES)
    assert "cannot vote in" in added
    assert "lenient" not in added

    with MailServer() as server:
        account = MailAccount(server.url, sender="vote@example.org")
        Organisation("Club", site="https://example.org", contact="Ida", mail=account).save(tmp_path)
        assert "cannot vote" in officer.type("mail", "invite", "strict", "--yes")
        assert server.recipients == []
        officer.type("mail", "invite", "lenient", "--yes")
        assert server.recipients == [ZOE]
    assert "cannot vote" in officer.type("letters", "letters.csv", "--election", "strict")
    assert ZOE.encode() not in Path("letters/merge.csv").read_bytes()

    code = CodeList(Path("letters.csv")).get("Zoe").code
    with web_app(Profile.load(tmp_path / "cluster")) as url, browser_at(url) as voter:
        page = voter.post("/login", data={"name": "Zoe", "code": code}).text
    assert "Not open to you" in page
    assert ("/booth/?name=lenient" in page, "/booth/?name=strict" in page) == (True, False)

    Path("code").write_text(code)
    assert "frozen" in officer.type("vote", "strict", "Ann", "--code-from", "code", exit_code=3)

    with open_desk(tmp_path) as link, browser_at(link.partition("/#")[0]) as desk:
        desk.post("/open", data={"secret": link.partition("/#")[2]})
        assert "1 member cannot vote" in desk.get("/mail?election=strict&kind=invitation").text
        page = desk.get("/voter?name=Zoe").text
    assert "cannot vote in" in page
    assert ("election=lenient" in page, "election=strict" in page) == (True, False)

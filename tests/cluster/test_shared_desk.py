"""Officers who share a hosted desk have only a browser, and each has their own name."""

import re
from concurrent.futures import ThreadPoolExecutor
from html import unescape

import pytest
from starlette.applications import Starlette
from starlette.testclient import TestClient

from quorate_client import Client, Profile, acting_for
from quorate_client.keys import write_key_files
from quorate_client.pool import POOL
from quorate_office.accounts.store import AccountStore
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation, load_password
from quorate_office.relay.officer import TrusteeRelay
from quorate_office.roll.credentials import CodeList
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_proto.signing.codes import format_code
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.trustees.files import PublicKeys
from quorate_web.desk.app import ROUTES
from quorate_web.desk.meetings.advance import open_with_notice
from quorate_web.desk.state import DeskSite
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings
from support.clubs.settings import save_password
from support.nodes.cluster import LocalCluster, eventually

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SITE = "https://vote.example.org"
ELECTION = {
    "do": "save",
    "groups": "members",
    "ends": "2031-01-01T12:00",
    "zone": "UTC",
    "sealed": "no",
    "q0.text": "Who shall chair?",
    "q0.choices": "Ann\nBen",
}


class Officer:
    """A browser in which an officer is signed in. `page` is the last one's HTML."""

    def __init__(self, browser, name):
        self._browser, self._headers, self.page = browser, {"x-officer": name}, ""

    def get(self, path):
        return self._shown(self._browser.get(path, headers=self._headers))

    def post(self, path, files=None, **fields):
        sent = self._browser.post(path, data=fields, files=files, headers=self._headers)
        return self._shown(sent)

    def hidden(self, name):
        return re.findall(rf'name="{name}" value="([^"]*)"', self.page)[0]

    def link(self, path):
        return unescape(re.findall(rf'href="({path}[^"]*)"', self.page)[0])

    def preview(self, members):
        return self.post("/roll/look", {"file": ("members.csv", members)})

    def _shown(self, response):
        self.page = response.text
        return response


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("shared-desk")
    with LocalCluster(folder / "cluster", nodes=1, voters_create=False):
        yield folder


@pytest.fixture(scope="module")
def client(folder):
    with Client(folder / "cluster") as connected:
        yield connected


@pytest.fixture(scope="module")
def browser(folder):
    """Serve the desk's pages, with a header in place of signing in."""
    profile, settings = Profile.load(folder / "cluster"), Settings(cluster=folder / "cluster")
    pages = Starlette(routes=ROUTES)
    pages.state.open_with_notice = open_with_notice
    pages.state.site = DeskSite(
        settings=settings,
        client=ClusterClient(profile),
        renderer=Renderer(settings),
        folder=folder,
        connect=lambda: POOL.client(profile),
        served_site=SITE,
        hosted=True,
    )

    async def signed_in(scope, receive, send):
        name = dict(scope.get("headers", ())).get(b"x-officer", b"").decode()
        await pages(scope | {"state": {"officer": name}}, receive, send)

    with TestClient(signed_in) as browser:
        secretary = Officer(browser, "Ada")
        secretary.preview("name\nAnn\nBen\nCyn\n")
        secretary.post("/roll/begin", plan=secretary.hidden("plan"))
        eventually(lambda: secretary.get("/roll/progress/now").json()["over"], "it is imported")
        yield browser
        browser.portal.call(pages.state.site.client.close)


@pytest.fixture
def ada(browser, folder):
    Organisation("Club", time_zone="UTC").save(folder)
    return Officer(browser, "Ada")


@pytest.fixture
def bo(browser):
    return Officer(browser, "Bo")


def test_officers_who_work_at_once_each_get_their_own_name(browser, ada, client):
    def work(name):
        officer = Officer(browser, name)
        officer.post("/draft/write", **ELECTION, name=name, title=name)
        form = {"id": name, "name": name, "hash": officer.hidden("hash"), "sure": "yes"}
        officer.post("/draft/announce", **form)
        assert ada.post("/draft/announce", **form).status_code == 200  # a repetition adds no row

    names = [f"officer {number}" for number in range(4)]
    with ThreadPoolExecutor(len(names)) as pool:
        list(pool.map(work, names))
    log = client.read_audit_log()
    rows = [(row.object["name"], row.officer) for row in log.actions if row.signed]
    assert sorted(row for row in rows if row[0] in names) == sorted(
        [(name, name) for name in names] * 2
    )
    assert log.is_complete
    assert not any(row.error for row in log.actions)
    assert next(row.officer for row in log.actions if row.what == "roll") == "Ada"
    assert re.search("Ada.{0,40}via.{0,40}registrar", ada.get("/log").text)
    assert ada.get("/log.json").json()["actions"][0]["officer"] == "Ada"


def test_unsigned_calls_name_their_officer_too(client, tmp_path):
    key, before = write_key_files(tmp_path / "key"), len(client.read_audit_log().actions)
    with acting_for("Zoë"):
        client.register_voter("dan", group="guests", key=key)
        client.unregister_voter("dan")
    client.set_creators(["guests"])
    rows = client.read_audit_log().actions[before:]
    assert [row.who for row in rows] == ["Zoë (via registrar)"] * 2 + ["registrar"]


def test_the_minutes_name_those_who_ran_the_meeting(ada, bo):
    page = ada.post("/meeting/settings", id="agm", title="AGM", groups="members")
    name = page.url.params["name"]
    bo.post("/meeting/begin", id="begin", name=name)
    minutes = re.sub("<[^>]*>", "", ada.get(f"/meeting/minutes?name={name}").text)
    assert "Ada (via registrar), Bo (via registrar)" in minutes
    form = bo.get(f"/meeting/notes?name={name}").text
    assert re.findall(r'<option value="(\w+)"></option>', form) == ["Bo", "Ada"]
    assert "Zoë" in bo.post("/meeting/notes", id="notes", name=name, chair="Zoë").text


def test_an_upload_and_a_response_belong_to_one_officer(ada, bo):
    answer = ada.preview("name\nAnn\nEve\n").url
    plan = ada.hidden("plan")
    assert bo.get(answer).status_code == 404
    assert bo.get("/roll/columns").url.path == "/roll/import"
    bo.preview("name\nAnn\nFay\n")
    assert "Eve" in ada.get("/roll/columns").text
    bo.post("/roll/begin", plan=bo.hidden("plan"), **{"new-people": "yes"})
    eventually(lambda: bo.get("/roll/progress/now").json()["over"], "it is imported")
    assert "Your members are imported" in bo.get("/roll/progress").text
    assert ada.post("/roll/begin", plan=plan).status_code == 409  # her preview is outdated


def test_letters_are_logged_downloads_that_leave_no_file(ada, bo, folder):
    ada.post("/letters", organisation="Club", entrances=SITE, who="everybody")
    assert str(folder) not in ada.page
    code = format_code(CodeList(folder / "letters.csv").get("Ann").code)
    for link in [ada.link("/letters/print"), ada.link("/letters/table")]:
        assert code in ada.get(link).text
        assert bo.get(link).status_code == 404
    assert not list(folder.glob("letters-*"))
    events = AccountStore(folder).current().events
    assert [each.by for each in events if each.kind == "codes-downloaded"] == ["Ada", "Ada"]


def test_no_form_reads_a_file_of_the_server_or_shows_a_path(ada, folder, tmp_path):
    write_key_files(tmp_path / "key")
    assert ada.preview(f"name,key\nGil,{tmp_path / 'key.pub'}\n").status_code == 422
    assert "which this desk cannot read" in ada.page
    photo = {"q0.c0_choice": "Ann", "q0.c0_photo": str(tmp_path / "key")}
    assert ada.post("/draft/write", **ELECTION, **photo, title="Photo").status_code == 422
    assert "gone.toml" in ada.get("/sealed?file=gone.toml").text
    assert str(folder) not in ada.page


def test_erasing_an_officer_asks_nobody_to_open_a_file(browser, ada, client, folder, tmp_path):
    client.register_voter("Gus", group="guests", key=write_key_files(tmp_path / "key"))
    Organisation("Club", contact="Ask Gus").save(folder)
    with AccountStore(folder).changing() as accounts:
        accounts.invite("Gus", None)
    (folder / "notes.txt").write_text("Gus")
    gus = Officer(browser, "Gus")
    for number in "12":
        gus.post("/settings/creators", id=f"gus {number}")
    ada.get("/voter/erase?name=Gus")
    assert len(re.findall(r"audit log.* has the name in row [0-9, ]+", ada.page)) == 1
    assert "The list of officers" in ada.page
    assert "The settings in" in ada.page
    assert re.search("notes.txt.*who runs your server", ada.page)
    assert "Check it" not in ada.page


def test_a_stored_mail_login_cannot_be_pointed_elsewhere(ada, folder, tmp_path):
    account = MailAccount("smtp://mail.example.org", user="club", sender="club@example.org")
    Organisation("Club", mail=account).save(folder)
    save_password(folder, "hunter2")
    form = {"provider": "other", "server": account.server, "user": "club", "do": "save"}
    form["sender"] = account.sender
    for change in (
        {"server": "smtp://mail.example.org:2525"},
        {"read_bounces": "yes", "bounces": "imap.example.net"},
        {"read_bounces": "yes", "bounces": str(tmp_path), "password": "new"},
    ):
        assert ada.post("/settings/mail", **form | change).status_code == 422
    assert ada.post("/settings/mail", **form, rate="5").status_code == 200
    assert load_password(folder) == "hunter2"
    with_token = MailAccount(account.server, "club", account.sender, token_command="token")  # noqa: S106
    Organisation("Club", mail=with_token).save(folder)
    assert ada.post("/settings/mail", **form | {"server": "mail.example.net"}).status_code == 422


def test_the_first_page_says_that_there_is_no_backup(ada):
    assert "There is no backup yet" in ada.get("/").text


def test_the_first_browser_gives_the_time_zone(ada, folder):
    Organisation("Club").save(folder)
    assert '"assumed-time-zone" content="UTC"' in ada.get("/log").text
    for zone, status in {"../UTC": 409, "Asia/Tokyo": 204, "Europe/Rome": 409}.items():
        assert ada.post("/settings/zone", zone=zone).status_code == status
    assert Organisation.load(folder).time_zone == "Asia/Tokyo"
    assert "assumed-time-zone" not in ada.get("/log").text


def test_who_may_create_elections_is_set_without_a_command(ada, client):
    ada.post("/settings/creators", id="1", groups="members")
    assert client.get_creators() == ("members",)
    ada.post("/settings/creators", id="2")
    assert client.get_creators() == ()


def test_an_election_is_handed_over_without_a_command(ada, client):
    ada.post("/draft/write", **ELECTION, name="lunch", title="Lunch")
    ada.post("/draft/announce", id="lunch", name="lunch", hash=ada.hidden("hash"), sure="yes")
    assert ada.post("/election/take-over", id="3", name="lunch", to="Nobody").status_code == 409
    ada.post("/election/take-over", id="4", name="lunch", to="Ann")
    assert client.get_election("lunch").creator == "Ann"


def test_trustees_files_of_one_name_never_clash(ada, folder):
    sealed = {"sealed": "yes", "trustees": "Tom", "min_class": "3", "title": "by hand"}
    file = ada.post("/draft/write", **ELECTION | sealed).url.params["file"]
    ada.post("/sealed/go-on", file=file, step="DRAFT")
    setup = SetupFolder(folder / file)
    draft = setup.draft()
    for seed in (b"1" * 32, b"2" * 32):
        keys = derive_keys(seed, draft.election_id).public("Tom")
        sent = {"sent": ("tom.keys.json", PublicKeys(draft.election_id, keys).written)}
        assert ada.post("/sealed/take", sent, file=file).status_code == 200
        assert setup.keys(draft) == {"Tom": keys}


def test_a_draft_with_trustees_can_be_discarded(ada, folder):
    sealed = {"sealed": "yes", "trustees": "Tom", "min_class": "3", "title": "organisation"}
    file = ada.post("/draft/write", **ELECTION | sealed).url.params["file"]
    ada.post("/trustees/invite", file=file, trustee="Tom", site=SITE)
    assert str(folder) not in ada.page
    assert TrusteeRelay.all_in(folder)
    assert ada.post("/sealed/discard", file=file, sure="yes").url.path == "/"
    assert not list(folder.glob("organisation-election*"))
    assert Organisation.load(folder).name == "Club"

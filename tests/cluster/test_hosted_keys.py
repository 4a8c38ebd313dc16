"""At a hosted desk only a key's maker can save it, with their passkey, and that is logged.

Keys with typed words are made as a desk makes them below data format 10.
"""

import re
from datetime import UTC, datetime

import pytest

from quorate_client import Client, Profile
from quorate_client.acting import acting_for
from quorate_client.pool import POOL
from quorate_office.accounts.model import EventKind
from quorate_office.meetings import meeting_key
from quorate_office.sealed import announcing, setups
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_web.desk.elections import key_backup, key_holder
from quorate_web.desk.hosted.app import make_hosted_desk
from quorate_web.desk.state import DeskSite
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings
from support.browsers.passkeys import OFFICERS, DeskBrowser, signed_in_client
from support.nodes.cluster import LocalCluster, eventually
from support.sealed.frozen_roll import freeze_roll
from support.sealed.hall import Hall, enroll

pytestmark = [pytest.mark.cluster, pytest.mark.long]

OF_MEETING, OF_ELECTION = "/meeting/secret/backup", "/secret/backup"
SHEET = "/meeting/secret/sheet"
BOARD = """\
groups = ["members"]
ends = 2099-01-01T12:00:00Z
sealed = true
key_holder = "officer"
weighted = false
questions = [{ text = "Who?", choices = ["Ann", "Ben"] }]
"""


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("hosted-keys")
    with LocalCluster(folder / "cluster", nodes=1):
        yield folder


@pytest.fixture(scope="module", autouse=True)
def client(folder):
    with Client(folder / "cluster") as client:
        enroll(client)
        yield client


@pytest.fixture(scope="module")
def ben(folder):
    """An officer who makes no key."""
    profile, settings = Profile.load(folder / "cluster"), Settings(cluster=folder / "cluster")
    desk = DeskSite(
        settings=settings,
        client=ClusterClient(profile),
        renderer=Renderer(settings),
        folder=folder,
        connect=lambda: POOL.client(profile),
        hosted=True,
    )
    with signed_in_client(make_hosted_desk(desk, "https://desk.example.org"), "Ben") as browser:
        yield browser
        browser.portal.call(desk.client.close)


@pytest.fixture
def typed_words(monkeypatch):
    for module in (announcing, setups, meeting_key, key_holder, key_backup):
        monkeypatch.setattr(module, "keeps_passphrases", lambda _client: False)


def colleague(of, name):
    browser = signed_in_client(of.app, name)
    browser.portal = of.portal  # the desk's client belongs to one event loop
    return browser


def hidden(page, name):
    found = re.search(rf'name="{name}" value="([^"]*)"', page.text)
    assert found, page.text.partition("<main")[2]
    return found[1]


def save(browser, path, **fields):
    options = browser.post(f"{OFFICERS}/options", data={"path": path}).json()
    return browser.post(path, data=fields | {"credential": browser.passkey.get(options)})


def is_key(response):
    return "trustee-secret" in response.text


def savers(browser, title):
    events = browser.app.state.access.store.current().events
    return [e.by for e in events if (e.kind, e.subject) == (EventKind.KEY_DOWNLOADED, title)]


@pytest.mark.usefixtures("typed_words")
@pytest.mark.parametrize("name", ["recorded", "former"])
def test_a_meetings_key_goes_only_to_its_maker(folder, client, ben, name):
    hall, maker = Hall(client, folder, name), colleague(ben, f"Ada {name}")
    form = {"name": name}
    form["words"] = hidden(maker.post("/meeting/secret", data=form), "words")
    made = datetime.now(UTC)
    if name == "former":  # as version 0.3 left it
        ElectionKey.at(folder, hall.terms.meeting_id).path.with_suffix(".maker").unlink()

    assert 'id="suggested"' not in ben.get(f"/meeting/secret?name={name}").text
    assert "who made this key" in save(ben, OF_MEETING, **form).text
    assert not is_key(maker.post(OF_MEETING, data=form))
    assert is_key(save(maker, OF_MEETING, **form))
    assert not is_key(save(ben, OF_MEETING, name=name))
    assert 'id="lines"' not in save(ben, SHEET, name=name).text
    assert 'id="lines"' not in maker.post(SHEET, data={"name": name}).text
    sheet = save(maker, SHEET, name=name)
    assert 'id="lines"' in sheet.text
    assert "no-store" in sheet.headers["cache-control"]
    assert "Saved a backup of the key" in ben.get(OFFICERS).text

    eventually(lambda: datetime.now(UTC).replace(microsecond=0) > made, "the next second")
    account = ben.app.state.access.store.current().named(f"Ada {name}")
    [token] = re.findall(r"/invitation#(\w+)", ben.confirm("reset", officer=account.id).text)
    successor = DeskBrowser(ben.app)
    successor.portal = ben.portal
    successor.enrol(token)
    assert "passkeys were replaced" in save(successor, OF_MEETING, **form).text
    assert savers(ben, name) == [account.name] * 2


@pytest.mark.usefixtures("typed_words")
@pytest.mark.parametrize("name", ["board", "older"])
def test_an_elections_key_and_passphrase_go_only_to_its_maker(folder, client, ben, name):
    file = folder / f"{name}.toml"
    file.write_text(f'name = "{name}"\n{BOARD}')
    maker = colleague(ben, f"Cyn {name}")
    page, draft = f"/secret?file={file.name}", {"file": file.name}
    words = hidden(maker.get(page), "suggested")
    assert words not in ben.get(page).text
    assert not is_key(maker.post(OF_ELECTION, data=draft | {"suggested": words}))
    assert is_key(save(maker, OF_ELECTION, suggested=words, **draft))
    assert not is_key(save(ben, OF_ELECTION, **draft))

    if name == "older":  # as version 0.3 left it
        with acting_for("Cyn older"):
            frozen = freeze_roll(client, SetupFolder(file), words)
        ElectionKey.at(folder, frozen.election_id).path.with_suffix(".maker").unlink()
    typed = {"seen": hidden(maker.get(page), "seen"), "passphrase": words, "sure": "yes"}
    assert maker.post("/secret/announce", data=draft | typed).url.path == "/election"
    for officer in (maker, ben):
        assert not is_key(officer.get(OF_ELECTION, params={"name": name}))
        assert is_key(save(officer, OF_ELECTION, name=name)) == (officer is maker)
    assert savers(ben, name) == [f"Cyn {name}"] * 2


def test_a_spare_goes_only_to_its_maker(folder, ben):
    (folder / "kept.toml").write_text(f'name = "kept"\n{BOARD}')
    maker = colleague(ben, "Dora")
    assert not is_key(maker.post(OF_ELECTION, data={"file": "kept.toml"}))
    assert is_key(save(maker, OF_ELECTION, file="kept.toml"))
    assert not is_key(save(ben, OF_ELECTION, file="kept.toml"))
    assert savers(ben, "kept") == ["Dora"]

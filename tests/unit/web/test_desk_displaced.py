"""A desk whose folder or store is displaced refuses every page, and says what to do."""

from dataclasses import replace

import pytest
from starlette.testclient import TestClient

from quorate_office.folder.pins import pinning
from quorate_office.organisation.settings import Organisation
from quorate_web.desk import jobs
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from quorate_web.desk.hosted.app import make_hosted_desk
from support.browsers.passkeys import signed_in_client
from support.disks.displacing import aside, delete, move
from support.fakes.fake_admin_cluster import OfficeStandIn
from support.nodes.cluster import eventually

pytestmark = pytest.mark.long

HERE = "http://127.0.0.1"
REFUSAL = "The desk cannot save anything"


@pytest.fixture
def folder(tmp_path):
    folder = tmp_path / "office"
    folder.mkdir()
    Organisation("Sailing club").save(folder)
    return folder


def test_the_desk_refuses_until_its_folder_is_back(folder, caplog):
    key = DeskSecret()
    site = OfficeStandIn().office(folder)
    app = make_desk(site, key)
    with jobs.running(site), TestClient(app, HERE, headers={"Origin": HERE}) as browser:
        move(folder)
        eventually(lambda: "put it back" in caplog.text, "the log says what to do")
        assert str(folder) not in browser.get("/").text  # before the officer has logged in
        browser.cookies.set(key.cookie, key.value)
        for response in (browser.get("/roll"), browser.post("/practice/begin")):
            assert response.status_code == 503
            assert REFUSAL in response.text
            assert str(folder) in response.text
        assert "Beenden Sie Quorate" in browser.get("/?language=de").text
        assert not folder.exists()
        aside(folder).rename(folder)
        assert "Sailing club" in browser.get("/settings").text


def test_a_hosted_desk_refers_to_its_operator_and_shows_no_path(folder):
    site = replace(OfficeStandIn().office(folder), hosted=True)
    with pinning(folder):
        ada = signed_in_client(make_hosted_desk(site, "https://desk.example.org"), "Ada")
        delete(folder / "office.sqlite")
        signed_in = ada.get("/roll")
        ada.cookies.clear()
        for response in (signed_in, ada.get("/roll")):
            assert response.status_code == 503
            assert "Tell the person who runs the server" in response.text
            assert folder.name not in response.text
    assert not (folder / "office.sqlite").exists()

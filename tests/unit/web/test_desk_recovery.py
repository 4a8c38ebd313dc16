"""The recovery file at a hosted desk, and the other chores of its server."""

from dataclasses import replace
from pathlib import Path

import pytest

from quorate_office.accounts.model import Rights, Role
from quorate_office.accounts.store import AccountStore
from quorate_operations import packaged
from quorate_operations.cluster_folder import RECOVERY_FILE
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_web.desk.hosted.app import make_hosted_desk
from quorate_web.desk.settings.recovery import MAX_BYTES, PATH
from support.browsers.passkeys import OFFICERS, DeskBrowser, signed_in_client
from support.fakes.fake_admin_cluster import OfficeStandIn

pytestmark = pytest.mark.long


def at_own_desk(folder: Path, name: str, cluster: OfficeStandIn | None = None) -> DeskBrowser:
    site = replace((cluster or OfficeStandIn()).office(folder), hosted=True)
    return signed_in_client(make_hosted_desk(site, "https://desk.vote.example.org"), name)


def save(browser: DeskBrowser):
    options = browser.post(f"{OFFICERS}/options", data={"path": PATH}).json()
    return browser.post(PATH, data={"credential": browser.passkey.get(options)})


def links(browser: DeskBrowser) -> list[str]:
    return [it for it in ("/", "/settings") if PATH in browser.get(it).raise_for_status().text]


def test_every_desk_asks_until_this_very_file_is_saved(tmp_path):
    ada, ben = at_own_desk(tmp_path, "Ada"), at_own_desk(tmp_path, "Ben")
    assert (links(ada), ada.get(PATH).status_code, save(ada).status_code) == ([], 404, 404)
    for content in ("first", "second"):
        (tmp_path / RECOVERY_FILE).write_text(content)
        assert "sudo quorate server recovery-file" in ada.get(PATH).text
        assert links(ben) == ["/", "/settings"]
        assert save(ada).text == content
        assert links(ben) == ["/settings"]
    assert ben.get(OFFICERS).text.count("Saved the file") == 2


def test_it_takes_an_administrator_and_their_passkey(tmp_path):
    (tmp_path / RECOVERY_FILE).write_text("ciphertext")
    ada, ben = at_own_desk(tmp_path, "Ada"), at_own_desk(tmp_path, "Ben")
    with AccountStore(tmp_path).changing() as accounts:
        accounts.named("Ben").rights = Rights(Role.OFFICER)
    assert (links(ben), save(ben).status_code) == ([], 403)
    assert "ciphertext" not in ada.post(PATH).text
    assert "/" in links(ada)


def test_an_oversized_file_is_refused_and_leaves_the_first_page_working(tmp_path):
    (tmp_path / RECOVERY_FILE).write_bytes(b"x" * (MAX_BYTES + 1))
    ada = at_own_desk(tmp_path, "Ada")
    assert save(ada).is_error
    assert "/" in links(ada)


def test_download_has_the_files_date_in_its_name(tmp_path):
    (tmp_path / RECOVERY_FILE).write_text("The recovery file, made 2030-05-06 07:08 UTC")
    disposition = save(at_own_desk(tmp_path, "Ada")).headers["Content-Disposition"]
    assert "quorate-recovery-2030-05-06.txt" in disposition


def test_first_page_asks_for_an_off_site_target_and_a_reboot(tmp_path, monkeypatch):
    monkeypatch.setattr(packaged, "ROOT", tmp_path)
    monkeypatch.setattr(packaged, "REBOOT_FLAG", tmp_path / "reboot-required")
    packaged.path(packaged.SERVER).mkdir()
    packaged.REBOOT_FLAG.touch()
    cluster = OfficeStandIn()
    node = NodeStatus(reachable=True, ready=True)
    node.last_backup.time.FromSeconds(1000)
    cluster.nodes = [node]
    ada = at_own_desk(tmp_path, "Ada", cluster)
    page = ada.get("/").text
    assert "Your backups stay on this server" in page
    assert "wait for a reboot" in page

    node.last_backup.off_site.time.FromSeconds(1000)
    assert "Your backups stay on this server" not in ada.get("/").text

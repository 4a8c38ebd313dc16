"""The voting site follows the organisation that the desk keeps."""

import asyncio
import shutil
from contextlib import suppress
from dataclasses import replace
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path
from threading import Thread

import pytest

from quorate_client import LocalError
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import FILE_NAME, Organisation
from quorate_web.server.settings import Settings
from quorate_web.site import branding
from quorate_web.site.app import make_app
from support.clubs.settings import store_logo
from support.fakes.fake_voter_cluster import StandIn


def test_what_the_desk_sets_overrides_the_settings_and_a_broken_file_changes_nothing(
    tmp_path, monkeypatch, caplog
):
    monkeypatch.setattr(branding, "POLL_S", 0)
    settings = Settings(cluster=Path("cluster.toml"), contact="Ida", desk_folder=tmp_path)
    app = make_app(settings, StandIn(list("ABCDEF"), "text").client)

    def shown():
        now = app.state.site.settings
        return now.organisation, now.contact, now.time_zone

    async def until(condition):
        while not condition():  # noqa: ASYNC110 - the server has no event for it
            await asyncio.sleep(0)

    async def change():
        following = asyncio.create_task(branding.follow_organisation(app))
        Organisation(name="Club", time_zone="Asia/Tokyo").save(tmp_path)
        await until(lambda: shown() == ("Club", "Ida", "Asia/Tokyo"))
        (tmp_path / "new").write_text('time_zone = "Nowhere"')
        (tmp_path / "new").rename(tmp_path / FILE_NAME)
        await until(lambda: "are not used" in caplog.text)
        assert shown() == ("Club", "Ida", "Asia/Tokyo")
        (tmp_path / FILE_NAME).unlink()
        await until(lambda: shown() == ("Quorate", "Ida", "UTC"))
        following.cancel()
        with suppress(asyncio.CancelledError):
            await following

    asyncio.run(change())


def test_the_public_copy_has_no_mail_account_and_reaches_another_machine(tmp_path):
    desk, copy = tmp_path / "desk", tmp_path / "copy"
    (desk / "public").mkdir(parents=True)
    shown = Organisation("Club", store_logo(desk, "a.svg", b"<svg/>"), colour="#006030")
    replace(shown, mail=MailAccount("smtp://mail.example.org", user="ida")).save(desk)
    assert Organisation.load(desk / "public") == shown

    served = tmp_path / "served" / "looks"
    shutil.copytree(desk / "public", served)
    (served / shown.logo).rename(served / "logo")
    handler = partial(SimpleHTTPRequestHandler, directory=served.parent)
    with HTTPServer(("127.0.0.1", 0), handler) as server:
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        branding.copy_from_desk(url, copy)
        (served / FILE_NAME).write_text('logo = "../outside.svg"')
        with pytest.raises(LocalError, match="logo"):
            branding.copy_from_desk(url, copy)
        with pytest.raises(LocalError, match="a desk's own folder"):
            branding.copy_from_desk(url, desk)
        server.shutdown()
    settings = branding.with_organisation(Settings(cluster=Path("cluster.toml")), copy)
    assert (settings.organisation, settings.colour) == ("Club", "#006030")
    assert settings.logo.read_bytes() == b"<svg/>"


@pytest.mark.parametrize("colour", ["#ffff00", "red", "#000000\n", "#000;}"])
def test_a_colour_must_suit_white_text(colour):
    with pytest.raises(LocalError, match="dark enough"):
        Organisation(colour=colour)

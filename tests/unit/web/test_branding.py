"""The voting site follows the organisation that the desk keeps."""

import asyncio
from contextlib import suppress
from pathlib import Path

from quorate_office.organisation import FILE_NAME, Organisation
from quorate_web import branding
from quorate_web.app import make_app
from quorate_web.settings import Settings
from support.fake_voter_cluster import StandIn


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

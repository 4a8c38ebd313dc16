"""The response that pages in Firefox hold open."""

import asyncio
from pathlib import Path

import httpx2

from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from quorate_web.site.views import hold
from support.fakes.fake_voter_cluster import StandIn

SITE = "https://vote.example.org"
FROM_PROXY = {hold.HEADER: "yes"}


async def test_a_few_responses_are_held_for_a_proxy_until_the_server_stops(monkeypatch):
    settings = Settings(cluster=Path("cluster.toml"), site_urls=[SITE], behind_proxy=True)
    monkeypatch.setattr(hold, "CONNECTIONS_PER_HOLD", settings.limits.connections)
    app = make_app(settings, StandIn(("a", "b"), "?").client)
    async with httpx2.AsyncClient(transport=httpx2.ASGITransport(app), base_url=SITE) as browser:
        assert (await browser.get(hold.PATH)).status_code == 204

        held = asyncio.create_task(browser.get(hold.PATH, headers=FROM_PROXY))
        while not app.state.holds.count:
            assert not held.done()
            await asyncio.sleep(0)
        assert (await browser.get(hold.PATH, headers=FROM_PROXY)).status_code == 503

        app.state.site.meetings.close()
        assert (await held).status_code == 200
    assert app.state.holds.count == 0

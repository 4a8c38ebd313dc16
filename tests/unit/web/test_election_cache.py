"""The cache of elections spares reads, and never turns a voter away."""

import asyncio
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from starlette.testclient import TestClient

from quorate_client import CastBallotOutcome, CheckBallotOutcome, Profile
from quorate_proto.signing.codes import make_code
from quorate_proto.v1.election_pb2 import ElectionState, WatchElectionsResponse
from quorate_web.server import cluster as web_cluster
from quorate_web.server.election_cache import ElectionCache
from quorate_web.server.settings import Settings
from quorate_web.site import record_cache
from quorate_web.site.app import make_app
from support.fakes.fake_voter_cluster import StandIn

HERE = "http://localhost"
BALLOT = {"election": "Board", "q0": "1"}
SENT = BALLOT | {"id": "0f" * 16}
COUNTED = "Your ballot is counted"


class Followed(StandIn):
    """A cluster with a feed. `asked` lists its reads."""

    def __init__(self):
        super().__init__(("Ann", "Ben", "Cem"), "Board")
        self.feed_version, self.asked = 1, []
        self.ends = datetime.now(UTC) + timedelta(hours=1)

    def _told(self):
        election = super()._told()
        election.end_time.FromDatetime(self.ends)
        return election

    async def get_election_details(self, name):
        self.asked.append("election")
        details = await super().get_election_details(name)
        await asyncio.sleep(0)
        return details

    async def check_ballot(self, *args, **kwargs):
        self.asked.append("check")
        return await super().check_ballot(*args, **kwargs)


@pytest.fixture
def cluster():
    return Followed()


@pytest.fixture
def browser(cluster):
    """Ada's browser, with the ballot open."""
    app = make_app(Settings(cluster=Path("cluster.toml")), cluster.client)
    with TestClient(app, HERE, headers={"Origin": HERE}) as browser:
        browser.post("/login", data={"name": "Ada", "code": make_code(bytes(16))})
        assert browser.get("/ballot?name=Board").status_code == 200
        yield browser


def test_a_whole_visit_reads_the_election_once_and_a_later_receipt_is_fresh(cluster, browser):
    assert browser.post("/review", data=BALLOT).status_code == 200
    assert COUNTED in browser.post("/cast", data=SENT).text
    assert cluster.asked == ["election"]
    cluster.checked = CheckBallotOutcome.ELECTION_ANNULLED
    assert "annulled" in browser.get("/receipt").text


@pytest.mark.parametrize("version", [2, None])
def test_a_change_or_a_silent_feed_voids_elections_and_receipts(cluster, browser, version):
    browser.post("/cast", data=SENT, follow_redirects=False)
    cluster.state = ElectionState.ELECTION_STATE_ANNULLED
    cluster.checked, cluster.feed_version = CheckBallotOutcome.ELECTION_ANNULLED, version
    assert "annulled" in browser.get("/receipt").text
    assert "annulled" in browser.post("/review", data=BALLOT).text


def test_the_log_decides_while_the_feed_is_behind(cluster, browser):
    cluster.state = ElectionState.ELECTION_STATE_ANNULLED
    cluster.cast = CastBallotOutcome.ELECTION_ANNULLED
    assert "annulled" in browser.post("/cast", data=SENT).text
    assert "annulled" in browser.get("/ballot?name=Board").text


def test_the_ballot_form_does_not_wait_for_the_feed_to_drop_a_candidate(cluster, browser):
    choice = 'name="q0" value="1"'
    assert choice in browser.get("/ballot?name=Board").text
    cluster.withdrawn = {"plurality": [1]}
    assert choice not in browser.get("/ballot?name=Board").text


def test_an_error_in_the_answers_is_judged_by_a_fresh_election(cluster, browser):
    assert browser.post("/review", data=BALLOT | {"q0": "9"}).status_code == 422
    assert cluster.asked == ["election"] * 2


def test_a_repeated_ballot_that_was_replaced_gets_no_kept_receipt(cluster, browser):
    cluster.definition, cluster.feed_version = replace(cluster.definition, revote=True), 2
    cluster.checked = CheckBallotOutcome.REPLACED
    assert "was replaced" in browser.post("/cast", data=SENT).text


@pytest.mark.parametrize(
    ("state", "left_s"),
    [(ElectionState.ELECTION_STATE_ANNOUNCED, 3600), (ElectionState.ELECTION_STATE_OPEN, 4)],
)
async def test_an_election_that_is_not_open_or_about_to_end_is_always_read(cluster, state, left_s):
    cluster.state, cluster.ends = state, datetime.now(UTC) + timedelta(seconds=left_s)
    cache = ElectionCache()
    for _ in range(2):
        await cache.get(cluster.client, "Board")
    assert len(cluster.asked) == 2


async def test_concurrent_visitors_share_a_read_which_a_change_voids(cluster):
    cache = ElectionCache()
    await asyncio.gather(*(cache.get(cluster.client, "Board") for _ in range(50)))
    assert len(cluster.asked) == 1
    reading = asyncio.create_task(cache.read(cluster.client, "Board"))
    await asyncio.sleep(0)
    cluster.feed_version += 1
    await reading
    await cache.get(cluster.client, "Board")
    assert len(cluster.asked) == 3


async def test_a_sealed_elections_stage_is_read_again_after_a_change(cluster, monkeypatch):
    monkeypatch.setattr(record_cache, "CACHE_S", 3600)
    stage = record_cache.CachedValue(cluster.client, lambda: cluster.get_election_details("Board"))
    for version in (1, 1, 2, 2):
        cluster.feed_version = version
        await stage.get()
    assert len(cluster.asked) == 2


async def test_feed_is_trusted_only_while_recent_and_of_the_present_profile(tmp_path, monkeypatch):
    file = tmp_path / "cluster.toml"
    file.write_text('cluster_id = "ab"\nlab = true\n[[nodes]]\nname = "n1"\nclient = "127.0.0.1:1"')
    monkeypatch.setattr(web_cluster, "FEED_TRUST_S", 3600)
    versions, ended = [], asyncio.Event()

    async def feed():
        versions.append(client.feed_version)
        for changed in (True, False, True):
            yield WatchElectionsResponse(changed=changed)
            versions.append(client.feed_version)
        with monkeypatch.context() as silence:
            silence.setattr(web_cluster, "FEED_TRUST_S", -1)
            versions.append(client.feed_version)
        await client.use(Profile.load(file)).close()
        versions.append(client.feed_version)
        ended.set()
        await asyncio.Event().wait()

    async with web_cluster.ClusterClient(Profile.load(file)) as client:
        monkeypatch.setattr(client, "watch_elections", feed)
        following = asyncio.create_task(client.follow_feed())
        await ended.wait()
        following.cancel()
    assert versions == [None, 1, 1, 2, None, None]

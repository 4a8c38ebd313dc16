"""A desk's pages and jobs share their connections to a real node."""

from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest
from starlette.testclient import TestClient

from quorate_client import Client, Profile, acting_for
from quorate_client.pool import POOL
from quorate_client.transport.channels import ChannelPool
from quorate_operations.pki.issue import issue_officer, renew
from quorate_web.desk import __main__ as desk
from quorate_web.desk.continuous_checks import monitor_of
from support.clubs.paper_club import announce, import_club
from support.nodes.cluster import LocalCluster

pytestmark = [pytest.mark.cluster, pytest.mark.long]

PAGES = ("/", "/roll", "/election?name=Dues", "/meetings", "/mail", "/log")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("connections") / "cluster", nodes=1) as running:
        yield running


@pytest.fixture
def opened(monkeypatch):
    """The channel pools that have connected. One may try again, if the machine is busy."""
    pools, connect = set(), ChannelPool._open  # noqa: SLF001
    monkeypatch.setattr(ChannelPool, "_open", lambda self, at: pools.add(self) or connect(self, at))
    return pools


def test_warm_pages_and_jobs_open_no_connection(cluster, opened, monkeypatch):
    monkeypatch.chdir(cluster.folder.parent)
    import_club()
    with Client(cluster.folder) as client:
        announce(client, "Dues")
    counts, link = [], cluster.folder.with_name("link")

    def visit(app):
        here, _, secret = link.read_text().partition("/#")
        with TestClient(app, here, headers={"Origin": here}) as browser:
            browser.post("/open", data={"secret": secret})
            for _ in range(3):
                assert {browser.get(page).status_code for page in PAGES} == {200}
                monitor_of(app.state.site).check()
                counts.append(len(opened))
            browser.portal.call(app.state.site.client.close)

    monkeypatch.setattr(
        "uvicorn.Server", lambda config: SimpleNamespace(run=lambda **_: visit(config.app))
    )
    with desk._listen(0) as listener:  # noqa: SLF001
        monkeypatch.setattr(desk, "_listen", lambda _: listener)
        desk.main([f"--cluster={cluster.folder}", f"--link-file={link}", "--no-browser"])
    assert counts == [counts[0]] * 3


def last_row(folder):
    with POOL.client(Profile.load(folder)) as client:
        client.set_creators(["staff"])
        return client.read_audit_log().actions[-1]


def test_each_action_names_its_own_officer(cluster):
    def act(name):
        with acting_for(name), POOL.client(Profile.load(cluster.folder)) as client:
            client.set_creators([name.lower()])

    names = ["Ann", "Ben", "Cyn", "Dan"]
    with ThreadPoolExecutor(len(names)) as threads:
        list(threads.map(act, names))
    with Client(cluster.folder) as client:
        rows = client.read_audit_log().actions[-len(names) :]
    assert {row.officer: row.object["groups"] for row in rows} == {
        name: [name.lower()] for name in names
    }
    eve = issue_officer(cluster.folder, "registrar", "Eve", datetime.now(UTC))
    assert [last_row(each).who for each in (eve, cluster.folder)] == ["Eve", "registrar"]


def test_a_renewed_certificate_gets_a_new_connection(cluster, opened):
    last_row(cluster.folder)
    opened.clear()
    last_row(cluster.folder)
    assert not opened
    renew(cluster.folder, ["registrar"], datetime.now(UTC))
    assert not last_row(cluster.folder).error
    assert opened

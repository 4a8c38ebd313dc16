"""The site and the trustees' relay give the members' copy, and tell older pages to reload."""

from hashlib import sha256
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from starlette.testclient import TestClient

from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.record_pb2 import GetSealedElectionResponse
from quorate_proto.v1.relay_pb2 import GetRelayResponse
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from support.trust import members_copy

FULL = members_copy.FULL.read_bytes()
COPY = members_copy.MEMBERS.read_bytes()
DEFINITION = Definition.read(archive.read(FULL)[archive.DEFINITION])
RECORD = f"/sealed/record?e={to_base64(DEFINITION.e)}"
SCRIPT = {"Sec-Fetch-Mode": "cors"}
TRUSTEE = {"Authorization": f"Bearer {'t' * 32}"}


@pytest.fixture
def nodes():
    """Nodes whose feed reports no change. They give whatever `record` is."""
    client = AsyncMock(feed_version=1, record=COPY)
    client.get_sealed_election.return_value = SimpleNamespace(
        definition=DEFINITION,
        is_deleted=False,
        is_on_hold=False,
        is_uncountable=False,
        response=GetSealedElectionResponse(),
    )
    client.get_relay.return_value = GetRelayResponse(definition=DEFINITION.written)
    client.get_record_digest.side_effect = lambda _: sha256(client.record).digest()
    client.fetch_record.side_effect = lambda _, path: path.write_bytes(client.record)
    client.compare_record.return_value = DEFINITION.majority
    return client


@pytest.fixture
def site(nodes):
    return TestClient(make_app(Settings(cluster=Path("cluster.toml")), nodes), "http://localhost")


def test_new_pages_links_and_programs_get_the_members_copy_from_the_cache(site, nodes):
    assert site.get(f"{RECORD}&copy=members", headers=SCRIPT).content == COPY
    assert site.get(RECORD, headers={"Sec-Fetch-Mode": "navigate"}).content == COPY
    assert site.get(RECORD).content == COPY
    assert site.head(RECORD).headers["content-length"] == str(len(COPY))
    assert (nodes.get_record_digest.call_count, nodes.fetch_record.call_count) == (1, 1)


def test_the_site_refuses_to_give_the_full_record(site):
    refusal = site.get(f"{RECORD}&copy=full")
    assert refusal.status_code == 400
    assert "ask the election officers or their operator for the full record" in refusal.text


def test_an_older_page_is_told_to_reload(site):
    assert site.head(RECORD, headers=SCRIPT).status_code == 409
    refusal = site.get(RECORD, headers=SCRIPT)
    assert refusal.status_code == 409
    assert "Load the page again" in refusal.text


def test_votes_that_were_cached_below_format_10_do_not_outlast_it(site, nodes):
    nodes.record = FULL
    assert site.get(RECORD, headers=SCRIPT).content == FULL
    nodes.record = COPY
    assert site.get(RECORD).content == COPY


@pytest.mark.parametrize(
    ("path", "headers", "status"),
    [
        ("files", SCRIPT, 409),
        ("files", {}, 200),
        ("files?copy=members", SCRIPT, 200),
        ("record", SCRIPT, 503),
        ("record", {}, 409),
        ("record?copy=members", SCRIPT, 200),
    ],
)
def test_the_relay_refuses_older_callers_only_where_the_copies_differ(
    site, nodes, path, headers, status
):
    nodes.record = FULL
    address = f"/trustee/relay/{path}"
    assert site.get(address, headers=TRUSTEE | headers).status_code == 200
    nodes.record = COPY
    assert site.get(address, headers=TRUSTEE | headers).status_code == status

"""Static files: the booth's manifest, compression and browsers' caches."""

import re
from pathlib import Path

import pytest
from starlette.testclient import TestClient

from quorate_client import NotDone
from quorate_client.api.voting import Challenge
from quorate_office.checks.page_check import installed_manifest
from quorate_proto.v1.auth_pb2 import GetChallengeResponse
from quorate_record.formats.booth_manifest import TWEETNACL, PageFile, read_manifest
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from support.fakes.fake_voter_cluster import StandIn


@pytest.fixture(scope="module")
def browser():
    settings = Settings(cluster=Path("cluster.toml"))
    return TestClient(make_app(settings, StandIn(("Ann", "Ben"), "x").client), "http://localhost")


def test_the_manifest_is_that_of_the_installation_and_covers_the_bundles(browser):
    listed = browser.get("/booth/files.json")
    assert listed.content == installed_manifest()
    files = read_manifest(listed.content)
    assert any(file.name.endswith(".bundle.js") for file in files)
    for file in files:
        if file.name != TWEETNACL:  # a dependency: see test_tweetnacl.py
            assert PageFile.of(file.name, browser.get(f"/booth/{file.name}").content) == file
    assert browser.get("/booth/").content == browser.get("/booth/index.html").content
    assert browser.get("/booth").url.path == "/booth/"
    again = browser.get("/booth/files.json", headers={"If-None-Match": listed.headers["ETag"]})
    assert again.status_code == 304


@pytest.mark.parametrize(
    ("accepted", "used"),
    [("gzip, br", "br"), ("gzip, br;q=0", "gzip"), ("GZIP;q=0.5", "gzip"), ("identity", None)],
)
def test_files_are_compressed_as_the_browser_accepts(browser, accepted, used):
    plain = browser.get("/booth/style.css", headers={"Accept-Encoding": ""})
    response = browser.get("/booth/style.css", headers={"Accept-Encoding": accepted})
    assert response.headers.get("Content-Encoding") == used
    assert response.headers["Vary"] == "Accept-Encoding"
    assert response.content == plain.content


def test_a_page_names_versions_that_browsers_keep_and_no_other_version_is_kept(browser):
    page = browser.get("/about").text
    addresses = re.findall(r'<(?:link|script) [^>]*(?:href|src)="([^"]+)"', page)
    assert len(addresses) >= 4
    for address in addresses:
        response = browser.get(address)
        assert "immutable" in response.headers["Cache-Control"], address
        assert not re.search(r"^import ", response.text, re.MULTILINE), address
        assert browser.get(f"{address}0").headers["Cache-Control"] == "no-cache"


def test_browsers_keep_a_logo_until_there_is_another(tmp_path):
    logo, addresses = tmp_path / "logo.svg", []
    for content in ("<svg/>", "<svg></svg>"):
        logo.write_text(content)
        settings = Settings(cluster=Path("cluster.toml"), logo=logo)
        browser = TestClient(
            make_app(settings, StandIn(("A", "B"), "x").client), "http://localhost"
        )
        addresses += re.findall(r'<img src="([^"]+)"', browser.get("/").text)
    kept = [browser.get(each).headers["Cache-Control"] for each in addresses]
    assert kept == ["no-cache", "max-age=3600"]


@pytest.mark.parametrize("has_majority", [True, False])
def test_a_challenge_says_whether_to_log_in_at_this_server(monkeypatch, has_majority):
    async def from_any_node(*_):
        return Challenge(b"authority", bytes(32)), GetChallengeResponse(cluster=bytes(16))

    cluster, site = StandIn(("Ann", "Ben"), "x"), "http://localhost"
    cluster.error = None if has_majority else NotDone("no leader")
    monkeypatch.setattr(cluster, "get_challenge_by_code", from_any_node)
    app = make_app(Settings(cluster=Path("cluster.toml"), entrances=(site,)), cluster.client)
    answer = TestClient(app, site, headers={"Origin": site}).post("/challenge", data={"name": "A"})
    assert answer.json()["ready"] is has_majority


def test_the_booths_policy_allows_its_own_scripts_by_hash_also_when_it_is_revalidated(browser):
    page = browser.get("/booth/?link=1")
    policy = page.headers["Content-Security-Policy"]
    assert re.search(r"script-src 'self'( 'sha256-[\w+/=]{44}'){4};", policy)
    assert "unsafe" not in policy
    again = browser.get("/booth/index.html", headers={"If-None-Match": page.headers["ETag"]})
    assert (again.status_code, again.headers["Content-Security-Policy"]) == (304, policy)


def test_no_link_pins_a_copy_of_the_booth(browser):
    version = browser.get("/booth/").headers["ETag"].split('"')[1]
    assert browser.get(f"/booth/?v={version}").headers["Cache-Control"] == "no-cache"


def test_the_settings_bring_the_readers_texts_and_are_not_cached(browser):
    answer = browser.get("/sealed/site?texts=1", headers={"Accept-Language": "pl"})
    assert answer.json()["texts"] == browser.get("/booth/locales/pl.json").text
    assert answer.headers["Cache-Control"] == "no-store"
    assert "Access-Control-Allow-Origin" not in answer.headers


@pytest.mark.parametrize("path", ["/booth/", "/looks/voter.js"])
def test_no_string_spans_lines_where_comments_and_indentation_are_removed(browser, path):
    code = re.sub(r'"[^"\n`]*`[^"\n`]*"(?=[,)])', "", browser.get(path).text)
    assert not [line for line in code.splitlines() if line.count("`") % 2 or line.endswith("\\")]

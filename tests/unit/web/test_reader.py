"""A visitor's read tokens, and the caches that check them."""

from pathlib import Path

import pytest
from starlette.testclient import TestClient

from quorate_client import NotFound
from quorate_client.read_tokens import given_read_token
from quorate_proto.signing.encoding import to_base64
from quorate_web.server.attachments import AttachmentCache
from quorate_web.server.reader import MAX_TOKENS, Reader, reading_as
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from support.fakes.fake_voter_cluster import StandIn

TOKEN, OTHER = b"t" * 32, b"o" * 32
HERE, THERE = "http://localhost", "http://localhost:7802"


def holding(*tokens):
    reader = Reader(None, "", b"")
    for at, token in enumerate(tokens):
        reader.add(f"election {at}", token)
    return reader


def test_the_cookie_keeps_the_newest_tokens_by_name():
    tokens = [bytes([at]) * 32 for at in range(MAX_TOKENS + 1)]
    reader = Reader(holding(*tokens).cookie, "", b"")
    assert reader.tokens == tokens[:0:-1]
    assert (reader.token("election 0"), reader.token("election 1")) == (b"", tokens[1])


@pytest.mark.parametrize("sent", [None, 7, ["a"], "a:b", ": :", "a:" + "é" * 43, "a:" + "A" * 44])
def test_a_malformed_cookie_or_header_is_no_token(sent):
    assert Reader(sent, f"Bearer {sent}", b"").tokens == []


class Files:
    """Has one public file and one for members, and counts the calls."""

    calls = 0

    async def get_attachment(self, digest):
        self.calls += 1
        if digest != "public" and given_read_token() != TOKEN:
            raise NotFound(digest)
        return digest.encode()


@pytest.mark.asyncio
async def test_a_cached_file_is_served_to_exactly_those_whom_the_nodes_would_serve():
    cache, files = AttachmentCache(), Files()
    with reading_as(holding(TOKEN, OTHER)):
        assert await cache.get(files, "hidden") == b"hidden"
        assert await cache.get(files, "public") == b"public"
    calls = files.calls
    with reading_as(holding(TOKEN)):
        assert await cache.get(files, "hidden") == b"hidden"
    assert await cache.get(files, "public") == b"public"
    assert files.calls == calls
    for stranger in (holding(), holding(OTHER)):
        with reading_as(stranger), pytest.raises(NotFound):
            await cache.get(files, "hidden")


@pytest.fixture
def browser():
    settings = Settings(cluster=Path("cluster.toml"), site_urls=(HERE, THERE))
    app = make_app(settings, StandIn(("a", "b"), "?").client)
    return TestClient(app, HERE, headers={"Origin": HERE}, follow_redirects=False)


def test_a_pasted_link_sets_the_cookie_and_leads_only_to_our_own_pages(browser):
    link = f" {HERE}/result?name=x#t={to_base64(TOKEN)} "
    answer = browser.post("/read", data={"name": "x", "page": "//example.org", "link": link})
    assert answer.headers["location"] == "/result?name=x"
    assert "HttpOnly" in answer.headers["set-cookie"]
    assert "read" in browser.cookies
    browser.post("/logout")
    assert "read" not in browser.cookies


def test_only_our_other_addresses_may_send_a_token_from_a_script(browser):
    allowed = browser.options("/sealed/record", headers={"Origin": THERE})
    assert allowed.headers["access-control-allow-origin"] == THERE
    assert allowed.headers["access-control-allow-headers"] == "Authorization"
    assert browser.options("/sealed/record", headers={"Origin": "null"}).status_code == 405

"""The portal on the voting site: a web server's application, and a real listener behind it."""

import asyncio
import re
import tempfile
from contextlib import asynccontextmanager
from pathlib import Path

import httpx2
import pytest
from pydantic import ValidationError

from quorate_office.mail.link_requests import usage
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation, change_settings
from quorate_web.desk.app import ROUTES as DESK_ROUTES
from quorate_web.desk.portal import send_link
from quorate_web.desk.portal.local import listen_at, serving_portal
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from quorate_web.site.views import portal
from support.fakes.fake_admin_cluster import OfficeStandIn
from support.fakes.fake_voter_cluster import StandIn

SITE = "https://vote.example.org"


@pytest.fixture
def socket_path():
    with tempfile.TemporaryDirectory() as folder:  # a test's own folder has too long a path
        yield Path(folder, "portal")


def browser_at(upstream, portal_url=""):
    settings = Settings(
        cluster=Path("cluster.toml"),
        site_urls=[SITE],
        behind_proxy=True,
        portal_upstream=str(upstream),
        portal_url=portal_url,
    )
    app = make_app(settings, StandIn(("a", "b"), "?").client)
    transport = httpx2.ASGITransport(app, client=("192.0.2.7", 1234))
    return httpx2.AsyncClient(transport=transport, base_url=SITE, headers={"Origin": SITE})


@asynccontextmanager
async def answering(path, response):
    """Listen in place of the portal, and yield the heads of the requests that it gets."""
    heads = []

    async def answer(reader, writer):
        heads.append((await reader.readuntil(b"\r\n\r\n")).decode())
        writer.write(response.encode())
        writer.close()

    async with await asyncio.start_unix_server(answer, path):
        yield heads


async def test_a_member_asks_for_their_link_without_leaving_the_voting_site(
    socket_path, tmp_path, monkeypatch
):
    monkeypatch.setattr(send_link, "ANSWER_S", 0)
    account = MailAccount("smtp://127.0.0.1:25", sender="vote@example.org")
    change_settings(tmp_path, lambda _: Organisation(mail=account))
    desk = OfficeStandIn().office(tmp_path)
    async with serving_portal(desk, listen_at(socket_path)), browser_at(socket_path) as browser:
        [link] = re.findall(r'href="(.*?)">Send my link again', (await browser.get("/")).text)
        [action] = re.findall(r'action="(.*?)"', (await browser.get(link)).text)
        address = {"email": "ada@example.org"}
        sent = await browser.post(action, data=address, follow_redirects=True)
        foreign = await browser.post(action, data=address, headers={"Origin": "https://x.example"})
        absent = await browser.get("/portal/proxy?meeting=agm")
    assert sent.url == f"{SITE}/portal/sent?language=en"
    assert 'href="/portal/?language=en">Try another address' in sent.text
    assert foreign.status_code == 403
    assert usage(tmp_path).requests == 1
    assert 'action="/portal/proxy?meeting=agm' in absent.text


async def test_the_portals_listener_has_no_page_of_the_desk_and_no_sign_in(socket_path, tmp_path):
    paths = {route.path for route in DESK_ROUTES} - {"/"} | {"/open", "/sign-in"}
    transport = httpx2.AsyncHTTPTransport(uds=str(socket_path))
    desk = OfficeStandIn().office(tmp_path)
    async with (
        serving_portal(desk, listen_at(socket_path)),
        httpx2.AsyncClient(transport=transport, base_url="http://localhost") as direct,
    ):
        assert (await direct.get("/portal/ready")).status_code == 200
        for path in ("/", *paths, "/portal/roll", "/portal/sign-in", "/portal/%2e%2e/roll"):
            assert (await direct.get(path)).status_code == 404, path


async def test_the_portal_gets_no_cookie_and_sets_none_and_serves_no_script(socket_path):
    response = (
        "HTTP/1.1 200 OK\r\nContent-Type: text/javascript\r\nSet-Cookie: quorate=other\r\n"
        "Content-Security-Policy: script-src *\r\nLocation: https://elsewhere.example/\r\n"
        "Content-Length: 2\r\n\r\nhi"
    )
    headers = {"Cookie": "quorate=login", "X-Forwarded-For": "10.0.0.1", "Accept-Language": "de"}
    async with answering(socket_path, response) as heads, browser_at(socket_path) as browser:
        page = await browser.get("/portal/x.js?y=1", headers=headers)
    assert heads[0].splitlines()[:-1] == [
        "GET /portal/x.js?y=1 HTTP/1.1",
        "host: localhost",
        "accept-language: de",
        "connection: close",
        "content-length: 0",
        "x-forwarded-for: 192.0.2.7",
    ]
    assert page.text == "hi"
    assert page.headers["content-type"] == "text/plain; charset=utf-8"
    assert page.headers["x-content-type-options"] == "nosniff"
    assert not {"set-cookie", "location"} & set(page.headers)
    scripts = f"vote.example.org/looks/portal-code.js {SITE}/looks/portal-code.js"
    assert f"script-src {scripts};" in page.headers["content-security-policy"]


@pytest.mark.parametrize(
    "response",
    [
        "",
        "no HTTP\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\ncut",
        "HTTP/1.1 200 OK\r\n\r\n" + "x" * 99,
    ],
    ids=["closed", "garbled", "cut off", "too long"],
)
async def test_a_broken_response_becomes_a_page_that_says_what_to_do(
    response, socket_path, monkeypatch
):
    monkeypatch.setattr(portal, "MAX_RESPONSE_BYTES", 50)
    async with answering(socket_path, response), browser_at(socket_path) as browser:
        page = await browser.get("/portal/")
    assert page.status_code == 503
    assert "ask the election officers" in page.text


async def test_a_stopped_desk_gives_a_page_that_says_what_to_do(socket_path):
    async with browser_at(socket_path) as browser:
        page = await browser.post("/portal/proxy?language=de", data={"code": "secret"})
    assert page.status_code == 503
    assert "Diese Seite ist gerade nicht erreichbar" in page.text


async def test_a_site_without_the_portal_links_to_none():
    async with browser_at("") as browser:
        assert "/portal" not in (await browser.get("/")).text
        earlier_link = await browser.get("/portal/proxy?meeting=agm")
    assert earlier_link.status_code == 404
    assert "ask the election officers" in earlier_link.text


async def test_an_earlier_link_follows_the_portal_to_its_own_name():
    async with browser_at("", "https://members.example.org") as browser:
        page = await browser.get("/portal/proxy?meeting=agm")
    assert page.headers["location"] == "https://members.example.org/proxy?meeting=agm"


@pytest.mark.parametrize(
    ("settings", "problem"),
    [
        ({"portal_upstream": "desk"}, "portal_upstream"),
        ({"portal_upstream": "desk:7810", "portal_url": "https://a.example"}, "either this or"),
    ],
)
def test_wrong_settings_for_the_portal_are_refused(settings, problem):
    with pytest.raises(ValidationError, match=problem):
        Settings(cluster=Path("cluster.toml"), **settings)


async def test_only_a_nominees_form_may_be_large(socket_path):
    photo = {"photo": ("photo.jpg", bytes(3 << 20))}
    async with browser_at(socket_path) as browser:
        without_desk = await browser.post(portal.UPLOAD_PATH, files=photo)
        elsewhere = await browser.post("/portal/nominate", files=photo)
    assert "not available at the moment" in without_desk.text
    assert elsewhere.status_code == 413


async def test_a_photo_reaches_the_portal_whole(socket_path):
    sizes = []

    async def answer(reader, writer):
        head = (await reader.readuntil(b"\r\n\r\n")).decode()
        size = int(re.search(r"content-length: (\d+)", head)[1])
        sizes.append(len(await reader.readexactly(size)))
        writer.write(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n")
        writer.close()

    async with (
        await asyncio.start_unix_server(answer, socket_path),
        browser_at(socket_path) as browser,
    ):
        response = await browser.post(portal.UPLOAD_PATH, content=bytes(3 << 20))
    assert (response.status_code, sizes) == (200, [3 << 20])

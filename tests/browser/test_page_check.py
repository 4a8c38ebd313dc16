"""`quorate page check` asks for each file with the headers that a real browser sends."""

import re

import pytest
from playwright.sync_api import Browser

from quorate_office.checks.page_check import fetch_page
from support.browsers.booth_server import Site, serving
from support.pages.chromium import FULL_BROWSER

pytestmark = pytest.mark.long

FILES = {
    "index.html": b"""<link rel=stylesheet href=style.css><link rel=icon href=icon.svg>
        <script src=start.js></script>""",
    "style.css": b"",
    "icon.svg": b"<svg xmlns='http://www.w3.org/2000/svg'/>",
    "start.js": b"import('./booth.js')",
    "booth.js": b"""await fetch('en.json');
        new Worker('worker.js', {type: 'module'}).onmessage = () => document.title = 'done'""",
    "worker.js": b"postMessage(1)",
    "en.json": b"{}",
}
TYPES = {"js": "text/javascript", "css": "text/css", "svg": "image/svg+xml"}
BY_VERSION = {"Accept", "Accept-Language", "User-Agent", "sec-ch-ua", "sec-ch-ua-platform"}


@pytest.fixture(scope="module")
def chromium_program() -> str | None:
    """The headless shell sends other headers."""
    return FULL_BROWSER


def test_its_headers_are_those_of_chromium(chromium: Browser) -> None:
    with serving(Site()) as site, chromium.new_page() as page:
        site.put(FILES)
        for path, (_, headers, _) in site.answers.items():
            headers["Content-Type"] = TYPES.get(path.rpartition(".")[2], "text/html")
            headers["Referrer-Policy"] = "strict-origin"
        page.goto(f"{site.address}booth/")
        page.wait_for_function("document.title === 'done'")
        real, site.asked = site.asked, {}
        assert fetch_page(site.address, 30).problems == ()
    assert len(real) >= len(FILES) - 1  # the icon may come later
    for path, headers in real.items():
        ours = site.asked[path]
        assert ours.keys() == headers.keys(), path
        assert all(ours[name] == headers[name] for name in headers.keys() - BY_VERSION), path
        assert re.split("[,/]", ours["Accept"])[0] == re.split("[,/]", headers["Accept"])[0], path

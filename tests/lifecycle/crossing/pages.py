"""Pages and files as a user gets them, from the desk, the voting site or a command."""

from hashlib import sha256
from html.parser import HTMLParser
from typing import NamedTuple
from urllib.parse import parse_qsl, urljoin, urlsplit

import httpx2

from lifecycle.installation import NO_TLS, WAIT_S
from lifecycle.results import words_of

RECORD_SUFFIXES = {
    "/record": ".qrecord",
    "/sealed/record": ".qrecord",
    "/record/parts": ".qparts",
    "/sealed/parts": ".qparts",
}
"""By the path of a download for auditors, the suffix of its file."""


class Link(NamedTuple):
    """A link of a page. `address` is absolute."""

    label: str
    address: str
    is_download: bool = False

    @property
    def path(self):
        return urlsplit(self.address).path

    @property
    def query(self):
        return dict(parse_qsl(urlsplit(self.address).query))

    @property
    def fragment(self):
        return urlsplit(self.address).fragment

    def __str__(self):
        return f"the link {self.label!r} to {self.path} {self.query}"


class Page(HTMLParser):
    """A page with its `links` and `ids`, and the browser that has it."""

    def __init__(self, browser, address, html):
        super().__init__()
        self.browser = browser
        self.address = address
        self.html = html
        self.links = []
        self.ids = set()
        self._is_in_template = False
        self._anchor = None
        self._label = ""
        self.feed(self.html)

    @property
    def text(self):
        return words_of(self.html)

    def links_to(self, path):
        return [link for link in self.links if link.path == path]

    def save_records(self, folder):
        """Save all that the page offers to auditors."""
        for link in self.links:
            if link.path in RECORD_SUFFIXES:
                stem = sha256(link.address.encode()).hexdigest()
                file = folder / f"{stem}{RECORD_SUFFIXES[link.path]}"
                file.write_bytes(self.browser.follow(link.address).content)

    def handle_starttag(self, tag, attrs):
        attributes = dict(attrs)
        if "id" in attributes:
            self.ids.add(attributes["id"])
        if tag == "template":
            self._is_in_template = True
        if tag == "a":
            self._anchor = attributes
            self._label = ""

    def handle_data(self, data):
        self._label += data

    def handle_endtag(self, tag):
        if tag == "template":
            self._is_in_template = False
        if tag == "a" and self._is_followed():
            address = urljoin(self.address, self._anchor["href"])
            is_download = "download" in self._anchor or "/documents/file?" in address
            self.links.append(Link(words_of(self._label), address, is_download))

    def _is_followed(self):
        """A script completes a template's links. Those to other languages change the browser's."""
        return not self._is_in_template and "language=" not in self._anchor["href"]


class Browser:
    """Follows links on one server, with the cookies of one HTTP client."""

    def __init__(self, client):
        self.client = client

    def serves(self, address):
        return address.startswith(str(self.client.base_url))

    def show(self, response):
        return Page(self, str(response.url), response.text)

    def follow(self, address):
        """Return the response to a link. A page's script posts the token in a link's fragment."""
        link = Link("", address)
        if link.fragment.startswith("t=") and "name" in link.query:
            form = {"name": link.query["name"], "page": link.path, "link": address}
            return self.client.post("/read", data=form)
        return self.client.get(address)


def site_client(world, member):
    """Return a new HTTP client for the voting site, in a member's language."""
    address = world.installation.site.address
    headers = {"Origin": address, "Accept-Language": member.language or "en"}
    return httpx2.Client(
        base_url=address, headers=headers, follow_redirects=True, timeout=WAIT_S, verify=NO_TLS
    )

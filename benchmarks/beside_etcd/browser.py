"""Voters' browsers, as far as a web server can tell: the requests of a visit.

Each voter opens a new connection, starts without cookies and with an empty cache, and fetches the
files that Chromium fetches. `test_pages.py` and `test_members_only.py` count its requests.
"""

import asyncio
import json
import re
import ssl
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple
from urllib.parse import urlencode, urljoin, urlsplit

from http2_client import Http2Server
from quorate_client import VoterKey
from quorate_office.checks.browser_disguise import decode
from quorate_operations.demo.http_client import Exchange
from quorate_proto.signing.codes import derive_lookup, read_code
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_proto.signing.login import login_message
from quorate_proto.v1.sealed_pb2 import CAST_SEALED_BALLOT_OUTCOME_ACCEPTED, CastSealedBallotRequest
from quorate_record.formats.booth_manifest import MAX_BYTES

_HEADERS = {
    "user-agent": "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko)",
    "accept": "*/*",
    "accept-encoding": "gzip, deflate, br, zstd",
    "accept-language": "en-US,en;q=0.9",
    "sec-fetch-site": "same-origin",
}
_WITH_PAGE = {"prefer": "return=representation"}
_HIDDEN = re.compile(r'<input type="hidden" name="([^"]+)" value="([^"]*)"')
_NAMED_FILE = re.compile(
    r'<(?:link [^>]*href|script [^>]*src)="([^"]+)"|^import(?: [^;]* from |\()"([^"]+)"',
    re.MULTILINE,
)
_SCRIPTS, _OUR_ICON = ".js", "/looks/icon.svg"  # icon.js replaces it


class RefusedError(Exception):
    """A voter did not get the page that they came for."""


class Response(NamedTuple):
    """An HTTP response. `body` is still in its Content-Encoding."""

    status: int
    headers: dict[str, str]
    body: bytes

    @property
    def text(self) -> str:
        """The decoded body."""
        return decode(self.body, self.headers.get("content-encoding", ""), MAX_BYTES).decode()


@dataclass(frozen=True, slots=True)
class Voter:
    """A voter with a letter. `sealed` is their sealed ballot, which a browser would make."""

    key: VoterKey
    code: str
    election: str
    sealed: CastSealedBallotRequest | None = None


Headers = list[tuple[str, str]]


class Http1:
    """One HTTP/1.1 connection, with or without TLS."""

    def __init__(self, site_url: str, tls: ssl.SSLContext | None) -> None:
        self._address, self._tls = urlsplit(site_url), tls
        self._streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    def close(self) -> None:
        """Close the connection."""
        if self._streams is not None:
            self._streams[1].close()

    async def exchange(
        self, method: str, path: str, headers: dict[str, str], body: bytes
    ) -> tuple[int, Headers, bytes]:
        """Send a request, and return the response's status, headers and body."""
        if self._streams is None or self._streams[0].at_eof():
            name = self._address.hostname if self._tls else None
            self._streams = await asyncio.open_connection(
                "127.0.0.1", self._address.port, ssl=self._tls, server_hostname=name
            )
        reader, writer = self._streams
        head = f"{method} {path} HTTP/1.1\r\nhost: {self._address.netloc}\r\n"
        head += "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        writer.write(f"{head}\r\n".encode() + body)
        status, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().split("\r\n")[:-2]
        fields = [(name.lower(), value) for name, _, value in (e.partition(": ") for e in lines)]
        body = await reader.readexactly(int(dict(fields).get("content-length", 0)))
        return int(status.split()[1]), fields, body


class _RawExchange(Exchange):
    """Keeps all headers, and leaves the body in its encoding."""

    def __init__(self) -> None:
        super().__init__(None)
        self.headers = Headers()

    def add_header(self, name: bytes, value: bytes) -> None:
        self.headers.append((name.decode(), value.decode()))


class Http2(Http2Server):
    """One HTTP/2 connection."""

    async def exchange(
        self, method: str, path: str, headers: dict[str, str], body: bytes
    ) -> tuple[int, Headers, bytes]:
        """Send a request, and return the response's status, headers and body."""
        exchange = _RawExchange()
        if (response := await self.send(method, path, headers, body, exchange)) is None:
            raise ConnectionError("the connection was closed")
        return response.status, exchange.headers, response.body


class Browser:
    """One voter's connection, cookies and cache."""

    def __init__(
        self, site_url: str, connection: Http1 | Http2, named: dict[str, list[str]]
    ) -> None:
        """`named` is shared by all browsers: for each static file, the files that it names."""
        self._site_url, self.connection, self._named = site_url, connection, named
        self._cookies: dict[str, str] = {}
        self._cached: dict[str, str] = {}
        self.requests = 0

    async def request(
        self, path: str, form: dict[str, str] | None = None, extra: Mapping[str, str] = {}
    ) -> Response:
        """GET a path, or POST a form to it. Raises RefusedError for an error status."""
        body = urlencode(form or {}).encode()
        headers = {**_HEADERS, "cookie": "; ".join(map("=".join, self._cookies.items())), **extra}
        if form is not None:
            headers |= {"origin": self._site_url, "content-length": str(len(body))}
            headers["content-type"] = "application/x-www-form-urlencoded"
        self.requests += 1
        method = "GET" if form is None else "POST"
        status, fields, body = await self.connection.exchange(method, path, headers, body)
        if status >= 400:
            raise RefusedError(f"{path.partition('?')[0]}: {status}")
        for value in (value for name, value in fields if name == "set-cookie"):
            cookie, _, content = value.partition(";")[0].partition("=")
            self._cookies[cookie] = content
            if "Max-Age=0" in value:
                del self._cookies[cookie]
        return Response(status, dict(fields), body)

    async def open(self, path: str, form: dict[str, str] | None = None, *, skip: str) -> str:
        """Return a page, after redirects. Load its files, but none with `skip` in its address."""
        response = await self.request(path, form)
        while response.status == 303:
            path = response.headers["location"]
            response = await self.request(path)
        page = response.text
        await self.load([each for each in _named_files(path, page) if skip not in each])
        return page

    async def load(self, paths: list[str]) -> None:
        """Fetch or revalidate files, and those that they name, unless they may be kept."""
        wanted = list(dict.fromkeys(paths))
        for path in wanted:
            if self._cached.get(path) != "immutable":
                tag = self._cached.get(path)
                response = await self.request(path, extra={"if-none-match": tag} if tag else {})
                is_kept = "immutable" in response.headers.get("cache-control", "")
                self._cached[path] = "immutable" if is_kept else response.headers["etag"]
                if path not in self._named:
                    self._named[path] = _named_files(path, response.text)
            wanted += [each for each in self._named[path] if each not in wanted]


def _named_files(path: str, text: str) -> list[str]:
    return [urljoin(path, "".join(found)) for found in _NAMED_FILE.findall(text)]


def _form(page: str, **fields: str) -> dict[str, str]:
    return dict(_HIDDEN.findall(page)) | fields


def _expect_counted(receipt: str) -> None:
    if "Your ballot is counted" not in receipt:
        raise RefusedError("no receipt")


async def without_scripts(browser: Browser, voter: Voter) -> None:
    """Vote with forms alone: login page, icon, login, redirect, ballot, review, cast, receipt."""
    visit = partial(browser.open, skip=_SCRIPTS)
    page = await visit(f"/?{urlencode({'next': voter.election})}")
    page = await visit("/login", _form(page, name=voter.key.name, code=voter.code))
    page = await visit("/review", _form(page, q0="0"))
    _expect_counted(await visit("/cast", _form(page)))


async def with_scripts(browser: Browser, voter: Voter) -> None:
    """Vote as the pages' script does, from the mailed link."""
    visit = partial(browser.open, skip=_OUR_ICON)
    await visit(f"/?{urlencode({'link': 1, 'next': voter.election})}")
    login = await _signed_login(browser, "/challenge", voter)
    page = (await browser.request("/login", login | {"next": voter.election}, _WITH_PAGE)).text
    await browser.request("/ready")
    page = await visit("/review", _form(page, q0="0"))
    receipt = await browser.request("/cast", _form(page), _WITH_PAGE)
    _expect_counted(receipt.text)


async def in_the_booth(browser: Browser, voter: Voter) -> None:
    """Vote as the booth does, until it shows that the ballot is cast."""
    ballot = voter.sealed or CastSealedBallotRequest()
    e = to_base64(ballot.election)
    await browser.request("/booth/?link=1")
    await browser.request("/sealed/site?texts=1")
    login = await _signed_login(browser, "/sealed/challenge", voter) | {"ballots": "1"}
    if (entry := json.loads((await browser.request("/sealed/login", login)).text)["entry"]) is None:
        raise RefusedError("no entry on the roll")
    if (listed := next((each for each in entry["elections"] if each["e"] == e), None)) is None:
        raise RefusedError("the election is not listed")
    token = {"authorization": f"Bearer {listed['read_token']}"} if listed.get("read_token") else {}
    if "signed" not in listed:
        await browser.request(f"/sealed/election?e={e}", extra=token)
        listed["now"] = json.loads((await browser.request(f"/sealed/now?e={e}", extra=token)).text)
    fields = {name: to_base64(getattr(ballot, name)) for name in ("key", "ballot", "signature")}
    now = listed["now"]
    fields["seen"] = str(len(now["notices"]) + sum(map(len, now["withdrawn"].values())))
    cast = await browser.request(
        "/sealed/cast", {"election": e, "number": str(ballot.number), **fields}, token
    )
    outcomes = {answer["outcome"] for answer in json.loads(cast.text)["answers"]}
    if outcomes != {CAST_SEALED_BALLOT_OUTCOME_ACCEPTED}:
        raise RefusedError("the sealed ballot is not accepted")


async def _signed_login(browser: Browser, path: str, voter: Voter) -> dict[str, str]:
    key, lookup = voter.key, to_base64(derive_lookup(read_code(voter.code)))
    given = json.loads((await browser.request(path, {"name": key.name, "lookup": lookup})).text)
    authority, challenge = from_base64(given["authority"]), from_base64(given["challenge"])
    signature = key.key.sign(login_message(authority or None, key.name, challenge))
    return {**given, "name": key.name, "signature": to_base64(signature)}


Visit = Callable[[Browser, Voter], Awaitable[None]]

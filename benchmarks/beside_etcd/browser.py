"""Voters' browsers, as far as a web server can tell: the requests of a visit, over HTTPS.

Each voter opens a new TLS connection and starts without cookies. Browsers with scripts also start
with an empty cache, and fetch every file that the pages name.
"""

import asyncio
import json
import re
import ssl
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import NamedTuple
from urllib.parse import urlencode, urljoin, urlsplit

from quorate_client import VoterKey
from quorate_office.page_check import decode
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_proto.signing.login import login_message
from quorate_proto.v1.sealed_pb2 import CAST_SEALED_BALLOT_OUTCOME_ACCEPTED, CastSealedBallotRequest
from quorate_record.formats.booth_manifest import MAX_BYTES

_HEADERS = (
    "User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko)\r\n"
    "Accept: */*\r\nAccept-Encoding: gzip, deflate, br, zstd\r\n"
    "Accept-Language: en-US,en;q=0.9\r\nSec-Fetch-Site: same-origin\r\n"
)
_HIDDEN = re.compile(r'<input type="hidden" name="([^"]+)" value="([^"]*)"')
_NAMED_FILE = re.compile(
    r'<(?:link [^>]*href|script [^>]*src)="([^"]+)"|^import(?: [^;]* from |\()"([^"]+)"',
    re.MULTILINE,
)
_BOOTH_WORDS = ("/booth/locales/en.json", "/booth/locales/de.json")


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


class Browser:
    """One voter's connection, cookies and cache."""

    def __init__(self, site_url: str, tls: ssl.SSLContext, named: dict[str, list[str]]) -> None:
        """`named` is shared by all browsers: for each static file, the files that it names."""
        self._site_url, self._tls, self._named = site_url, tls, named
        self._streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None
        self._cookies: dict[str, str] = {}
        self._cached: dict[str, str] = {}
        self.requests = 0

    def close(self) -> None:
        """Close the connection."""
        if self._streams is not None:
            self._streams[1].close()
            self._streams = None

    async def request(
        self, path: str, form: dict[str, str] | None = None, *, extra: str = ""
    ) -> Response:
        """GET a path, or POST a form to it. Raises RefusedError for an error status."""
        body = urlencode(form or {})
        cookies = "; ".join(map("=".join, self._cookies.items()))
        head = f"{'GET' if form is None else 'POST'} {path} HTTP/1.1\r\n"
        head += f"Host: {urlsplit(self._site_url).netloc}\r\n{_HEADERS}Cookie: {cookies}\r\n{extra}"
        if form is not None:
            head += f"Origin: {self._site_url}\r\nContent-Length: {len(body)}\r\n"
            head += "Content-Type: application/x-www-form-urlencoded\r\n"
        self.requests += 1
        response = await self._exchange(f"{head}\r\n{body}".encode())
        if response.status >= 400:
            raise RefusedError(f"{path.partition('?')[0]}: {response.status}")
        return response

    async def _exchange(self, request: bytes) -> Response:
        if self._streams is None or self._streams[0].at_eof():
            parts = urlsplit(self._site_url)
            self._streams = await asyncio.open_connection(
                "127.0.0.1", parts.port, ssl=self._tls, server_hostname=parts.hostname
            )
        reader, writer = self._streams
        writer.write(request)
        status, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().split("\r\n")[:-2]
        headers = dict[str, str]()
        for line in lines:
            name, _, value = line.partition(": ")
            headers[name.lower()] = value
            if name.lower() == "set-cookie":
                cookie, _, content = value.partition(";")[0].partition("=")
                self._cookies[cookie] = content
                if "Max-Age=0" in value:
                    del self._cookies[cookie]
        body = await reader.readexactly(int(headers.get("content-length", 0)))
        return Response(int(status.split()[1]), headers, body)

    async def open(
        self, path: str, form: dict[str, str] | None = None, *, files: bool = False
    ) -> str:
        """Return a page, after redirects. With `files`, also load its styles and scripts."""
        response = await self.request(path, form)
        while response.status == 303:
            path = response.headers["location"]
            response = await self.request(path)
        if files:
            await self.load(_named_files(path, response.text))
        return response.text

    async def load(self, paths: list[str]) -> None:
        """Fetch or revalidate files, and those that they name, unless they may be kept."""
        wanted = list(dict.fromkeys(paths))
        for path in wanted:
            if self._cached.get(path) != "immutable":
                tag = self._cached.get(path)
                response = await self.request(path, extra=f"If-None-Match: {tag}\r\n" * bool(tag))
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
    """Vote with forms alone: login page, login, its redirect, ballot, review, cast, receipt."""
    page = await browser.open(f"/?{urlencode({'next': voter.election})}")
    page = await browser.open("/login", _form(page, name=voter.key.name, code=voter.code))
    page = await browser.open("/review", _form(page, q0="0"))
    _expect_counted(await browser.open("/cast", _form(page)))


async def with_scripts(browser: Browser, voter: Voter) -> None:
    """Vote as the pages' scripts do: sign the login, and find a ready server before each form."""
    following = urlencode({"next": voter.election})
    await browser.open(f"/?{following}", files=True)
    await browser.request("/ready")
    await browser.request("/login", await _signed_login(browser, "/challenge", voter.key))
    page = await browser.open(f"/welcome?{following}", files=True)
    await browser.request("/ready")
    page = await browser.open("/review", _form(page, q0="0"), files=True)
    _expect_counted(await browser.open("/cast", _form(page), files=True))


async def in_the_booth(browser: Browser, voter: Voter) -> None:
    """Vote as the booth does, until it shows that the ballot is cast."""
    ballot = voter.sealed or CastSealedBallotRequest()
    e = to_base64(ballot.election)
    await browser.open("/booth/", files=True)
    await browser.load(list(_BOOTH_WORDS))
    await browser.request("/sealed/site")
    login = await _signed_login(browser, "/sealed/challenge", voter.key)
    if json.loads((await browser.request("/sealed/login", login)).text)["entry"] is None:
        raise RefusedError("no entry on the roll")
    await browser.request(f"/sealed/election?e={e}")
    await browser.request(f"/sealed/now?e={e}")
    fields = {name: to_base64(getattr(ballot, name)) for name in ("key", "ballot", "signature")}
    cast = await browser.request(
        "/sealed/cast", {"election": e, "number": str(ballot.number), **fields}
    )
    outcomes = {answer["outcome"] for answer in json.loads(cast.text)["answers"]}
    if outcomes != {CAST_SEALED_BALLOT_OUTCOME_ACCEPTED}:
        raise RefusedError("the sealed ballot is not accepted")
    await browser.request(f"/sealed/now?e={e}")


async def _signed_login(browser: Browser, path: str, key: VoterKey) -> dict[str, str]:
    given = json.loads((await browser.request(path, {"name": key.name})).text)
    authority, challenge = from_base64(given["authority"]), from_base64(given["challenge"])
    signature = key.key.sign(login_message(authority or None, key.name, challenge))
    return {**given, "name": key.name, "signature": to_base64(signature)}


Visit = Callable[[Browser, Voter], Awaitable[None]]

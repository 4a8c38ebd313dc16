"""Scripts, styles and the booth: served from memory, compressed, and cached by browsers.

Rule 1. Pages name a file with its version, as in `/looks/login.js?v=HASH`. Browsers keep it for a
        year without asking, since other content has another address.
Rule 2. At any other address, a file is revalidated on each use. So a corrected booth takes effect
        at once, and no browser keeps this release's content under another release's version.
Rule 3. A page's script is served together with the modules that it imports.
Rule 4. The pages from the login to the receipt carry their styles, which spares two requests.
"""

import gzip
import logging
import re
from collections.abc import Mapping
from contextlib import suppress
from functools import cache, cached_property
from hashlib import sha256
from importlib import resources
from pathlib import Path, PurePosixPath

import brotli
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import Receive, Scope, Send

from quorate_record.formats.booth_manifest import (
    DEPENDENCIES,
    INDEX,
    INSTALL_TWEETNACL,
    LACKS_TWEETNACL,
    MANIFEST,
    TWEETNACL,
    read_dependencies,
    read_folder,
    write_manifest,
)
from quorate_record.formats.booth_page import compact
from quorate_record.formats.module_bundle import bundle
from quorate_web.server.tweetnacl import read_library

log = logging.getLogger(__name__)

REVALIDATE = "no-cache"
IMMUTABLE = "max-age=31536000, immutable"
BROTLI_QUALITY = 9
"""It takes 50 ms for the booth. Higher ones would block the event loop for up to a second."""
BEST_QUALITY_BYTES = 80_000
"""Up to this size, which the voters' script has, the best quality takes 100 ms and saves 8%."""
_PACKAGE = Path(str(resources.files("quorate_web")))
_RESULT_STYLES = resources.files("quorate_counting.publishing") / "templates/result.css"
_MEDIA_TYPES = {
    ".css": "text/css",
    ".html": "text/html",
    ".js": "text/javascript",
    ".json": "application/json",
    ".svg": "image/svg+xml",
    ".txt": "text/plain",
}
_SPARE_SPACE = re.compile(r"(?<=[{};:,]) | (?=[{}])")
_REFUSED_ENCODING = re.compile(r"q=0(\.0*)?")


class StaticFile:
    """One file's content, in each encoding."""

    def __init__(self, name: str, content: bytes) -> None:
        self.content = content
        self.version = sha256(content).hexdigest()[:20]
        self._media_type = _MEDIA_TYPES.get(PurePosixPath(name).suffix, "application/octet-stream")

    @cached_property
    def _brotli(self) -> bytes:
        if len(self.content) <= BEST_QUALITY_BYTES:
            return brotli.compress(self.content)
        return brotli.compress(self.content, quality=BROTLI_QUALITY)

    @cached_property
    def _gzip(self) -> bytes:
        return gzip.compress(self.content, mtime=0)

    def respond(self, request: Request) -> Response:
        """Respond with the file, or with 304 if the browser has it."""
        is_versioned = request.scope["query_string"] == f"v={self.version}".encode()
        headers = {
            "Cache-Control": IMMUTABLE if is_versioned else REVALIDATE,
            "ETag": f'W/"{self.version}"',  # weak: it stands for every encoding
            "Vary": "Accept-Encoding",
        }
        if self._media_type == _MEDIA_TYPES[".json"]:  # texts, for a booth whose server has gone
            headers["Access-Control-Allow-Origin"] = "*"
        if f'"{self.version}"' in request.headers.get("if-none-match", ""):
            return Response(status_code=304, headers=headers)
        body = self.content
        accepted = _encodings(request.headers.get("accept-encoding", ""))
        if "br" in accepted:
            body = self._brotli
            headers["Content-Encoding"] = "br"
        elif "gzip" in accepted:
            body = self._gzip
            headers["Content-Encoding"] = "gzip"
        return Response(body, media_type=self._media_type, headers=headers)


def _encodings(header: str) -> set[str]:
    """Return the encodings that Accept-Encoding names and does not refuse."""
    encodings = set[str]()
    for entry in header.lower().replace(" ", "").split(","):
        name, _, quality = entry.partition(";")
        if not _REFUSED_ENCODING.fullmatch(quality):
            encodings.add(name)
    return encodings


@cache
def static_files() -> Mapping[str, StaticFile]:
    """Return this installation's files by their address. They are read once."""
    sources = _read_sources()
    contents = dict(sources)
    for name in sources:
        if name.startswith("looks/") and name.endswith(".js"):
            contents[name] = bundle(name, sources)  # rule 3
    contents["looks/voter.js"] = compact(contents["looks/voter.js"].decode()).encode()
    files = dict[str, StaticFile]()
    for name, content in contents.items():
        file_name = INDEX if name == "booth/" else name  # Its suffix gives the media type.
        files[f"/{name}"] = StaticFile(file_name, content)
    return files


def _read_sources() -> dict[str, bytes]:
    """Return the booth's files below `booth/`, and the other scripts and styles below `looks/`."""
    booth = read_folder(_PACKAGE / "booth")
    booth |= {"": booth[INDEX], MANIFEST: write_manifest(booth)}
    looks = read_folder(_PACKAGE / "static")
    looks["result.css"] = _RESULT_STYLES.read_bytes()
    sources = {f"booth/{name}": content for name, content in booth.items()}
    sources |= {f"looks/{name}": content for name, content in looks.items()}
    return sources


class StaticFilesApp:
    """The ASGI application to mount at `/looks` and at `/booth`."""

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Respond with the file at the request's path."""
        if scope["method"] not in {"GET", "HEAD"}:
            raise HTTPException(405)
        if scope["path"] == f"/booth/{TWEETNACL}":
            response = _library_response(Request(scope))
        elif file := static_files().get(scope["path"]):
            response = file.respond(Request(scope))
        else:
            raise HTTPException(404)
        await response(scope, receive, send)


@cache
def library_file() -> StaticFile:
    """Return TweetNaCl.js. Raises FileNotFoundError, which is not cached: no restart is needed."""
    dependencies = read_dependencies(static_files()[f"/booth/{DEPENDENCIES}"].content)
    return StaticFile(TWEETNACL, read_library(dependencies[TWEETNACL]))


@cache
def warn_of_missing_library() -> None:
    """Tell the operator what to install. Only the first call logs, since anybody can cause one."""
    log.warning("%s; to install it, %s", LACKS_TWEETNACL, INSTALL_TWEETNACL)


def _library_response(request: Request) -> Response:
    try:
        response = library_file().respond(request)
    except FileNotFoundError:
        warn_of_missing_library()
        raise HTTPException(404) from None
    response.headers["Access-Control-Allow-Origin"] = "*"  # for a trustee's saved page
    return response


def colour_styles(colour: str) -> StaticFile:
    """Return the organisation's colour as a style sheet."""
    return StaticFile("colours.css", f":root {{ --ours: {colour}; }}\n".encode())


def logo_version(file: Path | None, content: bytes) -> str:
    """Return the version of a logo, which is `content` or else in the file."""
    if file and not content:
        with suppress(OSError):
            content = file.read_bytes()
    return StaticFile("logo", content).version


def inline_styles(colour: str) -> str:
    """Return the voters' style sheet with the organisation's colour, for a `<style>` element."""
    sheets = static_files()["/booth/style.css"], colour_styles(colour)
    styles = "".join(sheet.content.decode() for sheet in sheets)
    without_comments = re.sub(r"/\*.*?\*/", "", styles, flags=re.DOTALL)
    one_line = " ".join(without_comments.split())
    return _SPARE_SPACE.sub("", one_line)  # Pages are sent without compression.


def add_versions(template: str, colour: str) -> str:
    """Return a template's source, in which each quoted address of a file has its version."""
    files = {**static_files(), "/looks/colours.css": colour_styles(colour)}

    def versioned(match: re.Match[str]) -> str:
        address = match[1]
        if address not in files:
            return match[0]
        return f'"{address}?v={files[address].version}"'

    return re.sub(r'"(/(?:looks|booth)/[\w./-]+)"', versioned, template)

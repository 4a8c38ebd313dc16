"""The page check: fetch every file of a voting page and compare it with its manifest.

A server could send each voter a different page, so many people should check from many places. The
requests have the headers of Chrome on Linux. A server can still recognise them by the TLS
handshake, HTTP/1.1, the order of headers and files, and the request for the manifest.

Rule 1. Redirects are not followed: a page that sends browsers elsewhere is not this page.
Rule 2. Every response has a size limit, and one deadline covers them all.
Rule 3. A server may lack TweetNaCl.js: a script that is not sent reveals no ballot.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from http import HTTPStatus
from importlib.util import find_spec
from pathlib import Path

from quorate_client import LocalError, NotDone
from quorate_office.checks.browser_disguise import decode, headers_for
from quorate_office.network import http_client
from quorate_office.network.http_client import Connection, ProtocolError
from quorate_office.network.tls import system_context
from quorate_record.formats import trustee_page
from quorate_record.formats.booth_manifest import (
    INDEX,
    MANIFEST,
    MAX_MANIFEST_BYTES,
    PATH,
    TWEETNACL,
    PageFile,
    hash_of,
    read_folder,
    read_manifest,
    write_manifest,
)

_COMPRESSION_OVERHEAD = 1024  # bytes by which compression may make a file longer
_NOT_FOUND = f"is not there: the answer is {HTTPStatus.NOT_FOUND}"
_LOADS_MORE = ("Refresh", "Link")
"""Headers that make browsers load what is in no file."""


@dataclass(frozen=True, slots=True)
class ServedPage:
    """The voting page that a site serves.

    `manifest` is empty if it cannot be read. `problems` pairs file names with what is wrong.
    """

    address: str
    manifest: bytes
    problems: tuple[tuple[str, str], ...]
    lacks_library: bool = False

    @property
    def hash(self) -> bytes:
        """The page hash, valid only without `problems`; empty without a manifest."""
        return hash_of(self.manifest) if self.manifest else b""


def fetch_page(site_url: str, timeout_s: float) -> ServedPage:
    """Fetch and check a site's voting page within `timeout_s`. Raises NotDone."""
    address = f"{site_url}{PATH}"
    try:
        with http_client.connect(site_url, deadline_s=timeout_s, tls=system_context) as connection:
            return _fetch_files(connection, address)
    except (OSError, ProtocolError) as error:
        reason = str(error) or type(error).__name__
        raise NotDone(f"{address}: can't be fetched: {reason}") from error


def installed_manifest() -> bytes:
    """Return the manifest of the page that this installation serves. Raises LocalError."""
    return folder_manifest(_web_package("voting page; name a folder, or a hash") / PATH)


def installed_trustee_page() -> bytes:
    """Return the trustee's page that this installation serves. Raises LocalError."""
    package = _web_package("trustee's page")
    try:
        return trustee_page.build(package).content
    except (OSError, ValueError) as error:
        raise LocalError(f"{package}: no trustee's page: {error}") from None


def _web_package(wanted: str) -> Path:
    """Return the folder of `quorate_web`, without importing that higher layer."""
    spec = find_spec("quorate_web")
    if spec is None or not spec.submodule_search_locations:
        raise LocalError(f"this installation serves no {wanted}")
    return Path(spec.submodule_search_locations[0])


def folder_manifest(folder: Path) -> bytes:
    """Return the manifest of the page in a folder. Raises LocalError."""
    try:
        return write_manifest(read_folder(folder))
    except (OSError, ValueError) as error:
        raise LocalError(f"{folder}: no voting page: {error}") from None


def _fetch_files(connection: Connection, address: str) -> ServedPage:
    """Fetch the manifest and every file in it."""
    manifest, problem = _get(connection, address + MANIFEST, MAX_MANIFEST_BYTES)
    if problem:
        return ServedPage(address, b"", ((MANIFEST, problem),))
    try:
        files = read_manifest(manifest)
    except ValueError as error:
        problem = f"can't be read: {error}"
        return ServedPage(address, b"", ((MANIFEST, problem),))
    problems = list(_check_files(connection, address, files))
    lacks_library = (TWEETNACL, _NOT_FOUND) in problems
    if lacks_library:  # rule 3
        problems.remove((TWEETNACL, _NOT_FOUND))
    return ServedPage(address, manifest, tuple(problems), lacks_library)


def _check_files(
    connection: Connection, address: str, files: tuple[PageFile, ...]
) -> Iterator[tuple[str, str]]:
    """Yield the name and the problem of each file that is not as the manifest lists it."""
    for file in files:
        # Browsers ask for the index by the folder's address, so both addresses must serve it.
        names = ("", INDEX) if file.name == INDEX else (file.name,)
        for name in names:
            content, problem = _get(connection, address + name, file.size)
            if not problem and PageFile.of(file.name, content) != file:
                problem = "does not match the list of files"
            if problem:
                yield name or "(the page itself)", problem


def _get(connection: Connection, url: str, limit: int) -> tuple[bytes, str]:
    """Return a file's content, and its problem if it has one."""
    headers = headers_for(url)
    response = connection.request(url, max_bytes=limit + _COMPRESSION_OVERHEAD, headers=headers)
    if response.is_too_long:
        return b"", "is longer than allowed"
    if location := response.headers.get("Location"):
        return b"", f"sends browsers to {location:.200}"
    if response.status != HTTPStatus.OK:
        return b"", f"is not there: the answer is {response.status}"
    for name in _LOADS_MORE:
        if name in response.headers:
            return b"", f"has a header {name}, which loads something else"
    # A browser applies all such headers. Joined, several are refused as an unknown encoding.
    encoding = response.headers.get("Content-Encoding", "")
    try:
        content = decode(response.body, encoding, limit + 1)
    except ValueError as error:
        return b"", f"can't be decompressed: {error}"
    if len(content) > limit:
        return b"", "is longer than allowed"
    return content, ""

"""A trustee's connection to the relay, through the voting site in their link.

Nothing that arrives is trusted: the trustee's rules verify it like a file that was carried by hand.
"""

import json
import re
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import NamedTuple, Self, TypeVar
from urllib.parse import urlsplit

from quorate_client import InvalidRequest, LocalError, NotDone, Untrusted
from quorate_counting.display import visible
from quorate_office.letters.mailing import parse_root_url
from quorate_office.relay.links import PAGE
from quorate_proto.signing.encoding import from_base64
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.trustees.files import Draft
from quorate_record.trustees.relay import TOKEN_PATTERN

TIMEOUT_S = 120
_MAX_LISTING_BYTES = 8 << 20
_MAX_REASON_CHARS = 300
_REFUSALS = {HTTPStatus.BAD_REQUEST, HTTPStatus.UNAUTHORIZED, HTTPStatus.CONFLICT}

Read = TypeVar("Read")


class RelayView(NamedTuple):
    """What the relay has for the trustee with `number`. Once `closed`, it takes no more files."""

    number: int
    draft: Draft
    definition: Definition | None
    files: Sequence[bytes]
    is_announced: bool
    closed: bool

    @property
    def name(self) -> str:
        """The trustee's name."""
        return self.draft.trustees[self.number - 1]

    def parsed(self, read: Callable[[bytes], Read]) -> list[Read]:
        """Return the files that `read` can parse."""
        return _parse_all(self.files, read)


@dataclass(frozen=True, slots=True)
class RelayLink:
    """A trustee's link. Calls are safe to repeat, and raise NotDone, InvalidRequest, Untrusted."""

    site: str
    token: str = field(repr=False)

    @classmethod
    def parse(cls, link: str) -> Self:
        """Read the link in a trustee's mail. Raises LocalError, which never repeats the link."""
        found = re.fullmatch(rf"([^#]+/){PAGE}#({TOKEN_PATTERN})", link.strip())
        if found is None:
            raise LocalError("that is not a trustee's link: copy all of it from your mail")
        return cls(parse_root_url(found[1]), found[2])

    def __str__(self) -> str:
        return f"{self.site}{PAGE}"

    def view(self) -> RelayView:
        """Fetch all small files."""
        try:
            listing = json.loads(self._call("files", limit=_MAX_LISTING_BYTES))
            files = [from_base64(each) for each in listing["files"]]
            [draft], definition = _parse_all(files, Draft.read), from_base64(listing["definition"])
            return RelayView(
                range(1, len(draft.trustees) + 1).index(listing["trustee"]) + 1,
                draft,
                Definition.read(definition) if definition else None,
                files,
                bool(listing["record"]),
                bool(listing["closed"]),
            )
        except (KeyError, TypeError, ValueError, RecursionError):
            raise Untrusted(f"{self}: does not answer like a relay; tell the officer") from None

    def record(self) -> bytes:
        """Fetch the unverified record."""
        return self._call("record", limit=archive.MAX_BYTES)

    def send(self, content: bytes) -> None:
        """Send one of the trustee's files."""
        self._call("files" if content.startswith(b"{") else "opening", content)

    def _call(self, name: str, body: bytes | None = None, *, limit: int = 4096) -> bytes:
        parts = urlsplit(self.site)
        connect = HTTPSConnection if parts.scheme == "https" else HTTPConnection
        headers = {"Authorization": f"Bearer {self.token}"}
        try:
            with closing(connect(parts.netloc, timeout=TIMEOUT_S)) as connection:
                method = "GET" if body is None else "POST"
                connection.request(method, f"/{PAGE}relay/{name}", body, headers)
                response = connection.getresponse()
                content = response.read(limit + 1)
        except (OSError, HTTPException) as error:
            raise NotDone(f"{self}: cannot be reached ({error}); try again") from None
        if len(content) > limit:
            raise Untrusted(f"{self}: sent more than {limit} bytes; tell the officer")
        if response.status in {HTTPStatus.OK, HTTPStatus.NO_CONTENT}:
            return content
        reason = f"answered with status {response.status}; try again"
        with suppress(KeyError, TypeError, ValueError, RecursionError):
            reason = visible(str(json.loads(content)["error"])[:_MAX_REASON_CHARS])
        raise (InvalidRequest if response.status in _REFUSALS else NotDone)(f"{self}: {reason}")


def _parse_all(files: Sequence[bytes], read: Callable[[bytes], Read]) -> list[Read]:
    found = list[Read]()
    for content in files:
        with suppress(ValueError):  # of another kind
            found.append(read(content))
    return found

"""A trustee's connection to the relay, through the voting site in their link.

Nothing that arrives is trusted: the trustee's rules verify it like a file that was carried by hand.
"""

import json
import re
import ssl
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import NamedTuple, Self, TypeVar

from quorate_client import InvalidRequest, LocalError, NotDone, Untrusted
from quorate_counting.display import visible
from quorate_office.letters.mailing import parse_root_url
from quorate_office.network import http_client
from quorate_office.relay.links import PAGE
from quorate_proto.signing.encoding import from_base64
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.trustees.files import Draft
from quorate_record.trustees.relay import TOKEN_PATTERN

TIMEOUT_S = 120
"""How long the site may be silent."""
DEADLINE_S = 3600
"""The time for one call. A large record may have to pass through a slow connection."""
_MAX_LISTING_BYTES = 8 << 20
_MAX_REPLY_BYTES = 4096
_MAX_REASON_CHARS = 300
_REFUSALS = {HTTPStatus.BAD_REQUEST, HTTPStatus.UNAUTHORIZED, HTTPStatus.CONFLICT}

Read = TypeVar("Read")


class RelayView(NamedTuple):
    """The relay's files for the trustee with `number`. Once `closed`, it takes no more files."""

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
        match = re.fullmatch(rf"([^#]+/){PAGE}#({TOKEN_PATTERN})", link.strip())
        if match is None:
            raise LocalError("that is not a trustee's link: copy all of it from your mail")
        return cls(parse_root_url(match[1]), match[2])

    def __str__(self) -> str:
        return f"{self.site}{PAGE}"

    def view(self) -> RelayView:
        """Fetch all small files."""
        try:
            listing = json.loads(self._call("files", limit=_MAX_LISTING_BYTES))
            files = [from_base64(encoded) for encoded in listing["files"]]
            [draft] = _parse_all(files, Draft.read)  # ValueError unless there is exactly one
            definition = from_base64(listing["definition"])
            numbers = range(1, len(draft.trustees) + 1)
            position = numbers.index(listing["trustee"])  # ValueError if the draft lacks it
            return RelayView(
                number=numbers[position],
                draft=draft,
                definition=Definition.read(definition) if definition else None,
                files=files,
                is_announced=bool(listing["record"]),
                closed=bool(listing["closed"]),
            )
        except (KeyError, TypeError, ValueError, RecursionError):
            raise Untrusted(f"{self}: does not answer like a relay; tell the officer") from None

    def record(self) -> bytes:
        """Fetch the unverified record."""
        return self._call("record", limit=archive.MAX_BYTES)

    def send(self, content: bytes) -> None:
        """Send one of the trustee's files. All of them are JSON, except for the opening."""
        is_json = content.startswith(b"{")
        self._call("files" if is_json else "opening", content, limit=_MAX_REPLY_BYTES)

    def _call(self, name: str, body: bytes | None = None, *, limit: int) -> bytes:
        """GET one of the relay's routes, or POST `body` to it. Return at most `limit` bytes."""
        headers = {"Authorization": f"Bearer {self.token}"}
        try:
            with http_client.connect(
                self.site,
                deadline_s=DEADLINE_S,
                timeout_s=TIMEOUT_S,
                tls=ssl.create_default_context,
            ) as connection:
                url = f"{self}relay/{name}"
                response = connection.request(url, max_bytes=limit, headers=headers, body=body)
        except (OSError, http_client.ProtocolError) as error:
            raise NotDone(f"{self}: cannot be reached ({error}); try again") from None
        if response.is_too_long:
            raise Untrusted(f"{self}: sent more than {limit} bytes; tell the officer")
        if response.status in {HTTPStatus.OK, HTTPStatus.NO_CONTENT}:
            return response.body
        reason = f"answered with status {response.status}; try again"
        with suppress(KeyError, TypeError, ValueError, RecursionError):  # not the relay's own error
            stated_reason = str(json.loads(response.body)["error"])
            reason = visible(stated_reason[:_MAX_REASON_CHARS])
        if response.status in _REFUSALS:
            raise InvalidRequest(f"{self}: {reason}")
        raise NotDone(f"{self}: {reason}")


def _parse_all(files: Sequence[bytes], read: Callable[[bytes], Read]) -> list[Read]:
    parsed = list[Read]()
    for content in files:
        with suppress(ValueError):  # of another kind
            parsed.append(read(content))
    return parsed

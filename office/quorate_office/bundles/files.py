"""Ballot bundles: ballots filled in elsewhere, one JSON object per line, and their log.

A plain line names the voter and carries a credential. A sealed line is signed and not secret.

The log is a file beside the bundle, which lets the same command resume:

Rule 1. The ballots' ids are synced to it before the first is sent. After any crash, each ballot
        is cast again with its own id.
Rule 2. Results are appended as they arrive. One lost in a crash is requested again.
Rule 3. It has mode 0600, is locked by one process at a time, and contains no choice.
Rule 4. It is deleted if definitely nothing was cast, so that the bundle may be changed.
"""

import io
import json
import os
import re
from collections import Counter
from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path

from quorate_client import LocalError, NotDone, new_request_id
from quorate_client.files.ballot_file import open_locked
from quorate_client.files.io import read_file, write_error, writing
from quorate_common.files.locking import LockedFile
from quorate_common.files.parsing import ParseError, decode_text, parse_json
from quorate_common.files.reading import GIB, MIB, format_size
from quorate_common.files.writing import sync_file, sync_folder, write_all
from quorate_proto.signing.codes import read_code
from quorate_proto.signing.electorate import READ_TOKEN_BYTES
from quorate_proto.signing.encoding import FieldReader, to_base64, to_json
from quorate_record.formats.definition import PUBLIC_KEY_BYTES

MAX_BUNDLE_BYTES = 256 << 20
MAX_ERRORS = 10  # reading stops after so many bad lines
MAX_LOG_BYTES = GIB
MAX_LINE_BYTES = MIB
MAX_NAME_BYTES = 256
ELECTION_HASH_BYTES = 32
SIGNATURE_BYTES = 64
MAX_VOTE_BYTES = 60_000  # just below a node's request limit
_LINE = re.compile(rb"\S[^\n]*")


@dataclass(frozen=True, slots=True)
class PlainLine:
    """A ballot with a `choice` or a `vote`, and one credential: `key` file, `code` or `token`."""

    line: int
    election: str
    voter: str
    choice: str = field(default="", repr=False)
    vote: tuple[object, ...] | None = field(default=None, repr=False)
    key: Path | None = None
    code: str = field(default="", repr=False)
    token: bytes = field(default=b"", repr=False)


@dataclass(frozen=True, slots=True)
class SealedLine:
    """The envelope of a sealed ballot. `e` is the election hash."""

    line: int
    e: bytes
    number: int
    key: bytes
    ballot: bytes
    signature: bytes
    read_token: bytes = b""

    @property
    def encoded(self) -> bytes:
        """The line as it is written to a bundle."""
        fields = {
            "ballot": to_base64(self.ballot),
            "election": to_base64(self.e),
            "key": to_base64(self.key),
            "number": self.number,
            "signature": to_base64(self.signature),
        }
        if self.read_token:
            fields["read_token"] = to_base64(self.read_token)
        return json.dumps(fields).encode() + b"\n"


Line = PlainLine | SealedLine


def read_bundle(path: Path) -> tuple[bytes, list[Line]]:
    """Return a bundle's bytes and ballots. Raises LocalError, listing the invalid lines."""
    content = read_file(path, missing="no such bundle", limit=MAX_BUNDLE_BYTES)
    ballots = list[Line]()
    errors = list[str]()
    line_by_signature = dict[bytes, int]()
    remarks = ""
    for number, text in _lines(_as_utf8(path, content)):
        if len(errors) == MAX_ERRORS:
            remarks = f"; line {number} and later lines were not checked"
            break
        try:
            ballot = _parse_line(number, _parse_json(text), path.parent)
        except ValueError as error:
            errors.append(f"line {number}: {error}")
            continue
        if isinstance(ballot, SealedLine):
            first_line = line_by_signature.setdefault(ballot.signature, number)
            if first_line != number:
                errors.append(f"line {number}: the same ballot as in line {first_line}")
        ballots.append(ballot)
    if errors:
        if not ballots:
            remarks += "; a bundle has one JSON object on each line, with no list around them"
        raise LocalError(f"{path}: {'; '.join(errors)}{remarks}; nothing was cast")
    if not ballots:
        raise LocalError(f"{path}: there is no ballot in it")
    return content, ballots


def _as_utf8(path: Path, content: bytes) -> bytes:
    """Return the text with line feeds and no byte order mark, whichever editor saved it."""
    try:
        content = decode_text(content).encode()
    except ParseError as error:
        raise LocalError(f"{path}: {error}; nothing was cast") from None
    return content if b"\n" in content else content.replace(b"\r", b"\n")


def _lines(content: bytes) -> Iterator[tuple[int, bytes]]:
    """Yield the lines that are not blank, with their numbers, one at a time."""
    number = 1
    counted_to = 0
    for line in _LINE.finditer(content):
        number += content.count(b"\n", counted_to, line.start())
        counted_to = line.end()
        yield number, line[0]


def _parse_json(line: bytes) -> object:
    if len(line) > MAX_LINE_BYTES:
        raise ValueError(f"longer than {format_size(MAX_LINE_BYTES)}")
    try:
        return parse_json(line)
    except json.JSONDecodeError as error:
        raise ValueError(f"not a JSON object (column {error.colno})") from None


def _parse_line(line: int, value: object, folder: Path) -> Line:
    def read(fields: FieldReader) -> Line:
        is_sealed = fields.has("ballot")
        return _parse_sealed(line, fields) if is_sealed else _parse_plain(line, fields, folder)

    return FieldReader.read(value, read)


def _parse_sealed(line: int, fields: FieldReader) -> SealedLine:
    return SealedLine(
        line=line,
        e=fields.data("election", ELECTION_HASH_BYTES),
        number=fields.integer("number", 1),
        key=fields.data("key", PUBLIC_KEY_BYTES),
        ballot=fields.data("ballot"),
        signature=fields.data("signature", SIGNATURE_BYTES),
        read_token=fields.data("read_token", READ_TOKEN_BYTES) if fields.has("read_token") else b"",
    )


def _parse_plain(line: int, fields: FieldReader, folder: Path) -> PlainLine:
    choices = [name for name in ("choice", "vote") if fields.has(name)]
    credentials = [name for name in ("key", "code", "token") if fields.has(name)]
    if len(choices) != 1:
        raise fields.error("choice", "give either a choice or a vote")
    if len(credentials) != 1:
        raise fields.error("key", "give exactly one of key, code and token")
    return PlainLine(
        line=line,
        election=fields.text("election", MAX_NAME_BYTES, least=1),
        voter=fields.text("voter", MAX_NAME_BYTES, least=1),
        choice=fields.text("choice", MAX_NAME_BYTES, least=1) if "choice" in choices else "",
        vote=_parse_vote(fields) if "vote" in choices else None,
        key=folder / fields.text("key", least=1) if "key" in credentials else None,
        code=_parse_code(fields) if "code" in credentials else "",
        token=fields.data("token") if "token" in credentials else b"",
    )


def _parse_vote(fields: FieldReader) -> tuple[object, ...]:
    vote = tuple(fields.array("vote"))
    try:
        size = len(to_json(vote))
    except ValueError:
        raise fields.error("vote", "must be lists of whole numbers and texts") from None
    if size > MAX_VOTE_BYTES:
        raise fields.error("vote", f"has {size} bytes; {MAX_VOTE_BYTES} are allowed")
    return vote


def _parse_code(fields: FieldReader) -> str:
    code = fields.text("code", MAX_NAME_BYTES, least=1)
    try:
        return read_code(code)
    except ValueError as error:
        raise fields.error("code", str(error)) from None


class BundleLog:
    """The locked log of one bundle."""

    def __init__(
        self, path: Path, descriptor: int, ids: Sequence[bytes], answered: set[int], *, is_new: bool
    ) -> None:
        self.path = path
        self.ids = ids
        """The ballots' request ids, in order."""
        self.answered = answered
        """The lines whose ballots have an answer."""
        self.counts = dict[str, int]()
        """The number of ballots per outcome, including earlier runs."""
        self.is_new = is_new
        """Whether nothing can have been sent before."""
        self._descriptor = descriptor

    @property
    def is_untouched(self) -> bool:
        """Whether no ballot has a result, and none was sent by an earlier run."""
        return self.is_new and not self.answered

    def add(self, line: int, outcome: str, more: Mapping[str, object]) -> None:
        """Append the result of the ballot on a line. Raises LocalError."""
        written = json.dumps({"line": line, "outcome": outcome, **more}).encode() + b"\n"
        with writing(self.path):
            write_all(self._descriptor, written)
        self.answered.add(line)
        self.counts[outcome] = self.counts.get(outcome, 0) + 1


@contextmanager
def open_bundle_log(bundle: Path, content: bytes, ballots: int) -> Generator[BundleLog]:
    """Create or resume a bundle's log. Raises LocalError.

    If the block raises NotDone, it must have sent nothing.
    """
    path = bundle.with_name(f"{bundle.name}.cast")
    with writing(path):
        file = open_locked(path)
    with file:
        log = _create_or_resume(file, sha256(content).hexdigest(), ballots)
        try:
            yield log
        except NotDone:
            if log.is_untouched:
                file.delete()
            raise
        sync_file(file.descriptor)


def _create_or_resume(file: LockedFile, bundle_hash: str, ballots: int) -> BundleLog:
    """Read a log: a header with the bundle's hash and the ballots' ids, and a line per result."""
    content = read_file(file.path, limit=MAX_LOG_BYTES)
    intact_bytes = content.rfind(b"\n") + 1  # a crash may have torn the last line
    if not intact_bytes:  # new, or left by a crash before anything was sent
        return _create(file, bundle_hash, ballots)
    lines = io.BytesIO(content[:intact_bytes])
    try:
        header = parse_json(lines.readline())
        ids = [bytes.fromhex(ballot_id) for ballot_id in header["ballot_ids"]]
        results = [(int(row["line"]), str(row["outcome"])) for row in map(parse_json, lines)]
    except (ValueError, KeyError, TypeError, OverflowError):
        raise LocalError(f"{file.path}: not the log of a bundle; move it away") from None
    if header.get("bundle") != bundle_hash:
        raise LocalError(
            f"{file.path}: the bundle was changed after some of its ballots were cast; undo that, "
            "or put new ballots into another bundle"
        )
    os.ftruncate(file.descriptor, intact_bytes)
    os.lseek(file.descriptor, 0, os.SEEK_END)
    answered = {line for line, _ in results}
    log = BundleLog(file.path, file.descriptor, ids, answered, is_new=False)
    log.counts.update(Counter(outcome for _, outcome in results))
    return log


def _create(file: LockedFile, bundle_hash: str, ballots: int) -> BundleLog:
    ids = [new_request_id() for _ in range(ballots)]
    header = {"bundle": bundle_hash, "ballot_ids": [ballot_id.hex() for ballot_id in ids]}
    _write_header(file, json.dumps(header).encode() + b"\n")  # rule 1
    return BundleLog(file.path, file.descriptor, ids, set(), is_new=True)


def _write_header(file: LockedFile, header: bytes) -> None:
    path = file.path
    descriptor = file.descriptor
    try:
        os.ftruncate(descriptor, 0)
        os.lseek(descriptor, 0, os.SEEK_SET)
        write_all(descriptor, header)
        sync_file(descriptor)
        sync_folder(path.parent)
    except OSError as error:
        file.delete()
        raise write_error(path, error) from error

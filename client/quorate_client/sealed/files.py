"""A sealed election's local files: a voter's ballot file, its envelope, and the record.

A ballot file is on disk before anything is sent, and only its content is sent. It has mode 0600,
because together with the published record it shows how the voter voted.

Only an audit verifies a record. All nodes have the same bytes, so one can resume another's
download. If the record has grown meanwhile, the download restarts.
"""

import os
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path

from quorate_client.errors import LocalError
from quorate_client.files.ballot_file import open_locked
from quorate_client.files.io import (
    Download,
    read_file,
    read_file_or_pipe,
    write_file,
    writing,
)
from quorate_client.transport.streams import InvalidResponse
from quorate_common.files.writing import PUBLIC
from quorate_proto.v1.record_pb2 import FetchRecordRequest, FetchRecordResponse
from quorate_proto.v1.sealed_pb2 import CastSealedBallotRequest
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.voters.ballot_file import MAX_BYTES, BallotFile

_FILE_PREFIX = b'{"ballot":'  # how canonical JSON begins with it


def is_sealed_ballot(path: Path) -> bool:
    """Return whether a file starts like a sealed ballot's file."""
    try:
        with path.open("rb") as file:
            return file.read(len(_FILE_PREFIX)) == _FILE_PREFIX
    except OSError:
        return False


def read_sealed_ballot(path: Path) -> BallotFile:
    """Read a sealed ballot's file. Raises LocalError."""
    try:
        return BallotFile.read(read_file(path, missing="no such ballot file", limit=MAX_BYTES))
    except ValueError as error:
        raise LocalError(f"{path}: not the file of a sealed ballot, or changed: {error}") from error


def save_new_ballot(path: Path, ballot: BallotFile) -> None:
    """Write a new ballot file. Raises LocalError if one exists, since it may have been cast."""
    target = Path(os.path.realpath(path))
    with writing(path):
        file = open_locked(target)
    is_new = os.fstat(file.descriptor).st_size == 0
    try:
        if is_new:  # new, or left by a crash before anything was sent
            file.allow_replacing()
            write_file(target, ballot.written)
    except LocalError:
        file.delete()
        raise
    finally:
        file.close()
    if not is_new:
        raise LocalError(f"{path}: exists; name another file for this ballot")


@dataclass(frozen=True, slots=True)
class Envelope:
    """The public part of a sealed ballot, without seed and vote. `key` made the `signature`."""

    definition: Definition
    number: int
    key: bytes
    ballot: bytes
    signature: bytes

    @classmethod
    def of(cls, file: BallotFile) -> "Envelope":
        """Return the envelope of a voter's ballot file."""
        return cls(file.definition, file.number, file.key, file.sealed().cast, file.signature)

    @property
    def request(self) -> CastSealedBallotRequest:
        """The request that every node receives."""
        return CastSealedBallotRequest(
            election=self.definition.e,
            number=self.number,
            key=self.key,
            ballot=self.ballot,
            signature=self.signature,
            knows_deletion=True,
        )


class RecordWriter(Download):
    """A context manager that writes a record atomically.

    `request` always asks for the missing bytes. Raises LocalError if `path` cannot be written.
    """

    def __init__(self, path: Path, e: bytes) -> None:
        self.request = FetchRecordRequest(election=e)
        self._size = 0
        self._hash = sha256()
        super().__init__(path, PUBLIC)

    def add_part(self, part: FetchRecordResponse) -> bool:
        """Write a part, and return whether it was the last. Raises InvalidResponse, LocalError."""
        if part.sha256:
            self._begin(part)
        at = self.request.offset
        if part.offset != at or not 0 < self._size <= archive.MAX_BYTES:
            raise InvalidResponse("it sent the wrong part of the record")
        self._write(part.data)
        self._hash.update(part.data)
        self.request.offset = at + len(part.data)
        if self.request.offset < self._size:
            return False
        if self.request.offset > self._size or self._hash.digest() != self.request.sha256:
            self._restart()
            raise InvalidResponse("the record does not match the hash that it sent")
        return True

    def finish(self) -> int:
        """Sync the file, rename it into place and return its size. Raises LocalError."""
        self._commit()
        return self._size

    def _begin(self, part: FetchRecordResponse) -> None:
        """Adopt the size and hash that the first part of a response reports."""
        if (part.sha256, part.size) != (self.request.sha256, self._size):
            self._restart()
        self.request.sha256, self._size = part.sha256, part.size

    def _restart(self) -> None:
        self.request.offset, self.request.sha256 = 0, b""
        self._size, self._hash = 0, sha256()
        super()._restart()


def read_record(path: Path) -> bytes:
    """Return the unverified content of a record file. Raises LocalError."""
    return read_file_or_pipe(path, archive.MAX_BYTES)

"""A plain ballot's file: first the data to repeat the cast, then the receipt.

Rule 1. The request id is synced to it before the first attempt. After any crash, the ballot can
        be cast again with the same id.
Rule 2. It holds the choice only until the ballot is counted, and no other file does. A receipt
        proves no choice to anyone.
Rule 3. It has mode 0600, and is locked by one process at a time.
Rule 4. A ballot that is definitely not cast leaves no file.
"""

import json
import os
import stat
from collections.abc import Generator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import cast

from quorate_client.errors import LocalError
from quorate_client.files.io import read_file, write_error, write_file, writing
from quorate_client.validation import MAX_REQUEST_ID_BYTES, REQUEST_ID_BYTES, new_request_id
from quorate_common.files.locking import LockedFile
from quorate_common.files.parsing import parse_json
from quorate_common.files.reading import NONBLOCKING
from quorate_common.files.writing import sync_file, sync_folder, write_all
from quorate_counting.answers import Answer
from quorate_proto.signing.encoding import from_base64

Answers = tuple[Answer, ...]


@dataclass(frozen=True, slots=True)
class SavedBallot:
    """The file's content: a `choice` or `vote`, or once counted the `cluster_time` (ISO 8601).

    `read_token` is there if the election is for members only. It is in base64url.
    """

    election: str
    voter: str
    ballot_id: bytes
    choice: str | None = None
    cluster_time: str | None = None
    vote: Answers | None = None
    read_token: str | None = None

    @property
    def filled(self) -> bool:
        """Whether it has a choice or a vote."""
        return self.choice is not None or self.vote is not None

    @property
    def counted(self) -> bool:
        """Whether it is a receipt."""
        return self.cluster_time is not None


def read_ballot(path: Path) -> SavedBallot:
    """Read a ballot's file. Raises LocalError."""
    try:
        saved = _parse_ballot(parse_json(read_file(path, missing="no such ballot file")))
    except ValueError:
        saved = None
    if saved is None:
        raise LocalError(f"{path}: not a ballot file of `quorate vote`; name another")
    return saved


class LockedBallot:
    """A ballot file that this process has locked. If `new`, its id has never been sent."""

    def __init__(self, file: LockedFile, saved: SavedBallot, *, new: bool) -> None:
        self._file = file
        self.path = file.path
        self.saved = saved
        self.new = new

    def save_receipt(self, cluster_time: str) -> None:
        """Replace the ballot with its receipt, atomically. Raises LocalError."""
        receipt = replace(self.saved, choice=None, vote=None, cluster_time=cluster_time)
        self._file.allow_replacing()
        write_file(self.path, encode_ballot(receipt))

    def discard(self) -> None:
        """Delete the file of a ballot that is definitely not cast."""
        with suppress(OSError):
            self._file.delete()


@contextmanager
def lock_ballot(path: Path, wanted: SavedBallot) -> Generator[LockedBallot]:
    """Create and lock a ballot file, or resume an existing one.

    The id in `wanted` is ignored: a new file gets a new id. Raises LocalError if the file belongs
    to another ballot, is in use, or cannot be read or written.
    """
    target = Path(os.path.realpath(path))  # replace a symlink's target, not the link
    with writing(path):
        file = open_locked(target)
    with file:
        yield _create_or_resume(path, file, wanted)


def _create_or_resume(path: Path, file: LockedFile, wanted: SavedBallot) -> LockedBallot:
    target = file.path
    descriptor = file.descriptor
    if os.fstat(descriptor).st_size == 0:  # new, or left by a crash before the first attempt
        saved = replace(wanted, ballot_id=new_request_id())
        try:
            write_all(descriptor, encode_ballot(saved))
            sync_file(descriptor)
            sync_folder(target.parent)
        except OSError as error:
            file.delete()
            raise write_error(path, error) from error
        return LockedBallot(file, saved, new=True)
    saved = read_ballot(target)
    if (saved.election, saved.voter) != (wanted.election, wanted.voter):
        raise LocalError(
            f"{path}: the file of another ballot (voter or election differ); name another file"
        )
    if not saved.counted and (saved.choice, saved.vote) != (wanted.choice, wanted.vote):
        raise LocalError(
            f"{path}: this ballot was begun with another choice, and may be counted with it; "
            "repeat it with that choice to find out"
        )
    return LockedBallot(file, saved, new=False)


def open_locked(path: Path) -> LockedFile:
    """Open or create a file and lock it. Raises OSError, or LocalError if it is in use."""
    while True:
        try:
            file = LockedFile(path, NONBLOCKING)
        except BlockingIOError:
            raise LocalError(f"{path}: another `quorate vote` is using it; wait for that") from None
        with ExitStack() as stack:
            stack.enter_context(file)
            _check_regular(path, file.descriptor)
            with suppress(FileNotFoundError):  # it was replaced or deleted between open and lock
                if os.path.samestat(os.fstat(file.descriptor), path.stat()):
                    stack.pop_all()
                    return file


def _check_regular(path: Path, descriptor: int) -> None:
    if not stat.S_ISREG(os.fstat(descriptor).st_mode):
        raise LocalError(f"{path}: not a regular file; name another")


def encode_ballot(saved: SavedBallot) -> bytes:
    """Return the file content for a ballot or a receipt."""
    document = {k: v for k, v in asdict(saved).items() if v is not None}
    document["ballot_id"] = saved.ballot_id.hex()
    return (json.dumps(document, indent=2) + "\n").encode()


def _parse_ballot(document: object) -> SavedBallot | None:
    if not isinstance(document, dict):
        return None
    table = cast("dict[str, object]", document)
    needed = [table.get(name) for name in ("election", "voter", "ballot_id")]
    choice = table.get("choice")
    cluster_time = table.get("cluster_time")
    election, voter, ballot_id = (text if isinstance(text, str) else "" for text in needed)
    choice = choice if isinstance(choice, str) else None
    cluster_time = cluster_time if isinstance(cluster_time, str) else None
    given = table.get("vote")  # the cluster validates the answers
    vote = cast("Answers", _frozen(cast("object", given))) if isinstance(given, list) else None
    saved = SavedBallot(election, voter, bytes.fromhex(ballot_id), choice, cluster_time, vote)
    if isinstance(read_token := table.get("read_token"), str):
        from_base64(read_token)
        saved = replace(saved, read_token=read_token)
    complete = election and voter and (choice or vote or cluster_time)
    sized = REQUEST_ID_BYTES <= len(saved.ballot_id) <= MAX_REQUEST_ID_BYTES
    return saved if complete and sized else None


def _frozen(value: object) -> object:
    return tuple(map(_frozen, cast("list[object]", value))) if isinstance(value, list) else value

"""The file of an unsealed ballot. It holds the data to repeat the cast, and later the receipt.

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
    """The content of a ballot's file.

    Attributes:
        election: the election's name.
        voter: the voter's login id.
        ballot_id: the request id with which the ballot is cast.
        choice: the chosen name, until the ballot is counted.
        cluster_time: when the ballot was counted (ISO 8601), or None before that.
        vote: the answers to all questions, instead of `choice`.
        read_token: the read token in base64url, if the election is for members only.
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
    if saved.election != wanted.election or saved.voter != wanted.voter:
        raise LocalError(
            f"{path}: the file of another ballot (voter or election differ); name another file"
        )
    has_other_answers = saved.choice != wanted.choice or saved.vote != wanted.vote
    if has_other_answers and not saved.counted:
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
        with ExitStack() as cleanup:
            cleanup.enter_context(file)
            _check_regular(path, file.descriptor)
            if _is_at_path(file, path):
                cleanup.pop_all()  # keep it open for the caller
                return file
        # Another process replaced or deleted the file between our opening and locking it.


def _is_at_path(file: LockedFile, path: Path) -> bool:
    """Return whether `path` still names this open file."""
    try:
        return os.path.samestat(os.fstat(file.descriptor), path.stat())
    except FileNotFoundError:
        return False


def _check_regular(path: Path, descriptor: int) -> None:
    if not stat.S_ISREG(os.fstat(descriptor).st_mode):
        raise LocalError(f"{path}: not a regular file; name another")


def encode_ballot(saved: SavedBallot) -> bytes:
    """Return the file content for a ballot or a receipt."""
    document = {name: value for name, value in asdict(saved).items() if value is not None}
    document["ballot_id"] = saved.ballot_id.hex()
    return (json.dumps(document, indent=2) + "\n").encode()


def _parse_ballot(document: object) -> SavedBallot | None:
    """Return the ballot in a JSON document, or None if it is incomplete. Raises ValueError."""
    if not isinstance(document, dict):
        return None
    fields = cast("dict[str, object]", document)

    election = _get_text(fields, "election")
    voter = _get_text(fields, "voter")
    ballot_id = bytes.fromhex(_get_text(fields, "ballot_id") or "")
    if not election or not voter:
        return None
    if not REQUEST_ID_BYTES <= len(ballot_id) <= MAX_REQUEST_ID_BYTES:
        return None

    choice = _get_text(fields, "choice")
    cluster_time = _get_text(fields, "cluster_time")
    vote = None
    if isinstance(fields.get("vote"), list):  # the cluster validates the answers
        vote = cast("Answers", _convert_lists_to_tuples(fields["vote"]))
    if not choice and not vote and not cluster_time:
        return None

    read_token = _get_text(fields, "read_token")
    if read_token is not None:
        from_base64(read_token)  # raises ValueError if it is malformed
    return SavedBallot(election, voter, ballot_id, choice, cluster_time, vote, read_token)


def _get_text(fields: dict[str, object], name: str) -> str | None:
    """Return a field if it is a string, and otherwise None."""
    value = fields.get(name)
    return value if isinstance(value, str) else None


def _convert_lists_to_tuples(value: object) -> object:
    if not isinstance(value, list):
        return value
    return tuple(_convert_lists_to_tuples(item) for item in cast("list[object]", value))

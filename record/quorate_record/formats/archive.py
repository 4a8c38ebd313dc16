"""The record archive: a reproducible tar file, and the names and order of its files.

The format is POSIX ustar with mode 0644, owner and group 0 without names, time 0, and padding to
10,240 bytes. Equal files therefore give equal archives. Nothing is ever extracted to disk.

After the table of contents come, each as soon as it exists: `definition.json`, `certificates.json`,
`announcement.json`, `roll.jsonl`, `board.jsonl`, `board.json`; a list and an account for each layer
and weight; `outcome.json`, `outcome-signatures.json`, `final.json` and `actions.jsonl`. An election
with an electorate has `electorate.jsonl` in place of `roll.jsonl`, and after it, if it is a
meeting's vote, `terms.json`.
"""

import re
import tarfile
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from hashlib import sha256
from typing import ClassVar, NamedTuple, Self

from quorate_proto.signing.encoding import FieldReader, from_json, to_base64, to_json

CONTENTS = "record.json"
DEFINITION = "definition.json"
CERTIFICATES = "certificates.json"
ANNOUNCEMENT = "announcement.json"
ROLL = "roll.jsonl"
ELECTORATE = "electorate.jsonl"
TERMS = "terms.json"
BOARD_ROWS = "board.jsonl"
BOARD = "board.json"
OUTCOME = "outcome.json"
OUTCOME_SIGNED = "outcome-signatures.json"
FINAL = "final.json"
ACTIONS = "actions.jsonl"

_BEFORE = (
    CONTENTS,
    DEFINITION,
    CERTIFICATES,
    ANNOUNCEMENT,
    ROLL,
    ELECTORATE,
    TERMS,
    BOARD_ROWS,
    BOARD,
)
_AFTER = (OUTCOME, OUTCOME_SIGNED, FINAL, ACTIONS)
_LAYER = re.compile(r"layer-([1-7])/weight-([1-9]\d{0,15})\.(list|json)")


class Document(ABC):
    """A file that is one object in canonical JSON. `NAME` begins the path of a field in errors."""

    __slots__ = ()
    NAME: ClassVar[str]

    @property
    def written(self) -> bytes:
        """The file's bytes."""
        return to_json(self._as_json())

    @classmethod
    def read(cls, written: bytes) -> Self:
        """Parse the file. Raises ValueError."""
        return FieldReader.read(from_json(written), cls._parse, cls.NAME)

    @abstractmethod
    def _as_json(self) -> Mapping[str, object]: ...

    @classmethod
    @abstractmethod
    def _parse(cls, members: FieldReader) -> Self: ...


def roll_name(*, has_electorate: bool) -> str:
    """Return the name of the file that says who may vote."""
    return ELECTORATE if has_electorate else ROLL


def list_name(layer: int, weight: int) -> str:
    """Return the file name of a trustee's output list."""
    return f"layer-{layer}/weight-{weight}.list"


def account_name(layer: int, weight: int) -> str:
    """Return the file name of the trustee's signed account of that list."""
    return f"layer-{layer}/weight-{weight}.json"


def is_valid_name(name: str) -> bool:
    """Return whether a record may have a file of this name."""
    return name in _BEFORE or name in _AFTER or _LAYER.fullmatch(name) is not None


def sort_names(names: Iterable[str]) -> list[str]:
    """Return file names in the order of the archive."""
    return sorted(names, key=_sort_key)


def layers_in(names: Iterable[str]) -> list[tuple[int, int]]:
    """Return the layer and weight of every account, ascending."""
    found = filter(None, map(_LAYER.fullmatch, names))
    return sorted((int(of[1]), int(of[2])) for of in found if of[3] == "json")


def missing_files(names: Collection[str]) -> list[str]:
    """Return the files that are missing although later ones are present.

    An election may be annulled at any time, so `final.json` requires no other file.
    """
    opened = {(int(of[1]), int(of[2])) for of in filter(None, map(_LAYER.fullmatch, names))}
    needed = [name for place in opened for name in (list_name(*place), account_name(*place))]
    needed += [account_name(layer - 1, weight) for layer, weight in opened if layer > 1]
    if opened or any(name in names for name in (BOARD, BOARD_ROWS, OUTCOME, OUTCOME_SIGNED)):
        needed += [ANNOUNCEMENT, BOARD, BOARD_ROWS]
    if OUTCOME_SIGNED in names:
        needed.append(OUTCOME)
    return sort_names(set(needed) - set(names))


def _sort_key(name: str) -> tuple[int, int, int, bool]:
    if name in _BEFORE:
        return _BEFORE.index(name) - len(_BEFORE), 0, 0, False
    if name in _AFTER:
        return 1 + _AFTER.index(name), 0, 0, False
    found = _LAYER.fullmatch(name)
    if found is None:
        raise ValueError(f"no file of a record is called {name!a:.100}")
    return 0, int(found[1]), int(found[2]), found[3] == "json"


SUFFIX = ".qrecord"
_BLOCK = tarfile.BLOCKSIZE
_RECORD = tarfile.RECORDSIZE
MAX_FILES = 20_000
MAX_BYTES = 8 << 30


class ArchiveError(ValueError):
    """An invalid archive."""


class ArchiveFile(NamedTuple):
    """A file of an archive. Each call of `chunks` yields its bytes from the start."""

    name: str
    size: int
    sha256: bytes
    chunks: Callable[[], Iterable[bytes]]

    @classmethod
    def of(cls, name: str, chunks: Callable[[], Iterable[bytes]]) -> "ArchiveFile":
        """Measure and hash a file, holding one chunk in memory at a time."""
        size = 0
        sha = sha256()
        for chunk in chunks():
            size += len(chunk)
            sha.update(chunk)
        return cls(name, size, sha.digest(), chunks)


def table_of_contents(e: bytes, files: Iterable[tuple[str, int, bytes]]) -> bytes:
    """Return `record.json`, from the name, size and SHA-256 of every other file."""
    listed = [
        {"name": name, "sha256": to_base64(digest), "size": size} for name, size, digest in files
    ]
    return to_json({"election": to_base64(e), "files": listed, "version": 1})


def write(e: bytes, files: Mapping[str, bytes]) -> Iterator[bytes]:
    """Yield an archive in chunks. `files` are all except the table of contents."""
    return write_files(e, [_in_memory(name, content) for name, content in files.items()])


def write_files(e: bytes, members: Iterable[ArchiveFile]) -> Iterator[bytes]:
    """Like `write`, for files that need not be in memory."""
    by_name = {member.name: member for member in members}
    ordered = [by_name[name] for name in sort_names(by_name)]
    contents = table_of_contents(e, (member[:3] for member in ordered))
    written = 0
    for member in (_in_memory(CONTENTS, contents), *ordered):
        yield header(member.name, member.size)
        yield from member.chunks()
        yield bytes(-member.size % _BLOCK)
        written += _BLOCK + member.size + -member.size % _BLOCK
    written += 2 * _BLOCK
    yield bytes(2 * _BLOCK + -written % _RECORD)


def _in_memory(name: str, content: bytes) -> ArchiveFile:
    return ArchiveFile.of(name, lambda: (content,))


def header(name: str, size: int) -> bytes:
    """Return a file's tar header."""
    member = tarfile.TarInfo(name)
    member.size = size
    return member.tobuf(tarfile.USTAR_FORMAT, "ascii")


def read(archive: bytes | memoryview) -> dict[str, bytes]:
    """Return the files of an archive, `record.json` too. Raises ArchiveError."""
    files: dict[str, bytes] = {}
    at = 0
    whole = memoryview(archive)
    while at + _BLOCK <= len(whole) and any(whole[at : at + _BLOCK]):
        name, size = _read_header(bytes(whole[at : at + _BLOCK]), at)
        at += _BLOCK
        end = at + size + -size % _BLOCK
        if end > len(whole):
            raise ArchiveError(f"{name} is cut off")
        if name in files or len(files) >= MAX_FILES:
            raise ArchiveError(f"{name} is there twice")
        if any(whole[at + size : end]):
            raise ArchiveError(f"there is data after the end of {name}")
        files[name] = bytes(whole[at : at + size])
        at = end
    if len(whole) != at + 2 * _BLOCK + -(at + 2 * _BLOCK) % _RECORD or any(whole[at:]):
        raise ArchiveError("it is cut off, or is not a record")
    if list(files) != sort_names(files):
        raise ArchiveError("its files are not in their order")
    return files


def _read_header(written: bytes, at: int) -> tuple[str, int]:
    """Return a file's name and size. Only the exact header that `header` writes is accepted."""
    try:
        found = tarfile.TarInfo.frombuf(written, "ascii", "strict")
    except (tarfile.HeaderError, UnicodeError):
        raise ArchiveError(f"there is no file at byte {at}") from None
    if not is_valid_name(found.name):
        raise ArchiveError(f"no file of a record is called {found.name!a:.100}")
    if not 0 <= found.size <= MAX_BYTES or header(found.name, found.size) != written:
        raise ArchiveError(f"{found.name} has a header that is not in canonical form")
    return found.name, found.size

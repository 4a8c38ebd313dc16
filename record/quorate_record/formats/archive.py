"""The record archive: a reproducible tar file, and the names and order of its files.

The format is POSIX ustar with mode 0644, owner and group 0 without names, time 0, and padding to
10,240 bytes. Equal files therefore give equal archives. Nothing is ever extracted to disk.

After the table of contents come, each as soon as it exists: `definition.json`, `certificates.json`,
`announcement.json`, `roll.jsonl`, `board.jsonl`, `board.json`; a list and an account for each layer
and weight; `outcome.json`, `outcome-signatures.json`, `final.json` and `actions.jsonl`. An election
with an electorate has `electorate.jsonl` in place of `roll.jsonl`, and after it, if it is a
meeting's vote, `terms.json`.

A layer is one trustee's decryption. Its list has the output ballots of one weight, and its account
is the trustee's signed report on them: `layer-2/weight-1.list` and `layer-2/weight-1.json`.
In a members' copy, `weight-1.hashes` replaces each list of the last layer; see `members_copy.py`.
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

_BEFORE_LAYERS = (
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
_AFTER_LAYERS = (OUTCOME, OUTCOME_SIGNED, FINAL, ACTIONS)
_LAYER_FILE = re.compile(
    r"layer-(?P<layer>[1-7])/weight-(?P<weight>[1-9]\d{0,15})\.(?P<suffix>list|hashes|json)"
)
_LAYER_SUFFIXES = ("list", "hashes", "json")  # in the order of the archive


class Document(ABC):
    """A file that holds one object in canonical JSON.

    `NAME` is the document's name in errors, where it begins the path of the invalid field.
    """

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
    def _parse(cls, fields: FieldReader) -> Self: ...


def roll_name(*, has_electorate: bool) -> str:
    """Return the name of the file that says who may vote."""
    return ELECTORATE if has_electorate else ROLL


def list_name(layer: int, weight: int) -> str:
    """Return the file name of a trustee's output list."""
    return f"layer-{layer}/weight-{weight}.list"


def hashes_name(layer: int, weight: int) -> str:
    """Return the name of the file that replaces that list in a members' copy."""
    return f"layer-{layer}/weight-{weight}.hashes"


def account_name(layer: int, weight: int) -> str:
    """Return the file name of the trustee's signed account of that list."""
    return f"layer-{layer}/weight-{weight}.json"


def is_valid_name(name: str) -> bool:
    """Return whether a record may have a file of this name."""
    if name in _BEFORE_LAYERS or name in _AFTER_LAYERS:
        return True
    return _LAYER_FILE.fullmatch(name) is not None


def sort_names(names: Iterable[str]) -> list[str]:
    """Return file names in the order of the archive."""
    return sorted(names, key=_sort_key)


def layers_in(names: Iterable[str]) -> list[tuple[int, int]]:
    """Return the layer and weight of every account, ascending."""
    return _layers_with(names, "json")


def hashes_in(names: Iterable[str]) -> list[tuple[int, int]]:
    """Return the layer and weight of every file of hashes, ascending."""
    return _layers_with(names, "hashes")


def _layers_with(names: Iterable[str], suffix: str) -> list[tuple[int, int]]:
    layer_files = filter(None, map(_parse_layer_name, names))
    return sorted((file.layer, file.weight) for file in layer_files if file.suffix == suffix)


def missing_files(names: Collection[str]) -> list[str]:
    """Return the files that are missing although later ones are present.

    An election may be annulled at any time, so `final.json` requires no other file.
    """
    layer_files = list(filter(None, map(_parse_layer_name, names)))
    required: set[str] = set()
    for layer, weight, _ in layer_files:
        if hashes_name(layer, weight) not in names:
            required.add(list_name(layer, weight))
        required.add(account_name(layer, weight))
        if layer > 1:
            required.add(account_name(layer - 1, weight))
    if layer_files or any(name in names for name in (BOARD, BOARD_ROWS, OUTCOME, OUTCOME_SIGNED)):
        required.update((ANNOUNCEMENT, BOARD, BOARD_ROWS))
    if OUTCOME_SIGNED in names:
        required.add(OUTCOME)
    return sort_names(required - set(names))


class _LayerFile(NamedTuple):
    """The parts of the name of a trustee's list, its hashes or its account."""

    layer: int
    weight: int
    suffix: str


def _parse_layer_name(name: str) -> _LayerFile | None:
    match = _LAYER_FILE.fullmatch(name)
    if match is None:
        return None
    return _LayerFile(int(match["layer"]), int(match["weight"]), match["suffix"])


def _sort_key(name: str) -> tuple[int, ...]:
    """Return a file's section of the archive (before, in or after the layers), and its position."""
    if name in _BEFORE_LAYERS:
        return 0, _BEFORE_LAYERS.index(name)
    if name in _AFTER_LAYERS:
        return 2, _AFTER_LAYERS.index(name)
    file = _parse_layer_name(name)
    if file is None:
        raise ValueError(f"no file of a record is called {name!a:.100}")
    return 1, file.layer, file.weight, _LAYER_SUFFIXES.index(file.suffix)


SUFFIX = ".qrecord"
_BLOCK_BYTES = tarfile.BLOCKSIZE
"""A header is one block, and a file's content is padded to whole blocks."""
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


def table_of_contents(election_hash: bytes, files: Iterable[tuple[str, int, bytes]]) -> bytes:
    """Return `record.json`, from the name, size and SHA-256 of every other file."""
    entries = [
        {"name": name, "sha256": to_base64(digest), "size": size} for name, size, digest in files
    ]
    return to_json({"election": to_base64(election_hash), "files": entries, "version": 1})


def write(election_hash: bytes, files: Mapping[str, bytes]) -> Iterator[bytes]:
    """Yield an archive in chunks. `files` are all except the table of contents."""
    return write_files(
        election_hash, [_in_memory(name, content) for name, content in files.items()]
    )


def write_files(election_hash: bytes, files: Iterable[ArchiveFile]) -> Iterator[bytes]:
    """Like `write`, for files that need not be in memory."""
    by_name = {file.name: file for file in files}
    ordered = [by_name[name] for name in sort_names(by_name)]
    entries = [(file.name, file.size, file.sha256) for file in ordered]
    contents = _in_memory(CONTENTS, table_of_contents(election_hash, entries))

    offset = 0
    for file in (contents, *ordered):
        padding = _padding_bytes(file.size)
        yield header(file.name, file.size)
        yield from file.chunks()
        yield bytes(padding)
        offset += _BLOCK_BYTES + file.size + padding
    yield bytes(_trailer_bytes(offset))


def _padding_bytes(size: int) -> int:
    """Return the number of zeros that fill the last block of a file."""
    return -size % _BLOCK_BYTES


def _trailer_bytes(offset: int) -> int:
    """Return the number of zeros that end an archive whose last file ends at `offset`.

    They are two empty blocks, and then padding up to a multiple of 10,240 bytes.
    """
    end_marker = 2 * _BLOCK_BYTES
    return end_marker + -(offset + end_marker) % tarfile.RECORDSIZE


def _in_memory(name: str, content: bytes) -> ArchiveFile:
    return ArchiveFile.of(name, lambda: (content,))


def header(name: str, size: int) -> bytes:
    """Return a file's tar header."""
    info = tarfile.TarInfo(name)
    info.size = size
    return info.tobuf(tarfile.USTAR_FORMAT, "ascii")


def read(archive: bytes | memoryview) -> dict[str, bytes]:
    """Return the files of an archive, `record.json` too. Raises ArchiveError."""
    files: dict[str, bytes] = {}
    offset = 0
    view = memoryview(archive)
    while offset + _BLOCK_BYTES <= len(view):
        block = bytes(view[offset : offset + _BLOCK_BYTES])
        if not any(block):
            break  # the trailer begins
        name, size = _read_header(block, offset)
        content_start = offset + _BLOCK_BYTES
        content_end = content_start + size
        padding_end = content_end + _padding_bytes(size)
        if padding_end > len(view):
            raise ArchiveError(f"{name} is cut off")
        if name in files:
            raise ArchiveError(f"{name} is there twice")
        if len(files) >= MAX_FILES:
            raise ArchiveError(f"it has more than {MAX_FILES} files")
        if any(view[content_end:padding_end]):
            raise ArchiveError(f"there is data after the end of {name}")
        files[name] = bytes(view[content_start:content_end])
        offset = padding_end

    trailer = view[offset:]
    if len(trailer) != _trailer_bytes(offset) or any(trailer):
        raise ArchiveError("it is cut off, or is not a record")
    if list(files) != sort_names(files):
        raise ArchiveError("its files are not in their order")
    return files


def is_members_copy(archive: bytes) -> bool:
    """Return whether an archive's table of contents lists hashes. It checks nothing else."""
    return bool(hashes_in(_listed_layer_files(archive)))


def lacks_votes_of(archive: bytes, other: bytes) -> bool:
    """Return whether an archive has hashes in place of a list that `other` has.

    It reads only the tables of contents, so the beginning of each archive is enough.
    """
    replaced = {list_name(*place) for place in hashes_in(_listed_layer_files(archive))}
    return not replaced.isdisjoint(_listed_layer_files(other))


def _listed_layer_files(archive: bytes) -> list[str]:
    """Return the names of the layers' files in an archive's table of contents, unchecked."""
    try:
        _, size = _read_header(archive[:_BLOCK_BYTES], 0)
    except ArchiveError:
        return []
    contents = archive[_BLOCK_BYTES : _BLOCK_BYTES + size].decode("ascii", "replace")
    return [match[0] for match in _LAYER_FILE.finditer(contents)]


def _read_header(written: bytes, offset: int) -> tuple[str, int]:
    """Return a file's name and size. Only the exact header that `header` writes is accepted."""
    try:
        info = tarfile.TarInfo.frombuf(written, "ascii", "strict")
    except (tarfile.HeaderError, UnicodeError):
        raise ArchiveError(f"there is no file at byte {offset}") from None
    if not is_valid_name(info.name):
        raise ArchiveError(f"no file of a record is called {info.name!a:.100}")
    if not 0 <= info.size <= MAX_BYTES or header(info.name, info.size) != written:
        raise ArchiveError(f"{info.name} has a header that is not in canonical form")
    return info.name, info.size

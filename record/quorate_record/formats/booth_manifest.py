"""The manifest of the booth, the voting page of a secret ballot: its files, and the page hash.

Every web server serves the same folder at `/booth/`. `/booth/files.json` lists all other files in
canonical JSON, ascending by name: `{"files": [{"name", "sha256", "size"}], "version": 1}`. The
*page hash* is the SHA-256 of that manifest, as `sha256sum files.json` shows. Officers sign it in
the definition or in a `page` action.

Rule 1: a name cannot leave the folder, and needs no escaping in a URL.
Rule 2: the folder's own URL serves `index.html`, with the files that it includes.
Rule 3: bundles are made from the folder's scripts, and are listed and served like them.
Rule 4: `dependencies.json` pins the files that are not in the folder. The manifest lists them, also
        on a server that lacks them, so the page hash follows from the folder alone.
"""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from quorate_common.files.reading import read_bytes
from quorate_proto.signing.encoding import FieldReader, digest, from_json, to_base64, to_json
from quorate_record.formats.booth_page import with_includes
from quorate_record.formats.module_bundle import with_bundles

PATH = "booth/"
"""The booth's folder, relative to the address of the voting site."""
MANIFEST = "files.json"
INDEX = "index.html"
DEPENDENCIES = "dependencies.json"
TWEETNACL = "vendor/nacl-fast.js"
"""The one dependency. Only browsers without Ed25519 or X25519 load it."""
LACKS_TWEETNACL = (
    "the voting site lacks the library TweetNaCl.js, so Chrome and Edge before version 137, "
    "Firefox before 130 and Safari before 18.4 cannot cast secret ballots"
)
INSTALL_TWEETNACL = (
    "save https://cdn.jsdelivr.net/npm/tweetnacl@1.0.3/nacl-fast.js in the folder "
    "/usr/local/share/nodejs/tweetnacl on the site's server"
)
MAX_FILES = 200
MAX_BYTES = 16 << 20
"""The size limit of all files together."""
MAX_MANIFEST_BYTES = 64 << 10
_HASH_BYTES = 32
_MAX_NAME_BYTES = 200
_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]*(/[A-Za-z0-9_][A-Za-z0-9_.-]*)*")


class PageFile(NamedTuple):
    """One file of the page."""

    name: str
    sha256: bytes
    size: int

    @classmethod
    def of(cls, name: str, content: bytes) -> "PageFile":
        """Hash and measure a file's content."""
        return cls(name, digest(content), len(content))


def write_manifest(contents: Mapping[str, bytes]) -> bytes:
    """Return `files.json` for file contents by name. Raises ValueError if they are no booth."""
    files_by_name = read_dependencies(contents.get(DEPENDENCIES, b"{}"))
    files_by_name |= {name: PageFile.of(name, content) for name, content in contents.items()}
    files = sorted(files_by_name.values())
    entries = [
        {"name": file.name, "sha256": to_base64(file.sha256), "size": file.size} for file in files
    ]
    written = to_json({"files": entries, "version": 1})
    read_manifest(written)  # never write a manifest that readers would refuse
    return written


def read_dependencies(written: bytes) -> dict[str, PageFile]:
    """Parse `dependencies.json`, and return its files by name. Raises ValueError."""
    try:
        return {
            name: PageFile(name, bytes.fromhex(pin["sha256"]), pin["size"])
            for name, pin in json.loads(written).items()
        }
    except (AttributeError, KeyError, RecursionError, TypeError, ValueError):
        raise ValueError(f"{DEPENDENCIES} must give each file's sha256 and size") from None


def read_manifest(written: bytes) -> tuple[PageFile, ...]:
    """Parse `files.json`. Raises ValueError, which names the invalid field."""
    if len(written) > MAX_MANIFEST_BYTES:
        raise ValueError(f"the list of files has more than {MAX_MANIFEST_BYTES >> 10} KiB")
    return FieldReader.read(from_json(written), _read_files, "page")


def hash_of(written: bytes) -> bytes:
    """Return the page hash of a manifest."""
    return digest(written)


def read_folder(folder: Path) -> dict[str, bytes]:
    """Return the booth's files in a folder, with their bundles. Raises OSError and ValueError."""
    sources = {
        path.relative_to(folder).as_posix(): read_bytes(path, MAX_BYTES)
        for path in folder.rglob("*")
        if path.is_file() and path != folder / MANIFEST
    }
    if INDEX in sources:
        sources[INDEX] = with_includes(sources[INDEX], sources)
    return with_bundles(sources)


def differences(
    expected: Iterable[PageFile], actual: Iterable[PageFile]
) -> Iterator[tuple[str, str]]:
    """Yield the name of each file that differs, and how."""
    expected_files = {file.name: file for file in expected}
    actual_files = {file.name: file for file in actual}
    for name in sorted(expected_files | actual_files):
        if name not in actual_files:
            yield name, "is missing"
        elif name not in expected_files:
            yield name, "is not a part of the page"
        elif expected_files[name] != actual_files[name]:
            yield name, "has other bytes"


def _read_files(fields: FieldReader) -> tuple[PageFile, ...]:
    fields.integer("version", 1, 1)
    files = fields.each("files", _read_file, 1, MAX_FILES)
    names = [file.name for file in files]
    if names != sorted(set(names)):
        raise fields.error("files", "must ascend by name, none of them twice")
    if INDEX not in names:
        raise fields.error("files", f"have no {INDEX}")
    if sum(file.size for file in files) > MAX_BYTES:
        raise fields.error("files", f"have more than {MAX_BYTES >> 20} MiB")
    return files


def _read_file(fields: FieldReader) -> PageFile:
    name = fields.text("name", _MAX_NAME_BYTES)
    if not _NAME.fullmatch(name) or name == MANIFEST:
        raise fields.error("name", f"can't be that of a file of the page: {name!a}")
    return PageFile(name, fields.data("sha256", _HASH_BYTES), fields.integer("size"))

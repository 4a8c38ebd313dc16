"""The files that commands write for their users: exports, copies and downloads.

Rule 1: such a file replaces only an empty file, or one of the same kind, as an export replaces an
        earlier export. The kind is recognised by the content. So a mistyped name cannot overwrite
        the codes, a key or the member list.
Rule 2: a file that holds a secret, or that the user will edit, is given no kind. It therefore
        replaces only an empty file.
Rule 3: only its owner can read the file, since nearly all name members, or say how a vote went.

Any of them may be written to a pipe or a device.
"""

import errno
import os
import re
from dataclasses import dataclass
from pathlib import Path

from quorate_client.errors import local_error
from quorate_client.files.io import write_file, writing
from quorate_common.files.reading import MIB
from quorate_common.files.writing import is_stream

HEAD_BYTES = 4 * MIB
"""How much of a file is searched. A result's table has its mark at the end."""


@dataclass(frozen=True, slots=True)
class FileKind:
    """A kind of file. `name` completes "it is not ...", and `patterns` match its beginning."""

    name: str
    patterns: tuple[bytes, ...]

    def matches(self, head: bytes) -> bool:
        """Return whether a file that begins with `head` is of this kind."""
        return any(re.match(pattern, head, re.DOTALL) for pattern in self.patterns)


# Results, certificates and minutes share a template. They differ in how their bodies begin.
_PAGE = rb"\s*<!doctype html>\n<html lang=(?>.*?</style>\n</head>\n<body>)\s*+"
# The first entry of a tar file begins with its name, which zeros pad.
_ARCHIVE = rb"record\.json\0.{501}"

RESULT = FileKind(
    "a result",
    (
        rb'\{\n  "election": [^\n]*\n  "outcome": "AVAILABLE",',
        rb"\xef\xbb\xbfquestion,text,round,what,",
        _PAGE + rb"<main>\n<h1><bdi ",
        rb"[^<{].*?\n(SHA-256 [0-9a-f]{64}|[0-9]+ ballots?)\n",
    ),
)
BALLOTS = FileKind("a BLT or ABIF file", (rb"[0-9]+ [0-9]+\n", rb'\{"title": [^\n]*\}\n'))
CERTIFICATE = FileKind(
    "a certificate",
    # A key's sheet has a certificate's layout, and must be told from one.
    (rb'(?!.*<div class="backup">)' + _PAGE + rb'<main>\s*<article class="certificate">',),
)
MINUTES = FileKind(
    "a meeting's minutes",
    (_PAGE + rb'.*?<article class="certificate minutes">', rb'\{\n  "meeting": .*\n  "officers": '),
)
AUDITORS_SHEET = FileKind(
    "a meeting's sheet for auditors", (_PAGE + rb'.*?<article class="certificate minutes sheet">',)
)
BACKUP = FileKind("a backup", (rb"age-encryption\.org/v1\n", rb"QUORBACK"))
RECORD = FileKind("an election's record", (_ARCHIVE + rb'[^\0]*"name":"definition\.json"',))
PART_LIST = FileKind("a list of fingerprints", (rb"([\w-]{43}\n){2,}\Z",))
OPENING = FileKind("a trustee's opened ballots", (_ARCHIVE + rb'[^\0]*"files":\[\{"name":"layer-',))
EXCHANGED = FileKind(
    "a file that officers and trustees exchange", (rb'\{"(?![^\n]*"kind":"trustee-secret")',)
)
TRUSTEE_LINK = FileKind("a trustee's link", (rb"https?://\S+\s*\Z",))
TRUSTEE_PAGE = FileKind("the trustee's page", (rb"<!doctype html>.*?<title>Trustee's page<",))
SERVER_BUNDLE = FileKind("a machine's bundle", (rb"quorate-web/ca\.pem\0",))


def read_head(path: Path) -> bytes:
    """Return the beginning of the file that writing to `path` would replace. Raises LocalError."""
    with writing(path):
        if is_stream(path) or not path.exists():
            return b""
        with path.open("rb") as file:
            return file.read(HEAD_BYTES)


def check_output(path: Path, kind: FileKind | None = None) -> None:
    """Raise LocalError unless a file of this kind may be written to `path` (rules 1 and 2)."""
    with writing(path):
        if is_stream(path) or not path.exists():
            return
        head = read_head(path)
        if not head or (kind is not None and kind.matches(head)):
            if not os.access(path, os.W_OK):  # a rename would replace it all the same
                raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))
            return
    if kind is None:
        problem = f"{path}: already exists; choose another name"
    else:
        problem = (
            f"{path}: already exists, and is not {kind.name}; choose another name, or remove it"
        )
    raise local_error(problem, code="file-exists", file=path)


def write_output(path: Path, content: bytes, kind: FileKind | None = None) -> None:
    """Write a file atomically, by the rules above. Raises LocalError."""
    # Asked before the check, so that a file which appears meanwhile is never replaced unseen.
    is_there = os.path.lexists(path)
    check_output(path, kind)
    write_file(path, content, replace=is_there)

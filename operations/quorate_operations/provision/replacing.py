"""Replacing files: each at once, and none before all of them are written beside their places.

So a full disk or a wrong right changes nothing. Only what cuts the renames themselves short leaves
some old files beside new ones; to do it again mends that.
"""

import os
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from quorate_client.errors import LocalError
from quorate_operations.provision.folder import sync_folder
from quorate_operations.provision.scratch import scratch

_PRIVATE, _PUBLIC = 0o600, 0o644


@dataclass(frozen=True, slots=True)
class NewContent:
    """What a file will hold; a `secret` one is its owner's only."""

    path: Path
    content: bytes
    secret: bool = False

    def __repr__(self) -> str:
        return f"NewContent({str(self.path)!r})"


def replace_files(files: Sequence[NewContent]) -> None:
    """Replace or make files, in this order. Their owner stays, or is that of their folder.

    Raises LocalError.
    """
    staged: list[tuple[Path, Path]] = []
    beside: dict[Path, Path] = {}
    path = Path()
    try:
        with ExitStack() as stack:
            for number, file in enumerate(files):
                path = file.path
                if path.parent not in beside:
                    beside[path.parent] = stack.enter_context(scratch(path.parent))
                new = beside[path.parent] / str(number)
                _stage(file, new)
                staged.append((new, path))
            for new, path in staged:
                new.replace(path)
        for folder in beside:
            sync_folder(folder)
    except OSError as error:
        raise LocalError(f"{path}: cannot be written: {error.strerror}; do it again") from error


def _stage(file: NewContent, new: Path) -> None:
    """Write a file where it waits for its place."""
    path = file.path
    descriptor = os.open(new, os.O_WRONLY | os.O_CREAT | os.O_EXCL, _PRIVATE)
    with open(descriptor, "wb") as stream:  # noqa: PTH123  a descriptor, not a path
        owner = (path if path.exists() else path.parent).stat()
        if os.geteuid() == 0:
            os.fchown(descriptor, owner.st_uid, owner.st_gid)
        if not file.secret:
            os.fchmod(descriptor, _PUBLIC)
        stream.write(file.content)
        stream.flush()
        os.fsync(descriptor)

"""Hidden folders in which files are written before they are put in place. They hold keys.

Rule 1: whoever uses one has a lock on it, which ends with its process, however that ends.
Rule 2: one that nobody has a lock on was left by a command that was killed: whoever makes the next
one beside it removes it.
"""

import fcntl
import os
import shutil
import tempfile
from collections.abc import Generator
from contextlib import contextmanager, suppress
from pathlib import Path

SUFFIX = ".quorate-scratch"
_FOLDER = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC


@contextmanager
def scratch(parent: Path, name: str = "new") -> Generator[Path]:
    """Yield a new folder of its owner's only, which may be renamed; else it goes at the end.

    Raises OSError.
    """
    remove_abandoned(parent)
    while True:
        folder = Path(tempfile.mkdtemp(SUFFIX, f".{name}.", parent))
        try:
            with _locked(folder, fcntl.LOCK_EX) as ours:
                if ours:  # else another command took it for abandoned before we had the lock
                    yield folder
                    return
        finally:
            shutil.rmtree(folder, ignore_errors=True)


def remove_abandoned(parent: Path) -> None:
    """Remove those in `parent` that no command uses, as far as we may."""
    for folder in list(parent.glob(f".*{SUFFIX}")):
        with suppress(OSError), _locked(folder, fcntl.LOCK_EX | fcntl.LOCK_NB) as ours:
            if ours:
                shutil.rmtree(folder)


@contextmanager
def _locked(folder: Path, how: int) -> Generator[bool]:
    """Hold the lock on a folder; yield whether that is still there."""
    try:
        descriptor = os.open(folder, _FOLDER)
    except FileNotFoundError:
        descriptor = None
    if descriptor is None:
        yield False
        return
    try:
        fcntl.flock(descriptor, how)
        yield folder.exists()
    finally:
        os.close(descriptor)

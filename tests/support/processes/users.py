"""Being another user for a moment, where root runs the tests."""

import os
import shutil
import tempfile
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

import pytest

NOBODY = 65534
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


@contextmanager
def folder_for(uid: int) -> Generator[Path]:
    """Yield a new folder that is a user's, where she can get at it (not so `tmp_path`)."""
    folder = Path(tempfile.mkdtemp(prefix="quorate-"))
    os.chown(folder, uid, uid)
    try:
        yield folder
    finally:
        shutil.rmtree(folder)


def give(folder: Path, uid: int) -> None:
    """Make a folder and all that is in it a user's."""
    for path in (folder, *folder.rglob("*")):
        os.chown(path, uid, uid, follow_symlinks=False)


@contextmanager
def rights_of(uid: int) -> Generator[None]:
    """Have another user's rights in this process."""
    os.setegid(uid)
    os.seteuid(uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(0)

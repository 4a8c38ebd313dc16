"""Lets a test act as another Unix user. It works only when root runs the tests."""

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
    """Yield a new folder owned by a user. Other users cannot reach pytest's `tmp_path`."""
    folder = Path(tempfile.mkdtemp(prefix="quorate-"))
    os.chown(folder, uid, uid)
    try:
        yield folder
    finally:
        shutil.rmtree(folder)


def give(folder: Path, uid: int) -> None:
    """Make a user the owner of a folder and everything in it."""
    for path in (folder, *folder.rglob("*")):
        os.chown(path, uid, uid, follow_symlinks=False)


@contextmanager
def rights_of(uid: int) -> Generator[None]:
    """Switch this process's effective user and group to `uid`, and back to root on exit."""
    os.setegid(uid)
    os.seteuid(uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(0)

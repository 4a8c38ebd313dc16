"""A folder put in place by one rename, complete and on the disk, or not at all."""

import os
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

from quorate_operations.provision.folder import sync_folder
from quorate_operations.provision.scratch import scratch


@contextmanager
def put(target: Path) -> Generator[Path]:
    """Yield a new folder of its owner's only, which becomes `target` at the end. Raises OSError."""
    with scratch(target.parent) as staging:
        yield staging
        for path in staging.rglob("*"):
            _sync(path)
        sync_folder(staging)
        staging.rename(target)
    sync_folder(target.parent)


def _sync(path: Path) -> None:
    if path.is_dir():
        sync_folder(path)
        return
    descriptor = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)

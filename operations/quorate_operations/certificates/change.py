"""What a change of certificates leaves to do, and that there is one at a time."""

import fcntl
import os
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from quorate_client.errors import LocalError
from quorate_client.fields.endpoints import host_and_port
from quorate_operations.certificates.places import Places
from quorate_operations.provision.replacing import NewContent
from quorate_operations.provision.spellings import is_loopback


@dataclass(frozen=True, slots=True)
class Change:
    """Files that were written, and which of them must be copied where."""

    files: tuple[Path, ...]
    to_copy: dict[str, tuple[Path, ...]]
    """For each node that does not run on this machine: its files."""
    elsewhere: tuple[str, ...]
    """Nodes whose folders are not here: nothing of theirs was changed."""

    @classmethod
    def of(cls, places: Places, written: Sequence[NewContent]) -> Self:
        """Tell what writing these files leaves to do."""
        files = tuple(file.path for file in written)
        below = {
            node.name: places.directory / "nodes" / node.name
            for node in places.profile.nodes
            if not is_loopback(host_and_port(node.client)[0])
        }
        for holding in places.holdings:  # what is mounted elsewhere is where the node runs
            if any(file.parent != below.get(holding.name) for file in holding.files):
                below.pop(holding.name, None)
        copied = {
            name: tuple(file for file in files if file.parent == folder)
            for name, folder in below.items()
        }
        to_copy = {name: theirs for name, theirs in copied.items() if theirs}
        return cls(files, to_copy, places.elsewhere)


@contextmanager
def changing(directory: Path) -> Generator[None]:
    """Keep others from changing the folder's certificates meanwhile: a lock that ends with us."""
    try:
        descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    except OSError as error:
        raise LocalError(f"{directory}: {error.strerror}") from error
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)

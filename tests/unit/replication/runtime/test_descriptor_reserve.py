"""The reserve of descriptors: the disk gets one when nobody else does."""

import errno
import os
import resource
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path

import pytest

from quorate_replication.errors import DiskFailure, FailStop, ResourceExhausted, as_fail_stop
from quorate_replication.runtime import DescriptorReserve
from quorate_replication.storage.disk import OsDisk


@pytest.fixture
def few() -> Generator[None]:
    """Lower the limit, and use up what is left when the test asks for it."""
    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    taken = max(int(each.name) for each in Path("/proc/self/fd").iterdir())
    resource.setrlimit(resource.RLIMIT_NOFILE, (taken + 50, before[1]))
    yield
    resource.setrlimit(resource.RLIMIT_NOFILE, before)


def use_up() -> list[int]:
    """Take all that are left, as idle connections do."""
    taken: list[int] = []
    with suppress(OSError):
        while True:
            taken.append(os.open(os.devnull, os.O_RDONLY))
    return taken


@pytest.mark.usefixtures("few")
def test_the_disk_works_when_unknown_clients_have_all_descriptors(tmp_path: Path) -> None:
    descriptors = DescriptorReserve(reserve=3)
    disk, plain = OsDisk(tmp_path, descriptors), OsDisk(tmp_path)
    outsiders = use_up()
    try:
        with pytest.raises(OSError, match="Too many open files"):
            plain.create("a")
        for _ in range(10):  # each goes back to the reserve, though the strangers wait for it
            file = disk.create("a")
            file.append(b"x")
            file.sync()
            disk.sync_folder()
            file.close()
            outsiders += use_up()
        files = [disk.open("a") for _ in range(3)]
        with pytest.raises(OSError, match="Too many open files"):
            disk.open("a")
        for held in files:
            held.close()
    finally:
        for each in outsiders:
            os.close(each)
        descriptors.release()


@pytest.mark.parametrize(
    ("error", "kind"),
    [
        (OSError(errno.EMFILE, "Too many open files"), ResourceExhausted),
        (OSError(errno.ENFILE, "Too many open files in system"), ResourceExhausted),
        (OSError(errno.ENOMEM, "Cannot allocate memory"), ResourceExhausted),
        (MemoryError(), ResourceExhausted),
        (OSError(errno.ENOSPC, "No space left on device"), DiskFailure),
        (OSError(errno.EIO, "Input/output error"), DiskFailure),
    ],
)
def test_a_lack_of_descriptors_or_memory_is_not_blamed_on_the_disk(
    error: Exception, kind: type[FailStop]
) -> None:
    found = as_fail_stop(error, "/data")
    assert type(found) is kind
    assert ("replace the disk" in str(found)) == (kind is DiskFailure)

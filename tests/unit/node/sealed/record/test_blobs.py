"""The blob store: atomic writes, verified reads and garbage collection."""

from concurrent.futures import ThreadPoolExecutor
from hashlib import sha256
from pathlib import Path
from random import Random

import pytest

from quorate_node.sealed.record.blobs import GC_GRACE_S, BlobStore, StoreError
from quorate_replication.storage.disk import OsDisk
from support.disks.crashing_disk import Crash, CrashingDisk

CONTENT = bytes(range(256)) * 3
NAMED = sha256(CONTENT).digest()


def pieces() -> list[bytes]:
    return [CONTENT[at : at + 100] for at in range(0, len(CONTENT), 100)]


def test_a_write_is_atomic_across_a_crash_at_any_step() -> None:
    at, finished = 0, False
    while not finished:
        disk = CrashingDisk()
        disk.crash_at = at
        try:
            BlobStore(disk).put(pieces())
            finished = True
        except Crash:
            pass
        lives = [disk.after_power_cut(Random(seed)) for seed in range(8)]  # noqa: S311
        for after in (disk.after_kill(), *lives):
            store = BlobStore(after)
            store.remove_temporary()
            found = store.find(NAMED)
            assert found is None or store.read(NAMED) == CONTENT, f"after {at} operations"
            assert found is not None or not finished
            assert after.names() == ([] if found is None else [NAMED.hex()])
        at += 1
    assert at > 5


def test_data_with_the_wrong_hash_is_not_stored(tmp_path: Path) -> None:
    store = BlobStore(OsDisk(tmp_path))
    with store.begin() as incoming:
        incoming.add(CONTENT[1:])
        with pytest.raises(StoreError):
            incoming.finish(NAMED)
    assert list(tmp_path.iterdir()) == []


def test_a_corrupt_blob_is_reported_and_removed(tmp_path: Path) -> None:
    store = BlobStore(OsDisk(tmp_path))
    store.put(pieces())
    (tmp_path / NAMED.hex()).write_bytes(CONTENT[:-1] + b"!")
    with pytest.raises(StoreError, match="was corrupt"):
        store.read(NAMED)
    assert store.find(NAMED) is None


def test_an_unreferenced_blob_is_removed_after_the_grace_period(tmp_path: Path) -> None:
    store = BlobStore(OsDisk(tmp_path))
    kept, loose = store.put([b"kept"]).sha256, store.put([b"loose"]).sha256
    store.write_note("board-00", kept)
    store.collect_garbage({kept}, 0.0)
    assert store.find(loose) is not None
    store.collect_garbage({kept, loose}, GC_GRACE_S)  # it is referred to after all
    store.collect_garbage({kept}, GC_GRACE_S + 1)
    assert store.find(loose) is not None
    store.collect_garbage({kept}, 2 * GC_GRACE_S + 1)
    assert store.find(loose) is None
    assert store.read(kept) == b"kept"
    assert store.read_note("board-00") == kept


def test_concurrent_writes_of_a_note_are_atomic(tmp_path: Path) -> None:
    store, name = BlobStore(OsDisk(tmp_path)), "authority-00"
    store.write_note(name, CONTENT)

    def write_and_read(_: int) -> bytes:
        store.write_note(name, CONTENT)
        return store.read_note(name)

    with ThreadPoolExecutor(8) as threads:
        assert set(threads.map(write_and_read, range(100))) == {CONTENT}

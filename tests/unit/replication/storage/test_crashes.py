"""A crash at every single operation of the disk: what was acknowledged is there afterwards."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from random import Random

import pytest

from quorate_replication.errors import DiskFailure
from quorate_replication.runtime import run_job
from quorate_replication.storage.data_dir import BOOTSTRAP_MARKER
from quorate_replication.storage.disk import SNAPSHOT
from quorate_replication.storage.identity import NodeIdentity
from quorate_replication.storage.snapshots import SnapshotStore, reconcile
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.transport.messages import Entry, Hello, Standing, Welcome
from support.disks.crashing_disk import Crash, CrashingDisk
from support.raft.peers import catch_up, greet, roster_of, welcomed

pytestmark = pytest.mark.long

SEEDS = range(6)
OWN, OTHER, THIRD = b"o" * 16, b"p" * 16, b"t" * 16

State = tuple[tuple[Entry, ...], int, str | None]


def rng(seed: int) -> Random:
    return Random(seed)  # noqa: S311 - to be repeated


def crashes(run: Callable[[CrashingDisk], None]) -> Iterator[tuple[str, CrashingDisk]]:
    """Run up to each operation; yield what the next process finds, after a kill and power cuts.

    Whatever `run` has noted before the crash is the caller's to compare.
    """
    at = 0
    while True:
        disk = CrashingDisk()
        disk.crash_at = at
        try:
            run(disk)
        except Crash:
            yield f"kill at {at}", disk.after_kill()
            for seed in SEEDS:
                yield f"power cut at {at}, seed {seed}", disk.after_power_cut(rng(seed))
        else:
            assert at > 10, "it crashed nowhere"
            return
        at += 1


class Watched:
    """A journal, and the states that a crash may leave: from the last acknowledged one on."""

    def __init__(self) -> None:
        self.possible: list[State] = [((), 0, None)]

    def note(self, wal: WriteAheadLog) -> None:
        self.possible.append((tuple(wal.log), wal.term, wal.voted_for))

    def expect(self, wal: WriteAheadLog, log: list[Entry]) -> None:
        """Note a log before the journal is told to have it: it does more than to write then."""
        self.possible.append((tuple(log), wal.term, wal.voted_for))

    def sync(self, wal: WriteAheadLog) -> None:
        wal.sync()
        self.note(wal)
        del self.possible[:-1]

    def allows(self, wal: WriteAheadLog) -> bool:
        return any(self._is(state, wal) for state in self.possible)

    def _is(self, state: State, wal: WriteAheadLog) -> bool:
        """Tell whether it is this state; segments that remain may hold older entries, too."""
        log, term, voted_for = state
        if (term, voted_for) != (wal.term, wal.voted_for):
            return False
        held = [e for e in wal.log if not log or e.index >= log[0].index]
        starts = [[entry[1:] for entry in each[:1]] for each in (held, log)]  # may be a sentinel
        return starts[0] == starts[1] and held[1:] == list(log[1:])


def live(disk: CrashingDisk, watched: Watched) -> None:
    """Roll, truncate, vote, cut and reset, in small segments."""
    wal = WriteAheadLog.open(disk, segment_bytes=300)
    watched.sync(wal)
    for step in range(1, 31):
        if step % 7 == 0:
            wal.truncate_from(max(wal.last_index - 2, wal.commit_index + 1))
            watched.note(wal)
        if step % 5 == 0:
            wal.save_vote(step, f"n{step}")
            watched.note(wal)
        for _ in range(step % 3 + 1):
            wal.append(Entry(b"at step %d" % step, wal.last_index + 1, step))
            watched.note(wal)
        watched.sync(wal)
        if step % 4 == 0:
            wal.note_commit(wal.last_index - 3)
            watched.expect(wal, [e for e in wal.log if e.index >= wal.commit_index])
            wal.compact(wal.commit_index)
        if step == 17:
            watched.expect(wal, [Entry(b"\x01", 1000, 17)])
            wal.reset(1000, 17)
    wal.mark()
    wal.close()


def test_a_crash_anywhere_keeps_synced_entries_and_invents_none() -> None:
    watched = Watched()

    def run(disk: CrashingDisk) -> None:
        watched.possible[:] = Watched().possible
        live(disk, watched)

    for where, found in crashes(run):
        wal = WriteAheadLog.open(found, segment_bytes=300)
        assert watched.allows(wal), where
        wal.append(Entry(b"after", wal.last_index + 1, 99))
        wal.close()
        again = WriteAheadLog.open(found.after_power_cut(rng(1)), segment_bytes=300)
        assert again.log == wal.log, where


def test_a_second_crash_while_recovering_changes_nothing() -> None:
    watched = Watched()

    def run(disk: CrashingDisk) -> None:
        watched.possible[:] = Watched().possible
        live(disk, watched)

    for where, found in crashes(run):
        for at in range(5):
            disk = found.after_kill()
            disk.crash_at = at
            with suppress(Crash):
                WriteAheadLog.open(disk, segment_bytes=300)
            for left in (disk.after_kill(), disk.after_power_cut(rng(at))):
                assert watched.allows(WriteAheadLog.open(left, segment_bytes=300)), (
                    f"{where}, then {at}"
                )


def test_a_crash_during_a_snapshot_and_compaction_loses_nothing() -> None:
    acknowledged = 0

    def run(disk: CrashingDisk) -> None:
        nonlocal acknowledged
        acknowledged = 0
        wal, store = WriteAheadLog.open(disk, segment_bytes=300), SnapshotStore(disk)
        for index in range(1, 25):
            wal.append(Entry(b"%d" % index, index, 1))
            wal.sync()
            acknowledged = index
            if index % 8 == 0:
                for _ in store.write(index, 1, [b"%d" % i for i in range(index)]):
                    pass
                wal.compact(index)
        wal.close()

    for where, found in crashes(run):
        store = SnapshotStore(found)
        store.clean()
        header = store.header()
        wal = WriteAheadLog.open(found, segment_bytes=300)
        reconcile(wal, header, found.path)
        assert wal.last_index >= acknowledged, where
        covered = header.index if header else 0
        assert wal.first_index == max(covered, 1), where
        assert [e.command for e in wal.log if e.index > covered] == [
            b"%d" % i for i in range(covered + 1, wal.last_index + 1)
        ], where
        if header:
            assert b"".join(store.stream()) == b"".join(b"%d" % i for i in range(covered)), where


@pytest.mark.parametrize("replaced", [False, True])
def test_a_crash_while_the_log_is_purged_after_a_truncation_loses_nothing(replaced: bool) -> None:
    """The segment of a first attempt begins after entries that are then truncated."""
    kept = [Entry(b"secret", index, 1) for index in (1, 2, 3)] + [Entry(b"new", 4, 2)] * replaced
    acknowledged = False

    def run(disk: CrashingDisk) -> None:
        nonlocal acknowledged
        acknowledged = False
        wal, store = WriteAheadLog.open(disk), SnapshotStore(disk)
        for index in range(1, 7):
            wal.append(Entry(b"secret", index, 1))
        wal.rotate()
        wal.truncate_from(4)
        wal.save_vote(2, "n2")
        if replaced:
            wal.append(kept[-1])
        wal.rotate()
        acknowledged = True
        run_job(store.write(*kept[-1][1:], [b"state"]))
        wal.remove_segments(kept[-1].index)
        assert not any(b"secret" in file.data for file in disk.files.values())

    for where, found in crashes(run):
        wal = WriteAheadLog.open(found)
        reconcile(wal, SnapshotStore(found).header(), found.path)
        if acknowledged:
            assert (wal.log[-1][1:], wal.term, wal.voted_for) == (kept[-1][1:], 2, "n2"), where


def install(disk: CrashingDisk, file: bytes) -> None:
    """Live up to entry 12, with a snapshot up to 6; then take the leader's, up to 500."""
    wal, store = WriteAheadLog.open(disk, segment_bytes=300), SnapshotStore(disk)
    wal.save_vote(9, "n1")
    for index in range(1, 13):
        wal.append(Entry(b"%d" % index, index, 1))
        wal.sync()
    for _ in store.write(6, 1, [b"old"]):
        pass
    wal.compact(6)
    receiver = store.receiver(500, 9, len(file))
    for offset in range(0, len(file), 100):
        assert receiver.add(offset, file[offset : offset + 100])
    receiver.close()
    for _ in store.verify_incoming(500, 9):
        pass
    store.install_incoming()
    wal.reset(500, 9)
    wal.close()


def test_a_crash_while_a_snapshot_is_installed_leaves_the_old_state_or_the_new_one() -> None:
    sent = CrashingDisk()
    for _ in SnapshotStore(sent).write(500, 9, [b"new" * 100]):
        pass
    file = bytes(sent.files[SNAPSHOT].data)
    seen: set[int | None] = set()
    for where, found in crashes(lambda disk: install(disk, file)):
        store = SnapshotStore(found)
        header = store.header()
        seen.add(header.index if header else None)
        wal = WriteAheadLog.open(found, segment_bytes=300)
        reconcile(wal, header, found.path)
        if header is not None:
            new = header.index == 500
            log = (500, 500) if new else (6, 12)
            assert (wal.first_index, wal.last_index) == log, where
            assert b"".join(store.stream()) == (b"new" * 100 if new else b"old"), where
        if wal.last_index > 0:
            assert (wal.term, wal.voted_for) == (9, "n1"), where
    assert seen == {None, 6, 500}


def membership(disk: CrashingDisk, *, replace: bool = False, fresh: bytes = OWN) -> NodeIdentity:
    return NodeIdentity.open(
        disk,
        cluster_id="c",
        name="n1",
        listed=roster_of(["n1", "n2", "n3"]),
        fresh_incarnation=fresh,
        replacing=replace,
    )


def test_a_crash_anywhere_keeps_what_a_member_has_announced_to_its_peers() -> None:
    reported: dict[str, object] = {}

    def run(disk: CrashingDisk) -> None:
        reported.clear()
        file = disk.create(BOOTSTRAP_MARKER)
        file.append(b'{"cluster_id": "c", "name": "n1"}')
        file.sync()
        disk.sync_folder()
        reported["laid"] = True
        member = membership(disk)
        reported["own"] = member.hello().incarnation
        WriteAheadLog.open(disk).close()
        greet(member, Hello("c", "n2", OTHER, Standing.VOTER))
        reported["n2"] = OTHER
        assert welcomed(member, "n3", Welcome(THIRD, Standing.REPLACING))
        reported["n3"] = THIRD

    for where, found in crashes(run):
        if "laid" not in reported:
            continue
        member = membership(found, fresh=b"x" * 16)
        assert member.standing is Standing.VOTER, where
        assert BOOTSTRAP_MARKER not in found.names(), where
        if "own" in reported:
            assert member.hello().incarnation == OWN, where
        for peer in {"n2", "n3"} & reported.keys():
            wrong = Hello("c", peer, b"w" * 16, Standing.VOTER)
            assert not isinstance(greet(member, wrong), Welcome), where


def test_a_crash_while_a_lost_disk_is_replaced_never_makes_it_vote_too_early() -> None:
    caught_up = False

    def run(disk: CrashingDisk) -> None:
        nonlocal caught_up
        caught_up = False
        member = membership(disk, replace=True)
        WriteAheadLog.open(disk).close()
        greet(member, Hello("c", "n2", OTHER, Standing.VOTER))
        caught_up = True
        catch_up(member)

    for where, found in crashes(run):
        standing = membership(found, replace=True).standing
        assert standing is Standing.REPLACING or caught_up, where


@pytest.mark.parametrize("operation", ["append", "sync", "rename", "sync_folder"])
def test_a_failed_write_of_the_member_file_leaves_the_standing_unchanged(operation: str) -> None:
    disk = CrashingDisk()
    member = membership(disk, replace=True)
    member.save_config(replace(member.config, number=1))
    disk.error, disk.error_in = OSError(5, "Input/output error"), operation
    with pytest.raises(DiskFailure, match=r"data/member\.json: Input/output error"):
        member.caught_up()
    assert not member.counts

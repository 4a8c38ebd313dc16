"""Guards of durability: what is promised is on disk, and what is on disk is whole."""

from collections.abc import Generator
from dataclasses import replace
from itertools import count
from typing import Any
from unittest.mock import patch

from quorate_replication.engine import PurgeMark
from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.raft import bootstrap
from quorate_replication.raft.log_replication import SyncGate
from quorate_replication.raft.node import RaftNode
from quorate_replication.raft.purge import Purger
from quorate_replication.raft.pysyncobj.subclass import JournalAdapter
from quorate_replication.storage import wal, wal_recovery
from quorate_replication.storage.disk import Disk
from quorate_replication.storage.snapshots import SnapshotHeader
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.storage.wal_format import SegmentScan, Tail, scan
from quorate_replication.transport.messages import AppendReply, Message
from simulation.disk import SimDisk
from simulation.disk_files import SimAppendFile
from simulation.mutation import always, mutation
from support.disks.crashing_disk import CrashingDisk


@mutation("an acknowledgement waits for the sync")
def ack_before_sync() -> Generator[None]:
    def send(self: Any, peer: str, reply: AppendReply) -> Any:
        return self._network.send(peer, reply)

    with patch.object(SyncGate, "_send_reply", send):
        yield


@mutation("a vote waits for the sync")
def vote_before_sync() -> Generator[None]:
    def send(self: Any, peer: str, message: Message) -> Any:
        if isinstance(message, AppendReply):
            return self._send_reply(peer, replace(message, counts=self._counts()))
        return self._network.send(peer, message)

    with patch.object(SyncGate, "send", send):
        yield


@mutation("a leader counts its own copy once it is synced")
def leader_counts_itself_before_sync() -> Generator[None]:
    step, steps = RaftNode.step, count()

    def seldom_sync(self: Any) -> bool:
        if not self.raft.is_leader or next(steps) % 8 == 0:
            return step(self)
        with patch.object(SyncGate, "sync_and_send", always(None)):
            step(self)
        return False  # else it goes on at once, and syncs

    with (
        patch.object(RaftNode, "step", seldom_sync),
        patch.object(RaftNode, "quick_step", always(value=False)),
    ):
        yield


@mutation("term and vote are in the journal")
def vote_not_persisted() -> Generator[None]:
    with patch.object(JournalAdapter, "setCurrentTerm", always(None)):
        yield


@mutation("what was read at start is synced before anything is built on it")
def no_sync_at_start() -> Generator[None]:
    with (
        patch.object(SimDisk, "rewrite", always(None)),
        patch.object(CrashingDisk, "rewrite", always(None)),  # the unit tests' disk
    ):
        yield


@mutation("a folder is synced after a name has changed")
def no_folder_sync() -> Generator[None]:
    with patch.object(SimDisk, "sync_folder", always(None)):
        yield


@mutation("a snapshot is synced before it takes its name")
def snapshot_not_synced() -> Generator[None]:
    sync = SimAppendFile.sync

    def not_snapshots(self: Any) -> None:
        names = self._disk.platter.names
        if not any(names.get(f"snapshot.{n}") is self._inode for n in ("partial", "incoming")):
            sync(self)

    with patch.object(SimAppendFile, "sync", not_snapshots):
        yield


@mutation("a torn tail is cut off")
def torn_tail_kept() -> Generator[None]:
    recover = wal_recovery.recover

    def keep(disk: Disk, seed: int, min_end: tuple[str, int] | None) -> wal_recovery.Recovered:
        found = recover(disk, seed, min_end)
        found.torn = None
        return found

    with patch.object(wal, "recover", keep):
        yield


@mutation("damage in the journal is refused")
def damage_ignored() -> Generator[None]:
    def blind(disk: Disk, name: str, first: int, seed: int) -> SegmentScan:
        found = scan(disk, name, first, seed)
        damage = found.tail is Tail.DAMAGE
        return replace(found, tail=Tail.TORN) if damage else found

    with patch.object(wal_recovery, "scan", blind):
        yield


@mutation("at start, what the journal holds behind the snapshot is kept")
def wal_reset_at_start() -> Generator[None]:
    def reconcile(journal: WriteAheadLog, header: SnapshotHeader | None, _path: str) -> None:
        if header is not None:
            journal.reset(header.index, header.term)
            journal.sync()

    with patch.object(bootstrap, "reconcile", reconcile):
        yield


@mutation("a purge also removes the segment that was being written")
def active_segment_kept() -> Generator[None]:
    begin = Purger._begin  # noqa: SLF001

    def in_place(self: Any) -> None:
        with patch.object(WriteAheadLog, "rotate", always(None)):
            begin(self)

    with patch.object(Purger, "_begin", in_place):
        yield


@mutation("a purge follows a ballot that comes after the close")
def late_ballot_kept() -> Generator[None]:
    counter_only = property(lambda self: PurgeMark(self.state.forgetting.counter))
    with patch.object(ElectionMachine, "purge_mark", counter_only):
        yield

"""What a member that is down has kept: its state, after all that is in its log.

For a cluster that has lost the majority of its disks, and begins anew with what one of them holds.

Rule 1: everything in the log counts, whether it was committed or not: nobody is left who could tell
the difference, and who was never told that it was is served well by either.
Rule 2: a damaged log counts as far as it is intact, and it is said where that ends. An older copy
of a disk is one that ends too early.
"""

from dataclasses import dataclass

from quorate_replication.errors import EngineStartError, FailStop
from quorate_replication.machine import Machine
from quorate_replication.raft.members.rosters import ROSTER
from quorate_replication.raft.skeleton.core import NO_OP, REGULAR
from quorate_replication.roster import unpack
from quorate_replication.state.elections import Elections
from quorate_replication.state.snapshot import SnapshotError, load
from quorate_replication.storage.align import missing_between
from quorate_replication.storage.disk import Disk
from quorate_replication.storage.log.records import seed_of
from quorate_replication.storage.log.salvage import salvage
from quorate_replication.storage.member import member_file
from quorate_replication.storage.member.member_file import Member, MemberFileError
from quorate_replication.storage.snapshots import SnapshotDamaged, SnapshotStore
from quorate_replication.wire.messages import Entry, Standing


@dataclass(frozen=True, slots=True)
class Remains:
    """A member's state, and how far it goes."""

    member: Member
    """Who it was, on which disk, and whom it had met."""
    counts: bool
    """Whether it took part in majorities; a disk that was catching up may lack anything."""
    index: int
    """Of the last entry, and its term: of two members, whose is higher has all that counts."""
    term: int
    state: Elections
    damage: str


def remains_of(disk: Disk) -> Remains:
    """Read a data folder that no node uses, and change nothing. Raises EngineStartError."""
    try:
        member = member_file.read(disk)
        store = SnapshotStore(disk)
        header = store.header()
        machine = Machine() if header is None else Machine(load(store.stream()))
        found = salvage(disk, seed_of(member.incarnation))
        log = found.log
        index, term = (1, 0) if header is None else (header.index, header.term)
        if header is None or log.term_at(index) == term:  # else it ends before that entry
            if flaw := missing_between(log.first_index, header, disk.path):
                raise EngineStartError(flaw)
            for entry in log.log[max(0, index + 1 - log.first_index) :]:
                _apply(machine, entry)
                index, term = entry.index, entry.term
    except FileNotFoundError as flaw:
        raise EngineStartError(f"{disk.path} holds no member's data: {flaw.filename}") from flaw
    except (MemberFileError, SnapshotDamaged, SnapshotError, FailStop) as flaw:
        raise EngineStartError(str(flaw)) from flaw
    except OSError as flaw:
        raise EngineStartError(f"cannot read {disk.path}: {flaw.strerror or flaw}") from flaw
    is_old = member.standing is Standing.OUTDATED
    counts = is_old or member.standing.counts
    damage = found.damage or (f"{disk.path} is an older copy of the disk" if is_old else "")
    return Remains(member, counts, index, term, machine.state, damage)


def _apply(machine: Machine, entry: Entry) -> None:
    """Do what `raft.applier` does with it. Raises FailStop."""
    kind, command = entry.command[:1], entry.command[1:]
    if kind == REGULAR:
        machine.apply(command)
    elif kind == ROSTER:
        machine.take_roster(unpack(command))
    elif kind != NO_OP:
        raise FailStop(f"entry {entry.index} of the log is of no kind that we know; update Quorate")

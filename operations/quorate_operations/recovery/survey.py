"""What is left of a cluster's disks, and which of them to begin anew from.

Rule 1: a majority that is there needs no recovery: its nodes go on by themselves, and lose nothing.
A node that still answers has not lost its disk, wherever it is. Who the members are, and
where, the disks say: the cluster's folder may be a copy from before they came or moved.
Rule 2: the best disk is the one that would win an election: the newest last term, then the longest
log. Of what the disks that are left have, it has all that was acknowledged.
Rule 3: what was acknowledged is on a majority of the disks. So if fewer than a majority are lost,
it is on one that is left, and nothing acknowledged is lost. The old disk of a member that was
replaced is none of these.
Rule 4: the folder may be older than the best disk, or newer. So the cluster begins anew with those
members that both name, and those whose disks are here. Whoever is in doubt may have been removed,
and would never come: a cluster that is too small works, and can grow.
"""

from collections.abc import Sequence
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from quorate_client.errors import LocalError
from quorate_client.profile import Profile
from quorate_operations.processes import quorate_command
from quorate_operations.provision.newcomers import begins_with_state
from quorate_operations.recovery.disks import (
    ASIDE,
    NO_DATA,
    NODES,
    Disk,
    cluster_of,
    look_at,
    names_in,
)
from quorate_operations.recovery.silence import Door, check_silence, doors_of
from quorate_operations.recovery.trust import check_authorities


@dataclass(frozen=True, slots=True)
class Survey:
    """The disks of a cluster, and the best."""

    cluster_id: str
    disks: tuple[Disk, ...]
    best: Disk
    members: tuple[str, ...]
    """Those who voted in the cluster, as the best disk says."""
    listed: tuple[str, ...] = ()
    """Those whom the cluster's folder names."""

    @property
    def founders(self) -> tuple[Disk, ...]:
        """The members of the cluster that begins anew (rule 4)."""
        return tuple(
            disk
            for disk in self.disks
            if disk is self.best
            or (disk.name in self.members and (disk.name in self.listed or not disk.lost))
        )

    @property
    def left_out(self) -> tuple[str, ...]:
        """Whom the folder or the best disk names, and who is no founder."""
        return tuple(sorted({*self.listed, *self.members} - {disk.name for disk in self.founders}))

    @property
    def moved(self) -> tuple[Disk, ...]:
        """Founders whom the best disk has at other addresses than their own settings do."""

        def differs(disk: Disk) -> bool:  # either may lack an address that the other has
            own = set(doors_of([disk.addresses]))
            told = {door for door in self.best.knows if door.name == disk.name}
            return not (own <= told or told <= own)

        return tuple(filter(differs, self.founders))

    @property
    def lost(self) -> tuple[str, ...]:
        """Those of whose disks nothing is left."""
        left = {disk.name for disk in self.disks if not disk.lost}
        return tuple(sorted({*self.listed, *self.members} - left))

    @property
    def may_lack(self) -> bool:
        """Whether something acknowledged may be on none of the disks that are left (rule 3)."""
        return len(self.members) - len(self.whole) >= self.majority

    @property
    def whole(self) -> tuple[str, ...]:
        """The members whose disks a node could go on with."""
        return tuple(d.name for d in self.disks if d.is_whole and d.name in self.members)

    @property
    def majority(self) -> int:
        """How many of them it takes."""
        return len(self.members) // 2 + 1


def survey(directory: Path, *, even_in_doubt: bool = False) -> Survey:
    """Look at the data of every node in a cluster's folder; nothing is changed.

    `even_in_doubt`: what is at a node's address is a stranger, unless it proves to be ours.
    Raises LocalError if a node runs, a majority is there, or nothing is.
    """
    profile = Profile.load(directory)
    listed = tuple(node.name for node in profile.nodes)
    doors = doors_of(asdict(node) for node in profile.nodes)
    check_silence(profile, doors, even_in_doubt=even_in_doubt)
    cluster_id, disks = _read(directory, listed)
    left = [disk for disk in disks if not disk.lost]
    if not left:
        raise LocalError(f"{directory}: {_nothing_left(directory, disks)}")
    best = max(left, key=lambda disk: (disk.term, disk.index))
    members = (best.contents.members if best.contents else ()) or listed
    disks = [_judged(disk, best) for disk in disks if disk.name in (best.name, *listed, *members)]
    check_silence(profile, _elsewhere(doors, disks), even_in_doubt=even_in_doubt)
    found = Survey(cluster_id, tuple(disks), best, members, listed)
    if len(found.whole) >= found.majority:
        raise LocalError(
            f"{directory}: a majority of the disks is there, so nothing is lost, and nothing to"
            f" recover: {_how_to_start(directory, found)}"
        )
    check_authorities(directory, [disk.name for disk in found.founders])
    return found


def _read(directory: Path, listed: Sequence[str]) -> tuple[str, list[Disk]]:
    """Return the cluster's id, and every disk that is here or should be."""
    if not (directory / NODES).exists() and (aside := sorted(directory.glob(f"{NODES}{ASIDE}*"))):
        raise LocalError(f"{directory}: a recovery was cut off: mv {aside[-1]} {directory / NODES}")
    ids = {name: cluster_of(directory / NODES / name) for name in (*listed, *names_in(directory))}
    ours = ids[listed[0]]
    if strange := [name for name in ids if ids[name] != ours]:
        raise LocalError(
            f"{directory / NODES}: {strange[0]} is of cluster {ids[strange[0]]}, {listed[0]} of"
            f" {ours}: bring folders of one cluster"
        )
    return ours, [look_at(directory / NODES / name, name, ours) for name in ids]


def _how_to_start(directory: Path, found: Survey) -> str:
    if not set(found.whole) <= set(found.listed):  # `up` would not know of them
        return f"start the nodes of {', '.join(found.whole)} where they ran"
    missing = [name for name in found.members if name in found.listed and name not in found.whole]
    flags = [word for name in missing[:1] for word in ("--replace", name)]
    return f"start it: {quorate_command('up', directory, *flags)}"


def _nothing_left(directory: Path, disks: Sequence[Disk]) -> str:
    if all(disk.lost == NO_DATA and begins_with_state(directory, disk.name) for disk in disks):
        return (
            "it was recovered or restored, and these folders are as that left them. If its nodes"
            " have run elsewhere since, bring their data here, or restore a backup. Only if they"
            f" never have, start it: {quorate_command('up', directory)}"
        )
    why = "; ".join(f"{disk.name}: {disk.lost}" for disk in disks)
    return f"no node's data is left ({why}); restore a backup"


def _judged(disk: Disk, best: Disk) -> Disk:
    """Return a disk as what it is, if another has taken its place: it lacks what that one had."""
    known = disk.incarnation in (None, best.met.get(disk.name, disk.incarnation))
    if disk is best or disk.lost or (known and disk.since >= best.seats.get(disk.name, 0)):
        return disk
    return replace(disk, damage="another disk has taken its place")


def _elsewhere(listed: Sequence[Door], disks: Sequence[Disk]) -> list[Door]:
    """Return where the nodes' settings and logs have members, and the profile does not."""
    known = (door for disk in disks for door in (*disk.knows, *doors_of([disk.addresses])))
    return [door for door in dict.fromkeys(known) if door not in listed]

"""What a look at all disks has found; the rules are those of `survey`."""

from dataclasses import dataclass

from quorate_operations.recovery.disks import Disk
from quorate_operations.recovery.silence import doors_of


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
        return tuple(
            sorted(
                {*self.listed, *self.members, *self.best.seats}
                - {disk.name for disk in self.founders}
            )
        )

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

"""What is left of a cluster's disks, and which of them to begin anew from.

Rule 1: a majority that is there needs no recovery: its nodes go on by themselves, and lose nothing.
A node that still answers has not lost its disk, wherever it is. Who the members are, and
where, the disks say: the cluster's folder may be a copy from before they came or moved.
Rule 2: the best disk is the one that would win an election: the newest last term, then the longest
log. Of what the disks that are left have, it has all that was acknowledged.
Rule 3: what was acknowledged is on a majority of the disks. So if fewer than a majority are lost,
it is on one that is left, and nothing acknowledged is lost. The old disk of a member that was
replaced is none of these.
"""

import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any

from quorate_client.errors import LocalError
from quorate_client.files.reading import read_file
from quorate_client.profile import Profile
from quorate_operations.processes import contents_command, quorate_command
from quorate_operations.provision.newcomers import begins_with_state
from quorate_operations.recovery.contents import Contents, contents_of, run_node_command
from quorate_operations.recovery.silence import Door, check_silence, doors_of

NODES, ASIDE = "nodes", ".before-"
"""The nodes' folders, and what their name ends with once a recovery has put them aside."""
SETTINGS = "node.toml"
DATA = "data"
NO_DATA = "no data"
MEMBER = "member.json"
"""What every data folder has that a node was ever started on."""


@dataclass(frozen=True, slots=True)
class Disk:
    """One node's data. `lost` says why it can't be used; then the rest is unknown."""

    name: str
    data: Path
    addresses: Mapping[str, str]
    """Where the node is, as its own settings have it in `[[members]]`."""
    lost: str = ""
    index: int = 0
    """Of the last entry in its log, and its term."""
    term: int = 0
    damage: str = ""
    """What keeps the rest of its log from being read."""
    contents: Contents | None = None
    knows: tuple[Door, ...] = ()
    """Where its log has the members."""
    since: int = 0
    """The number of the list of members that gave this disk its seat."""
    seats: Mapping[str, int] = field(default_factory=dict[str, int])
    """The same for every member, as its log has it."""
    incarnation: str | None = None
    """By which the others know this disk; None while it tells them that it is new."""
    met: Mapping[str, str] = field(default_factory=dict[str, str])
    """By which it knows theirs."""

    @property
    def is_whole(self) -> bool:
        """Whether a node could go on with it."""
        return not self.lost and not self.damage


@dataclass(frozen=True, slots=True)
class Survey:
    """All disks of a cluster, and the best."""

    cluster_id: str
    disks: tuple[Disk, ...]
    best: Disk
    members: tuple[str, ...]
    """Those who voted in the cluster, as the best disk says."""

    @property
    def lost(self) -> tuple[Disk, ...]:
        """Those that are no more."""
        return tuple(disk for disk in self.disks if disk.lost)

    @property
    def may_lack(self) -> bool:
        """Whether something acknowledged may be on none of the disks that are left (rule 3)."""
        return len(self.members) - self.whole >= self.majority

    @property
    def unlisted(self) -> tuple[str, ...]:
        """Members of which the cluster's folder knows nothing: they are taken for lost."""
        listed = {disk.name for disk in self.disks}
        return tuple(name for name in self.members if name not in listed)

    @property
    def whole(self) -> int:
        """How many of the members' disks a node could go on with."""
        return sum(disk.is_whole and disk.name in self.members for disk in self.disks)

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
    names = [node.name for node in profile.nodes]
    listed = doors_of(asdict(node) for node in profile.nodes)
    check_silence(profile, listed, even_in_doubt=even_in_doubt)
    if not (directory / NODES).exists() and (aside := sorted(directory.glob(f"{NODES}{ASIDE}*"))):
        raise LocalError(f"{directory}: a recovery was cut off: mv {aside[-1]} {directory / NODES}")
    ids = {name: _cluster_of(directory / NODES / name) for name in names}
    if strange := [name for name in names if ids[name] != ids[names[0]]]:
        raise LocalError(
            f"{directory / NODES}: {strange[0]} is of cluster {ids[strange[0]]}, {names[0]} of"
            f" {ids[names[0]]}: bring folders of one cluster"
        )
    disks = tuple(_look_at(directory / NODES / name, name, ids[name]) for name in names)
    left = [disk for disk in disks if not disk.lost]
    if not left:
        raise LocalError(f"{directory}: {_nothing_left(directory, disks)}")
    check_silence(profile, _elsewhere(listed, disks), even_in_doubt=even_in_doubt)
    best = max(left, key=lambda disk: (disk.term, disk.index))
    disks = tuple(_judged(disk, best) for disk in disks)
    told = () if best.contents is None else best.contents.members
    found = Survey(ids[names[0]], disks, best, told or tuple(names))
    if found.whole >= found.majority:
        missing = [disk.name for disk in disks if disk.name in found.members and not disk.is_whole]
        flags = [word for name in missing[:1] for word in ("--replace", name)]
        raise LocalError(
            f"{directory}: a majority of the disks is there, so nothing is lost, and nothing to"
            f" recover: start it: {quorate_command('up', directory, *flags)}"
        )
    return found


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


def _cluster_of(folder: Path) -> str:
    return str(_settings(folder).get("cluster_id"))


def _settings(folder: Path) -> dict[str, Any]:
    """Return a node's settings. Raises LocalError."""
    file = folder / SETTINGS
    missing = (
        "bring that node's folder here, or a copy of it from when the cluster was made: its"
        " certificate is needed, even if its data are lost"
    )
    try:
        return tomllib.loads(read_file(file, missing=missing).decode())
    except ValueError as error:
        raise LocalError(f"{file}: not a node's settings") from error


def _look_at(folder: Path, name: str, cluster_id: str) -> Disk:
    settings = _settings(folder)
    data = folder / str(settings.get("data_dir", DATA))
    if data.parent != folder:
        raise LocalError(
            f"{folder / SETTINGS} has the data in {data}: bring them to {folder / DATA}, and write"
            f' data_dir = "{DATA}" there'
        )
    addresses: dict[str, str] = next(
        (each for each in settings["members"] if each["name"] == name), {"name": name}
    )
    disk = Disk(name, data, addresses)
    if not (data / MEMBER).exists():
        return replace(disk, lost=NO_DATA)
    try:
        told = run_node_command(contents_command(data))
    except LocalError as error:
        if "is its node running" in str(error):
            raise
        return replace(disk, lost=str(error))
    if (told["cluster_id"], told["name"]) != (cluster_id, name):
        raise LocalError(
            f"{data} is {told['name']} of cluster {told['cluster_id']}, not {name} of {cluster_id}:"
            " bring the right one"
        )
    disk = replace(disk, knows=tuple(doors_of(told["seats"])))
    if not told["counts"]:
        return replace(disk, lost="it did not vote: it may lack anything")
    return replace(
        disk,
        index=told["index"],
        term=told["term"],
        damage=told["damage"],
        contents=contents_of(told),
        since=told["since"],
        incarnation=told["incarnation"],
        met=told["met"],
        seats={seat["name"]: seat["since"] for seat in told["seats"]},
    )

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

from collections.abc import Iterable, Sequence
from dataclasses import asdict, replace
from pathlib import Path

from quorate_client.errors import LocalError
from quorate_client.profile import Profile
from quorate_operations.processes import quorate_command
from quorate_operations.provision.layout import PROFILE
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
from quorate_operations.recovery.found import Survey
from quorate_operations.recovery.silence import Door, check_silence, doors_of
from quorate_operations.recovery.trust import check_authorities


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
    best = _best(disks)
    _check_others(directory, cluster_id, disks, best)
    if best is None:
        raise LocalError(f"{directory}: {_nothing_left(directory, disks)}")
    members = _members(best) or listed
    disks = [_judged(disk, best) for disk in disks if disk.name in (best.name, *listed, *members)]
    check_silence(profile, _elsewhere(doors, disks), even_in_doubt=even_in_doubt)
    found = Survey(cluster_id, tuple(disks), best, members, listed)
    if len(found.whole) >= found.majority:
        raise LocalError(
            f"{directory}: a majority of the disks is there, so nothing is lost, and nothing to"
            f" recover: {_how_to_start(directory, found)}"
        )
    _check_apart(directory, found.founders)
    check_authorities(directory, [disk.name for disk in found.founders])
    return found


def _read(directory: Path, listed: Sequence[str]) -> tuple[str, list[Disk]]:
    """Return the cluster's id, and the disks of whom the folder names, or the best of those."""
    if not (directory / NODES).exists() and (aside := sorted(directory.glob(f"{NODES}{ASIDE}*"))):
        raise LocalError(f"{directory}: a recovery was cut off: mv {aside[-1]} {directory / NODES}")
    ours, here = cluster_of(directory / NODES / listed[0]), names_in(directory)
    disks: dict[str, Disk] = {}
    names = listed
    while names:
        for name in names:
            if (its := cluster_of(directory / NODES / name)) != ours:
                raise LocalError(
                    f"{directory / NODES}: {name} is of cluster {its}, {listed[0]} of {ours}: bring"
                    " folders of one cluster"
                )
        disks |= {name: look_at(directory / NODES / name, name, ours) for name in names}
        best = _best(disks.values())
        names = [name for name in _members(best) if name in here and name not in disks]
    return ours, list(disks.values())


def _best(disks: Iterable[Disk]) -> Disk | None:
    return max((disk for disk in disks if not disk.lost), key=_age, default=None)


def _age(disk: Disk) -> tuple[int, int]:
    return disk.term, disk.index


def _members(disk: Disk | None) -> tuple[str, ...]:
    return () if disk is None or disk.contents is None else disk.contents.members


def _check_others(
    directory: Path, cluster_id: str, disks: Sequence[Disk], best: Disk | None
) -> None:
    """Raise LocalError if a disk that nobody names has more: only the operator knows its story."""
    for name in sorted(set(names_in(directory)) - {disk.name for disk in disks}):
        try:
            other = look_at(directory / NODES / name, name, cluster_id)
        except LocalError:  # a copy under another name, or what is left of a removed member
            continue
        if not other.lost and (best is None or _age(other) > _age(best)):
            entry = ", ".join(f'{key} = "{it}"' for key, it in other.for_clients.items())
            raise LocalError(
                f"{directory / NODES / name} has the newest data, but {PROFILE} does not name it."
                " If it was removed, they are from before that: move the folder away, and think of"
                f" a backup. If it came later, put this among the nodes there: {{ {entry} }}"
            )


def _check_apart(directory: Path, founders: Sequence[Disk]) -> None:
    """Raise LocalError if two have one address: settings of different ages may."""
    taken: dict[str, str] = {}
    for name, address in doors_of(disk.addresses for disk in founders):
        if (other := taken.setdefault(address, name)) != name:
            raise LocalError(
                f"{directory}: {other} and {name} would both be at {address}: take the one that"
                f" was there before out of the nodes in {PROFILE}, and add it again afterwards"
            )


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

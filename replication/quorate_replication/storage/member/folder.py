"""What a data folder says when a node starts: whose it is, and whether it can be used.

Every function raises EngineStartError with what is wrong, where, and what to do.
"""

import json
from collections.abc import Mapping
from dataclasses import replace as changed
from typing import Any, cast

from quorate_replication.errors import EngineStartError, RemovedError
from quorate_replication.roster import FORMAT, NOBODY, UNTOLD, Roster, Seat
from quorate_replication.storage.disk import Disk
from quorate_replication.storage.files import MEMBER, SNAPSHOT, WAY_OUT, read_whole
from quorate_replication.storage.log.segments import first_sequence
from quorate_replication.storage.member import member_file
from quorate_replication.storage.member.member_file import Member
from quorate_replication.wire.messages import Standing

NEWBORN = "newborn.json"
"""The marker that `quorate init` lays into a data folder: {"cluster_id", "name"}, and either
{"members", "format"}, the names of all who found the cluster, or {"joining": true}. {"begins_with"}
names a file beside it, if the cluster begins with a state (`raft.running.beginning`)."""
_FIELDS = {"cluster_id", "name", "joining", "members", "format", "begins_with"}
_OURS = {"lock", f"{MEMBER}.partial"}  # what a new folder may hold
_FORMER = {"raft.journal", "raft.snapshot"}  # Quorate 0.1 kept its log in these


def check_version(disk: Disk, names: set[str]) -> None:
    """Refuse the data of a program that kept it in another way."""
    if former := sorted(_FORMER & names):
        raise EngineStartError(
            f"{disk.path}/{former[0]} is of an older version of Quorate, which this one can't read;"
            " make a new cluster with `quorate init`"
        )


def recognise(  # noqa: PLR0913 - what `open` was given
    disk: Disk, names: set[str], *, cluster_id: str, name: str, listed: Roster, replace: bool
) -> Member:
    """Return what the member file says, if it is this member's and its log is there."""
    member = member_file.read(disk)
    if (member.cluster_id, member.name) != (cluster_id, name):
        raise EngineStartError(
            f"{disk.path} belongs to another node or cluster: it is {member.name!r} of"
            f" {member.cluster_id!r}, this is {name!r} of {cluster_id!r}"
        )
    if member.standing is Standing.REMOVED:
        raise RemovedError(
            f"{name} was removed from the cluster, or its disk replaced: its data in {disk.path}"
            f" are of no use any more. Unless `quorate member list` shows another {name}, you can"
            f" take them away and add it again: quorate member add {name}"
        )
    if member.standing is Standing.OUTDATED:
        raise EngineStartError(outdated(disk.path))
    if replace and member.standing is Standing.ASKING:
        # It was turned away, and is told now what it should have been told.
        member = member.standing_as(Standing.REPLACING)
        member_file.write(disk, member)
    if member.known and not _has_log(names):  # it was running, so it had a journal
        raise EngineStartError(f"the journal in {disk.path} is missing. {WAY_OUT}")
    noted = member.roster.names or tuple({name, *listed.names, *member.known})
    return changed(member, roster=_with_places(member.roster, noted, listed))


def first_member(  # noqa: PLR0913 - what `open` was given
    disk: Disk,
    names: set[str],
    *,
    cluster_id: str,
    name: str,
    listed: Roster,
    incarnation: bytes,
    replace: bool,
) -> Member:
    """Return what a member without a member file is."""
    if _has_log(names):
        raise EngineStartError(
            f"{disk.path} holds a log or a snapshot, but {MEMBER} is missing. {WAY_OUT}"
        )
    marker: Mapping[str, Any] = {}
    if NEWBORN in names:
        marker = _newborn(disk, cluster_id, name)
    elif strange := sorted(name for name in names - _OURS if not name.startswith(".")):
        raise EngineStartError(
            f"{disk.path} is not empty: it holds {strange[0]}. Give this node a folder of its own"
        )
    elif not replace and listed.names == (name,):
        raise EngineStartError(_unexplained(name, disk.path))
    founders = marker.get("members", listed.names)
    roster = changed(_with_places(NOBODY, founders, listed), format=marker.get("format", UNTOLD))
    standing = Standing.VOTER if marker else Standing.ASKING
    if replace or "joining" in marker:
        standing = Standing.REPLACING
    return Member(cluster_id, name, incarnation, standing, roster=roster)


def outdated(path: str) -> str:
    """Return why no node starts from a folder that the others have turned away, and the way out."""
    return (
        f"{path} is an older copy, as the other members have told it: ballots that were cast since"
        " could be lost with it. Put the newest folder back. Only if that is lost for good, move"
        " this one away, and start the node with an empty one and --replace"
    )


def _unexplained(name: str, path: str) -> str:
    return (
        f"{path} is empty, nothing says that it is new, and the settings list nobody who could be"
        f" asked. Is the disk mounted? If the data of {name} were lost, list the other members and"
        " start it with --replace: it gets everything from them before it votes"
    )


def _with_places(roster: Roster, names: tuple[str, ...] | list[str], listed: Roster) -> Roster:
    """Return a roster of these names; where its seats don't say a place, the settings do."""
    seats: list[Seat] = []
    for name in sorted(names):
        known, told = roster.get(name) or Seat(name), listed.get(name) or Seat(name)
        seats.append(
            changed(
                known,
                peer=known.peer or told.peer,
                client=known.client or told.client,
                officer=known.officer or told.officer,
            )
        )
    return changed(roster, seats=tuple(seats))


def _has_log(names: set[str]) -> bool:
    return SNAPSHOT in names or any(first_sequence(name) for name in names)


def _newborn(disk: Disk, cluster_id: str, name: str) -> Mapping[str, Any]:
    path = f"{disk.path}/{NEWBORN}"
    try:
        content: object = json.loads(read_whole(disk, NEWBORN, member_file.MAX_BYTES))
        marker = _parsed(content)
    except (ValueError, KeyError, TypeError, RecursionError):
        raise EngineStartError(f"{path} can't be read; lay it there again, or remove it") from None
    if (marker["cluster_id"], marker["name"]) != (cluster_id, name):
        raise EngineStartError(
            f"{path} belongs to another node or cluster: it is of {marker['name']!r} of"
            f" {marker['cluster_id']!r}"
        )
    if marker.get("format", UNTOLD) > FORMAT:
        raise EngineStartError(f"{path} is of a newer version of Quorate than this one; update it")
    state = marker.get("begins_with")
    if state is not None and state not in disk.names():
        raise EngineStartError(
            f"{disk.path}/{state} is missing, the state that this cluster begins with: copy this"
            " node's whole folder there once more"
        )
    return marker


def _parsed(content: object) -> Mapping[str, Any]:
    """Return a marker whose fields are what they should be. Raises ValueError and the like."""
    marker = cast(dict[str, Any], content)
    if not marker.keys() <= _FIELDS:
        raise ValueError("fields that nobody knows")
    own = marker["name"]
    if not isinstance(marker.get("members", []), list):
        raise TypeError("no list of members")
    members: list[str] = marker.get("members", [own])
    if own not in members:
        raise ValueError("founded by others")
    if Roster(tuple(map(Seat, sorted(members)))).flaw() is not None:
        raise ValueError("no list of members")
    if not isinstance(marker.get("format", UNTOLD), int) or marker.get("joining", True) is not True:
        raise TypeError("of another type")
    return marker

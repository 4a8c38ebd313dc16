"""The member file (`member.json`), and the checks of a data folder at startup.

The file records the member's identity, its starts and its known peers. It is strict JSON. Its last
field is the CRC-32C of all earlier bytes, so a flipped bit is not blamed on a peer.

Its version is the newest data format that the log may hold. A program that cannot read the log
therefore refuses the folder. Until a format is enabled, the previous version can still use it.

The startup checks raise EngineStartError with what is wrong, where, and what to do.
"""

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field, replace
from typing import Any, cast

from google_crc32c import value as crc32c

from quorate_common.data_format import LATEST_FORMAT, DataFormat
from quorate_common.files.parsing import parse_json
from quorate_replication.cluster_config import EMPTY_CONFIG, ClusterConfig, ClusterMember
from quorate_replication.errors import EngineStartError, RemovedError
from quorate_replication.storage.disk import (
    MEMBER,
    REPLACE_HINT,
    SNAPSHOT,
    Disk,
    read_whole,
    replace_file,
)
from quorate_replication.storage.wal_format import first_sequence
from quorate_replication.transport.messages import INCARNATION_BYTES, Standing

_WITHOUT_CHECKSUM = 1
"""The version without a checksum or start count. It is read, but never written. Version 2 has the
members' names, and version 3 the whole cluster configuration.
"""
MAX_BYTES = 1 << 20
_CHECKSUM = b',\n  "checksum": '


class MemberFileError(ValueError):
    """The member file is unusable."""


@dataclass(frozen=True, slots=True)
class KnownPeer:
    """A peer's disk, and the latest known start on it."""

    incarnation: bytes
    starts: int = 0
    """0 if the peer has not reported it."""
    run: bytes = bytes(INCARNATION_BYTES)
    """The random id of that start."""
    answered: bytes = b""
    """Our latest run id that the peer has accepted; empty if unknown."""


@dataclass(frozen=True, slots=True)
class MemberFile:
    """The content of `member.json`."""

    cluster_id: str
    name: str
    incarnation: bytes
    standing: Standing
    starts: int = 0
    """The number of starts on this disk."""
    runs: tuple[bytes, ...] = ()
    """The random ids of the latest starts."""
    wal_end: tuple[str, int] | None = None
    """The newest segment and its length at shutdown. None while running or after a crash."""
    known: dict[str, KnownPeer] = field(default_factory=dict[str, KnownPeer])
    """The other members that it has met."""
    config: ClusterConfig = EMPTY_CONFIG
    """The last committed or the initial configuration; empty if none was recorded."""
    log_format: int = DataFormat.V2
    """The newest data format that the log may hold, committed or not."""

    @property
    def version(self) -> int:
        """The file's format version."""
        return max(self.log_format, self.config.format)

    def with_peer(self, peer: str, known: KnownPeer) -> "MemberFile":
        """Return a copy in which the peer is known."""
        return replace(self, known={**self.known, peer: known})

    def with_standing(self, standing: Standing) -> "MemberFile":
        """Return a copy with another standing."""
        return replace(self, standing=standing)


def read(disk: Disk) -> MemberFile:
    """Read the member file. Raises MemberFileError, OSError."""
    try:
        member = _parse(read_whole(disk, MEMBER, MAX_BYTES))
    except (ValueError, KeyError, TypeError, AttributeError):
        raise MemberFileError(
            f"{disk.path}/{MEMBER} can't be read: it is damaged. {REPLACE_HINT}"
        ) from None
    if isinstance(member, int):
        raise MemberFileError(
            f"{disk.path} is in format {member}, and this program reads none after {LATEST_FORMAT}:"
            " it is too old. Install the version that the other nodes run"
        )
    return member


def _parse(data: bytes) -> MemberFile | int:
    """Parse the file, or return its format version if that is too new."""
    content = cast(dict[str, Any], parse_json(data))
    version = content["version"]
    if not isinstance(version, int):
        raise TypeError("not a version")
    if version != _WITHOUT_CHECKSUM or _CHECKSUM in data:  # a flipped bit may make it a 1
        covered = data.rpartition(_CHECKSUM)[0]
        if data != covered + _checksum_suffix(covered):
            raise ValueError("the checksum is another one")
        if version > LATEST_FORMAT:
            return version
    return MemberFile(
        cluster_id=_text(content["cluster_id"]),
        name=_text(content["name"]),
        incarnation=_incarnation(content["incarnation"]),
        standing=Standing[_text(content["standing"]).upper()],
        starts=_count(content.get("starts", 0)),
        runs=tuple(map(_incarnation, content.get("runs", ()))),
        wal_end=_wal_end(content.get("journal_end")),
        known={peer: _known(value) for peer, value in content["known"].items()},
        config=_parse_config(content["roster"]) if "roster" in content else _legacy_config(content),
        log_format=max(version, DataFormat.V2),
    )


def write(disk: Disk, member: MemberFile) -> None:
    """Replace the file; durable when this returns. Raises OSError."""
    has_config = member.version > DataFormat.V2
    content = {
        "version": member.version,
        "cluster_id": member.cluster_id,
        "name": member.name,
        "incarnation": member.incarnation.hex(),
        "standing": member.standing.name.lower(),
        "starts": member.starts,
        "runs": [run.hex() for run in member.runs],
        "journal_end": member.wal_end,
        **(
            {"roster": _config_to_json(member.config)}
            if has_config
            else {"members": member.config.names}
        ),
        "known": {
            peer: {
                "incarnation": of.incarnation.hex(),
                "starts": of.starts,
                "run": of.run.hex(),
                "answered": of.answered.hex(),
            }
            for peer, of in sorted(member.known.items())
        },
    }
    covered = json.dumps(content, indent=2).encode().removesuffix(b"\n}")
    replace_file(disk, MEMBER, covered + _checksum_suffix(covered))


def _checksum_suffix(covered: bytes) -> bytes:
    """Return what follows the bytes that the checksum covers."""
    return _CHECKSUM + f'"{crc32c(covered):08x}"\n}}\n'.encode()


def _text(value: object) -> str:
    if not isinstance(value, str):
        raise TypeError("not a text")
    return value


def _count(value: object) -> int:
    if not isinstance(value, int) or value < 0:
        raise TypeError("not a count")
    return value


def _incarnation(value: object) -> bytes:
    incarnation = bytes.fromhex(_text(value))
    if len(incarnation) != INCARNATION_BYTES:
        raise ValueError("not an incarnation")
    return incarnation


def _known(value: object) -> KnownPeer:
    if isinstance(value, str):  # the version without starts
        return KnownPeer(_incarnation(value))
    content = cast(dict[str, Any], value)
    starts = _count(content["starts"])
    run = _incarnation(content["run"])
    answered = _incarnation(content["answered"]) if content.get("answered") else b""
    return KnownPeer(_incarnation(content["incarnation"]), starts, run, answered)


def _config_to_json(config: ClusterConfig) -> dict[str, object]:
    members = [asdict(entry) for entry in config.members]
    return {"seats": members, "number": config.number, "format": config.format}


def _parse_config(value: object) -> ClusterConfig:
    content = cast(dict[str, Any], value)
    entries = [
        ClusterMember(
            **{key: _text(entry[key]) for key in ("name", "peer", "client", "officer")},
            votes=_flag(entry["votes"]),
            since=_count(entry["since"]),
        )
        for entry in content["seats"]
    ]
    config = ClusterConfig(tuple(entries), _count(content["number"]), _count(content["format"]))
    if config.find_problem() is not None:
        raise ValueError("no cluster configuration")
    return config


def _legacy_config(content: dict[str, Any]) -> ClusterConfig:
    """Derive a configuration from an older file's member names or known peers, if any."""
    names = sorted(map(_text, content.get("members", ())))
    return ClusterConfig(tuple(map(ClusterMember, names)))


def _flag(value: object) -> bool:
    if not isinstance(value, bool):
        raise TypeError("not a flag")
    return value


def _wal_end(value: object) -> tuple[str, int] | None:
    if value is None:
        return None
    name, size = cast(list[object], value)
    return _text(name), _count(size)


BOOTSTRAP_MARKER = "newborn.json"
"""The marker that `quorate init` puts into a data folder.

It has "cluster_id" and "name", and either the initial "members" and "format" or "joining": true.
"begins_with" names the initial state file, if any (`raft.bootstrap`).
"""
_MARKER_FIELDS = {"cluster_id", "name", "joining", "members", "format", "begins_with"}
_OWN_FILES = {"lock", f"{MEMBER}.partial"}  # what a new folder may hold
_LEGACY_FILES = {"raft.journal", "raft.snapshot"}  # Quorate 0.1 kept its log in these


def check_version(disk: Disk, names: set[str]) -> None:
    """Refuse a data folder in an unsupported format."""
    if legacy := sorted(_LEGACY_FILES & names):
        raise EngineStartError(
            f"{disk.path}/{legacy[0]} is of an older version of Quorate, which this one can't read;"
            " make a new cluster with `quorate init`"
        )


def load_member(  # noqa: PLR0913 - what `open` was given
    disk: Disk,
    names: set[str],
    *,
    cluster_id: str,
    name: str,
    listed: ClusterConfig,
    replacing: bool,
) -> MemberFile:
    """Return the member file, if it is this member's and its log exists."""
    member = read(disk)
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
        raise EngineStartError(outdated_message(disk.path))
    if replacing and member.standing is Standing.ASKING:
        # It was rejected as unknown, and has now been restarted with --replace.
        member = member.with_standing(Standing.REPLACING)
        write(disk, member)
    if member.known and not _has_log(names):  # it was running, so it had a log
        raise EngineStartError(f"the journal in {disk.path} is missing. {REPLACE_HINT}")
    noted = member.config.names or tuple({name, *listed.names, *member.known})
    return replace(member, config=_with_addresses(member.config, noted, listed))


def create_member(  # noqa: PLR0913 - what `open` was given
    disk: Disk,
    names: set[str],
    *,
    cluster_id: str,
    name: str,
    listed: ClusterConfig,
    incarnation: bytes,
    replacing: bool,
) -> MemberFile:
    """Return the initial member file for a folder that has none."""
    if _has_log(names):
        raise EngineStartError(
            f"{disk.path} holds a log or a snapshot, but {MEMBER} is missing. {REPLACE_HINT}"
        )
    marker: Mapping[str, Any] = {}
    if BOOTSTRAP_MARKER in names:
        marker = _read_marker(disk, cluster_id, name)
    elif unexpected := sorted(name for name in names - _OWN_FILES if not name.startswith(".")):
        raise EngineStartError(
            f"{disk.path} is not empty: it holds {unexpected[0]}. Give this node its own folder"
        )
    elif not replacing and listed.names == (name,):
        raise EngineStartError(_empty_folder_message(name, disk.path))
    initial_members = marker.get("members", listed.names)
    config = replace(
        _with_addresses(EMPTY_CONFIG, initial_members, listed),
        format=marker.get("format", DataFormat.V2),
    )
    standing = Standing.VOTER if marker else Standing.ASKING
    if replacing or "joining" in marker:
        standing = Standing.REPLACING
    return MemberFile(cluster_id, name, incarnation, standing, config=config)


def outdated_message(path: str) -> str:
    """Return the error for a folder that the peers rejected as an older copy."""
    return (
        f"{path} is an older copy, according to the other members: ballots that were cast since"
        " could be lost with it. Put the newest folder back. Only if that is lost for good, move"
        " this one away, and start the node with an empty one and --replace"
    )


def _empty_folder_message(name: str, path: str) -> str:
    return (
        f"{path} is empty, nothing says that it is new, and the settings list nobody who could be"
        f" asked. Is the disk mounted? If the data of {name} were lost, list the other members and"
        " start it with --replace: it gets everything from them before it votes"
    )


def _with_addresses(
    config: ClusterConfig, names: tuple[str, ...] | list[str], listed: ClusterConfig
) -> ClusterConfig:
    """Return a configuration of these names, with missing addresses from the settings."""
    entries = (
        (config.get(name) or ClusterMember(name)).with_defaults(
            listed.get(name) or ClusterMember(name)
        )
        for name in sorted(names)
    )
    return replace(config, members=tuple(entries))


def _has_log(names: set[str]) -> bool:
    return SNAPSHOT in names or any(first_sequence(name) for name in names)


def _read_marker(disk: Disk, cluster_id: str, name: str) -> Mapping[str, Any]:
    path = f"{disk.path}/{BOOTSTRAP_MARKER}"
    try:
        content: object = parse_json(read_whole(disk, BOOTSTRAP_MARKER, MAX_BYTES))
        marker = _validate_marker(content)
    except (ValueError, KeyError, TypeError):
        raise EngineStartError(f"{path} can't be read; copy it there again, or remove it") from None
    if (marker["cluster_id"], marker["name"]) != (cluster_id, name):
        raise EngineStartError(
            f"{path} belongs to another node or cluster: it is of {marker['name']!r} of"
            f" {marker['cluster_id']!r}"
        )
    if marker.get("format", DataFormat.V2) > LATEST_FORMAT:
        raise EngineStartError(f"{path} is of a newer version of Quorate than this one; update it")
    state = marker.get("begins_with")
    if state is not None and state not in disk.names():
        raise EngineStartError(
            f"{disk.path}/{state} is missing, the state that this cluster begins with: copy this"
            " node's whole folder there once more"
        )
    return marker


def _validate_marker(content: object) -> Mapping[str, Any]:
    """Return the marker if its fields are valid. Raises ValueError and the like."""
    marker = cast(dict[str, Any], content)
    if not marker.keys() <= _MARKER_FIELDS:
        raise ValueError("fields that nobody knows")
    own = marker["name"]
    if not isinstance(marker.get("members", []), list):
        raise TypeError("no list of members")
    members: list[str] = marker.get("members", [own])
    if own not in members:
        raise ValueError("founded by others")
    if ClusterConfig(tuple(map(ClusterMember, sorted(members)))).find_problem() is not None:
        raise ValueError("no list of members")
    if (
        not isinstance(marker.get("format", DataFormat.V2), int)
        or marker.get("joining", True) is not True
    ):
        raise TypeError("of another type")
    return marker

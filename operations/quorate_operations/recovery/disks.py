"""What is left of one node's disk, as a node would read it."""

import tomllib
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from quorate_client.errors import LocalError
from quorate_client.files.reading import read_file
from quorate_operations.processes import contents_command
from quorate_operations.recovery.contents import Contents, contents_of, run_node_command
from quorate_operations.recovery.silence import Door, doors_of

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
    looks_for: tuple[Door, ...] = ()
    """Where its settings have them."""
    since: int = 0
    """The number of the list of members that gave this disk its seat."""
    seats: Mapping[str, int] = field(default_factory=dict[str, int])
    """The same for every member, as its log has it."""
    incarnation: str | None = None
    """By which the others know this disk; None while it tells them that it is new."""
    met: Mapping[str, str] = field(default_factory=dict[str, str])
    """By which it knows theirs."""

    @property
    def for_clients(self) -> dict[str, str]:
        """Its name and addresses, as a profile has them."""
        return {door: at for door, at in self.addresses.items() if door != "peer"}

    @property
    def is_whole(self) -> bool:
        """Whether a node could go on with it."""
        return not self.lost and not self.damage


def names_in(directory: Path) -> list[str]:
    """Return the nodes of which a cluster's folder has settings or data, whatever it lists."""
    files = (
        file
        for mark in (SETTINGS, f"{DATA}/{MEMBER}")
        for file in directory.glob(f"{NODES}/*/{mark}")
    )
    return sorted({file.relative_to(directory / NODES).parts[0] for file in files})


def cluster_of(folder: Path) -> str:
    """Return the id in a node's settings. Raises LocalError."""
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


def look_at(folder: Path, name: str, cluster_id: str) -> Disk:
    """Read what is left in a node's folder. Raises LocalError if it is in use, or another's."""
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
    disk = Disk(name, data, addresses, looks_for=tuple(doors_of(settings["members"])))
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

"""The doctor's findings, the folder that it checks, and time limits for calls that may hang.

Rule 1: an unreadable file leaves its fields empty. That file's own check reports it, and all other
checks still run.
Rule 2: a node is `here` if it runs on this machine. The folders of other nodes may be here too, but
this machine's disks, ports and data say nothing about those nodes.
"""

import shlex
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import dataclass
from enum import IntEnum
from pathlib import Path
from typing import Any, TypeVar, cast

from quorate_client import LocalError, Node, Profile
from quorate_client.files.io import read_file
from quorate_client.profile import FILE_NAME
from quorate_common.address import parse_address
from quorate_operations.cluster_folder import (
    DATA,
    NODES,
    SETTINGS,
    read_node_settings,
    remote_hosts,
)
from quorate_operations.processes.process_table import pid_of

SKIPPED = "not-checked"
NOT_APPLICABLE = "not-applicable"
CALL_TIMEOUT_S = 2.5
DNS_TIMEOUT_S = 2.0


class Level(IntEnum):
    """The severity of a finding, the worst first."""

    PROBLEM = 1
    """Something does not work, or will not when a node starts next."""
    WARNING = 2
    """It works, but will fail soon or tolerates fewer failures than it should."""
    NOTE = 3
    """Information that needs no action."""
    FACT = 4
    """A normal observation, shown on request."""


@dataclass(frozen=True, slots=True)
class Finding:
    """One result of a check. The field names are part of the JSON output.

    `code` is a stable identifier for programs. `where` is a node, a file or this machine. `todo` is
    a command or a sentence.
    """

    level: Level
    code: str
    where: str
    what: str
    todo: str = ""


def problem(code: str, where: object, what: str, todo: str = "") -> Finding:
    """Return a finding that something does not work."""
    return Finding(Level.PROBLEM, code, str(where), what, todo)


def warning(code: str, where: object, what: str, todo: str = "") -> Finding:
    """Return a finding that something should be fixed soon."""
    return Finding(Level.WARNING, code, str(where), what, todo)


def note(code: str, where: object, what: str, todo: str = "") -> Finding:
    """Return a finding that needs no action."""
    return Finding(Level.NOTE, code, str(where), what, todo)


def fact(code: str, where: object, what: str) -> Finding:
    """Return a normal observation."""
    return Finding(Level.FACT, code, str(where), what)


def skipped(subject: str, reason: str) -> Finding:
    """Report that something was not checked. A check named by `subject` is then not "fine"."""
    return Finding(Level.FACT, SKIPPED, subject, reason)


def skipped_elsewhere(subject: str, nodes: Sequence[str]) -> Iterator[Finding]:
    """Report that `subject` cannot be checked from here for these nodes, if there are any."""
    if nodes:
        yield skipped(subject, f"run the doctor on the machine of {', '.join(nodes)}")


def not_applicable(subject: str, reason: str) -> Finding:
    """Report that there was nothing to check. `subject` is as for `skipped`."""
    return Finding(Level.FACT, NOT_APPLICABLE, subject, reason)


def command(*words: object) -> str:
    """Return a `quorate` command, quoted for a shell."""
    return shlex.join(["quorate", *map(str, words)])


T = TypeVar("T")


def run_in_thread(function: Callable[[], T]) -> Future[T]:
    """Run `function` in a daemon thread, which cannot keep the process from exiting."""
    future: Future[T] = Future()

    def run() -> None:
        try:
            future.set_result(function())
        except BaseException as error:  # noqa: BLE001 - passed on through the future
            future.set_exception(error)

    threading.Thread(target=run, name="doctor", daemon=True).start()
    return future


def call_with_timeout(seconds: float, function: Callable[[], T], default: T) -> T:
    """Return the result of `function`, or `default` if it takes longer than `seconds`."""
    try:
        return run_in_thread(function).result(seconds)
    except TimeoutError:
        return default


@dataclass(frozen=True, slots=True)
class NodeFolder:
    """A node's folder and its settings, which are empty if they are unreadable.

    `here` is as in rule 2. `pid` is None unless the node is running on this machine.
    """

    name: str
    path: Path
    settings: Mapping[str, Any]
    here: bool
    pid: int | None

    @property
    def config(self) -> Path:
        """The path of its `node.toml`."""
        return self.path / SETTINGS

    @property
    def data(self) -> Path:
        """Its data folder."""
        return self.path / str(self.settings.get("data_dir", DATA))

    @property
    def members(self) -> Mapping[str, Mapping[str, str]]:
        """The `[[members]]` of its settings by name. Empty if they are malformed."""
        with suppress(KeyError, TypeError):
            return {member["name"]: member for member in self.settings["members"]}
        return {}

    def section(self, name: str) -> Mapping[str, object]:
        """Return a table of its settings, or an empty one if it is missing or malformed."""
        table: object = self.settings.get(name)
        return cast("dict[str, object]", table) if isinstance(table, dict) else {}

    def tls_file(self, name: str, default: str) -> Path:
        """Return a file that the settings name in `[tls]`."""
        return self.path / str(self.section("tls").get(name, default))


@dataclass(frozen=True, slots=True)
class Target:
    """The folder to check.

    If it is one node's folder rather than the cluster's, `profile` is derived from its settings.
    `distributed` means that the nodes are on several machines.
    """

    folder: Path
    is_cluster_folder: bool
    profile: Profile
    nodes: tuple[NodeFolder, ...]
    distributed: bool

    @property
    def here(self) -> tuple[NodeFolder, ...]:
        """The nodes of this machine."""
        return tuple(node for node in self.nodes if node.here)

    @property
    def elsewhere(self) -> tuple[str, ...]:
        """The nodes that a cluster's folder lists and that are not known to run on this machine."""
        here = {node.name for node in self.here}
        listed = self.profile.nodes if self.is_cluster_folder else ()
        return tuple(node.name for node in listed if node.name not in here)


def load_target(folder: Path) -> Target:
    """Read `folder`. Raises LocalError if it is neither a cluster's nor a node's folder."""
    try:
        if not folder.is_dir():
            raise LocalError(f"{folder}: no such folder; give a cluster's or a node's folder")
        next(folder.iterdir(), None)  # fails if the folder may not be listed
    except OSError as error:
        why = f"{folder} can't be read: {error.strerror}"
        raise LocalError(f"{why}; run the doctor as its owner, or as root") from error
    if (folder / SETTINGS).exists() and not (folder / FILE_NAME).exists():
        return _load_node_folder(folder)
    profile = Profile.load(folder)
    all_nodes = {node.name: node.client for node in profile.nodes}
    # If DNS hangs, no node is taken to be on this machine.
    elsewhere = call_with_timeout(DNS_TIMEOUT_S, lambda: remote_hosts(folder, profile), all_nodes)
    nodes: list[NodeFolder] = []
    if (folder / NODES).is_dir():
        for name in all_nodes:
            home = folder / NODES / name
            is_here = name not in elsewhere
            if is_here or home.is_dir():
                nodes.append(_describe_node(home, name, _read_settings(home), here=is_here))
    return Target(
        folder=folder,
        is_cluster_folder=True,
        profile=profile,
        nodes=tuple(nodes),
        distributed=bool(elsewhere),
    )


def _load_node_folder(folder: Path) -> Target:
    settings = _read_settings(folder)
    if not settings:
        raise LocalError(f"{folder / SETTINGS}: not a node's settings in TOML, or it can't be read")
    own_name = str(settings.get("name", folder.absolute().name))
    node = _describe_node(folder, own_name, settings, here=True)
    try:
        lab = settings.get("lab") is True
        ca_file = node.tls_file("ca", "ca.pem")
        profile = Profile(
            nodes=tuple(
                Node(name, addresses["client"], addresses.get("officer"))
                for name, addresses in node.members.items()
            ),
            lab=lab,
            ca=None if lab else read_file(ca_file),
            cluster_id=str(settings["cluster_id"]),
            ca_file=None if lab else ca_file,
        )
    except (KeyError, TypeError):
        raise LocalError(f"{node.config}: cluster_id or [[members]] is missing") from None
    hosts = {parse_address(peer.client)[0] for peer in profile.nodes}
    return Target(
        folder=folder,
        is_cluster_folder=False,
        profile=profile,
        nodes=(node,),
        distributed=len(hosts) > 1,
    )


def _describe_node(home: Path, name: str, settings: Mapping[str, Any], *, here: bool) -> NodeFolder:
    pid = pid_of(home) if here else None
    return NodeFolder(name, home, settings, here, pid)


def _read_settings(home: Path) -> Mapping[str, Any]:
    with suppress(LocalError):
        return read_node_settings(home)
    return {}

"""Fault injection for a cluster under Docker Compose, through the `docker` command.

Containers and networks are found by the labels that Compose (v2 and 1.29) sets, never by name. Two
containers are partitioned by firewall rules on their bridge:

Rule 1: a rule names the two nodes and the network's bridge, which identifies the cluster.
Rule 2: a container that gets another address is no longer partitioned.
"""

import io
import os
import re
import shlex
import shutil
import subprocess
import tarfile
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import combinations
from pathlib import Path

from quorate_client import LocalError, Node, NotDone, Profile
from quorate_operations.chaos.iptables import Chain, has_iptables
from quorate_operations.chaos.model import (
    ALL_OTHERS,
    Fault,
    NodeState,
    Pair,
    Repair,
    Restart,
    State,
    partners,
)
from quorate_operations.provision.plan import CLIENT_PORT

COMPOSE_FILE = Path("docker-compose.yml")
_LABEL = "com.docker.compose."
_FOLDER_LABEL = f"{_LABEL}project.working_dir"
_NODE = re.compile(r"n[1-9]")  # as `quorate compose init` names them
_NETWORK = "cluster"  # the nodes' network in docker-compose.yml
_PUBLISHED = "{{.HostIp}}:{{.HostPort}}"
_INSPECT_FORMAT = "\t".join(
    (
        "{{.Id}}",
        f'{{{{index .Config.Labels "{_LABEL}project"}}}}',
        f'{{{{index .Config.Labels "{_LABEL}service"}}}}',
        "{{.State.Status}}",
        "{{.State.ExitCode}}",
        "{{range $name, $net := .NetworkSettings.Networks}}{{$name}}={{$net.IPAddress}} {{end}}",
        f'{{{{range index .NetworkSettings.Ports "{CLIENT_PORT}/tcp"}}}}{_PUBLISHED} {{{{end}}}}',
    )
)
"""A template for `docker inspect` that prints a `Container`'s fields on one line."""

CHAIN = "QUORATE-CHAOS-COMPOSE"
_DEVICES = Path("/sys/class/net")
_FILTERED = Path("/proc/sys/net/bridge/bridge-nf-call-iptables")
_RULE = re.compile(r"-i (?P<device>\S+) .*--comment (?P<first>\w+)-(?P<second>\w+)")
_ISOLATE_HINT = "cut one node off from all the others instead: `partition NODE`"

# These two paths are inside a node's container.
_CA = "/var/lib/quorate/node/ca.pem"
_SETTINGS = "/var/lib/quorate/node/node.toml"
_KILLED = 137  # the exit code of a container that SIGKILL ended
_STATES: dict[str, State] = {"running": "running", "paused": "paused"}
"""By Docker's status. Any other status means that the node is down."""


@dataclass(frozen=True, slots=True)
class Project:
    """A Compose project, selected by name, by file, or else by the current folder."""

    name: str | None = None
    file: Path | None = None

    @property
    def flags(self) -> list[str]:
        """The flags that select this project in `docker compose`."""
        flags = []
        if self.file:
            flags += ["--file", str(self.file)]
        if self.name:
            flags += ["--project-name", self.name]
        return flags

    @property
    def selected_name(self) -> str | None:
        """The name by which the project is found, or None if it is found by its folder."""
        if self.name or self.file:
            return self.name
        return os.environ.get("COMPOSE_PROJECT_NAME")

    @property
    def folders(self) -> tuple[str, str]:
        """The real paths of the folders in which it may have been started, the likelier first.

        They differ if the Compose file itself is a symbolic link.
        """
        first_file = os.environ.get("COMPOSE_FILE", "").split(os.pathsep)[0]
        compose_file = self.file or Path(first_file or COMPOSE_FILE)
        linked_file = Path(os.path.realpath(compose_file))
        return os.path.realpath(compose_file.parent), str(linked_file.parent)


@dataclass(frozen=True, slots=True)
class Container:
    """A node's container, as `docker inspect` reports it."""

    id: str
    project: str
    service: str
    """The node's name."""
    status: str
    """running, paused, exited, ..."""
    exit_code: int
    addresses: dict[str, str] = field(default_factory=dict[str, str])
    """The IP address in each network. It is empty while the container does not run."""
    published: str | None = None
    """The `host:port` at which the client port is published on this machine."""


@dataclass(frozen=True, slots=True)
class Network:
    """The network that the nodes share."""

    name: str
    bridge: str
    """The bridge device on the Docker host."""


def docker(*arguments: str) -> str:
    """Run `docker` and return its output as text. Raises LocalError with its error message."""
    return docker_bytes(*arguments).decode(errors="replace")


def docker_bytes(*arguments: str) -> bytes:
    """Run `docker` and return its output. Raises LocalError with its error message."""
    tool = shutil.which("docker")
    if tool is None:
        raise LocalError("--compose needs the `docker` command, which is not found")
    result = subprocess.run(  # noqa: S603  no shell
        [tool, *arguments], capture_output=True, check=False, stdin=subprocess.DEVNULL
    )
    if result.returncode != 0:
        words = " ".join(result.stderr.decode(errors="replace").split())
        raise LocalError(
            f"`docker {shlex.join(arguments[:2])}` failed: {words or result.returncode}"
        )
    return result.stdout


def find_nodes(project: Project) -> dict[str, Container]:
    """Return the nodes' containers, sorted by name. Raises LocalError if there are none."""
    container_ids = _find_containers(project)
    lines = []
    if container_ids:
        lines = docker("inspect", "--format", _INSPECT_FORMAT, *container_ids).splitlines()
    containers = [_parse_container(line) for line in lines]
    nodes = [container for container in containers if _NODE.fullmatch(container.service)]
    projects = sorted({node.project for node in nodes})
    if not nodes:
        name = project.selected_name
        where = f"project={name}" if name else f"project.working_dir={project.folders[0]}"
        raise LocalError(
            f"no nodes of a compose project here ({where}); start them with `docker compose up`, "
            "or name another with --project or --file"
        )
    if len(projects) > 1:
        raise LocalError(f"which project? name one of {', '.join(projects)} with --project")
    return {node.service: node for node in sorted(nodes, key=lambda node: node.service)}


def _find_containers(project: Project) -> list[str]:
    """Return the ids of a project's containers, without those of `docker compose run`."""
    listing = ("ps", "--all", "--no-trunc", "--filter", f"label={_LABEL}oneoff=False")
    if name := project.selected_name:
        return docker(*listing, "--quiet", "--filter", f"label={_LABEL}project={name}").split()

    # Compose records the folder as the user's shell spelled it, perhaps through symbolic links.
    columns = '{{.ID}}\t{{.Label "' + _FOLDER_LABEL + '"}}'
    ids_by_folder: dict[str, list[str]] = {}
    for line in docker(*listing, "--format", columns).splitlines():
        container_id, _, folder = line.partition("\t")
        if folder:
            ids_by_folder.setdefault(os.path.realpath(folder), []).append(container_id)
    for folder in project.folders:
        if folder in ids_by_folder:
            return ids_by_folder[folder]
    return []


def find_network(project: str) -> Network:
    """Return the nodes' network in the named project. Raises LocalError."""
    listed = docker(
        *("network", "ls", "--no-trunc", "--filter", f"label={_LABEL}project={project}"),
        *("--format", f'{{{{.ID}}}}\t{{{{.Name}}}}\t{{{{.Label "{_LABEL}network"}}}}'),
    )
    networks = [line.split("\t") for line in listed.splitlines()]
    matching = [fields for fields in networks if fields[-1] == _NETWORK]  # by Compose's label
    if not matching:  # a project with only one network may call it otherwise
        matching = networks
    if len(matching) != 1:
        raise LocalError(f"the project {project} has no network that is called {_NETWORK}")
    network_id, name, _ = matching[0]
    option = '{{index .Options "com.docker.network.bridge.name"}}'
    bridge = docker("network", "inspect", "--format", option, network_id).strip()
    return Network(name, bridge or f"br-{network_id[:12]}")  # the latter is Docker's default


def _parse_container(line: str) -> Container:
    container_id, project, service, status, exit_code, networks, published = line.split("\t")
    addresses = {}
    for attachment in networks.split():
        network, _, address = attachment.partition("=")
        addresses[network] = address
    endpoints = published.split()
    endpoint = endpoints[0] if endpoints else None
    return Container(container_id, project, service, status, int(exit_code), addresses, endpoint)


class Bridge:
    """The bridge `device` of the nodes' network. Methods raise LocalError."""

    def __init__(self, device: str) -> None:
        self._device = device
        self._chain = Chain(CHAIN, "DOCKER-USER")

    def cut(self, ends: Mapping[str, str]) -> None:
        """Drop the traffic between two nodes. `ends` maps their names to their addresses."""
        if not (_DEVICES / self._device).exists():
            raise LocalError(
                "the containers' network is not on this machine, or is not visible from here;"
                f" {_ISOLATE_HINT}"
            )
        if not (_FILTERED.exists() and _FILTERED.read_text().strip() == "1"):
            raise LocalError(
                "iptables does not see bridged traffic on this machine (enable that with"
                f" `modprobe br_netfilter`); {_ISOLATE_HINT}"
            )
        first, second = sorted(ends)
        outward = self._rule((first, second), source=ends[first], destination=ends[second])
        back = self._rule((first, second), source=ends[second], destination=ends[first])
        self._chain.add([outward, back])

    def join(self) -> None:
        """Remove the rules of this bridge and of bridges that no longer exist."""
        if not has_iptables():
            return
        rules = self._chain.rules()
        stale = [rule for rule in rules if not (_DEVICES / _device_of(rule)).exists()]
        ours = [rule for rule in rules if _device_of(rule) == self._device]
        self._chain.remove([*stale, *ours])

    def cut_pairs(self) -> list[Pair]:
        """Return which of the nodes are cut off from each other."""
        if not has_iptables():
            return []
        pairs = set[Pair]()
        for rule in self._chain.rules():
            match = _RULE.search(rule)
            if match and match["device"] == self._device:
                pairs.add((match["first"], match["second"]))
        return sorted(pairs)

    def _rule(self, nodes: Pair, source: str, destination: str) -> str:
        where = f"-i {self._device} -o {self._device}"
        comment = "-m comment --comment " + "-".join(nodes)
        return f"-s {source}/32 -d {destination}/32 {where} {comment}"


def _device_of(rule: str) -> str:
    match = _RULE.search(rule)
    return match["device"] if match else ""


class ComposeTarget:
    """A `ChaosTarget` of containers. `heal_command` is quoted in messages."""

    def __init__(self, project: Project, heal_command: str) -> None:
        self._project = project
        self._heal_command = heal_command
        self.names = list(find_nodes(project))

    def profile(self) -> Profile:
        """Return a profile that reaches the nodes from this machine. Raises LocalError."""
        nodes = self._nodes()
        published = tuple(
            Node(name, node.published) for name, node in nodes.items() if node.published
        )
        if not published:
            raise LocalError("no node's port for voters is published on this machine")
        container = next(iter(nodes.values()))
        settings = tomllib.loads(_read_file(container, _SETTINGS).decode())
        if settings.get("lab"):
            return Profile(published, lab=True)
        return Profile(published, ca=_read_file(container, _CA))

    def check_running(self) -> None:
        if all(node.status not in _STATES for node in self._nodes().values()):
            raise LocalError(f"no node runs; start them with `{self._command('up', '--detach')}`")

    def kill(self, *names: str) -> Fault:
        containers = [self._live_container(name).id for name in names]
        docker("kill", *containers)
        start = self._command("start", *names)
        follows = f"no restart policy undoes that: `{start}` does, or: {self._heal_command}"
        return Fault("kill", names, f"killed {', '.join(names)}", follows)

    def start(self, *names: str) -> Restart:
        """Start containers. One that was stopped in order is started only if it is named."""
        nodes = self._nodes()
        if names:
            down = [name for name in names if nodes[name].status not in _STATES]
        else:
            down = [name for name, node in nodes.items() if _was_killed(node)]
        for name in down:
            docker("start", nodes[name].id)
        return Restart(tuple(down))

    def pause(self, name: str) -> Fault:
        container = self._live_container(name)
        if container.status != "paused":
            docker("pause", container.id)
        follows = f"it answers nothing and keeps its connections until: {self._heal_command}"
        return Fault("pause", (name,), f"paused {name}", follows)

    def cut(self, first: str, second: str) -> Fault:
        network = self._network()
        ends = {
            name: self._live_container(name).addresses.get(network.name) or ""
            for name in (first, second)
        }
        for name, address in ends.items():
            if not address:
                raise NotDone(f"{name} is cut off from all the others already; nothing was done")
        Bridge(network.bridge).cut(ends)
        follows = f"clients reach all nodes as before; the cut stays until: {self._heal_command}"
        return Fault("partition", (first, second), f"cut {first} off from {second}", follows)

    def cut_off(self, name: str) -> Fault:
        """Disconnect a container from the nodes' network."""
        network = self._network()
        container = self._nodes()[name]
        if network.name in container.addresses:
            docker("network", "disconnect", network.name, container.id)
        follows = f"it is cut off from clients, too, until: {self._heal_command}"
        return Fault("partition", (name,), f"cut {name} off from all the others", follows)

    def heal(self) -> Repair:
        """Unpause and reconnect containers, and start killed ones, which Docker does not."""
        network = self._network()
        nodes = self._nodes()
        paused = [name for name, node in nodes.items() if node.status == "paused"]
        for name in paused:
            docker("unpause", nodes[name].id)
        isolated = [name for name, node in nodes.items() if network.name not in node.addresses]
        for name in isolated:
            docker("network", "connect", "--alias", name, network.name, nodes[name].id)
        started = self.start().started
        bridge = Bridge(network.bridge)
        unknown = None
        joined = [(name, ALL_OTHERS) for name in isolated]
        try:
            joined += bridge.cut_pairs()
            bridge.join()
        except LocalError as error:
            unknown = f"partitions between two nodes were not checked: {error}"
        return Repair(tuple(paused), started, tuple(joined), unknown)

    def states(self) -> Sequence[NodeState]:
        network = self._network()
        nodes = self._nodes()
        isolated = {name for name, node in nodes.items() if network.name not in node.addresses}
        cut = [pair for pair in combinations(self.names, 2) if not isolated.isdisjoint(pair)]
        are_rules_known = True
        try:
            cut += Bridge(network.bridge).cut_pairs()
        except LocalError:  # reading the firewall needs root
            are_rules_known = False
        states = []
        for name, node in nodes.items():
            is_known = are_rules_known or name in isolated
            cut_off_from = partners(name, cut) if is_known else None
            states.append(NodeState(name, _STATES.get(node.status, "down"), cut_off_from))
        return states

    def _nodes(self) -> dict[str, Container]:
        return find_nodes(self._project)

    def _network(self) -> Network:
        return find_network(next(iter(self._nodes().values())).project)

    def _live_container(self, name: str) -> Container:
        container = self._nodes()[name]
        if container.status not in _STATES:
            raise NotDone(f"{name} is down already ({container.status}); nothing was done")
        return container

    def _command(self, *words: str) -> str:
        return shlex.join(["docker", "compose", *self._project.flags, *words])


def _read_file(container: Container, path: str) -> bytes:
    """Return a file of a container, which need not run. Raises LocalError."""
    packed = docker_bytes("cp", f"{container.id}:{path}", "-")
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        file = archive.extractfile(archive.next() or "")
        return b"" if file is None else file.read()


def _was_killed(node: Container) -> bool:
    return node.status == "exited" and node.exit_code == _KILLED

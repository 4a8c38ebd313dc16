"""Clusters under Docker Compose: filling the volumes, and override files for more nodes.

Rule 1: the vault holds what `quorate init` creates, complete or not at all. Only the init service
mounts it, and the CA's key is nowhere else.
Rule 2: a node's volume holds that node's folder. The officers' volume holds the profile, the CA's
certificate and the officers' keys. The web volume holds no secret. Each appears by one rename.
Rule 3: filling is idempotent and overwrites nothing, except that the web servers' copies of the
profile and the CA's certificate follow the vault.
Rule 4: a node is new only once. Its bootstrap marker leaves the vault before it enters the node's
volume. A lost volume is refilled without the marker, so its node votes only after all others have
agreed, or after it was marked as a replacement.

An override file extends the three nodes of docker-compose.yml:

Rule 5: the same arguments give the same text, so the file can be committed.
Rule 6: `NODE_TEMPLATE` and `node_service` repeat docker-compose.yml word for word.
"""

import shutil
import subprocess
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate_client import LocalError, Profile
from quorate_common.files.reading import read_bytes
from quorate_common.files.staging import NewContent, atomic_folder, remove_abandoned
from quorate_common.files.writing import folder_entries, sync_folder
from quorate_operations.cluster_folder import (
    BOOTSTRAP_MARKER,
    SETTINGS,
    WEB_SETTINGS,
    invalid_settings,
    lock_folder,
    read_node_settings,
    replace_files,
)
from quorate_operations.processes.process_table import replace_command
from quorate_operations.provision import PROFILE, Plan, provision
from quorate_operations.provision.layout import container_web_settings
from quorate_operations.provision.plan import CLIENT_PORT, MAX_NODES, OFFICER_PORT

CLUSTER, NODE = "cluster", "node"
"""The folder names inside the volumes: NODE in a node's volume, CLUSTER in all others."""


@dataclass(frozen=True, slots=True)
class Volumes:
    """The mount points of the volumes. `nodes` holds one for each node, and `web` is optional."""

    vault: Path
    officers: Path
    nodes: Path
    web: Path | None = None

    def fill(self, plan: Plan, replaced: Collection[str]) -> list[str]:
        """Create the cluster of `plan` if there is none, and give each volume what it lacks.

        `replaced` names the nodes whose disks are permanently lost. Returns messages for the
        operator. Raises LocalError, and then leaves the vault and the nodes' data unchanged.
        """
        names = [node.name for node in plan.nodes]
        if unknown := sorted(set(replaced) - set(names)):
            raise LocalError(f"there is no node {unknown[0]!r}; there are {', '.join(names)}")
        for folder in (self.vault, self.officers, *(self.nodes / name for name in names)):
            if not folder.is_dir():
                raise LocalError(f"no volume is mounted at {folder}")
        try:
            with lock_folder(self.vault):
                return self._fill(plan, names, replaced)
        except OSError as error:
            raise LocalError(f"{error.filename}: {error.strerror}") from error

    def _fill(self, plan: Plan, names: Sequence[str], replaced: Collection[str]) -> list[str]:
        cluster = self.vault / CLUSTER
        for volume in (self.vault, self.officers, *(self.nodes / name for name in names)):
            remove_abandoned(volume)
        filled = {name: found for name in names if (found := self._cluster_of(name))}
        if not cluster.is_dir():
            if filled:
                return [_without_vault(filled, names, replaced)]
            provision(cluster, plan)
            messages = [f"made a cluster of {len(names)} nodes: {', '.join(names)}"]
        else:
            messages = []
        profile = Profile.load(cluster)
        _check_same(profile, names, filled)
        self._fill_officers(cluster)
        messages += self._fill_web(cluster)
        for name in names:
            messages += self._fill_node(cluster, name, replaced=name in replaced)
        return messages or ["everything is in its place: nothing was changed"]

    def _cluster_of(self, name: str) -> str:
        """Return the cluster id in a node's volume, or "" if the volume is empty."""
        volume = self.nodes / name
        folder = volume / NODE
        if (folder / SETTINGS).is_file():
            try:
                return str(read_node_settings(folder)["cluster_id"])
            except KeyError:
                raise invalid_settings(folder) from None
        if entries := folder_entries(volume):
            raise LocalError(
                f"the volume of {name} does not belong to Quorate: it holds {entries[0].name}; use"
                " an empty volume"
            )
        return ""

    def _fill_officers(self, cluster: Path) -> None:
        target = self.officers / CLUSTER
        if not target.exists():
            with atomic_folder(target) as staging:
                for name in (PROFILE, "ca.pem"):
                    shutil.copy2(cluster / name, staging)
                shutil.copytree(cluster / "officers", staging / "officers")
        elif Profile.load(target).cluster_id != Profile.load(cluster).cluster_id:
            raise LocalError("the officers' volume belongs to another cluster: remove it")

    def _fill_web(self, cluster: Path) -> list[str]:
        if self.web is None:
            return []
        target, names = self.web / CLUSTER, (PROFILE, "ca.pem")
        if not target.exists():
            with atomic_folder(target) as staging:
                for name in names:
                    shutil.copy2(cluster / name, staging)
                (staging / WEB_SETTINGS).write_bytes(container_web_settings())
        current = [NewContent(target / name, read_bytes(cluster / name)) for name in names]
        outdated = [
            file
            for file in current
            if not file.path.exists() or read_bytes(file.path) != file.content
        ]
        replace_files(outdated)
        return [f"the web servers have the new {file.path.name}" for file in outdated]

    def _fill_node(self, cluster: Path, name: str, *, replaced: bool) -> list[str]:
        target = self.nodes / name / NODE
        if target.exists():
            return [_mark_as_replacement(target)] if replaced else []
        original = cluster / "nodes" / name
        marker = _take_marker(original / "data" / BOOTSTRAP_MARKER)
        with atomic_folder(target) as staging:
            shutil.copytree(original, staging, dirs_exist_ok=True)
            if marker is not None:
                (staging / "data" / BOOTSTRAP_MARKER).write_bytes(marker)
            elif replaced:
                return [_mark_as_replacement(staging)]
        if marker is not None:
            return []
        lost = f"the volume of {name} was empty, and has its settings again"
        hint = f"docker compose stop {name} && docker compose run --rm init --replace {name}"
        return [f"{lost}; if its disk is lost for good: {hint}"]


def _check_same(profile: Profile, names: Sequence[str], filled: dict[str, str]) -> None:
    made = [node.name for node in profile.nodes]
    if made != list(names):
        raise LocalError(
            f"this cluster was made with {len(made)} nodes, not {len(names)}, and takes no more; "
            "nothing was changed"
        )
    for name, cluster_id in filled.items():
        if cluster_id != profile.cluster_id:
            raise LocalError(
                f"the volume of {name} belongs to another cluster: nothing was changed"
            )


def _without_vault(filled: dict[str, str], names: Sequence[str], replaced: Collection[str]) -> str:
    """Let a cluster whose vault is lost keep running, if all of its nodes' volumes are filled."""
    if replaced or set(filled) != set(names) or len(set(filled.values())) > 1:
        raise LocalError(
            f"the vault is empty, but the volume of {next(iter(filled))} belongs to a cluster:"
            " restore the vault from a copy, or remove the volumes of all nodes; nothing was"
            " changed"
        )
    return "the vault is empty: the cluster runs, but lost volumes can't be filled again"


def _take_marker(marker: Path) -> bytes | None:
    """Durably remove a bootstrap marker and return its content, or None if it is gone."""
    try:
        content = read_bytes(marker)
    except FileNotFoundError:
        return None
    marker.unlink()
    sync_folder(marker.parent)
    return content


def _mark_as_replacement(folder: Path) -> str:
    """Mark a node's data folder as a replacement, by running `quorate-node replace`."""
    result = subprocess.run(  # noqa: S603  no shell
        replace_command(folder / SETTINGS), check=False, capture_output=True, text=True
    )
    if result.returncode != 0:
        raise LocalError(result.stderr.strip().removeprefix("error: ") or "quorate-node failed")
    return result.stdout.strip()


BASE_NODES = 3
FIRST_HOST_PORT, FIRST_OFFICER_HOST_PORT = 7401, 7501  # those of n1

NODE_TEMPLATE = """\
x-node: &node
  image: ${QUORATE_IMAGE:-quorate:local}
  depends_on:
    init:
      condition: service_completed_successfully
  restart: unless-stopped
  stop_grace_period: 20s  # a node drains its calls within 5 s
  networks: [cluster]
  read_only: true
  tmpfs: ["/tmp:size=16m"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 512m  # several times the normal use; a leak kills the container, not the host
  pids_limit: 400  # a dozen threads, and more for each core of the host
  cpus: 1.0
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}
"""


def init_service(nodes: int) -> str:
    """Return the settings of the init service that depend on the number of nodes."""
    volumes = "".join(f"      - n{number}:/nodes/n{number}\n" for number in range(1, nodes + 1))
    return (
        f'    entrypoint: ["quorate", "compose", "init", "--nodes", "{nodes}"]\n'
        "    volumes:\n"
        "      - vault:/vault\n"
        "      - officers:/officers\n"
        "      - web:/web\n"
        f"{volumes}"
    )


def node_service(number: int, *, officers: bool = False) -> str:
    """Return one node's service. `officers` also publishes its officer port."""
    name = f"n{number}"
    return (
        f"  {name}:\n"
        "    <<: *node\n"
        f"    hostname: {name}\n"
        f'    volumes: ["{name}:/var/lib/quorate"]\n'
        "    ports:\n"
        f"{_port(name, 'PORT', FIRST_HOST_PORT + number - 1, CLIENT_PORT)}"
        f"{_officers_port(number) if officers else ''}"
    )


def override(nodes: int, *, officers: bool = False) -> str:
    """Return the override file for a cluster of `nodes` nodes. Raises LocalError.

    `officers` also publishes the officer ports, on 127.0.0.1 like the client ports.
    """
    least = BASE_NODES if officers else BASE_NODES + 1
    if not least <= nodes <= MAX_NODES:
        raise LocalError(
            f"docker-compose.yml has {BASE_NODES} nodes, and a cluster at most {MAX_NODES}: "
            f"give {least} to {MAX_NODES}, not {nodes}"
        )
    return "".join(_sections(nodes, officers=officers))


def _sections(nodes: int, *, officers: bool) -> Iterator[str]:
    flags = f" --nodes {nodes}" + (" --officers" if officers else "")
    more = range(BASE_NODES + 1, nodes + 1)
    yield f"# Made by `quorate compose{flags}`, for a new cluster. Regenerate it; do not edit.\n"
    if more:
        yield f"{NODE_TEMPLATE}\n"
    yield "services:\n"
    if more:
        yield f"  init:\n{init_service(nodes)}"
    if officers:
        for number in range(1, BASE_NODES + 1):
            yield f"  n{number}:\n    ports:\n{_officers_port(number)}"
    for number in more:
        yield node_service(number, officers=officers)
    if more:
        yield "\nvolumes:\n"
    for number in more:
        yield f"  n{number}:\n"


def _officers_port(number: int) -> str:
    port = FIRST_OFFICER_HOST_PORT + number - 1
    return _port(f"n{number}", "OFFICER_PORT", port, OFFICER_PORT)


def _port(name: str, variable: str, published: int, container_port: int) -> str:
    host_port = f"${{QUORATE_{name.upper()}_{variable}:-{published}}}"
    return f'      - "127.0.0.1:{host_port}:{container_port}"\n'

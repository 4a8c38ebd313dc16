"""A Compose project that shares nothing with the user's own projects.

Rule 1: it has a random name, which prefixes its containers, networks and volumes.
Rule 2: Compose reads neither `.env`, nor an override file, nor COMPOSE_* and QUORATE_* variables.
Rule 3: the image is built under a name of its own. An image that the user names is never built.
Rule 4: the file may have been edited. So nothing is built or started unless the configuration, as
Compose resolves it, keeps to the project's own volumes, networks and image.
Rule 5: only what carries the project's label is removed.
"""

import json
import os
import secrets
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from quorate_client import LocalError, Node
from quorate_operations.chaos.run.cluster.relays import HOST
from quorate_operations.chaos.run.tools import ToolError, run_cancellable, run_tool
from quorate_operations.compose import override
from quorate_operations.processes.ports import free_ports

BUILT_IMAGE = "quorate-chaos:local"
INIT_SERVICE = "init"
_PROJECT_LABEL = "com.docker.compose.project"
_SERVICE_LABEL = "com.docker.compose.service"
_IGNORED_PREFIXES = ("COMPOSE_", "QUORATE_")
_COMPOSE_COMMANDS = (("docker", "compose"), ("docker-compose",))

Config = Mapping[str, Any]
"""A part of the output of `docker compose config`."""


class ComposeProject:
    """A new project of `init` and the nodes in a Compose file. Its methods raise LocalError.

    Args:
        file: Quorate's docker-compose.yml.
        folder: an empty folder for the generated override files.
        names: the nodes.
        image: an existing image to run, or None to build one.
    """

    def __init__(self, file: Path, folder: Path, names: Sequence[str], image: str | None) -> None:
        self.name = f"quorate-chaos-{secrets.token_hex(4)}"
        self.image = image or BUILT_IMAGE
        self.needs_build = image is None
        ports = iter(free_ports(2 * len(names)))
        self.nodes = tuple(
            Node(name, client=f"{HOST}:{next(ports)}", officer=f"{HOST}:{next(ports)}")
            for name in names
        )
        """The nodes, with the endpoints at which this machine reaches them."""
        self._file = file
        self._folder = folder
        self._names = names
        self._command: list[str] = []

    async def configure(self) -> None:
        """Find Compose, write the override files, and check the result. Call this first."""
        self._command = [*await _find_compose(), *self._write_overrides()]
        config = json.loads(await self._compose("config", "--format", "json"))
        services = [INIT_SERVICE, *self._names]
        if problem := next(find_shared_resources(config, services, self.name, self.image), None):
            raise LocalError(
                f"{self._file} is not safe for a chaos run: {problem}; nothing was started. Give"
                " Quorate's unchanged docker-compose.yml with --file"
            )
        await run_tool("docker", "version")  # fails if the engine is out of reach
        if not self.needs_build:
            await run_tool("docker", "image", "inspect", self.image)

    async def build(self) -> None:
        """Build the image."""
        command = [*self._command, "build", INIT_SERVICE]
        await run_cancellable(*command, environment=self._environment())

    async def start(self) -> dict[str, str]:
        """Run `init`, start the nodes, and return the container ids by service."""
        await self._compose("up", "--detach", "--no-build", *self._names)
        return await self.containers()

    async def containers(self) -> dict[str, str]:
        """Return the ids of the project's containers, by service."""
        columns = '{{.Label "' + _SERVICE_LABEL + '"}} {{.ID}}'
        listing = await run_tool("docker", "ps", "--all", self._filter, f"--format={columns}")
        return dict(line.split() for line in listing.splitlines())

    async def remove(self) -> None:
        """Remove the project's containers, networks and volumes. The image stays."""
        containers = await self.containers()
        if containers:
            await run_tool("docker", "rm", "--force", "--volumes", *containers.values())
        for resource in ("network", "volume"):
            listing = await run_tool("docker", resource, "ls", "--quiet", self._filter)
            if listing:
                await run_tool("docker", resource, "rm", *listing.split())

    @property
    def _filter(self) -> str:
        return f"--filter=label={_PROJECT_LABEL}={self.name}"

    async def _compose(self, *arguments: str) -> str:
        return await run_tool(*self._command, *arguments, environment=self._environment())

    def _write_overrides(self) -> list[str]:
        """Write the override files, and return the options that select this project."""
        nodes_file = self._folder / "nodes.yml"
        nodes_file.write_text(override(len(self._names), officers=True))

        # A restart by Docker would hide a crash. The run asks the nodes itself whether they are
        # ready, and an engine was seen to hang on a container that was paused in a health check.
        node_settings = {"restart": "no", "healthcheck": {"disable": True}}
        chaos_file = self._folder / "chaos.yml"
        chaos_file.write_text(json.dumps({"services": dict.fromkeys(self._names, node_settings)}))

        empty_env_file = self._folder / "empty.env"
        empty_env_file.touch()
        return [
            f"--project-name={self.name}",
            f"--env-file={empty_env_file}",
            f"--file={self._file.absolute()}",
            f"--file={nodes_file}",
            f"--file={chaos_file}",
        ]

    def _environment(self) -> dict[str, str]:
        environment = {
            name: value
            for name, value in os.environ.items()
            if not name.startswith(_IGNORED_PREFIXES)
        }
        environment["QUORATE_IMAGE"] = self.image
        environment["QUORATE_LAB"] = ""
        for node in self.nodes:
            prefix = f"QUORATE_{node.name.upper()}"
            environment[f"{prefix}_PORT"] = node.client.removeprefix(f"{HOST}:")
            environment[f"{prefix}_OFFICER_PORT"] = str(node.officer).removeprefix(f"{HOST}:")
        return environment


async def _find_compose() -> Sequence[str]:
    """Return the command of Compose 2 or newer. Version 1 has no `config --format json`."""
    for command in _COMPOSE_COMMANDS:
        try:
            version = await run_tool(*command, "version", "--short")
        except ToolError:
            continue
        if not version.startswith("1."):
            return command
    raise LocalError(
        "--compose needs Docker with Compose 2 or newer, as `docker compose` or `docker-compose`;"
        " install that, or leave out --compose"
    )


def find_shared_resources(
    config: Config, services: Sequence[str], project: str, image: str
) -> Iterator[str]:
    """Yield each way in which starting these services could reach beyond the project."""
    for name in services:
        service = config["services"].get(name)
        if service is None:
            yield f"it has no service {name}"
            continue
        for dependency in service.get("depends_on", ()):
            if dependency not in services:
                yield f"{name} depends on {dependency}"
        if service.get("image") != image or service.get("build", {}).get("tags"):
            yield f"{name} does not take its image from QUORATE_IMAGE alone"
        for setting in ("container_name", "volumes_from"):
            if setting in service:
                yield f"{name} has the setting {setting}"
        yield from _find_shared_networks(config, name, project)
        yield from _find_shared_volumes(config, name, project)


def _find_shared_networks(config: Config, name: str, project: str) -> Iterator[str]:
    service = config["services"][name]
    if service.get("network_mode", "none") != "none":
        yield f"{name} has the network_mode {service['network_mode']}"
    for network in service.get("networks", ()):
        if not _belongs_to(project, config["networks"][network]):
            yield f"{name} joins the network {network}, which other projects may share"


def _find_shared_volumes(config: Config, name: str, project: str) -> Iterator[str]:
    for mount in config["services"][name].get("volumes", ()):
        source = mount.get("source")
        if source is None or source == os.devnull:  # anonymous, or the unset ACME root
            continue
        if mount["type"] != "volume":
            yield f"{name} mounts {source} from this machine"
            continue
        volume = config["volumes"][source]
        # Driver options can point a new volume at an existing folder.
        if not _belongs_to(project, volume) or "driver_opts" in volume:
            yield f"{name} mounts the volume {source}, which other projects may share"


def _belongs_to(project: str, resource: Config) -> bool:
    name: str = resource.get("name", "")
    return name.startswith(f"{project}_") and not resource.get("external")

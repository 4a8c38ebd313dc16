"""A cluster of containers, in a Compose project that exists only for the run."""

import contextlib
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from quorate_client import Profile
from quorate_operations.chaos.run.cluster.base import Cluster, NodeError
from quorate_operations.chaos.run.cluster.compose_project import INIT_SERVICE, ComposeProject
from quorate_operations.chaos.run.tools import ToolError, run_tool
from quorate_operations.chaos.run.waiting import eventually
from quorate_operations.chaos.run.workload.clients import PinnedClient

_PROFILE_FOLDER = "/officers/cluster"  # in the container of `init`
_POLL_INTERVAL_S = 0.1
_CALL_TIMEOUT_S = 30.0


class ComposeCluster(Cluster):
    """The nodes of a Compose project, reached through their published ports.

    Args:
        project: a project that is configured, and has not been started.
        folder: an empty folder for the copy of the cluster's profile.
        logs: the folder that receives the containers' logs at the end.
        show: prints a line about the slow steps.
    """

    ready_timeout_s = 120.0  # containers start slowly on some storage drivers

    def __init__(
        self, project: ComposeProject, folder: Path, logs: Path, show: Callable[[str], None]
    ) -> None:
        super().__init__(len(project.nodes))
        self._project = project
        self._folder = folder
        self._logs = logs
        self._show = show
        self._network = f"{project.name}_cluster"
        self._containers: dict[str, str] = {}
        self._ended: set[str] = set()
        self._paused: set[str] = set()
        self._disconnected: set[str] = set()

    def running(self, name: str) -> bool:
        """Return whether the run has left the container running. A crash shows as silence."""
        return name not in self._ended

    def describe_exit(self, name: str) -> str:
        """Return that the container does not run. Its log is saved at the end."""
        return f"the container of {name} does not run"

    async def start(self, name: str) -> None:
        """Start the container."""
        await run_tool("docker", "start", self._containers[name])
        self._ended.discard(name)

    async def start_ended(self, names: Sequence[str] | None = None) -> None:
        """Start nodes, and wait until they answer.

        So a fault lasts until its nodes run again, and the checker does not count the time that
        Docker needs for a start against the cluster.
        """
        ended = self._ended.intersection(self.names if names is None else names)
        await super().start_ended(names)
        await self.for_each(self._wait_for_answer, sorted(ended - self._disconnected))

    async def kill(self, name: str) -> None:
        """Kill the container's process."""
        if self.running(name):
            self._ended.add(name)
            await self._docker_or_node_error(name, "kill")

    async def stop(self, name: str) -> None:
        """Stop the container, within the grace period of the Compose file."""
        self._ended.add(name)
        await self._docker_or_node_error(name, "stop")
        status = await run_tool("docker", "wait", self._containers[name])
        if status != "0":
            raise NodeError(f"{name} ended with exit status {status} after SIGTERM")

    async def pause(self, name: str) -> None:
        """Freeze the container."""

        async def try_to_pause() -> bool:
            try:
                await self._docker_or_node_error(name, "pause")
            except NodeError as error:
                if "unable to freeze" in str(error):  # a busy engine may fail at first
                    return False
                raise
            return True

        await eventually(try_to_pause, f"{name} is paused")
        self._paused.add(name)

    async def resume(self, name: str) -> None:
        """Thaw the container."""
        if name in self._paused:
            self._paused.discard(name)
            await self._docker_or_node_error(name, "unpause")

    async def disconnect(self, name: str) -> None:
        """Take a node off the network, which cuts it off from its peers and from clients."""
        await run_tool("docker", "network", "disconnect", self._network, self._containers[name])
        self._disconnected.add(name)

    async def reconnect(self, name: str) -> None:
        """Undo `disconnect`."""
        if name in self._disconnected:
            self._disconnected.discard(name)
            container = self._containers[name]
            await run_tool(
                "docker", "network", "connect", "--alias", name, self._network, container
            )

    async def heal(self) -> None:
        """Thaw and reconnect all containers."""
        await self.for_each(self.resume)
        await self.for_each(self.reconnect)

    async def _create(self) -> None:
        project = self._project
        if project.needs_build:
            self._show(f"building the image {project.image}; the first time takes minutes")
            await project.build()

        self._show(f"starting the Compose project {project.name}")
        self._cleanup.push_async_callback(project.remove)
        self._cleanup.push_async_callback(self._save_logs)
        self._containers = await project.start()

        source = f"{self._containers[INIT_SERVICE]}:{_PROFILE_FOLDER}"
        await run_tool("docker", "cp", source, str(self._folder))
        self.profile = replace(Profile.load(self._folder / "cluster"), nodes=project.nodes)

        # The workload's voters create its elections, which only officers may do at first.
        await self.wait_ready()
        async with PinnedClient(self.profile, timeout_s=_CALL_TIMEOUT_S) as officer:
            await officer.set_creator_groups(None)

    async def _docker_or_node_error(self, name: str, action: str) -> None:
        """Apply a Docker command to a container. It fails if the node has crashed by itself."""
        try:
            await run_tool("docker", action, self._containers[name])
        except ToolError as error:
            raise NodeError(f"{name}: {error}") from error

    async def _wait_for_answer(self, name: str) -> None:
        await eventually(
            lambda: self.status(name), f"{name} answers", self.ready_timeout_s, _POLL_INTERVAL_S
        )

    async def _save_logs(self) -> None:
        for service, container in (await self._project.containers()).items():
            with contextlib.suppress(ToolError):
                # The shell merges the container's two streams.
                log = await run_tool("sh", "-c", 'docker logs "$0" 2>&1', container)
                (self._logs / f"{service}.log").write_text(log + "\n", encoding="utf-8")

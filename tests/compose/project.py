"""A cluster of containers with a project, ports and volumes of its own."""

import io
import json
import os
import secrets
import subprocess
import tarfile
import time
import tomllib
from collections.abc import Generator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from types import TracebackType
from typing import Any, Self

import grpc
import tomli_w

from compose.engine import ROOT, can_wait, compose_command, docker, fair_share, run, thaw
from quorate_client import Profile
from quorate_client.transport.tls import load_tls
from quorate_operations.compose import override
from quorate_proto.v1 import cluster_pb2, cluster_pb2_grpc
from support.nodes.cluster import eventually, free_ports

LABEL = "com.docker.compose"
WEB = ("w1", "w2", "w3")
# The engine starts several processes for each check. `first-link` waits for the desk's.
HEALTH_INTERVAL, DESK_HEALTH_INTERVAL = "30s", "15s"
SETTINGS = (
    "LAB",
    "DOMAIN",
    "DESK_DOMAIN",
    "PORTAL",
    "PORTAL_DOMAIN",
    "PORTAL_PORT",
    "ACME_DIRECTORY",
    "ACME_ROOT",
    "BACKUP_OFF_SITE",
    "CPUS",
    "TRIAL",
)
CALL_S = 2.0
TIMEOUT_S = 180.0  # for a cluster of containers on a busy machine; never a measurement


class Project:
    """A project of `nodes` nodes in `folder`, for `with`; nothing of it is left at the end.

    `variables` are what Compose is told besides. `programs`: see `image.programs_in_volumes`.
    `seen_when_up`: what the nodes said of themselves when it was first started, at once.
    """

    def __init__(
        self,
        folder: Path,
        variables: Mapping[str, str],
        programs: Mapping[str, str],
        *,
        nodes: int = 3,
    ) -> None:
        self.name = f"quorate-test-{secrets.token_hex(4)}"
        self.names = [f"n{number}" for number in range(1, nodes + 1)]
        self.network = f"{self.name}_cluster"
        self.folder = folder
        first = free_ports(2 * nodes + 4)
        self.ports = {name: first + place for place, name in enumerate(self.names)}
        self.officers_ports = {name: first + nodes + i for i, name in enumerate(self.names)}
        self.environment = dict(variables) | {"COMPOSE_PROJECT_NAME": self.name}
        for name in self.names:
            self.environment[f"QUORATE_{name.upper()}_PORT"] = str(self.ports[name])
            officers_port = str(self.officers_ports[name])
            self.environment[f"QUORATE_{name.upper()}_OFFICER_PORT"] = officers_port
        self.pages = [first + 2 * nodes + place for place in range(3)]
        for place, port in enumerate(self.pages):
            self.environment[f"QUORATE_W{place + 1}_PORT"] = str(port)
        self.desk_port = first + 2 * nodes + 3
        self.environment["QUORATE_DESK_PORT"] = str(self.desk_port)
        self.environment |= {f"QUORATE_{name}": "" for name in SETTINGS}  # whatever `.env` says
        (folder / "override.yml").write_text(override(nodes, officers=True))
        (folder / "cheaper.yml").write_text(self._cheaper(programs))
        self.environment["COMPOSE_FILE"] = os.pathsep.join(
            map(str, (ROOT / "docker-compose.yml", folder / "override.yml", folder / "cheaper.yml"))
        )
        self.seen_when_up: Sequence[cluster_pb2.NodeStatus | None] = ()
        self._profile: Profile | None = None

    def _cheaper(self, programs: Mapping[str, str]) -> str:
        """Return a Compose file that mounts these volumes, and saves and shares CPU time."""
        mounts = [f"{name}:{folder}:ro" for name, folder in programs.items()]
        tool = {"volumes": mounts} | fair_share()
        server = tool | {"healthcheck": {"interval": HEALTH_INTERVAL}}
        services = dict.fromkeys(
            ("init", "renew", "restore", "cli", "link", "first-link", "backups", "caddy"), tool
        )
        services |= dict.fromkeys((*self.names, *WEB), server)
        services["desk"] = tool | {"healthcheck": {"interval": DESK_HEALTH_INTERVAL}}
        volumes = {name: {"external": True} for name in programs}
        return json.dumps({"services": services, "volumes": volumes})

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if containers := self.containers():
            for container in containers:
                thaw(container)
            docker("rm", "--force", "--volumes", *containers)
        for what in ("network", "volume"):
            if left := docker(what, "ls", "--quiet", "--filter", self._mine).split():
                docker(what, "rm", *left)

    # ------------------------------------------------------------------ Compose

    def compose(self, *arguments: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Run Compose on this project."""
        return run(*compose_command(), *arguments, environment=self.environment, check=check)

    def up(self) -> None:
        """Start its nodes, and wait until Compose says that they are healthy."""
        if can_wait():
            self.compose("up", "--detach", "--wait", *self.names)
            return
        self.compose("up", "--detach", *self.names)
        self.wait_healthy(*self.names)

    def start(self) -> None:
        """Start its nodes, and wait until they say that they are ready, which is sooner."""
        self.compose("up", "--detach", *self.names)
        self.wait_ready()

    def start_again(self, *names: str) -> None:
        """Start these containers, or all nodes', without Compose and `init`; wait for the nodes."""
        docker("start", *map(self.container, names or self.names))
        self.wait_ready()

    def quorate(self, *arguments: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Run a command in the officer's container."""
        return self.compose("run", "--rm", "-T", "cli", *arguments, check=check)

    # ------------------------------------------------------------------ containers

    @property
    def _mine(self) -> str:
        return f"label={LABEL}.project={self.name}"

    def containers(self, *filters: str) -> Sequence[str]:
        """Return the ids of all of its containers that pass all filters."""
        flags = [part for each in (self._mine, *filters) for part in ("--filter", each)]
        return docker("ps", "--all", "--quiet", "--no-trunc", *flags).split()

    def container(self, service: str) -> str:
        """Return the id of a service's container."""
        one = (f"label={LABEL}.service={service}", f"label={LABEL}.oneoff=False")
        [found] = self.containers(*one)
        return found

    def inspect(self, service: str) -> dict[str, Any]:
        """Return what the engine knows of a service's container."""
        known: dict[str, Any] = json.loads(docker("inspect", self.container(service)))[0]
        return known

    def wait_healthy(self, *services: str) -> None:
        """Wait until these containers' own health checks have passed."""
        filters = ("--filter", self._mine, "--filter", "health=healthy")

        def are_healthy() -> bool:
            time.sleep(1.0)  # `docker` is a large program
            healthy = docker("ps", *filters, "--format", f'{{{{.Label "{LABEL}.service"}}}}')
            return set(services) <= set(healthy.split())

        eventually(are_healthy, f"{', '.join(services)}: healthy", TIMEOUT_S)

    def address(self, service: str) -> str:
        """Return a container's address on the cluster's network; empty if it has none."""
        networks = self.inspect(service)["NetworkSettings"]["Networks"]
        return str(networks.get(self.network, {}).get("IPAddress", ""))

    def files(self, service: str, path: str) -> dict[str, bytes]:
        """Return the files at a path in a container, running or not, by their relative names."""
        command = ("docker", "cp", f"{self.container(service)}:{path}", "-")
        packed = subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout
        with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
            return {
                each.name.partition("/")[2]: content.read()
                for each in archive
                if (content := archive.extractfile(each))
            }

    def logs(self) -> str:
        """Return the last lines that every container has written."""
        return self.compose("logs", "--no-color", "--tail", "40", check=False).stdout

    def log(self, service: str) -> str:
        """Return all that a container has written."""
        ran = run("docker", "logs", self.container(service))
        return ran.stdout + ran.stderr

    # ------------------------------------------------------------------ the cluster

    @property
    def profile(self) -> Profile:
        """The cluster as its clients outside of the containers see it, officers included."""
        if self._profile is None:
            self._profile = self._fetch()
        return self._profile

    def forget_profile(self) -> None:
        """Fetch it again when it is needed: the cluster has new certificates."""
        self._profile = None

    def _fetch(self) -> Profile:
        """Copy what is in the officers' volume, and put the published ports into it."""
        docker("cp", f"{self.container('init')}:/officers/cluster", str(self.folder))
        file = self.folder / "cluster/cluster.toml"
        settings = tomllib.loads(file.read_text())
        for node in settings["nodes"]:
            node["client"] = f"127.0.0.1:{self.ports[node['name']]}"
            node["officer"] = f"127.0.0.1:{self.officers_ports[node['name']]}"
        file.write_text(tomli_w.dumps(settings))
        return Profile.load(self.folder / "cluster")

    def status(self, name: str, *, digest: bool = False) -> cluster_pb2.NodeStatus | None:
        """Return what a node says of itself; None if it does not answer."""
        request = cluster_pb2.GetNodeStatusRequest(include_digest=digest)
        with self._stub(name) as stub, suppress(grpc.RpcError):
            return stub.GetNodeStatus(request, timeout=CALL_S).node
        return None

    def cluster_status(self, name: str) -> cluster_pb2.GetClusterStatusResponse | None:
        """Return what a node says of all members; None if it does not answer."""
        with self._stub(name) as stub, suppress(grpc.RpcError):
            return stub.GetClusterStatus(cluster_pb2.GetClusterStatusRequest(), timeout=CALL_S)
        return None

    @contextmanager
    def _stub(self, name: str) -> Generator["cluster_pb2_grpc.ClusterServiceStub"]:
        [endpoint] = [node.officer for node in self.profile.nodes if node.name == name]
        assert endpoint is not None
        operator = load_tls(self.profile, self.profile.officers["operator"])
        with grpc.secure_channel(endpoint, operator.credentials) as channel:
            yield cluster_pb2_grpc.ClusterServiceStub(channel)

    def is_ready(self, name: str) -> bool:
        """Tell whether a node says that it is ready."""
        status = self.status(name)
        return status is not None and status.ready

    def wait_ready(self, *names: str) -> None:
        """Wait until these nodes, or all, are ready."""
        for name in names or self.names:
            eventually(partial(self.is_ready, name), f"{name} is ready", TIMEOUT_S)

    def leader(self) -> str:
        """Return the leader that a majority agrees on, waiting for one."""
        return eventually(self._agreed_leader, "a majority agrees on a leader", TIMEOUT_S)

    def _agreed_leader(self) -> str | None:
        views = [status.leader_name for name in self.names if (status := self.status(name))]
        agreed = [view for view in set(views) - {""} if 2 * views.count(view) > len(self.names)]
        return agreed[0] if agreed else None

    def wait_same(self) -> None:
        """Wait until every node has the same state at the same index."""
        eventually(self._is_same, "every node has the same state", TIMEOUT_S)

    def _is_same(self) -> bool:
        seen = [self.status(name, digest=True) for name in self.names]
        states = {(each.applied_index, each.digest) for each in seen if each is not None}
        return None not in seen and len(states) == 1

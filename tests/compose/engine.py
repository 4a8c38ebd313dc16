"""The Docker engine and the Compose that are here, and running them.

QUORATE_COMPOSE chooses a Compose: a command, or the path of a program.
"""

import json
import os
import shutil
import subprocess
from collections.abc import Mapping
from contextlib import suppress
from functools import cache
from ipaddress import ip_network
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
VARIABLE = "QUORATE_COMPOSE"
V2, V1 = ("docker", "compose"), ("docker-compose",)


def run(
    *command: str | Path, environment: Mapping[str, str] | None = None, check: bool = True
) -> subprocess.CompletedProcess[str]:
    """Run a command; fail with all that it printed if it ends badly."""
    ran = subprocess.run(
        command,
        cwd=ROOT,
        env=os.environ | dict(environment or {}),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    told = f"{' '.join(map(str, command))}: exit status {ran.returncode}"
    assert not check or ran.returncode == 0, f"{told}\n{ran.stdout}\n{ran.stderr}"
    return ran


def docker(*arguments: str) -> str:
    """Return what docker says."""
    return run("docker", *arguments).stdout.strip()


def host_address() -> str:
    """Return this machine's address for containers, which call it `host.docker.internal`."""
    [bridge, *_] = json.loads(docker("network", "inspect", "bridge"))[0]["IPAM"]["Config"]
    return bridge.get("Gateway") or str(ip_network(bridge["Subnet"])[1])  # a new engine names none


def thaw(container: str) -> None:
    """Let a container run, by its whole id and past the engine, where this user may (cgroup v1).

    An engine was seen to answer nothing about a container that was paused during its health check,
    `docker rm` included, until it was thawed like this.
    """
    with suppress(OSError):
        Path("/sys/fs/cgroup/freezer", container, "freezer.state").write_text("THAWED")


@cache
def fair_share() -> dict[str, str]:
    """Return the settings that give a container as much CPU time as a node outside of containers.

    By default all containers are in one control group, and together get the share of one such node.
    Only the driver `cgroupfs` takes a path as the parent.
    """
    driver = docker("info", "--format", "{{.CgroupDriver}}")
    return {"cgroup_parent": "/"} if driver == "cgroupfs" else {}


@cache
def compose_command() -> tuple[str, ...]:
    """Return how Compose is called here; empty if it is not there."""
    wanted = os.environ.get(VARIABLE, "").split()
    for command in [tuple(wanted)] if wanted else [V2, V1]:
        if shutil.which(command[0]) and run(*command, "version", check=False).returncode == 0:
            return command
    return ()


@cache
def can_wait() -> bool:
    """Tell whether this Compose has `up --wait`, which 1.29 lacks."""
    return "--wait" in run(*compose_command(), "up", "--help").stdout


@cache
def why_not() -> str:
    """Say why there can be no containers here; nothing if there can."""
    if shutil.which("docker") is None:
        return "no docker command here"
    if run("docker", "info", check=False).returncode != 0:
        return "no Docker engine here, or none that is ours to use (docker info fails)"
    if not compose_command():
        return "neither `docker compose` nor docker-compose here"
    return ""


needs_engine = [
    pytest.mark.compose,
    pytest.mark.long,
    pytest.mark.skipif(bool(why_not()), reason=why_not()),
    pytest.mark.timeout(1500),  # the first one waits for the image
]
"""For `pytestmark`."""

"""The containers' health checks: their verdicts, and that they start no Python."""

import asyncio
import hashlib
import json
import re
import shutil
import socket
import subprocess
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from prometheus_client import CollectorRegistry

from quorate_common.address import format_address
from quorate_node.monitoring.http import HttpServer, MonitoringEndpoints
from quorate_operations.backups.check import check_backups
from quorate_operations.backups.folder import StoredBackup
from quorate_operations.backups.schedule import FILE_NAME, Schedule, save_schedule
from quorate_operations.compose import override
from quorate_operations.provision import plan_containers, provision
from quorate_proto.v1.backup_pb2 import BackupHeader
from support.nodes.cluster import eventually, free_ports

ROOT = Path(__file__).parents[2]
CHECKS = ROOT / "deploy/compose"
NO_LEADER = "it knows no leader"


@pytest.fixture
def check(tmp_path):
    """Run a check. Its PATH has the tools that it needs, and a Python that only says its name."""
    programs = tmp_path / "bin"
    programs.mkdir()
    for name in ("sed", "sha256sum"):
        (programs / name).symlink_to(shutil.which(name))
    (programs / "python3").write_text('#!/bin/sh\necho python3 "$@"\nexit 42\n')
    (programs / "python3").chmod(0o755)

    def run(name, *arguments, **environment):
        ran = subprocess.run(
            [CHECKS / name, *map(str, arguments)],
            env={"PATH": str(programs), **environment},
            capture_output=True,
            text=True,
            check=False,
        )
        return ran.returncode, (ran.stdout + ran.stderr).strip()

    return run


def test_every_health_check_is_a_shell_script_of_the_image():
    files = [ROOT / "docker-compose.yml", *(ROOT / "deploy/caddy").rglob("*.yml")]
    compose = "".join(file.read_text() for file in files) + override(9, officers=True)
    tests = re.findall(r"\btest: *(.*?)(?:  #.*)?$", compose, re.MULTILINE)
    tests += re.findall(r"HEALTHCHECK (?:.*\\\n)*.*CMD (.*)", (ROOT / "Dockerfile").read_text())
    programs = {next(word for word in json.loads(test) if word != "CMD") for test in tests}
    assert programs == {"true", *(script.name for script in CHECKS.iterdir())}
    assert all(script.read_text().startswith("#!/bin/bash\n") for script in CHECKS.iterdir())


@asynccontextmanager
async def metrics_port(problem="", host="127.0.0.1"):
    """Serve a node's monitoring pages, and yield their port."""
    endpoints = MonitoringEndpoints(CollectorRegistry(), lambda: True, lambda: problem)
    number = free_ports(1)
    serving = asyncio.create_task(HttpServer(f"{host}:{number}", endpoints.page).run())
    try:
        await asyncio.to_thread(eventually, lambda: is_listening(host, number), "it listens")
        yield number
    finally:
        serving.cancel()


def is_listening(host, number):
    with socket.socket() as probe:
        return probe.connect_ex((host, number)) == 0


@pytest.fixture
def port():
    """A socket that refuses connections until it listens."""
    with socket.socket() as bound:
        bound.bind(("127.0.0.1", 0))
        yield bound


def address_of(bound):
    return format_address(*bound.getsockname())


def settings(folder, **listen):
    file = folder / "node.toml"
    lines = "".join(f'{name} = "{address}"\n' for name, address in listen.items())
    file.write_text(f"[listen]\n{lines}")
    return file


@pytest.mark.parametrize(
    ("problem", "verdict"), [("", (0, "ready")), (NO_LEADER, (1, f"not ready: {NO_LEADER}"))]
)
async def test_a_node_is_healthy_only_while_it_is_ready(check, tmp_path, problem, verdict):
    provision(tmp_path / "c", plan_containers(1))
    file = tmp_path / "c/nodes/n1/node.toml"
    async with metrics_port(problem) as number:
        file.write_text(file.read_text().replace(":7700", f":{number}"))
        assert await asyncio.to_thread(check, "node-ready", file) == verdict


@pytest.mark.parametrize(
    ("host", "line"),
    [
        ("127.0.0.1", 'metrics = "[::]:{}"'),
        ("127.0.0.1", 'metrics = "localhost:{}"'),
        ("127.0.0.1", 'metrics = "[::ffff:127.0.0.1]:{}"'),
        ("127.0.0.2", "# metrics = 'former:1'\n  metrics='127.0.0.2:{}'  # private"),
    ],
)
async def test_a_node_is_asked_at_the_address_in_its_settings(check, tmp_path, host, line):
    file = tmp_path / "node.toml"
    async with metrics_port(host=host) as number:
        file.write_text(f"[listen]\n{line.format(number)}\n")
        assert await asyncio.to_thread(check, "node-ready", file) == (0, "ready")


async def test_the_environment_overrides_the_address_in_the_settings(check, tmp_path, port):
    file = settings(tmp_path, metrics=address_of(port))
    async with metrics_port() as number:
        variable = {"QUORATE_NODE_LISTEN__METRICS": f"0.0.0.0:{number}"}
        assert await asyncio.to_thread(check, "node-ready", file, **variable) == (0, "ready")


@pytest.mark.parametrize("listener", ["officer", "client"], ids=["tls", "lab"])
def test_a_node_that_does_not_listen_yet_is_unhealthy(check, tmp_path, port, listener):
    address = address_of(port)
    file = settings(tmp_path, metrics=address, **{listener: address})
    assert check("node-ready", file) == (1, f"the node does not answer at {address}")


@pytest.mark.long
def test_a_node_that_hangs_is_unhealthy(check, tmp_path, port):
    port.listen()
    file = settings(tmp_path, metrics=address_of(port))
    assert check("node-ready", file) == (1, f"the node does not answer at {address_of(port)}")


@pytest.mark.parametrize("is_set", [False, True], ids=["off", "not bound"])
def test_a_running_node_without_metrics_is_left_to_the_health_command(
    check, tmp_path, port, is_set
):
    with socket.create_server(("127.0.0.1", 0)) as officers:
        metrics = {"metrics": address_of(port)} if is_set else {}
        file = settings(tmp_path, officer=address_of(officers), **metrics)
        command = f"python3 -P -m quorate_node.commands.health --config {file}"
        assert check("node-ready", file) == (42, command)


@pytest.mark.parametrize(("expected", "status"), [("404", 0), ("200", 1)])
async def test_a_page_server_is_healthy_if_it_gives_the_expected_status(check, expected, status):
    async with metrics_port() as number:
        verdict = await asyncio.to_thread(check, "http-ready", number, expected)
    assert verdict == (status, "404 Not Found")


def store(folder, minutes_ago, *, damaged=False, interim=False):
    folder.mkdir(parents=True, exist_ok=True)
    made = datetime.now(UTC) - timedelta(minutes=minutes_ago)
    header, checksum = BackupHeader(cluster_id="0a" * 16), hashlib.sha256(b"whole").hexdigest()
    backup = StoredBackup.named(folder, header, checksum, made, interim=interim)
    backup.path.write_bytes(b"torn" if damaged else b"whole")


def every(folder, minutes):
    save_schedule(folder, Schedule(every=timedelta(minutes=minutes)), [])


FOLDERS = {
    "missing": (False, lambda _: None),
    "empty": (False, lambda at: at.mkdir()),
    "fresh": (True, lambda at: store(at, 0)),
    "interim": (True, lambda at: store(at, 0, interim=True)),
    "one missed": (True, lambda at: store(at, 119)),
    "two missed": (False, lambda at: store(at, 122)),
    "within the grace": (True, lambda at: (store(at, 120), every(at, 60))),
    "long interval": (True, lambda at: (store(at, 2800), every(at, 1440))),
    "short interval": (False, lambda at: (store(at, 12), every(at, 5))),
    "damaged schedule": (True, lambda at: (store(at, 60), (at / FILE_NAME).write_text("{"))),
    "newest damaged": (False, lambda at: (store(at, 9), store(at, 1, damaged=True))),
    "older damaged": (True, lambda at: (store(at, 9, damaged=True), store(at, 1))),
    "slightly ahead": (True, lambda at: store(at, -4)),
    "future": (False, lambda at: store(at, -60)),
    "future and fresh": (True, lambda at: (store(at, -60, damaged=True), store(at, 1))),
    "future and old": (False, lambda at: (store(at, -60), store(at, 200))),
    "subfolder": (True, lambda at: (store(at, 900), store(at / "a", 200), every(at / "a", 180))),
    "other files": (False, lambda at: (store(at, 200), (at / "quorate-z.zip.age").touch())),
}


@pytest.mark.parametrize("name", FOLDERS)
def test_the_backups_get_the_verdict_of_the_command(check, tmp_path, name):
    folder, (is_healthy, fill) = tmp_path / "my backups", FOLDERS[name]
    fill(folder)
    assert (not check_backups(folder, latest_only=True).problems) == is_healthy
    status, output = check("backup-recent", folder, TZ="JST-9")
    assert status == (0 if is_healthy else 1), output
    assert len(output.splitlines()) == 1
    assert "python" not in output

"""docs/operations/trying-an-upgrade.md under Compose, in a checkout of the newest release."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from compose.engine import ROOT, can_wait, compose_command, docker, host_address, needs_engine, run
from compose.project import TIMEOUT_S, Project
from quorate_common.data_format import LATEST_FORMAT
from release import held_office
from release.held_office import RELEASED_STORE, manual_block
from support.nodes.cluster import eventually
from support.pages.scriptless_officer import officer_at_hosted_desk
from support.processes.former_program import NEWEST_RELEASE, why_not
from support.services.mail_server import MailServer

pytestmark = [
    *needs_engine,
    pytest.mark.extended,
    pytest.mark.skipif(bool(why_not(NEWEST_RELEASE)), reason=why_not(NEWEST_RELEASE)),
]

HOME = "/home/quorate"
UP = "docker compose up --detach --wait"
READ_VERSION = (
    "import sqlite3;"
    f"print(*sqlite3.connect('{HOME}/office.sqlite').execute('PRAGMA user_version').fetchone())"
)

# A desk sends mail without TLS only to its own machine. This passes it on to the test's server.
RELAY = """
import socket, sys, threading

def forward(source, target):
    while chunk := source.recv(65536):
        target.sendall(chunk)
    target.close()

port = int(sys.argv[1])
listener = socket.create_server(("127.0.0.1", port))
while True:
    desk, _ = listener.accept()
    server = socket.create_connection(("host.docker.internal", port))
    for ends in ((desk, server), (server, desk)):
        threading.Thread(target=forward, args=ends).start()
"""


def make_checkout(folder: Path) -> None:
    """Check the release out, so that `git pull` brings today's files."""
    git = ("git", "-C", folder, "-c", "user.name=Test", "-c", "user.email=test@example.org")
    run("git", "clone", "--quiet", "--shared", "--no-checkout", ROOT, folder)
    run(*git, "checkout", "--quiet", "-B", "today", NEWEST_RELEASE)
    run(*git, "rm", "--quiet", "-r", ".")
    for name in run("git", "ls-files", "-z").stdout.split("\0"):
        if (ROOT / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, folder / name)
    run(*git, "add", "--all")
    run(*git, "commit", "--quiet", "--message=Today")
    run(*git, "checkout", "--quiet", "-B", "installed", NEWEST_RELEASE)
    run(*git, "branch", "--set-upstream-to=today")


def paste(project: Project, lines: str) -> str:
    """Run commands in the checkout, and return what they print."""
    if not can_wait():
        lines = lines.replace("up --detach --wait", "up --detach")
    lines = lines.replace("docker compose", " ".join(compose_command()))
    script = f"cd {project.folder / 'checkout'}\n{lines}"
    return run("bash", "-euc", script, environment=project.environment).stdout


@pytest.fixture
def project(variables, tmp_path) -> Iterator[Project]:
    """The release runs with all its services. Its image has a name of its own."""
    make_checkout(tmp_path / "checkout")
    project = Project(tmp_path, variables, programs={})
    name = f"{project.name}:local"
    project.environment["QUORATE_IMAGE"] = name
    project.environment["COMPOSE_FILE"] = str(tmp_path / "checkout/docker-compose.yml")
    del project.environment["QUORATE_TRIAL"]  # the manual's commands set it in `.env`
    try:
        with project:
            paste(project, f"docker compose build\n{UP}")
            project.wait_healthy("desk")
            yield project
    finally:
        run("docker", "image", "rm", name, f"{name}-trial", check=False)


def in_container(container: str) -> held_office.Quorate:
    return lambda *words: run("docker", "exec", container, "quorate", *words, check=False)


def await_formats(project: Project, reads: int, enabled: int) -> None:
    def formats():
        status = project.quorate("status", "--json", check=False)
        nodes = json.loads(status.stdout).get("nodes", [])
        return {(node.get("reads_format"), node.get("format")) for node in nodes}

    eventually(lambda: formats() == {(reads, enabled)}, "the formats fit", TIMEOUT_S)


@pytest.mark.timeout(3000)  # it builds two images
def test_an_upgrade_is_held_taken_back_and_finished_beside_the_old_desk(project: Project) -> None:
    desk = project.container("desk")

    def store_version() -> int:
        return int(docker("exec", project.container("desk"), "python", "-c", READ_VERSION))

    for name, content in held_office.FILES.items():
        docker("exec", desk, "sh", "-c", 'printf %s "$1" > "$0"', name, content)
    with MailServer(host=host_address()) as server:
        docker("exec", "--detach", desk, "python", "-c", RELAY, str(server.port))
        smtp = f"smtp://127.0.0.1:{server.port}"
        held_office.run_all(in_container(desk), held_office.SET_UP, smtp=smtp)

        paste(project, manual_block("init --hold"))
        await_formats(project, LATEST_FORMAT, LATEST_FORMAT - 1)
        shell = "docker compose run --detach --entrypoint sleep cli infinity"
        cli = paste(project, shell).split()[-1]
        held_office.try_every_command(in_container(cli), store_version, "/tmp")  # noqa: S108
        docker("rm", "--force", cli)
        link = paste(project, "docker compose run --rm -T link Ines").split()[-1]
        paste(project, f"{UP}\ndocker compose run --rm -T backups --once")
        assert project.container("desk") == desk
        assert store_version() == RELEASED_STORE

        go_back = manual_block("git checkout", "docker compose")
        assert "build" not in go_back
        paste(project, go_back)
        await_formats(project, LATEST_FORMAT - 1, LATEST_FORMAT - 1)
        with officer_at_hosted_desk(link) as officer:
            held_office.send_invitations(officer, server)
        assert project.container("desk") == desk

    paste(project, f"git switch -\n{manual_block('init --hold')}")
    paste(project, "docker compose run --rm -T init --release\necho QUORATE_TRIAL= >> .env")
    paste(project, f"docker compose build\n{UP}")
    await_formats(project, LATEST_FORMAT, LATEST_FORMAT)
    project.wait_healthy("desk")
    assert store_version() == RELEASED_STORE + 1

"""Today's programs beside a running desk of the newest release, and beside a newer store."""

import shutil
import sqlite3
import subprocess
from contextlib import closing

import pytest

from quorate_client import Client
from quorate_common.upgrade_hold import HOLD_FILE
from quorate_office.store.database import Store
from quorate_office.store.replication import leases
from quorate_office.store.replication.replica import Amendment
from quorate_office.store.schema import MIGRATIONS
from release.held_office import FILES, LOCAL_ERROR, RELEASED_STORE
from release.make_desk_data import type_in
from release.user import TIMEOUT_S, User, repetition
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.processes import programs
from support.processes.former_program import NEWEST_RELEASE, FormerProgram, why_not

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.skipif(bool(why_not(NEWEST_RELEASE)), reason=why_not(NEWEST_RELEASE)),
]

IMPORT = "roll import members.csv --group club --codes letters.csv"
SHARE = "desk share --output office.handover"
JOIN = "desk join ../office.handover --cluster ../cluster"
RENAME = ("organisation", "set", "--name=Scullers")


@pytest.fixture
def former(tmp_path):
    """A user of the release, in a folder with a member list."""
    release = FormerProgram(tmp_path / "release", NEWEST_RELEASE)
    (tmp_path / "members.csv").write_text(FILES["members.csv"])
    LocalCluster(tmp_path / "cluster", nodes=1, make=release.make_cluster)
    return User(tmp_path, release)


def await_jobs(user):
    """Wait until a desk runs the jobs of the shared office."""
    with Client(user.folder / "cluster") as client:
        eventually(
            lambda: any(lease.name == "jobs" for lease in client.read_records().leases),
            "a desk has the lease",
        )


def test_a_running_desk_keeps_its_store_without_a_hold(former):
    today = User(former.folder)
    with today.cluster():
        type_in(former, IMPORT)
        with former.desk() as desk:
            assert "Ada" in desk.open("/roll")
            for command in (RENAME, ("desk", "--no-browser")):
                refusal = today.run(*command, status=LOCAL_ERROR).stderr
                assert "a desk of an older version uses it" in refusal
            assert "Ada" in today.run("roll", "list", "--codes=letters.csv").stdout
            assert "Ada" in desk.open("/roll")
        today.run("doctor")
        assert today.store_version() == RELEASED_STORE
        with today.desk():
            assert today.store_version() == len(MIGRATIONS)


@pytest.mark.extended
def test_another_folder_does_not_migrate_the_office_of_an_older_desk(former):
    today = User(former.folder)
    laptop = today.at("laptop")
    newcomer = today.at("newcomer")
    with today.cluster():
        type_in(former, IMPORT, SHARE)
        type_in(former.at("laptop"), JOIN)
        type_in(former, "roll edit Ben --email moved@example.org --codes letters.csv")
        with former.desk() as desk:
            await_jobs(today)
            assert laptop.ask("desk", "status")["state"] == "current"
            members = laptop.run("roll", "list", "--codes=letters.csv", "--cluster=../cluster")
            assert "moved@example.org" in members.stdout
            type_in(newcomer, JOIN)
            for user in (laptop, newcomer):
                for command in (RENAME, ("desk", "--no-browser", "--cluster=../cluster")):
                    refusal = user.run(*command, status=LOCAL_ERROR).stderr
                    assert "a desk of an older version uses it" in refusal
            assert laptop.store_version() == RELEASED_STORE
            assert "Ada" in desk.open("/roll")
        former.run("organisation", "set", "--name=Rowers")

        laptop.run(*RENAME)
        assert "newer version" in former.run(*RENAME, status=LOCAL_ERROR).stderr


@pytest.mark.extended
def test_the_lease_of_an_older_desk_that_has_stopped_is_waited_out(former):
    today = User(former.folder)
    with today.cluster():
        type_in(former, IMPORT, SHARE)
        with Client(today.folder / "cluster") as client:
            assert client.put_lease(leases.JOBS, bytes(16), 1000 * leases.JOBS_S)
        today.run(*RENAME)
        assert today.store_version() == len(MIGRATIONS)


@pytest.mark.extended
def test_a_hold_that_only_the_nodes_know_protects_a_shared_office(former):
    today = User(former.folder)
    today.run("upgrade", "hold", "cluster")
    laptop = today.at("laptop")
    with today.cluster():
        type_in(former, IMPORT, SHARE)
        without_nodes = shutil.ignore_patterns("nodes", "logs")
        shutil.copytree(today.folder / "cluster", laptop.folder / "cluster", ignore=without_nodes)
        assert not list(laptop.folder.rglob(HOLD_FILE))
        laptop.run("desk", "join", "../office.handover")
        assert "holds an upgrade" in laptop.run(*RENAME, status=LOCAL_ERROR).stderr
        former.run("organisation", "set", "--name=Rowers")

        today.run("upgrade", "release", "cluster")
        laptop.run(*RENAME)
        assert "newer version" in former.run(*RENAME, status=LOCAL_ERROR).stderr


@pytest.mark.extended
def test_a_hosted_desk_starts_beside_an_older_desk_of_another_folder(former):
    today = User(former.folder)
    port = free_ports(2)
    with today.cluster():
        type_in(former, IMPORT, SHARE)
        type_in(former.at("laptop"), JOIN)
        (today.folder / "laptop/cluster").symlink_to("../cluster")
        with former.at("laptop").desk():
            await_jobs(today)
            with today.hosted_desk(port, port + 1) as desk:
                assert "Ada" in desk.open("/roll")


def migrate_file(folder):
    with closing(sqlite3.connect(folder / "office.sqlite")) as database:
        database.execute(f"PRAGMA user_version = {len(MIGRATIONS) + 1}")


def migrate_office(folder):
    with Store(folder / "laptop") as store:
        store.amend(Amendment(lambda head: head._replace(schema=len(MIGRATIONS) + 1)))


@pytest.mark.parametrize(
    ("is_hosted", "migrate"),
    [(True, migrate_file), repetition(False, migrate_file), repetition(True, migrate_office)],
)
def test_a_desk_stops_with_the_reason_once_its_store_is_newer(tmp_path, is_hosted, migrate):
    user = User(tmp_path)
    (tmp_path / "members.csv").write_text(FILES["members.csv"])
    port = free_ports(1)
    hosted = (f"--public-url=http://localhost:{port}", f"--listen=127.0.0.1:{port}")
    command = ["desk", *(hosted if is_hosted else ["--no-browser"])]
    with LocalCluster(tmp_path / "cluster", nodes=1):
        type_in(user, IMPORT, SHARE)
        type_in(user.at("laptop"), JOIN)
        with subprocess.Popen(
            [programs.installed("quorate"), *command],
            cwd=tmp_path,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        ) as desk:
            try:
                assert desk.stdout.readline()
                migrate(tmp_path)
                _, log = desk.communicate(timeout=TIMEOUT_S)
            finally:
                desk.kill()
        assert desk.returncode == LOCAL_ERROR
        assert log.splitlines()[-1].startswith("error: a newer version of Quorate has written")
        assert "a newer version" in user.run(*command, status=LOCAL_ERROR).stderr

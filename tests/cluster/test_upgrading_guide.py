"""`quorate node restart`, as in the upgrade guide: processes of `quorate up` restart in turn."""

import json
import re
import shlex
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

import pytest

from quorate_operations.processes.process_table import running_nodes, running_web_servers
from release.user import User
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.web_server import vote_on_page, wait_ready

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

GUIDE = Path(__file__).parents[2] / "docs/operations/experts/install-by-hand.md"
NOT_DONE, LOCAL_ERROR = 4, 6


@contextmanager
def detached_up(user: User, *flags: str) -> Generator[None]:
    try:
        user.run("up", "cluster", "--detach", *flags)
        yield
    finally:
        user.run("down", "cluster")


def cluster_ready(cluster: LocalCluster) -> bool:
    seen = [cluster.status(name) for name in cluster.names]
    return all(status is not None and status.ready for status in seen)


def test_under_up_nodes_and_web_servers_are_restarted_one_by_one(tmp_path: Path) -> None:
    [command] = re.findall(r"^quorate (node restart .*)$", GUIDE.read_text(), re.MULTILINE)
    folder = tmp_path / "cluster"
    cluster = LocalCluster(folder)
    first = free_ports(3)
    (folder / "web.toml").write_text(f'cluster = "cluster.toml"\nlisten = "127.0.0.1:{first}"\n')
    user = User(tmp_path)

    def pids() -> set[int]:
        return {*running_nodes(folder).values(), *running_web_servers(folder).values()}

    with detached_up(user, "--restart", "--web"):
        eventually(lambda: cluster_ready(cluster), "all nodes are ready")
        for port in range(first, first + 3):
            wait_ready(f"http://127.0.0.1:{port}")
        before = pids()
        user.run(*shlex.split(command))
        assert cluster_ready(cluster)
        assert len(before) == len(pids()) == 6
        assert not pids() & before
        vote_on_page(f"http://127.0.0.1:{first}", folder)


def test_the_only_node_of_a_plain_up_is_restarted_and_a_failure_is_explained(
    tmp_path: Path,
) -> None:
    cluster = LocalCluster(tmp_path / "cluster", nodes=1)
    user = User(tmp_path)
    assert "quorate up cluster" in user.run("node", "restart", "n1", status=LOCAL_ERROR).stderr
    with detached_up(user):
        [node] = user.ask("node", "restart", "n1")["nodes"]
        assert running_nodes(cluster.folder) == {"n1": node["pid"]}
        assert not node["has_new_supervisor"]
        assert cluster_ready(cluster)
        assert "n1 is restarting" in (cluster.folder / "logs/up.log").read_text()

        refusal = user.run("node", "restart", "n1", "--web", status=LOCAL_ERROR)
        assert "leave out --web" in refusal.stderr
        (cluster.folder / "nodes/n1/node.key").chmod(0o644)
        assert "chmod 600" in user.run("node", "restart", "n1", status=NOT_DONE).stderr


def test_a_node_that_is_not_ready_ends_the_restarts(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "cluster", nodes=2)
    user = User(tmp_path)
    with detached_up(user):
        user.run("chaos", "kill", "n2")
        failure = user.run("node", "restart", "n1", "n2", "--timeout", "1", status=NOT_DONE)
        assert "n1 runs again, but is not ready" in failure.stderr
        assert list(running_nodes(cluster.folder)) == ["n1"]
        user.run("node", "restart", "n2")  # a node that is down is started


def test_a_restart_that_takes_the_majority_away_needs_confirmation(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "cluster", nodes=3)
    user = User(tmp_path)
    with detached_up(user):
        user.run("chaos", "kill", "n3")
        before = running_nodes(cluster.folder)
        refusal = user.run("node", "restart", "n1", status=2)
        assert "without n3, no majority is left" in refusal.stderr
        assert "--yes" in refusal.stderr
        assert running_nodes(cluster.folder) == before

        user.run("node", "restart", "n1", "--yes")
        assert running_nodes(cluster.folder)["n1"] != before["n1"]
        user.run("node", "restart", "n3", "n2")
        assert running_nodes(cluster.folder)["n2"] != before["n2"]


def test_up_ends_when_its_folder_is_moved_and_runs_in_the_new_place(tmp_path: Path) -> None:
    cluster = LocalCluster(User(tmp_path).at("old").folder / "cluster", nodes=1)
    moved = User(tmp_path)
    with detached_up(User(cluster.folder.parent), "--restart"):
        cluster.folder.rename(tmp_path / "cluster")
        try:
            log = tmp_path / "cluster/logs/up.log"
            eventually(lambda: "in its new place" in log.read_text(), "`up` says what to do")
            assert not cluster.folder.exists()
            moved.run("down", "cluster")
            with detached_up(moved):
                [node] = json.loads((tmp_path / "cluster/run.json").read_text())["nodes"]
                assert running_nodes(tmp_path / "cluster") == {"n1": node["pid"]}
        finally:
            (tmp_path / "cluster").rename(cluster.folder)

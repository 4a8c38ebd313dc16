"""What nodes have to do with one another, whatever strangers, proxies and old copies are about."""

import os
import resource
import shutil
import signal
import socket
import tomllib
from collections.abc import Generator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

import grpc
import pytest
import tomli_w
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_cli.main import main
from quorate_proto.v1 import cluster_pb2, cluster_pb2_grpc, roll_pb2, roll_pb2_grpc
from quorate_replication.storage.check import inspect_folder
from quorate_replication.storage.disk import OsDisk
from support.nodes.cluster import LocalCluster, eventually

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

EXIT_UNFIT = 6
OFTEN = 20  # log entries between snapshots
NOWHERE = "127.0.0.77"  # clients may reach the nodes there, and the nodes can't


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Generator[LocalCluster]:
    """Nodes with a proxy in their environment, and clients' addresses that they can't dial."""
    made = LocalCluster(tmp_path_factory.mktemp("peers") / "cluster")
    for name in made.names:
        with settings(made.folder / "nodes" / name) as config:
            config["raft"] = {"snapshot_entries": OFTEN}
            for member in config["members"]:
                member["client"] = member["client"].replace("127.0.0.1", NOWHERE)
    with pytest.MonkeyPatch.context() as environment:
        for name in ("http_proxy", "https_proxy", "grpc_proxy", "all_proxy"):
            environment.setenv(name, "http://127.0.0.1:9")
            environment.setenv(name.upper(), "http://127.0.0.1:9")
        for name in ("no_proxy", "no_grpc_proxy", "NO_PROXY"):
            environment.delenv(name, raising=False)
        for name in made.names:
            made.start(name)
    try:
        made.wait_ready()
        yield made
    finally:
        made.__exit__(None, None, None)


@contextmanager
def settings(node: Path) -> Generator[dict[str, Any]]:
    """Yield a node's settings, to be changed."""
    config = node / "node.toml"
    changed = tomllib.loads(config.read_text())
    yield changed
    config.write_text(tomli_w.dumps(changed))


def said(cluster: LocalCluster, name: str) -> str:
    """Return the last line that a node wrote."""
    return cluster.log(name).read_text().rstrip().rsplit("\n", 1)[-1]


def register(channel: grpc.Channel, count: int = 2 * OFTEN) -> None:
    """Let so many entries into the log that a snapshot is due."""
    stub = roll_pb2_grpc.RollServiceStub(channel)
    key = Ed25519PrivateKey.generate().public_key().public_bytes_raw()
    for _ in range(count):
        number = os.urandom(16)
        voter = roll_pb2.RegisterVoterRequest(
            request_id=number, name=number.hex(), group="staff", public_key=key, same_key=True
        )
        stub.RegisterVoter(voter, timeout=20)


def stop_all(cluster: LocalCluster) -> None:
    """Stop all nodes at once."""
    for name in cluster.names:
        cluster.signal(name, signal.SIGTERM)
    for name in cluster.names:
        assert cluster.wait_exit(name) == 0


def test_nodes_become_ready_whatever_proxy_and_clients_addresses_there_are(
    cluster: LocalCluster,
) -> None:
    assert cluster.same_digest()


def test_a_stranger_learns_who_leads_and_who_is_ready_and_nothing_that_moves_with_a_ballot(
    cluster: LocalCluster,
) -> None:
    with cluster.channel("n1") as channel:
        stub = cluster_pb2_grpc.ClusterServiceStub(channel)
        request = cluster_pb2.GetClusterStatusRequest(include_digest=True)

        def all_are_ready() -> bool:
            return all(node.ready for node in stub.GetClusterStatus(request, timeout=10).nodes)

        # n1 repeats what it last heard, which may be that a peer was starting.
        eventually(all_are_ready, "n1 has heard that all are ready")
        nodes = [*stub.GetClusterStatus(request, timeout=10).nodes]
        nodes.append(stub.GetNodeStatus(cluster_pb2.GetNodeStatusRequest(), timeout=10).node)
    told = {field.name for node in nodes for field, _ in node.ListFields()}
    assert told == {
        *("name", "client_endpoint", "reachable", "role", "leader_name", "ready", "clock")
    }
    for role in ("operator", "registrar"):
        with cluster.officer_channel("n1", role) as channel:
            stub = cluster_pb2_grpc.ClusterServiceStub(channel)
            reply = stub.GetClusterStatus(cluster_pb2.GetClusterStatusRequest(), timeout=10)
        assert all(node.commit_index for node in reply.nodes)


def test_a_node_that_restarts_while_strangers_hold_all_descriptors_becomes_ready(
    cluster: LocalCluster,
) -> None:
    """And none ends, though snapshots are due all the time."""
    with cluster.officer_channel("n2", "registrar") as channel, ExitStack() as strangers:
        register(channel, 1)
        for name in ("n2", "n3"):
            process = cluster.processes[name].pid
            used = max(int(each.name) for each in Path(f"/proc/{process}/fd").iterdir())
            limits = resource.prlimit(process, resource.RLIMIT_NOFILE)
            assert limits[0] == limits[1], "the soft limit was not raised"
            resource.prlimit(process, resource.RLIMIT_NOFILE, (used + 30, limits[1]))
            strangers.callback(resource.prlimit, process, resource.RLIMIT_NOFILE, limits)
        cluster.stop("n1")
        for name in ("n2", "n3"):
            host, _, port = cluster.endpoints[name].rpartition(":")
            for _ in range(60):
                with suppress(OSError):
                    idle = socket.create_connection((host, int(port)), timeout=1)
                    strangers.enter_context(idle)
        cluster.start("n1")
        cluster.wait_ready("n1")
        register(channel)
        for name in ("n2", "n3"):
            assert cluster.processes[name].poll() is None, said(cluster, name)
    cluster.wait_ready()


def test_core_dumps_are_off_and_files_private_under_any_umask(cluster: LocalCluster) -> None:
    cluster.stop("n1")
    (cluster.data("n1") / "lock").unlink()
    before = os.umask(0)
    try:
        cluster.start("n1")
    finally:
        os.umask(before)
    cluster.wait_ready("n1")
    pid = cluster.processes["n1"].pid
    assert resource.prlimit(pid, resource.RLIMIT_CORE) == (0, 0)
    assert {path.stat().st_mode & 0o077 for path in cluster.data("n1").iterdir()} == {0}


def test_a_private_key_that_others_can_read_is_refused(cluster: LocalCluster) -> None:
    key = cluster.folder / "nodes/n1/node.key"
    cluster.stop("n1")
    key.chmod(0o644)
    cluster.start("n1")
    assert cluster.wait_exit("n1") == EXIT_UNFIT
    assert f"chmod 600 {key}" in said(cluster, "n1")
    key.chmod(0o600)
    cluster.start("n1")
    cluster.wait_ready("n1")


# ------------------------------------------------------------------ copies of a folder


def test_an_older_copy_of_a_folder_that_is_put_back_is_turned_away(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    cluster.stop("n1")
    shutil.copytree(cluster.data("n1"), tmp_path / "old")
    cluster.start("n1")
    cluster.wait_ready("n1")
    cluster.stop("n1")
    cluster.data("n1").rename(tmp_path / "newest")
    (tmp_path / "old").rename(cluster.data("n1"))
    for _ in range(3):  # a container is started again whatever its status was
        cluster.start("n1")
        assert cluster.wait_exit("n1") == EXIT_UNFIT
    assert "older copy" in said(cluster, "n1")
    shutil.rmtree(cluster.data("n1"))
    (tmp_path / "newest").rename(cluster.data("n1"))  # the way out that it names
    cluster.start("n1")
    cluster.wait_ready("n1")


def test_a_copy_that_runs_beside_its_node_is_turned_away_and_the_node_goes_on(
    cluster: LocalCluster,
) -> None:
    shutil.copytree(cluster.folder / "nodes/n1", cluster.folder / "nodes/clone")
    with settings(cluster.folder / "nodes/clone") as config:
        for whom, address in config["listen"].items():
            config["listen"][whom] = f"127.0.3.1:{address.rpartition(':')[2]}"
    cluster.start("clone")
    assert cluster.wait_exit("clone") == EXIT_UNFIT
    assert "another copy of it runs elsewhere" in said(cluster, "clone")
    assert cluster.is_ready("n1")


def test_a_cluster_whose_folders_were_all_copied_while_it_was_stopped_starts_from_them(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    stop_all(cluster)
    for name in cluster.names:
        shutil.copytree(cluster.data(name), tmp_path / name)
        cluster.start(name)
    cluster.wait_ready()
    stop_all(cluster)
    for name in cluster.names:
        shutil.rmtree(cluster.data(name))
        shutil.copytree(tmp_path / name, cluster.data(name))
        cluster.start(name)
    cluster.wait_ready()


def test_after_a_stop_every_flipped_bit_is_noticed_by_the_check_and_the_start(
    cluster: LocalCluster, capfd: pytest.CaptureFixture[str]
) -> None:
    with cluster.officer_channel("n1", "registrar") as channel:
        register(channel)
    cluster.stop("n1")
    data = cluster.data("n1")
    files = [path for path in data.iterdir() if path.is_file() and path.name != "lock"]
    assert {path.name.partition("-")[0] for path in files} == {"member.json", "journal", "snapshot"}
    for path in files:
        whole = path.read_bytes()
        step, end = max(1, len(whole) // 12), len(whole)
        places = {*range(0, end, step), *range(end - 60, end, 5)}
        for place in places:
            flipped = bytearray(whole)
            flipped[place] ^= 1 << place % 8
            path.write_bytes(flipped)
            (problem, *_) = inspect_folder(OsDisk(data)).problems  # none: it was not noticed
            assert path.name in problem
        path.write_bytes(whole)
    newest = max(files, key=lambda path: (path.name.startswith("journal-"), path.name))
    whole = newest.read_bytes()
    newest.write_bytes(whole[:-1] + bytes([whole[-1] ^ 1]))  # after a crash: a torn tail
    assert main(["node", "check", str(data)]) == 1
    assert newest.name in capfd.readouterr().out
    cluster.start("n1")
    assert cluster.wait_exit("n1") == EXIT_UNFIT
    assert newest.name in said(cluster, "n1")
    newest.write_bytes(whole)
    assert inspect_folder(OsDisk(data)).ok
    cluster.start("n1")
    cluster.wait_ready("n1")

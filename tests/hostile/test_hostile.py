"""Honest voters and officers are served, whatever anonymous clients do at the voters' ports."""

import subprocess
import sys
from collections.abc import Iterator

import pytest

from hostile.attacks import ATTACKS
from hostile.nodes import MEMORY_BYTES, SmallNodes, attacked
from hostile.voter import TIMEOUT_S, HonestVoter
from quorate_proto.v1 import roll_pb2, roll_pb2_grpc
from support.nodes.cluster import eventually
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]

BALLOTS = 2  # in each of three ways
LOG_BYTES = 8000  # that all strangers of one attack together may write
CALM_DESCRIPTORS = 150


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SmallNodes]:
    nodes = SmallNodes(tmp_path_factory.mktemp("hostile") / "cluster")
    try:
        with nodes:
            yield nodes
    finally:
        nodes.remove_groups()


@pytest.fixture(scope="module")
def voter(cluster: SmallNodes) -> Iterator[HonestVoter]:
    honest = HonestVoter(cluster.folder)
    yield honest
    honest.close()


def test_the_nodes_live_in_512_mb(cluster: SmallNodes, voter: HonestVoter) -> None:
    voter.cast(BALLOTS)
    for name in cluster.names:
        assert cluster.is_ready(name)
        assert 0 < cluster.peak_bytes(name) < MEMORY_BYTES


def test_the_kernel_holds_each_node_to_512_mb(cluster: SmallNodes) -> None:
    if not cluster.is_limited:
        pytest.skip("making a cgroup for a node's memory needs root")
    for name in cluster.names:
        assert cluster.limit_bytes(name) == MEMORY_BYTES


@pytest.mark.timeout((BALLOTS + 2) * TIMEOUT_S)
@pytest.mark.parametrize("attack", first_in_gate(ATTACKS))
def test_an_honest_voter_gets_through(cluster: SmallNodes, voter: HonestVoter, attack: str) -> None:
    pids = {name: process.pid for name, process in cluster.processes.items()}
    written = {name: cluster.log(name).stat().st_size for name in cluster.names}
    with attacked(cluster.folder, attack):
        voter.cast(BALLOTS)
        an_officer_reads_the_roll(cluster)
        the_health_check_says_ready(cluster)
    cluster.wait_ready()
    assert pids == {name: process.pid for name, process in cluster.processes.items()}
    for name in cluster.names:
        assert cluster.peak_bytes(name) < MEMORY_BYTES
        assert cluster.log(name).stat().st_size - written[name] < LOG_BYTES
        eventually(lambda name=name: cluster.descriptors(name) < CALM_DESCRIPTORS, "all have gone")  # type: ignore[misc]


def an_officer_reads_the_roll(cluster: SmallNodes) -> None:
    with cluster.officer_channel("n1", "registrar") as channel:
        stub = roll_pb2_grpc.RollServiceStub(channel)
        roll = stub.ListVoters(roll_pb2.ListVotersRequest(), timeout=TIMEOUT_S)
    assert [person.name for person in roll.voters] == ["ann"]


def the_health_check_says_ready(cluster: SmallNodes) -> None:
    config = cluster.folder / "nodes/n1/node.toml"
    command = [sys.executable, "-m", "quorate_node.commands.health", "--config", str(config)]
    said = subprocess.run(command, check=False, capture_output=True, text=True)
    assert (said.returncode, said.stdout) == (0, "n1 is ready\n")

"""Local fault injection, with fake nodes, real signals and real firewall rules."""

import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import suppress
from itertools import combinations
from pathlib import Path

import pytest

from quorate_client.errors import LocalError, NotDone
from quorate_client.profile import Profile
from quorate_operations.chaos.local import (
    CHAIN,
    LocalTarget,
    Peer,
    check_distinct,
    cut_pairs,
    drop_rules,
    read_peers,
)
from quorate_operations.chaos.model import Fault, Repair
from quorate_operations.processes.process_table import running_nodes
from quorate_operations.processes.run_file import RunEntry, RunFile
from quorate_operations.provision import plan_cluster, provision
from support.hosts.firewall import lines_about, needs_iptables
from support.nodes.cluster import eventually, free_ports
from support.processes.fake_processes import like_a_node

NAMES = ("n1", "n2", "n3")


class Cluster:
    """A cluster's folder; its nodes sleep."""

    def __init__(self, folder: Path, host: str = "127.0.0.1") -> None:
        self.folder = folder
        provision(folder, plan_cluster(nodes=3, client_port=free_ports(210), host=host))
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.machine = LocalTarget(folder, Profile.load(folder), "mend it")

    def start(self) -> None:
        for name in NAMES:
            self.processes[name] = sleeper(self.folder / "nodes" / name / "node.toml")
        pids = {name: process.pid for name, process in self.processes.items()}
        eventually(lambda: running_nodes(self.folder) == pids, "their command lines are there")

    def note(self, pids: dict[str, int]) -> None:
        """Write run.json."""
        RunFile(self.folder).write(
            "", [RunEntry(name, "", None, pids.get(name), "") for name in NAMES]
        )

    def end(self) -> None:
        for process in self.processes.values():
            end(process)


def sleeper(config: Path) -> subprocess.Popen[bytes]:
    """Start a process that looks like a node with that configuration."""
    return subprocess.Popen(like_a_node(config), start_new_session=True)


def end(process: subprocess.Popen[bytes]) -> None:
    with suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    cluster = Cluster(tmp_path / "c")
    cluster.start()
    yield cluster
    cluster.end()


def found(tool: str, **_: str) -> str:
    return f"/usr/sbin/{tool}"


def states(machine: LocalTarget) -> dict[str, str]:
    return {state.name: state.state for state in machine.states()}


def test_a_node_is_killed_whatever_it_does(cluster: Cluster) -> None:
    cluster.machine.pause("n2")
    broken = cluster.machine.kill("n2")
    assert broken.what == f"killed n2 (pid {cluster.processes['n2'].pid})"
    assert cluster.processes["n2"].wait(timeout=30) == -signal.SIGKILL
    assert states(cluster.machine) == {"n1": "running", "n2": "down", "n3": "running"}


def test_no_node_is_killed_if_one_of_several_is_down(cluster: Cluster) -> None:
    end(cluster.processes["n2"])
    with pytest.raises(NotDone, match="n2 is down already"):
        cluster.machine.kill("n1", "n2")
    assert cluster.processes["n1"].poll() is None


def test_start_beside_unsupervised_nodes_names_the_command_for_one_node(cluster: Cluster) -> None:
    end(cluster.processes["n2"])
    with pytest.raises(LocalError, match=r"quorate node run --cluster \S+ --name n2"):
        cluster.machine.start()
    assert not list(cluster.folder.glob("nodes/*/start-requested"))


@pytest.mark.long
def test_a_stopped_node_is_not_killed_or_paused(cluster: Cluster) -> None:
    end(cluster.processes["n2"])
    for do in (cluster.machine.kill, cluster.machine.pause):
        with pytest.raises(NotDone, match="n2 is down already"):
            do("n2")


@pytest.mark.long
def test_a_paused_node_stays_paused_until_heal(cluster: Cluster) -> None:
    for _ in range(2):
        cluster.machine.pause("n1")
    eventually(lambda: states(cluster.machine)["n1"] == "paused", "n1 is paused")
    assert states(cluster.machine) == {"n1": "paused", "n2": "running", "n3": "running"}
    assert cluster.machine.heal().resumed == ("n1",)
    eventually(lambda: states(cluster.machine)["n1"] == "running", "n1 runs")
    assert cluster.machine.heal() == Repair()


def test_no_process_but_this_folders_nodes_is_signalled(cluster: Cluster, tmp_path: Path) -> None:
    cluster.end()
    outsider = sleeper(tmp_path / "another" / "node.toml")
    try:
        cluster.note({"n1": outsider.pid, "n2": os.getpid()})
        for name in NAMES:
            for do in (cluster.machine.kill, cluster.machine.pause):
                with pytest.raises(LocalError, match=r"no node of .* runs"):
                    do(name)
        assert outsider.poll() is None
    finally:
        end(outsider)


def test_a_stopped_cluster_gets_a_hint_to_start_it(tmp_path: Path) -> None:
    machine = Cluster(tmp_path / "a b").machine
    with pytest.raises(LocalError, match=r"quorate up '.*/a b'"):
        machine.check_running()
    assert states(machine) == dict.fromkeys(NAMES, "down")


def test_a_folder_is_found_through_another_path(cluster: Cluster, tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(cluster.folder)
    profile = Profile.load(cluster.folder)
    for way in (tmp_path / "link", tmp_path / "c" / "nodes" / ".."):
        assert states(LocalTarget(way, profile, "")) == dict.fromkeys(NAMES, "running")


@needs_iptables
def test_a_cut_shows_on_both_sides_and_any_process_can_heal_it(cluster: Cluster) -> None:
    broken = cluster.machine.cut("n3", "n1")
    assert broken == Fault("partition", ("n3", "n1"), "cut n3 off from n1", broken.follows)
    someone_else = LocalTarget(cluster.folder, Profile.load(cluster.folder), "")
    try:
        shown = {state.name: state.cut_off_from for state in someone_else.states()}
        assert shown == {"n1": ("n3",), "n2": (), "n3": ("n1",)}
    finally:
        mended = someone_else.heal()
    assert mended.joined == (("n1", "n3"),)
    assert someone_else.heal() == Repair()


@needs_iptables
def test_a_node_is_cut_off_from_all_the_others(cluster: Cluster) -> None:
    cluster.machine.cut_off("n2")
    try:
        shown = {state.name: state.cut_off_from for state in cluster.machine.states()}
    finally:
        mended = cluster.machine.heal()
    assert shown == {"n1": ("n2",), "n2": ("n1", "n3"), "n3": ("n2",)}
    assert mended.joined == (("n1", "n2"), ("n2", "n3"))


@needs_iptables
def test_the_cuts_of_another_cluster_are_left_alone(cluster: Cluster, tmp_path: Path) -> None:
    other = Cluster(tmp_path / "other")
    other.machine.cut("n1", "n2")
    try:
        cluster.machine.cut("n1", "n2")
        assert cluster.machine.heal().joined == (("n1", "n2"),)
        assert other.machine.states()[0].cut_off_from == ("n2",)
    finally:
        assert other.machine.heal().joined == (("n1", "n2"),)


@needs_iptables
def test_a_cluster_without_peer_addresses_of_its_own_is_not_cut(tmp_path: Path) -> None:
    machine = Cluster(tmp_path / "c", host="127.0.0.9").machine
    before = lines_about(CHAIN)
    with pytest.raises(LocalError, match="no loopback addresses of their own"):
        machine.cut("n1", "n2")
    with pytest.raises(LocalError, match="no loopback addresses of their own"):
        machine.cut_off("n1")
    assert lines_about(CHAIN) == before


@pytest.mark.long
def test_cuts_are_unknown_without_root(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster.machine.pause("n1")
    monkeypatch.setattr("shutil.which", found)
    monkeypatch.setattr("os.geteuid", lambda: 1000)
    assert [state.cut_off_from for state in cluster.machine.states()] == [None] * 3
    eventually(lambda: states(cluster.machine)["n1"] == "paused", "n1 is paused")
    mended = cluster.machine.heal()
    assert mended.resumed == ("n1",)
    assert "needs root" in str(mended.unknown)


PEERS = {f"n{i}": Peer(f"127.0.1.{i}", 7600 + i) for i in (1, 2, 3)}


def test_a_new_cluster_has_peers_that_can_be_told_apart(tmp_path: Path) -> None:
    provision(tmp_path / "c", plan_cluster(nodes=3, client_port=7401))
    peers = read_peers(tmp_path / "c/nodes/n2/node.toml")
    assert peers == PEERS
    check_distinct(peers, tmp_path)


@pytest.mark.parametrize("host", ["127.0.0.9", "localhost", "10.0.0.1", "::1"])
def test_a_cluster_whose_peers_share_a_host_cannot_be_cut(tmp_path: Path, host: str) -> None:
    provision(tmp_path / "c", plan_cluster(nodes=3, client_port=7401, host=host))
    with pytest.raises(LocalError, match="no loopback addresses of their own"):
        check_distinct(read_peers(tmp_path / "c/nodes/n1/node.toml"), tmp_path)


def test_peers_elsewhere_cannot_be_cut_here(tmp_path: Path) -> None:
    with pytest.raises(LocalError, match="no loopback addresses of their own"):
        check_distinct({"n1": Peer("10.0.0.1", 1), "n2": Peer("10.0.0.2", 1)}, tmp_path)


@pytest.mark.parametrize("text", ["", "members = 1", "members = [{}]", "\x00", "[[members]]"])
def test_a_broken_configuration_is_named(tmp_path: Path, text: str) -> None:
    (tmp_path / "node.toml").write_text(text)
    with pytest.raises(LocalError, match=r"node\.toml"):
        read_peers(tmp_path / "node.toml")


def test_a_cut_matches_both_addresses_and_the_listeners_port() -> None:
    assert drop_rules(PEERS["n1"], PEERS["n2"]) == {
        "-s 127.0.1.1/32 -d 127.0.1.2/32 -p tcp -m tcp --dport 7602",
        "-s 127.0.1.2/32 -d 127.0.1.1/32 -p tcp -m tcp --sport 7602",
        "-s 127.0.1.2/32 -d 127.0.1.1/32 -p tcp -m tcp --dport 7601",
        "-s 127.0.1.1/32 -d 127.0.1.2/32 -p tcp -m tcp --sport 7601",
    }


def test_a_cut_is_recognised_among_the_rules_of_others() -> None:
    possible = {(a, b): drop_rules(PEERS[a], PEERS[b]) for a, b in combinations(PEERS, 2)}
    others = drop_rules(Peer("127.0.1.1", 8601), Peer("127.0.1.2", 8602))  # another cluster
    assert cut_pairs(others, possible) == []
    assert cut_pairs(others | possible["n2", "n3"], possible) == [("n2", "n3")]

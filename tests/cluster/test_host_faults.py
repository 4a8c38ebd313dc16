"""Real nodes on a host that moves their files, stops reading their logs, or lets a call hang."""

import asyncio
import json
import os
import shutil
import signal
import subprocess
import time
from contextlib import ExitStack, suppress
from urllib.request import urlopen

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import CastBallotOutcome, Client, Profile, QuorateError
from quorate_common.watchdog import EXIT_STUCK
from support.disks.displacing import aside, delete, empty, move, replace_with_copy
from support.nodes.cluster import TIMEOUT_S, LocalCluster, eventually, free_ports
from support.nodes.one_ballot import prepare_ballot
from support.processes import programs
from support.processes.pipes import full_pipe

pytestmark = [pytest.mark.cluster, pytest.mark.long]

EXIT_UNFIT = 6
NEVER_CAMPAIGNING = (
    "env",
    "QUORATE_NODE_RAFT__ELECTION_TIMEOUT_MIN_S=30",
    "QUORATE_NODE_RAFT__ELECTION_TIMEOUT_MAX_S=60",
)
extended = pytest.mark.extended


def new_ballot(cluster):
    return asyncio.run(prepare_ballot(Profile.load(cluster.folder)))


def assert_counted(ballot):
    assert asyncio.run(ballot.cast(TIMEOUT_S)) is CastBallotOutcome.COUNTED


def last_line(cluster, name):
    return cluster.log(name).read_text().splitlines()[-1]


# ------------------------------------------------------------------ files that leave their paths


@pytest.mark.parametrize(
    ("name", "displace"),
    [
        (".", move),
        pytest.param(".", replace_with_copy, marks=extended),
        pytest.param("member.json", move, marks=extended),
        pytest.param("receipts", move, marks=extended),
        pytest.param("receipts/key.pem", move, marks=extended),
        pytest.param("receipts/statements", replace_with_copy, marks=extended),
        pytest.param("records", move, marks=extended),
    ],
)
def test_an_idle_node_stops_and_works_again_once_its_files_are_back(tmp_path, name, displace):
    with LocalCluster(tmp_path / "c", nodes=1) as cluster:
        ballot = new_ballot(cluster)
        path = cluster.data("n1") / name
        displace(path)
        assert cluster.wait_exit("n1") == EXIT_UNFIT
        assert "Put the node's data back" in last_line(cluster, "n1")

        if path.exists():
            delete(path)
        else:  # Docker starts it again at once
            cluster.start("n1")
            assert cluster.wait_exit("n1") == EXIT_UNFIT
            assert "is missing: it was moved or deleted" in last_line(cluster, "n1")
            assert not path.exists()

        aside(path).rename(path)
        cluster.start("n1")
        assert_counted(ballot)
        assert not cluster.data("n1").with_suffix(".missing").exists()


def test_nodes_whose_folders_are_emptied_acknowledge_nothing_and_form_no_new_cluster(tmp_path):
    with LocalCluster(tmp_path / "c") as cluster:
        ballot = new_ballot(cluster)
        for name in cluster.names:
            empty(cluster.data(name))
        with pytest.raises(QuorateError):
            asyncio.run(ballot.cast(timeout_s=2))
        for name in cluster.names:
            assert cluster.wait_exit(name) == EXIT_UNFIT
            cluster.start(name)
        for name in cluster.names:
            assert cluster.wait_exit(name) == EXIT_UNFIT
            assert list(cluster.data(name).iterdir()) == []


@extended
@pytest.mark.parametrize("by_command", [False, True])
def test_a_node_whose_folder_is_lost_for_good_is_replaced_as_advised(tmp_path, by_command):
    with LocalCluster(tmp_path / "c") as cluster:
        assert_counted(new_ballot(cluster))
        delete(cluster.data("n1"))
        assert cluster.wait_exit("n1") == EXIT_UNFIT
        if by_command:
            config = cluster.folder / "nodes/n1/node.toml"
            assert programs.run("quorate-node", "replace", "--config", config).returncode == 0
            cluster.start("n1")
        else:
            cluster.start("n1", "--replace")
        cluster.wait_ready()
        assert cluster.same_digest()


@extended
def test_a_node_starts_with_what_is_left_once_its_note_is_removed_as_advised(tmp_path):
    with LocalCluster(tmp_path / "c", nodes=1) as cluster:
        ballot = new_ballot(cluster)
        delete(cluster.data("n1") / "records")
        cluster.wait_exit("n1")
        cluster.start("n1", "--replace")  # this is no new disk
        assert cluster.wait_exit("n1") == EXIT_UNFIT
        note = cluster.data("n1").with_suffix(".missing")
        assert f"delete {note}." in last_line(cluster, "n1")
        note.unlink()
        cluster.start("n1")
        assert_counted(ballot)


@extended
def test_the_newest_folder_starts_after_a_copy_of_the_running_disk_was_refused(tmp_path):
    with LocalCluster(tmp_path / "c") as cluster:
        leader = cluster.leader()
        follower, witness = (name for name in cluster.names if name != leader)
        cluster.stop(witness)
        cluster.start(witness, prefix=NEVER_CAMPAIGNING)
        cluster.wait_ready()
        data = cluster.data(follower)
        shutil.copytree(data, tmp_path / "copy")
        assert_counted(new_ballot(cluster))
        cluster.same_digest()
        cluster.kill(follower)
        move(data)
        (tmp_path / "copy").rename(data)

        def run_known_to_witness():
            member = json.loads((cluster.data(witness) / "member.json").read_text())
            return member["known"][follower]["run"]

        # Only the leader knows that the copy lacks entries. It answers last.
        newest_run = run_known_to_witness()
        cluster.signal(leader, signal.SIGSTOP)
        cluster.start(follower, prefix=NEVER_CAMPAIGNING)
        eventually(lambda: run_known_to_witness() != newest_run, "the other follower accepts it")
        cluster.signal(leader, signal.SIGCONT)
        assert cluster.wait_exit(follower) == EXIT_UNFIT
        assert "Use the newest folder" in last_line(cluster, follower)

        copys_run = run_known_to_witness()
        delete(data)
        aside(data).rename(data)
        cluster.start(follower)
        eventually(lambda: run_known_to_witness() != copys_run, "the newest folder is accepted")
        assert_counted(new_ballot(cluster))


# ------------------------------------------------------------------ output that nobody reads


@pytest.fixture
def start_unread():
    """Start a program whose output is a full pipe. It is killed after the test."""
    reader, writer = full_pipe()
    with ExitStack() as stack:
        stack.callback(os.close, reader)
        stack.callback(os.close, writer)

        def start(program, *arguments):
            command = [programs.installed(program), *arguments]
            process = subprocess.Popen(
                command, stdout=writer, stderr=writer, start_new_session=True
            )
            stack.callback(programs.kill_group, process)
            return process

        yield start


def test_a_node_and_a_voting_site_serve_and_stop_while_nobody_reads_their_logs(
    tmp_path, start_unread
):
    cluster = LocalCluster(tmp_path / "c", nodes=1)
    port = free_ports(1)
    site_config = cluster.folder / "site.toml"
    site_config.write_text(f'cluster = "cluster.toml"\nlisten = "127.0.0.1:{port}"\n')
    node = start_unread("quorate-node", "--config", cluster.folder / "nodes/n1/node.toml")
    site = start_unread("quorate-web", "--config", site_config)
    eventually(lambda: cluster.status("n1"), "the node answers")
    assert_counted(new_ballot(cluster))

    def is_served():
        with suppress(OSError), urlopen(f"http://127.0.0.1:{port}/about", timeout=5):
            return True
        return False

    eventually(is_served, "the site answers")
    for process in (site, node):
        process.terminate()
    assert [site.wait(TIMEOUT_S), node.wait(TIMEOUT_S)] == [0, 0]


@extended
def test_up_restarts_a_node_while_its_output_is_paused(tmp_path, start_unread):
    cluster = LocalCluster(tmp_path / "c", nodes=1)
    up = start_unread("quorate", "up", cluster.folder, "--restart")
    try:
        eventually(lambda: cluster.status("n1"), "the node answers")
        ballot = new_ballot(cluster)
        (node,) = json.loads((cluster.folder / "run.json").read_text())["nodes"]
        os.kill(node["pid"], signal.SIGKILL)
        assert_counted(ballot)
    finally:
        up.terminate()
        up.wait(TIMEOUT_S)


# ------------------------------------------------------------------ calls that hang

HANGING_HOST = """
import os, threading, time
from quorate_common import watchdog

watchdog.TICK_S = 0.25
real_call = os.{call}

def call(*arguments, **options):
    while threading.current_thread().name == "{thread}" and os.access("{flag}", os.F_OK):
        time.sleep(0.1)
    return real_call(*arguments, **options)

os.{call} = call
"""


def start_on_hanging_host(cluster, thread="raft", call="fdatasync"):
    """Start n1 with a watchdog of 3 s. Return the file that makes the thread's call hang."""
    flag = cluster.folder / "hang"
    site = HANGING_HOST.format(thread=thread, call=call, flag=flag)
    (cluster.folder / "sitecustomize.py").write_text(site)
    cluster.stop("n1")
    cluster.start("n1", prefix=("env", f"PYTHONPATH={cluster.folder}"))
    cluster.wait_ready()
    return flag


@pytest.mark.parametrize(
    ("thread", "call", "name"),
    [
        ("raft", "fdatasync", "the Raft thread"),
        pytest.param("MainThread", "lstat", "the event loop", marks=extended),
    ],
)
def test_a_stuck_node_exits_and_says_where(tmp_path, thread, call, name):
    with LocalCluster(tmp_path / "c", nodes=1) as cluster:
        flag = start_on_hanging_host(cluster, thread, call)
        ballot = new_ballot(cluster)
        flag.touch()
        cluster.status("n1")  # this looks at files in the event loop
        with pytest.raises(QuorateError):
            asyncio.run(ballot.cast(timeout_s=1))
        assert cluster.wait_exit("n1") == EXIT_STUCK
        assert f"{name} was stuck" in last_line(cluster, "n1")
        assert "sitecustomize.py" in cluster.log("n1").read_text()


@extended
@pytest.mark.parametrize(
    ("thread", "name"),
    [("receipts", "the receipts thread"), ("raft-background_0", "the snapshot thread")],
)
def test_a_node_exits_when_a_worker_thread_is_stuck(tmp_path, thread, name):
    cluster = LocalCluster(tmp_path / "c", nodes=1)
    (cluster.folder / "hang").touch()
    site = HANGING_HOST.format(thread=thread, call="fdatasync", flag=cluster.folder / "hang")
    (cluster.folder / "sitecustomize.py").write_text(site)
    settings = (f"PYTHONPATH={cluster.folder}", "QUORATE_NODE_RAFT__SNAPSHOT_ENTRIES=10")
    cluster.start("n1", prefix=("env", *settings))
    with ExitStack() as stack:
        stack.push(cluster)
        # A new node begins its signed log at once, and writes a snapshot after ten entries.
        eventually(lambda: cluster.status("n1"), "the node answers")
        with suppress(QuorateError), Client(cluster.folder, timeout_s=2) as client:
            for number in range(10):
                key = Ed25519PrivateKey.generate().public_key()
                client.register_voter(f"voter {number}", group="members", key=key)
        assert cluster.wait_exit("n1") == EXIT_STUCK
    assert f"{name} was stuck" in last_line(cluster, "n1")


@extended
def test_a_pause_of_the_whole_node_does_not_count_as_stuck(tmp_path):
    with LocalCluster(tmp_path / "c", nodes=1) as cluster:
        start_on_hanging_host(cluster)
        cluster.signal("n1", signal.SIGSTOP)
        time.sleep(4)  # the fault itself: longer than the watchdog's limit
        cluster.signal("n1", signal.SIGCONT)
        assert_counted(new_ballot(cluster))
        assert cluster.stop("n1") == 0

"""A pause of the whole process is not taken for a slow disk, and a slow disk is still noticed."""

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

import support

pytestmark = pytest.mark.long
DELAY_S = 1.0

MEMBER = """
import asyncio, json, logging, os, signal, sys, time
from pathlib import Path

from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.raft.thread import RaftEngine
from quorate_replication.runtime import RaftOptions
from support.nodes.cluster import free_ports
from support.raft.peers import CLUSTER_ID, found, peer_certificates, roster_of
from support.raft.single_raft_node import batch

folder, cause, delay_s = Path(sys.argv[1]), sys.argv[2], float(sys.argv[3])


def delayed_sync(_descriptor):
    os.fdatasync = lambda _descriptor: None
    if cause == "pause":
        signal.raise_signal(signal.SIGSTOP)
    else:
        time.sleep(delay_s)


async def main():
    data = folder / "data"
    data.mkdir()
    found(data, "n1", ["n1"])
    address = f"127.0.0.1:{free_ports(1)}"
    tls = peer_certificates(folder, ["n1"])["n1"]
    options = RaftOptions(CLUSTER_ID, "n1", roster_of(["n1"], {"n1": address}), address, data, tls)
    os.fdatasync = lambda _descriptor: None  # so that this machine's own disk plays no part
    engine = RaftEngine(options, ElectionMachine(), lambda: None)
    await engine.start()
    while not engine.status.caught_up:
        await asyncio.sleep(0.01)

    node = engine._driver._node
    extras_s = []
    synced = node.timeouts.synced

    def note_sync(took_s):
        synced(took_s)
        extras_s.append(node.timeouts.extra_s)

    def delay_next_sync(_state):
        node.timeouts.synced = note_sync
        os.fdatasync = delayed_sync
        engine._driver.submit(batch(), lambda _result: None)

    engine.inspect(delay_next_sync)
    while not extras_s:
        await asyncio.sleep(0.01)
    await engine.stop()
    print(json.dumps(max(extras_s)))


logging.basicConfig()
asyncio.run(main())
"""


def run_member(folder, cause):
    """Delay one sync of a member. Return its log, and by how much its timeouts grew."""
    command = [sys.executable, "-c", MEMBER, str(folder), cause, str(DELAY_S)]
    environment = os.environ | {"PYTHONPATH": str(Path(support.__file__).parents[1])}
    with subprocess.Popen(
        command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as member:
        if cause == "pause":
            os.waitpid(member.pid, os.WUNTRACED)
            time.sleep(DELAY_S)  # the fault itself
            member.send_signal(signal.SIGCONT)
        output, log = member.communicate()
    assert member.returncode == 0, log
    return log, json.loads(output)


def test_pause_during_a_sync_neither_blames_the_disk_nor_extends_the_timeouts(tmp_path):
    log, extra_s = run_member(tmp_path, "pause")
    assert "disk" not in log
    assert extra_s == 0


def test_slow_sync_is_logged_and_extends_the_timeouts(tmp_path):
    log, extra_s = run_member(tmp_path, "disk")
    assert "the disk took" in log
    assert extra_s > 0

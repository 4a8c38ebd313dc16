"""`workers = N`: several processes behind one port."""

import os
import signal
import socket
from pathlib import Path
from urllib.request import urlopen

import pytest

from support.nodes.cluster import TIMEOUT_S, eventually, free_ports
from support.processes import programs
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long
NO_CLUSTER = 'cluster_id = "ab"\nlab = true\n[[nodes]]\nname = "n1"\nclient = "127.0.0.1:1"\n'


def children(pid):
    found = set()
    for stat in Path("/proc").glob("[0-9]*/stat"):
        try:
            state, parent = stat.read_text().rpartition(")")[2].split()[:2]
        except OSError:
            continue
        if int(parent) == pid and state != "Z":
            found.add(int(stat.parent.name))
    return found


def is_closed(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) != 0


@pytest.mark.parametrize(
    ("by", "status"), first_in_gate([(signal.SIGTERM, 0), (signal.SIGKILL, -9)])
)
def test_dead_workers_are_replaced_and_all_end_with_their_parent(tmp_path, by, status):
    port, log = free_ports(1), tmp_path / "web.log"
    (tmp_path / "cluster.toml").write_text(NO_CLUSTER)
    config = tmp_path / "web.toml"
    config.write_text(f'cluster = "cluster.toml"\nlisten = "127.0.0.1:{port}"\nworkers = 2\n')
    server = programs.start("quorate-web", "--config", config, log=log)
    try:
        eventually(lambda: log.read_text().count("pages at") == 2, "both workers serve")
        first = children(server.pid)
        assert len(first) == 2
        for worker in first:
            os.kill(worker, signal.SIGKILL)
        eventually(lambda: log.read_text().count("pages at") == 4, "both are replaced")
        with urlopen(f"http://127.0.0.1:{port}/about", timeout=TIMEOUT_S) as response:
            assert response.status == 200
        server.send_signal(by)
        assert server.wait(TIMEOUT_S) == status
        eventually(lambda: is_closed(port), "no worker is left")
    finally:
        server.kill()
        server.wait()

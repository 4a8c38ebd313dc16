"""The folder of a cluster whose nodes are down, with data that a test puts on their disks."""

import json
from pathlib import Path

from quorate_operations.provision import plan_cluster, provision
from quorate_replication.storage.disk import OsDisk
from quorate_replication.storage.identity import NodeIdentity
from quorate_replication.storage.wal import WriteAheadLog
from support.nodes.cluster import free_ports
from support.raft.peers import roster_of
from support.raft.single_raft_node import entry


def cluster(tmp_path: Path, nodes: int = 3) -> Path:
    """Provision a cluster on unused ports, and return its folder."""
    first_port = free_ports(3 * nodes)
    plan = plan_cluster(
        nodes=nodes,
        client_port=first_port,
        officer_port=first_port + nodes,
        peer_port=first_port + 2 * nodes,
    )
    provision(tmp_path / "c", plan)
    return tmp_path / "c"


def kept(folder: Path, name: str, *terms: int) -> Path:
    """Give a node an identity and a log with one entry for each term. Return its data folder."""
    data = folder / "nodes" / name / "data"
    cluster_id = json.loads((data / "newborn.json").read_text())["cluster_id"]
    disk = OsDisk(data)
    names = {path.name for path in (folder / "nodes").iterdir()}
    identity = NodeIdentity.open(
        disk,
        cluster_id=cluster_id,
        name=name,
        listed=roster_of(names),
        fresh_incarnation=name.encode() * 8,
        replacing=False,
    )
    log = WriteAheadLog.open(disk, key=identity.incarnation)
    for index, term in enumerate(terms, start=1):
        log.append(entry(index, term))
    log.close()
    return data

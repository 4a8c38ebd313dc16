"""A cluster whose nodes do not run, with what they have left on their disks."""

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
    """Make one at addresses where nobody listens; return its folder."""
    first = free_ports(3 * nodes)
    plan = plan_cluster(
        nodes=nodes, client_port=first, officer_port=first + nodes, peer_port=first + 2 * nodes
    )
    provision(tmp_path / "c", plan)
    return tmp_path / "c"


def kept(folder: Path, name: str, *terms: int) -> Path:
    """Let a node have run whose log has one entry of each of these terms."""
    data = folder / "nodes" / name / "data"
    cluster_id = json.loads((data / "newborn.json").read_text())["cluster_id"]
    disk = OsDisk(data)
    names = {path.name for path in (folder / "nodes").iterdir()}
    member = NodeIdentity.open(
        disk,
        cluster_id=cluster_id,
        name=name,
        listed=roster_of(names),
        fresh_incarnation=name.encode() * 8,
        replacing=False,
    )
    journal = WriteAheadLog.open(disk, key=member.incarnation)
    for index, term in enumerate(terms, start=1):
        journal.append(entry(index, term))
    journal.close()
    return data

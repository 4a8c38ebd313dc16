"""Sealed ballots on real nodes: a leader dies while they are cast, and each is on the board."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from quorate_client import CastSealedBallotOutcome, Client, LocalError, SealedStage
from quorate_proto.v1.cluster_pb2 import GetClusterStatusRequest
from quorate_proto.v1.cluster_pb2_grpc import ClusterServiceStub
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_record.voters.ballot_file import BallotFile
from quorate_record.voters.verify import CheckState, check_abstention, verify
from support.nodes.cluster import LocalCluster, eventually
from support.sealed.on_nodes import Announced, announce

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NAME = "Board"
OPEN_S = 30.0


def vote(cluster: LocalCluster, held: Announced, name: str, folder: Path) -> Path:
    """Let somebody vote, and return her ballot's file once it is cast."""
    file = folder / f"{name}.ballot"
    with Client(cluster.folder) as client:
        election = client.get_sealed_election(NAME, e=held.definition.e)
        client.seal_vote(election, [[len(name) % 2]], file, by=held.voters[name])
        assert client.cast_sealed(file).is_cast
    return file


def test_every_ballot_that_was_cast_while_the_leader_died_is_found_on_the_board(
    tmp_path: Path,
) -> None:
    names = [f"voter {'x' * number}" for number in range(12)]
    with LocalCluster(tmp_path / "cluster") as cluster, Client(cluster.folder) as client:
        held = announce(client, NAME, [*names, "absent"], seconds=OPEN_S)
        with ThreadPoolExecutor(3) as pool:
            casting = [pool.submit(vote, cluster, held, name, tmp_path) for name in names]
            casting[0].result()
            leader = cluster.leader()
            cluster.kill(leader)
            files = [each.result() for each in casting]
        cluster.start(leader)
        again = tmp_path / "again.ballot"
        election = client.get_sealed_election(NAME)
        client.seal_vote(election, [[0]], again, by=held.voters[names[0]])
        second = client.cast_sealed(again)
        assert second.outcome == CastSealedBallotOutcome.ALREADY_CAST
        eventually(
            lambda: client.get_sealed_election(NAME).stage == SealedStage.OPENING,
            "the nodes agree on the board",
            2 * OPEN_S,
        )
        client.fetch_record(held.definition.e, tmp_path / "board.qrecord")
    record = archive.read((tmp_path / "board.qrecord").read_bytes())
    report, book = audit(record, e=held.definition.e)
    assert report.is_good, report.findings
    assert book is not None
    for name, file in zip(names, files, strict=True):
        found = verify(BallotFile.read(file.read_bytes()), held.numbers[name], book, report)
        assert [look.state for look in found.checks[:2]] == [CheckState.FOUND, CheckState.FOUND]
        assert found.is_good
    assert len(book.rows) == len(names)
    assert check_abstention(book, held.numbers["absent"]).state == CheckState.FOUND


def test_an_election_opens_while_a_node_is_down(tmp_path):
    with LocalCluster(tmp_path / "cluster") as cluster, Client(cluster.folder) as client:
        keys = {name: cluster.status(name).receipt_key for name in cluster.names}
        for name in cluster.names:
            eventually(lambda name=name: keys_known_at(cluster, name) == keys, "it has polled all")
        cluster.kill(cluster.leader())
        held = announce(client, NAME, ["ada"], seconds=3600)
        assert {node.name: node.key for node in held.definition.nodes} == keys
        vote(cluster, held, "ada", tmp_path)
        assert client.make_charter(bytes(16), bytes(32), ()).nodes == held.definition.nodes

        survivors = list(cluster.processes)
        for name in survivors:
            cluster.kill(name)
        for name in survivors:
            cluster.start(name)
        cluster.wait_ready()
        assert client.make_charter(bytes(16), bytes(32), ()).nodes == held.definition.nodes

        def forget_keys(name):
            cluster.kill(name)
            (cluster.data(name) / "receipts/peers.json").unlink()
            cluster.start(name)
            cluster.wait_ready()

        forget_keys(survivors[0])
        for _ in range(6):  # each client asks another node first
            with Client(cluster.folder) as other:
                assert other.make_charter(bytes(16), bytes(32), ()).nodes == held.definition.nodes
        forget_keys(survivors[1])
        with pytest.raises(LocalError, match="cannot get the receipt key"):
            client.make_charter(bytes(16), bytes(32), ())


def keys_known_at(cluster, name):
    with cluster.officer_channel(name, "operator") as channel:
        status = ClusterServiceStub(channel).GetClusterStatus(GetClusterStatusRequest(), timeout=30)
    return {node.name: node.receipt_key for node in status.nodes}

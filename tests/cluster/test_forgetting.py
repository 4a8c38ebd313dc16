"""Soon after a plain election closes, no node's disk links a voter to a choice.

The data folders are searched twice: for the bytes of a ballot, and by parsing log and snapshot.
"""

from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import ActionOutcome, CastBallotOutcome, Client, VoterKey, validation
from quorate_client.purging import wait_for_purge
from quorate_counting import Question
from quorate_counting.definition import Definition
from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state import snapshot
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.storage import data_dir
from quorate_replication.storage.disk import OsDisk
from quorate_replication.storage.snapshots import SnapshotStore
from quorate_replication.storage.wal_format import crc_seed
from quorate_replication.storage.wal_recovery import recover
from support.nodes.cluster import TIMEOUT_S, LocalCluster, eventually
from support.services.monitoring import get

pytestmark = [pytest.mark.cluster, pytest.mark.long]

QUESTION = Question("1", "Which colour?", ("red", "green"), "plurality")
OPEN_S = 5
COUNTED = CastBallotOutcome.COUNTED


def parsed_links(folder: Path) -> Iterator[tuple[str, str]]:
    """Yield each election and voter whose choice is in the log or in the snapshot."""
    disk = OsDisk(folder)
    for entry in recover(disk, crc_seed(data_dir.read(disk).incarnation)).state.log:
        if entry.command.startswith(b"\0"):
            for command in pb.Batch.FromString(entry.command[1:]).commands:
                if command.HasField("cast_ballot"):
                    yield command.cast_ballot.election_name, command.cast_ballot.bearer.voter_name
    store = SnapshotStore(disk)
    for election in snapshot.load(store.stream()).in_order() if store.header() else ():
        if isinstance(election.box, ContestBox):
            yield from ((election.name, voter) for voter in election.box.answers)


def has_ballot_bytes(folder: Path) -> bool:
    ballots = (
        pb.CastBallot(election_name="simple", choice="green").SerializeToString(),
        pb.CastBallot(election_name="again", vote=b"[[1]]").SerializeToString(),
    )
    files = (path.read_bytes() for path in folder.rglob("*") if path.is_file())
    return any(ballot in content for content in files for ballot in ballots)


def register(client: Client, name: str) -> VoterKey:
    key = Ed25519PrivateKey.generate()
    client.register_voter(name, group="staff", key=key.public_key())
    return VoterKey(name, key)


def test_no_disk_links_a_voter_to_a_choice_after_the_close(tmp_path: Path) -> None:
    with LocalCluster(tmp_path / "cluster") as cluster, Client(cluster.folder) as client:
        ann, bob = register(client, "ann"), register(client, "bob")
        tomorrow = validation.timestamp(client.cluster_clock() + timedelta(days=1), "")
        definition = Definition(
            "again",
            (QUESTION,),
            ("staff",),
            tomorrow.ToMicroseconds(),
            close_by_hand=True,
            revote=True,
        )
        assert client.put_draft("again", definition).outcome == ActionOutcome.DONE
        assert client.announce_election("again", definition).outcome == ActionOutcome.DONE
        assert client.cast_vote("again", [[1]], by=ann).outcome == COUNTED
        cluster.same_digest()
        down = cluster.leader()
        cluster.kill(down)
        assert set(parsed_links(cluster.data(down))) == {("again", "ann")}
        assert has_ballot_bytes(cluster.data(down))

        # This election closes by the clock, while nobody sends anything.
        cluster.leader()
        end = client.cluster_clock() + timedelta(seconds=OPEN_S)
        client.create_election(
            "simple", groups=["staff"], choices=QUESTION.choices, end_time=end, by=ann
        )
        assert client.cast_ballot("simple", "green", by=ann).outcome == COUNTED
        up = list(cluster.processes)
        for node in up:
            eventually(lambda n=node: (s := cluster.status(n)) and s.purged, f"{node} has purged")
            assert set(parsed_links(cluster.data(node))) == {("again", "ann")}

        client.close_election("again")
        late = client.cast_vote("again", [[1]], by=bob)
        assert late.outcome == CastBallotOutcome.ELECTION_CLOSED
        result = client.wait_results("again").result
        assert wait_for_purge(client, TIMEOUT_S) == (down,)
        assert not any(has_ballot_bytes(cluster.data(node)) for node in up)

        cluster.start(down)
        eventually(lambda: not wait_for_purge(client), "all nodes have purged")
        eventually(lambda: "quorate_purge_pending 0" in get(cluster, down, "/metrics")[1], "metric")
        for node in cluster.names:
            cluster.kill(node)
        for node in cluster.names:
            assert not has_ballot_bytes(cluster.data(node))
            assert list(parsed_links(cluster.data(node))) == []
            cluster.start(node)
        cluster.wait_ready()
        assert cluster.same_digest()
        assert client.wait_results("again").result == result

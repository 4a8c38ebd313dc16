"""The record of a sealed election on real nodes: the same from each, whatever happens to one."""

import json
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from quorate_client import Client, GetResultsOutcome, InvalidRequest, SealedStage
from quorate_operations.recovery.recover import restore
from quorate_proto.v1 import record_pb2, record_pb2_grpc
from quorate_record.formats import archive
from support.nodes.cluster import LocalCluster, eventually
from support.sealed.on_nodes import (
    TRUSTEES,
    Announced,
    announce,
    fetch,
    opened,
    publish,
    same_record,
    set_peers,
)

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NAME = "Board"
VOTERS = ("ada", "bob", "cyd")
OPEN_S = 20.0


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    with LocalCluster(tmp_path_factory.mktemp("records") / "cluster") as running:
        yield running


def test_a_node_that_was_away_has_the_same_record_and_so_has_a_restored_cluster(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    gone, stays, _ = cluster.names
    with Client(cluster.folder) as client:
        held = announce(client, NAME, VOTERS, seconds=OPEN_S)
        election = client.get_sealed_election(NAME, e=held.definition.e)
        for number, name in enumerate(VOTERS):
            file = tmp_path / name
            client.seal_vote(election, [[number % 2]], file, by=held.voters[name])
            assert client.cast_sealed(file).is_cast
        same_record(cluster, held)
        set_peers(client, NAME, SealedStage.OPENING)
        waits = client.get_results(NAME)
        assert waits.outcome == GetResultsOutcome.BEING_OPENED
        assert waits.waits_for.startswith(f"{TRUSTEES[0]} has to open them")

        cluster.kill(gone)
        files = opened(held.definition, held.trustees[0], 1, same_record(cluster, held))
        name = archive.list_name(1, 1)
        changed = files[name][:-1] + bytes([files[name][-1] ^ 1])
        with pytest.raises(InvalidRequest, match="is not the list that was signed"):
            client.put_opening(held.definition.e, files | {name: changed})
        step = client.put_opening(held.definition.e, files)
        assert client.put_opening(held.definition.e, files) == step
        cluster.start(gone)  # without the files that the log refers to: it gets them
        cluster.wait_ready()
        for layer in (2, 3):
            record = eventually(partial(has_layer, cluster, held, gone, layer - 1), "the files")
            files = opened(held.definition, held.trustees[layer - 1], layer, record)
            client.put_opening(held.definition.e, files)

        publish(client, held)
        eventually(
            lambda: archive.FINAL in archive.read(fetch(cluster, held, stays)), "it is signed"
        )
        whole = same_record(cluster, held)
        results = client.get_results(NAME)
        assert [each.count for each in results.counts] == [2, 1]
        outcome = json.loads(archive.read(whole)[archive.OUTCOME])
        assert json.loads(results.result)["questions"] == outcome["questions"]
        check_resuming(cluster, held, whole)
        backup = client.backup(tmp_path / "backup").path
    make = partial(restore, backup, key=cluster.folder / "backup.key")
    with LocalCluster(tmp_path / "new", make=make) as new:
        assert [fetch(new, held, name) for name in new.names] == [whole] * len(new.names)


def has_layer(cluster: LocalCluster, held: Announced, node: str, layer: int) -> bytes | None:
    """Return a node's record once it has a layer."""
    record = fetch(cluster, held, node)
    return record if archive.list_name(layer, 1) in archive.read(record) else None


def check_resuming(cluster: LocalCluster, held: Announced, whole: bytes) -> None:
    """A download that broke off at one node goes on at another, from where it was."""
    _, first, second = cluster.names
    half, request = len(whole) // 2, record_pb2.FetchRecordRequest(election=held.definition.e)
    with cluster.channel(first) as channel:
        begun = next(iter(record_pb2_grpc.RecordServiceStub(channel).FetchRecord(request)))
    cluster.kill(first)
    request.sha256, request.offset = begun.sha256, half
    with cluster.channel(second) as channel:
        rest = list(record_pb2_grpc.RecordServiceStub(channel).FetchRecord(request, timeout=60))
    assert rest[0].offset == half
    assert whole[:half] + b"".join(part.data for part in rest) == whole

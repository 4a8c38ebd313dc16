"""Sealed elections in a cluster with a past: it has a new CA, was recovered, or restored."""

import shutil
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

import grpc
import pytest

from quorate_client import ActionOutcome, Client, LocalError, NotDone, Profile, SealedStage
from quorate_office.publishing import fetch_publication, write_ballots
from quorate_office.sealed.actions import annulment
from quorate_operations.pki.ca_rotation import rotate_ca
from quorate_operations.pki.issue import issue_officer
from quorate_operations.recovery.inspect import survey
from quorate_operations.recovery.recover import recover_cluster, restore
from quorate_record.formats import archive
from support import second_reader
from support.nodes.cluster import LocalCluster, eventually
from support.sealed.on_nodes import (
    Announced,
    announce,
    await_trustees,
    fetch,
    opened,
    publish,
    same_record,
)

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

HOUR_S = 3600


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[LocalCluster]:
    with LocalCluster(tmp_path / "cluster") as running:
        yield running


def next_step(cluster: LocalCluster) -> int:
    return rotate_ca(cluster.folder, datetime.now(UTC)).number


def annul(client: Client, held: Announced) -> None:
    told = client.submit_action_once(*annulment(held.definition.e, "it is held again"))
    assert told.outcome in (ActionOutcome.DONE, ActionOutcome.ANNULLED)


def is_final_at(cluster: LocalCluster, held: Announced, node: str) -> bool:
    with suppress(grpc.RpcError):
        return archive.FINAL in archive.read(fetch(cluster, held, node))
    return False


def finish(cluster: LocalCluster, held: Announced) -> None:
    """Open, publish and confirm; both readers must find the record good."""
    with Client(cluster.folder) as client:
        for layer, keys in enumerate(held.trustees, 1):
            files = opened(held.definition, keys, layer, same_record(cluster, held))
            client.put_opening(held.definition.e, files)
        publish(client, held)
        assert [each.count for each in client.get_results(held.definition.title).counts] == [1, 0]
        title = held.definition.title
        result = fetch_publication(client, title, client.get_results(title))
        assert result.committed
        assert write_ballots(client, result, "chair", in_abif=False).startswith(b"2 1\n1 1 0\n0\n")
        assert [action.error for action in client.read_audit_log().actions if action.error] == []
    for node in cluster.processes:
        eventually(partial(is_final_at, cluster, held, node), f"{node} has the last word")
    assert not second_reader.wrong(same_record(cluster, held))


def test_a_new_ca_spoils_no_election_before_during_or_after_it(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    with Client(cluster.folder) as client:
        before = announce(client, "before", ["ada"], seconds=HOUR_S)
        assert next_step(cluster) == 1
        with pytest.raises(NotDone, match="'before' is sealed under the old CA alone"):
            next_step(cluster)
        annul(client, before)
    with Client(cluster.folder) as client:
        during = await_trustees(client, "during", tmp_path)
    assert [next_step(cluster), next_step(cluster)] == [2, 3]
    finish(cluster, during)

    forgetful = replace(Profile.load(cluster.folder), former_cas=b"")
    with Client(forgetful) as client, pytest.raises(LocalError, match=r"for former-cas\.pem"):
        announce(client, "after", ["bob"], seconds=HOUR_S)
    with Client(issue_officer(cluster.folder, "registrar", "Grace", datetime.now(UTC))) as client:
        with pytest.raises(LocalError, match="a new CA since this election was defined"):
            client.announce_sealed(before.definition, (), ())
        after = announce(client, "after", ["cyd"], seconds=HOUR_S)
        client.get_sealed_election("after").check()
    same_record(cluster, after)

    cluster.kill("n3")
    cluster.wipe("n3")
    cluster.start("n3", "--replace")  # it has never seen the old CA
    eventually(partial(is_final_at, cluster, during, "n3"), "a new disk has the old record")
    same_record(cluster, during)


def test_an_election_goes_on_after_a_recovery_and_others_follow(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    with Client(cluster.folder) as client:
        held = await_trustees(client, "Board", tmp_path)
    cluster.same_digest()
    for name in cluster.names:
        cluster.stop(name)
    shutil.move(cluster.data("n1") / "receipts", tmp_path)  # two of three must sign the outcome
    for name in ("n1", "n3"):
        cluster.wipe(name)
    recover_cluster(cluster.folder, survey(cluster.folder))
    shutil.move(tmp_path / "receipts", cluster.data("n1"))
    for name in cluster.names:
        cluster.start(name)
    cluster.wait_ready()
    finish(cluster, held)
    with Client(cluster.folder) as client:
        same_record(cluster, announce(client, "next", ["bob"], seconds=HOUR_S))


def test_a_restored_cluster_annuls_what_was_under_way_and_holds_it_again(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    with Client(cluster.folder) as client:
        announce(client, "Board", ["ada"], seconds=HOUR_S)
        backup = client.backup(tmp_path / "backup").path
    with LocalCluster(tmp_path / "new", make=partial(restore, backup)) as new:
        with Client(new.folder) as client:
            assert client.get_sealed_election("Board").stage == SealedStage.ANNULLED
            again = await_trustees(client, "Board, again", tmp_path)
        finish(new, again)

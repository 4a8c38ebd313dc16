"""A real cluster's bad days: restored elsewhere from a backup, and begun again from one disk."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    ActionOutcome,
    CastBallotOutcome,
    CheckBallotOutcome,
    Client,
    LocalError,
    Profile,
    VoterKey,
)
from quorate_counting.definition import Definition
from quorate_operations.pki.issue import issue_officer
from quorate_operations.recovery.inspect import survey
from quorate_operations.recovery.recover import changes_since, recover_cluster, restore
from quorate_operations.recovery.summary import summarize_backup
from support.clubs import entries
from support.nodes.cluster import LocalCluster
from support.sealed.on_nodes import CHAIR, enroll

pytestmark = [pytest.mark.cluster, pytest.mark.long]

COUNTED = CastBallotOutcome.COUNTED
ALREADY_CAST = CastBallotOutcome.ALREADY_CAST


@dataclass
class Old:
    """A cluster with an open election in which ann has voted, and bob has not."""

    cluster: LocalCluster
    ann: VoterKey
    bob: VoterKey
    ballot: bytes


@pytest.fixture
def old(tmp_path: Path) -> Iterator[Old]:
    with LocalCluster(tmp_path / "old") as cluster, Client(cluster.folder) as client:
        ann, bob = (VoterKey(name, Ed25519PrivateKey.generate()) for name in ("ann", "bob"))
        for voter in (ann, bob):
            client.register_voter(voter.name, group="staff", key=voter.key.public_key())
        end = datetime.now(UTC) + timedelta(hours=1)
        client.create_election("lunch", groups=["staff"], choices=["a", "b"], end_time=end, by=ann)
        told = client.cast_ballot("lunch", "a", by=ann)
        assert told.outcome == COUNTED
        yield Old(cluster, ann, bob, told.receipt.ballot_id)


def test_a_new_cluster_from_a_backup_has_everything_and_is_another_one(
    old: Old, tmp_path: Path
) -> None:
    with Client(old.cluster.folder) as client:
        backup = client.backup(tmp_path / "b")
        assert client.cast_ballot("lunch", "b", by=old.bob).outcome == COUNTED  # too late for it
    running = Profile.load(old.cluster.folder)
    assert changes_since(backup, summarize_backup(backup), running) == (1, 0, 0, False)
    new = LocalCluster(tmp_path / "new", make=partial(restore, backup.path))
    with new, Client(new.folder) as client:
        new.same_digest()
        assert client.cluster_status().cluster_id != backup.header.cluster_id
        [noted] = client.list_restores()
        assert noted.data_time == backup.header.made_time
        assert client.get_election("lunch").restore == noted
        checked = client.check_ballot("lunch", voter="ann", ballot_id=old.ballot)
        assert checked.outcome == CheckBallotOutcome.COUNTED
        assert client.cast_ballot("lunch", "b", by=old.ann).outcome == ALREADY_CAST
        assert client.cast_ballot("lunch", "b", by=old.bob).outcome == COUNTED


@pytest.mark.extended
def test_a_new_disk_gets_what_the_cluster_began_with(old: Old, tmp_path: Path) -> None:
    with Client(old.cluster.folder) as client:
        backup = client.backup(tmp_path / "b")
    with LocalCluster(tmp_path / "new", make=partial(restore, backup.path, planned=True)) as new:
        with Client(new.folder) as client:
            assert not client.list_restores(), "a planned move is reported as a loss"
        new.kill("n1")
        new.wipe("n1")
        new.start("n1", "--replace")
        new.wait_ready("n1")
        new.same_digest()


@pytest.mark.extended
def test_a_cluster_is_recovered_from_the_disk_that_is_left(old: Old, tmp_path: Path) -> None:
    """And officers go on as before, each with her own folder."""
    cluster = old.cluster
    hers = issue_officer(cluster.folder, "registrar", "Ada Lovelace", datetime.now(UTC))
    with Client(cluster.folder) as client, Client(hers) as ada:
        enroll(
            client,
            {"cyd": VoterKey("cyd", *(Ed25519PrivateKey.generate() for _ in "12"))},
            {"cyd": 1},
        )
        asked = Definition("Chair", (CHAIR,), ("staff",), 4 * 10**15, codes="election")
        codes = entries.announce_plain(client, "chair", asked, ["cyd"])
        backup = client.backup(tmp_path / "monday")
        assert ada.set_creator_groups(["staff"]).outcome == ActionOutcome.DONE
    with pytest.raises(LocalError, match=r"n. answers at .*: it is not lost"):
        survey(cluster.folder)
    for name in cluster.names:
        cluster.stop(name)
    with pytest.raises(LocalError, match="a majority of the disks is there"):
        survey(cluster.folder)
    for name in ("n1", "n3"):
        cluster.wipe(name)
    found = survey(cluster.folder)
    assert (found.best.name, found.may_lose_data) == ("n2", True)
    done = recover_cluster(cluster.folder, found)
    assert (done.aside / "n2/data/member.json").exists(), "what was left is gone"
    for name in cluster.names:
        cluster.start(name)
    cluster.wait_ready()
    cluster.same_digest()
    with Client(cluster.folder) as client:
        assert client.cluster_status().cluster_id == done.cluster_id
        assert client.list_restores() == [client.get_election("lunch").restore]
        newer = changes_since(backup, summarize_backup(backup), Profile.load(cluster.folder))
        assert newer == (0, 0, 0, True), "who may create elections has changed since"
        assert client.backup(backup.path).header.cluster_id == done.cluster_id
        assert client.cast_ballot("lunch", "b", by=old.ann).outcome == ALREADY_CAST
        assert client.cast_ballot("lunch", "b", by=old.bob).outcome == COUNTED
        newest = client.backup(backup.path)
        assert entries.apply(client, codes, [codes.change("cyd", 2)]) == "DONE"
        newer = changes_since(newest, summarize_backup(newest), Profile.load(cluster.folder))
        assert newer == (0, 0, 0, True), "a code was replaced since"
        cyd = client.voter_by_code(code=codes.code("cyd", 2))
        assert client.cast_ballot("chair", "Ann", by=cyd).outcome == COUNTED
    with Client(hers) as ada:
        assert ada.set_creator_groups(None).outcome == ActionOutcome.DONE
        log = ada.read_audit_log()
    assert [action.what for action in log.actions if action.by == "Ada Lovelace"] == [
        "creators"
    ] * 2
    assert not [action.error for action in log.actions if action.error]

"""What is left of a cluster's disks: which is the best, and what may be lost."""

import shutil
from datetime import UTC, datetime
from pathlib import Path

import pytest

from quorate_client.errors import LocalError
from quorate_client.profile import Profile
from quorate_node.sealed.memory import Memory
from quorate_node.sealed.receipt_key import FOLDER, own_key
from quorate_operations.certificates.issuing import issue_officer
from quorate_operations.members.following import follow
from quorate_operations.recovery import begin_anew, survey
from quorate_proto.v1.members_pb2 import Member
from quorate_replication.errors import EngineStartError
from quorate_replication.storage.member.membership import Membership
from quorate_replication.storage.os_disk import OsDisk
from support.peers import roster_of
from support.stopped import cluster, kept


def test_the_best_disk_has_the_newest_term_and_then_the_longest_log(tmp_path: Path) -> None:
    folder = cluster(tmp_path, nodes=4)
    kept(folder, "n2", 0, 1, 1, 1, 1)
    kept(folder, "n4", 0, 1, 2)
    found = survey(folder)
    assert (found.best.name, found.best.term, found.best.index) == ("n4", 2, 3)
    assert [disk.name for disk in found.disks if disk.lost] == ["n1", "n3"]
    assert not found.may_lack, "what was acknowledged is on three of four disks"


def test_a_majority_that_is_there_is_only_to_be_started(tmp_path: Path) -> None:
    folder = cluster(tmp_path)
    kept(folder, "n1", 0, 1)
    kept(folder, "n2", 0, 1)
    with pytest.raises(LocalError, match=r"quorate up .*--replace n3"):
        survey(folder)


def test_a_recovery_that_is_repeated_does_not_say_that_all_is_lost(tmp_path: Path) -> None:
    folder = cluster(tmp_path)
    kept(folder, "n1", 0, 1)
    begin_anew(folder, survey(folder))
    with pytest.raises(LocalError, match=r"restore a backup. Only if they never have, start it"):
        survey(folder)


def test_disks_of_another_cluster_are_no_help(tmp_path: Path) -> None:
    folder = cluster(tmp_path)
    with pytest.raises(LocalError, match="no node's data is left"):
        survey(folder)
    data = kept(folder, "n1", 0, 1)
    settings = data.parent / "node.toml"
    settings.write_text(settings.read_text().replace("cluster_id = ", "cluster_id = 'x' #"))
    with pytest.raises(LocalError, match="bring folders of one cluster"):
        survey(folder)


def test_all_that_there_was_is_put_aside_and_the_lost_disks_are_locked_out(tmp_path: Path) -> None:
    folder = cluster(tmp_path)
    kept(folder, "n1", 0, 1)
    kept(folder, "n2", 0, 1, 1)
    (folder / "nodes/n2/data/journal-00000000000000000001").write_bytes(b"unreadable")
    before = {p.relative_to(folder / "nodes") for p in (folder / "nodes").rglob("*")}
    found = survey(folder)
    assert (found.best.name, found.may_lack) == ("n1", True)
    done = begin_anew(folder, found)
    assert before <= {path.relative_to(done.aside) for path in done.aside.rglob("*")}
    assert done.cluster_id in (folder / "cluster.toml").read_text()
    with pytest.raises(EngineStartError, match="belongs to another node or cluster"):
        Membership.open(
            OsDisk(done.aside / "n1/data"),
            cluster_id=done.cluster_id,
            name="n1",
            listed=roster_of(["n1", "n2", "n3"]),
            fresh_incarnation=bytes(16),
            replace=False,
        )
    assert {path.name for path in folder.iterdir() if path.name.startswith(".")} == set()


def test_the_cluster_s_and_the_officers_profiles_know_the_new_id_and_all_former_ones(
    tmp_path: Path,
) -> None:
    folder = cluster(tmp_path)
    hers = issue_officer(folder, "registrar", "Ada Lovelace", datetime.now(UTC))
    own = Profile.load(hers).officers
    former: list[str] = []
    for _ in range(2):
        former.append(Profile.load(folder).cluster_id)
        kept(folder, "n1", 0, 1)
        done = begin_anew(folder, survey(folder))
        assert done.officers == (hers / "cluster.toml",)
        for profile in map(Profile.load, (folder, hers)):
            assert (profile.cluster_id, [*profile.former_ids]) == (done.cluster_id, former)
    assert Profile.load(hers).officers == own


def test_what_nodes_have_signed_for_they_remember_in_the_cluster_that_begins_anew(
    tmp_path: Path,
) -> None:
    folder = cluster(tmp_path)
    data = kept(folder, "n1", 0, 1)
    key = own_key(data).private_bytes_raw()
    memory = Memory(OsDisk(data / FOLDER))
    memory.begin([])
    memory.state(1, b"e", b"a board")
    begin_anew(folder, survey(folder))
    assert own_key(data).private_bytes_raw() == key
    memory = Memory(OsDisk(data / FOLDER))
    assert memory.has_begun
    assert memory.state(1, b"e", b"another board") == b"a board"


def test_a_disk_that_nobody_names_is_neither_taken_nor_passed_over_in_silence(
    tmp_path: Path,
) -> None:
    folder = cluster(tmp_path)
    kept(folder, "n3", 0, 1, 1)
    follow(folder, [Member(name=name) for name in ("n1", "n2")])
    with pytest.raises(
        LocalError, match=r"n3 has the newest data, but cluster\.toml does not name"
    ):
        survey(folder)
    kept(folder, "n1", 0, 1, 2)
    shutil.copytree(folder / "nodes/n1", folder / "nodes/n1.bak")
    assert [disk.name for disk in survey(folder).founders] == ["n1", "n2"]


def test_founders_are_found_where_they_have_moved_and_none_at_another_s_address(
    tmp_path: Path,
) -> None:
    folder = cluster(tmp_path)
    kept(folder, "n2", 0, 1)
    n1, n2, _ = Profile.load(folder).nodes
    file = folder / "nodes/n2/node.toml"
    settings = file.read_text()
    file.write_text(settings.replace(n2.client, n1.client))
    with pytest.raises(LocalError, match="n1 and n2 would both be at"):
        survey(folder)
    file.write_text(settings.replace(n2.client, "127.0.0.1:1"))
    begin_anew(folder, survey(folder))
    assert Profile.load(folder).nodes[1].client == "127.0.0.1:1"

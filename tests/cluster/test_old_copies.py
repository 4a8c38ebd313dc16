"""Members have come and gone, and somebody has a folder, or an election, from before."""

import json
import shutil
from datetime import UTC, datetime
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import Client, LocalError, Profile
from quorate_operations.certificates.revoking import revoke
from quorate_operations.recovery import begin_anew, survey
from support.growing import GrowingCluster
from support.sealed.on_nodes import announce

pytestmark = [pytest.mark.cluster, pytest.mark.long]


def test_a_recovery_in_an_old_copy_takes_later_members_and_no_removed_ones(tmp_path: Path) -> None:
    cluster = GrowingCluster(tmp_path / "c", nodes=2)
    old = Path(shutil.copytree(cluster.folder, tmp_path / "old"))
    with cluster:
        cluster.add("n3")
        cluster.add("n4")
        cluster.remove("n1")
        cluster.wait_exit("n1")
        cluster.wait_counted("n2", "n3", "n4")
    for name in ("n3", "n4"):
        shutil.copytree(cluster.folder / "nodes" / name, old / "nodes" / name)
    with pytest.raises(LocalError, match=r"a majority of the disks .* nodes of n3, n4 where"):
        survey(old)
    shutil.rmtree(old / "nodes/n4")
    found = survey(old)
    assert (found.best.name, found.left_out) == ("n3", ("n1", "n4"))
    begin_anew(old, found)
    assert [node.name for node in Profile.load(old).nodes] == ["n2", "n3"]
    assert not revoke(old, ["n1"], datetime.now(UTC)).cut_off

    shutil.rmtree(cluster.folder)
    old.rename(cluster.folder)
    cluster.names.remove("n4")
    with cluster:
        cluster.add("n4")


def test_no_member_goes_that_a_sealed_election_cannot_do_without(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with GrowingCluster(tmp_path / "c", nodes=3) as cluster:
        with Client(cluster.folder) as client:
            announce(client, "Board", ["ada"], seconds=3600)
        cluster.add("n4")
        remove = ["--cluster", str(cluster.folder), "member", "remove"]
        cluster.wait_counted("n2", "n3")
        assert main([*remove, "n1", "--json"]) == 0
        [needs] = json.loads(capsys.readouterr().out)["needs"]
        assert needs.endswith(
            "needs 2 of the nodes that it names, of which these are members: n2, n3"
        )
        assert main([*remove, "n2"]) == LocalError.exit_code
        assert "'Board' could not be finished" in capsys.readouterr().err
        cluster.wait_counted("n2", "n3", "n4")
        assert main([*remove, "n2", "--force", "sealed-election"]) == 0

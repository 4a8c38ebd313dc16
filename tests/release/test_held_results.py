"""A backup of the newest release, restored by this version while the upgrade is held."""

from datetime import UTC, datetime, timedelta

import pytest

from quorate_client import Client, GetResultsOutcome, NotDone
from quorate_common.data_format import DataFormat
from quorate_counting.definition import Definition
from release.user import User
from support.clubs import entries
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.processes.former_program import FormerProgram, why_not
from support.sealed.hall import enroll
from support.sealed.on_nodes import CHAIR

RELEASE = "10084880"

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.extended,
    pytest.mark.skipif(bool(why_not(RELEASE)), reason=why_not(RELEASE)),
]


def test_election_is_held_in_format_9_and_reopened_once_the_upgrade_is_finished(tmp_path):
    release = FormerProgram(tmp_path / "release", RELEASE)
    LocalCluster(tmp_path / "cluster", nodes=1, make=release.make_cluster)
    definition = Definition(
        "Chair", (CHAIR,), ("staff",), 4 * 10**15, close_by_hand=True, codes="election"
    )
    former = User(tmp_path, release)
    with former.cluster(), Client(tmp_path / "cluster") as client:
        enroll(client)
        codes = entries.announce_plain(client, "chair", definition, ["ada", "bob"])
        former.run("backup", "old.backup")

    today = User(tmp_path)
    today.run("restore", "old.backup", "new", "--nodes=1", "--client-port", str(free_ports(403)))
    today.run("upgrade", "hold", "new")
    with today.cluster("new"), Client(tmp_path / "new", timeout_s=5) as client:
        assert client.close_election("chair")
        assert client.wait_results("chair").outcome == GetResultsOutcome.NOT_PUBLISHED
        with pytest.raises(NotDone, match="data format 10"):
            client.publish_results("chair")
        assert client.get_roll_head().data_format == DataFormat.V9

        today.run("upgrade", "release", "new")
        eventually(lambda: client.get_roll_head().data_format > DataFormat.V9, "format 10 begins")
        assert client.reopen_election("chair", end_time=datetime.now(UTC) + timedelta(days=1))
        ada = client.voter_by_code(code=codes.code("ada"))
        assert client.cast_vote("chair", [[0]], by=ada).receipt
        assert client.close_election("chair")
        assert client.wait_results("chair").counts[0].count == 1

"""A recovery is refused if it could lose data or make a second cluster.

The nodes' answers and the summaries of their disks are stand-ins. test_recover.py and
test_fencing.py have real ones.
"""

import json
import shutil
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from quorate_client import LocalError, Profile
from quorate_operations.provision import plan_cluster, provision
from quorate_operations.recovery import fencing, inspect, recover
from quorate_operations.recovery.inspect import MEMBER, survey
from quorate_proto.v1.backup_pb2 import BackupHeader


@pytest.fixture(scope="module")
def template(tmp_path_factory):
    folder = tmp_path_factory.mktemp("template") / "cluster"
    provision(folder, plan_cluster(nodes=3, client_port=7401, lab=True))
    return folder


@pytest.fixture
def cluster(template, tmp_path, monkeypatch):
    """A cluster whose nodes are all down, and of whose disks only that of n1 is left."""
    monkeypatch.setattr(fencing, "_probe", lambda *_: None)
    monkeypatch.setattr(inspect, "run_node_command", read_summary)
    monkeypatch.setattr(recover, "run_node_command", read_summary)
    folder = shutil.copytree(template, tmp_path / "cluster")
    write_disk(folder, "nodes/n1/data", "n1")
    return folder


def write_disk(cluster, path, name, **changes):
    """Make a data folder that holds its own summary, for `read_summary`."""
    summary = {
        "cluster_id": Profile.load(cluster).cluster_id,
        "name": name,
        "index": 10,
        "term": 1,
        "counts": True,
        "damage": "",
        "members": ["n1", "n2", "n3"],
        "seats": [],
        "since": 0,
        "incarnation": None,
        "met": {},
        "newest_time": None,
        "voters": 0,
        "names": 0,
        "rights": "",
        "data_format": 1,
        "office": {"revision": 0, "recovery_key": ""},
        "signing_id": "",
        "unfinished_sealed": {},
        "unattested": [],
        "elections": [],
    }
    (cluster / path).mkdir(exist_ok=True)
    (cluster / path / MEMBER).write_text(json.dumps(summary | changes))


def read_summary(command):
    data = Path(command[command.index("--of") + 1])
    summary = json.loads((data / MEMBER).read_text())
    if "error" in summary:
        raise LocalError(summary["error"])
    return summary


@pytest.mark.parametrize(
    ("answer", "message"), [("OURS", "it is not lost"), ("SILENT", "may not be lost")]
)
def test_a_server_at_a_nodes_address_stops_the_recovery(cluster, monkeypatch, answer, message):
    result = fencing._ProbeResult[answer]  # noqa: SLF001
    monkeypatch.setattr(fencing, "_probe", lambda *_: result)
    with pytest.raises(LocalError, match=message):
        survey(cluster)


@pytest.mark.parametrize(
    ("path", "name", "changes", "message"),
    [
        ("nodes/n2/data", "n2", {}, "a majority of the disks is there"),
        ("nodes/n1/data", "n1", {"counts": False}, "no node's data is left"),
        ("nodes/n2/data", "n3", {}, "replace it with the right folder"),
        ("nodes/n2/data", "n2", {"error": "in use"}, "cannot be checked: in use"),
        ("copy", "n2", {"error": "in use"}, "cannot be checked: in use"),
        ("copy", "n2", {"damage": "a torn log"}, "cannot be checked: a torn log"),
        ("copy", "n2", {"cluster_id": "another"}, "it is of cluster another"),
        ("copy", "n2", {"index": 11}, "Bring that node's whole folder"),
        ("nodes/n2/copy", "n2", {"term": 2}, "newest data, of node n2: move it to"),
    ],
)
def test_a_disk_that_is_newer_or_unclear_stops_the_recovery(cluster, path, name, changes, message):
    write_disk(cluster, path, name, **changes)
    with pytest.raises(LocalError, match=message):
        survey(cluster)


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('data_dir = "data"', 'data_dir = "far/away"', "has the data in"),
        ('cluster_id = "', 'cluster_id = "another', "use folders of one cluster only"),
        (":7402", ":7401", "n1 and n2 would both be at"),
    ],
)
def test_settings_that_do_not_fit_together_stop_the_recovery(cluster, old, new, message):
    settings = cluster / "nodes/n2/node.toml"
    settings.write_text(settings.read_text().replace(old, new))
    with pytest.raises(LocalError, match=message):
        survey(cluster)


def test_a_node_that_would_not_trust_the_others_stops_the_recovery(cluster):
    shutil.copy(cluster / "nodes/n2/node.pem", cluster / "nodes/n2/ca.pem")
    with pytest.raises(LocalError, match="n2 has another CA than"):
        survey(cluster)


def test_an_interrupted_recovery_must_be_undone_first(cluster):
    (cluster / "nodes").rename(cluster / "nodes.before-1234")
    with pytest.raises(LocalError, match="a recovery was interrupted"):
        survey(cluster)


def test_a_disk_that_changed_after_its_survey_is_not_recovered_from(cluster):
    surveyed = survey(cluster)
    write_disk(cluster, "nodes/n1/data", "n1", index=11)
    with pytest.raises(LocalError, match="has changed meanwhile"):
        recover.recover_cluster(cluster, surveyed)


@pytest.mark.parametrize(
    ("profile_id", "message"), [("ours", "the one to compare it with"), ("", "the one that runs")]
)
def test_a_backup_is_not_compared_with_another_cluster(monkeypatch, profile_id, message):
    client_class = MagicMock()
    client = client_class().__enter__()
    client.stream_backup = lambda encoder: encoder.begin(BackupHeader(cluster_id="ours"))
    monkeypatch.setattr(recover, "Client", client_class)
    backup = SimpleNamespace(path="a.backup", header=BackupHeader(cluster_id="another"))
    profile = SimpleNamespace(cluster_id=profile_id, former_ids=())
    with pytest.raises(LocalError, match=message):
        recover.changes_since(backup, None, profile)


def test_a_desk_is_not_restored_into_the_clusters_folder(tmp_path):
    with pytest.raises(LocalError, match="must lie outside"):
        recover._restore_desk(None, tmp_path / "cluster/desk", tmp_path / "cluster")  # noqa: SLF001

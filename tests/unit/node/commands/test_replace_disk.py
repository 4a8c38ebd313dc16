"""`quorate-node replace`: a data folder is marked as a replacement if there is nothing to lose."""

import json
from pathlib import Path

import pytest

from quorate_node.__main__ import main
from quorate_node.config import load_config, lock_data_dir
from quorate_operations.provision import plan_cluster, provision
from support.nodes.stopped_cluster import kept
from support.raft.peers import found


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A node's folder whose data was lost."""
    provision(tmp_path / "c", plan_cluster(nodes=3, client_port=7401))
    (tmp_path / "c/nodes/n2/data/newborn.json").unlink()
    return tmp_path / "c/nodes/n2"


def replace(folder: Path) -> int:
    return main(["replace", "--config", str(folder / "node.toml")])


def test_an_empty_folder_is_marked_and_marking_it_again_changes_nothing(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert replace(folder) == 0
    assert capsys.readouterr().out == "n2 has a new disk: it will catch up before it votes\n"
    marked = (folder / "data/member.json").read_bytes()
    assert json.loads(marked)["standing"] == "replacing"
    assert replace(folder) == 0
    assert (folder / "data/member.json").read_bytes() == marked


def test_a_new_clusters_folder_is_not_marked_as_a_replacement(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (folder / "data/newborn.json").write_text("{}")
    assert replace(folder) == 6
    assert "is new and replaces no disk: just start n2" in capsys.readouterr().err
    assert not (folder / "data/member.json").exists()


def test_a_folder_with_a_log_is_not_marked_as_a_replacement(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (folder / "data/journal.00000001").write_bytes(b"entries")
    assert replace(folder) == 6
    assert capsys.readouterr().err.startswith("error: ")
    assert not (folder / "data/member.json").exists()


def test_the_disk_of_a_node_that_runs_is_not_replaced(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with lock_data_dir(folder / "data"):
        assert replace(folder) == 75
    assert "is its node running?" in capsys.readouterr().err
    assert not (folder / "data/member.json").exists()


def test_a_disk_whose_node_votes_is_not_replaced(folder: Path, capsys) -> None:
    identity_file = folder / "data/member.json"
    config = load_config(folder / "node.toml", {})
    found(folder / "data", "n2", ["n1", "n2", "n3"], config.cluster_id)
    kept(folder.parents[1], "n2")
    identity = identity_file.read_bytes()
    assert replace(folder) == 6
    assert "is not empty: it holds the data of n2" in capsys.readouterr().err
    assert identity_file.read_bytes() == identity

"""`quorate-node receipt-key`: a node's key leaves its folder encrypted, and comes back."""

import io
from pathlib import Path

import pytest

from quorate_node.__main__ import main
from quorate_node.config import lock_data_dir
from quorate_node.sealed.receipt_key import load_or_create_key
from quorate_operations.provision import plan_cluster, provision

PASSPHRASE = "six words that nobody would ever guess"  # noqa: S105 - opens a key of tests


@pytest.fixture
def nodes(tmp_path: Path) -> Path:
    provision(tmp_path / "c", plan_cluster(nodes=3, client_port=7401))
    return tmp_path / "c/nodes"


@pytest.fixture
def move(nodes: Path, monkeypatch: pytest.MonkeyPatch) -> "Move":
    return Move(nodes, monkeypatch)


class Move:
    def __init__(self, nodes: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self._nodes, self._monkeypatch = nodes, monkeypatch
        self.file = nodes / "exported.pem"

    def __call__(self, action: str, name: str, passphrase: str = PASSPHRASE) -> int:
        self._monkeypatch.setattr("sys.stdin", io.StringIO(passphrase + "\n"))
        config = self._nodes / name / "node.toml"
        return main(["receipt-key", action, "--config", str(config), str(self.file)])

    def key(self, name: str) -> bytes:
        return load_or_create_key(self._nodes / name / "data").private_bytes_raw()


def test_a_key_comes_back_to_a_node_with_a_new_disk(move: Move) -> None:
    key = move.key("n1")
    assert move("export", "n1") == 0
    assert move.file.stat().st_mode & 0o077 == 0
    assert b"ENCRYPTED" in move.file.read_bytes()
    assert move("import", "n2") == 0
    assert move.key("n2") == key


def test_a_key_that_is_replaced_is_not_lost(move: Move, nodes: Path) -> None:
    move.key("n1")
    move("export", "n1")
    own = move.key("n2")
    assert move("import", "n2") == 0
    (former,) = (nodes / "n2/data/receipts").glob("former-*.pem")
    assert own != move.key("n2")
    former.replace(nodes / "n3.pem")
    (nodes / "n3/data/receipts").mkdir()
    (nodes / "n3.pem").replace(nodes / "n3/data/receipts/key.pem")
    assert move.key("n3") == own


def test_nothing_is_changed_by_a_mistake(
    move: Move, nodes: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert move("export", "n1") == 6
    assert "on its first start" in capsys.readouterr().err
    move.key("n1")
    assert move("export", "n1", "short") == 6
    assert not move.file.exists()
    assert move("export", "n1") == 0
    assert move("export", "n1") == 6
    assert "already exists" in capsys.readouterr().err
    assert move("import", "n2", "another passphrase") == 6
    assert "the passphrase is wrong" in capsys.readouterr().err
    with lock_data_dir(nodes / "n2/data"):
        assert move("import", "n2") == 75
    assert not (nodes / "n2/data/receipts").exists()

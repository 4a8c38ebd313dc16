"""`quorate-node receipt-key`: a node's key leaves its folder encrypted, and comes back."""

import errno
import io
from pathlib import Path
from unittest.mock import Mock

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_common.files.reading import MIB
from quorate_node.__main__ import main
from quorate_node.commands.receipt_keys import import_key
from quorate_node.config import lock_data_dir
from quorate_node.errors import SetupError
from quorate_node.sealed import receipt_key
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


def test_an_exported_key_is_imported_into_a_new_data_folder(move: Move) -> None:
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


def test_a_refused_export_or_import_changes_nothing(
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


def test_importing_the_present_key_keeps_no_former_one(move: Move, nodes: Path, capsys) -> None:
    move.key("n1")
    move("export", "n1")
    assert move("import", "n1") == 0
    assert capsys.readouterr().out.endswith("n1: it already has this receipt key\n")
    assert not list((nodes / "n1/data/receipts").glob("former-*"))


@pytest.mark.parametrize(("action", "verb"), [("export", "write"), ("import", "read")])
def test_a_path_that_cannot_be_used_is_named(move: Move, nodes: Path, capsys, action, verb) -> None:
    move.key("n1")
    (nodes / "a file").touch()
    move.file = nodes / "a file" / "key.pem"
    assert move(action, "n1") == 6
    assert capsys.readouterr().err.startswith(f"error: cannot {verb} {move.file}: ")


def test_an_overlong_passphrase_is_refused(move: Move, capsys) -> None:
    move.key("n1")
    assert move("export", "n1", "x" * (MIB + 1)) == 6
    assert "the passphrase is longer than" in capsys.readouterr().err
    assert not move.file.exists()


def test_an_import_that_cannot_be_written_is_refused(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(receipt_key, "save_key", Mock(side_effect=OSError(errno.EIO, "failing")))
    with pytest.raises(SetupError, match=r"cannot write in .*: failing"):
        import_key(tmp_path, Ed25519PrivateKey.generate())


def test_an_import_that_cannot_be_marked_as_exported_only_warns(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(receipt_key, "mark_exported", Mock(side_effect=OSError(errno.EIO, "")))
    assert import_key(tmp_path, Ed25519PrivateKey.generate()) == "its receipt key is restored"
    assert capsys.readouterr().err.startswith("warning: cannot record in")

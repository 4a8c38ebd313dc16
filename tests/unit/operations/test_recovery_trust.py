"""A recovery in an old copy of the cluster's folder: whom the new cluster trusts."""

import shutil
from datetime import UTC, datetime
from pathlib import Path

import pytest

from quorate_client.errors import LocalError
from quorate_operations.certificates.new_authority import change_authority
from quorate_operations.certificates.places import certificates
from quorate_operations.certificates.renewing import renew
from quorate_operations.certificates.revoking import revoke, revoked_in
from quorate_operations.recovery import begin_anew, survey
from support.stopped import cluster, kept


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Return a cluster with the copy `old` beside it; only its n2 has run."""
    made = cluster(tmp_path)
    shutil.copytree(made, tmp_path / "old")
    kept(made, "n2", 0, 1)
    return made


def brought(folder: Path) -> Path:
    """Bring what is left of n2 into the old copy; return that."""
    old = folder.with_name("old")
    shutil.copytree(folder / "nodes/n2", old / "nodes/n2", dirs_exist_ok=True)
    return old


def test_what_one_node_knew_to_be_revoked_is_so_for_all(folder: Path) -> None:
    revoke(folder, ["registrar"], datetime.now(UTC))
    old = brought(folder)
    begin_anew(old, survey(old))
    [hers] = certificates(old / "officers/registrar.pem")
    for node in ("n1", "n2", "n3"):
        file = old / "nodes" / node / "revoked.pem"
        assert revoked_in([file], certificates(old / "ca.pem")) == {hers.serial_number}


def test_nodes_of_two_cas_are_not_laid_out_and_the_way_out_works(folder: Path) -> None:
    for _ in range(3):
        change_authority(folder, datetime.now(UTC), stopped=True)
    old = brought(folder)
    with pytest.raises(LocalError, match=r"n2 has another CA than .* certificate renew \S+ n2"):
        survey(old)
    shutil.copy(old / "ca.pem", old / "nodes/n2")
    renew(old, ["n2"], datetime.now(UTC))
    begin_anew(old, survey(old))
    assert not (old / "nodes/n2/revoked.pem").exists(), "no node starts with another CA's list"


def test_a_change_of_the_ca_that_is_under_way_hinders_no_recovery(folder: Path) -> None:
    for _ in range(3):
        change_authority(folder, datetime.now(UTC), stopped=True)
        assert survey(folder).best.name == "n2"

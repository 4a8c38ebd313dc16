"""Commands refuse to change a cluster's folder or volumes if that would lose data or trust."""

import shutil
from datetime import UTC, datetime
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from quorate_client import LocalError, NotDone
from quorate_operations.compose import Volumes
from quorate_operations.compose.addresses import is_lab_setting
from quorate_operations.deploy import office_key
from quorate_operations.members.signers import check_removable, signing_nodes
from quorate_operations.pki import live_checks, staleness
from quorate_operations.pki.issue import issue_officer
from quorate_operations.pki.store import CertificateStore, revoked_serials
from quorate_operations.provision import plan_cluster, plan_containers, provision
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeCertificates, NodeStatus

NODES = ("n1", "n2", "n3")
ELECTION = SimpleNamespace(
    title="Chair",
    majority=2,
    nodes=[SimpleNamespace(name=name, key=name.encode()) for name in NODES],
)
REAL = plan_containers(1)
LAB = plan_containers(1, lab=True)


@pytest.fixture(scope="module")
def template(tmp_path_factory):
    folder = tmp_path_factory.mktemp("template") / "cluster"
    provision(folder, plan_cluster(nodes=3, client_port=7401))
    return folder


@pytest.fixture
def cluster(template, tmp_path):
    return shutil.copytree(template, tmp_path / "cluster")


def test_a_new_cluster_is_not_written_over_an_existing_one(cluster):
    with pytest.raises(LocalError, match="is not empty"):
        provision(cluster, REAL)


def test_a_folder_of_another_cluster_gets_no_certificates(template, tmp_path):
    (tmp_path / "node.toml").write_text('cluster_id = "another"')
    with pytest.raises(LocalError, match="belongs to another cluster"):
        CertificateStore.of(template, also=[tmp_path])


def test_a_certificate_without_a_role_is_no_credential(cluster):
    shutil.copy(cluster / "ca.pem", cluster / "officers/operator.pem")
    with pytest.raises(LocalError, match="neither a node's certificate nor an officer's"):
        CertificateStore.of(cluster)


def test_a_damaged_revocation_list_is_not_taken_for_an_empty_one(cluster):
    (cluster / "revoked.pem").write_text("-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----")
    with pytest.raises(LocalError, match=r"revoked\.pem: cannot be read"):
        revoked_serials(CertificateStore.of(cluster))


def test_a_folder_that_most_nodes_are_ahead_of_issues_no_certificate(cluster, monkeypatch):
    findings = {"n1": "has revoked more", "n2": "has revoked more", "n3": ""}
    monkeypatch.setattr(staleness, "_find_staleness", lambda _s, _c, node: findings[node.name])
    with pytest.raises(LocalError, match="old copy of the cluster's folder"):
        issue_officer(cluster, "registrar", "Ada", datetime.now(UTC))
    assert not (cluster / "officers/ada").exists()


def test_a_change_of_ca_stops_at_a_node_that_is_not_ready_for_it(template, monkeypatch):
    status = NodeStatus(reachable=True, certificates=NodeCertificates())
    monkeypatch.setattr(live_checks, "_node_statuses", lambda _: {"n1": status})
    monkeypatch.setattr(live_checks, "RELOAD_TIMEOUT_S", 0.0)
    store = CertificateStore.of(template)
    with pytest.raises(NotDone, match="n1 does not trust the new CA yet"):
        live_checks.wait_for_nodes(store, lambda _: False, "trust the new CA", stopped=False)


def test_a_change_of_ca_stops_at_an_election_under_the_old_one(template, monkeypatch):
    monkeypatch.setattr(live_checks, "Client", MagicMock())
    monkeypatch.setattr(live_checks, "unfinished_sealed_elections", lambda _: [ELECTION])
    monkeypatch.setattr(live_checks, "names_authority", lambda *_: False)
    with pytest.raises(NotDone, match="'Chair' is sealed under the old CA alone"):
        live_checks.check_elections(CertificateStore.of(template), None)


def test_a_node_is_not_removed_if_a_sealed_election_would_lack_signers():
    keys = {"n1": b"n1", "n2": b"n2", "n3": b"the key of a new disk"}
    nodes = [NodeStatus(name=name, receipt_key=key) for name, key in keys.items()]
    client = SimpleNamespace(cluster_status=lambda: GetClusterStatusResponse(nodes=nodes))
    check_removable("n3", [ELECTION], client)
    with pytest.raises(LocalError, match="without n1, 'Chair' could not be finished"):
        check_removable("n1", [ELECTION], client)


def test_signers_are_not_judged_from_a_status_without_receipt_keys(monkeypatch):
    monkeypatch.setattr(
        "quorate_operations.members.signers.unfinished_sealed_elections", lambda _: [ELECTION]
    )
    with pytest.raises(LocalError, match="receipt keys only to officers"):
        signing_nodes(None, [NodeStatus(name="n1")])


def test_a_desk_does_not_start_afresh_beside_an_office_that_it_cannot_open(template, monkeypatch):
    client_class = MagicMock()
    page = SimpleNamespace(revision=1, recovery_key=b"encrypted to another key")
    client_class().__enter__().read_records.return_value = page
    monkeypatch.setattr(office_key, "Client", client_class)
    with pytest.raises(LocalError, match="the cluster has a desk's data, but"):
        office_key.recover_office_key(template, 1.0)


def test_a_lab_gets_no_public_domain():
    with pytest.raises(LocalError, match="it must stay on this machine"):
        is_lab_setting({"QUORATE_LAB": "1", "QUORATE_DOMAIN": "vote.example.org"})


def make_volumes(root, files):
    """Return the volumes of a cluster of one node, which hold these files."""
    for folder in ("vault", "officers", "nodes/n1"):
        (root / folder).mkdir(parents=True)
    for path, text in files.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text)
    return Volumes(root / "vault", root / "officers", root / "nodes")


@pytest.mark.parametrize(
    ("plan", "files", "replaced", "message"),
    [
        (LAB, {"nodes/n1/node/node.toml": "lab = false"}, [], "never becomes a lab"),
        (REAL, {"nodes/n1/node/node.toml": "lab = true"}, [], "never becomes a real cluster"),
        (REAL, {"nodes/n1/photo.jpg": ""}, [], "does not belong to Quorate"),
        (REAL, {"nodes/n1/node/node.toml": "cluster_id = 'a'"}, ["n1"], "the vault is empty"),
    ],
)
def test_volumes_with_other_contents_are_not_filled(tmp_path, plan, files, replaced, message):
    volumes = make_volumes(tmp_path, files)
    with pytest.raises(LocalError, match=message):
        volumes.fill(plan, replaced)
    assert not (volumes.vault / "cluster").exists()


@pytest.mark.parametrize(
    ("nodes", "message"), [(3, "n1 belongs to another cluster"), (1, "made with 3 nodes, not 1")]
)
def test_a_vault_fills_only_the_volumes_of_its_own_cluster(template, tmp_path, nodes, message):
    volumes = make_volumes(tmp_path, {"nodes/n1/node/node.toml": "cluster_id = 'another'"})
    (volumes.nodes / "n2").mkdir()
    (volumes.nodes / "n3").mkdir()
    shutil.copytree(template, volumes.vault / "cluster")
    with pytest.raises(LocalError, match=message):
        volumes.fill(plan_containers(nodes), [])


def test_the_officers_volume_of_another_cluster_is_not_taken_over(template, tmp_path):
    volumes = make_volumes(tmp_path, {})
    shutil.copytree(template, volumes.officers / "cluster")
    with pytest.raises(LocalError, match="officers' volume belongs to another cluster"):
        volumes.fill(REAL, [])


@pytest.mark.parametrize(
    ("plan", "files", "message"),
    [
        (LAB, {}, "anyone could read and change the restored elections"),
        (REAL, {"nodes/n1/node/node.toml": "cluster_id = 'a'"}, "a restore needs empty ones"),
    ],
)
def test_a_restore_needs_empty_volumes_and_no_lab(tmp_path, plan, files, message):
    with pytest.raises(LocalError, match=message):
        make_volumes(tmp_path, files).restore(plan, tmp_path / "backups", None)

"""Creating the folder of a node that joins an existing cluster."""

import datetime as dt
import json
import os
import tarfile
import tomllib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from quorate_client.errors import LocalError
from quorate_client.profile import Profile
from quorate_node.auth.tls import load_credentials
from quorate_node.config import load_config
from quorate_operations.members.change import update_profile
from quorate_operations.members.new_node import add_node, known_nodes
from quorate_operations.pki.revoke import revoke
from quorate_operations.provision import Ports, plan_cluster, plan_machines, provision
from quorate_operations.provision.layout import member_entry
from quorate_operations.secret_rotation import rotate_secret
from quorate_proto.v1.members_pb2 import Member


@pytest.fixture
def apart(tmp_path: Path) -> Path:
    """A cluster of two machines."""
    provision(tmp_path / "c", plan_machines(["n1=a", "n2=b,peer=10.0.0.2"], Ports()))
    return tmp_path / "c"


def everything(folder: Path) -> dict[str, bytes]:
    return {str(path): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def toml(path: Path) -> dict[str, Any]:
    return tomllib.loads(path.read_text())


def test_a_new_node_is_trusted_and_marked_as_joining(
    apart: Path,
) -> None:
    joiner = add_node(apart, "n3", "c,peer=10.0.0.3")
    assert joiner.made
    config = load_config(joiner.folder / "node.toml", {})
    assert load_credentials(config.tls, "n3")
    assert config.tls.ca.read_bytes() == (apart / "ca.pem").read_bytes()
    assert config.secret_file.read_bytes() == (apart / "nodes/n1/cluster.secret").read_bytes()
    assert [member.peer for member in config.members] == [
        "a:7601",
        "10.0.0.2:7601",
        "10.0.0.3:7601",
    ]
    cluster_id = toml(apart / "cluster.toml")["cluster_id"]
    marker = json.loads((joiner.folder / "data/newborn.json").read_text())
    assert marker == {"cluster_id": cluster_id, "name": "n3", "joining": True}
    assert joiner.archive is not None
    with tarfile.open(joiner.archive) as archive:
        assert "n3/quorate-node@.service" in archive.getnames()
    assert {path.stat().st_mode & 0o077 for path in joiner.folder.glob("*.key")} == {0}


def test_the_profile_gains_the_node_and_is_otherwise_unchanged(apart: Path) -> None:
    before = toml(apart / "cluster.toml")
    add_node(apart, "n3", "c")
    after = toml(apart / "cluster.toml")
    assert after.pop("nodes") == [
        *before.pop("nodes"),
        {"name": "n3", "client": "c:7401", "officer": "c:7501"},
    ]
    assert after == before
    assert Profile.load(apart).officers["registrar"].key.is_file()


def test_repeated_request_changes_nothing_and_a_different_one_is_refused(apart: Path) -> None:
    first = add_node(apart, "n3", "c")
    before = everything(apart)
    again = add_node(apart, "n3", "c")
    assert (again.folder, again.addresses, again.made) == (first.folder, first.addresses, False)
    with pytest.raises(LocalError, match="has a node n3 at c:7401: nothing was changed"):
        add_node(apart, "n3", "d")
    assert everything(apart) == before


def test_an_interrupted_request_is_completed_by_the_next(
    apart: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    before = everything(apart)
    with monkeypatch.context() as patch:
        patch.setattr(Path, "rename", _broken)
        with pytest.raises(KeyboardInterrupt):
            add_node(apart, "n3", "c")
    assert everything(apart) == before
    with monkeypatch.context() as patch:  # between the folder and the profile
        patch.setattr("quorate_operations.members.new_node.replace_files", _broken)
        with pytest.raises(KeyboardInterrupt):
            add_node(apart, "n3", "c")
    key = (apart / "nodes/n3/node.key").read_bytes()
    assert add_node(apart, "n3", "c").made
    assert (apart / "nodes/n3/node.key").read_bytes() == key
    assert [node.name for node in Profile.load(apart).nodes] == ["n1", "n2", "n3"]


def _broken(*_: object, **__: object) -> None:
    raise KeyboardInterrupt


def test_nothing_is_created_without_a_matching_ca_key(apart: Path, tmp_path: Path) -> None:
    provision(tmp_path / "other", plan_cluster(nodes=1, client_port=1))
    key = (apart / "ca.key").read_bytes()
    (apart / "ca.key").unlink()
    before = everything(apart)
    with pytest.raises(
        LocalError, match=r"ca\.key: no such file; run this command where the CA's key"
    ):
        add_node(apart, "n3", "c")
    assert everything(apart) == before
    (apart / "ca.key").write_bytes((tmp_path / "other/ca.key").read_bytes())
    with pytest.raises(LocalError, match=r"ca\.key: not the key of any certificate"):
        add_node(apart, "n3", "c")
    (apart / "ca.key").write_bytes(key)
    other = (tmp_path / "other/ca.pem").read_bytes()
    (apart / "ca.pem").write_bytes(other + (apart / "ca.pem").read_bytes())  # one in place of one
    add_node(apart, "n3", "c")


def test_a_new_node_gets_the_revocation_lists(apart: Path) -> None:
    revoke(apart, ["registrar"], dt.datetime.now(dt.UTC))
    joiner = add_node(apart, "n3", "c")
    revoked = (joiner.folder / "revoked.pem").read_bytes()
    assert revoked == (apart / "nodes/n1/revoked.pem").read_bytes()


def test_new_node_on_the_shared_host_gets_the_next_ports(tmp_path: Path) -> None:
    provision(tmp_path / "c", plan_cluster(nodes=3, client_port=7401))
    addresses = {
        "name": "n4",
        "client": "127.0.0.1:7404",
        "officer": "127.0.0.1:7504",
        "peer": "127.0.1.4:7604",
    }
    joiner = add_node(tmp_path / "c", "n4")
    assert (joiner.addresses, joiner.archive) == (addresses, None)
    assert toml(joiner.folder / "node.toml")["listen"]["metrics"] == "127.0.0.1:7704"
    assert not add_node(tmp_path / "c", "n4").made
    assert not add_node(tmp_path / "c", "n4", "127.0.0.1:7404").made


@pytest.mark.parametrize(
    ("name", "address", "words"),
    [
        ("n3", None, "n3 needs an address"),
        ("n3", "a", "port 7401 would be .* of n1 and also .* of n3"),
        ("N1", "c", "two nodes are named n1"),
        ("../n3", "c", "not a valid node name"),
        ("n3", "localhost", "which only its own machine can reach"),
    ],
)
def test_new_node_with_an_invalid_name_or_address_is_refused(
    apart: Path, name: str, address: str | None, words: str
) -> None:
    before = everything(apart)
    with pytest.raises(LocalError, match=words):
        add_node(apart, name, address)
    assert everything(apart) == before


def test_the_clusters_member_list_overrides_old_settings(apart: Path) -> None:
    members = [{"name": "n2", "client": "b:7401", "officer": "b:7501", "peer": "10.0.0.9:7601"}]
    joiner = add_node(apart, "n3", "c", members)
    listed = toml(joiner.folder / "node.toml")["members"]
    assert [(each["name"], each["peer"]) for each in listed] == [
        ("n2", "10.0.0.9:7601"),
        ("n3", "c:7601"),
    ]


def test_a_node_whose_folder_is_elsewhere_is_not_made_a_second_time(apart: Path) -> None:
    (apart / "nodes/n2").rename(apart.parent / "n2")
    with pytest.raises(LocalError, match="has a node n2, whose folder is elsewhere"):
        add_node(apart, "n2", "b,peer=10.0.0.2")


def set_in(folder: Path, name: str, lines: str) -> None:
    file = folder / "nodes" / name / "node.toml"
    file.write_text(lines + file.read_text())


def test_a_new_node_inherits_shared_settings_and_a_disabled_course_login(
    apart: Path,
) -> None:
    set_in(apart, "n1", "log_format = 'json'\nlog_level = 'debug'\n")
    set_in(apart, "n2", "log_format = 'json'\ncourse_login = false\n")
    config = load_config(add_node(apart, "n3", "c").folder / "node.toml", {})
    assert (config.log_format, config.log_level, config.course_login) == ("json", "info", False)


def test_a_replacement_inherits_the_old_settings_and_metrics_address(apart: Path) -> None:
    set_in(apart, "n1", "log_level = 'debug'\n")
    file = apart / "nodes/n1/node.toml"
    file.write_text(file.read_text().replace("127.0.0.1:7701", "0.0.0.0:9100"))
    add_node(apart, "n1", "a", recreate=True)
    assert (toml(file)["log_level"], toml(file)["listen"]["metrics"]) == ("debug", "0.0.0.0:9100")


def test_no_node_gets_another_nodes_metrics_port(tmp_path: Path) -> None:
    provision(tmp_path / "c", plan_cluster(nodes=2, client_port=7401, metrics_port=7403))
    with pytest.raises(LocalError, match="the metrics port of n1"):
        add_node(tmp_path / "c", "n3", "127.0.0.1:7403")
    assert add_node(tmp_path / "c", "n3").addresses["client"] == "127.0.0.1:7405"


def test_a_reused_name_inherits_nothing_from_the_removed_node(tmp_path: Path) -> None:
    folder = tmp_path / "c"
    provision(folder, plan_cluster(nodes=3, client_port=7401))
    set_in(folder, "n3", "log_level = 'debug'\n")
    update_profile(folder, [Member(name=name) for name in ("n1", "n2")])
    rotate_secret(folder, dt.datetime.now(dt.UTC), stolen=True)
    os.utime(folder / "nodes/n3/cluster.secret", (2**31, 2**31))  # as after a copy
    add_node(folder, "n4")  # at the ports that n3 had
    nodes = known_nodes(folder, Profile.load(folder), None)
    back = {"name": "n3", "client": "127.0.0.1:7409", "officer": "127.0.0.1:7509"}
    members: list[Mapping[str, Any]] = [
        *map(member_entry, nodes),
        back | {"peer": "127.0.1.9:7609"},
    ]
    add_node(folder, "n3", "127.0.0.1:7409", members, recreate=True)
    assert "log_level" not in toml(folder / "nodes/n3/node.toml")
    assert len({toml(file)["listen"]["metrics"] for file in folder.glob("nodes/*/node.toml")}) == 4
    assert len({file.read_bytes() for file in folder.glob("nodes/*/cluster.secret")}) == 1


def test_custom_metrics_and_limits_do_not_block_a_new_node(
    tmp_path: Path,
) -> None:
    provision(tmp_path / "c", plan_cluster(nodes=2, client_port=7401))
    for number in (1, 2):
        file = tmp_path / f"c/nodes/n{number}/node.toml"
        text = file.read_text().replace(f"127.0.0.1:770{number}", f"127.0.1.{number}:9100")
        file.write_text(f"{text}[limits]\nconnections = {number}00\nconnections_per_address = 20\n")
    joiner = add_node(tmp_path / "c", "n3")
    assert toml(joiner.folder / "node.toml")["limits"] == {"connections_per_address": 20}

"""Settings: validation, error messages, and the precedence of sources."""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import tomli_w

from quorate_node.config import load_config
from quorate_node.errors import SetupError
from quorate_operations.provision import plan_cluster, provision

TLS = {"ca": "ca.pem", "certificate": "node.pem", "key": "node.key"}
LAB: dict[str, Any] = {
    "cluster_id": "0" * 32,
    "name": "n1",
    "lab": True,
    "data_dir": "data",
    "secret_file": "cluster.secret",
    "listen": {"client": "127.0.0.1:7401", "peer": "127.0.0.1:7601"},
    "tls": TLS,
    "members": [{"name": "n1", "client": "127.0.0.1:7401", "peer": "127.0.0.1:7601"}],
}
MEMBER = {"name": "n1", "client": "h:1", "peer": "h:2"}


def written(folder: Path, **changes: Any) -> Path:
    """Write the lab settings with changes; None takes a setting out."""
    settings = {key: value for key, value in {**LAB, **changes}.items() if value is not None}
    path = folder / "node.toml"
    path.write_text(tomli_w.dumps(settings))
    return path


def error(path: Path, **flags: Any) -> str:
    with pytest.raises(SetupError) as caught:
        load_config(path, flags)
    assert "\n" not in str(caught.value)
    return str(caught.value)


def test_paths_are_relative_to_the_file_and_absolute_ones_stay(tmp_path: Path) -> None:
    config = load_config(written(tmp_path), {})
    assert config.data_dir == tmp_path / "data"
    assert config.secret_file == tmp_path / "cluster.secret"
    assert load_config(written(tmp_path, data_dir="/elsewhere"), {}).data_dir == Path("/elsewhere")


@pytest.mark.parametrize("lab", [True, False])
def test_tls_paths_are_relative_to_the_file_also_in_lab_mode(tmp_path: Path, lab: bool) -> None:
    listen = LAB["listen"] if lab else {**LAB["listen"], "officer": "127.0.0.1:7501"}
    config = load_config(written(tmp_path, lab=lab, listen=listen), {})
    assert config.tls.ca == tmp_path / "ca.pem"
    assert config.tls.certificate == tmp_path / "node.pem"
    assert config.tls.key == tmp_path / "node.key"


def test_old_lab_settings_without_tls_get_a_hint(
    tmp_path: Path,
) -> None:
    output = error(written(tmp_path, tls=None))
    assert "[tls] is needed, in lab mode too" in output
    assert "quorate init" in output


def test_flags_win_over_the_environment_which_wins_over_the_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = written(tmp_path, log_level="error")
    assert load_config(path, {}).log_level == "error"
    monkeypatch.setenv("QUORATE_NODE_LOG_LEVEL", "debug")
    monkeypatch.setenv("QUORATE_NODE_LISTEN__CLIENT", "127.0.0.1:2")
    config = load_config(path, {})
    assert config.log_level == "debug"
    assert (config.listen.client, config.listen.peer) == ("127.0.0.1:2", "127.0.0.1:7601")
    config = load_config(path, {"log_level": "info", "listen": {"client": "127.0.0.1:3"}})
    assert config.log_level == "info"
    assert (config.listen.client, config.listen.peer) == ("127.0.0.1:3", "127.0.0.1:7601")


@pytest.mark.parametrize(
    ("changes", "mentions"),
    [
        ({"cluster_id": "0" * 31}, "cluster_id"),
        ({"cluster_id": "G" * 32}, "cluster_id"),
        ({"name": "n2"}, "n2"),
        ({"name": "no such name!"}, "name"),
        ({"members": []}, "members"),
        ({"members": [MEMBER] * 2}, "two have the same name"),
        ({"members": [{**MEMBER, "colour": "red"}]}, "members.0.colour"),
        ({"members": [{**MEMBER, "name": f"n{n}"} for n in range(1, 17)]}, "members"),
        ({"listen": {"client": "nowhere", "peer": "h:1"}}, "listen.client"),
        ({"listen": {"client": "h:0", "peer": "h:1"}}, "listen.client"),
        ({"listen": {"client": "h:65536", "peer": "h:1"}}, "listen.client"),
        ({"listen": {"client": ":1", "peer": "h:1"}}, "listen.client"),
        ({"listen": {"client": "h:1"}}, "listen.peer"),
        ({"listen": {"client": "h:1", "peer": "h:1", "officer": "h:3"}}, "remove listen.officer"),
        ({"tls": {"ca": "ca.pem", "certificate": "node.pem"}}, "tls.key"),
        ({"tls": {**TLS, "password": "hunter2"}}, "tls.password"),
        ({"lab": False}, "listen.officer is needed"),
        ({"lab": "perhaps"}, "lab"),
        ({"data_dir": None}, "data_dir"),
        ({"data_dir": 7}, "data_dir"),
        ({"colour": "red"}, "colour"),
        ({"log_level": "loud"}, "log_level"),
        ({"max_clock_offset_s": 0}, "max_clock_offset_s"),
        ({"raft": {"heartbeat_s": 0.4}}, "heartbeat_s"),
        ({"raft": {"election_timeout_min_s": 2.0}}, "election_timeout"),
        ({"raft": {"snapshot_entries": 1}}, "snapshot_entries"),
    ],
)
def test_a_wrong_setting_is_named_in_one_line(
    tmp_path: Path, changes: dict[str, Any], mentions: str
) -> None:
    assert mentions in error(written(tmp_path, **changes))


def test_several_errors_are_counted_and_values_are_not_repeated(tmp_path: Path) -> None:
    output = error(written(tmp_path, cluster_id="hunter2", log_level="hunter2"))
    assert "and 1 more" in output
    assert "hunter2" not in output


@pytest.mark.parametrize(
    ("address", "advice"),
    [
        ("::1:7401", "an IPv6 address needs brackets: write [::1]:7401"),
        ("fe80::1", "an IPv6 address needs brackets: write [fe80::1]:PORT"),
        ("2001:db8:0:0:0:0:0:7:7401", "write [2001:db8:0:0:0:0:0:7]:7401"),
        ("http://h:7401", "must be host:port alone, without http://"),
        ("[nonsense]:7401", "must be host:port"),
        ("h", "must be host:port"),
        ("h:0", "a port from 1 to 65535"),
        ("h:65536", "a port from 1 to 65535"),
        ("h:", "must be host:port"),
        (":7401", "must be host:port"),
    ],
)
def test_an_ambiguous_address_is_refused_with_the_right_spelling(
    tmp_path: Path, address: str, advice: str
) -> None:
    listen = {**LAB["listen"], "client": address}
    assert advice in error(written(tmp_path, listen=listen))
    member = {**MEMBER, "client": address}
    assert advice in error(written(tmp_path, members=[member]))


@pytest.mark.parametrize(
    "address", ["[::1]:7401", "0.0.0.0:1", "quorate_n1_1:7401", "n1.lan:65535"]
)
def test_host_names_and_ip_addresses_are_accepted(tmp_path: Path, address: str) -> None:
    listen = {**LAB["listen"], "client": address}
    assert load_config(written(tmp_path, listen=listen), {}).listen.client == address


def test_a_client_profile_gets_a_hint_to_the_nodes_settings(
    tmp_path: Path,
) -> None:
    provision(tmp_path / "c", plan_cluster(nodes=1, client_port=7401))
    output = error(tmp_path / "c" / "cluster.toml")
    assert output.endswith(
        f"is the clients' profile; the settings of a node are in {tmp_path}/c/nodes/NAME/node.toml"
    )


def test_files_that_cannot_be_read_are_named(tmp_path: Path) -> None:
    missing = tmp_path / "missing.toml"
    assert str(missing) in error(missing)
    assert str(tmp_path) in error(tmp_path)
    binary = tmp_path / "binary.toml"
    binary.write_bytes(b"\xff")
    assert "UTF-8" in error(binary)
    binary.write_text("a = \n")
    assert "not valid TOML" in error(binary)


def test_an_environment_variable_that_is_no_json_is_blamed_on_the_environment(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("QUORATE_NODE_MEMBERS", "{")
    assert "environment QUORATE_NODE_" in error(written(tmp_path))


@pytest.mark.parametrize(
    ("variable", "value", "mentions"),
    [
        ("RAFT__SNAPSHOT_ENTRYS", "20", "raft.snapshot_entrys: there is no such setting"),
        ("RAFT__SNAPSHOT_ENTRIES", "few", "raft.snapshot_entries: must be a whole number"),
        ("LIMITS__CONNECTIONS", "1", "limits.connections: must be 10 or more"),
        ("LOG_LEVEL", "loud", "log_level: must be 'debug', 'info', 'warning' or 'error'"),
        ("NAME", "a b", "name: has characters that are not allowed"),
        ("LISTEN__PEER", "nowhere", "listen.peer: must be host:port"),
        ("LISTEN", '{"peer": "nowhere"}', "listen.peer: must be host:port"),
        ("MEMBERS", '[{"name": "n1", "client": "h:1", "peer": "h"}]', "members.0.peer: must be"),
    ],
)
def test_a_wrong_setting_in_the_environment_is_blamed_on_its_variable(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, variable: str, value: str, mentions: str
) -> None:
    monkeypatch.setenv(f"QUORATE_NODE_{variable}", value)
    output = error(written(tmp_path))
    assert output.startswith(f"environment QUORATE_NODE_{variable}: {mentions}")


@pytest.mark.parametrize(
    ("variable", "flags", "flag"),
    [
        ("LISTEN__PEER", {"listen": {"peer": "nowhere"}}, "--listen-peer"),
        ("LOG_LEVEL", {"log_level": "loud"}, "--log-level"),
    ],
)
def test_a_wrong_flag_is_blamed_even_if_the_environment_sets_the_same_setting(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, variable: str, flags: dict[str, Any], flag: str
) -> None:
    monkeypatch.setenv(f"QUORATE_NODE_{variable}", "nowhere")
    first, *_ = error(written(tmp_path), **flags).split(": ")
    assert first == flag


def test_the_file_is_blamed_for_a_setting_that_the_environment_does_not_set(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("QUORATE_NODE_LISTEN", '{"client": "h:1"}')
    path = written(tmp_path, listen={"client": "h:1", "peer": "nowhere"})
    assert error(path).startswith(f"{path}: listen.peer: ")
    path = written(tmp_path, listen={"client": "h:1"})
    assert error(path).startswith(f"{path}: listen.peer: ")


def test_conflicting_settings_are_blamed_on_the_file_and_its_overrides(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("QUORATE_NODE_RAFT__HEARTBEAT_S", "0.4")
    path = written(tmp_path, raft={"snapshot_entries": 100})
    blamed = f"{path} with environment QUORATE_NODE_RAFT__HEARTBEAT_S: raft: needs"
    assert error(path, log_level="info").startswith(blamed)
    monkeypatch.delenv("QUORATE_NODE_RAFT__HEARTBEAT_S")
    output = error(path, listen={"officer": "h:3"})
    assert output.startswith(f"{path} with --listen-officer: lab = true")


@pytest.mark.long
def test_invalid_settings_are_reported_in_json_if_the_log_is_json(tmp_path: Path) -> None:
    file = tmp_path / "node.toml"
    file.write_text("log_format = 'json'\n")
    line = [sys.executable, "-m", "quorate_node", f"--config={file}"]
    done = subprocess.run(line, capture_output=True, check=False, timeout=60)
    assert (done.returncode, "[tls] is needed" in json.loads(done.stderr)["message"]) == (6, True)


def test_a_variable_with_another_prefix_is_not_blamed(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setenv("QUORATE_NODE_RAFT__HEARTBEAT_S", "0.4")
    monkeypatch.setenv("ANOTHER_TOOL_RAFT__HEARTBEAT_S", "0.4")
    assert "ANOTHER_TOOL" not in error(written(tmp_path))

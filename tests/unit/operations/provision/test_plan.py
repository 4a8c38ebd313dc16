"""Planning a cluster on one host or on separate machines, and refusing invalid plans."""

import io
import json
import subprocess
import tarfile
import tomllib
from pathlib import Path

import pytest
from cryptography import x509

from quorate_cli.main import main
from quorate_client.errors import LocalError
from quorate_node.auth.tls import load_credentials
from quorate_node.config import load_config
from quorate_node.errors import RemovedNodeError, SetupError
from quorate_operations.hostnames import is_loopback
from quorate_operations.provision import (
    NodePlan,
    Plan,
    Ports,
    plan_cluster,
    plan_machines,
    provision,
)


def test_ports_count_up_from_the_client_port() -> None:
    plan = plan_cluster(nodes=2, client_port=7401)
    assert [(n.name, n.client, n.officer, n.peer) for n in plan.nodes] == [
        ("n1", "127.0.0.1:7401", "127.0.0.1:7501", "127.0.1.1:7601"),
        ("n2", "127.0.0.1:7402", "127.0.0.1:7502", "127.0.1.2:7602"),
    ]


def test_nodes_get_separate_peer_addresses_only_on_loopback() -> None:
    for host in ("localhost", "127.0.0.2", "10.0.0.1", "n1.example.org"):
        nodes = plan_cluster(nodes=2, client_port=7401, host=host).nodes
        assert [node.peer for node in nodes] == [f"{host}:7601", f"{host}:7602"]


def test_a_lab_has_no_officer_ports() -> None:
    assert [n.officer for n in plan_cluster(nodes=1, client_port=1, lab=True).nodes] == [None]
    with pytest.raises(LocalError, match="lab mode has no officer ports"):
        plan_cluster(nodes=1, client_port=1, officer_port=2, lab=True)


def test_an_ipv6_address_gets_brackets() -> None:
    assert plan_cluster(nodes=1, client_port=1, host="::1").nodes[0].client == "[::1]:1"


@pytest.mark.parametrize("nodes", [-1, 0, 10])
def test_plan_refuses_a_number_of_nodes_out_of_range(nodes: int) -> None:
    with pytest.raises(LocalError, match="1 to 9 nodes"):
        plan_cluster(nodes=nodes, client_port=7401)


@pytest.mark.parametrize(
    ("client", "officer", "peer"),
    [(0, 100, 200), (65535, 100, 200), (100, 65534, 200), (100, 200, -1), (65400, None, None)],
)
def test_plan_refuses_ports_out_of_range(
    client: int, officer: int | None, peer: int | None
) -> None:
    with pytest.raises(LocalError, match=r"is not in 1\.\.65535"):
        plan_cluster(nodes=3, client_port=client, officer_port=officer, peer_port=peer)


@pytest.mark.parametrize(("officer", "peer"), [(102, 200), (200, 202), (200, 98), (100, 200)])
def test_plan_refuses_port_ranges_that_overlap(officer: int, peer: int) -> None:
    with pytest.raises(LocalError, match=r"port \d+ would be .* and also "):
        plan_cluster(nodes=3, client_port=100, officer_port=officer, peer_port=peer)


@pytest.mark.parametrize(
    "host",
    ["", "0" + ".0" * 3, "::", "224.0.0.1", "127.0.0.256", "a b", "-a", "a..b", "fe80::1%lo", "é"],
)
def test_plan_refuses_an_unusable_host(host: str) -> None:
    with pytest.raises(LocalError):
        plan_cluster(nodes=1, client_port=1, host=host)


@pytest.mark.parametrize("host", ["localhost", "n1", "vote.example.org", "10.0.0.1"])
def test_plan_accepts_dns_names_and_ip_addresses(host: str) -> None:
    assert plan_cluster(nodes=1, client_port=1, host=host).nodes[0].client == f"{host}:1"


def test_the_same_port_on_two_hosts_is_no_overlap() -> None:
    nodes = (NodePlan("n1", "a", 1, 2, 3), NodePlan("n2", "b", 1, 2, 3))
    assert Plan(nodes, lab=False).nodes == nodes


@pytest.mark.parametrize(
    ("nodes", "lab", "words"),
    [(3, False, []), (4, False, ["no more failures than 3"]), (3, True, ["lab mode"])],
)
def test_unwise_plan_has_warnings(nodes: int, lab: bool, words: list[str]) -> None:
    warnings = plan_cluster(nodes=nodes, client_port=7401, lab=lab).warnings
    assert len(warnings) == len(words)
    assert all(word in warning for word, warning in zip(words, warnings, strict=True))


ROOT = Path(__file__).parents[4]
THREE = ["n1=vote1.example.org", "n2=203.0.113.2,peer=10.0.0.2", "n3=[2001:db8::3]:8401"]


def test_each_machine_has_the_same_ports_unless_it_says_otherwise() -> None:
    nodes = plan_machines(THREE, Ports()).nodes
    assert [(node.name, node.client, node.officer, node.peer) for node in nodes] == [
        ("n1", "vote1.example.org:7401", "vote1.example.org:7501", "vote1.example.org:7601"),
        ("n2", "203.0.113.2:7401", "203.0.113.2:7501", "10.0.0.2:7601"),
        ("n3", "[2001:db8::3]:8401", "[2001:db8::3]:8501", "[2001:db8::3]:8601"),
    ]


def test_voters_officers_and_nodes_may_each_have_an_address_of_their_own() -> None:
    [node] = plan_machines(["n1=a:1,officer=b:2,peer=c:3"], Ports(4, 5, 6)).nodes
    assert (node.client, node.officer, node.peer) == ("a:1", "b:2", "c:3")
    [node] = plan_machines(["n1=a,officer=b,peer=c"], Ports(4, 5, 6)).nodes
    assert (node.client, node.officer, node.peer) == ("a:4", "b:5", "c:6")


@pytest.mark.parametrize(
    ("host", "listened"),
    [
        ("vote1.example.org", "0.0.0.0"),  # noqa: S104  what a name stands for may move
        ("8.8.8.8", "0.0.0.0"),  # noqa: S104  a cloud's machine may not know it
        ("[2606:4700::1]", "[::]"),
        ("10.0.0.1", "10.0.0.1"),
        ("[fd00::1]", "[fd00::1]"),
        ("127.0.0.2", "127.0.0.2"),
        ("localhost", "localhost"),
    ],
)
def test_a_node_binds_only_addresses_that_are_certainly_local(host: str, listened: str) -> None:
    [node] = plan_machines([f"n1={host}"], Ports(1, 2, 3)).nodes
    ports = {"client": 1, "officer": 2, "peer": 3}
    listeners = node.listening
    metrics, _, _ = listeners.pop("metrics").rpartition(":")
    assert listeners == {kind: f"{listened}:{port}" for kind, port in ports.items()}
    assert is_loopback(metrics)  # for its machine alone, whatever the others are


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ("n1", "is not NAME=HOST"),
        ("n1=", "neither an IP address nor a DNS name"),
        ("n_1=a", "not a valid node name"),
        ("n1=a_b", "neither an IP address nor a DNS name"),
        ("n1=256.1.1.1", "neither an IP address nor a DNS name"),
        ("n1=0x7f000001", "neither an IP address nor a DNS name"),
        ("n1=[::ffff:0.0.0.0]", "not an address that clients can connect to"),
        ("n1=0.0.0.0", "not an address that clients can connect to"),
        ("n1=a:0", "a port from 1 to 65535"),
        ("n1=a:65536", "a port from 1 to 65535"),
        ("n1=a:x", "a port from 1 to 65535"),
        ("n1=https://a", "leave out http://"),
        ("n1=::1", r"write \[::1\]"),
        ("n1=[::1", "is not HOST or HOST:PORT"),
        ("n1=a,peers=b", "'peers=b' is not understood; write NAME="),
        ("n1=a,peer=b,peer=c", "peer is given twice"),
        ("n1=a:7401,peer=b:7401", "port 7401 would be the client port of n1 and also the peer"),
    ],
)
def test_plan_refuses_invalid_node_specifications(given: str, words: str) -> None:
    with pytest.raises(LocalError, match=words) as refused:
        plan_machines([given, "n9=z"], Ports())
    assert "\n" not in str(refused.value)


@pytest.mark.parametrize(
    ("given", "words"),
    [
        (["n1=a", "N1=b"], "two nodes are named n1"),
        (["n1=a", "n2=A"], "port 7401 would be the client port of n1 and also .* of n2 at a"),
        (["n1=a,peer=10.0.0.1", "n2=10.0.0.1"], "port 7601 would be the peer port of n1 and also"),
        (["n1=a", "n2=localhost"], "n2 is at localhost for voters, which only its own machine"),
        (["n1=a,peer=127.0.0.1", "n2=b"], "n1 is at 127.0.0.1 for the other nodes"),
        ([f"n{number}=h{number}" for number in range(10)], "1 to 9 nodes, not 10"),
    ],
)
def test_plan_refuses_nodes_that_do_not_fit_together(given: list[str], words: str) -> None:
    with pytest.raises(LocalError, match=words):
        plan_machines(given, Ports())


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("127.0.0.1", "localhost"),
        ("127.0.0.1", "LocalHost."),
        ("127.0.0.1", "vote.localhost"),
        ("127.0.0.1", "localhost.localdomain"),
        ("127.0.0.1", "[::ffff:127.0.0.1]"),
        ("[::1]", "localhost"),
        ("[::1]", "ip6-localhost"),
        ("10.0.0.1", "[::FFFF:a00:1]"),
        ("[2001:db8::a]", "[2001:0DB8:0:0:0:0:0:A]"),
        ("vote.example.org", "Vote.Example.ORG."),
    ],
)
def test_spellings_of_one_host_are_the_same_host(one: str, other: str) -> None:
    with pytest.raises(LocalError, match="port 7401 would be the client port of n1 and also"):
        plan_machines([f"n1={one}", f"n2={other}"], Ports())
    assert plan_machines([f"n1={one}", f"n2={other}:7402"], Ports())


def test_lab_on_separate_machines_has_no_officer_ports() -> None:
    assert plan_machines(["n1=a"], Ports(), lab=True).nodes[0].officer is None
    for given, ports in (("n1=a,officer=b", Ports()), ("n1=a", Ports(officer=1))):
        with pytest.raises(LocalError, match="lab mode has no officer ports"):
            plan_machines([given], ports, lab=True)


def test_a_port_that_only_root_may_open_is_warned_of() -> None:
    assert any("below 1024" in each for each in plan_machines(["n1=a:443"], Ports()).warnings)
    assert not any("1024" in each for each in plan_machines(["n1=a"], Ports()).warnings)


def test_a_certificate_names_every_address_of_its_node(tmp_path: Path) -> None:
    provision(tmp_path / "c", plan_machines(THREE, Ports()))
    names = x509.SubjectAlternativeName
    found: list[list[str]] = []
    for name in ("n1", "n2", "n3"):
        pem = (tmp_path / "c/nodes" / name / "node.pem").read_bytes()
        own = x509.load_pem_x509_certificate(pem).extensions.get_extension_for_class(names).value
        addresses = own.get_values_for_type(x509.IPAddress)
        found.append([*own.get_values_for_type(x509.DNSName), *map(str, addresses)])
    assert found == [
        ["n1", "localhost", "vote1.example.org"],
        ["n2", "localhost", "203.0.113.2", "10.0.0.2"],
        ["n3", "localhost", "2001:db8::3"],
    ]


def test_an_archive_is_relocatable_and_holds_only_its_nodes_files(
    tmp_path: Path,
) -> None:
    provision(tmp_path / "c", plan_machines(THREE, Ports()))
    secret = [tmp_path / "c/ca.key", *(tmp_path / "c").glob("officers/*.key")]
    secret += (tmp_path / "c").glob("nodes/*/node.key")
    for name in ("n1", "n2", "n3"):
        packed = tmp_path / "c/archives" / f"{name}.tar.gz"
        assert packed.stat().st_mode & 0o777 == 0o600
        with tarfile.open(packed) as archive:
            modes = {entry.name: entry.mode for entry in archive}
        folder = tmp_path / "else where" / name
        folder.parent.mkdir(exist_ok=True)
        subprocess.run(["tar", "-xzf", packed], cwd=folder.parent, check=True)  # as the guide does
        assert modes == {
            name: 0o700,
            f"{name}/backup.pub": 0o644,
            f"{name}/ca.pem": 0o644,
            f"{name}/cluster.secret": 0o600,
            f"{name}/data": 0o700,
            f"{name}/data/newborn.json": 0o644,
            f"{name}/node.key": 0o600,
            f"{name}/node.pem": 0o644,
            f"{name}/node.toml": 0o644,
            f"{name}/quorate-node@.service": 0o644,
        }
        config = load_config(folder / "node.toml", {})
        assert load_credentials(config.tls, name)
        assert config.data_dir == folder / "data"
        inside = b"".join(path.read_bytes() for path in folder.rglob("*") if path.is_file())
        theirs = [key for key in secret if key != tmp_path / "c/nodes" / name / "node.key"]
        assert not [key for key in theirs if key.read_bytes() in inside]
        copied = tmp_path / "c/nodes" / name  # the folder is the same
        assert {path.name for path in copied.iterdir()} == {path.name for path in folder.iterdir()}


def test_the_unit_in_deploy_is_the_one_that_nodes_get(tmp_path: Path) -> None:
    provision(tmp_path / "c", plan_machines(["n1=a"], Ports()))
    unit = (tmp_path / "c/nodes/n1/quorate-node@.service").read_bytes()
    assert unit == (ROOT / "deploy/quorate-node@.service").read_bytes()


def test_systemd_leaves_a_node_down_exactly_when_a_new_start_would_not_help() -> None:
    unit = (ROOT / "deploy/quorate-node@.service").read_text().splitlines()
    assert "Restart=on-failure" in unit
    [prevented] = [line.partition("=")[2] for line in unit if line.startswith("RestartPrevent")]
    final = (SetupError.exit_status, RemovedNodeError.exit_status)
    assert prevented.split() == ["2", *map(str, final)]


def test_the_command_says_which_archive_goes_where(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    given = [each for node in THREE for each in ("--node", node)]
    assert main(["init", str(tmp_path / "c"), *given]) == 0
    output = capsys.readouterr().out
    assert "archives/NAME.tar.gz" in output
    assert "quorate up" not in output
    assert main(["init", str(tmp_path / "d"), *given, "--json"]) == 0
    nodes = json.load(io.StringIO(capsys.readouterr().out))["nodes"]
    assert nodes[1]["archive"] == "archives/n2.tar.gz"
    assert (tmp_path / "d" / nodes[1]["archive"]).is_file()
    listed = tomllib.loads((tmp_path / "d/cluster.toml").read_text())["nodes"]
    assert listed[1] == {"name": "n2", "client": nodes[1]["client"], "officer": nodes[1]["officer"]}


@pytest.mark.parametrize("other", [["--nodes", "3"], ["--host", "a"]])
def test_options_for_one_host_and_for_several_are_refused_together(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], other: list[str]
) -> None:
    assert main(["init", str(tmp_path / "c"), "--node", "n1=a", *other]) == 2
    assert capsys.readouterr().err.count("\n") == 1
    assert not (tmp_path / "c").exists()

"""Reading cluster.toml: what is right, and one line for each thing that is wrong."""

from pathlib import Path

import pytest

from quorate_client import LocalError, Profile, UsageError
from quorate_client.profile import Node, Officer

CA = b"-----BEGIN CERTIFICATE-----\n..."
LAB = """
cluster_id = "00112233445566778899aabbccddeeff"
lab = true
[[nodes]]
name = "n1"
client = "127.0.0.1:7401"
"""
TLS = """
cluster_id = "00112233445566778899aabbccddeeff"
lab = false
ca = "ca.pem"
[[nodes]]
name = "n1"
client = "127.0.0.1:7401"
officer = "127.0.0.1:7501"
[[nodes]]
name = "n2"
client = "[::1]:7402"
officer = "[::1]:7502"
[officers.registrar]
certificate = "officers/registrar.pem"
key = "officers/registrar.key"
"""


def load(folder: Path, toml: str) -> Profile:
    (folder / "cluster.toml").write_text(toml)
    (folder / "ca.pem").write_bytes(CA)
    return Profile.load(folder)


def test_a_lab_profile_has_no_certificates(tmp_path: Path) -> None:
    profile = load(tmp_path, LAB)
    assert profile.lab
    assert profile.ca is None
    assert profile.officers == {}
    assert profile.nodes == (Node("n1", "127.0.0.1:7401"),)


def test_a_profile_may_have_the_keys_that_nodes_sign_receipts_with(tmp_path: Path) -> None:
    profile = load(tmp_path, f'{LAB}receipt_key = "{"A" * 43}"')
    assert profile.nodes[0].receipt_key == bytes(32)
    with pytest.raises(LocalError, match="base64url"):
        load(tmp_path, f'{LAB}receipt_key = "A?"')


def test_a_profile_lists_the_former_ids_of_a_recovered_cluster(tmp_path: Path) -> None:
    former = ("0" * 32, "f" * 32)
    assert load(tmp_path, f"former_ids = {list(former)}{LAB}").former_ids == former
    assert load(tmp_path, LAB).former_ids == ()


def test_paths_in_a_profile_are_relative_to_it(tmp_path: Path) -> None:
    profile = load(tmp_path, TLS)
    assert profile.ca == CA
    assert profile.nodes[1] == Node("n2", "[::1]:7402", "[::1]:7502")
    officers = tmp_path / "officers"
    assert profile.officers == {
        "registrar": Officer(officers / "registrar.pem", officers / "registrar.key")
    }


def test_a_profile_may_be_named_by_its_file(tmp_path: Path) -> None:
    assert load(tmp_path, LAB) == Profile.load(tmp_path / "cluster.toml")


@pytest.mark.parametrize(
    ("toml", "complaint"),
    [
        ("cluster_id =", "not valid TOML"),
        ('lab = "yes"', "lab must be true or false"),
        (LAB.replace("cluster_id", "id"), "cluster_id is missing"),
        (LAB.replace("[[nodes]]", "[nodes]"), r"\[\[nodes\]\] are missing"),
        (LAB.replace("[[nodes]]", "[[members]]"), r"\[\[nodes\]\] are missing"),
        ('lab = true\nnodes = [1]\ncluster_id = "00"', "nodes must be a table"),
        (LAB.replace(":7401", ""), "is not host:port"),
        (LAB.replace(":7401", ":65536"), "is not host:port"),
        (LAB.replace('"n1"', "1"), "name is missing or not a text"),
        (LAB + '[[nodes]]\nname = "n1"\nclient = "127.0.0.1:7402"\n', "two nodes"),
        (TLS.replace('"ca.pem"', '"cluster.toml"'), "not a certificate in PEM"),
        (TLS.replace('"ca.pem"', '"elsewhere.pem"'), "no such file"),
        (TLS.replace('key = "officers/registrar.key"', ""), "key is missing"),
        (LAB.replace("lab = true", "lab = false"), "ca is missing"),
        (f'former_ids = "{"0" * 32}"{LAB}', "former_ids must be a list"),
        (f'former_ids = ["0"]{LAB}', "former_ids must be a list"),
    ],
)
def test_an_invalid_profile_is_reported_in_one_line(
    tmp_path: Path, toml: str, complaint: str
) -> None:
    with pytest.raises(LocalError, match=complaint) as caught:
        load(tmp_path, toml)
    assert str(tmp_path) in str(caught.value)
    assert "\n" not in str(caught.value)


def test_a_missing_profile_says_how_to_make_one(tmp_path: Path) -> None:
    with pytest.raises(LocalError, match="quorate init"):
        Profile.load(tmp_path)


def test_a_profile_reports_where_its_authority_was_read(tmp_path: Path) -> None:
    assert load(tmp_path, TLS).ca_file == tmp_path / "ca.pem"
    assert Profile.from_endpoints(["a:1"], ca=tmp_path / "ca.pem").ca_file == tmp_path / "ca.pem"


def test_a_profile_can_be_made_from_endpoints(tmp_path: Path) -> None:
    (tmp_path / "ca.pem").write_bytes(CA)
    profile = Profile.from_endpoints(["a:1", " b:2", "a:1"], ca=tmp_path / "ca.pem")
    assert [node.client for node in profile.nodes] == ["a:1", "b:2"]
    assert profile.ca == CA
    assert Profile.from_endpoints(["a:1"], plaintext=True).lab


@pytest.mark.parametrize(
    ("endpoint", "advice"),
    [
        ("a", "the port is missing"),
        ("[::1]", "the port is missing"),
        ("a:", "ports are 1 to 65535"),
        ("a:0", "ports are 1 to 65535"),
        ("a:65536", "ports are 1 to 65535"),
        ("a:7401x", "ports are 1 to 65535"),
        (":7401", "'' is not a host name"),
        ("http://127.0.0.1:7401", "write 127.0.0.1:7401"),
        ("https://n1:7401/", "write n1:7401"),
        ("http://n1", "no scheme"),
        ("ipv4:127.0.0.1:7401", "not a host name"),
        ("n1/:7401", "not a host name"),
        ("a b:7401", "not a host name"),
        ("a..b:7401", "not a host name"),
        ("1.2.3:7401", "not a host name"),
        ("::1:7401", r"write \[::1\]:7401"),
        ("2001:db8::5:7401", r"write \[2001:db8::5\]:7401"),
        ("::1", r"write \[::1\]:PORT"),
        ("[n1]:7401", "not a host name"),
    ],
)
def test_a_malformed_endpoint_is_a_usage_error_with_advice(endpoint: str, advice: str) -> None:
    for make in (
        lambda: Profile.from_endpoints(["b:1", endpoint], plaintext=True),
        lambda: Node("n1", endpoint),
        lambda: Node("n1", "b:1", endpoint),
    ):
        with pytest.raises(UsageError, match=f"is not host:port: .*{advice}"):
            make()


@pytest.mark.parametrize("endpoint", ["n1:1", "quorate_n1_1:7401", "10.0.0.1:65535", "[::1]:7401"])
def test_host_names_and_ip_addresses_are_valid_endpoints(endpoint: str) -> None:
    assert Node("n1", endpoint).client == endpoint


def test_a_profile_from_endpoints_checks_its_arguments(tmp_path: Path) -> None:
    with pytest.raises(UsageError, match=r"certificate \(ca\), or plaintext"):
        Profile.from_endpoints(["a:1"])
    with pytest.raises(UsageError, match=r"certificate \(ca\), or plaintext"):
        Profile.from_endpoints(["a:1"], ca=tmp_path, plaintext=True)
    with pytest.raises(UsageError, match="no endpoints"):
        Profile.from_endpoints([""], plaintext=True)
    with pytest.raises(TypeError, match="endpoints must be a list"):
        Profile.from_endpoints("a:1", plaintext=True)

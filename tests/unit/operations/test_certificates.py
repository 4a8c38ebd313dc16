"""`quorate certificate`: who has one, renewing, issuing and revoking them in a cluster's folder."""

import datetime as dt
import json
import stat
from collections.abc import Callable
from pathlib import Path

import pytest
from cryptography import x509

from quorate_cli.main import main
from quorate_client.errors import LocalError, UsageError
from quorate_client.profile import Profile
from quorate_client.transport.credentials import credentials as client_credentials
from quorate_node.identity.credentials import Credentials, load_credentials
from quorate_node.settings.config import load_config
from quorate_operations.certificates import nodes
from quorate_operations.certificates.issuing import issue_node, issue_officer
from quorate_operations.certificates.listing import Listed, list_certificates
from quorate_operations.certificates.new_authority import change_authority
from quorate_operations.certificates.nodes import as_an_officer
from quorate_operations.certificates.places import Places, certificates, holder
from quorate_operations.certificates.renewing import renew
from quorate_operations.certificates.revoking import revoke
from quorate_operations.compose import Volumes
from quorate_operations.joining import add_node
from quorate_operations.joining.habits import settings_here
from quorate_operations.joining.neighbours import known_nodes
from quorate_operations.members.following import follow, move_folder
from quorate_operations.provision import plan_cluster, plan_hosts, provision
from quorate_operations.provision.certificates import Authority
from quorate_operations.provision.folder import write_cluster
from quorate_operations.provision.layout import lay_out
from quorate_proto.v1.members_pb2 import Member

NOW = dt.datetime.now(dt.UTC)
LATER = NOW + dt.timedelta(hours=1)
NODES = ("n1", "n2", "n3")


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    provision(tmp_path / "c", plan_cluster(nodes=3, client_port=7401))
    return tmp_path / "c"


def node(folder: Path, name: str = "n1") -> Credentials:
    """Return what a node makes of its folder."""
    return load_credentials(load_config(folder / "nodes" / name / "node.toml", {}).tls, name)


def own(folder: Path, name: str = "n1") -> x509.Certificate:
    return x509.load_pem_x509_certificate(node(folder, name).certificate)


def content(folder: Path) -> dict[str, bytes]:
    return {str(p.relative_to(folder)): p.read_bytes() for p in folder.rglob("*") if p.is_file()}


def listed(folder: Path) -> dict[str, Listed]:
    return {each.name: each for each in list_certificates(Places.of(folder))}


def test_the_list_has_everybody_until_when_and_what_for(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["certificate", "list", str(folder)]) == 0
    out, err = capsys.readouterr()
    assert err == ""
    assert [line.split()[0] for line in out.splitlines()[2:]] == [*NODES, "operator", "registrar"]
    assert all(len(line) <= 80 for line in out.splitlines())
    assert main(["certificate", "list", str(folder), "--json"]) == 0
    found = json.loads(capsys.readouterr().out)["certificates"]
    assert [each["days_left"] for each in found] == [3649, *[824] * 5]
    assert found[1]["good_for"] == ["n1", "localhost", "127.0.0.1", "127.0.1.1"]


def test_the_list_warns_of_what_ends_soon(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    plan = plan_cluster(nodes=3, client_port=7401)
    write_cluster(tmp_path / "c", lay_out(plan, NOW - dt.timedelta(days=800)))
    assert main(["certificate", "list", str(tmp_path / "c")]) == 0
    assert "warning: what n1, n2, n3, operator, registrar holds" in capsys.readouterr().err


def test_who_is_renewed_gets_a_new_key_and_keeps_names_and_files(folder: Path) -> None:
    before = {name: own(folder, name) for name in NODES}
    done = renew(folder, ["n1", "registrar"], LATER)
    assert set(done.renewed) == {("n1", "node"), ("registrar", "registrar")}
    assert own(folder, "n2") == before["n2"]
    assert holder(own(folder)) == holder(before["n1"])
    assert own(folder).public_key() != before["n1"].public_key()
    assert own(folder).not_valid_after_utc > before["n1"].not_valid_after_utc
    key = folder / "nodes/n1/node.key"
    assert stat.S_IMODE(key.stat().st_mode) == 0o600
    assert list(folder.rglob(".*")) == []
    profile = Profile.load(folder)
    assert client_credentials(profile, profile.officers["registrar"])


def test_containers_volumes_get_what_the_vault_gets(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(nodes, "ASK_S", 0.1)  # nobody answers
    volumes = Volumes(tmp_path / "vault", tmp_path / "officers", tmp_path / "nodes")
    for path in (volumes.vault, volumes.officers, *(volumes.nodes / name for name in NODES)):
        path.mkdir(parents=True)
    volumes.fill(plan_hosts(3), [])
    vault, also = volumes.vault / "cluster", [volumes.officers / "cluster"]
    also += [volumes.nodes / name / "node" for name in NODES]
    trusted = [(vault / "ca.pem").read_bytes()]
    assert renew(vault, [], LATER, also=also).change.to_copy == {}
    for number in (1, 2, 3):
        assert change_authority(vault, LATER, stopped=True, also=also).number == number
    trusted.append((vault / "ca.pem").read_bytes())
    assert trusted[0] != trusted[1]
    for name, folder in zip(NODES, also[1:], strict=True):
        found = load_credentials(load_config(folder / "node.toml", {}).tls, name)
        assert found.ca == trusted[1]
        assert found.certificate == (vault / "nodes" / name / "node.pem").read_bytes()
    profile = Profile.load(also[0])
    assert profile.ca == trusted[1]
    assert client_credentials(profile, profile.officers["registrar"])


def no_key(folder: Path) -> None:
    (folder / "ca.key").unlink()


def other_key(folder: Path) -> None:
    (folder / "ca.key").write_bytes(Authority("0" * 32, NOW).identity.key)


def junk_key(folder: Path) -> None:
    (folder / "ca.key").write_bytes(b"junk")


def renew_all(folder: Path) -> object:
    return renew(folder, [], NOW)


def revoke_n1(folder: Path) -> object:
    return revoke(folder, ["n1"], NOW)


def issue_ada(folder: Path) -> object:
    return issue_officer(folder, "operator", "Ada", NOW)


def cut_certificate(folder: Path) -> None:
    file = folder / "nodes/n3/node.pem"
    file.write_bytes(file.read_bytes()[:300])


@pytest.mark.parametrize(
    ("spoil", "said"),
    [
        (no_key, "ca.key: no such file; do this where the CA's key is kept"),
        (other_key, "ca.key: not the key of any certificate in ca.pem"),
        (junk_key, "ca.key: not a CA's private key"),
        (cut_certificate, "n3/node.pem: not a certificate in PEM"),
    ],
)
@pytest.mark.parametrize(
    "do",
    [
        renew_all,
        revoke_n1,
        issue_ada,
    ],
)
def test_a_folder_that_is_not_whole_is_refused_and_left_as_it_is(
    folder: Path, spoil: Callable[[Path], None], said: str, do: Callable[[Path], object]
) -> None:
    spoil(folder)
    before = content(folder)
    with pytest.raises(LocalError) as caught:
        do(folder)
    assert said in str(caught.value)
    assert content(folder) == before


@pytest.mark.parametrize(
    ("arguments", "status"),
    [
        (["renew", "DIR", "nobody"], 2),
        (["renew", "DIR", "--stopped"], 2),
        (["renew", "DIR", "n1", "--ca"], 2),
        (["renew", "DIR", "--also", "/"], 6),
        (["issue", "DIR"], 2),
        (["issue", "DIR", "--officer", "queen", "--name", "Ada"], 2),
        (["issue", "DIR", "--officer", "operator"], 2),
        (["issue", "DIR", "--officer", "operator", "--name", " Ada"], 2),
        (["issue", "DIR", "--officer", "operator", "--name", "A\ta"], 2),
        (["issue", "DIR", "--officer", "operator", "--name", "n1"], 2),
        (["issue", "DIR", "--node", "n1"], 2),
        (["issue", "DIR", "--node", "../n1", "--address", "host"], 2),
        (["issue", "DIR", "--node", "n1", "--address", "no host"], 2),
        (["issue", "DIR", "--node", "operator", "--address", "host"], 2),
        (["revoke", "DIR", "nobody"], 2),
        (["revoke", "DIR", "n1", "--replaced"], 2),
        (["revoke", "DIR", "n1", "n2"], 6),
    ],
)
def test_what_can_t_be_done_is_refused_in_a_line_and_changes_nothing(
    folder: Path, capsys: pytest.CaptureFixture[str], arguments: list[str], status: int
) -> None:
    before = content(folder)
    assert main(["certificate", *[str(folder) if a == "DIR" else a for a in arguments]]) == status
    out, err = capsys.readouterr()
    assert out == ""
    assert err.startswith("error: ")
    assert err.count("\n") == 1
    assert content(folder) == before


def test_an_officer_gets_a_folder_of_her_own_in_which_her_roles_add_up(folder: Path) -> None:
    hers = issue_officer(folder, "operator", "Ada Løvelace", NOW)
    assert issue_officer(folder, "registrar", "Ada Løvelace", NOW) == hers
    assert issue_officer(folder, "operator", "Ada Lvelace!", NOW) != hers
    profile = Profile.load(hers)
    assert set(profile.officers) == {"operator", "registrar"}
    for role in profile.officers:
        assert client_credentials(profile, profile.officers[role])
        assert holder(certificates(hers / f"{role}.pem")[0]) == ("Ada Løvelace", role)
    assert stat.S_IMODE(hers.stat().st_mode) == 0o700
    assert stat.S_IMODE((hers / "operator.key").stat().st_mode) == 0o600
    with pytest.raises(UsageError, match="is operator already"):
        issue_officer(folder, "operator", "Ada Løvelace", NOW)
    revoke(folder, ["Ada Løvelace"], NOW)
    issue_officer(folder, "operator", "Ada Løvelace", LATER)
    assert own_number(hers / "operator.pem") not in node(folder).revoked.by
    assert own_number(hers / "registrar.pem") in node(folder).revoked.by


@pytest.mark.parametrize(("letter", "fit"), [("e", 64), ("é", 32), ("李", 21)])
def test_an_officer_s_name_is_as_long_as_its_bytes(folder: Path, letter: str, fit: int) -> None:
    with pytest.raises(UsageError, match="where 64 fit; shorten it"):
        issue_officer(folder, "operator", letter * (fit + 1), NOW)
    issue_officer(folder, "operator", letter * fit, NOW)
    assert renew(folder, [letter * fit], LATER).renewed == ((letter * fit, "operator"),)


def own_number(file: Path) -> int:
    return certificates(file)[0].serial_number


def test_a_node_s_new_address_comes_beside_the_old_ones(folder: Path) -> None:
    issue_node(folder, "n1", ["vote.example.org", "10.0.0.1"], NOW)
    hosts = {"n1", "localhost", "127.0.0.1", "127.0.1.1", "vote.example.org", "10.0.0.1"}
    assert set(listed(folder)["n1"].hosts) == hosts
    assert node(folder)
    issue_node(folder, "n4", ["10.0.0.4"], NOW)
    assert set(listed(folder)["n4"].hosts) == {"n4", "localhost", "10.0.0.4"}
    assert {path.name for path in (folder / "nodes/n4").iterdir()} == {
        "ca.pem",
        "node.key",
        "node.pem",
    }


def test_what_was_revoked_stays_so_and_all_nodes_know_it(folder: Path) -> None:
    first = own_number(folder / "officers/operator.pem")
    revoke(folder, ["operator"], NOW)
    (folder / "revoked.pem").unlink()
    (folder / "nodes/n1/revoked.pem").unlink()
    revoke(folder, [f"{own_number(folder / 'officers/registrar.pem'):x}"], LATER)
    for name in NODES:
        assert len(node(folder, name).revoked) == 2
        assert first in node(folder, name).revoked.by
    assert [name for name, each in listed(folder).items() if each.revoked] == [
        "operator",
        "registrar",
    ]
    renew(folder, [], LATER)
    assert listed(folder)["operator"].revoked, "only who names a revoked officer renews her"


def test_a_new_ca_gives_nothing_to_who_was_revoked(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(nodes, "ASK_S", 0.1)  # nobody answers
    hers = issue_officer(folder, "operator", "Ada Lovelace", NOW)
    stolen = own_number(hers / "operator.pem")
    revoke(folder, ["Ada Lovelace", "registrar"], NOW)
    for _ in range(3):
        change_authority(folder, LATER, stopped=True)
    assert own_number(hers / "operator.pem") == stolen
    assert [name for name, each in listed(folder).items() if each.revoked] == [
        "registrar",
        "Ada Lovelace",
    ]


def test_nodes_are_asked_as_an_officer_who_was_not_revoked(folder: Path) -> None:
    hers = issue_officer(folder, "operator", "Ada Lovelace", NOW)
    assert as_an_officer(Places.of(folder)) == Profile.load(folder)
    revoke(folder, ["operator", "registrar"], NOW)
    assert as_an_officer(Places.of(folder)).officers == Profile.load(hers).officers
    revoke(folder, ["Ada Lovelace"], NOW)
    assert as_an_officer(Places.of(folder)).officers == {}


def test_the_certificate_of_a_machine_that_was_replaced_or_moved_can_be_revoked(
    folder: Path,
) -> None:
    stolen = own(folder, "n3")
    add_node(folder, "n3", anew=True)
    revoke(folder, ["n3"], NOW, replaced_only=True)
    assert stolen in node(folder, "n3").revoked
    assert not node(folder, "n3").is_revoked
    stolen = own(folder, "n2")
    profile = Profile.load(folder)
    members = [
        Member(name=each.name, client_endpoint=each.client, peer_endpoint=f"127.0.1.{number}:7601")
        for number, each in enumerate(profile.nodes, 1)
    ]
    planned = next(each for each in known_nodes(folder, profile, None) if each.name == "n2")
    move_folder(folder, planned, settings_here(folder, "n2") or {}, members)
    revoke(folder, [f"{stolen.serial_number:x}"], NOW, replaced_only=True)
    assert stolen in node(folder, "n3").revoked
    assert not node(folder, "n2").is_revoked


def test_a_thief_of_an_old_copy_is_kept_out_and_its_node_is_not(folder: Path) -> None:
    stolen = [own(folder)]
    renew(folder, ["n1"], LATER)
    stolen.append(own(folder))
    renew(folder, ["n1"], LATER)
    revoke(folder, ["n1"], LATER, replaced_only=True)
    found = node(folder)
    assert all(each in found.revoked for each in stolen)
    assert not found.is_revoked
    revoke(folder, ["n1"], LATER)
    assert node(folder).is_revoked
    assert "was revoked" not in str(found)


def remove_n3(folder: Path) -> None:
    """Do to the folder what `quorate member remove n3` does."""
    follow(folder, [Member(name="n1"), Member(name="n2")])


def test_a_member_that_was_removed_gets_no_new_key_and_can_be_revoked(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(nodes, "ASK_S", 0.1)  # nobody answers
    remove_n3(folder)
    issue_node(folder, "n4", ["10.0.0.4"], NOW)  # it is yet to come
    last = own(folder, "n3")
    renewed = {name for name, _ in renew(folder, [], LATER).renewed}
    assert renewed == {"n1", "n2", "n4", "operator", "registrar"}
    with pytest.raises(UsageError, match=r"n3 is no member.*quorate member add n3"):
        renew(folder, ["n3"], LATER)
    for _ in range(2):
        change_authority(folder, LATER, stopped=True)
    assert own(folder, "n3") == last
    revoke(folder, ["n3"], LATER)
    assert last in node(folder).revoked


def test_the_list_tells_who_was_removed_and_does_not_warn_of_its_end(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    folder, plan = tmp_path / "c", plan_cluster(nodes=3, client_port=7401)
    write_cluster(folder, lay_out(plan, NOW - dt.timedelta(days=800)))
    remove_n3(folder)
    assert main(["certificate", "list", str(folder)]) == 0
    out, err = capsys.readouterr()
    assert ["n3", "removed"] in [line.split()[:2] for line in out.splitlines()]
    assert "what n1, n2, operator, registrar holds" in err
    assert main(["certificate", "list", str(folder), "--json"]) == 0
    found = json.loads(capsys.readouterr().out)["certificates"]
    assert [each["name"] for each in found if each["removed"]] == ["n3"]


def test_who_renews_a_revoked_officer_is_told_that_she_has_access_again(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    issue_officer(folder, "operator", "Ada Lovelace", NOW)
    revoke(folder, ["Ada Lovelace"], NOW)
    line = ["certificate", "renew", str(folder), "Ada Lovelace", "n1"]
    assert main([*line, "--json"]) == 0
    out, err = capsys.readouterr()
    assert err.startswith("warning: Ada Lovelace had been revoked, and has access again")
    assert err.endswith(f"quorate certificate revoke {folder} 'Ada Lovelace'\n")
    assert json.loads(out)["let_in_again"] == [{"name": "Ada Lovelace", "role": "operator"}]
    assert main(line) == 0
    assert capsys.readouterr().err == ""


def test_who_revokes_the_key_that_a_member_works_with_is_told_what_follows_and_the_way_out(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["certificate", "revoke", str(folder), "n1", "--json"]) == 0
    out, err = capsys.readouterr()
    assert "the key that n1 works with: the others hang up on it" in err
    assert f"quorate certificate renew {folder} n1\n" in err
    assert f"quorate --cluster {folder} member replace n1\n" in err
    assert json.loads(out)["cut_off"] == ["n1"]
    renew(folder, ["n1"], LATER)
    remove_n3(folder)
    for harmless in (["n1", "--replaced"], ["operator"], ["n3"]):
        assert main(["certificate", "revoke", str(folder), *harmless]) == 0
        assert capsys.readouterr().err == ""


def test_who_has_a_damaged_certificate_is_told_a_way_out_that_works(folder: Path) -> None:
    cut_certificate(folder)
    with pytest.raises(LocalError, match=r"remove it .* issue DIR --node n3 --address HOST"):
        renew(folder, ["n3"], NOW)
    (folder / "nodes/n3/node.pem").unlink()
    with pytest.raises(LocalError, match="issue DIR --node n3 --address HOST"):
        renew(folder, ["n3"], NOW)
    assert main(["certificate", "issue", str(folder), "--node", "n3", "--address", "::1"]) == 0
    assert node(folder, "n3")

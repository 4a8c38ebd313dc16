"""Certificates: voters check the nodes', officers show their own."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from hashlib import sha256
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from quorate_client import AsyncClient, LocalError, Profile, Unauthenticated
from quorate_client.profile import Node, Officer, OfficerRole
from quorate_client.transport.tls import load_tls, profiles_by_ca
from quorate_operations.pki.ca import CertificateAuthority
from quorate_proto.signing.login import login_message
from quorate_proto.v1.auth_pb2 import AuthenticateRequest
from support.fakes.client_fakes import FakeNode, Fault, State

KEY = Ed25519PrivateKey.generate().public_key()
NOW = datetime.now(UTC)


@pytest.fixture(scope="module")
def authority() -> CertificateAuthority:
    return CertificateAuthority("00", datetime.now(UTC))


@pytest.fixture
def node(authority: CertificateAuthority) -> Iterator[FakeNode]:
    node = FakeNode("n1", State(), authority)
    yield node
    node.die()


def profile_of(
    node: FakeNode, authority: CertificateAuthority, officers: dict[OfficerRole, Officer]
) -> Profile:
    nodes = (Node("n1", node.endpoint, node.officer_endpoint),)
    return Profile(nodes, ca=authority.identity.certificate, officers=officers)


def login_of(authority: CertificateAuthority, node: FakeNode) -> bytes:
    """Return what alice signs for the cluster of that authority."""
    certificate = x509.load_pem_x509_certificate(authority.identity.certificate)
    public = certificate.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    return login_message(sha256(public).digest(), "alice", node.challenge)


def officer(authority: CertificateAuthority, role: OfficerRole, folder: Path) -> Officer:
    identity = authority.issue_officer(role)
    files = Officer(folder / f"{role}.pem", folder / f"{role}.key")
    files.certificate.write_bytes(identity.certificate)
    files.key.write_bytes(identity.key)
    return files


async def test_voters_need_no_certificate(node: FakeNode, authority: CertificateAuthority) -> None:
    async with AsyncClient(profile_of(node, authority, {})) as client:
        assert await client.authenticate("alice", Ed25519PrivateKey.generate()) == b"token 1"
    assert node.callers == set()


async def test_a_signed_login_names_the_authority_that_the_voter_trusts_whatever_a_profile_says(
    node: FakeNode, authority: CertificateAuthority
) -> None:
    """A profile from a stranger may say the id of any cluster, and its CA may bear that name."""
    key = Ed25519PrivateKey.generate()
    false = replace(profile_of(node, authority, {}), cluster_id="that of the real cluster")
    async with AsyncClient(false) as client:
        await client.authenticate("alice", key)
    [proof] = node.asked(AuthenticateRequest)
    key.public_key().verify(proof.signature, login_of(authority, node))


@pytest.mark.parametrize("first", [True, False])
async def test_with_several_authorities_a_signed_login_names_the_one_that_the_server_has_proven(
    node: FakeNode, authority: CertificateAuthority, first: bool
) -> None:
    """Else a server of the second could take the signature to the cluster of the first."""
    both = [authority.identity.certificate, CertificateAuthority("11", NOW).identity.certificate]
    profile = replace(profile_of(node, authority, {}), ca=b"".join(both if first else both[::-1]))
    key = Ed25519PrivateKey.generate()
    async with AsyncClient(profile) as client:
        assert await client.authenticate("alice", key) == b"token 1"
    [proof] = node.asked(AuthenticateRequest)
    key.public_key().verify(proof.signature, login_of(authority, node))


async def test_an_expired_authority_among_several_is_ignored(
    node: FakeNode, authority: CertificateAuthority
) -> None:
    old = CertificateAuthority("00", datetime(2001, 1, 1, tzinfo=UTC)).identity.certificate
    profile = replace(profile_of(node, authority, {}), ca=old + authority.identity.certificate)
    async with AsyncClient(profile) as client:
        assert await client.authenticate("alice", Ed25519PrivateKey.generate())


async def test_with_several_authorities_a_refused_login_is_reported_as_the_cluster_gave_it(
    node: FakeNode, authority: CertificateAuthority
) -> None:
    other = CertificateAuthority("11", NOW).identity.certificate
    profile = replace(profile_of(node, authority, {}), ca=other + authority.identity.certificate)
    node.faults.extend([Fault.PASS, Fault.UNAUTHENTICATED])
    async with AsyncClient(profile) as client:
        with pytest.raises(Unauthenticated):
            await client.authenticate("alice", Ed25519PrivateKey.generate())


async def test_the_registrar_presents_a_certificate_at_the_officer_port(
    node: FakeNode, authority: CertificateAuthority, tmp_path: Path
) -> None:
    officers: dict[OfficerRole, Officer] = {
        "operator": officer(authority, "operator", tmp_path),
        "registrar": officer(authority, "registrar", tmp_path),
    }
    async with AsyncClient(profile_of(node, authority, officers)) as client:
        await client.register_voter("alice", group="g", key=KEY)
    assert node.callers == {b"urn:quorate:officer:registrar"}


async def test_the_operator_may_list_the_roll_but_not_change_it(
    node: FakeNode, authority: CertificateAuthority, tmp_path: Path
) -> None:
    officers: dict[OfficerRole, Officer] = {"operator": officer(authority, "operator", tmp_path)}
    async with AsyncClient(profile_of(node, authority, officers)) as client:
        assert [voter async for voter in client.list_voters()] == []
        with pytest.raises(LocalError, match="registrar"):
            await client.unregister_voter("alice")
    assert node.callers == {b"urn:quorate:officer:operator"}


async def test_a_node_of_another_clusters_authority_is_not_trusted(node: FakeNode) -> None:
    profile = profile_of(node, CertificateAuthority("11", datetime.now(UTC)), {})
    async with AsyncClient(profile, timeout_s=0.5) as client:
        with pytest.raises(LocalError, match="not from this cluster's CA"):
            await client.cluster_status()
    assert node.seen == []


BROKEN_PEM = b"-----BEGIN %b-----\nanVuaw==\n-----END %b-----\n"


@pytest.fixture
def nothing_logged(capfd: pytest.CaptureFixture[str]) -> Iterator[None]:
    """Check that gRPC, which would log to standard error, was never bothered."""
    yield
    assert capfd.readouterr().err == ""


def forget_key(files: Officer, _: CertificateAuthority) -> None:
    files.key.unlink()


def junk_key(files: Officer, _: CertificateAuthority) -> None:
    files.key.write_bytes(b"junk")


def broken_key(files: Officer, _: CertificateAuthority) -> None:
    files.key.write_bytes(BROKEN_PEM % (b"PRIVATE KEY", b"PRIVATE KEY"))


def others_key(files: Officer, authority: CertificateAuthority) -> None:
    files.key.write_bytes(authority.issue_officer("registrar").key)


def junk_certificate(files: Officer, _: CertificateAuthority) -> None:
    files.certificate.write_bytes(b"\xff\x00junk")


def broken_certificate(files: Officer, _: CertificateAuthority) -> None:
    files.certificate.write_bytes(BROKEN_PEM % (b"CERTIFICATE", b"CERTIFICATE"))


def strangers_pair(files: Officer, _: CertificateAuthority) -> None:
    officer(CertificateAuthority("00", datetime.now(UTC)), "registrar", files.key.parent)


@pytest.mark.usefixtures("nothing_logged")
@pytest.mark.parametrize(
    ("spoil", "complaint"),
    [
        (forget_key, r"registrar\.key: no such file"),
        (junk_key, r"registrar\.key: not a private key"),
        (broken_key, r"registrar\.key: not a private key"),
        (others_key, r"registrar\.key: not the key of .*registrar\.pem"),
        (junk_certificate, r"registrar\.pem: not a usable certificate"),
        (broken_certificate, r"registrar\.pem: not a usable certificate"),
        (strangers_pair, r"registrar\.pem: was not issued by this cluster's CA"),
    ],
)
async def test_wrong_officers_files_are_a_local_error_and_do_not_affect_voters_calls(
    node: FakeNode,
    authority: CertificateAuthority,
    tmp_path: Path,
    spoil: Callable[[Officer, CertificateAuthority], None],
    complaint: str,
) -> None:
    files = officer(authority, "registrar", tmp_path)
    spoil(files, authority)
    async with AsyncClient(profile_of(node, authority, {"registrar": files})) as client:
        with pytest.raises(LocalError, match=complaint) as caught:
            await client.register_voter("alice", group="g", key=KEY)
        assert "\n" not in str(caught.value)
        assert node.seen == []
        await client.cluster_status()


@pytest.mark.usefixtures("nothing_logged")
async def test_an_officers_certificate_that_is_out_of_date_is_a_local_error(
    node: FakeNode, tmp_path: Path
) -> None:
    old = CertificateAuthority(
        "00", datetime.now(UTC) - timedelta(days=1000)
    )  # outlives its officers
    profile = profile_of(node, old, {"registrar": officer(old, "registrar", tmp_path)})
    async with AsyncClient(profile) as client:
        with pytest.raises(LocalError, match=r"registrar\.pem: has expired, on "):
            await client.register_voter("alice", group="g", key=KEY)
    assert node.seen == []


@pytest.mark.usefixtures("nothing_logged")
@pytest.mark.parametrize(
    ("ca", "complaint"),
    [
        (b"junk", "not a usable certificate"),
        (BROKEN_PEM % (b"CERTIFICATE", b"CERTIFICATE"), "not a usable certificate"),
        (
            CertificateAuthority("00", datetime(2001, 1, 1, tzinfo=UTC)).identity.certificate,
            "has expired",
        ),
    ],
)
async def test_a_wrong_authority_is_a_local_error_that_names_its_file(
    node: FakeNode, ca: bytes, complaint: str
) -> None:
    profile = Profile((Node("n1", node.endpoint),), ca=ca, ca_file=Path("my-ca.pem"))
    async with AsyncClient(profile) as client:
        with pytest.raises(LocalError, match=rf"^my-ca\.pem: .*{complaint}"):
            await client.cluster_status()
    assert node.seen == []


@pytest.mark.parametrize("load", [lambda profile: load_tls(profile, None), profiles_by_ca])
def test_profile_that_is_no_lab_needs_a_ca(registrar_profile, load):
    with pytest.raises(LocalError, match="the profile has no CA certificate"):
        load(replace(registrar_profile, ca=None))

"""The audit log proves who signed what, and a node's operator cannot add to it."""

from collections.abc import Mapping
from datetime import UTC, datetime

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import ECDSA, EllipticCurvePrivateKey
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key

from quorate_client import LocalError
from quorate_client.api.audit_log import AuditLogEntry, AuditLogReader, load_authorities
from quorate_operations.pki.ca import CertificateAuthority
from quorate_proto.signing.actions import action_message, encode_row
from quorate_proto.signing.encoding import to_json
from quorate_proto.signing.roll import signer_of

CLUSTER, FORMER = "c" * 32, "d" * 32
SAID: Mapping[str, object] = {"name": "board"}


@pytest.fixture(scope="module")
def authority() -> CertificateAuthority:
    return CertificateAuthority(CLUSTER, datetime.now(UTC))


def read(  # noqa: PLR0913 - what may differ
    authority: CertificateAuthority,
    *,
    issuer: CertificateAuthority | None = None,
    signed_for: str = CLUSTER,
    told: Mapping[str, object] = SAID,
    former: str = CLUSTER,
    known: bool = True,
    officers: tuple[str, str] = ("", ""),
) -> AuditLogEntry:
    """Sign that the board's election is closed, put `told` into the log, and read it."""
    officer = (issuer or authority).issue_officer("registrar", "Ada Lovelace")
    key = load_pem_private_key(officer.key, None)
    assert isinstance(key, EllipticCurvePrivateKey)
    der = x509.load_pem_x509_certificate(officer.certificate).public_bytes(Encoding.DER)
    message = action_message(
        bytes.fromhex(signed_for), b"i" * 16, "close", to_json(SAID), officers[0]
    )
    row = encode_row(
        at_us=60_000_000,
        by=signer_of(der),
        action_id=b"i" * 16,
        act_object=to_json(told),
        signature=key.sign(message, ECDSA(SHA256())),
        what="close",
        officer=officers[1],
    )
    reader = AuditLogReader(authority.identity.certificate, (CLUSTER, former))
    reader.add_certificates([der] if known else [])
    return reader.read(row)


def test_a_signed_action_verifies_and_has_its_officers_name(
    authority: CertificateAuthority,
) -> None:
    action = read(authority)
    assert (action.by, action.what, action.object) == ("Ada Lovelace", "close", SAID)
    assert (action.signed, action.error) == (True, "")
    assert action.at == datetime(1970, 1, 1, 0, 1, tzinfo=UTC)


def test_the_signature_covers_the_name_of_the_officer_for_whom_a_certificate_acts(
    authority: CertificateAuthority,
) -> None:
    action = read(authority, officers=("Zoë", "Zoë"))
    assert (action.who, action.error) == ("Zoë (via Ada Lovelace)", "")
    for signed_and_logged in (("Zoë", "Ben"), ("Zoë", ""), ("", "Ben")):
        assert "signature" in read(authority, officers=signed_and_logged).error


def test_an_action_with_a_wrong_signature_or_certificate_does_not_verify(
    authority: CertificateAuthority,
) -> None:
    assert "signature" in read(authority, told={"name": "lunch"}).error
    assert "missing" in read(authority, known=False).error
    assert (
        "another CA"
        in read(authority, issuer=CertificateAuthority(CLUSTER, datetime.now(UTC))).error
    )


def test_an_action_from_before_a_restore_verifies_with_the_former_cluster_id(
    authority: CertificateAuthority,
) -> None:
    assert "signature" in read(authority, signed_for=FORMER).error
    assert not read(authority, signed_for=FORMER, former=FORMER).error


def test_certificate_with_another_kind_of_key_proves_nothing(authority):
    ca = authority.certificate
    builder = x509.CertificateBuilder(
        issuer_name=ca.subject,
        subject_name=x509.Name([]),
        public_key=Ed25519PrivateKey.generate().public_key(),
        serial_number=1,
        not_valid_before=ca.not_valid_before_utc,
        not_valid_after=ca.not_valid_after_utc,
    ).add_extension(x509.SubjectAlternativeName([x509.DNSName("officer")]), critical=True)
    ca_key = load_pem_private_key(authority.identity.key, None)
    der = builder.sign(ca_key, SHA256()).public_bytes(Encoding.DER)
    row = encode_row(
        at_us=1,
        by=signer_of(der),
        action_id=b"i" * 16,
        act_object=b"{}",
        signature=b"s",
        what="close",
    )
    reader = AuditLogReader(authority.identity.certificate, (CLUSTER,))
    reader.add_certificates([der])
    assert reader.read(row).error == "its certificate has no key of this kind"


def test_damaged_ca_file_is_a_local_error():
    with pytest.raises(LocalError, match=r"former-cas\.pem is damaged"):
        load_authorities(b"not a certificate")

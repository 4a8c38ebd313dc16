"""A record's certificates must be officers' certificates of the definition's CA."""

from datetime import UTC, datetime

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import (
    ECDSA,
    SECP256R1,
    SECP384R1,
    derive_private_key,
)
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding

from quorate_proto.signing.encoding import from_json, to_json
from quorate_proto.signing.roll import signer_of
from quorate_record.audit import officers
from support.sealed.people import authority, officer, signing_key

CA_KEY, CA = authority()
OTHER_KEY = derive_private_key(99, SECP256R1())


def certificate(key=OTHER_KEY, issuer_key=CA_KEY, uri="urn:quorate:officer:registrar") -> bytes:
    name = x509.load_der_x509_certificate(CA).subject
    validity = datetime(2020, 1, 1, tzinfo=UTC), datetime(2100, 1, 1, tzinfo=UTC)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, *validity)
    if uri:
        names = x509.SubjectAlternativeName([x509.UniformResourceIdentifier(uri)])
        builder = builder.add_extension(names, critical=False)
    signed = builder.sign(issuer_key, SHA256(), ecdsa_deterministic=True)
    return signed.public_bytes(Encoding.DER)


def with_unknown_key_type(der: bytes) -> bytes:
    ec_public_key_oid = bytes.fromhex("2a8648ce3d0201")
    return der.replace(ec_public_key_oid, bytes.fromhex("2a8648ce3d027f"))


@pytest.mark.parametrize(
    ("officers_certificate", "problem"),
    [
        (b"not DER", "certificates.officers: is not a certificate in DER"),
        (certificate(issuer_key=OTHER_KEY), "is not from this CA"),
        (certificate(key=signing_key("Ed25519")), "is not a P-256 key"),
        (certificate(key=derive_private_key(99, SECP384R1())), "is not a P-256 key"),
        (certificate(uri="urn:quorate:node:n1"), "names no role"),
        (certificate(uri=""), "names no role"),
    ],
    ids=["no DER", "other issuer", "Ed25519", "P-384", "a node's", "no alternative names"],
)
def test_invalid_officers_certificate_is_refused(officers_certificate: bytes, problem: str) -> None:
    with pytest.raises(ValueError, match=problem):
        officers.read(officers.write(CA, [officers_certificate]))


def test_ca_must_have_signed_its_own_certificate() -> None:
    with pytest.raises(ValueError, match="the CA has not signed its own certificate"):
        officers.read(officers.write(certificate(), []))


def test_librarys_error_for_a_malformed_certificate_becomes_a_value_error() -> None:
    der = with_unknown_key_type(certificate())
    parsed = x509.load_der_x509_certificate(der)
    # Sign the altered content again. Only a signature of the old length fits into the DER.
    signature = b""
    while len(signature) != len(parsed.signature):
        signature = CA_KEY.sign(parsed.tbs_certificate_bytes, ECDSA(SHA256()))
    with pytest.raises(ValueError, match="one of them is malformed"):
        officers.read(officers.write(CA, [der.replace(parsed.signature, signature)]))


def test_certificates_must_ascend_without_repetition() -> None:
    document = from_json(officers.write(CA, [officer("ada")[1], officer("bob")[1]]))
    first, second = document["officers"]
    for wrong_order in ([second, first], [first, first]):
        with pytest.raises(ValueError, match="must ascend by their hash"):
            officers.read(to_json(document | {"officers": wrong_order}))


def test_signature_counts_only_with_a_known_certificate_and_the_required_role() -> None:
    key, der = officer("otto", "operator")
    certificates = officers.read(officers.write(CA, [der]))
    signature = key.sign(b"message", ECDSA(SHA256()))
    assert certificates.signed(signer_of(der), b"message", signature)
    assert not certificates.signed(signer_of(der), b"message", signature, officers.REGISTRAR)
    assert not certificates.signed(signer_of(der), b"another message", signature)
    assert not certificates.signed(bytes(16), b"message", signature)

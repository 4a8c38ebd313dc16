"""An officer's key must be a P-256 key, and an action must be signed with it for this cluster."""

from datetime import UTC, datetime

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import ECDSA, SECP384R1, derive_private_key
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding

from quorate_node.auth.officers import check_signature, officer_key
from quorate_node.errors import Refusal
from quorate_proto.internal.command_pb2 import Act
from quorate_proto.signing.actions import action_message
from support.clubs import registrar
from support.fakes.lone_node import Caller


def certificate_for(public_key) -> bytes:
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "registrar")])
    begin = datetime(2020, 1, 1, tzinfo=UTC)
    end = datetime(2100, 1, 1, tzinfo=UTC)
    role = x509.UniformResourceIdentifier("urn:quorate:officer:registrar")
    builder = x509.CertificateBuilder(name, name, public_key, 1, begin, end)
    builder = builder.add_extension(x509.SubjectAlternativeName([role]), critical=False)
    return builder.sign(registrar.officer_key(), SHA256()).public_bytes(Encoding.DER)


@pytest.mark.parametrize(
    "key",
    [Ed25519PrivateKey.from_private_bytes(bytes(32)), derive_private_key(19, SECP384R1())],
    ids=["Ed25519", "P-384"],
)
def test_certificate_with_another_kind_of_key_is_refused(key):
    with pytest.raises(Refusal, match="certificate: its key is not a P-256 key"):
        officer_key(Caller(), certificate_for(key.public_key()), lab=True)


@pytest.mark.parametrize(
    ("changes", "cluster"),
    [
        ({}, bytes(16)),
        ({"id": b"x" * 16}, registrar.CLUSTER),
        ({"what": "publish"}, registrar.CLUSTER),
        ({"object": b'{"name":"budget"}'}, registrar.CLUSTER),
        ({"officer": "Eve"}, registrar.CLUSTER),
    ],
)
def test_signature_for_another_action_or_cluster_is_refused(changes, cluster):
    signer = officer_key(Caller(), registrar.certificate(), lab=True)
    act = Act(id=bytes(16), what="close", object=b'{"name":"board"}', officer="Olga")
    message = action_message(registrar.CLUSTER, act.id, act.what, act.object, act.officer)
    act.signature = registrar.officer_key().sign(message, ECDSA(SHA256()))
    check_signature(act, signer, registrar.CLUSTER)

    act.MergeFrom(Act(**changes))
    with pytest.raises(Refusal, match="the action is not signed for this cluster") as caught:
        check_signature(act, signer, cluster)
    assert caught.value.reason == "SIGNATURE_INVALID"

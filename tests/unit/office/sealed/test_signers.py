"""The advice for a sealed election whose nodes can no longer sign."""

from dataclasses import replace

from cryptography import x509

from quorate_office.sealed.signers import SigningNodes
from quorate_proto.signing.x509 import ca_fingerprint
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_record.formats.definition import Definition
from support import trust
from support.sealed import people

DEFINITION = Definition.read(trust.member("definition.json"))
NEW_KEYS = [NodeStatus(name=node.name, receipt_key=b"k" * 32) for node in DEFINITION.nodes]
OLD_KEYS = [NodeStatus(name=node.name, receipt_key=node.key) for node in DEFINITION.nodes]


def test_advice_is_to_import_lost_keys_but_to_annul_after_a_restore():
    authority = x509.load_der_x509_certificate(people.authority()[1])
    same_ca = replace(DEFINITION, ca=ca_fingerprint(authority))
    assert "import-receipt-key" in SigningNodes.of(same_ca, NEW_KEYS, [authority]).advice
    assert not SigningNodes.of(same_ca, OLD_KEYS, [authority]).is_stuck
    for members in (NEW_KEYS, OLD_KEYS):
        restored = SigningNodes.of(replace(DEFINITION, ca=bytes(32)), members, [authority])
        assert restored.is_stuck
        assert restored.advice.startswith("annul it")

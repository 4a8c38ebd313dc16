"""The limits on officers' certificates."""

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.signers import Signer, Signers
from support.clubs.registrar import enter_signer, officer_key


@pytest.fixture
def signer():
    return Signer.from_message(enter_signer().enter_signer)


@pytest.mark.parametrize(
    "changes",
    [
        {"certificate": bytes(limits.MAX_CERTIFICATE_BYTES + 1)},
        {"roles": ("registrar",) * (limits.MAX_ROLES + 1)},
        {"roles": ("",)},
    ],
)
def test_certificate_beyond_a_limit_is_malformed(signer, changes):
    assert Signers().enter(signer._replace(**changes)) is Outcome.MALFORMED


def test_full_table_takes_a_known_certificate_but_no_new_one(signer, monkeypatch):
    monkeypatch.setattr(limits, "MAX_SIGNERS", 1)
    signers = Signers([signer])
    assert signers.enter(signer) is Outcome.ACCEPTED
    assert signers.enter(signer._replace(certificate=b"another")) is Outcome.MALFORMED


def test_key_in_compressed_form_is_malformed(signer):
    compressed = (
        officer_key().public_key().public_bytes(Encoding.X962, PublicFormat.CompressedPoint)
    )
    assert Signers().enter(signer._replace(key=compressed)) is Outcome.MALFORMED

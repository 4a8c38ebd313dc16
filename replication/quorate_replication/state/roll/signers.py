"""The officers' certificates, by which the state machine verifies their signatures.

An officer's id is the start of their certificate's SHA-256. Commands and rows call it `by`.
"""

from collections.abc import Iterable
from typing import NamedTuple, Self

from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, EllipticCurvePublicKey

from quorate_proto.internal.command_pb2 import EnterSigner
from quorate_proto.internal.snapshot_pb2 import SignerState
from quorate_proto.signing.ed25519 import OFFICER_KEY_BYTES, is_signed_by_officer
from quorate_proto.signing.roll import signer_of
from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome


class Signer(NamedTuple):
    """An officer's certificate (DER), its key (an uncompressed P-256 point) and its roles."""

    certificate: bytes
    key: bytes
    roles: tuple[str, ...]

    @classmethod
    def from_message(cls, message: EnterSigner | SignerState) -> Self:
        """Return the signer in a command or a snapshot."""
        return cls(message.certificate, message.key, tuple(message.roles))


class Signers:
    """The certificates that officers have signed with, in log order.

    The node that enters one has checked that the cluster's CA issued it. From then on its key and
    roles are looked up here, so no outcome depends on how a library parses certificates.
    """

    def __init__(self, signers: Iterable[Signer] = ()) -> None:
        self._by_id = {signer_of(signer.certificate): signer for signer in signers}

    def __contains__(self, signer_id: bytes) -> bool:
        return signer_id in self._by_id

    def get(self, signer_id: bytes) -> Signer | None:
        """Return the signer with this id."""
        return self._by_id.get(signer_id)

    def certificate(self, signer_id: bytes) -> bytes:
        """Return the certificate (DER) with this id, or b"" if it is unknown."""
        signer = self._by_id.get(signer_id)
        return b"" if signer is None else signer.certificate

    def enter(self, signer: Signer) -> Outcome:
        """Add a certificate. A known one stays unchanged."""
        signer_id = signer_of(signer.certificate)
        if signer_id in self._by_id:
            return Outcome.ACCEPTED
        if not _is_well_formed(signer) or len(self._by_id) >= limits.MAX_SIGNERS:
            return Outcome.MALFORMED
        self._by_id[signer_id] = signer
        return Outcome.ACCEPTED

    def signed(self, signer_id: bytes, role: str, message: bytes, signature: bytes) -> bool:
        """Verify an officer's signature. An empty `role` accepts any role."""
        signer = self._by_id.get(signer_id)
        if signer is None:
            return False
        if role and role not in signer.roles:
            return False
        return is_signed_by_officer(signer.key, message, signature)

    def freeze(self) -> tuple[Signer, ...]:
        """Return an immutable copy."""
        return tuple(self._by_id.values())


def _is_well_formed(signer: Signer) -> bool:
    if not 0 < len(signer.certificate) <= limits.MAX_CERTIFICATE_BYTES:
        return False
    if not _is_point(signer.key):
        return False
    return 0 < len(signer.roles) <= limits.MAX_ROLES and all(map(limits.is_name, signer.roles))


def _is_point(key: bytes) -> bool:
    """Return whether a key is an uncompressed point on the curve P-256."""
    if len(key) != OFFICER_KEY_BYTES:
        return False
    try:
        EllipticCurvePublicKey.from_encoded_point(SECP256R1(), key)
    except ValueError:
        return False
    return True

"""Validation of Ed25519 keys, and verification of Ed25519 and officers' ECDSA signatures.

The results are the same on every machine and with every version of the library.

Rule 1: a voter's key is a curve point in canonical encoding (RFC 8032, section 5.1.3). Other bytes
verify nothing, so their voter could never log in.
Rule 2: the point is not of small order. Anybody can forge signatures for those eight points.
Rule 3: verification is cofactorless (RFC 8032, section 5.1.7). Neither the key nor the signature's
point may be one of the 14 small-order encodings.
Rule 4: only InvalidSignature means a bad signature. Any other exception of the library reaches the
caller and stops a node.
"""

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ec import (
    ECDSA,
    SECP256R1,
    EllipticCurvePublicKey,
)
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from cryptography.hazmat.primitives.hashes import SHA256

KEY_BYTES = 32

# The curve's prime p and its constant d. Names of one letter are those of RFC 8032, section 5.1.
_P = 2**255 - 19
_D = -121665 * pow(121666, -1, _P) % _P
_Y_BITS = 2**255 - 1  # the highest bit of an encoded point is the sign of x
_ORDER_8 = 0x05FC536D880238B13933C6D305ACDFD5F098EFF289F4C345B027B2C28F95E826
_SMALL_ORDER = frozenset({1, _P - 1, 0, _ORDER_8, _P - _ORDER_8})
"""The y coordinates of the eight points whose order divides 8, with either sign of x."""


def is_voter_key(key: bytes) -> bool:
    """Return whether a key may enter the roll (rules 1 and 2)."""
    if len(key) != KEY_BYTES or is_of_small_order(key):
        return False
    y = _y_of(key)
    if y >= _P:  # a second, non-canonical encoding of y - p
        return False
    # The curve has a point with this y if x^2 = u/v has a root. That holds exactly if u*v is a
    # square, which Euler's criterion tests.
    u = y * y - 1
    v = _D * y * y + 1
    return pow(u * v, (_P - 1) // 2, _P) == 1


def is_of_small_order(key: bytes) -> bool:
    """Return whether a key, in any encoding, has small order. This check is fast."""
    return _y_of(key) % _P in _SMALL_ORDER


def _y_of(key: bytes) -> int:
    """Return the y coordinate of an encoded point."""
    return int.from_bytes(key, "little") & _Y_BITS


SIGNATURE_BYTES = 64
OFFICER_KEY_BYTES = 65
"""The length of a point of P-256, uncompressed (SEC 1, section 2.3.3)."""
MAX_OFFICER_SIGNATURE_BYTES = 72
"""The greatest length of an ECDSA signature over P-256, in DER."""


def is_signed(key: bytes, message: bytes, signature: bytes) -> bool:
    """Verify an Ed25519 signature."""
    if len(key) != KEY_BYTES or len(signature) != SIGNATURE_BYTES:
        return False
    # Rule 3. The first half of a signature is a point.
    if is_of_small_order(key) or is_of_small_order(signature[:KEY_BYTES]):
        return False
    try:
        Ed25519PublicKey.from_public_bytes(key).verify(signature, message)
    except InvalidSignature:
        return False
    return True


def is_signed_by_officer(key: bytes, message: bytes, signature: bytes) -> bool:
    """Verify an officer's signature (ECDSA, P-256, SHA-256). `key` must be a valid point."""
    if len(signature) > MAX_OFFICER_SIGNATURE_BYTES:
        return False
    public_key = EllipticCurvePublicKey.from_encoded_point(SECP256R1(), key)
    try:
        public_key.verify(signature, message, ECDSA(SHA256()))
    except InvalidSignature:
        return False
    return True

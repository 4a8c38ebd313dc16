"""Validation of X25519 public keys (RFC 7748).

Rule 1: the encoding is canonical: below 2^255 - 19, with the top bit zero.
Rule 2: the point is not of low order, which would make the shared secret zero.
"""

KEY_BYTES = 32
BOX_OVERHEAD_BYTES = KEY_BYTES + 16
"""What encryption adds to a plaintext: the ephemeral key and the AES-GCM tag."""

_P = 2**255 - 19  # the curve's prime
_WITHOUT_TOP_BIT = 2**255 - 1
# The points whose order divides the cofactor 8 (RFC 7748, section 6.1).
_LOW_ORDER = frozenset(
    {
        0,
        1,
        _P - 1,
        0x00B8495F16056286FDB1329CEB8D09DA6AC49FF1FAE35616AEB8413B7C7AEBE0,
        0x57119FD0DD4E22D8868E1C58C45C44045BEF839C55B1D0B1248C50A3BC959C5F,
    }
)


def is_public_key(key: bytes) -> bool:
    """Return whether these bytes are a canonical key that is safe to encrypt to."""
    is_canonical = len(key) == KEY_BYTES and int.from_bytes(key, "little") < _P
    return is_canonical and not is_low_order(key)


def is_low_order(key: bytes) -> bool:
    """Return whether a key gives a zero shared secret with every private key."""
    # X25519 ignores the top bit and reduces modulo p, so a point has several encodings.
    coordinate = int.from_bytes(key, "little") & _WITHOUT_TOP_BIT
    return coordinate % _P in _LOW_ORDER

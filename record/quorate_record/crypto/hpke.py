"""Public-key encryption with HPKE (RFC 9180): base mode, one message, no associated data.

The suite is DHKEM(X25519, HKDF-SHA256), HKDF-SHA256, AES-128-GCM. A ciphertext is called a box.

A voter keeps the ephemeral key, to prove a box's content later without the trustee. The library
hides that key, so `seal` is built here from the library's X25519, HKDF and AES-GCM. `unseal` uses
the library's HPKE.

The `*_info` functions provide domain separation: a box decrypts for one purpose only.
"""

from functools import lru_cache

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.hpke import AEAD, KDF, KEM, Suite
from cryptography.hazmat.primitives.kdf.hkdf import HKDF, HKDFExpand

from quorate_proto.signing.encoding import tag, u8, u64
from quorate_record.formats.x25519 import BOX_OVERHEAD_BYTES, KEY_BYTES, is_low_order

_SUITE = Suite(KEM.X25519, KDF.HKDF_SHA256, AEAD.AES_128_GCM)
_KEM_ID = b"KEM\x00\x20"  # RFC 9180, section 7.1
_SUITE_ID = b"HPKE\x00\x20\x00\x01\x00\x01"  # section 5.1
_MODE_BASE = b"\0"  # section 5: no pre-shared key, and no authentication of the sender
_AES_KEY_BYTES = 16
_NONCE_BYTES = 12


def seal(public_key: bytes, info: bytes, plain: bytes, ephemeral: bytes) -> bytes:
    """Encrypt, and return the ephemeral public key followed by the ciphertext.

    `info` is from one of the `*_info` functions. `ephemeral` is 32 secret bytes that are used for
    this box only.
    """
    ephemeral_public_key, key, nonce = key_schedule(public_key, info, ephemeral)
    return ephemeral_public_key + AESGCM(key).encrypt(nonce, plain, None)


def key_schedule(public_key: bytes, info: bytes, ephemeral: bytes) -> tuple[bytes, bytes, bytes]:
    """Return the ephemeral public key, and the AES-GCM key and nonce.

    The variables have the names that RFC 9180 gives them.
    """
    # Encap, section 4.1.
    ephemeral_key = X25519PrivateKey.from_private_bytes(ephemeral)
    enc = ephemeral_key.public_key().public_bytes_raw()
    dh = ephemeral_key.exchange(_load_public_key(public_key))
    eae_prk = _extract(_KEM_ID, b"", b"eae_prk", dh)
    shared_secret = _expand(_KEM_ID, eae_prk, b"shared_secret", enc + public_key, KEY_BYTES)

    # KeySchedule, section 5.1.
    info_hash = _extract(_SUITE_ID, b"", b"info_hash", info)
    context = _MODE_BASE + _empty_psk_id_hash() + info_hash
    secret = _extract(_SUITE_ID, shared_secret, b"secret", b"")
    key = _expand(_SUITE_ID, secret, b"key", context, _AES_KEY_BYTES)
    base_nonce = _expand(_SUITE_ID, secret, b"base_nonce", context, _NONCE_BYTES)
    return enc, key, base_nonce


def unseal(private_key: X25519PrivateKey, info: bytes, box: bytes) -> bytes | None:
    """Decrypt a box, or return None if that fails with this key and purpose."""
    if len(box) < BOX_OVERHEAD_BYTES or is_low_order(box[:KEY_BYTES]):
        return None
    try:
        return _SUITE.decrypt(box, private_key, info)
    except InvalidTag:
        return None


def private_key(raw: bytes) -> X25519PrivateKey:
    """Return the private key with these 32 bytes."""
    return X25519PrivateKey.from_private_bytes(raw)


def _extract(suite: bytes, salt: bytes, label: bytes, ikm: bytes) -> bytes:
    """LabeledExtract of RFC 9180, section 4."""
    return HKDF.extract(SHA256(), salt, b"HPKE-v1" + suite + label + ikm)


def _expand(suite: bytes, prk: bytes, label: bytes, info: bytes, length: int) -> bytes:
    """LabeledExpand of RFC 9180, section 4."""
    labelled = length.to_bytes(2) + b"HPKE-v1" + suite + label + info
    return HKDFExpand(SHA256(), length, labelled).derive(prk)


@lru_cache(1)
def _empty_psk_id_hash() -> bytes:
    """Return the hash of base mode's empty pre-shared key id."""
    return _extract(_SUITE_ID, b"", b"psk_id_hash", b"")


@lru_cache(64)
def _load_public_key(key: bytes) -> X25519PublicKey:
    return X25519PublicKey.from_public_bytes(key)


def ballot_info(election_hash: bytes, weight: int, layer: int, ballot_key: bytes) -> bytes:
    """Return the `info` for a layer of a ballot.

    The first layer is bound to the voter's key, so a copy cast by another voter does not decrypt.
    """
    voter_key = ballot_key if layer == 1 else b""
    return tag("sealed-ballot") + election_hash + u64(weight) + u8(layer) + voter_key


def deposit_info(election_hash: bytes, owner: int, holder: int) -> bytes:
    """Return the `info` for the shares of a trustee's key that another trustee holds."""
    return tag("deposit") + election_hash + u8(owner) + u8(holder)


def recovery_info(election_hash: bytes, owner: int, helper: int, substitute: int) -> bytes:
    """Return the `info` for key shares that a helper releases to the owner's substitute."""
    return tag("help") + election_hash + u8(owner) + u8(helper) + u8(substitute)


def key_test_info(election_hash: bytes, trustee: int) -> bytes:
    """Return the `info` for the test message with which a trustee checks their key."""
    return tag("trustee-check") + election_hash + u8(trustee)

"""A trustee's keys for one election, derived from one seed that never leaves their machine.

The opening key decrypts the trustee's layer. The deposit key receives the other trustees' key
shares. The signing key signs the trustee's work.

The seed's backup code on paper has 52 characters from the alphabet of voters' codes, and a check
character.

Replicated secret sharing lets any t other trustees recover the opening key:

Rule 1: t = n // 2 + 1. For each set of t - 1 other trustees there is one share that exactly these
do not get. The key is the XOR of all shares. So t - 1 trustees always lack a share, and t never do.
Rule 2: shares are encrypted to *deposit keys*, which are never shared. A recovered key therefore
decrypts no shares.
Rule 3: everything derives from the seed, so accepting again on another machine gives the same
bytes.
Rule 4: the owner signs a commitment to each share. Shares that match the commitments but give
another key prove that the owner cheated.
"""

from collections.abc import Mapping, Sequence
from functools import reduce
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from quorate_proto.signing.codes import ALPHABET, normalize_typed
from quorate_proto.signing.encoding import digest, tag, u8
from quorate_record.crypto import hpke
from quorate_record.crypto.onion import SEED_BYTES, derive
from quorate_record.formats.definition import Definition, Trustee
from quorate_record.formats.setup import (
    SHARE_BYTES,
    Box,
    Deposit,
    excluded_sets,
    matches_commitment,
    shares_held_by,
)
from quorate_record.formats.signed_messages import commitment

BACKUP_CODE_LENGTH = 53
_CHECK = tag("trustee-seed")
_PADDING_BITS = 4  # bits of the last of 52 letters


class TrusteeKeys(NamedTuple):
    """A trustee's seed and private keys."""

    seed: bytes
    opening: X25519PrivateKey
    deposit: X25519PrivateKey
    signing: Ed25519PrivateKey

    def public(self, name: str) -> Trustee:
        """Return the trustee's entry in the definition."""
        return Trustee(
            name,
            self.opening.public_key().public_bytes_raw(),
            self.deposit.public_key().public_bytes_raw(),
            self.signing.public_key().public_bytes_raw(),
        )


def derive_keys(seed: bytes, election_id: bytes) -> TrusteeKeys:
    """Derive a trustee's keys. The same seed gives different keys for another election."""
    return TrusteeKeys(
        seed,
        X25519PrivateKey.from_private_bytes(derive(seed, election_id, tag("opening-key"))),
        X25519PrivateKey.from_private_bytes(derive(seed, election_id, tag("deposit-key"))),
        Ed25519PrivateKey.from_private_bytes(derive(seed, election_id, tag("signing-key"))),
    )


def encode_backup_code(seed: bytes) -> str:
    """Return the seed as a backup code of 53 characters."""
    bits = int.from_bytes(seed) << _PADDING_BITS
    letters = "".join(
        ALPHABET[bits >> 5 * index & 31] for index in reversed(range(BACKUP_CODE_LENGTH - 1))
    )
    return letters + _check_character(letters)


def decode_backup_code(typed: str) -> bytes:
    """Return the seed from a typed backup code. Raises ValueError, which never quotes it."""
    letters = normalize_typed(typed, BACKUP_CODE_LENGTH, "the secret")
    if _check_character(letters[:-1]) != letters[-1]:
        raise ValueError("a character of the secret is wrong: compare it with the paper")
    bits = 0
    for letter in letters[:-1]:
        bits = bits << 5 | ALPHABET.index(letter)
    if bits & ((1 << _PADDING_BITS) - 1):
        raise ValueError("this is not a trustee's secret: compare it with the paper")
    return (bits >> _PADDING_BITS).to_bytes(SEED_BYTES)


def _check_character(letters: str) -> str:
    return ALPHABET[digest(_CHECK + letters.encode())[0] >> 3]


def make_deposit(definition: Definition, owner: int, keys: TrusteeKeys) -> Deposit | None:
    """Return a trustee's encrypted key shares, or None if there are too few trustees to share."""
    if not definition.helpers:
        return None
    e = definition.e
    shares = _split(definition, owner, keys)
    boxes: list[Box] = []
    for holder, other in enumerate(definition.trustees, 1):
        if holder == owner:
            continue
        plain = b"".join(shares[index] for index in shares_held_by(definition, owner, holder))
        ephemeral = derive(keys.seed, e, tag("box") + u8(holder))
        info = hpke.deposit_info(e, owner, holder)
        boxes.append(Box(holder, hpke.seal(other.deposit_key, info, plain, ephemeral)))
    commitments = (commitment(e, owner, at, share) for at, share in enumerate(shares, 1))
    return Deposit(owner, tuple(boxes), tuple(commitments))


def open_box(
    definition: Definition, deposit: Deposit, holder: int, key: X25519PrivateKey
) -> dict[int, bytes] | str:
    """Decrypt a holder's shares. Return them by index, or return why they are invalid."""
    sealed = [box.sealed for box in deposit.boxes if box.to == holder]
    if len(sealed) != 1:
        return "there must be one box for you"
    plain = hpke.unseal(key, hpke.deposit_info(definition.e, deposit.trustee, holder), sealed[0])
    if plain is None:
        return "your box does not open"
    return verify_shares(definition, deposit, holder, plain)


def verify_shares(
    definition: Definition, deposit: Deposit, holder: int, plain: bytes
) -> dict[int, bytes] | str:
    """Return decrypted shares by index, or why they do not match the commitments."""
    indexes = shares_held_by(definition, deposit.trustee, holder)
    if len(plain) != SHARE_BYTES * len(indexes):
        return f"there must be {len(indexes)} key shares"
    cut = [plain[at : at + SHARE_BYTES] for at in range(0, len(plain), SHARE_BYTES)]
    shares = dict(zip(indexes, cut, strict=True))
    if any(
        not matches_commitment(definition, deposit, index, share) for index, share in shares.items()
    ):
        return "a key share does not match its commitment"
    return shares


def reconstruct_key(shares: Mapping[int, bytes]) -> X25519PrivateKey:
    """Return the opening key from all of its shares."""
    return X25519PrivateKey.from_private_bytes(_xor(list(shares.values())))


def _split(definition: Definition, owner: int, keys: TrusteeKeys) -> list[bytes]:
    count = len(excluded_sets(definition, owner))
    shares = [
        derive(keys.seed, definition.e, tag("piece") + u8(index)) for index in range(1, count)
    ]
    return [*shares, _xor([keys.opening.private_bytes_raw(), *shares])]


def _xor(parts: Sequence[bytes]) -> bytes:
    return reduce(lambda left, right: left ^ right, map(int.from_bytes, parts)).to_bytes(
        SHARE_BYTES
    )

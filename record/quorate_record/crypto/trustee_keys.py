"""A trustee's keys for one election, derived from one seed that never leaves their machine.

The opening key decrypts the trustee's layer. The deposit key receives the other trustees' key
shares. The signing key signs the trustee's work.

The seed's backup code on paper has 52 characters from the alphabet of voters' codes, and a check
character.

Replicated secret sharing lets any t other trustees recover the opening key. t is
`Definition.helpers`. A key's `owner` and the `holder` of shares are trustees' numbers, from 1. A
share's index counts from 0. With three trustees t is 2, and each of the other two holds one share.

Rule 1: of n trustees, t = n // 2 + 1 are needed. For each set of t - 1 other trustees there is one
share that exactly these do not get. The key is the XOR of all shares. So t - 1 trustees always lack
a share, and t never do.
Rule 2: shares are encrypted to *deposit keys*, which are never shared. A recovered key therefore
decrypts no shares.
Rule 3: everything derives from the seed, so accepting again on another machine gives the same
bytes.
Rule 4: the owner signs a commitment to each share. Shares that match the commitments but give
another key prove that the owner cheated.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from quorate_proto.signing.codes import ALPHABET, BITS_PER_CHARACTER, normalize_typed, spell_bits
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
_PADDING_BITS = 4
"""52 characters hold 260 bits: the seed's 256, and four zeros."""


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
    characters = spell_bits(bits, BACKUP_CODE_LENGTH - 1)
    return characters + _check_character(characters)


def decode_backup_code(typed: str) -> bytes:
    """Return the seed from a typed backup code. Raises ValueError, which never quotes it."""
    characters = normalize_typed(typed, BACKUP_CODE_LENGTH, "the secret")
    if _check_character(characters[:-1]) != characters[-1]:
        raise ValueError("a character of the secret is wrong: compare it with the paper")
    bits = 0
    for character in characters[:-1]:
        bits = (bits << BITS_PER_CHARACTER) | ALPHABET.index(character)
    padding = bits % (1 << _PADDING_BITS)
    if padding:
        raise ValueError("this is not a trustee's secret: compare it with the paper")
    return (bits >> _PADDING_BITS).to_bytes(SEED_BYTES)


def _check_character(characters: str) -> str:
    """Return the character that reveals a typo: the first five bits of the code's hash."""
    return ALPHABET[digest(_CHECK + characters.encode())[0] >> 3]


def make_deposit(definition: Definition, owner: int, keys: TrusteeKeys) -> Deposit | None:
    """Return a trustee's encrypted key shares, or None if there are too few trustees to share."""
    if not definition.helpers:  # t of rule 1, or 0 if a lost key cannot be recovered
        return None
    election_hash = definition.e
    shares = _split_key(definition, owner, keys)
    boxes: list[Box] = []
    for holder, trustee in enumerate(definition.trustees, 1):
        if holder == owner:
            continue
        plain = b"".join(shares[index] for index in shares_held_by(definition, owner, holder))
        ephemeral = derive(keys.seed, election_hash, tag("box") + u8(holder))
        info = hpke.deposit_info(election_hash, owner, holder)
        boxes.append(Box(holder, hpke.seal(trustee.deposit_key, info, plain, ephemeral)))
    commitments = [
        commitment(election_hash, owner, number, share) for number, share in enumerate(shares, 1)
    ]
    return Deposit(owner, tuple(boxes), tuple(commitments))


def open_box(
    definition: Definition, deposit: Deposit, holder: int, key: X25519PrivateKey
) -> dict[int, bytes] | str:
    """Decrypt a holder's shares. Return them by index, or return why they are invalid."""
    holders_boxes = [box.sealed for box in deposit.boxes if box.to == holder]
    if len(holders_boxes) != 1:
        return "there must be one box for you"
    info = hpke.deposit_info(definition.e, deposit.trustee, holder)
    plain = hpke.unseal(key, info, holders_boxes[0])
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
    parts = [plain[start : start + SHARE_BYTES] for start in range(0, len(plain), SHARE_BYTES)]
    shares = dict(zip(indexes, parts, strict=True))
    for index, share in shares.items():
        if not matches_commitment(definition, deposit, index, share):
            return "a key share does not match its commitment"
    return shares


def reconstruct_key(shares: Mapping[int, bytes]) -> X25519PrivateKey:
    """Return the opening key from all of its shares."""
    return X25519PrivateKey.from_private_bytes(_xor(list(shares.values())))


def _split_key(definition: Definition, owner: int, keys: TrusteeKeys) -> list[bytes]:
    """Return the shares of a trustee's opening key (rules 1 and 3)."""
    count = len(excluded_sets(definition, owner))
    shares = [
        derive(keys.seed, definition.e, tag("piece") + u8(number)) for number in range(1, count)
    ]
    # The last share makes the XOR of all shares equal to the key.
    last_share = _xor([keys.opening.private_bytes_raw(), *shares])
    return [*shares, last_share]


def _xor(parts: Sequence[bytes]) -> bytes:
    result = 0
    for part in parts:
        result ^= int.from_bytes(part)
    return result.to_bytes(SHARE_BYTES)

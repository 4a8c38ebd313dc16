"""Voter codes: 25 characters that seed a voter's keys, and one check character.

The code is printed on the voter's letter. They may type it with spaces, dashes, lower case, or O
for 0. It has 125 random bits, because the public keys allow guessing offline.

Two keys are derived with different labels. The login key signs messages that a server partly
chooses. The ballot key signs only ballots. Both depend on the voter's login id. In format 2 a code
also derives a lookup key, by which a node finds that id, so the voter types nothing else.
"""

import unicodedata
from typing import NamedTuple

from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from quorate_proto.signing.encoding import digest, tag, text, u64

ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
"""Crockford's base32: no I, L, O, U."""
RANDOM_BYTES = 16
LENGTH = 26
LOOKUP_BYTES = 16
_GROUP = 5
_MISREAD = str.maketrans("ILO", "110")
_DASHES = {"Pd", "Zs", "Zl", "Zp", "Cc", "Cf"}
"""Unicode categories to ignore: dashes, spaces, line breaks and invisible characters."""
_MINUS = "\u2212"  # looks like a dash, but Unicode calls it a symbol
_CHECK = tag("voter-code")
_LOGIN = tag("login-key")
_BALLOT = tag("ballot-key")
_LOOKUP = tag("code-lookup")
_CARD = tag("card-code")


class Seeds(NamedTuple):
    """The 32-byte seeds of a voter's two Ed25519 keys (RFC 8032, section 5.1.5)."""

    login: bytes
    ballot: bytes


def make_code(random: bytes) -> str:
    """Return the code made of 16 random bytes."""
    if len(random) != RANDOM_BYTES:
        raise ValueError(f"a code is made of {RANDOM_BYTES} bytes, not {len(random)}")
    bits = int.from_bytes(random) >> 3
    seed = "".join(ALPHABET[bits >> 5 * position & 31] for position in reversed(range(LENGTH - 1)))
    return seed + _check_character(seed)


def read_code(typed: str) -> str:
    """Normalize and check a typed code. Raises ValueError, whose message omits the code."""
    code = normalize_typed(typed, LENGTH, "a code")
    if _check_character(code[:-1]) != code[-1]:
        raise ValueError("a letter or digit of the code is wrong: compare it with the letter")
    return code


def normalize_typed(typed: str, length: int, what: str) -> str:
    """Return typed base32 without separators, in upper case and with misread letters fixed.

    Args:
        typed: the input.
        length: the required number of characters.
        what: what the input is called in the message of the ValueError.
    """
    kept = "".join(c for c in typed if c != _MINUS and unicodedata.category(c) not in _DASHES)
    if not kept.isascii():
        raise ValueError(f"{what} has only letters and digits")
    letters = kept.upper().translate(_MISREAD)
    if strange := sorted({c for c in letters if c not in ALPHABET}):
        raise ValueError(f"{what} has no {' '.join(strange)}")
    if len(letters) != length:
        raise ValueError(f"{what} has {length} letters and digits, and this has {len(letters)}")
    return letters


def format_code(code: str) -> str:
    """Return a code as it is printed, in groups that can be read out."""
    groups = [code[position : position + _GROUP] for position in range(0, LENGTH - 1, _GROUP)]
    return "-".join(groups) + code[-1]


def derive_seeds(code: str, cluster: bytes, name: str) -> Seeds:
    """Derive the seeds of a voter's keys.

    Args:
        code: as `read_code` returns it.
        cluster: the 16-byte cluster id of the signed roll.
        name: the voter's login id.
    """
    whose = text(normalize_name(name))
    ikm = code[:-1].encode()
    login, ballot = (
        HKDF(algorithm=SHA256(), length=32, salt=cluster, info=label + whose).derive(ikm)
        for label in (_LOGIN, _BALLOT)
    )
    return Seeds(login, ballot)


def derive_ballot_store(code: str, e: bytes) -> tuple[bytes, bytes]:
    """Return the name and the key of the ballot that a browser keeps for the election `e`.

    They reveal nothing of the code, which is as `read_code` returns it. See `ballot_store.js`.
    """
    name, key = (
        HKDF(algorithm=SHA256(), length=32, salt=e, info=tag(label)).derive(code[:-1].encode())
        for label in ("storage-name", "storage-key")
    )
    return name, key


def derive_lookup(code: str) -> bytes:
    """Return the lookup key of a code, as `read_code` returns it. It reveals nothing of the keys."""
    return digest(_LOOKUP + code[:-1].encode())[:LOOKUP_BYTES]


def check_of_lookup(lookup: bytes) -> bytes:
    """Return what tells lookup keys apart, but cannot be used as one. It is empty for none."""
    return lookup and digest(tag("code-check") + lookup)[: LOOKUP_BYTES // 2]


def derive_card_code(holder_code: str, card: int) -> str:
    """Return the code of a voting card, from its number and its holder's code.

    `holder_code` is as `read_code` returns it. The card's code reveals nothing of it.
    """
    return make_code(digest(_CARD + holder_code[:-1].encode() + u64(card))[:RANDOM_BYTES])


def normalize_name(name: str) -> str:
    """Return a name in NFC, without leading or trailing spaces."""
    return unicodedata.normalize("NFC", name.strip(" "))


def _check_character(seed: str) -> str:
    return ALPHABET[digest(_CHECK + seed.encode())[0] >> 3]

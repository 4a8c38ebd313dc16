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
BITS_PER_CHARACTER = 5
RANDOM_BYTES = 16
LENGTH = 26
"""The number of characters in a code, with the check character."""
LOOKUP_BYTES = 16
_KEY_BYTES = 32
_GROUP_LENGTH = 5
_MISREAD = str.maketrans("ILO", "110")
"""The letters that the alphabet lacks, and the digits for which people type them."""
_IGNORED_CATEGORIES = {"Pd", "Zs", "Zl", "Zp", "Cc", "Cf"}
"""Unicode categories to ignore: dashes, spaces, line breaks and invisible characters."""
_MINUS = "\u2212"  # looks like a dash, but Unicode calls it a symbol

# Domain separation tags.
_CHECK = tag("voter-code")
_LOGIN = tag("login-key")
_BALLOT = tag("ballot-key")
_LOOKUP = tag("code-lookup")
_CARD = tag("card-code")
_PART = tag("part-code")


class Seeds(NamedTuple):
    """The 32-byte seeds of a voter's two Ed25519 keys (RFC 8032, section 5.1.5)."""

    login: bytes
    ballot: bytes


def make_code(random: bytes) -> str:
    """Return the code made of 16 random bytes."""
    if len(random) != RANDOM_BYTES:
        raise ValueError(f"a code is made of {RANDOM_BYTES} bytes, not {len(random)}")
    bits = int.from_bytes(random) >> 3  # 25 characters hold 125 of the 128 bits
    seed = spell_bits(bits, LENGTH - 1)
    return seed + _check_character(seed)


def spell_bits(bits: int, length: int) -> str:
    """Return a number as `length` characters of `ALPHABET`, the most significant first."""
    characters: list[str] = []
    for position in reversed(range(length)):
        digit = (bits >> (BITS_PER_CHARACTER * position)) % len(ALPHABET)
        characters.append(ALPHABET[digit])
    return "".join(characters)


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
    compact = "".join(
        character
        for character in typed
        if character != _MINUS and unicodedata.category(character) not in _IGNORED_CATEGORIES
    )
    # This check comes first, because `upper` turns some other letters into ASCII, such as ß.
    if not compact.isascii():
        raise ValueError(f"{what} has only letters and digits")
    characters = compact.upper().translate(_MISREAD)
    if unknown := sorted(set(characters).difference(ALPHABET)):
        raise ValueError(f"{what} has no {' '.join(unknown)}")
    if len(characters) != length:
        raise ValueError(f"{what} has {length} letters and digits, and this has {len(characters)}")
    return characters


def format_code(code: str) -> str:
    """Return a code as it is printed, in groups that can be read out."""
    starts = range(0, LENGTH - 1, _GROUP_LENGTH)
    groups = [code[start : start + _GROUP_LENGTH] for start in starts]
    return "-".join(groups) + code[-1]


def derive_seeds(code: str, cluster: bytes, name: str) -> Seeds:
    """Derive the seeds of a voter's keys.

    Args:
        code: as `read_code` returns it.
        cluster: the 16-byte cluster id of the signed roll.
        name: the voter's login id.
    """
    login_id = text(normalize_name(name))
    return Seeds(
        login=_derive_key(code, salt=cluster, info=_LOGIN + login_id),
        ballot=_derive_key(code, salt=cluster, info=_BALLOT + login_id),
    )


def derive_ballot_store(code: str, election_hash: bytes) -> tuple[bytes, bytes]:
    """Return the name and the key under which a browser keeps a voter's ballot in an election.

    They reveal nothing of the code, which is as `read_code` returns it. See `ballot_store.js`.
    """
    name = _derive_key(code, salt=election_hash, info=tag("storage-name"))
    key = _derive_key(code, salt=election_hash, info=tag("storage-key"))
    return name, key


def _derive_key(code: str, salt: bytes, info: bytes) -> bytes:
    """Derive a key from a code without its check character (HKDF, RFC 5869)."""
    derivation = HKDF(algorithm=SHA256(), length=_KEY_BYTES, salt=salt, info=info)
    return derivation.derive(code[:-1].encode())


def derive_lookup(code: str) -> bytes:
    """Return the lookup key of a code, as `read_code` returns it. It reveals nothing of the keys."""
    return digest(_LOOKUP + code[:-1].encode())[:LOOKUP_BYTES]


def check_of_lookup(lookup: bytes) -> bytes:
    """Return a short hash that distinguishes lookup keys, but cannot be used as one.

    The hash of an empty lookup key is empty.
    """
    if not lookup:
        return lookup
    return digest(tag("code-check") + lookup)[: LOOKUP_BYTES // 2]


def derive_card_code(holder_code: str, card: int) -> str:
    """Return the code of a voting card, from its number and its holder's code.

    `holder_code` is as `read_code` returns it. The card's code reveals nothing of it.
    """
    return make_code(digest(_CARD + holder_code[:-1].encode() + u64(card))[:RANDOM_BYTES])


def derive_part_code(code: str, electorate_id: bytes) -> str:
    """Return the code whose keys a member has in one part of a set, from their code for the set.

    `code` is as `read_code` returns it. The part's code reveals nothing of it, or of other parts'.
    """
    return make_code(digest(_PART + code[:-1].encode() + electorate_id)[:RANDOM_BYTES])


def normalize_name(name: str) -> str:
    """Return a name in NFC, without leading or trailing spaces."""
    return unicodedata.normalize("NFC", name.strip(" "))


def _check_character(seed: str) -> str:
    """Return the character that reveals a typo: the first five bits of the seed's hash."""
    return ALPHABET[digest(_CHECK + seed.encode())[0] >> 3]

"""The checksum with which an officer's copy of the roll is compared with the nodes'.

It is the sum of the voters' terms, so a change of one voter changes one term. It detects mishaps,
not forgery.
"""

from hashlib import blake2b

_TERM_BYTES = 5  # the sum for eight million voters fits in a signed 64-bit integer


def checksum_term(  # noqa: PLR0913, PLR0917 - each field that can change by itself
    name: str,
    group: str,
    weight: int,
    number: int,
    public_key: bytes,
    display_name: str,
    has_code_lookup: bool,
) -> int:
    """Return one voter's part of the checksum. The fields are those of `quorate.v1.Voter`."""
    text = f"{name}\0{group}\0{weight or 1}\0{number}\0{display_name}\0{has_code_lookup:d}"
    term = blake2b(text.encode() + public_key, digest_size=_TERM_BYTES)
    return int.from_bytes(term.digest())

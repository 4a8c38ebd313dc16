"""The bytes that a voter signs to log in.

Rule 1: they start with a domain separation tag, so no other signature is valid as a login.
Rule 2: they name the cluster by its CA's key. A cluster id could be copied to another cluster.
Rule 3: they name the voter, and end with a challenge of fixed length. The client takes only the
challenge from the server.
Rule 4: without TLS the server is not authenticated, so such a signature is valid only in lab mode.
"""

CHALLENGE_BYTES = 32
AUTHORITY_BYTES = 32

_LOGIN = b"quorate/login/1\0"
_LAB_LOGIN = b"quorate/lab-login/1\0"


def login_message(authority: bytes | None, voter_name: str, challenge: bytes) -> bytes:
    """Return the bytes that a voter signs. Raises ValueError for a wrong length.

    Args:
        authority: SHA-256 of the SubjectPublicKeyInfo (DER) of the cluster's certificate
            authority; None in lab mode.
        voter_name: as on the roll.
        challenge: as the server gave it.
    """
    if len(challenge) != CHALLENGE_BYTES:
        raise ValueError(f"a challenge has {CHALLENGE_BYTES} bytes, not {len(challenge)}")
    if authority is not None and len(authority) != AUTHORITY_BYTES:
        raise ValueError(f"an authority has {AUTHORITY_BYTES} bytes, not {len(authority)}")
    prefix = _LAB_LOGIN if authority is None else _LOGIN + authority
    name = voter_name.encode()
    return prefix + len(name).to_bytes(4) + name + challenge

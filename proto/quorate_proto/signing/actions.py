"""The bytes that an officer signs for an action, and the action's row in the audit log.

The state machine executes the same `object` that was signed. The signature is ECDSA (P-256,
SHA-256, DER), made on the officer's machine with the key of their certificate.
"""

import json
from hashlib import sha256

from quorate_proto.signing.encoding import from_base64, tag, to_base64, to_json

ID_BYTES = 16
"""The length of an action's id, which is random and serves as its idempotency key."""
MAX_OFFICER_BYTES = 256
"""The length of the name of the person for whom a shared certificate acts."""


def action_message(
    cluster: bytes, action_id: bytes, what: str, act_object: bytes, officer: str = ""
) -> bytes:
    """Return the bytes that an officer signs.

    Args:
        cluster: the cluster's id, 16 bytes.
        action_id: 16 random bytes.
        what: the action's name.
        act_object: canonical JSON.
        officer: the person for whom a shared certificate acts, if any.
    """
    # `act_object` is encoded already, so the canonical JSON is put together by hand.
    action_json = b'{"id":%b,"object":%b,%b"what":%b}' % (
        to_json(to_base64(action_id)),
        act_object,
        _officer_field(officer),
        to_json(what),
    )
    return tag("act") + cluster + sha256(action_json).digest()


def encode_row(  # noqa: PLR0913 - a row has that many fields
    *,
    at_us: int,
    by: bytes,
    action_id: bytes,
    act_object: bytes,
    signature: bytes,
    what: str,
    officer: str = "",
) -> bytes:
    """Return an audit log row as canonical JSON.

    `at_us` is the cluster's clock, and `by` is the id of the signer's certificate. The other
    arguments are those of `action_message`, and the signature on that message.
    """
    return b'{"at":%d,"by":%b,"id":%b,"object":%b,%b"signature":%b,"what":%b}' % (
        at_us,
        to_json(to_base64(by)),
        to_json(to_base64(action_id)),
        act_object,
        _officer_field(officer),
        to_json(to_base64(signature)),
        to_json(what),
    )


def _officer_field(officer: str) -> bytes:
    """Return the optional field `officer` with its trailing comma, or nothing."""
    return b'"officer":%b,' % to_json(officer) if officer else b""


def row_signer(row: bytes) -> bytes:
    """Return the id of the certificate that a row names, or b"" if it names none."""
    fields = json.loads(row)
    return from_base64(fields["by"])

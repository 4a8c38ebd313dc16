"""The small election as it was at each of its steps, and what its people could have done else."""

from collections.abc import Mapping
from hashlib import sha256
from itertools import count
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ec import ECDSA, SECP256R1, derive_private_key
from cryptography.hazmat.primitives.hashes import SHA256

from quorate_proto.signing.actions import action_message, encode_row
from quorate_proto.signing.encoding import from_base64, to_base64, to_json
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.trustees.session import DEFINITION, MADE, SigningLog, TrusteeSession
from support.trust import member, vectors

VECTORS: dict[str, Any] = vectors()
DEFINITION_READ = Definition.read(member(archive.DEFINITION))
E = DEFINITION_READ.e
BOARD_ROWS = 3
"""Of the log of actions: with the election's close."""
LOST_ROW = 4
"""Counted from 0: the second trustee has lost her key, and the third opens."""
AFTER_US = 1_800_000_000_000_000
_officer = VECTORS["officers"][1]
_KEY = derive_private_key(int(_officer["private"], 16), SECP256R1())
_serial = count(1)
_FILES = (
    archive.DEFINITION,
    archive.CERTIFICATES,
    archive.ANNOUNCEMENT,
    archive.ROLL,
    archive.BOARD_ROWS,
    archive.BOARD,
    *(f"layer-{j}/weight-{w}.{end}" for j in (1, 2, 3) for w in (1, 3) for end in ("list", "json")),
    archive.ACTIONS,
)
"""What trustees need of the record, and make."""


def stage(layers: int, rows: int = BOARD_ROWS) -> dict[str, bytes]:
    """Return the record when so many layers were off, and the log had so many rows."""
    files = {name: member(name) for name in _FILES if not _is_later(name, layers)}
    files[archive.ACTIONS] = b"".join(member(archive.ACTIONS).splitlines(keepends=True)[:rows])
    return whole(files)


def whole(files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return a record's files with their list of contents."""
    ordered = archive.sort_names(name for name in files if name != archive.CONTENTS)
    listed = [(name, len(files[name]), sha256(files[name]).digest()) for name in ordered]
    contents = archive.table_of_contents(E, listed)
    return {archive.CONTENTS: contents, **{name: files[name] for name in ordered}}


def with_act(
    files: Mapping[str, bytes],
    what: str,
    said: Mapping[str, object],
    *,
    action_id: bytes = b"",
    at_us: int = AFTER_US,
) -> dict[str, bytes]:
    """Return the record with one more act of the officer."""
    action_id = action_id or next(_serial).to_bytes(16)
    message = action_message(DEFINITION_READ.cluster, action_id, what, to_json(said))
    signature = _KEY.sign(message, ECDSA(SHA256()))
    row = encode_row(
        at_us=at_us,
        by=from_base64(_officer["certificate"]),
        action_id=action_id,
        act_object=to_json(said),
        signature=signature,
        what=what,
    )
    return whole({**files, archive.ACTIONS: files[archive.ACTIONS] + row + b"\n"})


def with_note(
    files: Mapping[str, bytes], what: str, said: Mapping[str, object]
) -> dict[str, bytes]:
    """Return the record with one more row of the cluster's own."""
    row = encode_row(
        at_us=AFTER_US, by=b"", action_id=b"", act_object=to_json(said), signature=b"", what=what
    )
    return whole({**files, archive.ACTIONS: files[archive.ACTIONS] + row + b"\n"})


def about(**members: object) -> dict[str, object]:
    """Return the object of an act about this election."""
    return {"election": to_base64(E), **members}


def desk_of(trustee: int, *, accepted: bool = True, copy: bool = False) -> TrusteeSession:
    """Return a trustee at her desk."""
    seed = bytes.fromhex(VECTORS["trustees"][trustee - 1]["seed"])
    desk = TrusteeSession(
        derive_keys(seed, DEFINITION_READ.election_id), DEFINITION_READ.election_id, SigningLog()
    )
    if not copy:
        desk.signing_log.record_once(MADE, b"")
    if accepted:
        desk.signing_log.record_once(DEFINITION, DEFINITION_READ.written)
    return desk


def _is_later(name: str, layers: int) -> bool:
    return name.startswith("layer-") and int(name[6]) > layers

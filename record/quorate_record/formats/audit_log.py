"""The rows of the audit log: officers' signed actions, and the cluster's own rows.

Rule 1: an action's id is used once. The cluster's rows have no id, signer or signature.
Rule 2: for an action that is not about a sealed election, the audit checks the signature but not
the payload.
Rule 3: a row attributes to an officer only what they signed. The exceptions are a few unsigned
calls, whose rows have an id and an officer on the nodes' word alone. In a lab, which is a cluster
without certificates, rows have only an id.
Rule 4: a row with an id may name the `officer` for whom a shared certificate acted. A signature
covers that name.
"""

from collections.abc import Mapping
from typing import NamedTuple

from quorate_proto.signing.actions import ID_BYTES, MAX_OFFICER_BYTES, action_message
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64, to_json
from quorate_proto.signing.roll import SIGNER_BYTES

UNSIGNED_ACTIONS = frozenset({"annul", "creators", "register", "roll", "unregister"})
"""The actions that officers do not sign. None is about a sealed election."""


class Action(NamedTuple):
    """A row of the audit log.

    Attributes:
        at_us: the time by the cluster's clock.
        by: the id of the signer's certificate.
        id: the action's idempotency key.
        payload: the action's fields, which the stored row calls `object`.
        what: the action's name; see `quorate_record.action_types`.
        written: the row's bytes.
        officer: the person for whom a shared certificate acted, if any.
    """

    at_us: int
    by: bytes
    id: bytes
    payload: Mapping[str, object]
    signature: bytes
    what: str
    written: bytes
    officer: str = ""

    def message(self, cluster: bytes) -> bytes:
        """Return the bytes that the row's officer signed."""
        return action_message(cluster, self.id, self.what, to_json(self.payload), self.officer)

    @property
    def has_required_fields(self) -> bool:
        """Whether the row has a signer, an id and a signature, or needs none (rule 3)."""
        if self.signature:
            return bool(self.by and self.id)
        if not self.by:
            return True  # the cluster's own row, or a row in a lab
        return bool(self.id) and self.what in UNSIGNED_ACTIONS

    def is_about(self, e: bytes) -> bool:
        """Return whether the row names the election with the hash `e`."""
        return self.payload.get("election") == to_base64(e)


def read(written: bytes) -> Action:
    """Read a row. Raises ValueError."""

    def read_fields(fields: FieldReader) -> Action:
        at_us = fields.integer("at")
        signer_id = fields.data("by")
        action_id = fields.data("id")
        if len(signer_id) not in (0, SIGNER_BYTES) or len(action_id) not in (0, ID_BYTES):
            raise fields.error("by", f"and id must have {ID_BYTES} bytes or none")
        payload = fields.mapping("object")
        signature = fields.data("signature")
        officer = ""
        if action_id and fields.has("officer"):  # rule 4
            officer = fields.text("officer", MAX_OFFICER_BYTES, least=1)
        what = fields.text("what")
        return Action(at_us, signer_id, action_id, payload, signature, what, written, officer)

    return FieldReader.read(from_json(written), read_fields, "row")


def read_embedded(value: object) -> Action:
    """Parse a row that is embedded in another document."""
    return read(to_json(value))


def embedded_json(action: Action) -> object:
    """Return a row for embedding in another document."""
    return from_json(action.written)

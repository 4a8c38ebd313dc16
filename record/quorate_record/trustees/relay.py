"""What the relay takes from a trustee, and under which name.

Rule 1: a trustee can send only files of their own, for this election. Each is parsed in full, so a
key file or a ballot that is sent by mistake is refused.
Rule 2: a name is a file's kind, with its layer if it has one. A trustee has one file of each name,
which bounds what the relay holds.
"""

from hashlib import sha256

from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64
from quorate_record import evidence
from quorate_record.audit.actions import KeyLoss
from quorate_record.formats import signed_messages
from quorate_record.formats.definition import Definition
from quorate_record.formats.setup import check_acceptance
from quorate_record.trustees.files import (
    Accepted,
    Checked,
    Draft,
    LossNotice,
    LossObjection,
    PublicKeys,
    RecoveryShares,
    Takeover,
)

MAX_OPENING_BYTES = 64 << 20
MAX_FILE_BYTES = 16 << 10
"""An acceptance among seven trustees, the largest file, has about 4 KiB."""
MAX_OFFICER_BYTES = 192 << 10
"""The draft, the definition and all acceptances together."""
TOKEN_PATTERN = r"[A-Za-z0-9_.~-]{16,400}"  # noqa: S105 - no secret
DEPOSIT = "deposit"
"""The kind of the evidence that a lost key's shares are false."""
_NOT_YOURS = "it is of another trustee or another election"


def link_hash(token: str) -> bytes:
    """Return what the cluster stores of the secret in a trustee's link."""
    return sha256(token.encode()).digest()


def kind_of(content: bytes) -> str:
    """Return the kind that a file claims. Raises ValueError."""
    return FieldReader(from_json(content)).text("kind")


def is_help_for(definition: Definition, loss: KeyLoss, shares: RecoveryShares) -> bool:
    """Return whether a helper signed shares for this loss. The relay may have earlier ones."""
    message = signed_messages.helps(definition.e, loss.layer, loss.by, loss.message)
    helper = definition.trustees[shares.signed.by - 1 : shares.signed.by]
    return any(is_signed(each.signing_key, message, shares.signed.signature) for each in helper)


def relayed_name(content: bytes, sender: int, draft: Draft, definition: Definition | None) -> str:
    """Return the name of a file from the trustee with the number `sender`. Raises ValueError."""
    if len(content) > MAX_FILE_BYTES:
        raise ValueError(f"it has {len(content)} bytes; the limit is {MAX_FILE_BYTES}")
    kind = kind_of(content)
    if kind == PublicKeys.NAME:
        keys = PublicKeys.read(content)
        if (keys.election_id, keys.trustee.name) != (draft.election_id, draft.trustees[sender - 1]):
            raise ValueError(_NOT_YOURS)
        return kind
    if definition is None:
        raise ValueError("only public keys can be sent before the roll is frozen")
    e, author, layer = _describe(kind, content, sender, definition)
    if (e, author) != (to_base64(definition.e), sender):
        raise ValueError(_NOT_YOURS)
    if layer is None:
        return kind
    if layer not in range(1, len(definition.trustees) + 1):
        raise ValueError("it names a trustee that the election does not have")
    return f"{kind}-{layer}"


def _describe(
    kind: str, content: bytes, sender: int, definition: Definition
) -> tuple[object, object, object]:
    """Return a file's election, author and layer. Raises ValueError."""
    match kind:
        case Accepted.NAME:
            accepted = Accepted.read(content)
            is_own = (accepted.e, accepted.accept.trustee) == (definition.e, sender)
            if is_own and (problem := check_acceptance(definition, accepted.accept)):
                raise ValueError(f"the trustee {problem}")
            return to_base64(accepted.e), accepted.accept.trustee, None
        case Checked.NAME:
            checked = Checked.read(content)
            return to_base64(checked.e), checked.checked.by, None
        case LossNotice.NAME:
            notice = LossNotice.read(content)
            return to_base64(notice.e), notice.trustee, None
        case LossObjection.NAME:
            payload = LossObjection.read(content).payload
            return payload.get("election"), payload.get("layer"), None
        case Takeover.NAME:
            payload = Takeover.read(content).payload
            return payload.get("election"), payload.get("by"), payload.get("layer") or 0
        case RecoveryShares.NAME:
            shares = RecoveryShares.read(content)
            return to_base64(shares.e), shares.signed.by, shares.layer
        case _ if kind == DEPOSIT and isinstance(
            found := evidence.read(content), evidence.DepositEvidence
        ):
            return to_base64(definition.e), sender, found.trustee
        case _:
            raise ValueError("it is not a file that a trustee sends")

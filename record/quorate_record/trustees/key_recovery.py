"""Key recovery: t trustees reconstruct a lost key, and one of them decrypts as a substitute.

Rule 1: an officer has declared the loss, with the substitute's signature. The wait has passed, and
the owner has not objected.
Rule 2: exactly t trustees help, including the substitute, and none whose own key is lost. They help
only at this layer's turn, under all conditions for decrypting.
Rule 3: shares go to one substitute. Another gets them only if the first one's key is declared lost.
Rule 4: shares that match the commitments but do not give the key prove that the owner cheated.
"""

import secrets
from collections.abc import Sequence

from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import to_base64
from quorate_record.audit.actions import KeyLoss
from quorate_record.crypto import hpke, trustee_keys
from quorate_record.evidence import DepositEvidence
from quorate_record.formats import signed_messages
from quorate_record.formats.setup import Deposit, trustees_as_signers
from quorate_record.formats.signed_messages import Signed
from quorate_record.trustees.decrypt import (
    AuditedRecord,
    DecryptionContext,
    LayerKey,
    require_ready,
)
from quorate_record.trustees.files import LossObjection, RecoveryShares, Takeover
from quorate_record.trustees.session import RefusedError, TrusteeSession


class DepositError(RefusedError):
    """The owner's shares do not give the key, as `evidence` proves."""

    def __init__(self, reason: str, evidence: DepositEvidence) -> None:
        super().__init__(reason)
        self.evidence = evidence


def offer_takeover(session: TrusteeSession, audited: AuditedRecord, layer: int) -> Takeover:
    """Return the trustee's offer to decrypt a layer whose key is lost. Raises RefusedError."""
    definition = audited.record.definition
    by = session.number
    _require_deposits(audited)
    # A substitute is still needed after their own layer.
    later = range(audited.turn, len(definition.trustees) + 1)
    is_needed = any(
        loss.by == layer for each in later for loss in audited.history.active_losses(each)
    )
    if not audited.turn or (audited.turn > layer and not is_needed):
        raise RefusedError("there is no board yet, or these ballots are opened already")
    if layer == by:
        raise RefusedError("you cannot stand in for yourself")
    if audited.has_lost_key(by, layer):
        raise RefusedError(
            "your own key is declared lost: if you have it, run `quorate trustee have-key`"
        )
    if audited.loss(layer) is not None:
        raise RefusedError(f"the loss of {audited.name(layer)}'s key is declared already")
    step = audited.steps[:layer][-1]
    refuted = sum(each.layer == layer for each in audited.history.losses)
    action_id = secrets.token_bytes(ID_BYTES)
    signature = session.keys.signing.sign(
        signed_messages.lost(definition.e, layer, by, step, action_id)
    )
    payload: dict[str, object] = {
        "by": by,
        "election": to_base64(definition.e),
        "layer": layer,
        "signature": to_base64(signature),
        "step": to_base64(step),
    }
    log_key = f"takes {layer} {to_base64(step)} {refuted}"
    return Takeover.read(
        session.signing_log.record_once(log_key, Takeover(action_id, payload).written)
    )


def object_to_loss(session: TrusteeSession, audited: AuditedRecord) -> LossObjection:
    """Return the trustee's objection that their key is not lost. Raises RefusedError."""
    definition = audited.record.definition
    layer = session.number
    losses = audited.history.active_losses(layer)
    if not losses:
        raise RefusedError("nobody has declared your key lost, or you have answered already")
    if audited.turn > layer:
        raise RefusedError("your ballots are opened already: it is too late")
    lost = losses[-1].id
    signature = session.keys.signing.sign(signed_messages.here(definition.e, layer, lost))
    payload: dict[str, object] = {
        "election": to_base64(definition.e),
        "layer": layer,
        "lost": to_base64(lost),
        "signature": to_base64(signature),
    }
    return LossObjection.read(
        session.signing_log.record_once(f"here {to_base64(lost)}", LossObjection(payload).written)
    )


def release_shares(context: DecryptionContext) -> RecoveryShares:
    """Return the trustee's shares of the next layer's lost key. Raises RefusedError."""
    session = context.session
    audited = context.audited
    loss = current_loss(audited)
    definition = audited.record.definition
    layer = loss.layer
    me = session.number
    if me in (layer, loss.by):
        raise RefusedError(
            f"only the other trustees can help {audited.name(loss.by)} with this key"
        )
    if audited.has_lost_key(me, layer):
        raise RefusedError("your own key is declared lost, so you cannot help")
    for other in range(1, len(definition.trustees) + 1):
        helped = session.signing_log.get(_log_key(layer, other)) is not None
        if other != loss.by and helped and not audited.history.active_losses(other):
            raise RefusedError(f"you have given your shares of this key to {audited.name(other)}")
    require_ready(context, layer, loss)
    shares = b"".join(_own_shares(session, audited, layer).values())
    info = hpke.recovery_info(definition.e, layer, me, loss.by)
    key = definition.trustees[loss.by - 1].deposit_key
    sealed = hpke.seal(key, info, shares, secrets.token_bytes(32))
    made = RecoveryShares(definition.e, layer, sealed, Signed(me, _sign(session, audited, loss)))
    session.signing_log.record_once(_log_key(layer, loss.by), b"")
    return RecoveryShares.read(
        session.signing_log.record_once(f"help {to_base64(loss.id)}", made.written)
    )


def recover_key(context: DecryptionContext, helps: Sequence[RecoveryShares]) -> LayerKey:
    """Reconstruct the next layer's lost key from the helpers' shares. Raises RefusedError."""
    session = context.session
    audited = context.audited
    loss = current_loss(audited)
    definition = audited.record.definition
    layer = loss.layer
    me = session.number
    if loss.by != me:
        raise RefusedError(f"only {audited.name(loss.by)} may open for {audited.name(layer)}")
    require_ready(context, layer, loss)
    helpers = {each.signed.by for each in helps}
    if len(helps) != definition.helpers - 1 or len(helpers) != len(helps) or me in helpers:
        raise RefusedError(
            f"to open for {audited.name(layer)}, exactly {definition.helpers - 1} of the others "
            "must help you: ask them for their .help.json files"
        )
    shares = _own_shares(session, audited, layer)
    for each in helps:
        shares |= _shares_in(session, audited, loss, each)
    key = trustee_keys.reconstruct_key(shares)
    if key.public_key().public_bytes_raw() != definition.trustees[layer - 1].opening_key:
        given = tuple(share for _, share in sorted(shares.items()))
        raise DepositError(
            f"{audited.name(layer)} deposited shares that do not give the key",
            DepositEvidence(layer, given),
        )
    signed = [Signed(me, _sign(session, audited, loss)), *(each.signed for each in helps)]
    return LayerKey(layer, key, tuple(sorted(signed)))


def _shares_in(
    session: TrusteeSession, audited: AuditedRecord, loss: KeyLoss, given: RecoveryShares
) -> dict[int, bytes]:
    """Decrypt and verify a helper's shares. Raises RefusedError."""
    definition = audited.record.definition
    helper = given.signed.by
    if given.e != definition.e or given.layer != loss.layer or helper > len(definition.trustees):
        raise RefusedError("this help is for another key than the one that is to be rebuilt")
    name = audited.name(helper)
    message = signed_messages.helps(definition.e, loss.layer, loss.by, loss.message)
    signer = trustees_as_signers(definition)[helper - 1]
    if not is_signed(signer.key, message, given.signed.signature):
        raise RefusedError(f"{name} has not signed this help file for this loss: ask for a new one")
    if helper == loss.layer or audited.has_lost_key(helper, loss.layer):
        raise RefusedError(f"{name} can't help: their own key is declared lost")
    info = hpke.recovery_info(definition.e, loss.layer, helper, loss.by)
    plain = hpke.unseal(session.keys.deposit, info, given.sealed)
    found = (
        "they do not open"
        if plain is None
        else trustee_keys.verify_shares(definition, _deposit(audited, loss.layer), helper, plain)
    )
    if isinstance(found, str):
        raise RefusedError(f"the key shares from {name} are wrong: {found}")
    return found


def _own_shares(session: TrusteeSession, audited: AuditedRecord, layer: int) -> dict[int, bytes]:
    deposit = _deposit(audited, layer)
    found = trustee_keys.open_box(
        audited.record.definition, deposit, session.number, session.keys.deposit
    )
    if isinstance(found, str):
        raise RefusedError(f"your shares of this key are wrong: {found}")
    return found


def current_loss(audited: AuditedRecord) -> KeyLoss:
    """Return the declared loss of the next layer's key. Raises RefusedError."""
    _require_deposits(audited)
    loss = audited.loss(audited.turn)
    if loss is not None:
        return loss
    later = [each for each in audited.history.losses if each.layer > audited.turn]
    if audited.turn and any(audited.loss(each.layer) for each in later):
        raise RefusedError(
            f"it is the turn of {audited.name(audited.turn)} first: try again afterwards"
        )
    raise RefusedError("the next trustee's key is not declared lost, or its owner has objected")


def _require_deposits(audited: AuditedRecord) -> None:
    if not audited.record.definition.helpers:
        raise RefusedError(
            "with one or two trustees nobody can rebuild a lost key: the election must be held "
            "again"
        )


def _deposit(audited: AuditedRecord, layer: int) -> Deposit:
    announcement = audited.record.announcement
    accepts = () if announcement is None else announcement.accepts
    deposit = next((each.deposit for each in accepts if each.trustee == layer), None)
    if deposit is None:
        raise RefusedError(f"{audited.name(layer)} has deposited nothing")
    return deposit


def _sign(session: TrusteeSession, audited: AuditedRecord, loss: KeyLoss) -> bytes:
    message = signed_messages.helps(audited.record.definition.e, loss.layer, loss.by, loss.message)
    return session.keys.signing.sign(message)


def _log_key(layer: int, by: int) -> str:
    return f"helps {layer} {by}"

"""Key recovery: t trustees reconstruct a lost key, and one of them decrypts as a substitute.

With n trustees, t is n // 2 + 1. The lost key's trustee is its *owner*, and its layer has their
number. The trustees who give the substitute their shares of the key are *helpers*.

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
    substitute = session.number
    _require_deposits(audited)
    if not audited.turn or (audited.turn > layer and not _stands_in_later(audited, layer)):
        raise RefusedError("there is no board yet, or these ballots are opened already")
    if layer == substitute:
        raise RefusedError("you cannot stand in for yourself")
    if audited.has_lost_key(substitute, layer):
        raise RefusedError(
            "your own key is declared lost: if you have it, run `quorate trustee have-key`"
        )
    if audited.loss(layer) is not None:
        raise RefusedError(f"the loss of {audited.name(layer)}'s key is declared already")

    step = audited.steps[:layer][-1]  # the last complete step before this layer
    action_id = secrets.token_bytes(ID_BYTES)
    message = signed_messages.lost(definition.e, layer, substitute, step, action_id)
    payload: dict[str, object] = {
        "by": substitute,
        "election": to_base64(definition.e),
        "layer": layer,
        "signature": to_base64(session.keys.signing.sign(message)),
        "step": to_base64(step),
    }
    offer = Takeover(action_id, payload)

    # A repeated offer is the stored one. After a declared loss its id is used up, so the count of
    # losses is part of the log's key.
    earlier_losses = [loss for loss in audited.history.losses if loss.layer == layer]
    log_key = f"takes {layer} {to_base64(step)} {len(earlier_losses)}"
    return Takeover.read(session.signing_log.record_once(log_key, offer.written))


def _stands_in_later(audited: AuditedRecord, trustee: int) -> bool:
    """Return whether a trustee is the substitute for a layer that is still to be decrypted.

    Their key is then still needed after their own layer, so its loss can still be declared.
    """
    for layer in range(audited.turn, len(audited.record.definition.trustees) + 1):
        if any(loss.by == trustee for loss in audited.history.active_losses(layer)):
            return True
    return False


def object_to_loss(session: TrusteeSession, audited: AuditedRecord) -> LossObjection:
    """Return the trustee's objection that their key is not lost. Raises RefusedError."""
    definition = audited.record.definition
    layer = session.number
    losses = audited.history.active_losses(layer)
    if not losses:
        raise RefusedError("nobody has declared your key lost, or you have answered already")
    if audited.turn > layer:
        raise RefusedError("your ballots are opened already: it is too late")

    loss_id = losses[-1].id
    signature = session.keys.signing.sign(signed_messages.here(definition.e, layer, loss_id))
    payload: dict[str, object] = {
        "election": to_base64(definition.e),
        "layer": layer,
        "lost": to_base64(loss_id),
        "signature": to_base64(signature),
    }
    objection = LossObjection(payload)
    log_key = f"here {to_base64(loss_id)}"
    return LossObjection.read(session.signing_log.record_once(log_key, objection.written))


def release_shares(context: DecryptionContext) -> RecoveryShares:
    """Return the trustee's shares of the next layer's lost key. Raises RefusedError."""
    session = context.session
    audited = context.audited
    loss = current_loss(audited)
    definition = audited.record.definition
    layer = loss.layer
    helper = session.number
    if helper in (layer, loss.by):
        raise RefusedError(
            f"only the other trustees can help {audited.name(loss.by)} with this key"
        )
    if audited.has_lost_key(helper, layer):
        raise RefusedError("your own key is declared lost, so you cannot help")
    for trustee in range(1, len(definition.trustees) + 1):  # rule 3
        has_got_shares = session.signing_log.get(_release_log_key(layer, trustee)) is not None
        if trustee != loss.by and has_got_shares and not audited.history.active_losses(trustee):
            raise RefusedError(f"you have given your shares of this key to {audited.name(trustee)}")
    require_ready(context, layer, loss)

    shares = b"".join(_open_own_shares(session, audited, layer).values())
    info = hpke.recovery_info(definition.e, layer, helper, loss.by)
    substitutes_key = definition.trustees[loss.by - 1].deposit_key
    sealed = hpke.seal(substitutes_key, info, shares, ephemeral=secrets.token_bytes(32))
    signed = Signed(helper, _sign_help(session, audited, loss))
    help_file = RecoveryShares(definition.e, layer, sealed, signed)

    # The recipient is on disk before the shares leave, so that rule 3 survives a crash.
    session.signing_log.record_once(_release_log_key(layer, loss.by), b"")
    stored = session.signing_log.record_once(f"help {to_base64(loss.id)}", help_file.written)
    return RecoveryShares.read(stored)


def recover_key(context: DecryptionContext, helps: Sequence[RecoveryShares]) -> LayerKey:
    """Reconstruct the next layer's lost key from the helpers' shares. Raises RefusedError."""
    session = context.session
    audited = context.audited
    loss = current_loss(audited)
    definition = audited.record.definition
    layer = loss.layer
    substitute = session.number
    if loss.by != substitute:
        raise RefusedError(f"only {audited.name(loss.by)} may open for {audited.name(layer)}")
    require_ready(context, layer, loss)

    # Rule 2. The substitute is one of the t trustees, and needs no file from themselves.
    helpers = {help_file.signed.by for help_file in helps}
    are_distinct_others = len(helpers) == len(helps) and substitute not in helpers
    if len(helps) != definition.helpers - 1 or not are_distinct_others:
        raise RefusedError(
            f"to open for {audited.name(layer)}, exactly {definition.helpers - 1} of the others "
            "must help you: ask them for their .help.json files"
        )

    shares = _open_own_shares(session, audited, layer)
    for help_file in helps:
        shares |= _open_helpers_shares(session, audited, loss, help_file)
    key = trustee_keys.reconstruct_key(shares)
    if key.public_key().public_bytes_raw() != definition.trustees[layer - 1].opening_key:
        ordered_shares = tuple(shares[index] for index in sorted(shares))
        raise DepositError(
            f"{audited.name(layer)} deposited shares that do not give the key",
            DepositEvidence(layer, ordered_shares),
        )

    signatures = [help_file.signed for help_file in helps]
    signatures.append(Signed(substitute, _sign_help(session, audited, loss)))
    return LayerKey(layer, key, tuple(sorted(signatures)))


def _open_helpers_shares(
    session: TrusteeSession, audited: AuditedRecord, loss: KeyLoss, help_file: RecoveryShares
) -> dict[int, bytes]:
    """Decrypt and verify a helper's shares. Raises RefusedError."""
    definition = audited.record.definition
    helper = help_file.signed.by
    is_for_this_key = help_file.e == definition.e and help_file.layer == loss.layer
    if not is_for_this_key or helper > len(definition.trustees):
        raise RefusedError("this help is for another key than the one that is to be rebuilt")
    name = audited.name(helper)
    message = signed_messages.helps(definition.e, loss.layer, loss.by, loss.message)
    signer = trustees_as_signers(definition)[helper - 1]
    if not is_signed(signer.key, message, help_file.signed.signature):
        raise RefusedError(f"{name} has not signed this help file for this loss: ask for a new one")
    if helper == loss.layer or audited.has_lost_key(helper, loss.layer):
        raise RefusedError(f"{name} can't help: their own key is declared lost")

    info = hpke.recovery_info(definition.e, loss.layer, helper, loss.by)
    plain = hpke.unseal(session.keys.deposit, info, help_file.sealed)
    shares: dict[int, bytes] | str = "they do not open"
    if plain is not None:
        deposit = _find_deposit(audited, loss.layer)
        shares = trustee_keys.verify_shares(definition, deposit, helper, plain)
    if isinstance(shares, str):
        raise RefusedError(f"the key shares from {name} are wrong: {shares}")
    return shares


def _open_own_shares(
    session: TrusteeSession, audited: AuditedRecord, layer: int
) -> dict[int, bytes]:
    """Decrypt and verify this trustee's shares of a layer's key. Raises RefusedError."""
    definition = audited.record.definition
    deposit = _find_deposit(audited, layer)
    shares = trustee_keys.open_box(definition, deposit, session.number, session.keys.deposit)
    if isinstance(shares, str):
        raise RefusedError(f"your shares of this key are wrong: {shares}")
    return shares


def current_loss(audited: AuditedRecord) -> KeyLoss:
    """Return the declared loss of the next layer's key. Raises RefusedError."""
    _require_deposits(audited)
    loss = audited.loss(audited.turn)
    if loss is not None:
        return loss
    later_layers = [loss.layer for loss in audited.history.losses if loss.layer > audited.turn]
    if audited.turn and any(audited.loss(layer) for layer in later_layers):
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


def _find_deposit(audited: AuditedRecord, layer: int) -> Deposit:
    announcement = audited.record.announcement
    accepts = () if announcement is None else announcement.accepts
    deposit = next((accept.deposit for accept in accepts if accept.trustee == layer), None)
    if deposit is None:
        raise RefusedError(f"{audited.name(layer)} has deposited nothing")
    return deposit


def _sign_help(session: TrusteeSession, audited: AuditedRecord, loss: KeyLoss) -> bytes:
    message = signed_messages.helps(audited.record.definition.e, loss.layer, loss.by, loss.message)
    return session.keys.signing.sign(message)


def _release_log_key(layer: int, substitute: int) -> str:
    """Return the key of the log entry that says that a substitute got shares of a layer's key."""
    return f"helps {layer} {substitute}"

"""A lost key: rebuilt by enough trustees, after it was declared, and never otherwise.

In the small election tom, the second trustee, has lost his key, and tina opens with tess's help.
"""

from collections.abc import Mapping
from dataclasses import replace

import pytest

from quorate_proto.signing.encoding import to_base64
from quorate_record.audit.actions import KeyLoss
from quorate_record.audit.audit import audit
from quorate_record.crypto import trustee_keys
from quorate_record.evidence import verify_evidence
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.setup import Accept, Announcement, encode_accepts
from quorate_record.formats.signed_messages import Signed
from quorate_record.trustees.decrypt import (
    SECOND_US,
    AuditedRecord,
    DecryptionContext,
    begin,
    open_ballots,
)
from quorate_record.trustees.files import RecoveryShares
from quorate_record.trustees.key_recovery import (
    DepositError,
    object_to_loss,
    offer_takeover,
    recover_key,
    release_shares,
)
from quorate_record.trustees.session import RefusedError, TooEarlyError, TrusteeSession
from support.trust import member
from support.trust.stages import (
    AFTER_US,
    DEFINITION_READ,
    E,
    desk_of,
    stage,
    whole,
    with_act,
    with_note,
)

TESS, TOM, TINA = 1, 2, 3
DECLARED = stage(1, 5)
LATER_US = AFTER_US + 86_400 * SECOND_US


def case(files: Mapping[str, bytes]) -> AuditedRecord:
    return AuditedRecord.read(files, DEFINITION_READ)


def waited(desk: TrusteeSession, files: Mapping[str, bytes]) -> DecryptionContext:
    """Return a visit after the loss has stood for its time."""
    with pytest.raises(TooEarlyError):
        recover_key(
            DecryptionContext(desk, case(files), AFTER_US), ()
        ) if desk.number == TINA else release_shares(DecryptionContext(desk, case(files), AFTER_US))
    return DecryptionContext(desk, case(files), LATER_US)


def declared_by(trustee: int, layer: int, files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the record after an officer declared a key lost; that trustee shall open."""
    takes = offer_takeover(desk_of(trustee), case(files), layer)
    return with_act(files, "lost", takes.payload, action_id=takes.action_id)


def refuted(files: Mapping[str, bytes], trustee: int) -> dict[str, bytes]:
    """Return the record after a trustee objected that the key is not lost."""
    return with_note(files, "here", object_to_loss(desk_of(trustee), case(files)).payload)


def test_two_trustees_decrypt_for_the_third_with_the_bytes_of_the_test_vectors() -> None:
    given = release_shares(waited(desk_of(TESS), DECLARED))
    tina = waited(desk_of(TINA), DECLARED)
    means = recover_key(tina, [given])
    begin(tina, means.layer)
    made = open_ballots(tina, means)
    assert made == {name: member(name) for name in made}
    report, _ = audit(whole(DECLARED | made), e=E)
    assert report.is_good


def test_releasing_shares_again_gives_the_same_file() -> None:
    tess = waited(desk_of(TESS), DECLARED)
    assert release_shares(tess) == release_shares(tess)


def test_shares_are_not_released_without_a_declared_loss() -> None:
    with pytest.raises(RefusedError, match="declared lost"):
        release_shares(DecryptionContext(desk_of(TESS), case(stage(1)), LATER_US))


def test_shares_are_not_released_before_the_lost_keys_layer_is_next() -> None:
    files = declared_by(TESS, TINA, stage(1))
    with pytest.raises(RefusedError, match="turn of tom first"):
        release_shares(DecryptionContext(desk_of(TOM), case(files), LATER_US))


def test_shares_are_not_released_after_the_owner_has_objected() -> None:
    files = refuted(DECLARED, TOM)
    assert audit(files, e=E)[0].is_good
    with pytest.raises(RefusedError, match="has objected"):
        release_shares(DecryptionContext(desk_of(TESS), case(files), LATER_US))


def test_an_old_objection_does_not_refute_a_new_loss() -> None:
    files = refuted(DECLARED, TOM)
    again = declared_by(TINA, TOM, files)
    old = with_note(again, "here", object_to_loss(desk_of(TOM), case(DECLARED)).payload)
    assert case(old).loss(TOM) is not None
    assert case(refuted(again, TOM)).loss(TOM) is None


def test_a_trustee_with_a_lost_key_neither_helps_nor_decrypts() -> None:
    files = declared_by(TINA, TESS, stage(0))
    with pytest.raises(RefusedError, match="your own key is declared lost"):
        offer_takeover(desk_of(TESS), case(files), TOM)
    with pytest.raises(RefusedError, match="only the other trustees can help"):
        release_shares(DecryptionContext(desk_of(TESS), case(files), LATER_US))


def test_shares_go_to_one_substitute_unless_that_key_is_lost_too() -> None:
    desk = desk_of(TESS)
    release_shares(waited(desk, DECLARED))
    # The cluster shows this trustee another log, in which somebody else opens.
    desk.signing_log.record_once("helps 2 1", b"")
    with pytest.raises(RefusedError, match="given your shares"):
        release_shares(DecryptionContext(desk, case(DECLARED), LATER_US))


def test_recovery_needs_exactly_the_threshold_of_validly_signed_helpers() -> None:
    given = release_shares(waited(desk_of(TESS), DECLARED))
    tina = waited(desk_of(TINA), DECLARED)
    for helps, reason in (
        ([], "exactly 1 of the others"),
        ([given, given], "exactly 1 of the others"),
        ([replace(given, signed=Signed(TESS, bytes(64)))], "has not signed"),
        ([replace(given, layer=TINA)], "another key"),
        ([replace(given, sealed=given.sealed[::-1])], "do not open"),
    ):
        with pytest.raises(RefusedError, match=reason):
            recover_key(tina, helps)
    with pytest.raises(RefusedError, match="only tina may open"):
        recover_key(DecryptionContext(desk_of(TESS), case(DECLARED), LATER_US), [given])


def test_only_the_owner_can_object_to_a_loss_and_only_in_time() -> None:
    with pytest.raises(RefusedError, match="nobody has declared"):
        object_to_loss(desk_of(TESS), case(DECLARED))
    with pytest.raises(RefusedError, match="too late"):
        object_to_loss(desk_of(TOM), case(stage(2, 5)))


def test_a_takeover_offer_is_idempotent_until_the_loss_is_refuted() -> None:
    desk, before = desk_of(TINA), stage(1)
    assert offer_takeover(desk, case(before), TOM) == offer_takeover(desk, case(before), TOM)
    first = offer_takeover(desk, case(before), TOM)
    declared = with_act(before, "lost", first.payload, action_id=first.action_id)
    with pytest.raises(RefusedError, match="declared already"):
        offer_takeover(desk, case(declared), TOM)
    assert offer_takeover(desk, case(refuted(declared, TOM)), TOM).action_id != first.action_id


def test_committed_shares_that_give_another_key_blame_their_owner() -> None:
    files = dict(DECLARED)
    files[archive.ANNOUNCEMENT] = with_a_false_deposit()
    tess, tina = waited(desk_of(TESS), whole(files)), waited(desk_of(TINA), whole(files))
    with pytest.raises(DepositError, match="tom deposited") as found:
        recover_key(tina, [release_shares(tess)])
    assert verify_evidence(found.value.evidence, tina.audited.record).parties == ("trustee tom",)


def with_a_false_deposit() -> bytes:
    """Return the announcement if tom had deposited the shares of another key, unseen."""
    announced = Announcement.read(member(archive.ANNOUNCEMENT))
    keys = desk_of(TOM).keys
    false = trustee_keys.make_deposit(DEFINITION_READ, TOM, keys._replace(opening=keys.deposit))
    accept = replace(announced.accepts[TOM - 1], deposit=false)
    signature = keys.signing.sign(accept.message(DEFINITION_READ))
    accepts = (announced.accepts[0], replace(accept, signature=signature), announced.accepts[2])
    checked = tuple(
        Signed(
            by,
            desk_of(by).keys.signing.sign(signed_messages.checked(E, by, encode_accepts(accepts))),
        )
        for by in (TESS, TOM, TINA)
    )
    return replace(announced, accepts=accepts, checked=checked).written


@pytest.fixture(scope="module")
def declared() -> AuditedRecord:
    return case(DECLARED)


def after_the_wait(trustee: int, audited: AuditedRecord) -> DecryptionContext:
    """Return the context of a trustee who saw the loss long ago."""
    session = desk_of(trustee)
    session.signing_log.record_once(f"seen {to_base64(audited.loss(TOM).id)}", bytes(8))
    return DecryptionContext(session, audited, LATER_US)


def with_accepts(audited: AuditedRecord, accepts: tuple[Accept, ...]) -> AuditedRecord:
    announcement = replace(audited.record.announcement, accepts=accepts)
    return replace(audited, record=replace(audited.record, announcement=announcement))


@pytest.mark.parametrize(
    ("complete_steps", "layer", "problem"),
    [
        (0, TOM, "there is no board yet"),
        (2, TESS, "these ballots are opened already"),
        (2, TINA, "you cannot stand in for yourself"),
    ],
)
def test_takeover_is_refused_for_a_wrong_layer(declared, complete_steps, layer, problem) -> None:
    audited = replace(declared, steps=declared.steps[:complete_steps])
    with pytest.raises(RefusedError, match=problem):
        offer_takeover(desk_of(TINA), audited, layer)


def test_takeover_is_refused_if_the_trustees_are_too_few_to_have_deposits(declared) -> None:
    definition = replace(DEFINITION_READ, trustees=DEFINITION_READ.trustees[:2])
    audited = replace(declared, record=replace(declared.record, definition=definition))
    with pytest.raises(RefusedError, match="nobody can rebuild a lost key"):
        offer_takeover(desk_of(TESS), audited, TOM)


def test_trustee_whose_unused_key_is_lost_cannot_help(declared: AuditedRecord) -> None:
    help_file = release_shares(after_the_wait(TESS, declared))
    losses = [*declared.history.losses, KeyLoss(TESS, TINA, bytes(16), b"")]
    audited = replace(
        declared,
        record=replace(declared.record, openings={}),
        history=replace(declared.history, losses=losses),
    )
    with pytest.raises(RefusedError, match="your own key is declared lost, so you cannot help"):
        release_shares(after_the_wait(TESS, audited))
    with pytest.raises(RefusedError, match="tess can't help: their own key is declared lost"):
        recover_key(after_the_wait(TINA, audited), [help_file])


@pytest.mark.parametrize(
    ("helper", "election_hash", "problem"),
    [
        (TOM, E, "tom can't help"),
        (TINA, E, "exactly 1 of the others"),
        (4, E, "this help is for another key"),
        (TESS, bytes(32), "this help is for another key"),
    ],
    ids=["the owner", "the substitute", "no trustee", "another election"],
)
def test_help_from_the_wrong_party_is_refused(declared, helper, election_hash, problem) -> None:
    message = signed_messages.helps(E, TOM, TINA, declared.loss(TOM).message)
    signature = desk_of(min(helper, TINA)).keys.signing.sign(message)
    help_file = RecoveryShares(election_hash, TOM, b"shares", Signed(helper, signature))
    with pytest.raises(RefusedError, match=problem):
        recover_key(after_the_wait(TINA, declared), [help_file])


def test_help_is_refused_if_the_deposit_is_missing_or_does_not_open(declared) -> None:
    with pytest.raises(RefusedError, match="tom has deposited nothing"):
        release_shares(after_the_wait(TESS, with_accepts(declared, ())))

    toms = declared.record.announcement.accepts[TOM - 1]
    without_boxes = replace(toms, deposit=toms.deposit._replace(boxes=()))
    with pytest.raises(RefusedError, match="your shares of this key are wrong: there must be one"):
        release_shares(after_the_wait(TESS, with_accepts(declared, (without_boxes,))))


def test_substitutes_key_can_be_declared_lost_after_their_own_layer(declared) -> None:
    tess_stands_in = replace(declared.history, losses=[KeyLoss(TOM, TESS, bytes(16), b"")])
    offer = offer_takeover(desk_of(TINA), replace(declared, history=tess_stands_in), TESS)
    assert offer.payload["layer"] == TESS

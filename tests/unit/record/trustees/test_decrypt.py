"""A trustee decrypts a layer: only when allowed, only once, and with the same bytes each time."""

from collections.abc import Mapping
from dataclasses import replace
from hashlib import sha256

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_proto.signing import merkle
from quorate_proto.signing.encoding import to_base64
from quorate_record import evidence
from quorate_record.audit.actions import Override
from quorate_record.audit.audit import audit
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.tally import Opening
from quorate_record.trustees.decrypt import (
    SECOND_US,
    AuditedRecord,
    DecryptionContext,
    LayerKey,
    begin,
    is_opened,
    open_ballots,
    require_ready,
)
from quorate_record.trustees.session import RefusedError, TooEarlyError, TrusteeSession
from support.forgery import forging
from support.forgery.forging import closed_election, receipt_for
from support.trust import member
from support.trust.stages import (
    AFTER_US,
    BOARD_ROWS,
    DEFINITION_READ,
    VECTORS,
    E,
    about,
    desk_of,
    stage,
    whole,
    with_act,
)

DAY_US = 86_400 * SECOND_US


def visit(
    desk: TrusteeSession, files: Mapping[str, bytes], now_us: int = AFTER_US
) -> DecryptionContext:
    return DecryptionContext(desk, AuditedRecord.read(files, DEFINITION_READ), now_us)


def opened_by(desk: TrusteeSession, files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Decrypt the trustee's layer after the wait."""
    with pytest.raises(TooEarlyError):
        require_ready(visit(desk, files), desk.number)
    there = visit(desk, files, AFTER_US + DAY_US)
    require_ready(there, desk.number)
    begin(there, desk.number)
    return open_ballots(there, LayerKey(desk.number, desk.keys.opening))


def test_a_decrypted_layer_matches_the_test_vectors_and_passes_the_audit() -> None:
    made = opened_by(desk_of(1), stage(0))
    assert made == {name: member(name) for name in made}
    assert archive.sort_names(made) == [name for name in stage(1) if name.startswith("layer-1")]
    made = opened_by(desk_of(3), stage(2, 5))
    assert made == {name: member(name) for name in made}
    report, _ = audit(whole(stage(2, 5) | made), e=E)
    assert report.is_good


def test_the_wait_starts_when_the_trustee_first_sees_the_step() -> None:
    desk, files = desk_of(1), stage(0)
    with pytest.raises(TooEarlyError) as early:
        require_ready(visit(desk, files), 1)
    assert early.value.from_us == AFTER_US + DAY_US
    with pytest.raises(TooEarlyError) as early:
        require_ready(visit(desk, files, AFTER_US + DAY_US - 1), 1)
    assert early.value.from_us == AFTER_US + DAY_US
    require_ready(visit(desk, files, AFTER_US + DAY_US), 1)


def test_one_auditor_shortens_no_wait() -> None:
    with pytest.raises(TooEarlyError):
        require_ready(visit(desk_of(1), stage(0, BOARD_ROWS + 1)), 1)


def test_a_trustee_refuses_to_decrypt_out_of_turn() -> None:
    with pytest.raises(RefusedError, match="turn of tess"):
        require_ready(visit(desk_of(2), stage(0)), 2)
    with pytest.raises(RefusedError, match="opened already"):
        require_ready(visit(desk_of(1), stage(1)), 1)


def test_a_trustee_refuses_an_altered_record() -> None:
    files = stage(0)
    rows = files[archive.BOARD_ROWS].splitlines(keepends=True)
    with pytest.raises(RefusedError, match="something is wrong"):
        AuditedRecord.read(
            whole({**files, archive.BOARD_ROWS: b"".join(rows[1:])}), DEFINITION_READ
        )


def test_a_trustee_refuses_to_decrypt_an_annulled_election() -> None:
    annulled = with_act(stage(0), "annul", about(reason="held again"))
    with pytest.raises(RefusedError, match="confirmed or annulled"):
        require_ready(visit(desk_of(1), annulled), 1)


def test_a_key_opens_one_set_of_ballots() -> None:
    desk, files = desk_of(1), stage(0)
    there = visit(desk, files)
    begun = begin(there, 1)
    assert begin(there, 1) == begun == there.audited.steps[0]
    other = AuditedRecord(there.audited.record, there.audited.history, [sha256(begun).digest()])
    with pytest.raises(RefusedError, match="may open only one set"):
        begin(DecryptionContext(desk, other, AFTER_US), 1)
    with pytest.raises(RefusedError, match="not been recorded"):
        open_ballots(DecryptionContext(desk, other, AFTER_US), LayerKey(1, desk.keys.opening))


def test_a_second_copy_of_a_key_needs_the_paper_note_or_a_statement() -> None:
    files = stage(0)
    there = visit(desk_of(1, copy=True), files)
    with pytest.raises(RefusedError, match="second copy"):
        begin(there, 1)
    with pytest.raises(RefusedError, match="paper names other ballots"):
        begin(there, 1, bytes(20))
    assert begin(there, 1, there.audited.steps[0][:20]) == there.audited.steps[0]
    there = visit(desk_of(1, copy=True), files)
    assert begin(there, 1, first=True) == there.audited.steps[0]
    assert there.session.signing_log.get("word") is not None


def test_the_code_of_an_earlier_step_raises_no_alarm_and_opens_nothing() -> None:
    there = visit(desk_of(2, copy=True), stage(1))
    with pytest.raises(RefusedError, match="code of an earlier step"):
        begin(there, 2, there.audited.steps[0][:20])
    with pytest.raises(RefusedError, match="second copy"):
        begin(there, 2)


def test_evidence_against_a_trustee_blocks_the_next_layer_until_an_override() -> None:
    desk = desk_of(2)
    dropped, known = with_a_dropped_ballot()
    late = AFTER_US + DAY_US
    case = AuditedRecord.read(dropped, DEFINITION_READ)
    with pytest.raises(RefusedError, match="evidence against trustee tess"):
        require_ready(DecryptionContext(desk, case, late, [known]), 2)
    listed = [to_base64(evidence.evidence_hash(known))]
    go_on = about(evidence=listed, layer=2, step=to_base64(case.steps[1]))
    let_go = AuditedRecord.read(with_act(dropped, "go-on", go_on), DEFINITION_READ)
    require_ready(DecryptionContext(desk, let_go, late, [known]), 2)


def with_a_dropped_ballot() -> tuple[dict[str, bytes], evidence.Evidence]:
    """Return a record in which the first trustee lost ada's ballot, and the evidence."""
    desk, files = desk_of(1), stage(0)
    made = opened_by(desk, files)
    ballot = VECTORS["ballots"][0]
    weight, gone = ballot["weight"], bytes.fromhex(ballot["c"][1])
    listed, account = archive.list_name(1, weight), archive.account_name(1, weight)
    honest = Opening.read(made[account])
    entries = [made[listed][at : at + len(gone)] for at in range(0, len(made[listed]), len(gone))]
    entries.remove(gone)
    case = AuditedRecord.read(files, DEFINITION_READ)
    box = bytes.fromhex(ballot["c"][0])
    lie = replace(
        honest, after=merkle.root(entries), kept=len(entries), unopened=(box,), signature=bytes(64)
    )
    signature = desk.keys.signing.sign(lie.message(E, case.record.previous(1, weight) or b""))
    made |= {listed: b"".join(entries), account: replace(lie, signature=signature).written}
    shown = evidence.LayerEvidence(E, 1, weight, box, gone, bytes.fromhex(ballot["ephemerals"][0]))
    return whole(files | made), shown


@pytest.fixture(scope="module")
def after_first_layer() -> AuditedRecord:
    """Return a record in which it is the second trustee's turn, who need not wait."""
    return AuditedRecord.read(stage(1), DEFINITION_READ)


def require_second_layer(audited: AuditedRecord, *known: evidence.Evidence) -> None:
    require_ready(DecryptionContext(desk_of(2), audited, AFTER_US, known), 2)


def with_history(audited: AuditedRecord, **changes: object) -> AuditedRecord:
    return replace(audited, history=replace(audited.history, **changes))


def test_trustee_refuses_before_there_is_a_board(after_first_layer: AuditedRecord) -> None:
    with pytest.raises(RefusedError, match="the record has no board yet"):
        require_second_layer(replace(after_first_layer, steps=[]))


def test_missing_ballot_in_the_log_blocks_until_an_override_lists_it(after_first_layer) -> None:
    audited = with_history(after_first_layer, differs=[b"hash"])
    with pytest.raises(RefusedError, match="a ballot with a receipt is not on the board"):
        require_second_layer(audited)
    require_second_layer(with_history(audited, overrides=[Override(1, b"", (b"hash",))]))


def test_many_losses_block_the_next_layer_until_it_has_an_override(after_first_layer) -> None:
    record = after_first_layer.record
    openings = {(1, 1): replace(record.openings[1, 1], surplus=4)}
    audited = replace(after_first_layer, record=replace(record, openings=openings))
    with pytest.raises(RefusedError, match="tess lost many ballots"):
        require_second_layer(with_history(audited, overrides=[Override(1, b"", ())]))
    require_second_layer(with_history(audited, overrides=[Override(2, b"", ())]))


def test_dropped_ballot_blocks_only_with_a_receipt_from_a_majority() -> None:
    election = closed_election()
    election.open(1)
    files = archive.read(forging.record(election.files(), election))
    audited = AuditedRecord.read(files, election.definition)
    dropped = election.seal("ada", [1]).cast

    one_node = evidence.ReceiptEvidence(receipt_for(election, "ada", dropped, nodes=(1,)))
    assert evidence.verify_evidence(one_node, audited.record).parties == ("node n1",)
    require_second_layer(audited, one_node)
    majority = evidence.ReceiptEvidence(receipt_for(election, "ada", dropped, nodes=(1, 2)))
    with pytest.raises(RefusedError, match="there is evidence against node n1, node n2"):
        require_second_layer(audited, majority)


def test_other_evidence_against_a_node_does_not_block(after_first_layer: AuditedRecord) -> None:
    key = Ed25519PrivateKey.from_private_bytes(bytes.fromhex(VECTORS["nodes"][0]["receipt_seed"]))
    messages = signed_messages.outcome(E, b"one"), signed_messages.outcome(E, b"another")
    signatures = tuple(map(key.sign, messages))
    signer = DEFINITION_READ.nodes[0].key
    equivocation = evidence.EquivocationEvidence(messages, (b"", b""), signatures, signer)
    assert evidence.verify_evidence(equivocation, after_first_layer.record).parties == ("node n1",)
    require_second_layer(after_first_layer, equivocation)


def test_trustee_never_signs_a_second_output_for_a_layer(after_first_layer) -> None:
    context = DecryptionContext(desk_of(2), after_first_layer, AFTER_US)
    begin(context, 2)
    open_ballots(context, LayerKey(2, context.session.keys.opening))
    with pytest.raises(RefusedError, match="not what you signed for these ballots before"):
        open_ballots(context, LayerKey(2, context.session.keys.deposit))


def test_only_the_trustees_intact_output_for_the_next_layer_is_reused(after_first_layer) -> None:
    context = DecryptionContext(desk_of(2), after_first_layer, AFTER_US)
    begin(context, 2)
    files = open_ballots(context, LayerKey(2, context.session.keys.opening))
    assert is_opened(context, 2, files)

    assert not is_opened(replace(context, session=desk_of(2)), 2, files)
    later = replace(after_first_layer, steps=[*after_first_layer.steps, b"layer 2"])
    assert not is_opened(replace(context, audited=later), 2, files)
    list_name = archive.list_name(2, 1)
    assert not is_opened(context, 2, files | {list_name: b""})
    assert not is_opened(context, 2, files | {list_name: files[list_name][:-1]})
    substitutes_account = archive.account_name(2, 1)
    assert not is_opened(context, 2, files | {substitutes_account: member(substitutes_account)})


def test_witness_of_the_board_is_no_witness_of_a_later_step() -> None:
    audited = AuditedRecord.read(stage(1, BOARD_ROWS + 1), DEFINITION_READ)
    assert len(audited.seen_us(audited.steps[0])) == 1
    assert audited.seen_us(audited.steps[1]) == []


def test_trustee_refuses_an_unreadable_record() -> None:
    with pytest.raises(RefusedError, match=r"definition\.json is missing"):
        AuditedRecord.read({}, DEFINITION_READ)

"""Commands of sealed elections: which are accepted, which are rejected, and that none is undone."""

import pytest

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_proto.signing.roll import Change, Reissue, Remove
from quorate_record.audit.audit import audit, witness
from quorate_record.formats import archive, signed_messages
from quorate_replication.state import snapshot
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll import freezes
from support.forgery.forging import receipt_for
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS
from support.sealed.people import public, seed, signing_key
from support.state.state_commands import HOUR


@pytest.fixture
def election() -> SealedElection:
    town = SealedElection()
    town.begin()
    return town


def test_a_whole_election_leaves_a_record_in_which_the_audit_finds_nothing() -> None:
    town = SealedElection()
    town.run()
    record = archive.read(b"".join(archive.write(town.definition.e, town.files())))
    report, _ = audit(record, e=town.definition.e)
    assert report.findings == []
    assert report.reached == "final"


def test_sealed_election_survives_a_restart_at_every_step() -> None:
    town = SealedElection()
    town.begin()
    town.restart()
    town.cast("ada", [0])
    town.restart()
    town.close()
    for layer in (1, 2, 3):
        town.open(layer)
        town.restart()
    town.count()
    town.restart()
    town.confirm()
    town.restart()


def test_repeated_ballot_is_accepted_again(election: SealedElection) -> None:
    assert election.cast("ada", [0]) is Outcome.ACCEPTED
    assert election.cast("ada", [0]) is Outcome.ACCEPTED


def test_a_voter_has_one_ballot(election: SealedElection) -> None:
    election.cast("ada", [0])
    assert election.cast("ada", [1]) is Outcome.ALREADY_CAST


def test_a_forged_ballot_keeps_no_voter_from_voting(election: SealedElection) -> None:
    forged = election.seal("ada", [1]).cast
    election.give(election.casting("ada", forged, bytes(64)))  # by a proposer who did not look
    assert election.cast("ada", [0]) is Outcome.ACCEPTED
    assert [row.ballot for row in election.rows()] == [election.ballots["ada"].cast]


def test_a_forged_ballot_does_not_replace_a_good_one(election: SealedElection) -> None:
    election.cast("ada", [0])
    forged = election.casting("ada", election.seal("ada", [1]).cast, bytes(64))
    assert election.do(forged, at_us=election.now_us) is Outcome.SIGNATURE_INVALID
    assert [row.ballot for row in election.rows()] == [election.ballots["ada"].cast]


def test_ballot_with_a_false_signature_is_replaced_by_its_signed_copy(
    election: SealedElection,
) -> None:
    ballot = election.seal("ada", [0]).cast
    election.do(election.casting("ada", ballot, bytes(64)), at_us=election.now_us)
    assert election.cast("ada", [0]) is Outcome.ACCEPTED


def test_a_ballot_of_another_length_is_refused(election: SealedElection) -> None:
    ballot = election.seal("ada", [0]).cast + b"x"
    outcome = election.do(election.casting("ada", ballot), at_us=election.now_us)
    assert outcome is Outcome.VOTE_INVALID


def test_ballot_is_early_until_a_majority_has_attested_the_announcement() -> None:
    town = SealedElection()
    town.enroll()
    town.freeze()
    town.define()
    town.accept()
    town.announce()
    town.wait(town.definition.opens_us)
    town.attest(pb.Attest.KIND_ANNOUNCED, nodes=[3])
    assert town.cast("ada", [0]) is Outcome.ELECTION_NOT_OPEN
    town.attest(pb.Attest.KIND_ANNOUNCED, nodes=[1])
    assert town.cast("ada", [0]) is Outcome.ACCEPTED


def test_ballot_that_one_clock_found_late_can_be_sent_again(election: SealedElection) -> None:
    """She has this one ballot, and who lies, or has a wrong clock, leads for a while only."""
    ballot = election.casting("ada", election.seal("ada", [0]).cast)
    assert election.do(ballot, at_us=ENDS, by="n3") is Outcome.ELECTION_CLOSED
    for number in range(9):
        forged = election.casting("ada", election.seal("ada", [1]).cast, bytes([number] * 64))
        assert election.do(forged, at_us=ENDS, by="n3") is Outcome.ELECTION_CLOSED
    assert election.do(ballot, at_us=election.now_us, by="n2") is Outcome.ACCEPTED


def test_frozen_roll_rejects_changes_and_removals(election: SealedElection) -> None:
    for act in (Change(1, "members", 2), Remove(1)):
        assert election.do(election.roll_batch(act)) is Outcome.ROLL_FROZEN


def reissue(town: SealedElection, name: str) -> pb.Command:
    town.versions[name] += 1
    keys = public(town.login_key(name)), public(town.ballot_key(name))
    return town.roll_batch(Reissue(town.numbers[name], town.versions[name], *keys))


def test_a_lost_letter_is_reissued_only_before_voting(election: SealedElection) -> None:
    election.cast("ada", [0])
    assert election.do(reissue(election, "ada")) is Outcome.HAS_CAST
    election.versions["ada"] -= 1
    election.give(reissue(election, "bob"))
    election.taken()
    assert election.cast("bob", [0]) is Outcome.ACCEPTED


def test_reissued_letters_are_limited_by_the_definition(election: SealedElection) -> None:
    for name in ("ada", "bob"):
        election.give(reissue(election, name))
        election.taken()
    assert election.do(reissue(election, "cyd")) is Outcome.ROLL_FROZEN


def test_forged_ballot_does_not_prevent_a_reissue(
    election: SealedElection,
) -> None:
    forged = election.casting("ada", election.seal("ada", [1]).cast, bytes(64))
    election.do(forged, at_us=election.now_us)
    assert election.do(reissue(election, "ada")) is Outcome.ACCEPTED


def test_the_freeze_ends_when_the_board_is_attested(election: SealedElection) -> None:
    election.close()
    election.give(election.roll_batch(Remove(1)))


def test_end_moves_only_later_and_only_while_the_election_is_open(election: SealedElection) -> None:
    assert election.do(election.about("extend", ends=ENDS - 1)) is Outcome.ACT_REFUSED
    election.give(election.about("extend", ends=ENDS + HOUR))
    election.wait(ENDS)
    assert election.cast("ada", [0]) is Outcome.ACCEPTED
    election.wait(ENDS + HOUR)
    late = election.about("extend", ends=ENDS + 2 * HOUR)
    assert election.do(late, at_us=election.now_us) is Outcome.ACT_REFUSED


def test_first_board_that_a_majority_signs_is_committed(election: SealedElection) -> None:
    election.cast("ada", [0])
    election.wait(ENDS)
    other = signed_messages.Head.of([b"another"])
    subject = other.count.to_bytes(8) + other.root
    election.attest(pb.Attest.KIND_BOARD, subject, nodes=[3])
    election.close()
    assert election.held.ballots == signed_messages.Head.of(row.written for row in election.rows())
    with pytest.raises(AssertionError, match="RESULT_DIFFERS"):
        election.attest(pb.Attest.KIND_BOARD, subject, nodes=[2])


def test_node_cannot_sign_two_different_boards(election: SealedElection) -> None:
    """Else one of them could fill the state, until no snapshot of it can be read."""
    election.wait(ENDS)
    election.attest(pb.Attest.KIND_BOARD, bytes(40), nodes=[3])
    with pytest.raises(AssertionError, match="RESULT_DIFFERS"):
        election.attest(pb.Attest.KIND_BOARD, bytes(39) + b"x", nodes=[3])
    assert len(election.held.pending) == 1


def test_step_with_a_weight_outside_the_definition_is_malformed(election: SealedElection) -> None:
    election.close()
    step = pb.PutStep(election=election.definition.e, layer=1, step=bytes(32))
    step.files.add(weight=2, list=bytes(32), account=bytes(32))
    assert election.do(pb.Command(put_step=step)) is Outcome.MALFORMED


def test_only_a_node_of_the_definition_signs(election: SealedElection) -> None:
    election.wait(ENDS)
    subject = bytes(40)
    message = election.held.message(pb.Attest.KIND_BOARD, subject)
    assert message is not None
    change = pb.Attest(
        election=election.definition.e,
        kind=pb.Attest.KIND_BOARD,
        node=1,
        subject=subject,
        signature=signing_key("somebody").sign(message),
    )
    assert election.do(pb.Command(attest=change)) is Outcome.SIGNATURE_INVALID


def test_an_auditors_note_is_logged_once(election: SealedElection) -> None:
    election.close()
    e, step = election.definition.e, election.held.step_hashes()[0]
    signature = signing_key("auditor", 1).sign(signed_messages.seen(e, step, ENDS))
    output = {
        "auditor": 1,
        "election": to_base64(e),
        "signature": to_base64(signature),
        "step": to_base64(step),
        "time": ENDS,
    }
    note = pb.Command(put_note=pb.PutNote(what="seen", object=to_json(output)))
    rows = len(election.state.audit_log)
    election.give(note, note)
    assert len(election.state.audit_log) == rows + 1
    false = to_json(output | {"time": ENDS + 1})
    refused = pb.Command(put_note=pb.PutNote(what="seen", object=false))
    assert election.do(refused) is Outcome.ACT_REFUSED


def test_an_auditor_witnesses_the_board_and_the_last_list_but_one(
    election: SealedElection,
) -> None:
    key, e = signing_key("auditor", 1), election.definition.e
    election.cast("ada", [0])

    def witnessed() -> pb.Command:
        written = b"".join(archive.write(e, election.files()))
        report, book = audit(archive.read(written), e=e)
        assert report.is_good
        assert book is not None
        output = witness(book, key, election.now_us)
        return pb.Command(put_note=pb.PutNote(what="seen", object=to_json(output)))

    with pytest.raises(ValueError, match="nothing to witness now"):
        witnessed()
    election.close()
    election.give(witnessed())
    election.open(1)
    with pytest.raises(ValueError, match="nothing to witness now"):
        witnessed()
    election.open(2)
    election.give(witnessed())
    key = signing_key("auditor", 2)
    with pytest.raises(ValueError, match="does not belong to an auditor"):
        witnessed()


def test_a_trustee_can_dispute_a_loss_only_before_the_layer_is_decrypted(
    election: SealedElection,
) -> None:
    """Otherwise the trustee who decrypted for her would seem to have done so without a loss."""
    election.cast("ada", [0])
    election.close()
    step, e = election.held.step_hashes()[0], election.definition.e
    action_id = seed("a loss")[:16]
    signature = election.trustees[1].signing.sign(signed_messages.lost(e, 1, 2, step, action_id))
    output = {
        "by": 2,
        "election": to_base64(e),
        "layer": 1,
        "signature": to_base64(signature),
        "step": to_base64(step),
    }
    election.give(election.act_under(action_id, "lost", output))
    signature = election.trustees[0].signing.sign(signed_messages.here(e, 1, action_id))
    here = to_json(
        {
            "election": to_base64(e),
            "layer": 1,
            "lost": to_base64(action_id),
            "signature": to_base64(signature),
        }
    )
    note = pb.Command(put_note=pb.PutNote(what="here", object=here))
    election.open(1)
    assert election.do(note) is Outcome.ACT_REFUSED


def test_annulled_election_takes_no_ballot_or_action_and_ends_its_freeze(
    election: SealedElection,
) -> None:
    election.cast("ada", [0])
    election.give(election.about("annul", reason="a fire"))
    assert election.cast("bob", [0]) is Outcome.ELECTION_ANNULLED
    assert election.do(election.about("extend", ends=ENDS + HOUR)) is Outcome.ELECTION_ANNULLED
    election.attest(pb.Attest.KIND_FINAL)
    election.give(election.roll_batch(Remove(1)))
    election.restart()


@pytest.mark.parametrize("reason", ["", "x" * 501])
def test_annulment_needs_a_valid_reason(election: SealedElection, reason: str) -> None:
    """Without one it would go on, on a roll that no longer stands still."""
    assert election.do(election.about("annul", reason=reason)) is Outcome.REASON_INVALID
    assert election.do(election.roll_batch(Remove(1))) is Outcome.ROLL_FROZEN


def test_the_rows_about_an_election_fit_into_a_snapshot(election: SealedElection) -> None:
    election.close()
    step = to_base64(election.held.step_hashes()[0])
    evidence = [to_base64(number.to_bytes(32)) for number in range(1500)]
    act = election.about("go-on", evidence=evidence, layer=1, step=step)
    assert election.do(act) is Outcome.MALFORMED
    election.give(election.about("go-on", evidence=evidence[:700], layer=1, step=step))


def missing(town: SealedElection, name: str) -> pb.Command:
    """Return a row about a ballot for which the first node alone has signed."""
    change = town.casting(name, town.seal(name, [0]).cast).cast_sealed
    receipt = receipt_for(town, name, change.ballot, (1,))
    output = {
        "ballot": to_base64(change.ballot),
        "election": to_base64(change.election),
        "key": to_base64(change.key),
        "node": 1,
        "proof": receipt.proofs[0].as_json(),
        "signature": to_base64(change.signature),
    }
    note = pb.PutNote(what="differs", object=to_json(output), number=change.number)
    return pb.Command(put_note=note)


def test_ballot_cannot_be_reported_missing_before_the_close(election: SealedElection) -> None:
    """Else a node and a voter make a row that convicts all who sign the log with it."""
    note = missing(election, "ada")
    assert election.do(note) is Outcome.ACT_REFUSED
    election.cast("ada", [0])
    election.close()
    assert election.do(note) is Outcome.ACT_REFUSED


def test_ballot_stored_with_a_false_signature_counts_as_missing(
    election: SealedElection,
) -> None:
    ballot = election.seal("ada", [0]).cast
    election.give(election.casting("ada", ballot, bytes(64)))
    election.close()
    election.give(missing(election, "ada"))


def test_new_keys_after_the_end_do_not_change_which_ballots_are_missing(
    election: SealedElection,
) -> None:
    lost = missing(election, "ada")
    election.close()
    election.give(reissue(election, "ada"))
    election.taken()
    assert election.do(missing(election, "ada")) is Outcome.ACT_REFUSED
    election.give(lost)


def test_an_outcome_is_published_as_it_was_counted(election: SealedElection) -> None:
    election.close()
    for layer in (1, 2, 3):
        election.open(layer)
    other = election.about("outcome", hash=to_base64(bytes(32)))
    assert election.do(other) is Outcome.ELECTION_OPEN


def test_outcome_is_not_confirmed_during_the_time_for_complaints() -> None:
    town = SealedElection()
    town.begin()
    town.cast("ada", [0])
    town.close()
    for layer in (1, 2, 3):
        town.open(layer)
    town.count()
    assert town.counted is not None
    early = town.about("confirm", hash=to_base64(town.counted.hash))
    assert town.do(early, at_us=town.now_us) is Outcome.ACT_REFUSED


def test_late_voters_are_limited_and_absent_from_earlier_snapshots(
    election: SealedElection, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(freezes, "MAX_LATE_ADDITIONS", 1)
    frozen, before = election.state.freeze(), snapshot.digest(election.state)
    outcomes = list[Outcome]()
    for number, name in enumerate(("yan", "zoe"), 100):
        election.voters[name], election.versions[name], election.numbers[name] = 1, 1, number
        outcomes.append(election.do(election.roll_batch(election.add(name), names=[name])))
        election.taken()
    assert outcomes == [Outcome.ACCEPTED, Outcome.ROLL_FROZEN]
    assert snapshot.digest(frozen) == before

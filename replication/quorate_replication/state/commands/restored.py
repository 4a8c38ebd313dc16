"""Sealed elections in a cluster that was restored before they were final.

Their definitions name the old CA and the old receipt keys. The old cluster may still run, or may
have gone on after the backup. If nodes signed two versions of one statement, that would count as
proof that they cheated.

So `quorate restore` puts each such election on hold (`hold`), and an officer later releases it
(`resume`). The election's record is the file with which anybody can audit it. `restores.py` has
what a restore means for all other elections.

Rule 1: the log in such an election's record branches off at the restore, and takes only the
election's own rows from then on. The audit log has those rows too, so the election's history is
read as usual.
Rule 2: the election is on hold until an officer states that the old cluster is gone. Until then
nothing is decrypted or signed. An annulment may come earlier if there is no board, or no key with
which it could enter the record.
Rule 3: if the former registrar's key was restored, it signs every action. Otherwise any registrar
may act, but the record then ends before that row, and the nodes sign nothing more. So while the
nodes can still count, such a registrar may only annul.
Rule 4: with that statement, the officer may hand in the old cluster's newest record. Its rows,
steps and signatures that the backup lacks are then adopted.
"""

from quorate_proto.internal import command_pb2 as pb
from quorate_record.action_types import Resume
from quorate_record.formats import audit_log
from quorate_record.formats.audit_log import Action
from quorate_replication.state.ballot_box.sealed import Restored, SealedBox
from quorate_replication.state.commands import corrections
from quorate_replication.state.commands.sealed import apply_final_action
from quorate_replication.state.commands.sealed_counting import attest, put_step
from quorate_replication.state.election import holds
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.signers import Signer
from quorate_replication.state.store import StateStore


def hold(state: StateStore, command: pb.HoldElection) -> Outcome:
    """Put an election on hold. It may already have been through an earlier restore."""
    election = state.sealed(command.election)
    log = state.audit_log.freeze()
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    box = state.mutable(election).box
    if box.restored is not None and box.is_ahead_of_record(log):
        # Its record has already ended (rule 3), so no restored key helps any more.
        box.restored = box.restored._replace(is_held=True, can_sign=False)
        return Outcome.ACCEPTED

    # The record's log is fixed as it is now. After an earlier restore it has branched off already,
    # so that point stays, and all rows behind it count as adopted.
    record_log = box.record_log(log)
    shared = record_log.count if box.restored is None else box.restored.shared
    box.restored = Restored(
        shared=shared,
        adopted=tuple(record_log.rows(shared)),
        since=log.count,
        is_held=True,
        registrar=command.registrar,
        can_sign=command.can_sign,
        escrow=command.escrow,
    )
    return Outcome.ACCEPTED


def awaits_statement(box: SealedBox) -> bool:
    """Return whether an election waits for an officer's statement that the old cluster is gone.

    It does if it is on hold, has a board, and is not final, since only then is there work left.
    """
    is_held = box.restored is not None and box.restored.is_held
    return is_held and box.ballots is not None and box.last_actions is None


def resume(state: StateStore, action: Resume, act: pb.Act, _: pb.Batch) -> Outcome:
    """End an election's hold, and adopt what the proposing node took from the officer's record."""
    election = state.elections.get(action.name)
    adopted = act.adopted
    if not holds(election, SealedBox):
        return Outcome.ELECTION_NOT_FOUND
    restored = election.box.restored
    if restored is None or not restored.is_held:
        return Outcome.ACT_REFUSED
    if election.annulled_because and action.record:
        return Outcome.ELECTION_ANNULLED
    try:
        rows = list(map(audit_log.read, adopted.rows))
    except ValueError:
        return Outcome.MALFORMED

    box = state.mutable(election).box
    box.restored = restored._replace(is_held=False)
    for signer in adopted.signers:
        state.signed.signers.enter(Signer.from_message(signer))

    # The steps and the outcome come before the final action, as in the old cluster. No step is
    # accepted after an annulment, and the nodes sign the log that ends with the final action.
    final_index = _index_of_final_action(box, rows)
    _adopt_rows(state, box, rows[:final_index])
    for step in adopted.steps:
        put_step(state, step)
    _adopt_attestation(state, box, adopted, pb.Attest.KIND_OUTCOME)
    _adopt_rows(state, box, rows[final_index:])
    _adopt_attestation(state, box, adopted, pb.Attest.KIND_FINAL)
    return Outcome.ACCEPTED


def _index_of_final_action(box: SealedBox, rows: list[Action]) -> int:
    """Return the index of the row that confirms or annuls the election, or else `len(rows)`."""
    for index, row in enumerate(rows):
        if _is_final(box, row):
            return index
    return len(rows)


def _is_final(box: SealedBox, row: Action) -> bool:
    return row.is_about(box.e) and row.what in ("confirm", "annul")


def _adopt_rows(state: StateStore, box: SealedBox, rows: list[Action]) -> None:
    """Add rows to the log of an election's record. Only its own also enter the audit log."""
    for row in rows:
        if row.is_about(box.e):
            state.audit_log.add(row.written, row.id, box.chain)
            corrections.adopt(state, box.e, row)
        if box.restored is not None:
            adopted = (*box.restored.adopted, row.written)
            box.restored = box.restored._replace(adopted=adopted, since=len(state.audit_log))
        if _is_final(box, row):
            apply_final_action(state, row.payload)


def _adopt_attestation(state: StateStore, box: SealedBox, adopted: pb.Adoption, kind: int) -> None:
    """Take over the nodes' signatures of one kind from the old cluster's record.

    Those that the backup had collected are dropped first, so that both records have the same ones.
    """
    signatures = [signature for signature in adopted.attests if signature.kind == kind]
    if signatures:
        box.drop_pending(kind)
    for signature in signatures:
        attest(state, signature)

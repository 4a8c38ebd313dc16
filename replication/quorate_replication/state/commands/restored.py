"""Sealed elections in a cluster that was restored before they were final.

Their definitions name the old CA and the old receipt keys. The old cluster may still run, or may
have gone on after the backup, and two versions of a statement would convict its nodes.

Rule 1: the log in such a record branches off at the restore, and takes only the election's own
rows from then on. The audit log has those too, so an election's history is read as always.
Rule 2: the election is on hold until an officer states that the old cluster is gone. Until then
nothing is opened or signed. An annulment may come earlier if there is no board, or no key to put it
into the record.
Rule 3: if the former registrar's key was restored, it signs every action. Otherwise any registrar
may act, the record ends before that row, and the nodes sign nothing more. So while they can still
count, such a registrar may only annul.
Rule 4: the statement adopts what the old cluster's newest record has beyond the backup.
"""

from quorate_proto.internal import command_pb2 as pb
from quorate_record.action_types import Resume
from quorate_record.formats import audit_log
from quorate_record.formats.audit_log import Action
from quorate_replication.state.ballot_box.sealed import Restored, SealedBox
from quorate_replication.state.commands import corrections
from quorate_replication.state.commands.sealed import apply_final_action, attest, put_step
from quorate_replication.state.election import holds
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.signed import Signer
from quorate_replication.state.store import StateStore


def hold(state: StateStore, command: pb.HoldElection) -> Outcome:
    """Put an election on hold. It may have been restored before."""
    election = state.sealed(command.election)
    log = state.audit_log.freeze()
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    box = state.mutable(election).box
    if box.restored is not None and box.is_ahead_of_record(log):  # no key helps any more
        box.restored = box.restored._replace(is_held=True, can_sign=False)
        return Outcome.ACCEPTED
    shared = box.record_log(log).count if box.restored is None else box.restored.shared
    box.restored = Restored(
        shared=shared,
        adopted=tuple(box.record_log(log).rows(shared)),
        since=log.count,
        is_held=True,
        registrar=command.registrar,
        can_sign=command.can_sign,
        escrow=command.escrow,
    )
    return Outcome.ACCEPTED


def awaits_statement(box: SealedBox) -> bool:
    """Return whether an election is on hold, and has a step left for officers or trustees."""
    is_held = box.restored is not None and box.restored.is_held
    return is_held and box.ballots is not None and box.last_actions is None


def resume(state: StateStore, action: Resume, act: pb.Act, _: pb.Batch) -> Outcome:
    """End an election's hold, with what the proposing node took from the officer's record."""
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
    for each in adopted.signers:
        state.signed.signers.enter(Signer(each.certificate, each.key, tuple(each.roles)))
    # No step follows the final action, and that action ends the log that the nodes sign.
    finals = (at for at, row in enumerate(rows) if _is_final(box, row))
    end = next(finals, len(rows))
    _append(state, box, rows[:end])
    for step in adopted.steps:
        put_step(state, step)
    _attest(state, box, adopted, pb.Attest.KIND_OUTCOME)
    _append(state, box, rows[end:])
    _attest(state, box, adopted, pb.Attest.KIND_FINAL)
    return Outcome.ACCEPTED


def _is_final(box: SealedBox, row: Action) -> bool:
    return row.is_about(box.e) and row.what in ("confirm", "annul")


def _append(state: StateStore, box: SealedBox, rows: list[Action]) -> None:
    for row in rows:
        if row.is_about(box.e):
            state.audit_log.add(row.written, row.id, box.chain)
            corrections.adopt(state, box.e, row)
        if box.restored is not None:
            adopted = (*box.restored.adopted, row.written)
            box.restored = box.restored._replace(adopted=adopted, since=len(state.audit_log))
        if _is_final(box, row):
            apply_final_action(state, row.payload)


def _attest(state: StateStore, box: SealedBox, adopted: pb.Adoption, kind: int) -> None:
    """Commit exactly the record's signatures, whichever the backup had collected."""
    if signatures := [each for each in adopted.attests if each.kind == kind]:
        box.pending = {what: signed for what, signed in box.pending.items() if what[0] != kind}
        for each in signatures:
            attest(state, each)

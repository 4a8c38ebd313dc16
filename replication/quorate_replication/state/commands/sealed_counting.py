"""The cluster's own steps in a sealed election: its close, attestations and decrypted layers.

An attestation is a statement that a majority of the nodes signs: that the election is announced,
which ballots are on its board, what its outcome is, or that it is final. For each kind, the first
majority that signs the same subject is committed. So all nodes hold the same signatures, and their
records have the same bytes.

A statement's subject is the part on which nodes could differ: the head of a board, or the hash of
an outcome. `ballot_box/sealed.py` lists the stages, and defines board, head and step.
"""

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats.definition import HASH_BYTES
from quorate_replication.state.ballot_box.sealed import Attested, SealedBox, Step, step_files
from quorate_replication.state.commands.audit_rows import log_event
from quorate_replication.state.commands.sealed_audit import audit_head
from quorate_replication.state.election import Election
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore


def close_sealed(state: StateStore, election: Election[SealedBox], reading_us: int = 0) -> None:
    """Append the closing row, and record the heads of the roll and the audit log after it."""
    election = state.mutable(election)
    election.stop_paper(max(state.clock.now_us, reading_us))
    box = election.box
    log_event(state, "close", {"election": to_base64(box.e)}, reading_us, chain=box.chain)
    box.roll = state.roll_of(election.electorate_id).log.head
    box.actions = audit_head(state, box)


def attest(state: StateStore, command: pb.Attest) -> Outcome:
    """Add a node's signature to an attestation."""
    election = state.sealed(command.election)
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    committed = election.box.attested.get(command.kind)
    if committed is not None:
        return Outcome.ACCEPTED if committed.subject == command.subject else Outcome.RESULT_DIFFERS
    if election.annulled_because and command.kind != pb.Attest.KIND_FINAL:
        return Outcome.ELECTION_ANNULLED

    terms = election.box.terms
    message = election.box.message(command.kind, command.subject)
    if message is None or not 0 < command.node <= len(terms.nodes):
        return Outcome.MALFORMED
    if not is_signed(terms.nodes[command.node - 1].key, message, command.signature):
        return Outcome.SIGNATURE_INVALID
    if _has_signed_another(election.box, command):
        return Outcome.RESULT_DIFFERS

    box = state.mutable(election).box
    signatures = box.pending.setdefault((command.kind, command.subject), {})
    signatures.setdefault(command.node, command.signature)
    if len(signatures) >= terms.majority:
        _commit_attestation(state, box, command.kind, command.subject)
    return Outcome.ACCEPTED


def _has_signed_another(box: SealedBox, command: pb.Attest) -> bool:
    """Return whether the node has signed a conflicting subject. Only its first one counts."""
    for (kind, subject), signatures in box.pending.items():
        if kind == command.kind and subject != command.subject and command.node in signatures:
            return True
    return False


def _commit_attestation(state: StateStore, box: SealedBox, kind: int, subject: bytes) -> None:
    """Fix the subject that a majority has signed, and discard the other subjects of its kind."""
    signatures = box.pending[kind, subject]
    box.attested[kind] = Attested(subject, tuple(sorted(signatures.items())))
    box.drop_pending(kind)

    if kind == pb.Attest.KIND_BOARD:
        box.board_actions = audit_head(state, box)
        state.freezes.end(box.terms.election_id)
    elif kind == pb.Attest.KIND_FINAL and box.restored is not None:
        # Nothing is left to sign, so another restore would not need the old keys.
        box.restored = box.restored._replace(escrow=b"")


def put_step(state: StateStore, command: pb.PutStep) -> Outcome:
    """Record a decrypted layer, whose files a majority has stored. Layers count from 1."""
    election = state.sealed(command.election)
    if election is None or election.box.board_actions is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED

    earlier_steps = election.box.steps
    if 0 < command.layer <= len(earlier_steps):
        is_repeat = earlier_steps[command.layer - 1].step == command.step
        return Outcome.ACCEPTED if is_repeat else Outcome.RESULT_DIFFERS

    last_layer = len(election.box.terms.trustees)
    if command.layer != len(earlier_steps) + 1 or command.layer > last_layer:
        return Outcome.MALFORMED
    step = Step(command.step, step_files(command.files))
    if not _is_well_formed(step, election.box):
        return Outcome.MALFORMED

    box = state.mutable(election).box
    box.steps = (*earlier_steps, step)
    if command.layer == last_layer:
        # Steps have no files if there were no ballots to decrypt.
        has_decrypted = any(layer.files for layer in box.steps)
        box.counted_actions = audit_head(state, box) if has_decrypted else box.board_actions
    return Outcome.ACCEPTED


def _is_well_formed(step: Step, box: SealedBox) -> bool:
    """Return whether a step's hashes have the right size, and its files ascend by weight class."""
    hashes = [step.step]
    for file in step.files:
        hashes += [file.list, file.account]
    if any(len(digest) != HASH_BYTES for digest in hashes):
        return False
    weights = [file.weight for file in step.files]
    return weights == sorted(set(weights)) and box.terms.class_weights.issuperset(weights)

"""The ballot box of a sealed election: its trustees' documents, attestations and decryption steps.

The ballots themselves are in `Election.participation`, each as its signature followed by the
ciphertext. This box records how far the election has come:

1. An officer announces it. A majority of the nodes attests, that is signs, the announcement.
2. Voting closes, and the nodes attest the board, which is the public list of the ballots.
3. Each trustee in turn removes their layer of encryption from all ballots. That is a step.
4. The nodes count the decrypted ballots, and attest the outcome.
5. An officer confirms or annuls the election, and the nodes attest that it is final.

A head is the number of rows of a log, with their Merkle root, so it pins the log up to one point.
The record is the file with which anybody can audit the election. Ballots of equal weight form a
weight class, and each class is decrypted by itself.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import ClassVar, NamedTuple

from quorate_counting.definition import MEMBERS, PUBLIC
from quorate_counting.definition import Definition as PlainDefinition
from quorate_counting.questions import Question
from quorate_proto.internal import snapshot_pb2 as pb
from quorate_proto.internal.command_pb2 import Attest
from quorate_proto.internal.command_pb2 import StepFile as StepFileMessage
from quorate_proto.signing.actions import row_signer
from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import digest, to_base64
from quorate_record.formats import signed_messages
from quorate_record.formats.audit_log import read as read_row
from quorate_record.formats.definition import Definition
from quorate_record.formats.signed_messages import Head
from quorate_replication.state.audit_log import SHARED, FrozenAuditLog
from quorate_replication.state.ballot_box import BoxSummary, VoteError
from quorate_replication.state.limits import SEALED_PER_RECORD

_CACHE_SIZE = 64
SIGNATURE_BYTES = 64
_COUNT_BYTES = 8
_HEAD_BYTES = _COUNT_BYTES + 32
"""The subject of a board's attestation: the number of its ballots, and their Merkle root."""


@lru_cache(_CACHE_SIZE)
def parse_sealed_definition(definition: bytes) -> Definition:
    """Parse a sealed election's definition. Raises ValueError with a message for users."""
    return Definition.read(definition)


class StepFile(NamedTuple):
    """A trustee's upload for one weight class: the SHA-256 and the size of its two files.

    The `list` has the ballots without the trustee's layer. The `account` says what became of every
    ballot that went in.
    """

    weight: int
    list: bytes
    list_size: int
    account: bytes
    account_size: int


class Step(NamedTuple):
    """One decrypted layer: the hash of its step, and its files in the order of their weights."""

    step: bytes
    files: tuple[StepFile, ...]


@dataclass(frozen=True, slots=True)
class Attested:
    """A statement that a majority of the nodes has signed. See `Attest` in `command.proto`.

    The `subject` is the part on which nodes could differ: a board's head, or an outcome's hash. It
    is empty for the other kinds.
    """

    subject: bytes
    signatures: tuple[tuple[int, bytes], ...]
    """Each node's number and signature, in the order of the numbers."""


class Restored(NamedTuple):
    """The state of an election that was not final in the backup from which a cluster was restored.

    `commands/restored.py` has the rules. The first three fields say which rows of the audit log go
    into the election's record; `SealedBox.record_log` puts them together.
    """

    shared: int
    """The record's log begins with this many rows of the election's chain."""
    adopted: tuple[bytes, ...]
    """It continues with these rows, which come from the old cluster."""
    since: int
    """It ends with the rows about this election, from this position of the audit log on."""
    is_held: bool
    """Whether no officer has stated yet that the old cluster is gone."""
    registrar: bytes
    """The id of the former registrar if their key was restored; otherwise empty."""
    can_sign: bool
    """Whether a majority of the definition's receipt keys was restored."""
    escrow: bytes
    """Those keys, encrypted to the backups' key, for another restore."""


@dataclass(slots=True)
class SealedBox:
    """A `BallotBox` for encrypted ballots.

    Each head is None until the election reaches that point. `actions` is the audit log's name in
    the stored data.
    """

    is_sealed: ClassVar[bool] = True
    logs_close: ClassVar[bool] = True
    participants_per_record: ClassVar[int] = SEALED_PER_RECORD

    definition: bytes
    accepts: bytes
    """The trustees' acceptances of the definition, as canonical JSON."""
    checked: bytes
    """The trustees' signatures on all acceptances, as canonical JSON."""
    act: bytes
    """The audit log row of the announcement."""
    roll: Head | None = None
    """The roll's head at the close."""
    actions: Head | None = None
    """The audit log's head at the close. Its last row is the closing row."""
    board_actions: Head | None = None
    """The audit log's head when a majority had signed the board."""
    counted_actions: Head | None = None
    """The audit log's head when the last layer was decrypted."""
    last_actions: Head | None = None
    """The audit log's head after the action that confirms or annuls the election."""
    attested: dict[int, Attested] = field(default_factory=dict[int, Attested])
    """By `Attest.Kind`, the first subject that a majority signed."""
    steps: tuple[Step, ...] = ()
    pending: dict[tuple[int, bytes], dict[int, bytes]] = field(
        default_factory=dict[tuple[int, bytes], dict[int, bytes]]
    )
    """By kind and subject, the signatures that are not a majority yet, by node number."""
    weight: int = 0
    """The total weight of all ballots, for a quorum. Kept only if the definition has version 3."""
    restored: Restored | None = None
    meeting_terms: bytes = b""
    """For a meeting's vote with an electorate, the meeting's terms at the announcement."""

    def copy(self) -> "SealedBox":
        pending = {statement: signatures.copy() for statement, signatures in self.pending.items()}
        return replace(self, attested=self.attested.copy(), pending=pending)

    @property
    def terms(self) -> Definition:
        """The parsed definition."""
        return parse_sealed_definition(self.definition)

    @property
    def e(self) -> bytes:
        """The election hash."""
        return self.terms.e

    @property
    def is_announced(self) -> bool:
        """Whether a majority of the nodes has attested the announcement. Voting needs that."""
        return Attest.KIND_ANNOUNCED in self.attested

    @property
    def closed(self) -> bool:
        return self.actions is not None

    @property
    def ballots(self) -> Head | None:
        """The head of the board, or None until a majority of the nodes has signed it."""
        board = self.attested.get(Attest.KIND_BOARD)
        return None if board is None else board_head(board.subject)

    @property
    def outcome(self) -> bytes:
        """The hash of the outcome that a majority has counted; empty until then."""
        attested = self.attested.get(Attest.KIND_OUTCOME)
        return b"" if attested is None else attested.subject

    @property
    def chain(self) -> bytes:
        """The chain of the audit log that takes its rows: its own, if it has an electorate."""
        return self.e if self.terms.codes else SHARED

    def record_log(self, log: FrozenAuditLog) -> FrozenAuditLog:
        """Return the audit log as this election's record and its signed heads have it."""
        record_log = log.chain(self.chain)

        # The record of a meeting's vote begins with the meeting's own rows.
        first_entry = next(iter(record_log), None) if self.meeting_terms else None
        if first_entry is not None:
            rows = [*self._meeting_rows(log, first_entry.position), *record_log.rows()]
            record_log = record_log.branch(0, rows)

        # After a restore, the record leaves the cluster's log and takes only the election's rows.
        restored = self.restored
        if restored is not None:
            rows = [*restored.adopted, *self._rows_since(log, restored)]
            record_log = record_log.branch(restored.shared, rows)
        return record_log

    def _meeting_rows(self, log: FrozenAuditLog, end: int) -> Iterator[bytes]:
        """Yield the meeting's rows before a position, except the openings of other votes."""
        for entry in log.chain(self.terms.electorate_id):
            if entry.position >= end:
                return
            # Rows are canonical JSON, whose last field is `what`, so most need not be parsed.
            is_opening = entry.row.endswith(b'"what":"meeting-open"}')
            if not is_opening or read_row(entry.row).payload["vote"] == self.terms.title:
                yield entry.row

    def is_ahead_of_record(self, log: FrozenAuditLog) -> bool:
        """Return whether the election has rows that its record cannot hold.

        That happens if the former registrar's key was not restored, and an officer of the new
        cluster has acted on the election. Its definition does not know that officer's CA.
        """
        restored = self.restored
        if restored is None or restored.registrar:
            return False
        return any(row_signer(row) for row in self._rows_since(log, restored))

    def may_be_signed(self, log: FrozenAuditLog) -> bool:
        """Return whether nodes may accept steps and sign statements. A restore can forbid it."""
        restored = self.restored
        if restored is None:
            return True
        return restored.can_sign and not restored.is_held and not self.is_ahead_of_record(log)

    def _rows_since(self, log: FrozenAuditLog, restored: Restored) -> Iterator[bytes]:
        """Yield the rows that name this election, and were added since the restore."""
        election_field = b'"election":"%b"' % to_base64(self.e).encode()
        return (row for row in log.rows(restored.since) if election_field in row)

    def message(self, kind: int, subject: bytes) -> bytes | None:
        """Return the bytes that nodes sign for an attestation.

        Return None if the subject does not fit the kind, or the election has not come that far.
        """
        terms = self.terms
        if kind == Attest.KIND_ANNOUNCED and not subject:
            return signed_messages.announced(terms.election_id, terms.e)
        if kind == Attest.KIND_BOARD and len(subject) == _HEAD_BYTES:
            if self.roll is None or self.actions is None:
                return None
            return signed_messages.board(terms.e, board_head(subject), self.roll, self.actions)
        if kind == Attest.KIND_OUTCOME and len(subject) == len(terms.e):
            if self.counted_actions is None:
                return None
            return signed_messages.outcome(terms.e, subject)
        if kind == Attest.KIND_FINAL and not subject and self.last_actions is not None:
            return signed_messages.final(terms.e, self.last_actions)
        return None

    def drop_pending(self, kind: int) -> None:
        """Discard the signatures of one kind that are not a majority."""
        self.pending = {
            (other_kind, subject): signatures
            for (other_kind, subject), signatures in self.pending.items()
            if other_kind != kind
        }

    def step_hashes(self) -> list[bytes]:
        """Return the hash of the attested board, which is step 0, and then that of every step.

        The list is empty until the board is attested.
        """
        board = self.attested.get(Attest.KIND_BOARD)
        message = None if board is None else self.message(Attest.KIND_BOARD, board.subject)
        if message is None:
            return []
        return [digest(message), *(step.step for step in self.steps)]

    def files(self) -> Iterator[tuple[bytes, int]]:
        """Return hash and size of every file that the steps refer to."""
        for step in self.steps:
            for file in step.files:
                yield file.list, file.list_size
                yield file.account, file.account_size

    @property
    def groups(self) -> tuple[str, ...]:
        return self.terms.groups

    @property
    def opens_us(self) -> int:
        return self.terms.opens_us

    @property
    def text_bytes(self) -> int:
        return len(self.definition) + len(self.accepts)

    def questions(self, election_name: str) -> tuple[Question, ...]:
        return self.terms.questions

    def summary(self, election_name: str, end_us: int) -> BoxSummary:
        return BoxSummary(groups=lambda: self.groups, terms=self._plain_terms, e=self.e)

    def _plain_terms(self) -> PlainDefinition:
        """Return the definition in the form of an unsealed one, which is what queries show."""
        terms = self.terms
        return PlainDefinition(
            title=terms.title,
            questions=terms.questions,
            groups=terms.groups,
            ends_us=terms.ends_us,
            opens_us=terms.opens_us,
            close_by_hand=terms.close_by_hand,
            turnout="officers",
            weighted=any(weight_class.weight > 1 for weight_class in terms.classes),
            description=terms.description,
            codes=terms.codes,
            audience=MEMBERS if terms.audience else PUBLIC,
            latecomers=terms.latecomers if terms.codes else None,
            officers_see_voters=terms.officers_see_voters,
            paper_s=terms.paper_s,
            weight_unit=terms.weight_unit,
            named_voters=terms.has_named_voters,
        )

    def pack_choice(self, choice: str) -> Sequence[bytes]:
        raise VoteError("the election takes sealed ballots only")

    def add(self, voter: str, packed: Sequence[bytes], weight: int, replaces: bytes | None) -> None:
        raise VoteError("the election takes sealed ballots only")

    def annul(self) -> None:
        """Keep everything: the record of an annulled election needs it."""

    def delete_ballots(self) -> None:
        """Keep the signatures and hashes. Nodes find the files to remove by those hashes."""

    def total_weight(self, ballots: int) -> int:
        return self.weight or ballots  # `weight` stays 0 for an older definition

    def may_revote(self, voter: str) -> bool:
        return False

    def was_replaced(self, voter: str, request_id: bytes) -> bool:
        return False

    def dismantle(self) -> Iterator[None]:
        return iter(())

    def extra_records(self) -> Iterator[pb.SnapshotRecord]:
        return iter(())

    def save(self, record: pb.ElectionState) -> None:
        saved = pb.SealedState(
            definition=self.definition,
            accepts=self.accepts,
            checked=self.checked,
            act=self.act,
            weight=self.weight,
            meeting_terms=self.meeting_terms,
            roll=_save_head(self.roll),
            actions=_save_head(self.actions),
            board_actions=_save_head(self.board_actions),
            counted_actions=_save_head(self.counted_actions),
            last_actions=_save_head(self.last_actions),
            attests=self._save_attestations(),
            steps=[_save_step(step) for step in self.steps],
        )
        if self.restored is not None:
            saved.restored.CopyFrom(pb.RestoredState(**self.restored._asdict()))
        record.sealed.CopyFrom(saved)

    def _save_attestations(self) -> Iterator[pb.AttestState]:
        """Yield the pending and the complete attestations, sorted by kind and subject."""
        statements = dict(self.pending)
        for kind, attested in self.attested.items():
            statements[kind, attested.subject] = dict(attested.signatures)
        for kind, subject in sorted(statements):
            signatures = [
                pb.NodeSignature(node=node, signature=signature)
                for node, signature in sorted(statements[kind, subject].items())
            ]
            yield pb.AttestState(kind=kind, subject=subject, signatures=signatures)

    @classmethod
    def load(cls, state: pb.SealedState) -> "SealedBox":
        """Restore a box from a snapshot. Raises ValueError."""
        terms = parse_sealed_definition(state.definition)
        box = cls(
            definition=state.definition,
            accepts=state.accepts,
            checked=state.checked,
            act=state.act,
            weight=state.weight,
            meeting_terms=state.meeting_terms,
            roll=_load_head(state, "roll"),
            actions=_load_head(state, "actions"),
            board_actions=_load_head(state, "board_actions"),
            counted_actions=_load_head(state, "counted_actions"),
            last_actions=_load_head(state, "last_actions"),
            steps=tuple(Step(step.step, step_files(step.files)) for step in state.steps),
            restored=_load_restored(state.restored) if state.HasField("restored") else None,
        )
        for attest in state.attests:
            signatures = {saved.node: saved.signature for saved in attest.signatures}
            if len(signatures) >= terms.majority:
                in_order = tuple(sorted(signatures.items()))
                box.attested[attest.kind] = Attested(attest.subject, in_order)
            else:
                box.pending[attest.kind, attest.subject] = signatures
        return box


def step_files(files: Iterable[pb.StepFileState | StepFileMessage]) -> tuple[StepFile, ...]:
    """Convert the files of a step in a command or a snapshot."""
    return tuple(
        StepFile(file.weight, file.list, file.list_size, file.account, file.account_size)
        for file in files
    )


def _save_step(step: Step) -> pb.StepState:
    files = [pb.StepFileState(**file._asdict()) for file in step.files]
    return pb.StepState(step=step.step, files=files)


def _save_head(head: Head | None) -> pb.HeadState | None:
    return None if head is None else pb.HeadState(count=head.count, root=head.root)


def _load_head(state: pb.SealedState, field_name: str) -> Head | None:
    if not state.HasField(field_name):  # type: ignore[arg-type]
        return None
    head: pb.HeadState = getattr(state, field_name)
    return Head(head.count, head.root)


def _load_restored(record: pb.RestoredState) -> Restored:
    return Restored(
        shared=record.shared,
        adopted=tuple(record.adopted),
        since=record.since,
        is_held=record.is_held,
        registrar=record.registrar,
        can_sign=record.can_sign,
        escrow=record.escrow,
    )


def board_head(subject: bytes) -> Head:
    """Decode the subject of a board attestation."""
    return Head(int.from_bytes(subject[:_COUNT_BYTES]), subject[_COUNT_BYTES:])


class AcceptedBallot(NamedTuple):
    """An accepted sealed ballot, for which nodes sign a receipt."""

    election: bytes
    """The election hash."""
    number: int
    key: bytes
    ballot: bytes
    """The ballot with all its layers of encryption, as the voter sent it."""
    signature: bytes


class CastBatch(NamedTuple):
    """The sealed ballots of one log entry, in its order, and the node that proposed it."""

    proposer: str
    ballots: list[AcceptedBallot]


def is_signed_by_voter(election_hash: bytes, key: bytes, signed_ballot: bytes) -> bool:
    """Return whether a ballot, in the form in which it is stored, has a valid signature."""
    signature = signed_ballot[:SIGNATURE_BYTES]
    ciphertext = signed_ballot[SIGNATURE_BYTES:]
    return is_signed(key, signed_messages.ballot(election_hash, key, ciphertext), signature)

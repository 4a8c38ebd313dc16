"""The ballot box of a sealed election: its trustees' documents, attestations and decryption steps.

The ballots themselves are in `Election.participation`, each as `signature | ballot`.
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


@lru_cache(_CACHE_SIZE)
def parse_sealed_definition(definition: bytes) -> Definition:
    """Parse a sealed election's definition. Raises ValueError with a message for users."""
    return Definition.read(definition)


SIGNATURE_BYTES = 64
_HEAD_BYTES = 8 + 32


class StepFile(NamedTuple):
    """A trustee's upload for one weight class: SHA-256 and size of the list and of the account."""

    weight: int
    list: bytes
    list_size: int
    account: bytes
    account_size: int


class Step(NamedTuple):
    """One decrypted layer."""

    step: bytes
    files: tuple[StepFile, ...]


@dataclass(frozen=True, slots=True)
class Attested:
    """A subject that a majority of the nodes has signed. See `Attest` in `command.proto`."""

    subject: bytes
    signatures: tuple[tuple[int, bytes], ...]


class Restored(NamedTuple):
    """See `commands.restored`, and `RestoredState` in `snapshot.proto`."""

    shared: int
    adopted: tuple[bytes, ...]
    since: int
    is_held: bool
    registrar: bytes
    can_sign: bool
    escrow: bytes


@dataclass(slots=True)
class SealedBox:
    """A `BallotBox` for encrypted ballots. Its heads mark points in the roll and audit logs."""

    is_sealed: ClassVar[bool] = True
    logs_close: ClassVar[bool] = True
    participants_per_record: ClassVar[int] = SEALED_PER_RECORD

    definition: bytes
    accepts: bytes
    checked: bytes
    act: bytes
    """The audit log row of the announcement."""
    roll: Head | None = None
    """The roll's head at the close. `actions` is the audit log's, and ends with the closing row."""
    actions: Head | None = None
    board_actions: Head | None = None
    """The audit log's head when a majority had signed the board."""
    counted_actions: Head | None = None
    """The audit log's head when the last layer was decrypted."""
    last_actions: Head | None = None
    """The audit log's head after the action that confirms or annuls the election."""
    attested: dict[int, Attested] = field(default_factory=dict[int, Attested])
    """By kind, the first subject that a majority signed."""
    steps: tuple[Step, ...] = ()
    pending: dict[tuple[int, bytes], dict[int, bytes]] = field(
        default_factory=dict[tuple[int, bytes], dict[int, bytes]]
    )
    """By kind and subject, the signatures that are not a majority yet."""
    weight: int = 0
    """The total weight of all ballots, for a quorum. Kept only if the definition has version 3."""
    restored: Restored | None = None
    meeting_terms: bytes = b""
    """Of a meeting's vote with an electorate: the terms as they were at the announcement."""

    def copy(self) -> "SealedBox":
        pending = {what: signed.copy() for what, signed in self.pending.items()}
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
        """The head of the board that a majority has signed."""
        board = self.attested.get(Attest.KIND_BOARD)
        return None if board is None else board_head(board.subject)

    @property
    def outcome(self) -> bytes:
        """The hash of the outcome that a majority has counted; empty until then."""
        counted = self.attested.get(Attest.KIND_OUTCOME)
        return b"" if counted is None else counted.subject

    @property
    def chain(self) -> bytes:
        """The chain of the audit log that takes its rows."""
        return self.e if self.terms.codes else SHARED

    def record_log(self, log: FrozenAuditLog) -> FrozenAuditLog:
        """Return the audit log as this election's record and its signed heads have it."""
        chain = log.chain(self.chain)
        if self.meeting_terms and (first := next(iter(chain), None)) is not None:
            chain = chain.branch(0, (*self._preamble(log, first.position), *chain.rows()))
        if (restored := self.restored) is None:
            return chain
        return chain.branch(restored.shared, (*restored.adopted, *self._rows_since(log, restored)))

    def _preamble(self, log: FrozenAuditLog, end: int) -> Iterator[bytes]:
        """Yield the meeting's rows before a position, except the openings of other votes."""
        title = self.terms.title
        for _, row, _, position in log.chain(self.terms.electorate_id):
            is_opening = row.endswith(b'"what":"meeting-open"}')
            if position < end and (not is_opening or read_row(row).payload["vote"] == title):
                yield row

    def is_ahead_of_record(self, log: FrozenAuditLog) -> bool:
        """Return whether an officer whom the definition does not know has acted since a restore."""
        if (restored := self.restored) is None or restored.registrar:
            return False
        return any(map(row_signer, self._rows_since(log, restored)))

    def may_be_signed(self, log: FrozenAuditLog) -> bool:
        """Return whether nodes may take openings and sign statements. A restore can forbid it."""
        if (restored := self.restored) is None:
            return True
        return restored.can_sign and not restored.is_held and not self.is_ahead_of_record(log)

    def _rows_since(self, log: FrozenAuditLog, restored: Restored) -> Iterator[bytes]:
        named = b'"election":"%b"' % to_base64(self.e).encode()
        return (row for row in log.rows(restored.since) if named in row)

    def message(self, kind: int, subject: bytes) -> bytes | None:
        """Return the bytes that nodes sign, or None if there is nothing to sign yet."""
        terms = self.terms
        if kind == Attest.KIND_ANNOUNCED and not subject:
            return signed_messages.announced(terms.election_id, terms.e)
        if kind == Attest.KIND_BOARD and len(subject) == _HEAD_BYTES:
            if self.roll is None or self.actions is None:
                return None
            return signed_messages.board(terms.e, board_head(subject), self.roll, self.actions)
        if kind == Attest.KIND_OUTCOME and len(subject) == len(terms.e):
            return signed_messages.outcome(terms.e, subject) if self.counted_actions else None
        if kind == Attest.KIND_FINAL and not subject:
            last = self.last_actions
            return None if last is None else signed_messages.final(terms.e, last)
        return None

    def step_hashes(self) -> list[bytes]:
        """Return the hash of every step that is complete."""
        board = self.attested.get(Attest.KIND_BOARD)
        message = None if board is None else self.message(Attest.KIND_BOARD, board.subject)
        return [] if message is None else [digest(message), *(each.step for each in self.steps)]

    def files(self) -> Iterator[tuple[bytes, int]]:
        """Return hash and size of every file that the steps refer to."""
        for step in self.steps:
            for of in step.files:
                yield of.list, of.list_size
                yield of.account, of.account_size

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
        return BoxSummary(lambda: self.groups, self._plain_terms, e=self.e)

    def _plain_terms(self) -> PlainDefinition:
        terms = self.terms
        return PlainDefinition(
            title=terms.title,
            questions=terms.questions,
            groups=terms.groups,
            ends_us=terms.ends_us,
            opens_us=terms.opens_us,
            close_by_hand=terms.close_by_hand,
            turnout="officers",
            weighted=any(each.weight > 1 for each in terms.classes),
            description=terms.description,
            codes=terms.codes,
            audience=MEMBERS if terms.audience else PUBLIC,
            latecomers=terms.latecomers if terms.codes else None,
            officers_see_voters=terms.officers_see_voters,
            paper_s=terms.paper_s,
            weight_unit=terms.weight_unit,
        )

    def pack_choice(self, choice: str) -> Sequence[bytes]:
        raise VoteError("the election takes sealed ballots only")

    def add(self, voter: str, packed: Sequence[bytes], weight: int, replaces: bytes | None) -> None:
        raise VoteError("the election takes sealed ballots only")

    def annul(self) -> None:
        """Keep everything: the record of an annulled election needs it."""

    def delete_ballots(self) -> None:
        """Keep the signatures and hashes. By those, nodes find the files that they must remove."""

    def total_weight(self, ballots: int) -> int:
        return self.weight or ballots

    def may_revote(self, voter: str) -> bool:
        return False

    def was_replaced(self, voter: str, request_id: bytes) -> bool:
        return False

    def dismantle(self) -> Iterator[None]:
        return iter(())

    def extra_records(self) -> Iterator[pb.SnapshotRecord]:
        return iter(())

    def save(self, record: pb.ElectionState) -> None:
        fewer = {what: tuple(sorted(signed.items())) for what, signed in self.pending.items()}
        majority = {(kind, of.subject): of.signatures for kind, of in self.attested.items()}
        saved = pb.SealedState(
            definition=self.definition,
            accepts=self.accepts,
            checked=self.checked,
            act=self.act,
            weight=self.weight,
            meeting_terms=self.meeting_terms,
            roll=_head(self.roll),
            actions=_head(self.actions),
            board_actions=_head(self.board_actions),
            counted_actions=_head(self.counted_actions),
            last_actions=_head(self.last_actions),
            attests=[
                pb.AttestState(
                    kind=kind,
                    subject=subject,
                    signatures=[pb.NodeSignature(node=by, signature=given) for by, given in signed],
                )
                for (kind, subject), signed in sorted((fewer | majority).items())
            ],
            steps=[
                pb.StepState(
                    step=step.step, files=[pb.StepFileState(**of._asdict()) for of in step.files]
                )
                for step in self.steps
            ],
        )
        if self.restored is not None:
            saved.restored.CopyFrom(pb.RestoredState(**self.restored._asdict()))
        record.sealed.CopyFrom(saved)

    @classmethod
    def load(cls, state: pb.SealedState) -> "SealedBox":
        """Restore a box from a snapshot. Raises ValueError."""
        parse_sealed_definition(state.definition)
        sealed = cls(
            definition=state.definition,
            accepts=state.accepts,
            checked=state.checked,
            act=state.act,
            weight=state.weight,
            meeting_terms=state.meeting_terms,
            roll=_read_head(state, "roll"),
            actions=_read_head(state, "actions"),
            board_actions=_read_head(state, "board_actions"),
            counted_actions=_read_head(state, "counted_actions"),
            last_actions=_read_head(state, "last_actions"),
            steps=tuple(Step(step.step, step_files(step.files)) for step in state.steps),
        )
        if state.HasField("restored"):
            of = state.restored
            log = of.shared, tuple(of.adopted), of.since
            sealed.restored = Restored(*log, of.is_held, of.registrar, of.can_sign, of.escrow)
        for attest in state.attests:
            signed = {each.node: each.signature for each in attest.signatures}
            if len(signed) >= sealed.terms.majority:
                sealed.attested[attest.kind] = Attested(
                    attest.subject, tuple(sorted(signed.items()))
                )
            else:
                sealed.pending[attest.kind, attest.subject] = signed
        return sealed


def step_files(files: Iterable[pb.StepFileState | StepFileMessage]) -> tuple[StepFile, ...]:
    """Convert the files of a step in a command or a snapshot."""
    return tuple(
        StepFile(of.weight, of.list, of.list_size, of.account, of.account_size) for of in files
    )


def _head(head: Head | None) -> pb.HeadState | None:
    return None if head is None else pb.HeadState(count=head.count, root=head.root)


def _read_head(state: pb.SealedState, member: str) -> Head | None:
    if not state.HasField(member):  # type: ignore[arg-type]
        return None
    head: pb.HeadState = getattr(state, member)
    return Head(head.count, head.root)


def board_head(subject: bytes) -> Head:
    """Decode the subject of a board attestation."""
    return Head(int.from_bytes(subject[:8]), subject[8:])


class AcceptedBallot(NamedTuple):
    """An accepted sealed ballot, for which nodes sign a receipt."""

    election: bytes
    number: int
    key: bytes
    ballot: bytes
    """The outermost ciphertext, c_0."""
    signature: bytes


class CastBatch(NamedTuple):
    """The sealed ballots of one log entry, in its order, and the member that proposed it."""

    proposer: str
    ballots: list[AcceptedBallot]


def is_signed_by_voter(e: bytes, key: bytes, cast: bytes) -> bool:
    """Return whether a stored ballot (`signature | ballot`) has a valid signature."""
    message = signed_messages.ballot(e, key, cast[SIGNATURE_BYTES:])
    return is_signed(key, message, cast[:SIGNATURE_BYTES])

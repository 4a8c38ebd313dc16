"""Checks each new row about a sealed election by the rules that its auditors will apply.

A row enters the audit log only if `quorate_record.audit.actions` allows it, so that an audit does
not fail later on a row that the cluster has accepted. The "auditor" in this file is that module's
`ActionAuditor`, and not a person. It reads an election's rows in order, and keeps their history:
for example its extensions, its published outcome and its final action.

The auditor's state follows from the rows, so snapshots omit it. It is built on first use and then
kept current, in `state.audits`.

Most rows are officers' actions. A note is a row that the cluster adds itself.
"""

import re
from collections.abc import Sequence
from functools import partial
from itertools import islice
from typing import Any, cast

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import FieldReader, from_base64, from_json, to_base64
from quorate_record.audit.actions import ActionAuditor, ElectionHistory, cluster_row_hash
from quorate_record.formats.audit_log import Action
from quorate_record.formats.audit_log import read as read_row
from quorate_record.formats.definition import HASH_BYTES
from quorate_record.formats.signed_messages import Head
from quorate_replication.state import limits
from quorate_replication.state.audit_log import SHARED
from quorate_replication.state.ballot_box.sealed import (
    SIGNATURE_BYTES,
    SealedBox,
    is_signed_by_voter,
)
from quorate_replication.state.commands.audit_rows import event_row
from quorate_replication.state.election import Election
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.signers import Signers
from quorate_replication.state.roll.voters import Voter
from quorate_replication.state.store import StateStore

HELD = "the election is on hold since a restore; an officer must run `quorate election resume`"
_NOTES = frozenset({"restored", "differs", "seen", "here"})
"""The names of the rows that the cluster may add as notes.

- `restored`: a node has lost its log of signed receipts.
- `differs`: a voter has a receipt for a ballot that the board lacks.
- `seen`: a person named as an auditor has signed that they saw a published step.
- `here`: a trustee objects to a row that declares their key lost.

`docs/security/sealed-format.md` has their fields.
"""


# ---------------------------------------------------------------------- the auditor


class _Officers:
    """Verifies the signature of an officer of any role."""

    def __init__(self, signers: Signers) -> None:
        self._signers = signers
        self.is_replaying = True
        """While true, every signature passes. The log's rows were verified when they were added,
        and verifying 10,000 of them again, as for marks for paper, would take seconds.
        """

    def signed(self, by: bytes, message: bytes, signature: bytes) -> bool:
        return self.is_replaying or self._signers.signed(by, "", message, signature)


def history_of(state: StateStore, box: SealedBox) -> ElectionHistory:
    """Return an election's history according to the audit log."""
    return _current_auditor(state, box).history


def audit_head(state: StateStore, box: SealedBox) -> Head:
    """Return the number and Merkle root of the audit log's rows in an election's record."""
    if box.restored is None and box.chain == SHARED:
        return state.audit_log.shared_head
    return Head.of(box.record_log(state.audit_log.freeze()).rows())


def _current_auditor(state: StateStore, box: SealedBox) -> ActionAuditor:
    """Return the election's auditor, after it has read every row of the log."""
    auditor, rows_read = state.audits.get(box.e, (None, 0))
    # A new auditor keeps this object: it trusts the old rows below, and verifies all later ones.
    officers = _Officers(state.signed.signers)
    if auditor is None:
        auditor = ActionAuditor(box.terms, officers, (), _find_no_ballot)
    auditor.steps = box.step_hashes()

    for row in state.audit_log.chain_after(box.chain, rows_read):
        if _may_be_about(box, row):
            _replay(auditor, read_row(row))
    officers.is_replaying = False

    state.audits[box.e] = (auditor, len(state.audit_log))
    return auditor


def _find_no_ballot(_: bytes) -> None:
    """Stand in for `_find_ballot` while rows are replayed. They were checked before."""


def _replay(auditor: ActionAuditor, row: Action) -> None:
    """Add a logged row to the auditor's history. `problems` does that while it is iterated."""
    for _ in auditor.problems([row]):
        pass  # the row was checked when it was appended


def _may_be_about(box: SealedBox, row: bytes) -> bool:
    """Return whether a row contains an election's hash or its id, without parsing the row."""
    election_hash = to_base64(box.e).encode()
    election_id = to_base64(box.terms.election_id).encode()
    return election_hash in row or election_id in row


# ---------------------------------------------------------------------- new rows


def check_row(
    state: StateStore, box: SealedBox, row: bytes, number: int = 0, *, commit: bool = True
) -> str:
    """Return why a row may not enter the log, or "" if it may.

    With `commit`, the auditor adds an allowed row to its history, so the caller must append the row
    to the log next. `number` is that of the voter whom a `differs` note is about.
    """
    auditor = _current_auditor(state, box)
    auditor.cast = partial(_find_ballot, state, box, number)
    try:
        action = read_row(row)
        refusal = _why_restore_forbids(box, action) or auditor.try_append(action, commit=commit)
    except ValueError as error:
        return str(error)
    if commit and not refusal:
        state.audits[box.e] = (auditor, len(state.audit_log) + 1)
    return refusal


def _why_restore_forbids(box: SealedBox, row: Action) -> str:
    """Return why a restore forbids a row, or "". See rules 2 and 3 of `restored.py`.

    An election on hold takes at most an annulment. Afterwards, officers' rows need the former
    registrar's key. If that was not restored, they may only annul while a count is still possible.
    """
    restored = box.restored
    if restored is None:
        return ""

    is_annulment = row.what == "annul"
    may_annul_on_hold = box.ballots is None or not restored.registrar
    if restored.is_held and not (is_annulment and may_annul_on_hold):
        return HELD

    if not row.by:  # rule 3 is only about rows that an officer signed
        return ""
    if restored.registrar and row.by != restored.registrar:
        return (
            "the election is from before a restore; ask the operator for former-registrar.key, "
            "and put it beside your own key"
        )
    awaits_count = restored.can_sign and not box.outcome
    if not restored.registrar and awaits_count and not is_annulment:
        return (
            "the former registrar's key was not restored, so the ballots could not be counted "
            "after this step; let the trustees finish without it, or annul the election"
        )
    return ""


def log_if_allowed(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Accept an action on an announced election if the auditor's rules allow its row.

    The auditor then has the row in its history, so no rejection may follow an acceptance here.
    `apply_sealed_action` appends the row.
    """
    fields = row.payload
    election = state.sealed(from_base64(fields.get("election")))
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED
    if election.deletion is not None:
        return Outcome.ELECTION_DELETED
    # An officer may publish only the outcome that a majority of the nodes has counted.
    if act.what == "outcome" and from_base64(fields.get("hash")) != election.box.outcome:
        return Outcome.ELECTION_OPEN
    if act.what == "annul" and not _is_reason(fields.get("reason")):
        return Outcome.REASON_INVALID
    if check_row(state, election.box, row.written):
        return Outcome.ACT_REFUSED
    return Outcome.ACCEPTED


def _is_reason(reason: object) -> bool:
    """Return whether a reason is valid. An empty one would not mark the election as annulled."""
    return isinstance(reason, str) and 0 < len(reason.encode()) <= limits.MAX_REASON_BYTES


def put_note(state: StateStore, command: pb.PutNote, reading_us: int) -> Outcome:
    """Append a note if the rules allow it. A repeat adds nothing."""
    if command.what not in _NOTES or len(command.object) > limits.MAX_OBJECT_BYTES:
        return Outcome.MALFORMED
    try:
        box = _box_of_note(state, command)
    except ValueError:
        return Outcome.MALFORMED
    if box is None:
        return Outcome.ELECTION_NOT_FOUND
    if _is_logged(state, box, command):
        return Outcome.ACCEPTED

    row = event_row(state, command.what, command.object, reading_us)
    if check_row(state, box, row, command.number):
        return Outcome.ACT_REFUSED
    state.audit_log.add(row, b"", box.chain)
    return Outcome.ACCEPTED


def check_note(state: StateStore, command: pb.PutNote) -> str:
    """Return why a note may not enter the log, or "". Changes nothing."""
    try:
        box = _box_of_note(state, command)
    except ValueError as error:
        return str(error)
    if box is None:
        return "names no sealed election of this cluster"
    if _is_logged(state, box, command):
        return ""

    row = event_row(state, command.what, command.object, reading_us=0)
    return check_row(state, box, row, command.number, commit=False)


def _box_of_note(state: StateStore, command: pb.PutNote) -> SealedBox | None:
    """Return the box of the election that a note is about. Raises ValueError."""
    fields = FieldReader(from_json(command.object), command.what)
    election = state.sealed(fields.data("election", HASH_BYTES))
    return None if election is None else election.box


def _is_logged(state: StateStore, box: SealedBox, note: pb.PutNote) -> bool:
    return cluster_row_hash(note.what, note.object) in history_of(state, box).cluster_rows


# ---------------------------------------------------------------------- whose ballot is whose


def _find_ballot(state: StateStore, box: SealedBox, number: int, key: bytes) -> bytes | None:
    """Return the ballot that the voter with this number cast with a key.

    The auditor asks this to check a `differs` note. The answer is one of:

    - the ballot's ciphertext;
    - b"" if the key is the voter's and has no ballot. A ballot with a bad signature counts as none,
      and reaches no board;
    - None if the key is not the voter's. It is also None before the close, because a ballot may
      still arrive, and once the ballots are deleted.
    """
    signed_roll = state.roll_of(box.terms.electorate_id)
    election = state.sealed(box.e)
    voter = signed_roll.voters.voter(number)
    if box.roll is None or voter is None or election is None or election.deletion is not None:
        return None

    if _casting_key(state, election, voter) != key:
        # In an electorate, an entry's replaced keys count as its own too. They have no ballot.
        rows = signed_roll.log.rows[: box.roll.count] if box.terms.codes else ()
        return b"" if _was_given_key(number, key, rows) else None

    ballot = election.participation.get(voter.name, b"")
    if ballot and is_signed_by_voter(box.e, key, ballot):
        return ballot[SIGNATURE_BYTES:]
    return b""


def has_valid_ballot(state: StateStore, election: Election[SealedBox], voter: Voter) -> bool:
    """Return whether a voter has a ballot that is on the board, or will be."""
    key = _casting_key(state, election, voter)
    ballot = election.participation.get(voter.name, b"")
    if not ballot or not key:
        return False
    return is_signed_by_voter(election.box.e, key, ballot)


def _casting_key(state: StateStore, election: Election[SealedBox], voter: Voter) -> bytes:
    """Return the key that a voter's ballot must be signed with to reach the board.

    That is the key of their mark for paper, or else their own ballot key as it was at the close.
    """
    mark = election.marks.get(voter.number)
    if mark is not None:
        return mark.key
    rows = state.roll_of(election.electorate_id).log.rows
    head_at_close = election.box.roll
    end = len(rows) if head_at_close is None else head_at_close.count
    return _ballot_key_before(voter, rows, end)


def _ballot_key_before(voter: Voter, rows: Sequence[bytes], end: int) -> bytes:
    """Return a voter's ballot key before row `end` of the roll's log, or b"" if there was none.

    A later change of keys must not change whose ballot is whose.
    """
    number_field = re.compile(b'"number":%d[,}]' % voter.number)
    has_changed_since = any(number_field.search(row) for row in islice(rows, end, None))
    if not has_changed_since:
        return voter.ballot_key

    # The last change before `end` that gave the voter keys has the answer.
    for position in reversed(range(end)):
        if not number_field.search(rows[position]):
            continue
        for change in _changes_in(rows[position]):
            if change["number"] == voter.number and "ballot_key" in change:
                return from_base64(change["ballot_key"])
    return b""


def _was_given_key(number: int, key: bytes, rows: Sequence[bytes]) -> bool:
    """Return whether a row of an electorate's log gives this ballot key to this number."""
    written_key = to_base64(key)
    key_bytes = written_key.encode()
    for row in rows:
        if key_bytes not in row:
            continue
        for change in _changes_in(row):
            if change["number"] == number and change.get("ballot_key") == written_key:
                return True
    return False


def _changes_in(row: bytes) -> list[dict[str, Any]]:
    """Parse a row of the roll's log. A voter's own key replacement is itself one change."""
    fields = cast("dict[str, Any]", from_json(row))
    changes: list[dict[str, Any]] = fields.get("acts", [fields])
    return changes

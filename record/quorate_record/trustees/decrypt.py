"""A trustee's step of the mix net: decrypting one layer, for all weights together.

A trustee's program reads an `AuditedRecord`, and calls `require_ready`, `begin` and `open_ballots`.
The *signing log* is the trustee's local file of what their key has done; see `session.py`. A *loss*
is the declaration that a trustee's key is lost; see `key_recovery.py`.

`require_ready` checks the conditions for decrypting, or for releasing key shares:

Rule 1: the record passes the audit, it is this layer's turn, and the election is not annulled.
Rule 2: the definition's waits have passed: for the board before the first layer, for the previous
list before the last layer, and for a declared loss before its shares are used. A wait starts when
the trustee first saw the item, by their own clock. It starts earlier if two auditors witnessed the
step earlier, but never before the close.
Rule 3: the trustee knows of no evidence against a trustee, and of no ballot that is missing from
the board despite a majority's receipt or a node's `differs` row. An officers' override that lists
the evidence lifts this.
Rule 4: if the previous layer dropped many ballots, officers have given an override.

`begin` and `open_ballots` keep a key from being used as a decryption oracle:

Rule 5: a key decrypts only one set of ballots, ever. The input's hash is recorded in the signing
log, and by the trustee on paper, before the first ballot is decrypted.
Rule 6: a second copy of a key knows nothing of the first. It decrypts only the input noted on
paper, or needs the trustee's signed statement that the first copy decrypted nothing.
Rule 7: an interrupted trustee repeats the step and gets the same bytes.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from quorate_proto.signing import merkle
from quorate_proto.signing.encoding import to_base64, u64
from quorate_record.audit.actions import SECOND_US, ElectionHistory, KeyLoss, overruled_evidence
from quorate_record.audit.audit import audit
from quorate_record.audit.layers import (
    election_history,
    has_lost_key,
    openings_of_layer,
    step_hashes,
)
from quorate_record.audit.reader import Record
from quorate_record.audit.report import Corrections, PaperReport
from quorate_record.crypto.onion import LayerInput, open_layer
from quorate_record.evidence import Evidence, ReceiptEvidence, evidence_hash, verify_evidence
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.definition import Definition
from quorate_record.formats.signed_messages import Signed
from quorate_record.formats.tally import Copies, Opening, has_many_losses, split_entries
from quorate_record.trustees.session import RefusedError, TooEarlyError, TrusteeSession


@dataclass(frozen=True, slots=True)
class AuditedRecord:
    """A record that passed the audit. `steps` are the complete steps' hashes, from the board."""

    record: Record
    history: ElectionHistory
    steps: Sequence[bytes]
    corrections: Corrections | None = None
    paper: PaperReport | None = None

    @classmethod
    def read(cls, files: Mapping[str, bytes], definition: Definition) -> "AuditedRecord":
        """Audit a record. Raises RefusedError if it has findings or is of another election."""
        report, record = audit(files, e=definition.e)
        if record is None or report.findings:
            first = report.findings[0]
            others = len(report.findings) - 1
            rest = f", and {others} more; `quorate audit` lists all" if others else ""
            raise RefusedError(
                f"something is wrong with the record: {first.where} {first.what}{rest}"
            )
        steps = step_hashes(record)
        return cls(record, election_history(record, steps), steps, report.corrections, report.paper)

    @property
    def turn(self) -> int:
        """The next layer to decrypt: 0 before the board, and the last plus 1 once all are done."""
        return len(self.steps)

    @property
    def is_over(self) -> bool:
        """Whether the trustees' keys are no longer needed."""
        return self.history.final_action is not None and self.record.final is not None

    def layer_input(self, layer: int, weight: int) -> Sequence[LayerInput]:
        """Return the ballots to decrypt."""
        if layer == 1:
            rows = self.record.rows_by_weight.get(weight, ())
            return [LayerInput(row.ballot, row.key) for row in rows]
        return [LayerInput(entry) for entry in self.record.lists[layer - 1, weight]]

    def name(self, trustee: int) -> str:
        """Return a trustee's name."""
        return self.record.definition.trustees[trustee - 1].name

    def has_lost_key(self, trustee: int, layer: int) -> bool:
        """Return whether a trustee cannot help with a layer, having lost their own key."""
        return has_lost_key(self.record, self.history, trustee, layer)

    def loss(self, layer: int) -> KeyLoss | None:
        """Return a layer's active loss, if its substitute can still decrypt."""
        for loss in reversed(self.history.active_losses(layer)):
            if not self.history.active_losses(loss.by):
                return loss
        return None

    def seen_us(self, step: bytes) -> list[int]:
        """Return when each auditor first witnessed a step, ascending."""
        earliest_us: dict[object, int] = {}
        for row in self.record.actions:
            if row.what != "seen" or row.payload.get("step") != to_base64(step):
                continue
            auditor = row.payload["auditor"]
            time_us = row.payload["time"]
            if row.is_about(self.record.definition.e) and isinstance(time_us, int):
                earliest_us[auditor] = min(time_us, earliest_us.get(auditor, time_us))
        return sorted(earliest_us.values())


_MIN_WITNESSES = 2
"""The number of auditors who must witness a step for their time to count."""


@dataclass(frozen=True, slots=True)
class DecryptionContext:
    """A trustee's session and a record, with the trustee's clock and any evidence received."""

    session: TrusteeSession
    audited: AuditedRecord
    now_us: int
    evidence_known: Sequence[Evidence] = ()


def require_ready(context: DecryptionContext, layer: int, loss: KeyLoss | None = None) -> None:
    """Raise RefusedError or TooEarlyError unless a layer may be decrypted.

    `loss` is given if the layer's own trustee has lost the key.
    """
    audited = context.audited
    # The waits start first, so that they run while other obstacles are being removed.
    waits = _start_waits(context, layer, loss) if audited.turn == layer else []
    for obstacle in _find_obstacles(audited, layer, context.evidence_known):
        raise RefusedError(obstacle)  # only the first is reported
    if waits:
        longest = max(waits, key=lambda wait: wait.until_us)
        if context.now_us < longest.until_us:
            raise TooEarlyError(longest.reason, longest.until_us)


def wait_s(definition: Definition, layer: int) -> int:
    """Return how long a layer's input must be public before it is decrypted."""
    seconds = definition.wait_board_s if layer == 1 else 0
    if layer == len(definition.trustees):  # a single layer is both the first and the last
        seconds = max(seconds, definition.wait_last_s)
    return seconds


def _find_obstacles(
    audited: AuditedRecord, layer: int, evidence_known: Sequence[Evidence]
) -> Iterator[str]:
    """Yield the reasons, other than waits, for which a layer may not be decrypted."""
    if audited.history.final_action is not None:
        yield "the election is confirmed or annulled, so no more ballots may be opened"
    if not audited.turn:
        yield "the record has no board yet: voting has not ended, or the nodes have yet to sign"
    if audited.turn > layer:
        yield "these ballots are opened already"
    if audited.turn < layer:
        yield f"it is the turn of {audited.name(audited.turn)}: try again with a newer record"

    # Rule 3. An override of evidence holds for all later layers too.
    overrides = [override for override in audited.history.overrides if override.layer <= layer]
    overruled = overruled_evidence(overrides)
    for evidence in evidence_known:
        if evidence_hash(evidence) in overruled:
            continue
        if party := _blocking_party(audited, evidence):
            yield f"there is evidence against {party}, and officers have not overruled it"
    if set(audited.history.differs) - overruled:
        yield "a ballot with a receipt is not on the board: officers must overrule that, or annul"

    # Rule 4.
    previous_openings = openings_of_layer(audited.record.openings, layer - 1)
    is_allowed = any(override.layer == layer for override in overrides)
    if any(map(has_many_losses, previous_openings)) and not is_allowed:
        yield f"{audited.name(layer - 1)} lost many ballots: officers must overrule that, or annul"


def _blocking_party(audited: AuditedRecord, evidence: Evidence) -> str:
    """Return the parties at fault if the evidence blocks decryption (rule 3), or ""."""
    parties = verify_evidence(evidence, audited.record).parties
    # A receipt blocks only if a majority signed it: only then was its ballot cast. Other evidence
    # blocks only if it is against a trustee.
    if isinstance(evidence, ReceiptEvidence):
        definition = audited.record.definition
        if len(evidence.receipt.signers(definition)) < definition.majority:
            return ""
    elif not any(party.startswith("trustee ") for party in parties):
        return ""
    return ", ".join(parties)


class _Wait(NamedTuple):
    """A wait of rule 2, with the reason that the trustee is given for it."""

    reason: str
    until_us: int


def _start_waits(context: DecryptionContext, layer: int, loss: KeyLoss | None) -> list[_Wait]:
    """Return the waits before a layer, and start those that have not begun."""
    audited = context.audited
    definition = audited.record.definition
    step = audited.steps[layer - 1]

    since_us = _first_seen_us(context, step)
    witness_times_us = audited.seen_us(step)
    if len(witness_times_us) >= _MIN_WITNESSES:
        # The time by which two auditors had seen the step, but not before the close.
        witnessed_us = max(witness_times_us[_MIN_WITNESSES - 1], audited.history.closed_us)
        since_us = min(since_us, witnessed_us)
    until_us = since_us + wait_s(definition, layer) * SECOND_US
    waits = [_Wait("voters must first have time to check their ballots", until_us)]

    if loss is not None:
        until_us = _first_seen_us(context, loss.id) + definition.wait_last_s * SECOND_US
        reason = f"{audited.name(layer)} must first have time to object that the key is not lost"
        waits.append(_Wait(reason, until_us))
    return waits


def _first_seen_us(context: DecryptionContext, item_id: bytes) -> int:
    """Return when the trustee first saw a step or a loss, and record it if that is now."""
    log_key = f"seen {to_base64(item_id)}"
    stored = context.session.signing_log.record_once(log_key, u64(context.now_us))
    return int.from_bytes(stored)


@dataclass(frozen=True, slots=True)
class LayerKey:
    """A layer's opening key, and the helpers' signatures if it was recovered."""

    layer: int
    key: X25519PrivateKey
    helpers: tuple[Signed, ...] = ()


def needs_statement(session: TrusteeSession, layer: int) -> bool:
    """Return whether this is a second copy of a key, and has not begun the layer (rule 6)."""
    has_begun = session.signing_log.get(_input_log_key(layer)) is not None
    return session.signing_log.is_key_copy and not has_begun


def begin(
    context: DecryptionContext, layer: int, paper: bytes | None = None, *, first: bool = False
) -> bytes:
    """Record the hash of the layer's input and return it, for the trustee to note on paper.

    `context` must have passed `require_ready`. `paper` is the prefix of the hash noted on paper, if
    another copy of the key began. With `first` the trustee states that no other copy has decrypted
    anything. Raises RefusedError if the key may not decrypt this input.
    """
    session = context.session
    step = context.audited.steps[layer - 1]
    log_key = _input_log_key(layer)
    if paper is not None and not step.startswith(paper):
        # A substitute decrypts several layers, and so has several codes on their paper.
        if any(other_step.startswith(paper) for other_step in context.audited.steps):
            raise RefusedError(
                "that is the code of an earlier step, and it is in order: enter the next code on "
                "your paper, or use --never-opened if there is none"
            )
        raise RefusedError("your paper names other ballots than these; a key may open only one set")

    if paper is None and needs_statement(session, layer):
        if not first:
            raise RefusedError(
                "this is a second copy of your key: enter what you noted when the first copy began "
                "opening (--paper), or confirm that it opened nothing (--never-opened)"
            )
        statement = signed_messages.never_opened(session.definition().e, session.number)
        # "word" is the stored name of the entry: the trustee's word that nothing was decrypted.
        session.signing_log.record_once("word", session.keys.signing.sign(statement))

    if session.signing_log.record_once(log_key, step) != step:
        raise RefusedError(
            "this key has begun to open other ballots, and may open only one set: if these "
            "are the right ones, the election must be held again"
        )
    return step


def open_ballots(
    context: DecryptionContext, layer_key: LayerKey, progress: Callable[[], object] = lambda: None
) -> dict[str, bytes]:
    """Decrypt a layer and return the files to upload. Raises RefusedError.

    `progress` is called after each ballot.
    """
    session = context.session
    audited = context.audited
    layer = layer_key.layer
    if session.signing_log.get(_input_log_key(layer)) != audited.steps[layer - 1]:
        raise RefusedError("the ballots to open have not been recorded yet")

    files: dict[str, bytes] = {}
    accounts: list[bytes] = []
    trustee_number = session.number  # it parses the definition, which grows with the weights
    for weight in audited.record.weights():
        entries, account = _open_weight(context, layer_key, trustee_number, weight, progress)
        accounts.append(account.written)
        files[archive.list_name(layer, weight)] = b"".join(entries)
        files[archive.account_name(layer, weight)] = account.written

    new_step = signed_messages.next_step(audited.steps[layer - 1], accounts)
    if session.signing_log.record_once(_output_log_key(layer), new_step) != new_step:
        raise RefusedError("this is not what you signed for these ballots before")
    return files


def is_opened(context: DecryptionContext, layer: int, files: Mapping[str, bytes]) -> bool:
    """Return whether these files are the trustee's output for the layer that is still next."""
    audited = context.audited
    signed_step = context.session.signing_log.get(_output_log_key(layer))
    if signed_step is None or audited.turn != layer:
        return False

    entry_bytes = audited.record.definition.entry_bytes(layer)
    accounts: list[bytes] = []
    for weight in audited.record.weights():
        account = files.get(archive.account_name(layer, weight), b"")
        list_file = files.get(archive.list_name(layer, weight), b"")
        try:
            entries = split_entries(list_file, entry_bytes)
            opening = Opening.read(account)
        except ValueError:
            return False
        if merkle.root(entries) != opening.after:
            return False
        accounts.append(account)
    return signed_messages.next_step(audited.steps[layer - 1], accounts) == signed_step


def _open_weight(
    context: DecryptionContext,
    layer_key: LayerKey,
    trustee_number: int,
    weight: int,
    progress: Callable[[], object],
) -> tuple[tuple[bytes, ...], Opening]:
    """Return the output list of one weight, and its signed account."""
    audited = context.audited
    layer = layer_key.layer
    definition = audited.record.definition
    layer_input = audited.layer_input(layer, weight)
    output = open_layer(definition, layer, weight, layer_key.key, layer_input, progress=progress)
    account = Opening(
        layer=layer,
        weight=weight,
        before=merkle.root(ballot.box for ballot in layer_input),
        after=merkle.root(output.entries),
        taken=len(layer_input),
        kept=len(output.entries),
        surplus=output.surplus,
        unopened=output.unopened,
        copies=tuple(Copies(count, entry) for entry, count in output.copies),
        by=trustee_number,
        helpers=layer_key.helpers,
    )
    previous = audited.record.previous(layer, weight) or b""
    message = account.message(definition.e, previous)
    return output.entries, replace(account, signature=context.session.keys.signing.sign(message))


def _input_log_key(layer: int) -> str:
    """Return the key of the log entry with the step that a layer's decryption began from."""
    return f"opens {layer}"


def _output_log_key(layer: int) -> str:
    """Return the key of the log entry with the step that a layer's decryption gave."""
    return f"opened {layer}"

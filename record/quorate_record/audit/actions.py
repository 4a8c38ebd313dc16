"""Checking the audit-log rows of one sealed election, and the history that follows from them.

`ActionAuditor` replays the rows in order. It reports each row that breaks a rule, and builds an
`ElectionHistory`: the end that is in force, the lost keys, the paper marks and so on. The kinds of
rows are in `action_types.py`. The package's `__init__.py` defines *step*, *mark* and *electorate*.

An election that uses the cluster's roll has the cluster's whole log, with rows about other things.
An election with an electorate (`Definition.codes`) has a log of its own, which starts with its
announcement and holds no row about anything else. Only a meeting's vote has earlier rows there:
those that `is_preamble` accepts.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field
from dataclasses import fields as dataclass_fields
from typing import NamedTuple, Protocol, cast

from quorate_counting.questions import Question
from quorate_counting.slate import why_cannot_withdraw
from quorate_counting.write_ins import gives_away_listed_name
from quorate_proto.signing.ed25519 import is_of_small_order, is_signed
from quorate_proto.signing.electorate import MAX_NOTICE_BYTES, MAX_NOTICES
from quorate_proto.signing.encoding import FieldReader, decode_entries, digest, to_base64, to_json
from quorate_record.action_types import BEFORE_ANNOUNCEMENT, read_casting_vote, read_withdrawal
from quorate_record.formats import signed_messages
from quorate_record.formats.audit_log import Action
from quorate_record.formats.ballots import Proof, Receipt
from quorate_record.formats.definition import (
    HASH_BYTES,
    ID_BYTES,
    PUBLIC_KEY_BYTES,
    Definition,
    read_head,
)
from quorate_record.offline_votes import MAX_MARKS
from quorate_record.write_in_review import Review, accepted_in, read_review

SECOND_US = 1_000_000
CLUSTER_ACTIONS = frozenset({"close", "restored", "differs", "seen", "here"})
"""The rows that the cluster writes itself. All others are officers'."""
_MAX_NODE_NUMBER = 255
_NO_STEP = b"-"
"""Stands for a step that is not complete. It equals no hash."""


class KeyLoss(NamedTuple):
    """A declaration that a trustee's key is lost, and that trustee `by` decrypts instead.

    `layer` is the lost key's layer, and so also its trustee's number. `id` is the id of the action
    `lost`, and `message` is what the officer signed for it. The helpers, who give trustee `by`
    their shares of the key, sign the hash of that message.
    """

    layer: int
    by: int
    id: bytes
    message: bytes


class Override(NamedTuple):
    """The officers' permission (`go-on`) to decrypt a layer after `step`.

    `evidence` has the hashes of the evidence that they have overruled.
    """

    layer: int
    step: bytes
    evidence: tuple[bytes, ...]


def overruled_evidence(overrides: Iterable[Override]) -> set[bytes]:
    """Return the hashes of all evidence that the overrides list."""
    hashes: set[bytes] = set()
    for override in overrides:
        hashes.update(override.evidence)
    return hashes


class Mark(NamedTuple):
    """The note that the voter with `number` votes on paper. Only `key` can then cast their ballot.

    `late` means that online voting was over at the time of the mark.
    """

    number: int
    key: bytes
    at_us: int
    late: bool


@dataclass(slots=True)
class ElectionHistory:
    """The state of an election, as it follows from its audit log."""

    ends_us: int
    """The end of online voting that is in force."""
    opening_days: int
    """The days in force from the close until the decryption is overdue."""
    frozen: bool = False
    thawed: bool = False
    """Whether officers have undone the roll's freeze, which `frozen` records."""
    announced: bytes = b""
    """The row of the announcement, or empty."""
    closed_us: int = 0
    """The time of the `close` row, or 0 before it."""
    closed_early: bool = False
    """Whether an officer ended the voting. `ends_us` is then the time of that action."""
    outcome: bytes = b""
    """The hash of the published outcome, or empty."""
    outcome_us: int = 0
    final_action: Action | None = None
    """The first action that confirms or annuls the election."""
    losses: list[KeyLoss] = field(default_factory=list[KeyLoss])
    refuted_losses: set[bytes] = field(default_factory=set[bytes])
    """The ids of the losses whose trustees have said that they still have the key."""
    overrides: list[Override] = field(default_factory=list[Override])
    differs: list[bytes] = field(default_factory=list[bytes])
    """The hash of each `differs` row's payload: a ballot with a receipt that the board lacks."""
    restored: list[str] = field(default_factory=list[str])
    """The names of the nodes that lost their log of receipts."""
    seen: list[tuple[str, int]] = field(default_factory=list[tuple[str, int]])
    """The auditor's name and the time, for each step that was witnessed."""
    cluster_rows: set[bytes] = field(default_factory=set[bytes])
    """The `cluster_row_hash` of each of the cluster's own rows."""
    pages: list[bytes] = field(default_factory=list[bytes])
    """The page hashes that officers have approved. The last one is in force."""
    notices: list[Action] = field(default_factory=list[Action])
    """The rows with the texts that officers have posted on the ballot."""
    disputed: list[int] = field(default_factory=list[int])
    """The numbers of the entries whose members disown their ballots or their marks."""
    extensions: list[int] = field(default_factory=list[int])
    """Each later end that was set."""
    withdrawn: Mapping[str, tuple[int, ...]] = field(default_factory=dict[str, tuple[int, ...]])
    """The candidates who withdrew, by question id. The mapping is replaced, and never changed."""
    casting_votes: Mapping[str, bool] = field(default_factory=dict[str, bool])
    """Whether each casting vote is yes, by question id. It too is replaced, and never changed."""
    write_ins: Review = ()
    """The officers' review of write-ins, or empty."""
    write_ins_us: int = 0
    """The time of that review, or 0."""
    marks: dict[int, Mark] = field(default_factory=dict[int, Mark])
    """The paper marks by number, in the order of the log."""
    mark_keys: dict[bytes, int] = field(default_factory=dict[bytes, int])
    """The number of each mark, by its key."""
    papers: int | None = None
    """The number of paper ballots that `paper-done` states, or None before it."""

    def copy(self) -> "ElectionHistory":
        """Return an independent copy."""
        duplicate = copy(self)
        for attribute in dataclass_fields(self):
            value: object = getattr(self, attribute.name)
            if isinstance(value, list | set | dict):
                setattr(duplicate, attribute.name, copy(cast("Collection[object]", value)))
        return duplicate

    def has_ended(self, at_us: int) -> bool:
        """Return whether online voting is over for a row with this time."""
        # The times of rows need not ascend, so an earlier row that ends the voting counts too.
        if self.closed_us or self.closed_early or self.papers is not None:
            return True
        return at_us >= self.ends_us

    def closes_us(self, definition: Definition) -> int:
        """Return the earliest valid time of the `close` row.

        That is the end of voting or, while paper ballots are awaited, their deadline.
        """
        if self.papers is not None:
            return self.ends_us
        if definition.meeting and not self.marks:
            return self.ends_us  # a meeting waits only if somebody is marked for paper
        return self.ends_us + definition.paper_s * SECOND_US

    def complaints_end_us(self, definition: Definition) -> int:
        """Return the earliest valid time of the `confirm` row, once the outcome is published."""
        start_us = self.outcome_us
        if definition.strict_review:
            start_us = max(start_us, self.write_ins_us)
        return start_us + definition.complaints_s * SECOND_US

    def active_losses(self, layer: int) -> list[KeyLoss]:
        """Return the declared losses of a layer's key that its trustee has not refuted."""
        return [
            loss
            for loss in self.losses
            if loss.layer == layer and loss.id not in self.refuted_losses
        ]


def cluster_row_hash(what: str, payload: bytes) -> bytes:
    """Return the identity of one of the cluster's own rows, regardless of its time."""
    return digest(what.encode() + b"\0" + payload)


def is_preamble(definition: Definition, row: Action) -> bool:
    """Return whether a row may precede the announcement in the log of a meeting's vote.

    These are the signed rows with the meeting's terms and proxies, and the one that opens the vote.
    """
    if definition.meeting is None or not row.signature:
        return False
    if row.what == "meeting":  # it names no meeting id; `audit.meeting` checks it by its hash
        return True
    is_of_this_meeting = row.payload.get("meeting") == to_base64(
        definition.meeting.entitled.meeting_id
    )
    if row.what == "meeting-open":
        return is_of_this_meeting and row.payload.get("vote") == definition.title
    return is_of_this_meeting and row.what in ("meeting-proxy", "meeting-revoke")


def read_mark(fields: FieldReader) -> tuple[int, bytes]:
    """Return the number and the key of a `paper` row. Raises ValueError."""
    return fields.integer("number", 1), fields.data("key", PUBLIC_KEY_BYTES)


class Signers(Protocol):
    """Verifies officers' signatures."""

    def signed(self, signer_id: bytes, message: bytes, signature: bytes, /) -> bool:
        """Return whether the officer with this certificate id signed a message."""
        ...


class ActionAuditor:
    """Checks the audit log for one election, row by row.

    Nodes use it to refuse invalid rows, and auditors to find them. Each kind of row has a handler,
    which reads the row's fields, yields a reason for each violation, and updates `history`.

    Attributes:
        steps: the hashes of the complete steps: the board's at index 0, and then that of each
            decrypted layer at its number. The list may grow.
        cast: returns the board's ballot for a ballot key. It returns b"" if the key has cast none,
            and None if it is no voter's current key. In an electorate, replaced keys and the keys
            of marks count as a voter's.
        has_ballot: returns whether a voter number is on the board.
        history: the state of the election after the rows so far.
    """

    def __init__(
        self,
        definition: Definition,
        officers: Signers,
        steps: Sequence[bytes],
        cast: Callable[[bytes], bytes | None],
    ) -> None:
        self._definition = definition
        self._officers = officers
        self.steps = steps
        self.cast = cast
        self.has_ballot: Callable[[int], bool] = lambda _: True  # unknown until there is a board
        self._used_ids: set[bytes] = set()
        self.history = ElectionHistory(definition.ends_us, definition.opening_days)
        self._handlers: Mapping[str, Callable[[Action, FieldReader], Iterator[str]]] = {
            "freeze": self._apply_freeze,
            "thaw": self._apply_thaw,
            "announce": self._apply_announce,
            "extend": self._apply_extend,
            "withdraw-candidate": self._apply_withdrawal,
            "notice": self._apply_notice,
            "disputed": self._apply_dispute,
            "paper": self._apply_paper_mark,
            "paper-done": self._apply_paper_done,
            "close-early": self._apply_close_early,
            "close": self._apply_close,
            "restored": self._apply_restored,
            "differs": self._apply_differs,
            "seen": self._apply_seen,
            "lost": self._apply_lost,
            "here": self._apply_here,
            "go-on": self._apply_go_on,
            "lengthen": self._apply_lengthen,
            "page": self._apply_page,
            "outcome": self._apply_outcome,
            "casting-vote": self._apply_casting_vote,
            "write-ins": self._apply_write_ins,
            "confirm": self._apply_confirm,
            "annul": self._apply_annul,
        }

    def problems(self, rows: Sequence[Action]) -> Iterator[tuple[int, str]]:
        """Apply the rows, and yield the index and the reason for each invalid one."""
        for index, row in enumerate(rows):
            try:
                for problem in self._check_row(row):
                    yield index, problem
            except ValueError as error:
                yield index, str(error)

    def try_append(self, row: Action, *, commit: bool = True) -> str:
        """Apply a row and return "", or return why it is invalid and change nothing.

        Without `commit` the row is only checked. This also applies the rules that depend on which
        steps are complete now, which a record does not show.
        """
        if problem := self._why_too_late(row):
            return problem

        # Checking a row applies it, so keep what is needed to undo that.
        history_before = self.history.copy()
        was_id_used = row.id in self._used_ids
        first_problem = next((problem for _, problem in self.problems([row])), "")
        if first_problem or not commit:
            self.history = history_before
            if not was_id_used:
                self._used_ids.discard(row.id)
        return first_problem

    def _why_too_late(self, row: Action) -> str:
        """Return why a row about a lost key is overtaken by the steps that are complete, or ""."""
        layer = row.payload.get("layer")
        if not isinstance(layer, int) or not self._is_about_election(row):
            return ""
        if row.what == "here" and len(self.steps) > layer:  # the trustee objects to a loss
            return "comes after the layer was opened"
        if row.what == "lost":
            steps_before = self.steps[:layer]
            if not steps_before or row.payload.get("step") != to_base64(steps_before[-1]):
                return "is about an earlier step than the last one"
        return ""

    def _check_row(self, row: Action) -> Iterator[str]:
        """Yield a row's problems. A row about something else is not checked for its content."""
        if row.id:
            if row.id in self._used_ids:
                yield "its id is already used"
            self._used_ids.add(row.id)
        if not row.has_required_fields:
            yield "lacks its signer, its id or its signature"
        elif row.signature:
            message = row.message(self._definition.cluster)
            if not self._officers.signed(row.by, message, row.signature):
                yield "is not signed by an officer of this cluster"

        if self._is_about_election(row):
            yield from self._check_election_row(row)
        elif self._definition.codes:  # an election with an electorate has a log of its own
            is_allowed = not self.history.announced and is_preamble(self._definition, row)
            if not is_allowed:
                yield "does not belong in the log of this election"

    def _is_about_election(self, row: Action) -> bool:
        if row.what in BEFORE_ANNOUNCEMENT:
            return row.payload.get("id") == to_base64(self._definition.election_id)
        return row.is_about(self._definition.e)

    def _check_election_row(self, row: Action) -> Iterator[str]:
        """Check who may write a row about this election, and pass it to its handler."""
        handler = self._handlers.get(row.what)
        if handler is None:
            yield "is not an action on a sealed election"
            return
        if self._definition.codes and not self.history.announced and row.what != "announce":
            yield "comes before the announcement"
        if row.what in CLUSTER_ACTIONS:
            if row.by or row.id or row.signature:
                yield "is written by the cluster, and cannot be an officer's"
            self.history.cluster_rows.add(cluster_row_hash(row.what, to_json(row.payload)))
        elif not row.signature:
            yield "must be signed by an officer"

        fields = FieldReader(row.payload, row.what)
        if row.what not in BEFORE_ANNOUNCEMENT:
            fields.data("election")  # marks it as read; `_is_about_election` has compared it
        yield from handler(row, fields)
        fields.finish()

    def _apply_freeze(self, _: Action, fields: FieldReader) -> Iterator[str]:
        fields.data("id")
        if self._definition.codes:
            yield "freezes the roll for an election that has an electorate"
        if self.history.frozen:
            yield "the roll was frozen for it already"
        if fields.inner("roll", read_head) != self._definition.roll:
            yield "froze a different roll than the definition names"
        self.history.frozen = True

    def _apply_thaw(self, _: Action, fields: FieldReader) -> Iterator[str]:
        fields.data("id")
        if self.history.announced:
            yield "comes after the announcement"
        self.history.thawed = True

    def _apply_announce(self, row: Action, _: FieldReader) -> Iterator[str]:
        if self.history.announced:
            yield "was announced already"
        # In a meeting, the announcement itself freezes the roll.
        needs_freeze = not (self._definition.meeting or self._definition.codes)
        if needs_freeze and (not self.history.frozen or self.history.thawed):
            yield "was announced without a freeze of the roll"
        self.history.announced = row.written

    def _apply_extend(self, row: Action, fields: FieldReader) -> Iterator[str]:
        ends_us = fields.integer("ends")
        if ends_us <= self.history.ends_us:
            yield "does not move the end to a later time"
        if self.history.has_ended(row.at_us):
            yield "moves the end after it has passed"
        self.history.ends_us = ends_us
        self.history.extensions.append(ends_us)

    def _apply_notice(self, row: Action, fields: FieldReader) -> Iterator[str]:
        fields.text("text", MAX_NOTICE_BYTES, least=1)
        if not self._definition.codes:
            yield "posts a notice in an election that has no electorate"
        elif self.history.has_ended(row.at_us) or self.history.final_action is not None:
            yield "posts a notice after voting has ended"
        elif len(self.history.notices) >= MAX_NOTICES:
            yield f"posts more than {MAX_NOTICES} notices"
        else:
            self.history.notices.append(row)

    def _apply_dispute(self, _: Action, fields: FieldReader) -> Iterator[str]:
        """Record that a member disowns the ballot or the paper mark under their number."""
        number = fields.integer("number", 1)
        if not self._definition.codes:
            yield "records a dispute in an election that has no electorate"
        elif self.history.final_action is not None:
            yield "records a dispute after the election was confirmed or annulled"
        elif number in self.history.disputed:
            yield f"records a second dispute about number {number}"
        elif not (self.has_ballot(number) or number in self.history.marks):
            yield f"records a dispute about number {number}, which has no ballot"
        else:
            self.history.disputed.append(number)

    def _apply_withdrawal(self, row: Action, fields: FieldReader) -> Iterator[str]:
        """Take a candidate out of a question's count."""
        question_id, name = read_withdrawal(fields)
        question = self._find_question(question_id)
        history = self.history
        choice = question.choices.index(name) if name in question.choices else -1  # -1 is refused
        withdrawn = history.withdrawn.get(question.id, ())
        if not history.announced:
            yield "withdraws a candidate before the announcement"
        elif history.has_ended(row.at_us):
            yield "withdraws a candidate after voting has ended"
        elif reason := why_cannot_withdraw(question, choice, withdrawn):
            yield f"cannot withdraw {name!r}: {reason}"
        else:
            all_withdrawn = tuple(sorted([*withdrawn, choice]))
            history.withdrawn = {**history.withdrawn, question.id: all_withdrawn}

    def _apply_paper_mark(self, row: Action, fields: FieldReader) -> Iterator[str]:
        """Mark a voter for a paper ballot. `audit.paper` compares the mark with the electorate."""
        number, key = read_mark(fields)
        history = self.history
        if reason := self._why_no_paper(row):
            yield f"marks a voter for paper {reason}"
        elif number in history.marks:
            yield f"marks number {number} a second time"
        elif key in history.mark_keys or is_of_small_order(key):
            yield "has the key of another mark, or one that anybody can sign for"
        elif len(history.marks) >= MAX_MARKS:
            yield f"marks more than {MAX_MARKS:,} voters"
        else:
            history.marks[number] = Mark(number, key, row.at_us, late=history.has_ended(row.at_us))
            history.mark_keys[key] = number

    def _apply_paper_done(self, row: Action, fields: FieldReader) -> Iterator[str]:
        """End the entry of paper ballots. `audit.paper` compares their number with the board."""
        marks = fields.integer("marks")
        papers = fields.integer("papers")
        if reason := self._why_no_paper(row):
            yield f"finishes the paper ballots {reason}"
        elif not self.history.has_ended(row.at_us):
            yield "finishes the paper ballots before online voting has ended"
        elif marks != len(self.history.marks) or papers > marks:
            yield f"states {marks} marks and {papers} papers, after {len(self.history.marks)} marks"
        else:
            self.history.papers = papers

    def _why_no_paper(self, row: Action) -> str:
        """Return why a row about paper ballots is not allowed at its time, or ""."""
        history = self.history
        if not self._definition.paper_s:
            return "in an election that allows no paper"
        if row.at_us < self._definition.opens_us:
            return "before voting has begun"
        is_over = history.closed_us or history.final_action or history.papers is not None
        # A meeting's vote that is closed without any mark does not wait for paper.
        ended_without_marks = (
            history.closed_early and self._definition.meeting and not history.marks
        )
        if is_over or ended_without_marks or row.at_us >= history.closes_us(self._definition):
            return "after the time for paper has ended"
        return ""

    def _apply_close_early(self, row: Action, _: FieldReader) -> Iterator[str]:
        """End the voting at the time of an officer's row."""
        history = self.history
        if not self._definition.close_by_hand:
            yield "ends the voting early, which the definition does not allow"
        elif not history.announced or row.at_us < self._definition.opens_us:
            yield "ends the voting before it has begun"
        elif history.has_ended(row.at_us):
            yield "ends the voting after it has ended"
        else:
            history.ends_us = row.at_us
            history.closed_early = True

    def _apply_close(self, row: Action, _: FieldReader) -> Iterator[str]:
        if self.history.closed_us:
            yield "closes it a second time"
        if row.at_us < self.history.ends_us:
            yield "closes it before its end"
        elif row.at_us < self.history.closes_us(self._definition):
            yield "closes it while paper ballots may still come"
        self.history.closed_us = row.at_us or 1  # 0 would mean that it is not closed

    def _apply_restored(self, _: Action, fields: FieldReader) -> Iterator[str]:
        """Record that a node has lost its log of receipts."""
        number = fields.integer("node", 1, len(self._definition.nodes))
        self.history.restored.append(self._definition.nodes[number - 1].name)
        yield from ()  # every handler is a generator

    def _apply_differs(self, row: Action, fields: FieldReader) -> Iterator[str]:
        """Record a node's proof that a ballot with a receipt is missing from the board."""
        key = fields.data("key")
        ballot = fields.data("ballot")
        signature = fields.data("signature")
        node = fields.integer("node", 1, _MAX_NODE_NUMBER)
        proof = fields.inner("proof", Proof.read)
        receipt = Receipt(digest(ballot), self._definition.e, key, (proof,), signature)
        ballot_on_board = self.cast(key)
        if ballot_on_board is None or ballot_on_board == ballot:
            yield "is about a ballot that the board has, or a key that is no voter's current key"
        if not receipt.has_voter_signature() or node not in receipt.signers(self._definition):
            yield "is not proven: a signature is invalid"
        self.history.differs.append(digest(to_json(row.payload)))

    def _apply_seen(self, _: Action, fields: FieldReader) -> Iterator[str]:
        """Record that an auditor saw the board, or the input of the last layer."""
        number = fields.integer("auditor", 1, len(self._definition.auditors))
        step = fields.data("step", HASH_BYTES)
        time_us = fields.integer("time")
        signature = fields.data("signature")
        last_layer = len(self._definition.trustees)
        if step not in (self._step_hash(0), self._step_hash(last_layer - 1)):
            yield "is about a step that this record does not have"
        auditor = self._definition.auditors[number - 1]
        message = signed_messages.seen(self._definition.e, step, time_us)
        if not is_signed(auditor.key, message, signature):
            yield f"is not signed by auditor {auditor.name}"
        self.history.seen.append((auditor.name, time_us))

    def _apply_lost(self, row: Action, fields: FieldReader) -> Iterator[str]:
        """Record that a trustee's key is declared lost, and who will decrypt in their place."""
        trustees = self._definition.trustees
        layer = fields.integer("layer", 1, len(trustees))
        substitute = fields.integer("by", 1, len(trustees))
        step = fields.data("step", HASH_BYTES)
        signature = fields.data("signature")
        if substitute == layer:
            yield "names a trustee as their own substitute"
        if step not in self.steps[:layer]:
            yield "is about a step that this record does not have"
        message = signed_messages.lost(self._definition.e, layer, substitute, step, row.id)
        if not is_signed(trustees[substitute - 1].signing_key, message, signature):
            yield f"is not signed by trustee {trustees[substitute - 1].name}, the substitute"

        # A layer gets a second substitute only if the first one's key is lost too.
        history = self.history
        earlier_substitutes = [loss.by for loss in history.active_losses(layer)]
        if any(not history.active_losses(trustee) for trustee in earlier_substitutes):
            yield "declares a key lost that already has a substitute"
        officers_message = row.message(self._definition.cluster)
        history.losses.append(KeyLoss(layer, substitute, row.id, officers_message))

        # Rebuilding a key takes the shares of this many trustees who still have their own keys.
        helpers_needed = self._definition.helpers
        lost_keys = {loss.layer for loss in history.losses if loss.id not in history.refuted_losses}
        if not helpers_needed or len(trustees) - len(lost_keys) < helpers_needed:
            yield "declares more keys lost than can be rebuilt"

    def _apply_here(self, _: Action, fields: FieldReader) -> Iterator[str]:
        """Record a trustee's objection that their key is not lost."""
        layer = fields.integer("layer", 1, len(self._definition.trustees))
        loss_id = fields.data("lost", ID_BYTES)
        signature = fields.data("signature")
        if not any(loss.id == loss_id and loss.layer == layer for loss in self.history.losses):
            yield "answers no loss that was declared"
        trustee = self._definition.trustees[layer - 1]
        message = signed_messages.here(self._definition.e, layer, loss_id)
        if not is_signed(trustee.signing_key, message, signature):
            yield f"is not signed by trustee {trustee.name}"
        self.history.refuted_losses.add(loss_id)

    def _apply_go_on(self, _: Action, fields: FieldReader) -> Iterator[str]:
        """Record an override: officers allow the next layer despite evidence or many losses.

        An override for the layer after the last one allows the count.
        """
        layer = fields.integer("layer", 1, len(self._definition.trustees) + 1)
        evidence = decode_entries(fields.array("evidence"), "hash", HASH_BYTES)
        step = fields.data("step", HASH_BYTES)
        if list(evidence) != sorted(set(evidence)):
            yield "lists evidence that is not in ascending order"
        if step != self._step_hash(layer - 1):
            yield "is about a step that this record does not have"
        self.history.overrides.append(Override(layer, step, evidence))

    def _apply_lengthen(self, _: Action, fields: FieldReader) -> Iterator[str]:
        """Give the trustees more days to decrypt."""
        days = fields.integer("opening_days")
        if days <= self.history.opening_days:
            yield "does not increase the days for opening"
        self.history.opening_days = days

    def _apply_page(self, _: Action, fields: FieldReader) -> Iterator[str]:
        """Record the hash of a voting page that an officer approves."""
        self.history.pages.append(fields.data("hash", HASH_BYTES))
        yield from ()

    def _apply_outcome(self, row: Action, fields: FieldReader) -> Iterator[str]:
        outcome_hash = fields.data("hash", HASH_BYTES)
        if self.history.outcome:
            yield "names a second outcome"
        elif self.history.final_action is not None:
            yield "names an outcome after the election was confirmed or annulled"
        else:
            self.history.outcome = outcome_hash
            self.history.outcome_us = row.at_us

    def _apply_casting_vote(self, _: Action, fields: FieldReader) -> Iterator[str]:
        """Record a casting vote. `audit.outcome` checks that the question is tied."""
        question_id, yes = read_casting_vote(fields)
        question = self._find_question(question_id)
        history = self.history
        if not question.casting_vote:
            yield "gives a casting vote on a question that has none"
        elif not history.outcome:
            yield "gives a casting vote before the outcome is published"
        elif history.final_action is not None:
            yield "gives a casting vote after the election was confirmed or annulled"
        elif question.id in history.casting_votes:
            yield "gives a second casting vote on a question"
        else:
            history.casting_votes = {**history.casting_votes, question.id: yes}

    def _apply_write_ins(self, row: Action, fields: FieldReader) -> Iterator[str]:
        """Record the review of write-ins. `audit.write_ins` counts it again."""
        review = read_review(fields)
        history = self.history
        if not any(question.write_ins for question in self._definition.questions):
            yield "reviews the write-ins of an election that takes none"
        elif not history.outcome:
            yield "reviews the write-ins before the outcome is published"
        elif history.final_action is not None:
            yield "reviews the write-ins after the election was confirmed or annulled"
        elif history.write_ins:
            yield "reviews the write-ins a second time"
        elif self._definition.strict_review and self._gives_away_listed_name(review):
            yield "counts a listed candidate's own name for somebody else"
        else:
            history.write_ins = review
            history.write_ins_us = row.at_us

    def _gives_away_listed_name(self, review: Review) -> bool:
        accepted = accepted_in(review)
        return any(
            gives_away_listed_name(question, accepted.get(question.id, {}))
            for question in self._definition.questions
        )

    def _apply_confirm(self, row: Action, fields: FieldReader) -> Iterator[str]:
        outcome_hash = fields.data("hash", HASH_BYTES)
        if self.history.final_action is not None:
            return  # only the first final action counts
        if outcome_hash != self.history.outcome:
            yield "confirms a different outcome than the published one"
        if row.at_us < self.history.complaints_end_us(self._definition):
            yield "confirms the outcome while complaints may still come"
        self.history.final_action = row

    def _apply_annul(self, row: Action, fields: FieldReader) -> Iterator[str]:
        fields.text("reason")
        if self.history.final_action is None:
            self.history.final_action = row
        yield from ()

    def _find_question(self, question_id: str) -> Question:
        for question in self._definition.questions:
            if question.id == question_id:
                return question
        raise ValueError(f"names the question {question_id!r}, which the election does not have")

    def _step_hash(self, number: int) -> bytes:
        return self.steps[number] if number < len(self.steps) else _NO_STEP

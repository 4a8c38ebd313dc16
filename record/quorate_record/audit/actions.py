"""Checking the audit-log rows of one sealed election, and the history that follows from them.

An election with an electorate has a log of its own, which starts with its announcement and holds no
row about anything else. Only a meeting's vote has earlier rows: those of `is_preamble`.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field, fields
from typing import NamedTuple, Protocol, cast

from quorate_counting.questions import Question
from quorate_counting.slate import why_cannot_withdraw
from quorate_proto.signing.ed25519 import is_of_small_order, is_signed
from quorate_proto.signing.electorate import MAX_NOTICE_BYTES, MAX_NOTICES
from quorate_proto.signing.encoding import FieldReader, digest, to_base64, to_json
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


class KeyLoss(NamedTuple):
    """A declaration that a trustee's key is lost, and that trustee `by` decrypts instead.

    `message` is what the officer signed. The helpers sign its hash.
    """

    layer: int
    by: int
    id: bytes
    message: bytes


class Override(NamedTuple):
    """The officers' permission (`go-on`) to decrypt a layer after `step`, despite `evidence`."""

    layer: int
    step: bytes
    evidence: tuple[bytes, ...]


class Mark(NamedTuple):
    """A number that votes on paper. Only `key` casts for it. If `late`, online voting was over."""

    number: int
    key: bytes
    at_us: int
    late: bool


@dataclass(slots=True)
class ElectionHistory:
    """The state of an election by its audit log. `final_action` confirms or annuls it."""

    ends_us: int
    opening_days: int
    frozen: bool = False
    thawed: bool = False
    announced: bytes = b""
    closed_us: int = 0
    closed_early: bool = False
    """Whether an officer ended the voting. `ends_us` is then the time of that action."""
    outcome: bytes = b""
    outcome_us: int = 0
    final_action: Action | None = None
    losses: list[KeyLoss] = field(default_factory=list[KeyLoss])
    refuted_losses: set[bytes] = field(default_factory=set[bytes])
    overrides: list[Override] = field(default_factory=list[Override])
    differs: list[bytes] = field(default_factory=list[bytes])
    restored: list[str] = field(default_factory=list[str])
    seen: list[tuple[str, int]] = field(default_factory=list[tuple[str, int]])
    cluster_rows: set[bytes] = field(default_factory=set[bytes])
    """Hashes of the cluster's own rows."""
    pages: list[bytes] = field(default_factory=list[bytes])
    notices: list[Action] = field(default_factory=list[Action])
    disputed: list[int] = field(default_factory=list[int])
    """The numbers of the entries whose members disown their ballots or their marks."""
    extensions: list[int] = field(default_factory=list[int])
    """Each later end that was set."""
    withdrawn: Mapping[str, tuple[int, ...]] = field(default_factory=dict[str, tuple[int, ...]])
    """The candidates who withdrew, by question id. Replaced, never changed, as is the next."""
    casting_votes: Mapping[str, bool] = field(default_factory=dict[str, bool])
    marks: dict[int, Mark] = field(default_factory=dict[int, Mark])
    """The paper marks by number, in the order of the log."""
    mark_keys: dict[bytes, int] = field(default_factory=dict[bytes, int])
    """The number of each mark, by its key."""
    papers: int | None = None
    """The number of paper ballots that `paper-done` states, or None before it."""

    def copy(self) -> "ElectionHistory":
        """Return an independent copy."""
        copied = copy(self)
        for each in fields(self):
            value: object = getattr(self, each.name)
            if isinstance(value, list | set | dict):
                setattr(copied, each.name, copy(cast("Collection[object]", value)))
        return copied

    def has_ended(self, at_us: int) -> bool:
        """Return whether online voting is over for a row with this time. Times need not ascend."""
        is_stated = bool(self.closed_us or self.closed_early) or self.papers is not None
        return is_stated or at_us >= self.ends_us

    def closes_us(self, definition: Definition) -> int:
        """Return the earliest time of the `close` row. While papers are awaited, their deadline."""
        is_waiting = self.papers is None and (self.marks or not definition.meeting)
        return self.ends_us + (definition.paper_s * SECOND_US if is_waiting else 0)

    def active_losses(self, layer: int) -> list[KeyLoss]:
        """Return the declared losses of a layer's key that its trustee has not refuted."""
        return [
            each
            for each in self.losses
            if each.layer == layer and each.id not in self.refuted_losses
        ]


SECOND_US = 1_000_000
CLUSTER_ACTIONS = frozenset({"close", "restored", "differs", "seen", "here"})
"""The rows that the cluster writes itself. All others are officers'."""


def cluster_row_hash(what: str, payload: bytes) -> bytes:
    """Return the identity of one of the cluster's own rows, regardless of its time."""
    return digest(what.encode() + b"\0" + payload)


def is_preamble(definition: Definition, row: Action) -> bool:
    """Return whether a row may precede the announcement in the log of a meeting's vote."""
    if definition.meeting is None or not row.signature:
        return False
    if row.what == "meeting":  # it has no id; `audit.meeting` follows its hash to the terms
        return True
    is_own = row.payload.get("meeting") == to_base64(definition.meeting.entitled.meeting_id)
    if row.what == "meeting-open":
        return is_own and row.payload.get("vote") == definition.title
    return is_own and row.what in ("meeting-proxy", "meeting-revoke")


def read_mark(members: FieldReader) -> tuple[int, bytes]:
    """Return the number and the key of a `paper` row. Raises ValueError."""
    return members.integer("number", 1), members.data("key", PUBLIC_KEY_BYTES)


class Signers(Protocol):
    """Verifies officers' signatures."""

    def signed(self, by: bytes, message: bytes, signature: bytes) -> bool:
        """Return whether an officer signed a message."""
        ...


class ActionAuditor:
    """Checks the audit log for one election, row by row.

    Nodes use it to refuse invalid rows, and auditors to find them. `steps` are the hashes of the
    complete steps, from step 0, and may grow. `cast` returns the board's ballot for a ballot key:
    empty if it has none, None if it is no voter's current key. In an electorate, replaced keys
    and marks' keys count as a voter's. `has_ballot` says whether a number is on the board.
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
        self._ids: set[bytes] = set()
        self.history = ElectionHistory(definition.ends_us, definition.opening_days)
        self._handlers: Mapping[str, Callable[[Action, FieldReader], Iterator[str]]] = {
            "freeze": self._freeze,
            "thaw": self._thaw,
            "announce": self._announce,
            "extend": self._extend,
            "withdraw-candidate": self._withdraw_candidate,
            "notice": self._notice,
            "disputed": self._disputed,
            "paper": self._paper,
            "paper-done": self._paper_done,
            "close-early": self._close_early,
            "close": self._close,
            "restored": self._restored,
            "differs": self._differs,
            "seen": self._seen,
            "lost": self._lost,
            "here": self._here,
            "go-on": self._go_on,
            "lengthen": self._lengthen,
            "page": self._page,
            "outcome": self._outcome,
            "casting-vote": self._casting_vote,
            "confirm": self._confirm,
            "annul": self._annul,
        }

    def problems(self, rows: Sequence[Action]) -> Iterator[tuple[int, str]]:
        """Apply the rows, and yield the index and the reason for each invalid one."""
        for place, row in enumerate(rows):
            try:
                yield from ((place, problem) for problem in self._check_row(row))
            except ValueError as error:
                yield place, str(error)

    def try_append(self, row: Action, *, commit: bool = True) -> str:
        """Apply a row and return "", or return why it is invalid and change nothing.

        Without `commit` the row is only checked. This also applies the rules that depend on which
        steps are complete now, which a record does not show.
        """
        before = self.history.copy()
        knew = row.id in self._ids
        if problem := self._too_late(row):
            return problem
        problem = next((problem for _, problem in self.problems([row])), "")
        if problem or not commit:
            self.history = before
            if not knew:
                self._ids.discard(row.id)
        return problem

    def _too_late(self, row: Action) -> str:
        layer = row.payload.get("layer")
        step = row.payload.get("step")
        if not isinstance(layer, int) or not self._is_about_election(row):
            return ""
        if row.what == "here" and len(self.steps) > layer:
            return "comes after the layer was opened"
        latest = self.steps[:layer][-1:]
        if row.what == "lost" and step not in [to_base64(each) for each in latest]:
            return "is about an earlier step than the last one"
        return ""

    def _check_row(self, row: Action) -> Iterator[str]:
        if row.id:
            if row.id in self._ids:
                yield "its id is already used"
            self._ids.add(row.id)
        if not row.has_required_fields:
            yield "lacks its signer, its id or its signature"
        elif row.signature:
            message = row.message(self._definition.cluster)
            if not self._officers.signed(row.by, message, row.signature):
                yield "is not signed by an officer of this cluster"
        if self._is_about_election(row):
            yield from self._check_election_row(row)
        elif self._definition.codes and (
            self.history.announced or not is_preamble(self._definition, row)
        ):
            yield "does not belong in the log of this election"

    def _is_about_election(self, row: Action) -> bool:
        if row.what in BEFORE_ANNOUNCEMENT:
            return row.payload.get("id") == to_base64(self._definition.election_id)
        return row.is_about(self._definition.e)

    def _check_election_row(self, row: Action) -> Iterator[str]:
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
        members = FieldReader(row.payload, row.what)
        if row.what not in BEFORE_ANNOUNCEMENT:
            members.data("election")
        yield from handler(row, members)
        members.finish()

    def _freeze(self, _: Action, members: FieldReader) -> Iterator[str]:
        members.data("id")
        if self._definition.codes:
            yield "freezes the roll for an election that has an electorate"
        if self.history.frozen:
            yield "the roll was frozen for it already"
        if members.inner("roll", read_head) != self._definition.roll:
            yield "froze a different roll than the definition names"
        self.history.frozen = True

    def _thaw(self, _: Action, members: FieldReader) -> Iterator[str]:
        members.data("id")
        if self.history.announced:
            yield "comes after the announcement"
        self.history.thawed = True

    def _announce(self, row: Action, _: FieldReader) -> Iterator[str]:
        if self.history.announced:
            yield "was announced already"
        # In a meeting, the announcement itself freezes the roll.
        needs_freeze = not (self._definition.meeting or self._definition.codes)
        if needs_freeze and (not self.history.frozen or self.history.thawed):
            yield "was announced without a freeze of the roll"
        self.history.announced = row.written

    def _extend(self, row: Action, members: FieldReader) -> Iterator[str]:
        ends_us = members.integer("ends")
        if ends_us <= self.history.ends_us:
            yield "does not move the end to a later time"
        if self.history.has_ended(row.at_us):
            yield "moves the end after it has passed"
        self.history.ends_us = ends_us
        self.history.extensions.append(ends_us)

    def _notice(self, row: Action, members: FieldReader) -> Iterator[str]:
        members.text("text", MAX_NOTICE_BYTES, least=1)
        if not self._definition.codes:
            yield "posts a notice in an election that has no electorate"
        elif self.history.has_ended(row.at_us) or self.history.final_action is not None:
            yield "posts a notice after voting has ended"
        elif len(self.history.notices) >= MAX_NOTICES:
            yield f"posts more than {MAX_NOTICES} notices"
        else:
            self.history.notices.append(row)

    def _disputed(self, _: Action, members: FieldReader) -> Iterator[str]:
        number = members.integer("number", 1)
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

    def _withdraw_candidate(self, row: Action, members: FieldReader) -> Iterator[str]:
        question_id, name = read_withdrawal(members)
        question = self._question(question_id)
        history = self.history
        choice = question.choices.index(name) if name in question.choices else -1
        withdrawn = history.withdrawn.get(question.id, ())
        if not history.announced:
            yield "withdraws a candidate before the announcement"
        elif history.has_ended(row.at_us):
            yield "withdraws a candidate after voting has ended"
        elif reason := why_cannot_withdraw(question, choice, withdrawn):
            yield f"cannot withdraw {name!r}: {reason}"
        else:
            history.withdrawn = {
                **history.withdrawn,
                question.id: tuple(sorted((*withdrawn, choice))),
            }

    def _paper(self, row: Action, members: FieldReader) -> Iterator[str]:
        """Check all but the entry and its keys, which only the electorate shows (`audit.paper`)."""
        number, key = read_mark(members)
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
            history.marks[number] = Mark(number, key, row.at_us, history.has_ended(row.at_us))
            history.mark_keys[key] = number

    def _paper_done(self, row: Action, members: FieldReader) -> Iterator[str]:
        """Check all but the exact number of papers, which only the board shows."""
        marks = members.integer("marks")
        papers = members.integer("papers")
        if reason := self._why_no_paper(row):
            yield f"finishes the paper ballots {reason}"
        elif not self.history.has_ended(row.at_us):
            yield "finishes the paper ballots before online voting has ended"
        elif marks != len(self.history.marks) or papers > marks:
            yield f"states {marks} marks and {papers} papers, after {len(self.history.marks)} marks"
        else:
            self.history.papers = papers

    def _why_no_paper(self, row: Action) -> str:
        history = self.history
        if not self._definition.paper_s:
            return "in an election that allows no paper"
        if row.at_us < self._definition.opens_us:
            return "before voting has begun"
        is_over = history.closed_us or history.final_action or history.papers is not None
        is_unawaited = history.closed_early and self._definition.meeting and not history.marks
        if is_over or is_unawaited or row.at_us >= history.closes_us(self._definition):
            return "after the time for paper has ended"
        return ""

    def _close_early(self, row: Action, _: FieldReader) -> Iterator[str]:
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

    def _close(self, row: Action, _: FieldReader) -> Iterator[str]:
        if self.history.closed_us:
            yield "closes it a second time"
        if row.at_us < self.history.ends_us:
            yield "closes it before its end"
        elif row.at_us < self.history.closes_us(self._definition):
            yield "closes it while paper ballots may still come"
        self.history.closed_us = row.at_us or 1

    def _restored(self, _: Action, members: FieldReader) -> Iterator[str]:
        number = members.integer("node", 1, len(self._definition.nodes))
        self.history.restored.append(self._definition.nodes[number - 1].name)
        yield from ()

    def _differs(self, row: Action, members: FieldReader) -> Iterator[str]:
        key = members.data("key")
        ballot = members.data("ballot")
        signature = members.data("signature")
        node = members.integer("node", 1, 255)
        proof = members.inner("proof", Proof.read)
        receipt = Receipt(digest(ballot), self._definition.e, key, (proof,), signature)
        if self.cast(key) in (None, ballot):
            yield "is about a ballot that the board has, or a key that is no voter's current key"
        if not receipt.has_voter_signature() or node not in receipt.signers(self._definition):
            yield "is not proven: a signature is invalid"
        self.history.differs.append(digest(to_json(row.payload)))

    def _seen(self, _: Action, members: FieldReader) -> Iterator[str]:
        number = members.integer("auditor", 1, len(self._definition.auditors))
        step = members.data("step", HASH_BYTES)
        time_us = members.integer("time")
        signature = members.data("signature")
        if step not in (self._step(0), self._step(len(self._definition.trustees) - 1)):
            yield "is about a step that this record does not have"
        auditor = self._definition.auditors[number - 1]
        message = signed_messages.seen(self._definition.e, step, time_us)
        if not is_signed(auditor.key, message, signature):
            yield f"is not signed by auditor {auditor.name}"
        self.history.seen.append((auditor.name, time_us))

    def _lost(self, row: Action, members: FieldReader) -> Iterator[str]:
        trustees = self._definition.trustees
        layer = members.integer("layer", 1, len(trustees))
        by = members.integer("by", 1, len(trustees))
        step = members.data("step", HASH_BYTES)
        signature = members.data("signature")
        if by == layer:
            yield "names a trustee as their own substitute"
        if step not in self.steps[:layer]:
            yield "is about a step that this record does not have"
        message = signed_messages.lost(self._definition.e, layer, by, step, row.id)
        if not is_signed(trustees[by - 1].signing_key, message, signature):
            yield f"is not signed by trustee {trustees[by - 1].name}, the substitute"
        if any(
            not self.history.active_losses(other.by) for other in self.history.active_losses(layer)
        ):
            yield "declares a key lost that already has a substitute"
        lost = KeyLoss(layer, by, row.id, row.message(self._definition.cluster))
        self.history.losses.append(lost)
        layers = {
            each.layer for each in self.history.losses if each.id not in self.history.refuted_losses
        }
        if len(layers) > len(trustees) - self._definition.helpers or not self._definition.helpers:
            yield "declares more keys lost than can be rebuilt"

    def _here(self, _: Action, members: FieldReader) -> Iterator[str]:
        layer = members.integer("layer", 1, len(self._definition.trustees))
        lost = members.data("lost", ID_BYTES)
        signature = members.data("signature")
        if not any(each.id == lost and each.layer == layer for each in self.history.losses):
            yield "answers no loss that was declared"
        trustee = self._definition.trustees[layer - 1]
        message = signed_messages.here(self._definition.e, layer, lost)
        if not is_signed(trustee.signing_key, message, signature):
            yield f"is not signed by trustee {trustee.name}"
        self.history.refuted_losses.add(lost)

    def _go_on(self, _: Action, members: FieldReader) -> Iterator[str]:
        layer = members.integer("layer", 1, len(self._definition.trustees) + 1)
        listed = [FieldReader({"hash": each}) for each in members.array("evidence")]
        evidence = tuple(each.data("hash", HASH_BYTES) for each in listed)
        step = members.data("step", HASH_BYTES)
        if list(evidence) != sorted(set(evidence)):
            yield "lists evidence that is not in ascending order"
        if step != self._step(layer - 1):
            yield "is about a step that this record does not have"
        self.history.overrides.append(Override(layer, step, evidence))

    def _lengthen(self, _: Action, members: FieldReader) -> Iterator[str]:
        days = members.integer("opening_days")
        if days <= self.history.opening_days:
            yield "does not increase the days for opening"
        self.history.opening_days = days

    def _page(self, _: Action, members: FieldReader) -> Iterator[str]:
        self.history.pages.append(members.data("hash", HASH_BYTES))
        yield from ()

    def _outcome(self, row: Action, members: FieldReader) -> Iterator[str]:
        named = members.data("hash", HASH_BYTES)
        if self.history.outcome:
            yield "names a second outcome"
        elif self.history.final_action is not None:
            yield "names an outcome after the election was confirmed or annulled"
        else:
            self.history.outcome, self.history.outcome_us = named, row.at_us

    def _casting_vote(self, _: Action, members: FieldReader) -> Iterator[str]:
        """Check all but the tie itself, which only the outcome shows (see `audit.outcome`)."""
        question_id, yes = read_casting_vote(members)
        question = self._question(question_id)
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

    def _confirm(self, row: Action, members: FieldReader) -> Iterator[str]:
        named = members.data("hash", HASH_BYTES)
        if self.history.final_action is not None:
            return  # only the first final action counts
        if named != self.history.outcome or not named:
            yield "confirms a different outcome than the published one"
        if row.at_us < self.history.outcome_us + self._definition.complaints_s * SECOND_US:
            yield "confirms the outcome while complaints may still come"
        self.history.final_action = row

    def _annul(self, row: Action, members: FieldReader) -> Iterator[str]:
        members.text("reason")
        if self.history.final_action is None:
            self.history.final_action = row
        yield from ()

    def _question(self, question_id: str) -> Question:
        for question in self._definition.questions:
            if question.id == question_id:
                return question
        raise ValueError(f"names the question {question_id!r}, which the election does not have")

    def _step(self, number: int) -> bytes:
        return self.steps[number] if number < len(self.steps) else b"-"

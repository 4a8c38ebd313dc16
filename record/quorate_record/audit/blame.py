"""Accountability: which signatures cover which data, and so who is to blame for an error in it.

Rule 1: nodes are accountable only as a majority, and only for what their signatures hash. The board
covers all ballots, the roll and the actions up to the close. The outcome also covers the files of
all layers and further actions. The final attestation covers all actions up to it.
Rule 2: if this copy differs from what was signed, nobody is accountable: the copy was altered.
Rule 3: the final attestation hashes only the rows. So for a row about ballots or layers, only the
signers of the outcome are accountable.
"""

from collections.abc import Callable
from dataclasses import dataclass

from quorate_proto.signing.encoding import digest
from quorate_record.audit.reader import Record
from quorate_record.audit.report import Report
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.signed_messages import Head, Signed, valid_signers

Parties = tuple[str, ...]
_FILE_ACTIONS = frozenset({"differs", "disputed", "seen", "lost", "go-on"})
"""The rows that are checked against the board or a step."""


@dataclass(slots=True)
class Coverage:
    """The parties who are accountable for each part of a record.

    `actions` has each signed length of the audit log with its signers, the earliest first.
    `counted` is its length when the last layer was decrypted.
    """

    board: Parties = ()
    outcome: Parties = ()
    final: Parties = ()
    actions: tuple[tuple[int, Parties], ...] = ()
    counted: int = 0

    def of_action(self, place: int, what: str) -> Parties:
        """Return who is accountable for the row with index `place` and the action `what`."""
        if what in _FILE_ACTIONS:
            return self.outcome if place < self.counted else ()
        return next((signers for count, signers in self.actions if place < count), ())

    @property
    def signed_actions(self) -> int:
        """The number of rows that the nodes' signatures cover."""
        return max((count for count, _ in self.actions), default=0)


def signature_coverage(record: Record, step: bytes, report: Report) -> Coverage:
    """Return who is accountable for what, and report where the files differ from what was signed.

    `step` is the hash of the last step, computed from this copy.
    """
    found = Coverage()
    written = [action.written for action in record.actions]
    board = record.board
    if board is not None:
        heads = {
            archive.BOARD_ROWS: (board.ballots, record.ballots),
            record.roll_name: (board.roll, Head.of(record.roll)),
            archive.ACTIONS: (board.actions, Head.of(written[: board.actions.count])),
        }
        whole = _heads_match(archive.BOARD, heads, report)
        signers = _majority(record, archive.BOARD, board.signatures, board.message, report)
        if whole and signers:
            found.board = signers
            found.actions += ((board.actions.count, signers),)
    _cover_outcome(record, step, written, found, report)
    _cover_final(record, found, report)
    return found


def _cover_outcome(
    record: Record, step: bytes, written: list[bytes], found: Coverage, report: Report
) -> None:
    if record.outcome is None:
        return
    if record.outcome.step != step:
        report.add_finding(archive.OUTCOME, "is about different lists: compare records")
    if record.outcome_signed is None:
        return
    outcome_hash = digest(record.files[archive.OUTCOME])
    signers = _majority(
        record,
        archive.OUTCOME_SIGNED,
        record.outcome_signed.nodes,
        lambda e: signed_messages.outcome(e, outcome_hash),
        report,
    )
    head = record.outcome.actions
    heads = {archive.ACTIONS: (head, Head.of(written[: head.count]))}
    whole = (
        _heads_match(archive.OUTCOME, heads, report)
        and record.has_intact_board
        and record.has_intact_roll
        and record.outcome.step == step
    )
    if whole and signers:
        found.outcome = signers
        found.counted = head.count
        found.actions += ((head.count, signers),)
    if record.board is not None and head.count < record.board.actions.count:
        what = "names an audit log that ends before the election had closed"
        report.add_finding(archive.OUTCOME, what, found.outcome)


def _cover_final(record: Record, found: Coverage, report: Report) -> None:
    if record.final is None:
        return
    if not (rows := record.final_rows()):
        report.add_finding(archive.FINAL, "its action is not in the audit log")
        return
    head = Head.of(rows)
    signers = _majority(
        record, archive.FINAL, record.final.nodes, lambda e: signed_messages.final(e, head), report
    )
    if signers:
        found.final = signers
        found.actions += ((head.count, signers),)


def _heads_match(name: str, heads: dict[str, tuple[Head, Head]], report: Report) -> bool:
    """Return whether each signed head equals the one computed from this copy."""
    other = [file for file, (signed, here) in heads.items() if signed != here]
    for file in other:
        report.add_finding(name, f"was signed for another {file} than this one: compare records")
    return not other


def _majority(
    record: Record,
    name: str,
    signed: tuple[Signed, ...],
    message: Callable[[bytes], bytes],
    report: Report,
) -> Parties:
    """Return the nodes that signed, if they are a majority."""
    nodes = record.definition.nodes
    good = valid_signers(signed, nodes, message(record.definition.e))
    if len(good) < len(signed):
        report.add_finding(name, f"{len(signed) - len(good)} signatures are invalid")
    if len(good) < record.definition.majority:
        report.add_finding(name, f"{len(good)} of {len(nodes)} nodes have signed it: no majority")
        return ()
    return tuple(f"node {nodes[by - 1].name}" for by in sorted(good))

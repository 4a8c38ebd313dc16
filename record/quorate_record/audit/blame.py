"""Accountability: which signatures cover which data, and so who is to blame for an error in it.

`signature_coverage` verifies the nodes' signatures on the board, the outcome and the final
attestation. The other checks take from its result whom to name in a finding.

Rule 1: nodes are accountable only as a majority, and only for what their signatures hash. The board
covers all ballots, the roll and the actions up to the close. The outcome also covers the files of
all layers and further actions. The final attestation covers all actions up to it.
Rule 2: if this copy differs from what was signed, nobody is accountable: the copy was altered.
Rule 3: the final attestation hashes only the rows. So for a row about ballots or layers, only the
signers of the outcome are accountable.
"""

from dataclasses import dataclass

from quorate_proto.signing.encoding import digest
from quorate_record.audit.reader import Record
from quorate_record.audit.report import Report
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.signed_messages import Head, Signed, valid_signers

Parties = tuple[str, ...]
"""The names of those who are accountable, such as "node n1" or "trustee Ada". Empty is nobody."""
_FILE_ACTIONS = frozenset({"differs", "disputed", "seen", "lost", "go-on"})
"""The rows that are checked against the board or a step (rule 3)."""


@dataclass(slots=True)
class Coverage:
    """The parties who are accountable for each part of a record.

    Attributes:
        board: the nodes that signed the board, if they are a majority and this copy is intact.
        outcome: the same for the outcome.
        final: the same for the final attestation.
        actions: each signed length of the audit log with its signers, the earliest first.
        counted: the length of the audit log when the last layer was decrypted, or 0.
    """

    board: Parties = ()
    outcome: Parties = ()
    final: Parties = ()
    actions: tuple[tuple[int, Parties], ...] = ()
    counted: int = 0

    def of_action(self, index: int, what: str) -> Parties:
        """Return who is accountable for the audit log's row at `index`, whose action is `what`."""
        if what in _FILE_ACTIONS:
            return self.outcome if index < self.counted else ()
        for length, signers in self.actions:
            if index < length:
                return signers
        return ()

    @property
    def signed_actions(self) -> int:
        """The number of rows that the nodes' signatures cover."""
        return max((count for count, _ in self.actions), default=0)


def signature_coverage(record: Record, step: bytes, report: Report) -> Coverage:
    """Return who is accountable for what, and report where the files differ from what was signed.

    `step` is the hash of the last step, computed from this copy. It is empty before the board.
    """
    coverage = Coverage()
    log_rows = [action.written for action in record.actions]
    _cover_board(record, log_rows, coverage, report)
    _cover_outcome(record, step, log_rows, coverage, report)
    _cover_final(record, coverage, report)
    return coverage


def _cover_board(record: Record, log_rows: list[bytes], coverage: Coverage, report: Report) -> None:
    """Add the signers of the board to `coverage`, if this copy has what they signed."""
    board = record.board
    if board is None:
        return
    heads = {
        archive.BOARD_ROWS: (board.ballots, record.ballots),
        record.roll_name: (board.roll, Head.of(record.roll)),
        archive.ACTIONS: (board.actions, Head.of(log_rows[: board.actions.count])),
    }
    is_intact = _heads_match(archive.BOARD, heads, report)
    message = board.message(record.definition.e)
    signers = _majority_signers(record, archive.BOARD, board.signatures, message, report)
    if is_intact and signers:
        coverage.board = signers
        coverage.actions += ((board.actions.count, signers),)


def _cover_outcome(
    record: Record, step: bytes, log_rows: list[bytes], coverage: Coverage, report: Report
) -> None:
    """Add the signers of the outcome to `coverage`, if this copy has what they signed."""
    if record.outcome is None:
        return
    if record.outcome.step != step:
        report.add_finding(archive.OUTCOME, "is about different lists: compare records")
    if record.outcome_signed is None:
        return

    message = signed_messages.outcome(record.definition.e, digest(record.files[archive.OUTCOME]))
    signatures = record.outcome_signed.nodes
    signers = _majority_signers(record, archive.OUTCOME_SIGNED, signatures, message, report)
    head = record.outcome.actions
    heads = {archive.ACTIONS: (head, Head.of(log_rows[: head.count]))}
    is_intact = (
        _heads_match(archive.OUTCOME, heads, report)
        and record.has_intact_board
        and record.has_intact_roll
        and record.outcome.step == step
    )
    if is_intact and signers:
        coverage.outcome = signers
        coverage.counted = head.count
        coverage.actions += ((head.count, signers),)
    if record.board is not None and head.count < record.board.actions.count:
        what = "names an audit log that ends before the election had closed"
        report.add_finding(archive.OUTCOME, what, coverage.outcome)


def _cover_final(record: Record, coverage: Coverage, report: Report) -> None:
    """Add the signers of the final attestation to `coverage`."""
    if record.final is None:
        return
    rows = record.final_rows()
    if not rows:
        report.add_finding(archive.FINAL, "its action is not in the audit log")
        return
    head = Head.of(rows)
    message = signed_messages.final(record.definition.e, head)
    signers = _majority_signers(record, archive.FINAL, record.final.nodes, message, report)
    if signers:
        coverage.final = signers
        coverage.actions += ((head.count, signers),)


def _heads_match(name: str, heads: dict[str, tuple[Head, Head]], report: Report) -> bool:
    """Return whether the heads that the file `name` signs equal those computed from this copy.

    `heads` has the signed head and the computed one, by the name of the list's file.
    """
    altered_files = [file for file, (signed, computed) in heads.items() if signed != computed]
    for file in altered_files:
        report.add_finding(name, f"was signed for another {file} than this one: compare records")
    return not altered_files


def _majority_signers(
    record: Record, name: str, signatures: tuple[Signed, ...], message: bytes, report: Report
) -> Parties:
    """Return the nodes that signed the file `name`, if they are a majority."""
    nodes = record.definition.nodes
    signers = valid_signers(signatures, nodes, message)
    if len(signers) < len(signatures):
        report.add_finding(name, f"{len(signatures) - len(signers)} signatures are invalid")
    if len(signers) < record.definition.majority:
        what = f"{len(signers)} of {len(nodes)} nodes have signed it: no majority"
        report.add_finding(name, what)
        return ()
    return tuple(f"node {nodes[number - 1].name}" for number in sorted(signers))

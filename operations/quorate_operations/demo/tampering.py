"""Seven attacks on the record of a finished election, each signed with the keys that it needs.

The nodes would refuse most of them. The audit detects them without the nodes, and names the
signers. An altered copy without signatures blames nobody.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_record import evidence
from quorate_record.audit.reader import read_record as parse_record
from quorate_record.audit.report import Report
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.ballots import Board, BoardRow
from quorate_record.formats.definition import Definition
from quorate_record.formats.signed_messages import Head, Signed
from quorate_record.formats.tally import Attestation, Opening, Outcome, split_entries
from quorate_record.voters.ballot_file import BallotFile
from quorate_record.voters.verify import complaint

Files = Mapping[str, bytes]
Change = Callable[[Sequence[bytes]], Iterable[bytes]]
_OUTCOME_FILES = (archive.OUTCOME, archive.OUTCOME_SIGNED, archive.FINAL)
_MAX_LAYERS = 7
_COLLUDING_NODES = (1, 2)
"""A majority of the three nodes."""


@dataclass(frozen=True, slots=True)
class Attempt:
    """One attack: the parties that the audit must blame, those it `found`, and its `reason`."""

    what: str
    expected: tuple[str, ...]
    found: tuple[str, ...]
    reason: str

    @property
    def is_detected(self) -> bool:
        """Whether the audit noticed it and blamed exactly the right parties."""
        return bool(self.reason) and self.found == self.expected


@dataclass(frozen=True, slots=True)
class Tampering:
    """A finished election, the `files` of its record, and everybody's keys."""

    definition: Definition
    files: Files
    trustees: Sequence[Ed25519PrivateKey]
    nodes: Sequence[Ed25519PrivateKey]
    ballots: Sequence[BallotFile]

    def attempts(self) -> Iterator[Attempt]:
        """Run each attack in turn."""
        trustee = (f"trustee {self.definition.trustees[0].name}",)
        majority = self._node_parties(_COLLUDING_NODES)
        yield _attempt("a trustee drops a ballot", trustee, self._miscounted())
        yield _attempt("a trustee swaps a ballot", trustee, self._swapped())
        ballot, signers = self._receipted()
        yield _attempt(
            "most nodes lose a ballot that was signed for",
            self._node_parties(signers),
            self._lost(ballot),
        )
        yield _attempt("most nodes add a ballot for somebody", majority, self._stuffed())
        yield _attempt("most nodes count wrongly", majority, self._wrongly_counted())
        yield _attempt("a node tells two stories", self._node_parties([2]), self._equivocation())
        yield _attempt("somebody alters a copy of the record", (), self._altered())

    def _node_parties(self, numbers: Iterable[int]) -> tuple[str, ...]:
        """Return the names by which the audit blames the nodes with these numbers."""
        return tuple(f"node {self.definition.nodes[number - 1].name}" for number in numbers)

    def _miscounted(self) -> Report:
        """Drop a ballot from the first layer without accounting for it."""
        return self._audit(self._first_layer(lambda entries: entries[1:]))

    def _swapped(self) -> Report:
        """Replace a ballot. Only its voter can notice and prove that."""
        ballot = self.ballots[0]
        dropped = ballot.sealed().layers[1]
        replacement = bytes(self.definition.entry_bytes(1))

        def swap(entries: Sequence[bytes]) -> list[bytes]:
            others = [entry for entry in entries if entry != dropped]
            return sorted([*others, replacement])

        files = self._first_layer(swap)
        report = self._audit(files)
        record = parse_record(dict(files), Report())
        voters_complaint = None if record is None else complaint(ballot, record)
        if voters_complaint is None or not report.is_good:
            return report
        complaints = {"the complaint": evidence.write(voters_complaint.evidence)}
        return self._audit(files, complaints=complaints)

    def _receipted(self) -> tuple[BallotFile, list[int]]:
        """Return the ballot with the most receipts from colluding nodes, and those nodes.

        One of them may have been down when it was cast.
        """
        candidates = []
        for ballot in self.ballots:
            if ballot.receipt is not None:
                signers = ballot.receipt.signers(self.definition) & set(_COLLUDING_NODES)
                candidates.append((ballot, sorted(signers)))
        return max(candidates, key=lambda candidate: len(candidate[1]))

    def _lost(self, ballot: BallotFile) -> Report:
        """Drop a ballot from the board although its voter has a receipt."""
        rows = [row for row in self._rows() if row.key != ballot.key]
        files = self._closed(rows, _COLLUDING_NODES)
        receipt = b"" if ballot.receipt is None else ballot.receipt.written
        return self._audit(files, receipts={"the receipt": receipt})

    def _stuffed(self) -> Report:
        """Add a ballot for somebody who did not vote, without their key."""
        rows = self._rows()
        forged_row = rows[0]._replace(number=rows[-1].number + 1, key=bytes([7]) * 32)
        return self._audit(self._closed([*rows, forged_row], _COLLUDING_NODES))

    def _wrongly_counted(self) -> Report:
        """Sign an outcome with five blank ballots too many."""
        outcome = Outcome.read(self.files[archive.OUTCOME])
        first, *others = outcome.questions
        blank = first.get("blank")
        blank_ballots = blank if isinstance(blank, int) else 0
        wrong = replace(outcome, questions=({**first, "blank": blank_ballots + 5}, *others))
        message = signed_messages.outcome(self.definition.e, wrong.hash)
        publication = Attestation.read(self.files[archive.OUTCOME_SIGNED]).act
        signed = Attestation(publication, self._signed(message, _COLLUDING_NODES))
        return self._audit(
            {
                **self.files,
                archive.OUTCOME: wrong.written,
                archive.OUTCOME_SIGNED: signed.written,
            }
        )

    def _equivocation(self) -> Report:
        """Have one node sign two different boards, each with a different second signer."""
        rows = self._rows()
        complete = self._closed(rows, (1, 2))
        shortened = self._closed(rows[1:], (2, 3))
        return self._audit(complete, others={"another copy": shortened})

    def _altered(self) -> Report:
        """Cut the first ballot out of the last list, and sign nothing."""
        last_list = archive.list_name(len(self.definition.trustees), 1)
        shortened = self.files[last_list][self.definition.padded :]
        return self._audit({**self.files, last_list: shortened})

    # ------------------------------------------------------------------ forging

    def _rows(self) -> list[BoardRow]:
        return [BoardRow.read(row) for row in self.files[archive.BOARD_ROWS].splitlines()]

    def _closed(self, rows: Sequence[BoardRow], nodes: Sequence[int]) -> Files:
        """Return the record at the close of voting, with a board of these rows."""
        files = {name: content for name, content in self._up_to(0).items() if name != archive.BOARD}
        files[archive.BOARD_ROWS] = b"".join(row.written + b"\n" for row in rows)
        board = Board(
            actions=Head.of(files[archive.ACTIONS].splitlines()),
            ballots=Head.of(files[archive.BOARD_ROWS].splitlines()),
            roll=Head.of(files[archive.ROLL].splitlines()),
        )
        message = board.message(self.definition.e)
        board = replace(board, signatures=self._signed(message, nodes))
        return files | {archive.BOARD: board.written}

    def _first_layer(self, change: Change) -> Files:
        """Return the record after the first layer, with a changed list that the trustee signs."""
        files = self._up_to(1)
        list_name = archive.list_name(1, 1)
        account_name = archive.account_name(1, 1)
        entries = split_entries(files[list_name], self.definition.entry_bytes(1))
        changed = list(change(entries))
        opening = Opening.read(files[account_name])
        opening = replace(opening, after=Head.of(changed).root, kept=len(changed))
        board = Board.read(files[archive.BOARD]).message(self.definition.e)
        signature = self.trustees[0].sign(opening.message(self.definition.e, board))
        return files | {
            list_name: b"".join(changed),
            account_name: replace(opening, signature=signature).written,
        }

    def _up_to(self, layer: int) -> dict[str, bytes]:
        """Return the record as it was after `layer` layers were decrypted."""
        later_layers = tuple(f"layer-{number}/" for number in range(layer + 1, _MAX_LAYERS + 1))
        files = {
            name: content
            for name, content in self.files.items()
            if name not in _OUTCOME_FILES and not name.startswith(later_layers)
        }
        rows_until_close = []
        for row in files[archive.ACTIONS].splitlines(keepends=True):
            rows_until_close.append(row)
            if b'"what":"close"' in row:
                break
        return files | {archive.ACTIONS: b"".join(rows_until_close)}

    def _signed(self, message: bytes, nodes: Iterable[int]) -> tuple[Signed, ...]:
        return tuple(Signed(node, self.nodes[node - 1].sign(message)) for node in nodes)

    def _audit(
        self,
        files: Files,
        *,
        others: Mapping[str, Files] | None = None,
        complaints: Mapping[str, bytes] | None = None,
        receipts: Mapping[str, bytes] | None = None,
    ) -> Report:
        records = {"the record": files, **(others or {})}
        return run_audit(
            AuditRequest(
                records={name: self._packed(record) for name, record in records.items()},
                e=self.definition.e,
                evidence=complaints or {},
                receipts=receipts or {},
            )
        )

    def _packed(self, files: Files) -> bytes:
        """Return the archive of these files, with a manifest that fits them."""
        contents = {name: content for name, content in files.items() if name != archive.CONTENTS}
        return b"".join(archive.write(self.definition.e, contents))


def _attempt(what: str, expected: tuple[str, ...], report: Report) -> Attempt:
    reason = ""
    if report.findings:
        blaming = [finding for finding in report.findings if finding.parties]
        first = (blaming or report.findings)[0]
        reason = f"{first.where}: {first.what}"
    return Attempt(what, tuple(sorted(expected)), tuple(sorted(report.parties)), reason)

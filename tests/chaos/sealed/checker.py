"""Judges what is left of sealed elections: by the voters' files and the nodes' records alone.

1. A ballot for which a majority has signed is on the board: `receipt-not-on-board`.
2. Every ballot there was sealed by its voter, who has a majority's receipt for it, and is her only
   one: `sealed-ballot-from-nowhere`, `no-receipt`, `two-sealed-ballots`.
3. In the end all nodes have the same record, and an audit finds nothing wrong in it, nor in any
   that was fetched before: `records-differ`, `audit-found`.
4. Nobody has signed two things that exclude one another, in whichever record, and no node has
   written down two to sign: `signed-twice`.
5. It comes to its end, unless officers have annulled it: `sealed-unfinished`.
6. Its log has exactly the acknowledged marks for paper, and nobody who is marked has an online
   ballot: `marks-differ`, `mark-and-ballot`.
7. Its confirmed result is that of the ballots with receipts: see `results.py`.
"""

from collections import Counter
from collections.abc import Collection, Iterator
from struct import Struct

from chaos.full_records import FullRun, SealedElection
from chaos.load.officer import MEANT
from chaos.sealed.results import Ballot, compare_results
from quorate_operations.chaos.run.records import Violation
from quorate_proto.signing.encoding import digest
from quorate_record.audit.audit import audit
from quorate_record.audit.reader import Record
from quorate_record.evidence import find_equivocations
from quorate_record.formats import archive
from quorate_record.voters.ballot_file import BallotFile

HEAD = Struct("<II")  # of a record in a node's file: its length, and a checksum
KIND_AND_NAME = 1 + 32


def check_sealed(run: FullRun) -> Iterator[Violation]:
    """Look for promises about sealed elections that were broken."""
    for node, file in run.statements.items():
        for twice in _stated_twice(file):
            yield Violation("signed-twice", f"{node} wrote down two statements {twice}")
    for election in run.sealed:
        for rule, what in _judge(election):
            yield Violation(rule, f"{election.name}: {what}")


def _judge(election: SealedElection) -> Iterator[tuple[str, str]]:
    if election.stage not in ("FINAL", "ANNULLED"):
        yield "sealed-unfinished", f"it came to {election.stage or 'nothing'}"
    records = {record: node for node, record in election.finals.items()}
    if len(records) != 1:
        told = ", ".join(f"{node} {digest(record).hex()[:12]}" for record, node in records.items())
        yield "records-differ", told or "no node has one"
    books: list[Record] = []
    for record, where in (records | {each: at for at, each in election.records.items()}).items():
        if not record:
            continue
        report, book = audit(archive.read(record), e=election.e)
        for found in report.findings:
            yield "audit-found", f"{where}: {found.where} {found.what}"
        books += [] if book is None else [book]
    for twice in find_equivocations(books):
        yield "signed-twice", twice.signer.hex()
    if books and books[0].board is not None:
        yield from _compare(election, books[0])
        yield from _compare_marks(election, books[0])
    if books and books[0].outcome and books[0].final and election.stage == "FINAL":
        yield from compare_results(books[0], _acknowledged(election), MEANT)


def _acknowledged(election: SealedElection) -> list[Ballot]:
    """Return the ballots that have a majority's receipt."""
    return [
        Ballot(file.weight, file.answers)
        for file in map(BallotFile.read, election.ballots)
        if len(_signers(file)) >= file.definition.majority
    ]


def _signers(file: BallotFile) -> Collection[int]:
    return () if file.receipt is None else file.receipt.signers(file.definition)


def _compare_marks(election: SealedElection, book: Record) -> Iterator[tuple[str, str]]:
    logged = [each.payload["number"] for each in book.actions if each.what == "paper"]
    if Counter(logged) != Counter(election.marks.keys()):
        yield "marks-differ", f"the log has {logged}, and {[*election.marks]} were acknowledged"
    for row in book.rows:
        if election.marks.get(row.number, row.key) != row.key:
            yield "mark-and-ballot", f"number {row.number}"


def _stated_twice(file: bytes) -> Iterator[str]:
    """Go through what a node has written down: a kind, an election, and what it says of it."""
    known, at = dict[bytes, bytes](), 0
    while at < len(file):
        length, _ = HEAD.unpack_from(file, at)
        at += HEAD.size + length
        record = file[at - length : at]
        about, message = record[:KIND_AND_NAME], record[KIND_AND_NAME:]
        if known.setdefault(about, message) != message:
            yield f"of kind {about[0]} about {about[1:].hex()}"


def _compare(election: SealedElection, book: Record) -> Iterator[tuple[str, str]]:
    """Compare the board with what the voters have."""
    on_board = {(row.key, row.ballot) for row in book.rows}
    sealed, with_receipt = set[tuple[bytes, bytes]](), set[tuple[bytes, bytes]]()
    for file in map(BallotFile.read, election.ballots):
        ballot = file.key, file.sealed().cast
        sealed.add(ballot)
        signers = _signers(file)
        if len(signers) >= file.definition.majority:
            with_receipt.add(ballot)
            if ballot not in on_board:
                nodes = ", ".join(file.definition.nodes[number - 1].name for number in signers)
                yield "receipt-not-on-board", f"number {file.number}, signed by {nodes}"
    for row in book.rows:
        if (row.key, row.ballot) not in sealed:
            yield "sealed-ballot-from-nowhere", f"number {row.number}"
        elif (row.key, row.ballot) not in with_receipt and election.stage != "ANNULLED":
            yield "no-receipt", f"number {row.number}"
    for number, count in Counter(row.number for row in book.rows).items():
        if count > 1:
            yield "two-sealed-ballots", f"number {number}, {count} times"

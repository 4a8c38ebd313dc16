"""Signs and packs parts of a record directly, without the state machine that would refuse them."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing import actions
from quorate_proto.signing.encoding import digest, to_base64, to_json
from quorate_record.audit.audit import audit
from quorate_record.audit.report import Report
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.ballots import Board, BoardRow, Proof, Receipt, receipt_tree
from quorate_record.formats.signed_messages import Head, Signed
from support import second_reader
from support.forgery.tampering import packed
from support.sealed import SealedElection
from support.sealed.memory_cluster import OPENS
from support.sealed.people import public

Files = dict[str, bytes]


def closed_election() -> SealedElection:
    election = SealedElection()
    election.begin()
    for name in election.voters:
        election.cast(name, [0])
    election.close()
    return election


def record(files: Files, election: SealedElection) -> bytes:
    """Pack files into an election's record."""
    e = election.definition.e
    return packed({name: files[name] for name in archive.sort_names(files)}, e)


def judged(files: Files, election: SealedElection) -> Report:
    """Audit the files, check that the second reader agrees, and return the report."""
    written = record(files, election)
    report, _ = audit(archive.read(written), e=election.definition.e)
    assert bool(second_reader.wrong(written)) is not report.is_good, report.findings
    return report


def signed(election: SealedElection, message: bytes, nodes: Sequence[int]) -> tuple[Signed, ...]:
    return tuple(Signed(node, election.nodes[node - 1].sign(message)) for node in nodes)


def sign_board(election: SealedElection, files: Files, nodes: Sequence[int] = (1, 2)) -> Files:
    """Return the files with a board that these nodes sign for the rows as they are."""
    roll_name = archive.roll_name(has_electorate=bool(election.definition.codes))
    rows = Head.of(files[archive.BOARD_ROWS].splitlines())
    roll = Head.of(files[roll_name].splitlines())
    audit_log = Head.of(files[archive.ACTIONS].splitlines())
    board = Board(audit_log, rows, roll)
    message = board.message(election.definition.e)
    board = replace(board, signatures=signed(election, message, nodes))
    return files | {archive.BOARD: board.written}


def lines(rows: Any) -> bytes:
    return b"".join(row + b"\n" for row in rows)


def row_of(election: SealedElection, name: str, **changes: Any) -> BoardRow:
    """Return a voter's row of the board with these changes, signed again by the voter."""
    row = next(row for row in election.board_rows if row.number == election.numbers[name])
    row = row._replace(**changes)
    message = signed_messages.ballot(election.definition.e, row.key, row.ballot)
    return row._replace(signature=election.ballot_key(name).sign(message))


def receipt_of(election: SealedElection, name: str, nodes: Sequence[int]) -> Receipt:
    """Return a receipt for a voter's ballot on the board."""
    return receipt_for(election, name, row_of(election, name).ballot, nodes)


def receipt_for(
    election: SealedElection, name: str, ballot: bytes, nodes: Sequence[int]
) -> Receipt:
    """Return a receipt that these nodes sign for any ballot of a voter."""
    ballot_key = election.ballot_key(name)
    definition = election.definition
    key = public(ballot_key)
    ballot_hash = digest(ballot)
    signature = ballot_key.sign(signed_messages.ballot(definition.e, key, ballot))
    leaves = [signed_messages.receipt_leaf(definition.e, key, ballot_hash, signature), b"another"]
    head, paths = receipt_tree(leaves)
    signatures = signed(election, signed_messages.receipts(definition.cluster, head), nodes)
    proof = Proof(0, paths[0], signatures, len(leaves))
    return Receipt(ballot_hash, definition.e, key, (proof,), signature)


def act(town: SealedElection, what: str, at_us: int = OPENS, **fields: object) -> bytes:
    """Return the audit log row of a new action that the officer signs."""
    return row_for(town.act(what, b"", **fields).act, at_us)


def row_for(action: pb.Act, at_us: int = OPENS) -> bytes:
    """Return the audit log row of an action."""
    return actions.encode_row(
        at_us=at_us,
        by=action.by,
        action_id=action.id,
        act_object=action.object,
        signature=action.signature,
        what=action.what,
        officer=action.officer,
    )


def about(election: SealedElection, what: str, at_us: int = OPENS, **fields: object) -> bytes:
    """Like `act`, for an action that names the election."""
    return act(election, what, at_us, election=to_base64(election.definition.e), **fields)


def own(election: SealedElection, what: str, at_us: int = OPENS, **fields: object) -> bytes:
    """Return an unsigned audit log row, as the cluster itself writes them."""
    fields["election"] = to_base64(election.definition.e)
    written = to_json(fields)
    return actions.encode_row(
        at_us=at_us, by=b"", action_id=b"", act_object=written, signature=b"", what=what
    )

"""Records that somebody signed who should not have; the state machine would refuse them."""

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
    e = election.definition.e
    return packed({name: files[name] for name in archive.sort_names(files)}, e)


def judged(files: Files, election: SealedElection) -> Report:
    written = record(files, election)
    report, _ = audit(archive.read(written), e=election.definition.e)
    assert bool(second_reader.wrong(written)) is not report.is_good, report.findings
    return report


def signed(election: SealedElection, message: bytes, nodes: Sequence[int]) -> tuple[Signed, ...]:
    return tuple(Signed(node, election.nodes[node - 1].sign(message)) for node in nodes)


def sign_board(election: SealedElection, files: Files, nodes: Sequence[int] = (1, 2)) -> Files:
    """Let nodes sign a board for whatever is there."""
    voters = archive.roll_name(has_electorate=bool(election.definition.codes))
    rows, roll, actions = (
        Head.of(files[name].splitlines()) for name in (archive.BOARD_ROWS, voters, archive.ACTIONS)
    )
    board = Board(actions, rows, roll)
    message = board.message(election.definition.e)
    board = replace(board, signatures=signed(election, message, nodes))
    return files | {archive.BOARD: board.written}


def lines(rows: Any) -> bytes:
    return b"".join(row + b"\n" for row in rows)


def row_of(election: SealedElection, name: str, **changes: Any) -> BoardRow:
    """Return a voter's row, changed, and signed again by her."""
    row = next(row for row in election.board_rows if row.number == election.numbers[name])
    row = row._replace(**changes)
    message = signed_messages.ballot(election.definition.e, row.key, row.ballot)
    return row._replace(signature=election.ballot_key(name).sign(message))


def receipt_of(election: SealedElection, name: str, nodes: Sequence[int]) -> Receipt:
    """Return a receipt for the ballot that she has on the board."""
    return receipt_for(election, name, row_of(election, name).ballot, nodes)


def receipt_for(
    election: SealedElection, name: str, ballot: bytes, nodes: Sequence[int]
) -> Receipt:
    own = election.ballot_key(name)
    d = election.definition
    key = public(own)
    c_0 = digest(ballot)
    signature = own.sign(signed_messages.ballot(d.e, key, ballot))
    leaves = [signed_messages.receipt_leaf(d.e, key, c_0, signature), b"another"]
    head, paths = receipt_tree(leaves)
    proof = Proof(
        0, paths[0], signed(election, signed_messages.receipts(d.cluster, head), nodes), len(leaves)
    )
    return Receipt(c_0, d.e, key, (proof,), signature)


def act(town: SealedElection, what: str, at_us: int = OPENS, **said: object) -> bytes:
    """Return the row of an officer's act."""
    return row_for(town.act(what, b"", **said).act, at_us)


def row_for(done: pb.Act, at_us: int = OPENS) -> bytes:
    """Return the row that an act leaves."""
    return actions.encode_row(
        at_us=at_us,
        by=done.by,
        act_id=done.id,
        act_object=done.object,
        signature=done.signature,
        what=done.what,
        officer=done.officer,
    )


def about(election: SealedElection, what: str, at_us: int = OPENS, **said: object) -> bytes:
    return act(election, what, at_us, election=to_base64(election.definition.e), **said)


def own(election: SealedElection, what: str, at_us: int = OPENS, **said: object) -> bytes:
    """Return a row as the cluster itself writes them."""
    said["election"] = to_base64(election.definition.e)
    written = to_json(said)
    return actions.encode_row(
        at_us=at_us, by=b"", act_id=b"", act_object=written, signature=b"", what=what
    )

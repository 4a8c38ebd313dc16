"""Whatever is wrong with a sealed election, a chaos run's checker finds it."""

from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

from chaos.full_records import FullRun, SealedElection
from chaos.sealed.checker import check_sealed
from quorate_node.sealed.signed_log import STATEMENTS, SignedLog
from quorate_proto.internal import command_pb2 as pb
from quorate_record.formats import archive, signed_messages
from quorate_record.voters.ballot_file import BallotFile
from quorate_replication.storage.disk import OsDisk
from support.forgery import forging
from support.sealed.people import public, seed

NODES = ("n1", "n2", "n3")
closed = cache(forging.closed_election)


def file_of(name: str, choice: int = 0, nodes: tuple[int, ...] = (1, 2)) -> bytes:
    """Return a voter's file, with a receipt that these nodes have signed."""
    election, answers = closed(), ([choice],)
    own, d = election.ballot_key(name), election.definition
    number, weight, key = election.numbers[name], election.voters[name], public(own)
    file = BallotFile(d, number, weight, key, answers, seed("ballot", name, answers), b"")
    ballot = file.sealed().cast
    receipt = forging.receipt_for(election, name, ballot, nodes)
    signature = own.sign(signed_messages.ballot(d.e, key, ballot))
    return replace(file, signature=signature, receipt=receipt).written


@cache
def left() -> SealedElection:
    """Return what is left of an election in which all went well."""
    election = closed()
    return SealedElection(
        name="board",
        e=election.definition.e,
        stage="FINAL",
        ballots=tuple(map(file_of, election.voters)),
        records={},
        finals=dict.fromkeys(NODES, forging.record(election.files(), election)),
    )


def rules(*held: SealedElection, **more: Any) -> set[str]:
    whole: dict[str, Any] = {"seed": 1, "nodes": NODES, "seconds": 1, "machine": "", **more}
    run = FullRun(faults=(), ops=(), finals=(), sealed=held, **whole)
    return {found.rule for found in check_sealed(run)}


def test_nothing_is_wrong_with_an_election_that_went_well() -> None:
    assert rules(left()) == set()


def test_a_ballot_with_a_majoritys_receipt_must_be_on_the_board() -> None:
    another = file_of(next(iter(closed().voters)), choice=1)
    assert rules(replace(left(), ballots=(*left().ballots, another))) == {"receipt-not-on-board"}


def test_a_ballot_on_the_board_is_a_voters_and_has_a_receipt() -> None:
    first, *others = left().ballots
    assert rules(replace(left(), ballots=tuple(others))) == {"sealed-ballot-from-nowhere"}
    unfinished = file_of(next(iter(closed().voters)), nodes=(1,))
    assert first != unfinished
    assert rules(replace(left(), ballots=(unfinished, *others))) == {"no-receipt"}


def test_an_acknowledged_mark_is_in_the_log_and_excludes_an_online_ballot() -> None:
    voted = min(closed().numbers.values())
    assert rules(replace(left(), marks={999: bytes(32)})) == {"marks-differ"}
    assert "mark-and-ballot" in rules(replace(left(), marks={voted: bytes(32)}))


def test_all_nodes_have_the_same_record_in_the_end() -> None:
    assert rules(replace(left(), finals={**left().finals, "n3": b""})) == {"records-differ"}


def test_an_election_comes_to_its_end_unless_it_is_annulled() -> None:
    assert rules(replace(left(), stage="CLOSED: no majority")) == {"sealed-unfinished"}
    assert rules(replace(left(), stage="ANNULLED")) == set()


def test_every_record_that_was_fetched_on_the_way_passes_the_audit() -> None:
    files = closed().files()
    fewer = files[archive.BOARD_ROWS].split(b"\n", 1)[1]
    told = {"OPENING at 9.0 s": forging.record(files | {archive.BOARD_ROWS: fewer}, closed())}
    assert rules(replace(left(), records=told)) == {"audit-found"}


def test_who_signed_two_boards_is_found_by_any_record_that_was_fetched_on_the_way() -> None:
    files = closed().files()
    rows = files[archive.BOARD_ROWS].splitlines(keepends=True)
    fewer = forging.sign_board(closed(), files | {archive.BOARD_ROWS: b"".join(rows[1:])})
    told = {"CLOSED at 9.0 s": forging.record(fewer, closed())}
    assert rules(replace(left(), records=told)) == {"signed-twice"}


def test_a_node_writes_down_one_statement_of_a_kind_before_it_signs(tmp_path: Path) -> None:
    files: list[bytes] = []
    for board in (b"a board", b"another"):
        folder = tmp_path / board.decode()
        folder.mkdir()
        memory = SignedLog(OsDisk(folder))
        memory.begin([b"e" * 32])
        memory.record_statement(pb.Attest.KIND_BOARD, b"e" * 32, board)
        memory.close()
        files.append((folder / STATEMENTS).read_bytes())
    assert rules(statements=dict(zip(NODES, files, strict=False))) == set()
    assert rules(statements={"n1": b"".join(files)}) == {"signed-twice"}

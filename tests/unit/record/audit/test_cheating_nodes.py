"""A majority of nodes that signs what may not be is named; an altered copy names nobody."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import digest, from_json, to_json
from quorate_proto.signing.roll import Act, Reissue, Remove, batch_row
from quorate_record.audit.report import Report, verdict
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.ballots import BoardRow
from quorate_record.formats.signed_messages import Head
from quorate_record.formats.tally import Attestation, Outcome
from support.forgery.forging import (
    Files,
    about,
    closed_election,
    judged,
    lines,
    receipt_of,
    record,
    row_of,
    sign_board,
    signed,
)
from support.sealed import SealedElection
from support.sealed.memory_cluster import ELECTION_ID
from support.sealed.people import seed, signing_key

NODES = ["node n1", "node n2"]


@pytest.fixture(scope="module")
def closed() -> SealedElection:
    """An election whose ballots are not open yet. Tests change its files, never it."""
    return closed_election()


@pytest.fixture(scope="module")
def over() -> SealedElection:
    election = SealedElection()
    election.run()
    return election


# ---------------------------------------------------------------------- the board


ROWS: dict[str, Callable[[SealedElection], BoardRow]] = {
    "signed by nobody": lambda e: row_of(e, "ada")._replace(signature=bytes([9]) * 64),
    "of a key that is not current": lambda e: row_of(e, "ada")._replace(key=bytes([7]) * 32),
    "of more weight": lambda e: row_of(e, "ada", weight=3),
    "of a weight that nobody has": lambda e: row_of(e, "ada", weight=2),
    "too long": lambda e: row_of(e, "ada", ballot=bytes(1000)),
    "of a number that is nobody's": lambda e: row_of(e, "ada", number=99),
}


@pytest.mark.parametrize("row", ROWS)
def test_nodes_that_sign_a_board_with_a_false_row_are_named(
    closed: SealedElection, row: str
) -> None:
    rows = sorted([*closed.board_rows[1:], ROWS[row](closed)])
    files = closed.files() | {archive.BOARD_ROWS: lines(each.written for each in rows)}
    assert judged(sign_board(closed, files), closed).parties == NODES
    assert judged(files, closed).parties == [], "if only the copy was altered"


def test_a_board_signed_by_a_minority_is_invalid(closed: SealedElection) -> None:
    report = judged(sign_board(closed, closed.files(), nodes=[3]), closed)
    assert report.findings
    assert report.parties == []


# ---------------------------------------------------------------------- the roll


def with_batch(election: SealedElection, *acts: Act) -> Files:
    """Add what a registrar signed after the freeze."""
    batch = election.roll_batch(*acts).put_roll_batch
    row = batch_row(batch.acts, batch.by, batch.seq, batch.signature)
    files = election.files()
    return files | {archive.ROLL: files[archive.ROLL] + row + b"\n"}


def reissue(election: SealedElection, name: str, number: int) -> Reissue:
    key = election.nodes[0].public_key().public_bytes_raw()  # anybody's will do
    return Reissue(election.numbers[name], number, digest(key), digest(key + b"2"))


LATE: dict[str, Callable[[SealedElection], list[Act]]] = {
    "a strike": lambda e: [Remove(e.numbers["ada"])],
    "a reissue of who has voted": lambda e: [reissue(e, "ada", 2)],
    "a number dealt again": lambda e: [e.add("ada")],
    "the wrong version": lambda e: [reissue(e, "ada", 3)],
}


@pytest.mark.parametrize("late", LATE)
def test_nodes_that_let_the_roll_change_after_the_freeze_are_named(
    closed: SealedElection, late: str
) -> None:
    files = with_batch(closed, *LATE[late](closed))
    assert judged(sign_board(closed, files), closed).parties == NODES
    assert judged(files, closed).parties == []


def test_no_more_letters_are_replaced_than_the_definition_allows() -> None:
    """For somebody who has not voted: two may be, here."""
    election = SealedElection()
    election.begin()
    for name in list(election.voters)[1:]:
        election.cast(name, [0])
    election.close()
    for count, parties in ((2, []), (3, NODES)):
        keys = [(digest(b"login %d" % n), digest(b"ballot %d" % n)) for n in range(count)]
        acts = [Reissue(1, version, *pair) for version, pair in enumerate(keys, 2)]
        files = sign_board(election, with_batch(election, *acts))
        assert judged(files, election).parties == parties


def test_a_certificate_that_was_taken_out_blames_nobody(closed: SealedElection) -> None:
    files = closed.files()
    said: Any = from_json(files[archive.CERTIFICATES])
    files[archive.CERTIFICATES] = to_json(said | {"officers": []})
    report = judged(files, closed)
    assert report.findings
    assert report.parties == []


# ---------------------------------------------------------------------- outcome and last word


def test_nodes_that_count_wrongly_are_named(over: SealedElection) -> None:
    files = over.files()
    outcome = Outcome.read(files[archive.OUTCOME])
    wrong = replace(outcome, questions=({**outcome.questions[0], "blank": 5},))
    message = signed_messages.outcome(over.definition.e, wrong.hash)
    act = Attestation.read(files[archive.OUTCOME_SIGNED]).act
    files[archive.OUTCOME] = wrong.written
    files[archive.OUTCOME_SIGNED] = Attestation(act, signed(over, message, (1, 2))).written
    assert judged(files, over).parties == NODES


def counted_by(election: SealedElection, rows: list[bytes], count: int) -> Report:
    """Let nodes sign an outcome for the first rows of a audit log."""
    files = election.files()
    del files[archive.FINAL]
    files[archive.ACTIONS] = lines(rows)
    outcome = replace(Outcome.read(files[archive.OUTCOME]), actions=Head.of(rows[:count]))
    signatures = signed(
        election, signed_messages.outcome(election.definition.e, outcome.hash), (1, 2)
    )
    act = Attestation.read(files[archive.OUTCOME_SIGNED]).act
    files |= {
        archive.OUTCOME: outcome.written,
        archive.OUTCOME_SIGNED: Attestation(act, signatures).written,
    }
    return judged(files, election)


@pytest.mark.parametrize("count", [0, 2])
def test_nodes_that_count_by_a_log_from_before_the_close_are_named(
    over: SealedElection, count: int
) -> None:
    rows = over.files()[archive.ACTIONS].splitlines()
    assert counted_by(over, rows, count).parties == NODES


def test_nodes_that_count_after_an_annulment_are_named(over: SealedElection) -> None:
    rows = over.files()[archive.ACTIONS].splitlines()
    closing = over.board.actions.count
    rows.insert(closing, about(over, "annul", over.now_us, reason="a fire"))
    assert counted_by(over, rows, closing + 1).parties == NODES
    assert counted_by(over, rows, closing).parties == [], "it may have come after the count"


def test_a_list_that_was_altered_later_does_not_make_the_count_wrong(over: SealedElection) -> None:
    files = over.files()
    last = archive.list_name(3, 1)
    files[last] = files[last][over.definition.padded :]
    report = judged(files, over)
    assert report.findings
    assert report.parties == []


# ---------------------------------------------------------------------- two stories


def test_a_receipt_blames_nodes_that_also_signed_a_board_without_the_ballot(
    closed: SealedElection,
) -> None:
    receipt = receipt_of(closed, "ada", (2, 3))
    files = closed.files()
    cut = files | {archive.BOARD_ROWS: lines(row.written for row in closed.board_rows[1:])}

    def asked(record_of: Files) -> Report:
        return run_audit(
            AuditRequest(
                records={"a.qrecord": record(record_of, closed)},
                e=closed.definition.e,
                receipts={"a.receipt": receipt.written},
            )
        )

    assert asked(sign_board(closed, cut)).parties == ["node n2"]
    assert asked(files).is_good, "the ballot is there"
    assert asked(cut).parties == [], "only this copy lacks it"


def test_two_boards_blame_the_nodes_that_signed_both(closed: SealedElection) -> None:
    files = closed.files()
    other = files | {archive.BOARD_ROWS: lines(row.written for row in closed.board_rows[1:])}
    other = sign_board(closed, other, nodes=(2, 3))
    records = {"a": record(files, closed), "b": record(other, closed)}
    report = run_audit(AuditRequest(records=records, e=closed.definition.e))
    assert report.parties == ["node n2"]


def test_copies_that_differ_only_in_per_node_files_agree(over: SealedElection) -> None:
    files = over.files()
    before = {name: data for name, data in files.items() if name != archive.FINAL}
    records = {"a": record(files, over), "b": record(before, over)}
    assert run_audit(AuditRequest(records=records, e=over.definition.e)).is_good


def test_copies_agree_though_more_nodes_have_signed_one_of_them(closed: SealedElection) -> None:
    files = closed.files()
    two, three = (sign_board(closed, files, nodes) for nodes in ((1, 2), (1, 2, 3)))
    unsigned: dict[str, Any] = {"by": "", "id": "", "object": {}, "signature": ""}
    row = to_json({"at": closed.now_us, "what": "member", **unsigned})
    three[archive.ACTIONS] += row + b"\n"  # under nobody's signature yet
    records = {"a": record(two, closed), "b": record(three, closed)}
    said = [
        found.what
        for found in run_audit(AuditRequest(records=records, e=closed.definition.e)).findings
    ]
    assert not [what for what in said if what.startswith("differs from that in")]
    records["b"] = record(three | {archive.DEFINITION: files[archive.DEFINITION] + b" "}, closed)
    assert not run_audit(AuditRequest(records=records, e=closed.definition.e)).is_good


def test_a_confirmation_cannot_replace_a_removed_annulment() -> None:
    """The forger is an officer with no key but their own."""
    election = SealedElection()
    election.run()
    confirmed = election.files()[archive.ACTIONS].splitlines(keepends=True)[-1]
    election = SealedElection()
    election.begin()
    for name in election.voters:
        election.cast(name, [election.numbers[name] % 3])
    election.close()
    for layer in (1, 2, 3):
        election.open(layer)
    election.count()
    files = election.files()
    election.give(election.about("annul", reason="a fire"))
    election.attest(pb.Attest.KIND_FINAL)
    annulled = election.files()

    assert judged(annulled, election).reached == "annulled"
    forged = files | {archive.ACTIONS: files[archive.ACTIONS] + confirmed}
    assert "provisional" in judged(forged, election).reached
    report = judged(forged | {archive.FINAL: annulled[archive.FINAL]}, election)
    assert report.findings
    assert report.parties == []


def test_a_forged_election_blames_none_of_the_parties_that_it_names(
    closed: SealedElection,
) -> None:
    """The forger generates all keys."""
    other = SealedElection()
    other.trustees = [derive_keys(seed("other", n), ELECTION_ID) for n in (1, 2, 3)]
    other.nodes = [signing_key("other", n) for n in (1, 2, 3)]
    other.begin()
    other.cast("ada", [0])
    other.close()
    rows = lines([row_of(other, "ada", weight=3).written])
    made_up = record(sign_board(other, other.files() | {archive.BOARD_ROWS: rows}), other)
    true, e = record(closed.files(), closed), closed.definition.e
    assert run_audit(AuditRequest(records={"b": made_up}, e=other.definition.e)).parties == NODES
    assert run_audit(AuditRequest(records={"b": made_up}, e=e)).parties == []
    assert run_audit(AuditRequest(records={"a": true, "b": made_up})).parties == []
    assert "if it is your election" in verdict(run_audit(AuditRequest(records={"b": made_up})))


@pytest.mark.long
def test_nothing_can_be_moved_from_another_election(over: SealedElection) -> None:
    """With the same people, keys and votes: only the definition has another salt."""
    other = SealedElection(salt=bytes([1]) * 16)
    other.run()
    files, others = over.files(), other.files()
    moved = [name for name in files if files[name] != others[name]]
    assert len(moved) > 10
    for name in moved:
        report = judged(files | {name: others[name]}, over)
        assert report.findings, name
        assert report.parties == [], (name, report.findings)

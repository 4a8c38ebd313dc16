"""Individual verification, against a record from an independent implementation."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from quorate_proto.signing.encoding import from_json, to_json
from quorate_record.audit.audit import audit
from quorate_record.audit.reader import Record
from quorate_record.audit.report import Report
from quorate_record.formats import archive
from quorate_record.formats.ballots import Receipt
from quorate_record.formats.definition import Definition
from quorate_record.voters.ballot_file import BallotFile
from quorate_record.voters.numbers import parse_voter_number
from quorate_record.voters.verify import (
    CheckState,
    check_abstention,
    complaint,
    never_accepted,
    verify,
)
from support import trust


def ballot_of(name: str) -> BallotFile:
    """Return the file of somebody who voted."""
    found = next(each for each in trust.vectors()["ballots"] if each["name"] == name)
    key, seed, signature = (bytes.fromhex(found[each]) for each in ("key", "seed", "signature"))
    definition = Definition.read(trust.member("definition.json"))
    vote = tuple(found["vote"])
    return BallotFile(definition, found["number"], found["weight"], key, vote, seed, signature)


def record() -> tuple[Report, Record]:
    """Return the record, and what the audit says of it."""
    files = archive.read(trust.record())
    report, book = audit(files, e=ballot_of("ada").definition.e)
    assert book is not None
    return report, book


def test_a_voter_finds_the_ballot_in_every_list_and_the_vote_as_counted() -> None:
    report, book = record()
    for name, vote in (("ada", "Blue"), ("erin", "Red"), ("frank", "blank")):
        ballot = ballot_of(name)
        verified = verify(ballot, ballot.number, book, report)
        assert verified.is_good
        assert [look.state for look in verified.checks] == [CheckState.FOUND] * 5
        assert verified.vote == (f"Who shall chair?  {vote}",)
        assert verified.tracker in "\n".join(verified.lines())


def test_another_voters_file_with_the_same_vote_fails_the_key_check() -> None:
    report, book = record()
    verified = verify(ballot_of("bob"), ballot_of("carol").number, book, report)
    assert not verified.is_good
    assert verified.checks[0].state == CheckState.MISSING
    assert "another key" in "\n".join(verified.lines())


def test_a_replaced_letter_raises_no_alarm_before_the_board_exists() -> None:
    report, book = record()
    ballot = ballot_of("ada")
    person = replace(book.people[ballot.number], ballot_key=bytes(32))
    book.people = {**book.people, ballot.number: person}
    assert verify(ballot, ballot.number, book, report).checks[0].state == CheckState.MISSING
    book.board = None  # and the roll is as it was frozen: with the key of the first letter
    states = [look.state for look in verify(ballot, ballot.number, book, report).checks]
    assert states == [CheckState.NOT_YET, CheckState.NOT_YET]


def test_a_ballot_that_was_never_cast_is_missing() -> None:
    report, book = record()
    ballot = ballot_of("ada")
    other = replace(ballot, seed=bytes(32))
    states = [look.state for look in verify(other, ballot.number, book, report).checks]
    assert states == [CheckState.FOUND, *[CheckState.MISSING] * 4]


def test_a_non_voter_can_check_that_the_board_has_no_ballot_for_them() -> None:
    _, book = record()
    assert check_abstention(book, 5).state == CheckState.MISSING
    with pytest.raises(ValueError, match="nobody on the roll has number 99"):
        check_abstention(book, 99)
    book.rows = [row for row in book.rows if row.number != 5]
    assert check_abstention(book, 5).state == CheckState.FOUND
    book.board = None
    assert check_abstention(book, 5).state == CheckState.NOT_YET


def test_a_record_of_another_election_is_refused() -> None:
    report, book = record()
    ballot = ballot_of("ada")
    strange = replace(ballot, definition=replace(ballot.definition, title="Board 2028"))
    with pytest.raises(ValueError, match="another election"):
        verify(strange, ballot.number, book, report)


@pytest.mark.parametrize("told", [1, 7], ids=["that others have", "that nobody has"])
def test_a_ballot_sealed_for_another_weight_is_missing_and_blames_no_trustee(
    told: int,
) -> None:
    """A node gave the voter that weight, so the first trustee can't open it."""
    report, book = record()
    hers = ballot_of("ada")
    ballot = replace(hers, weight=told)
    cast = ballot.sealed().cast
    book.rows = [row._replace(ballot=cast) if row.key == hers.key else row for row in book.rows]
    verified = verify(ballot, ballot.number, book, report)
    assert [look.state for look in verified.checks] == [
        CheckState.FOUND,
        CheckState.FOUND,
        CheckState.MISSING,
    ]
    assert f"weight {hers.weight}" in verified.checks[-1].what
    assert complaint(ballot, book) is None


def test_verification_names_the_substitute_who_decrypted_a_layer() -> None:
    report, book = record()
    ballot = ballot_of("ada")
    first, second, third = (trustee.name for trustee in book.definition.trustees)
    assert [look.what for look in verify(ballot, ballot.number, book, report).checks[2:4]] == [
        f"your ballot when {first} had opened it",
        f"your ballot when {third} had opened it for {second}",
    ]


@pytest.mark.parametrize(
    ("field", "problem"),
    [("signature", "signature: is invalid"), ("seed", "is not what the seed and the vote give")],
)
def test_altered_ballot_file_is_refused(field: str, problem: str) -> None:
    document = from_json(ballot_of("ada").written)
    document[field] = from_json(ballot_of("bob").written)[field]
    with pytest.raises(ValueError, match=problem):
        BallotFile.read(to_json(document))


@pytest.mark.parametrize("typed", ["", "0", "12a", "\u0661", "1" * 21])
def test_text_that_is_no_voter_number_is_refused(typed: str) -> None:
    with pytest.raises(ValueError, match="must be the number on your letter"):
        parse_voter_number(typed)


def test_complaint_needs_a_receipt_or_a_list_that_lacks_the_ballot(audited_record) -> None:
    tiny = audited_record("tiny")
    ballot = ballot_of("ada")
    assert complaint(ballot, tiny) is None
    assert complaint(ballot, replace(tiny, lists={})) is None

    empty_board = replace(tiny, rows=[])
    assert complaint(ballot, empty_board) is None
    receipt = Receipt(bytes(32), tiny.definition.e, ballot.key, (), ballot.signature)
    with_receipt = replace(ballot, receipt=receipt)
    assert complaint(with_receipt, empty_board).evidence.receipt == receipt
    assert complaint(with_receipt, replace(empty_board, board=None)) is None


def test_checks_of_a_withheld_ballot_end_at_the_board(audited_record) -> None:
    record = replace(audited_record("tiny"))
    ballot = ballot_of("ada")
    record.withheld = lambda: [ballot.weight]
    verified = verify(ballot, ballot.number, record, Report())
    assert verified.checks[-1].what == "so few ballots had your weight that they stay sealed"


def test_finding_in_the_record_fails_a_ballot_that_was_found(audited_record) -> None:
    report = Report()
    report.add_finding("board.json", "is missing")
    ballot = ballot_of("ada")
    verified = verify(ballot, ballot.number, audited_record("tiny"), report)
    assert not verified.is_good
    assert "The record itself: 1 problem was found." in "\n".join(verified.lines())


def test_ballot_is_not_called_unaccepted_before_the_board_exists(audited_record) -> None:
    record = replace(audited_record("tiny"), rows=[])
    assert never_accepted(ballot_of("ada"), record)
    assert not never_accepted(ballot_of("ada"), replace(record, board=None))


def test_ballot_with_a_signed_receipt_is_never_called_unaccepted(audited_record) -> None:
    ballot = replace(ballot_of("ada"), receipt=SimpleNamespace(signers=lambda _: {1}))
    assert not never_accepted(ballot, replace(audited_record("tiny"), rows=[]))


def test_list_without_the_ballot_fails_its_check_and_gives_evidence(audited_record) -> None:
    ballot = ballot_of("ada")
    record = replace(audited_record("tiny"), lists={(1, ballot.weight): []})
    checks = verify(ballot, ballot.number, record, Report()).checks
    assert [check.state for check in checks[2:]] == ["missing", "not yet", "not yet"]
    evidence, shown_to = complaint(ballot, record)
    assert evidence.layer == 1
    assert shown_to == "tom and tina"

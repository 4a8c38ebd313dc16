"""Documents in the state: where they are listed, and when they come and go."""

from dataclasses import replace

import pytest

from quorate_common.attachments import MAX_DOCUMENT_BYTES, MAX_DOCUMENTS
from quorate_common.data_format import DataFormat
from quorate_proto.signing.encoding import to_base64
from quorate_replication.state.commands.documents import documents_of
from quorate_replication.state.commands.officers import needs_newer_format
from quorate_replication.state.outcome import Outcome
from support.clubs.registrar import Registrar
from support.samples.documents import pdf
from support.state.actions import CHAIR, act, announce, define, delete, draft, record_result, vote
from support.state.document_state import attach, withdraw_document
from support.state.electorate_state import Club, entry
from support.state.meeting_state import Hall, motion, put_meeting
from support.state.set_state import put_set
from support.state.state_commands import Machine, create, register
from unit.replication.state.commands import test_election_sets as sets
from unit.replication.state.rejections import rejection_of

BOARD = define(CHAIR, close_by_hand=True)


def listed(machine, name):
    """Return whether each document that is listed with a name has its file, by file name."""
    machine.restart()
    return {document.file_name: document.has_file for document in documents_of(machine.state, name)}


@pytest.fixture
def board():
    machine = Machine()
    machine.given(register("ann"), draft(BOARD), attach("board"), announce(BOARD))
    return machine


@pytest.fixture
def hall():
    hall = Hall()
    hall.given(hall.put_vote("fee", motion()), hall.put_vote("roof", motion()))
    hall.given(attach("roof", "Offer.pdf"), attach("fee", "Fees.pdf"), attach("agm"))
    return hall


def test_draft_passes_its_documents_to_its_election(board):
    assert listed(board, "board") == {"Budget.pdf": True}


def test_document_stays_out_of_the_shared_chain(board):
    shared_head = board.state.audit_log.shared_head
    board.given(attach("board", "Plan.pdf"), withdraw_document("board"))
    assert board.state.audit_log.shared_head == shared_head


def test_document_is_never_replaced(board):
    assert rejection_of(board, attach("board", content=pdf("new"))) is Outcome.DOCUMENT_EXISTS
    again = attach("board", "Copy.pdf", pdf("Budget.pdf"))
    assert rejection_of(board, again) is Outcome.DOCUMENT_EXISTS
    board.given(withdraw_document("board"), attach("board", content=pdf("new")))
    old, new = documents_of(board.state, "board")
    assert old.withdrawn_us
    assert new.has_file


def test_withdrawal_happens_once_and_replaces_the_backups(board):
    forgotten = board.state.forgetting.counter
    board.given(withdraw_document("board"))
    assert listed(board, "board") == {"Budget.pdf": False}
    assert board.state.forgetting.counter > forgotten
    assert rejection_of(board, withdraw_document("board")) is Outcome.DOCUMENT_NOT_FOUND


def test_withdrawal_from_a_draft_leaves_no_entry():
    machine = Machine()
    machine.given(attach("later"), withdraw_document("later"))
    assert listed(machine, "later") == {}


def test_closed_election_takes_no_document_and_deletion_takes_its_files(board):
    board.given(vote("ann", [0]), act("close", name="board"))
    assert rejection_of(board, attach("board", "Late.pdf")) is Outcome.ELECTION_CLOSED
    board.given(record_result(board.state))
    board.given(delete(board.state))
    assert listed(board, "board") == {"Budget.pdf": False}


def test_annulled_election_takes_no_document(board):
    board.given(vote("ann", [0]), act("annul", name="board", reason="A slip"))
    assert rejection_of(board, attach("board", "Late.pdf")) is Outcome.ELECTION_ANNULLED


def test_name_that_becomes_free_has_no_documents(board):
    board.given(act("annul", name="board", reason="A slip"))
    assert listed(board, "board") == {}


def test_neither_a_voter_nor_a_meeting_inherits_the_documents_of_a_draft():
    hall = Hall()
    hall.given(attach("lunch"), attach("fee"), attach("egm"), register("ann"))
    hall.given(create("ann", "lunch"), hall.put_vote("fee", motion()))
    hall.given(put_meeting(replace(hall.terms, meeting_id=b"e" * 16), name="egm"))
    assert not list(hall.state.documents)


def test_meeting_lists_all_in_the_order_of_the_agenda_and_an_item_its_own(hall):
    assert list(listed(hall, "agm")) == ["Budget.pdf", "Fees.pdf", "Offer.pdf"]
    assert list(listed(hall, "roof")) == ["Budget.pdf", "Offer.pdf"]


def test_deleted_item_leaves_its_documents_as_withdrawn(hall):
    hall.given(hall.put_vote("roof", None, replaces=motion()))
    assert listed(hall, "agm") == {"Budget.pdf": True, "Offer.pdf": False, "Fees.pdf": True}


def test_vote_that_is_annulled_before_its_first_ballot_keeps_its_documents(hall):
    hall.arrive(1)
    hall.given(hall.opening("fee"), act("annul", name="fee", reason="A slip"))
    assert listed(hall, "fee") == {"Budget.pdf": True, "Fees.pdf": True}


def test_files_of_a_meeting_go_with_its_last_vote(hall):
    hall.arrive(1)
    for name in ("fee", "roof"):
        hall.given(hall.opening(name), act("close", name=name))
        hall.given(record_result(hall.state, name))
    hall.given(hall.act("meeting-end"))
    assert rejection_of(hall, attach("fee", "Late.pdf")) is Outcome.MEETING_ENDED
    hall.given(delete(hall.state, "fee"))
    assert listed(hall, "agm") == {"Budget.pdf": True, "Fees.pdf": False, "Offer.pdf": True}
    hall.given(delete(hall.state, "roof"))
    assert not any(listed(hall, "agm").values())


def test_cancelled_meeting_leaves_no_document(hall):
    hall.given(put_meeting(None, replaces=hall.terms))
    assert not list(hall.state.documents)


def test_election_in_advance_lists_the_documents_of_its_item(hall):
    in_advance = replace(motion(), in_advance=True, election="board")
    hall.given(hall.put_vote("directors", in_advance), attach("directors", "Profiles.pdf"))
    hall.given(draft(BOARD), announce(BOARD), attach("board", "Rules.pdf"))
    assert list(listed(hall, "board")) == ["Budget.pdf", "Profiles.pdf", "Rules.pdf"]
    assert "Rules.pdf" in listed(hall, "agm")


def test_public_election_in_advance_shows_nothing_of_a_meeting_for_members(hall):
    hall.given(hall.put_vote("directors", replace(motion(), in_advance=True, election="board")))
    hall.given(draft(BOARD), announce(BOARD))
    meeting = hall.state.meetings.mutable(hall.meeting)
    meeting.access = meeting.access._replace(read_token=bytes(16))
    assert documents_of(hall.state, "board") == []


def test_part_lists_the_documents_of_its_set():
    club = Club()
    club.registrar = Registrar(electorate=sets.NORTH_ID)
    assert club.change(entry("ada", 7), names=["ada"]).is_acceptance
    club.given(attach("congress"), put_set("congress", sets.TERMS))
    for part in sets.TERMS.parts:
        assert sets.announce(club, part).is_acceptance
    club.given(attach(sets.NORTH.name, "North.pdf"))
    assert list(listed(club, sets.COMMON.name)) == ["Budget.pdf"]
    assert list(listed(club, "congress")) == ["Budget.pdf", "North.pdf"]


def test_items_count_towards_the_limit_of_their_meeting(hall):
    hall.given(*(attach("agm", f"{number}.pdf") for number in range(MAX_DOCUMENTS - 3)))
    assert rejection_of(hall, attach("fee", "More.pdf")) is Outcome.TOO_MANY_DOCUMENTS


@pytest.mark.parametrize(
    "fields",
    [
        {"file": "Budget.html"},
        {"file": "../Budget.pdf"},
        {"file": "a\r\nb.pdf"},
        {"file": "exe\u202e.pdf"},
        {"file": "x" * 200 + ".pdf"},
        {"size": 0},
        {"size": MAX_DOCUMENT_BYTES + 1},
    ],
)
def test_unsafe_file_name_or_size_is_malformed(board, fields):
    valid = {"name": "board", "file": "Plan.pdf", "sha256": to_base64(bytes(32)), "size": 1}
    assert rejection_of(board, act("document", **valid | fields)) is Outcome.MALFORMED


@pytest.mark.parametrize("command", [attach("board"), withdraw_document("board")])
def test_documents_need_format_10(board, command):
    assert needs_newer_format(board.state, command.act, DataFormat.V9)

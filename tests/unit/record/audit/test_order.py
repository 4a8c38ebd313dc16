"""Audit-log rows that are unsigned or out of order."""

import pytest

from quorate_proto.signing.encoding import from_json, to_base64
from quorate_record.formats import archive, signed_messages
from support.forgery.forging import closed_election, judged, lines, own, row_for
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS
from support.sealed.scenarios import differs, lost


def with_rows(election, *rows):
    files = election.files()
    return judged(files | {archive.ACTIONS: files[archive.ACTIONS] + lines(rows)}, election)


def here(election, declared):
    message = signed_messages.here(election.definition.e, 2, declared.act.id)
    signature = to_base64(election.trustees[1].signing.sign(message))
    return own(election, "here", layer=2, lost=to_base64(declared.act.id), signature=signature)


@pytest.fixture(scope="module")
def voting():
    election = SealedElection()
    election.begin()
    return election


def test_an_unsigned_close_before_the_board_is_reported(voting):
    rows = len(voting.files()[archive.ACTIONS].splitlines())
    report = with_rows(voting, own(voting, "close", ENDS))
    assert report.is_good, "an honest record looks like this until the board is signed"
    assert "closes voting has no signature" in report.notes[0]
    assert any(note.endswith(f"not signed yet: {rows + 1}.") for note in report.notes)


def test_a_differs_row_before_the_close_is_found(voting):
    from_a_receipt = from_json(differs(voting, "ada").put_note.object)
    del from_a_receipt["election"]
    [finding] = with_rows(voting, own(voting, "differs", **from_a_receipt)).findings
    assert "before voting has closed" in finding.what


def test_an_objection_to_a_loss_after_its_layer_was_opened_is_found():
    election = closed_election()
    declared = lost(election, 2, 3)
    election.give(declared)
    assert with_rows(election, here(election, declared)).is_good
    for layer in (1, 2, 3):
        election.open(layer)
    election.count()
    report = with_rows(election, here(election, declared))
    assert ["after layer 2 was opened" in each.what for each in report.findings] == [True]
    assert not report.parties, "anybody can add such a row to a copy"


def test_a_loss_must_name_the_last_complete_step():
    election = closed_election()
    stale = row_for(lost(election, 3, 1).act)
    election.open(1)
    step = to_base64(election.held.step_hashes()[1])
    election.give(election.about("go-on", evidence=[], layer=2, step=step))
    [finding] = with_rows(election, stale).findings
    assert "an earlier step" in finding.what

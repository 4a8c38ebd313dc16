"""Remarks on a result: when they are taken, that they stay, and that no record has them."""

import pytest

from quorate_common.data_format import DataFormat
from quorate_proto.signing.electorate import MAX_NOTICE_BYTES, MAX_NOTICES
from quorate_record.formats import archive
from quorate_replication.state.commands.corrections import corrections_of
from quorate_replication.state.outcome import Outcome
from support.forgery.forging import judged
from support.sealed import SealedElection
from support.state.actions import CHAIR, act, announce, define, delete, draft, record_result, vote
from support.state.electorate_state import OwnElection
from support.state.state_commands import END, Machine, create, register
from unit.replication.state.rejections import rejection_of

TEXT = "Ann has declined."


def remark(text=TEXT, name="board", action_id=None):
    return act("remark", action_id=action_id, name=name, text=text)


def texts_of(machine, name="board"):
    summary = corrections_of(machine.state, machine.election(name))
    return [signed.row.payload["text"] for signed in summary.remarks]


def open_election(**settings):
    machine = Machine()
    definition = define(CHAIR, close_by_hand=True, **settings)
    machine.given(register("ann"), draft(definition), announce(definition), vote("ann", [0]))
    return machine


@pytest.fixture
def counted():
    machine = open_election()
    machine.given(act("close", name="board"))
    machine.given(record_result(machine.state))
    return machine


def test_remark_waits_for_the_close_the_count_and_the_publication():
    machine = open_election(publish_by_hand=True)
    assert rejection_of(machine, remark()) is Outcome.NO_RESULT
    machine.given(act("close", name="board"))
    assert rejection_of(machine, remark()) is Outcome.RESULT_NOT_FINAL
    machine.given(record_result(machine.state))
    assert rejection_of(machine, remark()) is Outcome.RESULT_NOT_FINAL
    machine.given(act("publish", name="board"), remark())
    assert texts_of(machine) == [TEXT]


def test_remark_changes_neither_the_count_nor_the_shared_chain(counted):
    result_hash = counted.election("board").box.result
    shared_head = counted.state.audit_log.shared_head
    counted.given(remark())
    assert counted.election("board").box.result == result_hash
    assert counted.state.audit_log.shared_head == shared_head


def test_repeated_request_adds_one_remark(counted):
    request = remark()
    counted.given(request, request)
    assert texts_of(counted) == [TEXT]


def test_remarks_survive_a_snapshot_and_the_deletion_of_the_ballots(counted):
    counted.given(remark())
    counted.given(delete(counted.state))
    counted.restart()
    counted.given(remark("Ben takes the seat."))
    assert texts_of(counted) == [TEXT, "Ben takes the seat."]


def test_remark_needs_an_election_that_is_not_annulled(counted):
    assert rejection_of(counted, remark(name="unknown")) is Outcome.ELECTION_NOT_FOUND
    counted.given(act("annul", name="board", reason="The wrong list"))
    assert rejection_of(counted, remark()) is Outcome.ELECTION_ANNULLED


def test_remark_needs_format_9(counted):
    assert rejection_of(counted, remark(), version=DataFormat.V8) is Outcome.MALFORMED


def test_remarks_have_the_limits_of_notices(counted):
    assert rejection_of(counted, remark("")) is Outcome.MALFORMED
    assert rejection_of(counted, remark("x" * (MAX_NOTICE_BYTES + 1))) is Outcome.MALFORMED
    for _ in range(MAX_NOTICES):
        counted.given(remark("x" * MAX_NOTICE_BYTES))
    assert rejection_of(counted, remark()) is Outcome.TOO_MANY_REMARKS


def test_election_that_a_voter_created_takes_a_remark_after_its_end():
    machine = Machine()
    machine.given(register("ann"), create("ann"))
    assert rejection_of(machine, remark(name="budget")) is Outcome.NO_RESULT
    machine.read(END, "n1", "n2", "n3")
    assert machine.do(remark(name="budget"), at_us=END) is Outcome.ACCEPTED


@pytest.mark.parametrize("kind", [SealedElection, OwnElection])
def test_secret_ballot_takes_a_remark_after_its_confirmation_and_its_record_lacks_it(kind):
    town = kind()
    town.begin()
    name = town.definition.title
    for voter in town.voters:
        town.cast(voter, [0])
    assert rejection_of(town, town.act("remark", name=name, text=TEXT)) is Outcome.NO_RESULT
    town.close()
    for layer in (1, 2, 3):
        town.open(layer)
    town.count()
    assert rejection_of(town, town.act("remark", name=name, text=TEXT)) is Outcome.RESULT_NOT_FINAL
    town.confirm()
    rows_before = town.files()[archive.ACTIONS]
    # Released audits would refuse a row that names the election by its hash.
    assert rejection_of(town, town.about("remark", text=TEXT)) is Outcome.ACT_REFUSED

    town.give(town.act("remark", name=name, text=TEXT))
    town.restart()

    assert texts_of(town, name) == [TEXT]
    assert town.files()[archive.ACTIONS] == rows_before
    assert judged(town.files(), town).is_good

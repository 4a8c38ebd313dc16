"""Setting the cluster clock back after a majority has read a wrong time."""

from hashlib import sha256

import pytest

from quorate_common.data_format import DataFormat
from quorate_node.application.queries import view_of
from quorate_node.sealed.record.progress import progress_of
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.record_pb2 import SEALED_STAGE_OPEN
from quorate_proto.v1.store_pb2 import PutLeaseRequest, StoreLease
from quorate_record.formats import audit_log
from quorate_replication.state.limits import LATEST_US
from quorate_replication.state.outcome import Outcome
from support.forgery.forging import judged
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS, OPENS
from support.state.actions import CHAIR, act, announce, define, delete, draft, record_result, vote
from support.state.meeting_state import Hall, check_in
from support.state.state_commands import END, HOUR, NOON, SECOND, Machine, cast, create, register

WRONG = NOON + 30 * 24 * HOUR
NOW = NOON + 10 * SECOND


def set_back(machine):
    assert machine.do(act("clock-back"), at_us=NOW) is Outcome.ACCEPTED
    machine.restart()


def row_times(machine, since):
    rows = machine.state.audit_log.after(since, 100)
    return {row.what: row.at_us for row in map(audit_log.read, rows)}


def test_an_election_can_be_announced_again_once_the_clock_is_set_back():
    machine, board = Machine(), define(CHAIR)
    machine.given(register("ann"), draft(board))
    machine.read(WRONG)
    machine.read(NOW)
    assert machine.do(announce(board), at_us=NOW) is Outcome.END_TIME_PASSED

    set_back(machine)

    assert machine.do(announce(board), at_us=NOW) is Outcome.ACCEPTED
    assert machine.do(vote("ann", [0]), at_us=NOW) is Outcome.ACCEPTED
    machine.read(END)
    assert machine.is_closed("board")


def test_the_readings_of_dead_members_do_not_move_the_clock_forward_again():
    machine = Machine()
    machine.read(WRONG)
    set_back(machine)
    machine.read(NOW + SECOND, "n1")
    assert machine.state.clock.now_us == NOW
    machine.read(NOW + SECOND, "n2")
    assert machine.state.clock.now_us == NOW + SECOND


def test_an_election_that_the_wrong_time_closed_stays_closed():
    machine = Machine()
    machine.given(register("ann"), register("bob"), create("ann"), cast("ann"))
    machine.read(WRONG)
    forgotten = machine.state.forgetting.counter

    set_back(machine)

    assert machine.do(cast("bob"), at_us=NOW) is Outcome.ELECTION_CLOSED
    extension = act("extend", ends=WRONG, name="budget")
    assert machine.do(extension, at_us=NOW) is Outcome.ELECTION_CLOSED
    assert machine.state.next_end_us() is None
    assert machine.state.forgetting.counter == forgotten


def test_an_election_that_the_wrong_time_opened_stays_open_and_never_ends_before_it_opened():
    machine = Machine()
    board = define(CHAIR, opens_us=END, ends_us=WRONG + HOUR, close_by_hand=True)
    machine.given(register("ann"), draft(board), announce(board))
    machine.read(WRONG)

    set_back(machine)

    assert view_of(machine.state, machine.election("board")).is_open
    assert machine.state.next_end_us() == WRONG + HOUR
    assert machine.do(vote("ann", [0]), at_us=NOW) is Outcome.ACCEPTED
    assert machine.do(act("close", name="board"), at_us=NOW) is Outcome.ACCEPTED
    assert machine.election("board").end_us == END


def test_an_election_that_the_wrong_time_did_not_reach_keeps_its_times():
    machine = Machine()
    board = define(CHAIR, opens_us=WRONG + HOUR, ends_us=WRONG + 2 * HOUR)
    machine.given(register("ann"), draft(board), announce(board))
    machine.read(WRONG)
    set_back(machine)
    assert machine.do(vote("ann", [0]), at_us=NOW) is Outcome.ELECTION_NOT_OPEN
    machine.read(WRONG + HOUR)
    assert machine.do(vote("ann", [0]), at_us=WRONG + HOUR) is Outcome.ACCEPTED


def test_rows_about_a_closed_election_are_not_dated_before_its_end():
    machine, board = Machine(), define(CHAIR, publish_by_hand=True)
    machine.given(register("ann"), draft(board), announce(board), vote("ann", [0]))
    machine.read(WRONG)
    rows_before = len(machine.state.audit_log)
    set_back(machine)

    machine.given(record_result(machine.state), act("publish", name="board"))
    machine.given(delete(machine.state), act("retention", seconds=0))

    assert row_times(machine, rows_before) == {
        "clock-back": NOW,
        "count": END,
        "publish": END,
        "delete": END,
        "retention": NOW,
    }


def test_setting_back_is_refused_unless_the_clock_is_ahead_and_a_repeat_changes_nothing():
    machine, command = Machine(), act("clock-back")
    machine.read(NOW + SECOND)
    assert machine.do(command, at_us=NOW) is Outcome.ACT_REFUSED
    machine.read(WRONG)
    assert machine.do(command, at_us=NOW) is Outcome.ACCEPTED
    machine.read(WRONG)
    assert machine.do(command, at_us=NOW) is Outcome.ACCEPTED
    assert machine.state.clock.now_us == WRONG


def test_a_batch_of_format_7_does_not_know_the_action():
    machine = Machine()
    machine.read(WRONG)
    outcomes = machine.batch(act("clock-back"), at_us=NOW, version=DataFormat.V7)
    assert outcomes == [Outcome.MALFORMED]
    assert machine.state.clock.now_us == WRONG


def test_an_expired_lease_stays_expired_and_a_running_one_keeps_its_time_left():
    def lease(name):
        held = StoreLease(name=name, holder=sha256(b"desk").digest()[:16])
        request = PutLeaseRequest(lease=held, duration_ms=60_000)
        return pb.Command(put_lease=request.SerializeToString())

    machine = Machine()
    machine.given(lease("expired"))
    machine.read(WRONG)
    assert machine.do(lease("running"), at_us=WRONG) is Outcome.ACCEPTED

    set_back(machine)

    running = machine.state.office.running_leases(NOW)
    assert {name: held.end_us for name, held in running.items()} == {"running": NOW + 60 * SECOND}


def test_meetings_times_in_the_future_move_back_with_the_clock():
    hall = Hall(begun=False)
    hall.read(WRONG)
    hall.batch(hall.act("meeting-begin"), check_in(1), at_us=NOON)
    frozen = hall.state.freeze()

    set_back(hall)

    assert hall.meeting.began_us == NOW
    assert hall.meeting.attendance.revision_at(NOW) == 1
    assert frozen.meetings[0].attendance.journal[0].at_us == WRONG, "a snapshot has changed"


def closed_by_the_wrong_time(**terms):
    election = SealedElection(**terms)
    election.begin()
    for name in election.voters:
        election.cast(name, [0])
    election.wait(WRONG)
    election.close()
    return election


def set_back_signed(election, to_us):
    election.now_us = to_us
    election.give(election.act("clock-back"))
    election.restart()


def open_and_count(election):
    for layer in (1, 2, 3):
        election.open(layer)
    election.count()


def confirm(election):
    command = election.about("confirm", hash=to_base64(election.counted.hash))
    return election.do(command, at_us=election.now_us)


def assert_passes_its_audit(election):
    election.attest(pb.Attest.KIND_FINAL)
    report = judged(election.files(), election)
    assert (report.findings, report.reached) == ([], "final")


def test_a_secret_ballot_that_the_wrong_time_closed_is_counted_and_passes_its_audit():
    election = closed_by_the_wrong_time()
    rows_before = len(election.state.audit_log)
    set_back_signed(election, OPENS)
    open_and_count(election)
    assert row_times(election, rows_before) == {"clock-back": OPENS, "outcome": ENDS}
    assert confirm(election) is Outcome.ACT_REFUSED, "complaints may still come"
    election.wait(ENDS + 60 * SECOND)
    assert confirm(election) is Outcome.ACCEPTED
    assert_passes_its_audit(election)


@pytest.mark.parametrize("complaints_s", [0, 60])
def test_a_time_for_complaints_that_ended_under_the_wrong_time_stays_over(complaints_s):
    election = closed_by_the_wrong_time(complaints_s=complaints_s)
    open_and_count(election)
    election.wait(WRONG + complaints_s * SECOND)
    set_back_signed(election, OPENS)
    assert confirm(election) is Outcome.ACCEPTED
    assert_passes_its_audit(election)


def test_a_secret_ballot_that_the_wrong_time_opened_takes_ballots_and_can_be_closed_by_hand():
    election = SealedElection(close_by_hand=True)
    election.begin()
    set_back_signed(election, NOW)
    assert progress_of(election.state, election.definition.e).stage(NOW) == SEALED_STAGE_OPEN
    for name in election.voters:
        assert election.cast(name, [0]) is Outcome.ACCEPTED
    election.give(election.about("close-early"))
    election.close()
    open_and_count(election)
    election.confirm()
    assert judged(election.files(), election).findings == []


@pytest.mark.parametrize("reading_us", [0, LATEST_US + 1])
def test_clock_is_not_set_back_to_a_reading_that_is_no_time(reading_us):
    machine = Machine()
    machine.read(WRONG)
    assert machine.do(act("clock-back"), at_us=reading_us) is Outcome.MALFORMED
    assert machine.state.clock.now_us == WRONG

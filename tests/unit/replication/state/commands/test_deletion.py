"""Deleting ballots: only when nothing needs them, and with the result kept."""

import json
import zlib

import pytest

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state import limits
from quorate_replication.state.commands.deletion import expire_us
from quorate_replication.state.commands.voting import rejection_after_deletion
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import dump
from support.sealed.election import SealedElection
from support.sealed.scenarios import annulled, differs
from support.state import meeting_state
from support.state.actions import (
    CHAIR,
    FEE,
    act,
    announce,
    define,
    delete,
    draft,
    expire,
    record_result,
    result_in,
    vote,
)
from support.state.state_commands import (
    END,
    HOUR,
    SECOND,
    Machine,
    cast,
    create,
    register,
    withdraw,
)

RECEIPT = b"the id on Ann's receipt"


def voted(*questions, answers=([0], [1]), **rules):
    """Return a machine with the open election "board", in which Ann and Bob have voted."""
    machine, definition = Machine(), define(*questions or [CHAIR], **rules)
    machine.given(register("ann"), register("bob"), draft(definition), announce(definition))
    machine.given(vote("ann", answers[0], request_id=RECEIPT), vote("bob", answers[1]))
    return machine


def counted(*questions, **more):
    machine = voted(*questions, **more)
    machine.read(END)
    machine.given(record_result(machine.state))
    return machine


def last_row(machine):
    row = json.loads(machine.state.audit_log.after(len(machine.state.audit_log) - 1, 1)[0])
    return row["what"], row["object"]


def test_deletion_drops_ballots_and_participation_and_keeps_the_result():
    machine = voted(revote=True)
    machine.given(vote("ann", [2]))
    machine.read(END)
    machine.given(record_result(machine.state))
    result, forgotten = result_in(machine.state), machine.state.forgetting.counter
    before = machine.state.freeze()
    machine.given(delete(machine.state))
    machine.restart()
    election = machine.election("board")
    assert zlib.decompress(election.deletion.result) == result
    assert (election.voted.voters, len(election.participation)) == (2, 0)
    assert not any(election.box.profiles)
    assert RECEIPT not in b"".join(dump(machine.state))
    assert RECEIPT in b"".join(dump(before)), "a snapshot under way is not changed"
    assert machine.state.forgetting.counter > forgotten
    assert last_row(machine) == ("delete", {"name": "board"})


def test_repeated_ballot_gets_election_deleted_even_if_its_voter_has_left():
    machine = counted()
    machine.given(register("ann", "guests", key=b"n" * 32), delete(machine.state))
    assert machine.do(vote("ann", [0], request_id=RECEIPT)) is Outcome.ELECTION_DELETED


def test_a_repeat_gets_the_first_answer_and_another_deletion_leaves_no_row():
    machine = counted()
    first = delete(machine.state)
    machine.given(first)
    rows, forgotten = len(machine.state.audit_log), machine.state.forgetting.counter
    assert machine.batch(first, delete(machine.state)) == [
        Outcome.ACCEPTED,
        Outcome.ELECTION_DELETED,
    ]
    assert (len(machine.state.audit_log), machine.state.forgetting.counter) == (rows, forgotten)


def test_deletion_is_refused_until_the_election_is_counted_and_its_tie_decided():
    machine = voted(FEE)
    assert machine.do(delete(machine.state, "other")) is Outcome.ELECTION_NOT_FOUND
    assert machine.do(delete(machine.state)) is Outcome.ELECTION_OPEN
    machine.read(END)
    assert machine.do(delete(machine.state)) is Outcome.ELECTION_OPEN
    machine.given(record_result(machine.state))
    assert machine.do(delete(machine.state)) is Outcome.AWAITS_CASTING_VOTE
    machine.given(act("casting-vote", name="board", question="fee", vote="yes"))
    machine.given(delete(machine.state))
    assert machine.election("board").box.casting_votes == {"fee": True}


def test_a_decided_motion_does_not_become_a_tie_of_no_ballots():
    machine = counted(FEE, answers=([0], [0]))
    machine.given(delete(machine.state))
    casting = act("casting-vote", name="board", question="fee", vote="no")
    assert machine.do(casting) is Outcome.NOT_TIED


@pytest.mark.parametrize(
    "spoil",
    [
        lambda _: zlib.compress(b"{}"),
        lambda kept: kept[:-1],
        lambda kept: kept + b"x",
        lambda _: b"?",
    ],
)
def test_only_the_committed_result_is_kept(spoil):
    machine = counted()
    command = delete(machine.state)
    command.act.kept.result = spoil(command.act.kept.result)
    assert machine.do(command) is Outcome.MALFORMED
    assert len(machine.election("board").participation) == 2


def test_an_older_format_deletes_nothing():
    machine = counted()
    commands = delete(machine.state), act("retention", seconds=1), expire(machine.state)
    assert set(machine.batch(*commands, version=DataFormat.V4)) == {Outcome.MALFORMED}


def test_a_deleted_election_can_be_published_and_cannot_be_withdrawn():
    machine = counted(publish_by_hand=True)
    machine.given(delete(machine.state))
    assert not machine.election("board").box.published
    machine.given(act("publish", name="board"))
    assert machine.do(withdraw("board")) is Outcome.ELECTION_DELETED


def test_a_simple_election_keeps_its_tally_and_the_courses_rejections():
    machine = Machine()
    machine.given(register("ann"), register("gus", "guests"), create("ann"), cast("ann"))
    machine.read(END)
    machine.given(delete(machine.state, "budget"))
    machine.restart()
    assert machine.state.summary_of(machine.election()).counts == (1, 0)
    assert not machine.election().participation
    bearers = [pb.Bearer(voter_name=name, key_version=1) for name in ("nobody", "gus", "ann")]
    assert [rejection_after_deletion(machine.state, "budget", each) for each in bearers] == [
        Outcome.INVALID_TOKEN,
        Outcome.GROUP_NOT_ALLOWED,
        Outcome.ELECTION_CLOSED,
    ]


def test_the_retention_period_needs_a_majority_of_the_clocks():
    machine = counted()
    machine.read(END + 2 * HOUR, "n1")
    machine.given(act("retention", seconds=3600))
    machine.restart()
    assert machine.do(expire(machine.state), at_us=END + 2 * HOUR) is Outcome.NOT_EXPIRED
    machine.read(END + HOUR - 1, "n2")
    assert machine.do(expire(machine.state), at_us=END + 2 * HOUR) is Outcome.NOT_EXPIRED
    machine.read(END + HOUR, "n2")
    machine.given(expire(machine.state))
    assert last_row(machine) == ("expire", {"name": "board"})
    assert machine.do(expire(machine.state)) is Outcome.ELECTION_DELETED


def test_nothing_expires_once_the_period_is_off_or_while_a_tie_is_open():
    machine = counted(FEE)
    machine.read(END + HOUR)
    machine.given(act("retention", seconds=1))
    assert machine.do(expire(machine.state)) is Outcome.AWAITS_CASTING_VOTE
    machine.given(act("casting-vote", name="board", question="fee", vote="no"))
    machine.given(act("retention", seconds=0))
    assert machine.do(expire(machine.state)) is Outcome.NOT_EXPIRED


def test_a_sealed_election_is_deleted_only_once_it_is_final():
    held = SealedElection()
    held.begin()
    for name in held.numbers:
        held.cast(name, [0])
    held.close()
    for layer in (1, 2, 3):
        held.open(layer)
    held.count()
    title, ballot = held.definition.title, held.ballots["ada"].cast
    assert held.do(held.act("delete", name=title), at_us=held.now_us) is Outcome.NOT_FINAL
    held.confirm()
    held.give(held.act("retention", seconds=60))
    assert expire_us(held.state, held.election(title)) == held.now_us + 60 * SECOND
    links = pb.PutRelay(election_id=held.definition.election_id, links=[bytes(32)])
    held.give(pb.Command(put_relay=links), held.act("delete", name=title))
    held.restart()
    assert ballot not in b"".join(dump(held.state))
    assert held.state.relays.freeze() == ()
    assert held.do(held.casting("ada", ballot)) is Outcome.ELECTION_DELETED
    assert held.do(differs(held, "ada")) is Outcome.ACT_REFUSED, "no ballot can be called missing"


def test_an_annulled_sealed_election_can_be_deleted():
    held = annulled()
    held.give(held.act("delete", name=held.definition.title))
    assert held.election(held.definition.title).annulled_because


def test_meetings_attendance_is_deleted_with_its_last_vote_and_the_totals_stay():
    hall = meeting_state.Hall()
    hall.arrive(1, 2)
    assert hall.proxy(3, 1) is Outcome.ACCEPTED
    for name in ("first", "second"):
        hall.open(name)
        hall.given(meeting_state.ballot(1, name))
        hall.close(name)
        hall.given(record_result(hall.state, name))
    hall.given(hall.put_vote("never held", meeting_state.motion()))
    assert hall.do(delete(hall.state, "first")) is Outcome.MEETING_NOT_ENDED
    presence = hall.election("first").presence
    hall.given(hall.act("meeting-end"), delete(hall.state, "first"))
    hall.restart()
    assert [bool(each.entitled) for each in hall.meeting.votes] == [False, True, False]
    assert hall.meeting.attendance.present == {1, 2}
    hall.given(delete(hall.state, "second"))
    hall.restart()
    assert (hall.meeting.attendance.journal, hall.meeting.requests) == ([], {})
    assert (hall.election("first").presence, hall.election("first").entitled) == (presence, b"")


def test_attendance_is_also_deleted_if_the_last_vote_is_withdrawn():
    hall = meeting_state.Hall()
    hall.arrive(1, 2)
    for name in ("held", "unused"):
        hall.open(name)
        hall.close(name)
        hall.given(record_result(hall.state, name))
    hall.given(hall.act("meeting-end"), delete(hall.state, "held"))
    forgotten = hall.state.forgetting.counter
    hall.given(withdraw("unused"))
    assert hall.meeting.is_attendance_deleted
    assert hall.meeting.attendance.journal == []
    assert hall.state.forgetting.counter > forgotten


def test_unknown_election_does_not_expire():
    machine = Machine()
    assert machine.do(expire(machine.state)) is Outcome.ELECTION_NOT_FOUND


def test_deletion_that_was_proposed_before_the_count_finds_the_election_open():
    machine = counted()
    assert machine.do(act("delete", name="board")) is Outcome.ELECTION_OPEN


def test_result_that_is_too_large_or_no_zlib_stream_is_not_kept(monkeypatch):
    machine = counted()
    command = delete(machine.state)
    command.act.kept.result = b"no zlib stream"
    assert machine.do(command) is Outcome.MALFORMED
    monkeypatch.setattr(limits, "MAX_KEPT_RESULT_BYTES", 10)
    assert machine.do(delete(machine.state)) is Outcome.MALFORMED


def test_open_election_without_a_definition_is_not_deleted():
    machine = Machine()
    machine.given(register("ann"), create("ann"), cast("ann"))
    assert machine.do(act("delete", name="budget")) is Outcome.ELECTION_OPEN

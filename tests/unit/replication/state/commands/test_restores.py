"""What the state remembers of a restore."""

from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state.commands.restores import MAX_RESTORES
from quorate_replication.state.election import Restore
from quorate_replication.state.outcome import Outcome
from support.sealed import SealedElection
from support.state.actions import act, announce, define, draft
from support.state.meeting_state import Hall
from support.state.state_commands import END, HOUR, NOON, Machine, cast, create, register, withdraw

LATE = END + HOUR


def note(to_us=NOON, at_us=LATE, until_us=0):
    return pb.Command(note_restore=pb.NoteRestore(to_us=to_us, at_us=at_us, open_until_us=until_us))


def restore(machine, command):
    assert machine.do(command, at_us=command.note_restore.at_us, by="") is Outcome.ACCEPTED
    machine.restart()


def test_only_elections_that_may_lack_ballots_keep_the_restore_and_get_more_time():
    machine, far = Machine(), LATE + 100 * HOUR
    machine.given(register("ann"), create("ann"), create("ann", "long", end_us=far))
    machine.given(create("ann", "over", end_us=NOON + 1), create("ann", "void"))
    machine.given(cast("ann", election="void"), withdraw("void"))
    coming = define(opens_us=far - HOUR, ends_us=far)
    machine.given(draft(coming), announce(coming))
    shared = machine.state.audit_log.shared_head

    restore(machine, note(NOON + 2, until_us=LATE + HOUR))
    hit = Restore(NOON + 2, LATE)
    assert {it.name: (it.restore, it.end_us) for it in machine.state.in_order()} == {
        "board": (None, far),
        "budget": (hit, LATE + HOUR),
        "long": (hit, far),
        "over": (None, NOON + 1),
        "void": (None, END),
    }
    assert machine.state.audit_log.shared_head == shared, "a record has changed"
    machine.read(LATE)
    assert machine.do(cast("ann"), at_us=LATE) is Outcome.ACCEPTED


def test_restore_is_not_noted_in_an_election_with_an_attested_board():
    town = SealedElection()
    town.begin()
    town.cast("ada", [0])
    town.close()
    town.give(note(town.now_us - HOUR, town.now_us))
    assert [each.restore for each in town.state.in_order()] == [None]


def test_an_officer_settles_only_the_restores_that_they_have_seen():
    machine = Machine()
    machine.given(register("ann"), create("ann"))
    for at_us in (NOON + 1, NOON + 2):
        restore(machine, note(at_us=at_us))
    machine.given(act("restore-done", restored=NOON), act("restore-done", restored=NOON + 1))
    assert machine.state.restores == (Restore(NOON, NOON + 2),)
    machine.given(act("restore-done", restored=NOON + 2))
    assert (machine.state.restores, machine.election().restore) == ((), Restore(NOON, NOON + 2))


def test_list_of_restores_is_bounded_and_rejects_invalid_times():
    machine = Machine()
    machine.given(*(note(at_us=LATE + each) for each in range(MAX_RESTORES + 1)))
    assert machine.do(note(until_us=2**62)) is Outcome.MALFORMED
    assert [len(machine.state.restores), machine.state.restores[0].at_us] == [
        MAX_RESTORES,
        LATE + 1,
    ]


def test_restore_is_noted_in_a_sealed_election_and_a_meetings_vote_but_extends_neither():
    town, hall = SealedElection(trustees=2), Hall(2)
    town.begin()
    hall.arrive(1)
    hall.open("fee")
    for machine in (town, hall):
        (election,) = machine.state.in_order()
        end_us = election.end_us
        restore(machine, note(NOON, NOON + 1, until_us=end_us + HOUR))
        (election,) = machine.state.in_order()
        assert (election.restore, election.end_us) == (Restore(NOON, NOON + 1), end_us)

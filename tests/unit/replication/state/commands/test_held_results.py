"""Elections that end before an officer has dealt with a restore: held, reopened or published."""

import json

import pytest

from quorate_common.data_format import DataFormat
from quorate_counting import Headcount
from quorate_node.application import queries
from quorate_node.application.meetings import find_roll_call, vote_message
from quorate_node.auth.audience import INSIDER
from quorate_node.services.elections import election_message
from quorate_proto.internal import command_pb2 as pb
from quorate_record.action_types import Publish, SettleRestore
from quorate_record.offline_votes import Papers
from quorate_replication.cluster_config import ClusterConfig, ClusterMember
from quorate_replication.state import snapshot
from quorate_replication.state.commands.restores import needs_format_10
from quorate_replication.state.election import Hold, Restore
from quorate_replication.state.outcome import Outcome
from support.state import actions
from support.state.actions import act, record_result, result_in
from support.state.electorate_state import Club, entry, rekey, with_login
from support.state.meeting_state import Hall
from support.state.paper_state import WAIT_S, done, mark, stack
from support.state.state_commands import (
    END,
    HOUR,
    MEMBERS,
    NOON,
    SECOND,
    Machine,
    create,
    register,
    unregister,
)

LATE = END + HOUR
NEW_END = LATE + 10 * HOUR
DEADLINE = END + WAIT_S * SECOND
ANN, BEN = 0, 1
NODES = tuple(ClusterMember(name, votes=True) for name in MEMBERS)


def restore(machine, *, to_us=NOON, at_us=LATE, version=DataFormat.V10):
    note = pb.Command(note_restore=pb.NoteRestore(to_us=to_us, at_us=at_us))
    assert machine.batch(note, at_us=at_us, by="", version=version) == [Outcome.ACCEPTED]
    machine.restart()


def held_club(weight_of_bob=1, **settings) -> Club:
    """Return a club whose backup has only Ada's vote for Ben, restored after the end."""
    club = Club(weight_of_bob)
    club.announce(**settings)
    assert club.vote("ada", BEN) is Outcome.ACCEPTED
    restore(club)
    club.read(LATE)
    club.restart()
    return club


def late(machine, command, at_us=LATE):
    return machine.do(command, at_us=at_us)


def ballot(name, choice, version=1):
    return with_login(actions.vote(name, [choice], version=version))


def reopen(ends_us=NEW_END, name="board"):
    return act("reopen", ends=ends_us, name=name)


def publish(name="board"):
    return act("publish", name=name)


def settle(at_us=LATE):
    return act("restore-done", restored=at_us)


def is_held(machine, name="board"):
    return machine.state.is_held(machine.election(name))


def counts(machine):
    return json.loads(result_in(machine.state))["questions"][0]["counts"]


def test_held_election_takes_no_result_and_shows_no_answers():
    club = held_club(roll_call=True, turnout="officers")

    assert is_held(club)
    assert late(club, record_result(club.state)) is Outcome.ELECTION_OPEN
    assert late(club, actions.delete(club.state)) is Outcome.ELECTION_OPEN
    assert len(find_roll_call(club.state, "board").answers) == 0
    shown = election_message(queries.find(club.state, "board", INSIDER))
    assert shown.held
    assert not shown.HasField("turnout")


def test_voters_own_election_ends_as_the_course_demands():
    machine = Machine()
    machine.given(register("ann"), create("ann"))
    restore(machine)
    machine.read(LATE)
    assert not is_held(machine, "budget")
    assert machine.state.summary_of(machine.election()).counts
    assert late(machine, reopen(name="budget")) is Outcome.NOT_HELD


def test_reopened_election_counts_each_voter_once_and_is_not_held_again():
    club = held_club()
    assert late(club, reopen(LATE)) is Outcome.END_TIME_PASSED
    command = reopen()
    assert late(club, command) is Outcome.ACCEPTED
    assert late(club, command) is Outcome.ACCEPTED
    assert late(club, reopen(NEW_END + 1)) is Outcome.NOT_HELD
    assert not club.state.uncounted

    club.restart()
    assert late(club, ballot("ada", ANN)) is Outcome.ALREADY_CAST
    assert late(club, ballot("bob", ANN)) is Outcome.ACCEPTED
    club.read(NEW_END)
    assert late(club, record_result(club.state), NEW_END) is Outcome.ACCEPTED
    assert club.election("board").box.published
    assert club.election("board").lacking == Headcount()
    assert counts(club) == [1, 1, 0]


def test_election_that_was_closed_by_hand_and_reopened_has_not_ended_early():
    club = Club()
    club.announce(close_by_hand=True)
    restore(club, at_us=NOON + 1)
    assert late(club, act("close", name="board"), NOON + 2) is Outcome.ACCEPTED
    assert late(club, reopen(END - 1), NOON + 3) is Outcome.ACCEPTED
    assert not queries.find(club.state, "board", INSIDER).corrections.closed_early


def test_reopening_keeps_the_forgetting_counter_equal_on_a_node_that_loads_a_snapshot():
    club = held_club()
    before = club.state.forgetting.counter
    assert late(club, reopen()) is Outcome.ACCEPTED
    loaded = snapshot.load(snapshot.dump(club.state))
    assert club.state.forgetting.counter == loaded.forgetting.counter == before
    club.read(NEW_END)
    assert club.state.forgetting.counter > before


def test_changed_ballot_replaces_the_first_one_after_reopening():
    club = held_club(revote=True)
    assert late(club, reopen()) is Outcome.ACCEPTED
    assert late(club, ballot("ada", ANN)) is Outcome.ACCEPTED
    club.read(NEW_END)
    assert counts(club) == [1, 0, 0]
    assert not club.election("board").box.answers


def test_publishing_counts_everybody_without_a_ballot_and_forgets_who_answered_what():
    club = held_club(weight_of_bob=5, weighted=True, revote=True, publish_by_hand=True)
    before = club.state.forgetting.counter
    assert late(club, publish()) is Outcome.ACCEPTED
    assert not club.election("board").box.answers
    assert club.state.forgetting.counter > before
    assert late(club, reopen()) is Outcome.NOT_HELD
    assert late(club, publish()) is Outcome.ACCEPTED

    assert late(club, record_result(club.state)) is Outcome.ACCEPTED
    assert club.election("board").box.published
    assert late(club, actions.delete(club.state)) is Outcome.ACCEPTED
    club.restart()
    assert club.election("board").lacking == Headcount(2, 6)


def test_tie_beside_lost_ballots_takes_no_casting_vote():
    machine = Machine()
    motion = actions.define(actions.FEE)
    machine.given(*map(register, ("ann", "bob", "cyd")))
    machine.given(actions.draft(motion), actions.announce(motion))
    machine.given(actions.vote("ann", [0]), actions.vote("bob", [1]))
    restore(machine)
    machine.read(LATE)
    assert late(machine, publish()) is Outcome.ACCEPTED
    assert late(machine, record_result(machine.state)) is Outcome.ACCEPTED
    casting_vote = act("casting-vote", name="board", question="fee", vote="yes")
    assert late(machine, casting_vote) is Outcome.NOT_TIED


def test_dealing_with_the_restore_frees_only_an_election_that_is_still_open():
    in_time = Club()
    in_time.announce()
    restore(in_time, at_us=NOON + 1)
    assert late(in_time, settle(NOON + 1), NOON + 2) is Outcome.ACCEPTED
    in_time.read(LATE)
    assert not is_held(in_time)

    too_late = held_club()
    assert late(too_late, settle()) is Outcome.ACCEPTED
    too_late.restart()
    assert is_held(too_late)


def test_election_stays_held_if_the_new_clusters_clock_has_yet_to_reach_its_end():
    club = Club()
    club.announce()
    restore(club)
    assert late(club, settle()) is Outcome.ACCEPTED
    assert not club.is_closed("board")
    club.read(LATE)
    assert is_held(club)


def test_second_restore_keeps_a_hold_and_holds_a_reopened_election_again():
    club = held_club()
    restore(club, to_us=LATE + 1, at_us=LATE + 2)
    assert is_held(club)
    assert club.election("board").restore == Restore(NOON, LATE)

    assert late(club, reopen()) is Outcome.ACCEPTED
    restore(club, to_us=LATE + 3, at_us=NEW_END)
    club.read(NEW_END)
    assert is_held(club)


def test_election_that_closes_because_all_have_voted_lacks_no_ballot():
    club = Club()
    club.announce(close_when_all_voted=True)
    restore(club, at_us=NOON + 1)
    for name in ("ada", "bob", "cyd"):
        assert late(club, ballot(name, ANN), NOON + 2) is Outcome.ACCEPTED
    assert club.is_closed("board")
    assert not is_held(club)
    assert is_held(held_club(close_when_all_voted=True))


def test_officers_repeat_lost_corrections_while_it_is_held():
    club = held_club(latecomers=1)
    assert club.change(rekey("bob", 2), at_us=LATE) is Outcome.ACCEPTED
    assert club.change(rekey("ada", 1), at_us=LATE) is Outcome.HAS_CAST
    assert club.change(entry("dan", 4), names=["dan"], at_us=LATE) is Outcome.ACCEPTED
    assert late(club, publish()) is Outcome.ACCEPTED
    assert club.election("board").lacking.voters == 3
    assert club.election("board").corrections.added == 1


def test_voters_of_the_roll_stay_eligible_and_unerased_until_the_reopened_election_ends():
    machine = Machine()
    definition = actions.define(actions.CHAIR)
    machine.given(*map(register, ("ann", "bob", "cyd")))
    machine.given(actions.draft(definition), actions.announce(definition))
    machine.given(actions.vote("ann", [BEN]), unregister("ann"), unregister("bob"))
    restore(machine)
    machine.read(LATE)
    assert late(machine, actions.erase("ann")) is Outcome.VOTER_IN_ELECTION

    assert late(machine, reopen()) is Outcome.ACCEPTED
    machine.restart()
    assert late(machine, register("dan")) is Outcome.ACCEPTED
    machine.read(NEW_END)
    assert machine.election("board").eligible.final.voters == 4


def test_election_that_awaits_paper_is_reopened_with_its_marks():
    club = Club()
    club.announce(paper_s=WAIT_S)
    club.given(mark(2))
    restore(club, at_us=END + 1)
    club.read(END + 1)
    assert is_held(club)
    assert late(club, publish(), END + 1) is Outcome.ELECTION_OPEN

    assert late(club, reopen(), END + 1) is Outcome.ACCEPTED
    assert late(club, ballot("bob", ANN)) is Outcome.ON_PAPER
    assert late(club, ballot("ada", ANN)) is Outcome.ACCEPTED
    club.read(NEW_END)
    assert late(club, stack(Papers(b"[[1]]")), NEW_END) is Outcome.ACCEPTED
    assert late(club, done(1, 1), NEW_END) is Outcome.ACCEPTED
    assert counts(club) == [1, 1, 0]
    assert not is_held(club)


@pytest.mark.parametrize("have_tellers_finished", [True, False])
def test_election_that_can_have_lost_only_papers_is_held_at_their_deadline(have_tellers_finished):
    club = Club()
    club.announce(paper_s=WAIT_S)
    club.read(END)
    restore(club, to_us=END + 1, at_us=END + 2)
    assert not is_held(club)
    if have_tellers_finished:
        assert late(club, done(0, 0), END + 3) is Outcome.ACCEPTED
    club.read(DEADLINE)
    assert is_held(club) != have_tellers_finished


def test_meetings_vote_is_held_and_published_but_not_reopened():
    hall = Hall(2)
    hall.arrive(1)
    hall.open("fee")
    (election,) = hall.state.in_order()
    after_us = election.end_us + 1
    restore(hall, at_us=after_us)
    hall.read(after_us)
    _, vote = hall.state.meetings.find_vote("fee")
    assert vote_message(hall.state, vote).held
    assert late(hall, reopen(name="fee"), after_us) is Outcome.NOT_HELD
    assert late(hall, publish("fee"), after_us) is Outcome.ACCEPTED
    assert hall.election("fee").lacking.voters == 1


def held_in_format_9(**settings) -> Club:
    club = Club()
    club.announce(**settings)
    assert club.vote("ada", BEN) is Outcome.ACCEPTED
    restore(club, version=DataFormat.V9)
    club.read(LATE)
    return club


def test_format_9_stores_no_hold_and_keeps_its_outcomes():
    club = held_in_format_9()
    assert club.election("board").hold is Hold.NONE
    assert is_held(club)
    assert needs_format_10(club.state, Publish("board"), LATE)
    assert needs_format_10(club.state, SettleRestore(LATE), LATE)

    commands = reopen(), publish(), record_result(club.state)  # the last as from a node of 0.7
    outcomes = club.batch(*commands, at_us=LATE, version=DataFormat.V9)
    assert outcomes == [Outcome.MALFORMED, Outcome.NOT_BY_HAND, Outcome.ACCEPTED]
    assert not is_held(club)


def test_hold_of_format_9_is_stored_with_format_10_and_counts_no_changed_ballot_twice():
    club = held_in_format_9(revote=True)
    club.state.set_cluster_config(ClusterConfig(NODES, format=DataFormat.V10))
    assert club.election("board").hold is Hold.DUE
    assert late(club, reopen()) is Outcome.ACCEPTED
    assert late(club, ballot("ada", ANN)) is Outcome.ALREADY_CAST
    club.read(NEW_END)
    assert counts(club) == [0, 1, 0]

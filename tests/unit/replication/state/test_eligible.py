"""Electorates across the change to format 5, and those of sealed elections."""

import pytest

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.roll import Remove
from quorate_replication.cluster_config import ClusterConfig, ClusterMember
from quorate_replication.state.snapshot import digest
from support.sealed import SealedElection
from support.state.state_commands import END, MEMBERS, Machine, cast, create, register, unregister


def size(machine, name="budget"):
    return machine.state.eligible.size(machine.election(name)).voters


def in_format_4(*commands):
    machine = Machine()
    machine.state.set_cluster_config(
        ClusterConfig(tuple(map(ClusterMember, MEMBERS)), 1, DataFormat.V5 - 1)
    )
    outcomes = machine.batch(*commands, version=DataFormat.V5 - 1)
    assert all(outcome.is_acceptance for outcome in outcomes)
    return machine


def test_batches_of_format_4_give_the_digest_of_the_release_with_that_format():
    machine = in_format_4(
        register("ann", request_id=b"1"),
        register("bob", request_id=b"2"),
        create("ann", request_id=b"3"),
        cast("bob", request_id=b"4"),
        unregister("bob", request_id=b"5"),
    )
    released = "586678797c6a0c291a608ada14199eaf5f79d08717787c95aa2f572039147db1"
    assert digest(machine.state).hex() == released


def test_election_open_at_the_upgrade_counts_departed_voters_who_had_voted():
    voters = map(register, ("ann", "bob", "cyn"))
    machine = in_format_4(*voters, create("ann"), cast("bob"), unregister("bob"))
    machine.given(unregister("cyn"))
    assert size(machine) == 3
    machine.restart()
    machine.given(register("bob"))
    assert size(machine) == 3


def test_an_election_that_ended_before_the_upgrade_stops_following_the_roll():
    voters = map(register, ("ann", "bob"))
    machine = in_format_4(*voters, create("ann"), cast("ann"), cast("bob"), unregister("bob"))
    for member in MEMBERS:
        machine.batch(at_us=END, by=member, version=DataFormat.V5 - 1)
    machine.restart()
    machine.given(register("cyn"), register("dee"))
    assert size(machine) == 2, "never fewer than have voted"


@pytest.mark.parametrize(("late_roll", "entitled"), [(False, 2), (True, 4)])
def test_sealed_election_counts_as_eligible_only_voters_whose_ballots_it_accepts(
    late_roll, entitled
):
    town = SealedElection({"ann": 1, "bob": 1}, late_roll=late_roll)

    def add(name, weight=1):
        town.voters[name], town.versions[name] = weight, 1
        town.numbers[name] = len(town.voters)
        town.give(town.roll_batch(town.add(name), names=[name]))
        town.taken()

    town.give(register("on no signed roll", "members"))
    town.enroll()
    town.freeze()
    town.define()
    town.accept()
    add("before the announcement")
    town.announce()
    town.attest(pb.Attest.KIND_ANNOUNCED)
    town.wait(town.definition.opens_us)
    town.restart()
    add("while it is open")
    add("of a weight that it lacks", 7)
    assert size(town, town.definition.title) == entitled
    town.close()
    add("after the end")
    town.give(town.roll_batch(Remove(1)))
    town.restart()
    assert size(town, town.definition.title) == entitled

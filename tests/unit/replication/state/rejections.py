"""A helper for the tests of commands that the state machine must reject."""

from quorate_common.data_format import LATEST_FORMAT
from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state.commands.sealed import explain_refusal
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest
from support.state.state_commands import NOON, Machine


def rejection_of(machine: Machine, command: pb.Command, version: int = LATEST_FORMAT) -> Outcome:
    """Apply a command, check that the state is unchanged, and return the outcome.

    Since nothing changes, several tests can share one machine.
    """
    now_us = getattr(machine, "now_us", NOON)
    machine.read(now_us, "n1")
    before = digest(machine.state)
    (outcome,) = machine.batch(command, at_us=now_us, version=version)
    assert digest(machine.state) == before
    return outcome


def why_refused(machine: Machine, command: pb.Command) -> str:
    """Check that an action gets ACT_REFUSED, and return the explanation that the officer gets."""
    assert rejection_of(machine, command) is Outcome.ACT_REFUSED
    return explain_refusal(machine.state, command.act, getattr(machine, "now_us", NOON))

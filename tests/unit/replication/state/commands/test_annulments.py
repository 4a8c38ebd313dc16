"""What the state knows of an annulment, and which results it keeps."""

import pytest

from quorate_common.data_format import DataFormat
from quorate_replication.state import limits
from quorate_replication.state.commands.annulments import annulment_of, is_published
from quorate_replication.state.outcome import Outcome
from support.state.actions import CHAIR, act, announce, define, draft, record_result, vote
from support.state.state_commands import END, NOON, Machine, cast, create, register, withdraw

KEPT = b"the node's bytes"


def closed_election(machine=None, **settings):
    machine = machine or Machine()
    definition = define(CHAIR, close_by_hand=True, **settings)
    machine.given(register("ann"), draft(definition), announce(definition), vote("ann", [0]))
    machine.given(act("close", name="board"))
    return machine


def counted_election(**settings):
    machine = closed_election(**settings)
    machine.given(record_result(machine.state))
    return machine


def annul(kept=KEPT):
    command = act("annul", name="board", reason="A mistake")
    command.act.officer = "Otto"
    command.act.kept.annulled = kept
    return command


def annulment(machine, name="board"):
    return annulment_of(machine.state, machine.election(name))


def test_result_and_officer_outlast_a_deletion_and_a_snapshot():
    machine = counted_election()
    assert annulment(machine) is None
    machine.given(annul(), act("delete", name="board"))
    machine.restart()
    known = annulment(machine)
    assert (known.was_counted, known.was_published, known.result) == (True, True, KEPT)
    assert (known.row.officer, known.row.at_us) == ("Otto", NOON)


def test_annulment_before_format_10_is_known_without_its_result():
    machine = counted_election()
    assert machine.batch(annul(), version=DataFormat.V9) == [Outcome.ANNULLED]
    machine.restart()
    known = annulment(machine)
    assert (known.was_counted, known.was_published, known.result) == (True, True, b"")
    assert known.row.officer == "Otto"


def test_unpublished_result_is_known_to_be_counted_and_never_shown():
    machine = counted_election(publish_by_hand=True)
    assert not is_published(machine.state, machine.election("board"))
    machine.given(annul())
    known = annulment(machine)
    assert (known.was_counted, known.was_published, known.result) == (True, False, b"")


def test_count_of_a_removed_election_of_the_same_name_is_not_taken_for_its_own():
    machine = Machine()
    empty = define(CHAIR, close_by_hand=True)
    machine.given(draft(empty), announce(empty), act("close", name="board"))
    machine.given(record_result(machine.state), annul())
    closed_election(machine).given(annul(kept=b""))
    assert not annulment(machine).was_counted


def test_second_annulment_replaces_nothing():
    machine = counted_election()
    machine.given(annul())
    assert machine.do(annul(kept=b"another")) is Outcome.ELECTION_ANNULLED
    assert annulment(machine).result == KEPT


def test_oversized_result_does_not_prevent_the_annulment():
    machine = counted_election()
    machine.given(annul(kept=bytes(limits.MAX_KEPT_RESULT_BYTES + 1)))
    assert annulment(machine).result == b""


@pytest.mark.parametrize("has_ended", [False, True])
def test_voters_own_election_counts_as_counted_once_it_has_ended(has_ended):
    machine = Machine()
    machine.given(register("ann"), create("ann"), cast("ann"))
    now_us = END + 1 if has_ended else NOON
    machine.read(now_us)
    command = withdraw()
    command.by = b"b" * 16
    assert machine.do(command, at_us=now_us) is Outcome.ANNULLED
    assert annulment(machine, "budget").was_counted == has_ended

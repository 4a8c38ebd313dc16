"""The refusals that keep a set's parts in step. The cluster is a stand-in."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from quorate_client import (
    ActionOutcome,
    ActionResult,
    ElectionSet,
    ElectionState,
    LocalError,
)
from quorate_office.elections import deleting
from quorate_office.mail.audience import require_own_mail
from quorate_office.mail.queue import Kind
from quorate_office.refusal import Refused
from quorate_office.votes.steps import for_each_part, require_announced, require_whole
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election
from quorate_record.election_sets import Part, SetTerms

COMMON = Part("congress (all)", b"a" * 16, bytes(32))
NORTH = Part("congress (north)", b"n" * 16, bytes(32))
CONGRESS = ElectionSet("congress", SetTerms(b"s" * 16, "Congress", (COMMON, NORTH)), parts=())
NORTH_ALONE = Vote.of_election(Election(name=NORTH.name, part_of="congress"))


def test_step_for_the_whole_set_is_refused_for_one_part():
    with pytest.raises(Refused, match="this is a part of congress"):
        require_whole(NORTH_ALONE)


def test_set_is_refused_while_a_part_is_not_announced():
    require_announced(Vote.of_set(CONGRESS))
    with pytest.raises(Refused, match="1 of its 2 ballots are missing"):
        require_announced(Vote.of_set(replace(CONGRESS, unannounced=(NORTH.name,))))


def test_mail_for_the_whole_set_is_refused_for_one_part():
    require_own_mail(Vote.of_set(CONGRESS), Kind.INVITATION)
    with pytest.raises(LocalError, match="send the whole election's mail instead"):
        require_own_mail(NORTH_ALONE, Kind.INVITATION)


def test_step_stops_at_the_first_part_that_refuses_it():
    parts = [Election(name=COMMON.name), Election(name=NORTH.name)]
    step = Mock(return_value=ActionResult(ActionOutcome.ACT_REFUSED))
    assert for_each_part(Vote.of_set(CONGRESS), parts, step).outcome == ActionOutcome.ACT_REFUSED
    assert step.call_count == 1
    step = Mock(return_value=ActionResult(ActionOutcome.DONE))
    assert for_each_part(Vote.of_set(CONGRESS), parts, step).outcome == ActionOutcome.DONE
    assert step.call_count == 2


def test_no_ballots_are_deleted_while_a_part_is_being_counted(tmp_path):
    finished = Election(name=COMMON.name, state=ElectionState.PUBLISHED, finish_time={})
    counting = Election(name=NORTH.name, state=ElectionState.CLOSED)
    congress = Vote.of_set(replace(CONGRESS, parts=(finished, counting)))
    client = Mock()
    client.delete_election.return_value = ActionResult(ActionOutcome.ELECTION_OPEN)
    assert deleting.delete(client, tmp_path, congress).outcome == ActionOutcome.ELECTION_OPEN
    client.delete_election.assert_called_once_with(NORTH.name, act_id=None)

    counting.finish_time.SetInParent()
    deleting.delete(client, tmp_path, congress)
    client.delete_election.assert_called_with(COMMON.name, act_id=None)

"""Who learns that an election or a meeting was removed, and for how long."""

from dataclasses import replace

import grpc
import pytest

from quorate_common.data_format import DataFormat
from quorate_node.auth.officers import REGISTRAR
from quorate_node.services.elections import ElectionService
from quorate_proto.v1 import election_pb2 as pb
from quorate_replication.state import limits
from quorate_replication.state.snapshot import digest
from support.fakes.lone_node import (
    OFFICERS,
    Caller,
    LoneNode,
    board_election,
    expect_status,
    hidden_board,
)
from support.state import actions
from support.state.electorate_state import ID, READ_TOKEN, lookup_of
from support.state.meeting_state import TERMS, Hall, put_meeting
from support.state.state_commands import Machine, create, register, withdraw

REASON = "A candidate is missing"


def annul(name: str = "board"):
    return actions.act("annul", name=name, reason=REASON)


@pytest.fixture
def node() -> LoneNode:
    """A restarted node whose election "board" was for members only, and is removed."""
    club = hidden_board()
    club.given(annul())
    before = digest(club.state)
    club.restart()
    assert digest(club.state) == before
    return LoneNode(club)


async def get_removal(node: LoneNode, *roles: str, **fields) -> pb.Removal:
    service = ElectionService(node.application, OFFICERS)
    response = await service.GetRemoval(pb.GetRemovalRequest(**fields), Caller(*roles))
    return response.removal


async def refusal(node: LoneNode, **fields) -> str:
    service = ElectionService(node.application, OFFICERS)
    status = await expect_status(service.GetRemoval, pb.GetRemovalRequest(**fields))
    assert status.code is grpc.StatusCode.NOT_FOUND
    return status.message


async def test_members_and_officers_learn_the_reason(node):
    proofs = [
        {"name": "board", "code_lookup": lookup_of("ada")},
        {"code_lookup": lookup_of("bob")},
        {"name": "board", "read_token": READ_TOKEN},
        {"name": "board", "token": node.token("ada", electorate=ID)},
        {"name": "board", "token": node.token("cyd")},
    ]
    for proof in proofs:
        assert (await get_removal(node, **proof)).annulled_because == REASON
    assert (await get_removal(node, REGISTRAR, name="board", as_officer=True)).name == "board"


async def test_outsiders_get_the_answer_for_an_unknown_name(node):
    unknown = await refusal(node, name="other")
    attempts = [
        {},
        {"as_officer": True},
        {"code_lookup": lookup_of("zed")},
        {"read_token": b"x" * 32},
        {"token": node.token("zed")},
        {"token": node.token("ada", electorate=b"o" * 16)},
    ]
    for attempt in attempts:
        assert await refusal(node, name="board", **attempt) == unknown
    assert await refusal(node, code_lookup=lookup_of("zed")) == unknown


async def test_anybody_learns_why_a_public_election_is_gone():
    machine = board_election("ann")
    machine.given(annul())
    assert (await get_removal(LoneNode(machine), name="board")).annulled_because == REASON


def test_removal_names_no_voter_and_keeps_no_lookup_key(node):
    record = node.machine.state.removals.get("board").save().SerializeToString()
    assert b"ada" not in record.lower()
    assert lookup_of("ada")[:8] not in record


def test_removal_is_forgotten_when_its_name_is_used_again(node):
    node.machine.given(create("cyd", "board"))
    assert not list(node.machine.state.removals)


def test_older_format_keeps_no_removal():
    machine = board_election("ann")
    [outcome] = machine.batch(annul(), version=DataFormat.V8)
    assert outcome.is_acceptance
    assert not list(machine.state.removals)


def test_oldest_removal_is_forgotten_at_the_limit(monkeypatch):
    monkeypatch.setattr(limits, "MAX_REMOVALS", 2)
    machine = Machine()
    machine.given(register("ann"))
    for name in "abc":
        machine.given(create("ann", name), withdraw(name))
    assert [removal.name for removal in machine.state.removals] == ["b", "c"]


def test_electorate_above_the_limit_keeps_the_reason_without_its_codes(monkeypatch):
    monkeypatch.setattr(limits, "MAX_REMOVED_CODES", 2)
    club = hidden_board()
    club.given(annul())
    assert club.state.removals.get("board").code_count == 0


@pytest.mark.parametrize("has_ended", [False, True])
def test_deleted_meeting_is_cancelled_unless_it_took_place(has_ended):
    hall = Hall(members=3)
    if has_ended:
        hall.given(hall.act("meeting-end"))
    hall.given(put_meeting(None, replaces=hall.meeting.terms))
    assert (hall.state.removals.get("agm") is None) == has_ended
    hall.given(put_meeting(replace(TERMS, meeting_id=b"n" * 16)))
    assert not list(hall.state.removals)

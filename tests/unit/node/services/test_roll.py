"""Requests about the roll that are refused, and what only a registrar or an officer may see."""

import grpc
import pytest

from quorate_node.auth.officers import OPERATOR, REGISTRAR
from quorate_node.services.roll import RollService
from quorate_proto.signing.erasure import MAX_SPELLINGS
from quorate_proto.signing.roll import MAX_LISTED_NUMBERS
from quorate_proto.v1 import roll_pb2 as pb
from support.clubs.registrar import CLUSTER, public
from support.fakes.lone_node import (
    OFFICERS,
    REQUEST_ID,
    Caller,
    LoneNode,
    board_election,
    expect_status,
)
from support.state import actions
from support.state.electorate_state import Club

TOO_MANY = MAX_LISTED_NUMBERS + 1
SHORT_ELECTORATE = "electorate: must have 16 bytes, not 1"
SHORT_ID = "request_id: must have 16 to 64 bytes"


def service_of(node: LoneNode) -> RollService:
    return RollService(node.application, OFFICERS)


@pytest.mark.parametrize(
    ("method", "fields", "message"),
    [
        ("GetVoter", {"name": "unknown"}, "the roll has no voter of this name"),
        ("GetRollHead", {"electorate": b"x"}, SHORT_ELECTORATE),
        ("ListRollLog", {"electorate": b"x"}, SHORT_ELECTORATE),
        ("ListVoters", {"electorate": b"x"}, SHORT_ELECTORATE),
        ("ListVoters", {"numbers": [1] * TOO_MANY}, "numbers: may have at most"),
        ("ListVoters", {"names": ["ann"] * TOO_MANY}, "names: may have at most"),
        ("PlanErasure", {"spellings": ["a"] * (MAX_SPELLINGS + 1)}, "spellings: may have at most"),
        ("PutRollBatch", {"request_id": b"1"}, SHORT_ID),
        ("RegisterVoter", {"request_id": b"1", "name": "ann", "group": "staff"}, SHORT_ID),
        ("RegisterVoter", {"name": "ann ", "group": "staff"}, "begins or ends with a space"),
        ("UnregisterVoter", {"request_id": b"1"}, SHORT_ID),
    ],
)
async def test_invalid_request_is_refused(method, fields, message):
    request = getattr(pb, f"{method}Request")(**fields)
    status = await expect_status(
        getattr(service_of(LoneNode()), method), request, Caller(REGISTRAR)
    )
    assert message in status.message


async def test_registration_of_a_new_voter_only_replaces_nobody_and_can_be_repeated():
    service = service_of(LoneNode())
    request = pb.RegisterVoterRequest(
        request_id=REQUEST_ID, name="ann", group="staff", public_key=public("ann"), only_new=True
    )
    for _ in range(2):
        response = await service.RegisterVoter(request, Caller(REGISTRAR))
        assert response.outcome == pb.REGISTER_VOTER_OUTCOME_REGISTERED

    request.request_id = b"o" * 16
    response = await service.RegisterVoter(request, Caller(REGISTRAR))
    assert response.outcome == pb.REGISTER_VOTER_OUTCOME_NAME_TAKEN


async def test_only_a_registrar_sees_who_has_voted():
    machine = board_election("ann", "bob")
    machine.given(actions.vote("bob", [0]))
    service = service_of(LoneNode(machine))
    request = pb.ListVotersRequest(voted_in="board")
    status = await expect_status(service.ListVoters, request, Caller(OPERATOR))
    assert status.code is grpc.StatusCode.PERMISSION_DENIED

    response = await service.ListVoters(request, Caller(REGISTRAR))
    assert response.only_voted
    assert [voter.name for voter in response.voters] == ["bob"]


async def test_anonymous_caller_gets_only_the_cluster_id_of_the_rolls_head():
    service = service_of(LoneNode(Club()))
    response = await service.GetRollHead(pb.GetRollHeadRequest(), Caller())
    assert response == pb.GetRollHeadResponse(cluster=CLUSTER)


async def test_malformed_details_of_a_voter_are_refused():
    request = pb.PutVoterDetailsRequest(voters=[{"number": 101, "code_lookup": b"short"}])
    method = service_of(LoneNode(Club())).PutVoterDetails
    status = await expect_status(method, request, Caller(REGISTRAR))
    assert status.message == "the request is malformed"

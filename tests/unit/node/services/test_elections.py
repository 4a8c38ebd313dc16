"""What the election service refuses, and what it shows only to officers."""

from types import SimpleNamespace

import grpc
import pytest

from quorate_node.auth.officers import OPERATOR, REGISTRAR
from quorate_node.services.elections import ElectionService, _missing_papers_message
from quorate_proto.v1 import election_pb2 as pb
from support.fakes.lone_node import (
    FORGED_TOKEN,
    OFFICERS,
    REQUEST_ID,
    Caller,
    LoneNode,
    board_election,
    expect_status,
    finish_board,
    hidden_board,
)
from support.state import actions
from support.state.electorate_state import ID, READ_TOKEN


def service_of(node: LoneNode) -> ElectionService:
    return ElectionService(node.application, OFFICERS)


@pytest.fixture(scope="module")
def hidden() -> LoneNode:
    """A node with the hidden election "board". No test changes it."""
    return LoneNode(hidden_board())


@pytest.mark.parametrize("name", ["board", "unknown"])
async def test_hidden_election_is_not_found_like_an_unknown_one(hidden, name):
    service = service_of(hidden)
    for status in (
        await expect_status(service.GetElection, pb.GetElectionRequest(name=name)),
        await expect_status(service.WatchElection, pb.WatchElectionRequest(name=name)),
    ):
        assert status.code is grpc.StatusCode.NOT_FOUND
        assert "there is no election of that name, or it is for members only" in status.message


@pytest.mark.parametrize(
    ("roles", "is_asked_for", "names"),
    [((), True, []), ((OPERATOR,), False, []), ((OPERATOR,), True, ["board"])],
)
async def test_hidden_election_is_listed_only_for_an_officer_who_asks(
    hidden, roles, is_asked_for, names
):
    request = pb.ListElectionsRequest(include_members_only=is_asked_for)
    response = await service_of(hidden).ListElections(request, Caller(*roles))
    assert [election.name for election in response.elections] == names


@pytest.mark.parametrize(("roles", "has_turnout"), [((), False), ((OPERATOR,), True)])
async def test_turnout_of_an_open_election_is_shown_only_to_officers(hidden, roles, has_turnout):
    request = pb.GetElectionRequest(name="board", read_token=READ_TOKEN)
    response = await service_of(hidden).GetElection(request, Caller(*roles))
    assert response.election.HasField("turnout") == has_turnout


@pytest.mark.parametrize(
    ("roles", "outcome"),
    [
        ((), pb.GET_RESULTS_OUTCOME_NOT_PUBLISHED),
        ((OPERATOR,), pb.GET_RESULTS_OUTCOME_NOT_PUBLISHED),
        ((REGISTRAR,), pb.GET_RESULTS_OUTCOME_AVAILABLE),
    ],
)
async def test_unpublished_result_is_shown_only_to_a_registrar(roles, outcome):
    async def count(name):
        return actions.result_in(node.machine.state, name)

    node = LoneNode(board_election(publish_by_hand=True))
    node.application.results.counter.result = count
    finish_board(node.machine)
    response = await service_of(node).GetResults(pb.GetResultsRequest(name="board"), Caller(*roles))
    assert response.outcome == outcome


async def test_warnings_about_the_rolls_groups_need_a_login_to_the_roll(hidden):
    service = service_of(hidden)
    request = pb.FindSlipsRequest(groups=["nobody"], choices=["yes", "no"])
    for token in (FORGED_TOKEN, hidden.token("ada", key_version=9)):
        request.token = token
        status = await expect_status(service.FindSlips, request)
        assert status.code is grpc.StatusCode.UNAUTHENTICATED

    request.token = hidden.token("ada", electorate=ID)
    assert not (await service.FindSlips(request, Caller())).warnings
    request.token = hidden.token("ada")
    assert (await service.FindSlips(request, Caller())).warnings


async def test_groups_cannot_create_elections_beside_officers_alone():
    request = pb.SetCreatorsRequest(request_id=REQUEST_ID, groups=["staff"], officers_alone=True)
    status = await expect_status(service_of(LoneNode()).SetCreators, request, Caller(REGISTRAR))
    assert status.message == "groups: must be empty when officers alone create elections"


@pytest.mark.parametrize(
    "method", ["CreateElection", "ExtendElection", "WithdrawElection", "SetCreators"]
)
async def test_change_with_a_guessable_request_id_is_refused(method):
    request = getattr(pb, f"{method}Request")(request_id=b"1")
    service = service_of(LoneNode())
    status = await expect_status(getattr(service, method), request, Caller(REGISTRAR))
    assert "request_id: must have 16 to 64 bytes" in status.message


async def test_new_election_with_an_illegible_name_is_refused():
    node = LoneNode(board_election("ann"))
    request = pb.CreateElectionRequest(
        request_id=REQUEST_ID, token=node.token("ann"), name="lunch ", groups=["staff"]
    )
    status = await expect_status(service_of(node).CreateElection, request)
    assert status.message == "the name 'lunch ' begins or ends with a space"


def test_missing_papers_are_reported_only_if_their_weight_is_known():
    unknown = SimpleNamespace(missing_weight=None, has_uncounted_paper=False)
    known = SimpleNamespace(missing_weight=3, has_uncounted_paper=False)
    assert _missing_papers_message(unknown) is None
    assert _missing_papers_message(known) == pb.Paper.Missing(confirmed=True, weight=3)

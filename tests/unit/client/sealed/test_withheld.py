"""Asking for the questions that missing ballots leave undecided."""

import pytest

from quorate_client import GetResultsOutcome, LocalError
from quorate_proto.v1.election_pb2 import (
    GetElectionRequest,
    GetElectionResponse,
    GetResultsRequest,
    GetResultsResponse,
)


async def test_election_without_a_result_has_no_undecided_question(scripted):
    scripted.reply(GetResultsRequest, GetResultsResponse(outcome=GetResultsOutcome.ELECTION_OPEN))
    assert await scripted.client.get_undecided("lunch") == []


async def test_unreadable_result_suggests_a_newer_client(scripted):
    results = GetResultsResponse(outcome=GetResultsOutcome.AVAILABLE, result=b"{}")
    scripted.reply(GetResultsRequest, results)
    details = GetElectionResponse()
    details.election.paper.missing.SetInParent()
    scripted.reply(GetElectionRequest, details)
    with pytest.raises(LocalError, match=r"^lunch: .*; a newer quorate may know it"):
        await scripted.client.get_undecided("lunch")

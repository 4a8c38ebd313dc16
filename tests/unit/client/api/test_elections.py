"""Queries about elections."""

import pytest

from quorate_client import LocalError
from quorate_proto.v1.election_pb2 import GetElectionRequest, GetElectionResponse


@pytest.mark.parametrize("method", ["get_definition", "get_election_details"])
async def test_unreadable_definition_suggests_a_newer_client(scripted, method):
    scripted.reply(GetElectionRequest, GetElectionResponse(definition=b'{"version":99}'))
    with pytest.raises(LocalError, match=r"^lunch: .*; a newer quorate may know it"):
        await getattr(scripted.client, method)("lunch")

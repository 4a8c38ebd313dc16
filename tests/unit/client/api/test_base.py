"""What all groups of calls share: renewing a voter's token, and finding a read token."""

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import NotFound, Unauthenticated, VoterKey, reading_with
from quorate_proto.signing.electorate import read_request_message
from quorate_proto.v1.auth_pb2 import (
    AuthenticateRequest,
    AuthenticateResponse,
    GetChallengeRequest,
    GetChallengeResponse,
    GetReadTokenRequest,
    GetReadTokenResponse,
)
from quorate_proto.v1.election_pb2 import (
    Election,
    GetElectionRequest,
    GetElectionResponse,
    ListMyElectionsRequest,
    ListMyElectionsResponse,
)

KEY = Ed25519PrivateKey.generate()
HIDDEN = NotFound("no such election")
BOARD = GetElectionResponse(election=Election(name="board"))


def sent_read_tokens(cluster):
    return [request.read_token for request in cluster.received(GetElectionRequest)]


async def test_query_with_a_refused_token_is_repeated_after_a_new_login(scripted):
    scripted.reply(GetChallengeRequest, GetChallengeResponse(challenge=bytes(32)))
    logins = [AuthenticateResponse(token=token) for token in (b"first", b"second")]
    scripted.reply(AuthenticateRequest, *logins)
    scripted.reply(ListMyElectionsRequest, Unauthenticated("expired"), ListMyElectionsResponse())
    assert await scripted.client.list_my_elections(by=VoterKey("ada", KEY)) == []
    tokens = [request.token for request in scripted.received(ListMyElectionsRequest)]
    assert tokens == [b"first", b"second"]


async def test_query_with_a_refused_token_and_no_key_is_unauthenticated(scripted):
    scripted.reply(ListMyElectionsRequest, Unauthenticated("expired"))
    with pytest.raises(Unauthenticated, match="expired"):
        await scripted.client.list_my_elections(by=b"a token")


async def test_hidden_election_is_read_with_a_token_that_a_trustee_signs_for(scripted):
    scripted.reply(GetElectionRequest, HIDDEN, BOARD)
    scripted.reply(GetReadTokenRequest, GetReadTokenResponse(read_token=b"secret"))
    await scripted.client.read_as(KEY)
    assert (await scripted.client.get_election("board")).name == "board"
    assert sent_read_tokens(scripted) == [b"", b"secret"]
    [request] = scripted.received(GetReadTokenRequest)
    KEY.public_key().verify(request.signature, read_request_message("board", b""))


async def test_reading_with_a_token_uses_no_other_credential(scripted):
    scripted.reply(GetElectionRequest, HIDDEN, BOARD)
    await scripted.client.read_as(KEY)
    with reading_with(b"a visitor's"), pytest.raises(NotFound):
        await scripted.client.get_election("board")
    assert sent_read_tokens(scripted) == [b"a visitor's"]


async def test_callers_read_token_is_tried_again_after_another_has_displaced_it(scripted):
    scripted.reply(GetElectionRequest, HIDDEN, BOARD, HIDDEN, BOARD)
    scripted.reply(GetReadTokenRequest, GetReadTokenResponse(read_token=b"learnt"), HIDDEN)
    await scripted.client.use_read_token(b"from a link")
    await scripted.client.get_election("budget")
    await scripted.client.get_election("board")
    assert sent_read_tokens(scripted) == [b"from a link", b"learnt", b"learnt", b"from a link"]


async def test_read_is_repeated_with_a_token_that_another_call_has_just_learnt(
    scripted, monkeypatch
):
    client = scripted.client
    scripted.reply(GetElectionRequest, HIDDEN, HIDDEN, BOARD, BOARD)
    token = GetReadTokenResponse(read_token=b"secret")
    scripted.reply(GetReadTokenRequest, token, token)
    await client.read_as(KEY)

    async def overtaken(*args, **options):
        monkeypatch.delattr(client, "get_read_token")
        await client.get_election("board")
        return await client.get_read_token(*args, **options)

    monkeypatch.setattr(client, "get_read_token", overtaken)
    assert (await client.get_election("board")).name == "board"
    assert sent_read_tokens(scripted) == [b"", b"", b"secret", b"secret"]

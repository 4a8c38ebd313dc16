"""Logins, and what a failed login means for ballots that may have been sent before."""

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    Ballot,
    CastBallotOutcome,
    LocalError,
    NotDone,
    Unauthenticated,
    Unknown,
    VoterKey,
)
from quorate_client.api import voting
from quorate_client.api.voting import Challenge, LoginApi
from quorate_proto.v1.auth_pb2 import (
    AuthenticateRequest,
    AuthenticateResponse,
    GetChallengeRequest,
    GetChallengeResponse,
)
from quorate_proto.v1.ballot_pb2 import CastBallotResponse

BALLOT = Ballot("lunch", VoterKey("ada", Ed25519PrivateKey.generate()), choice="soup")
CHALLENGE = GetChallengeResponse(challenge=bytes(32))


def reply_on_stream(monkeypatch, response):
    async def exchange(*_, **__):
        yield response

    monkeypatch.setattr(voting, "exchange", exchange)


async def test_failed_login_is_definite_only_for_ballots_that_are_no_repeat(scripted):
    scripted.reply(GetChallengeRequest, NotDone("no leader"))
    with pytest.raises(NotDone, match="no leader"):
        await scripted.client.cast_ballots([BALLOT])
    with pytest.raises(Unknown, match="it may have been done before or not") as raised:
        await scripted.client.cast_ballots([BALLOT], repeated=True)
    assert raised.value.request_id == BALLOT.request_id


async def test_failed_renewal_of_a_token_leaves_a_sent_ballot_unknown(scripted, monkeypatch):
    scripted.reply(GetChallengeRequest, CHALLENGE, NotDone("no leader"))
    scripted.reply(AuthenticateRequest, AuthenticateResponse(token=b"expired"))
    reply_on_stream(monkeypatch, CastBallotResponse(outcome=CastBallotOutcome.INVALID_TOKEN))
    with pytest.raises(Unknown, match=r"before or not \(no leader\)") as raised:
        await scripted.client.cast_ballots([BALLOT])
    assert raised.value.request_id == BALLOT.request_id


async def test_ballot_that_a_node_refuses_as_malformed_is_invalid(scripted, monkeypatch):
    reply_on_stream(monkeypatch, CastBallotResponse(refused_because="the vote is too long"))
    [result] = await scripted.client.cast_ballots([Ballot("lunch", b"a token", choice="soup")])
    assert result.outcome is CastBallotOutcome.VOTE_INVALID
    assert result.error == "the vote is too long"


@pytest.mark.parametrize("error", [LocalError("another CA"), Unauthenticated("no such voter")])
async def test_challenge_fails_with_the_error_of_its_route(scripted, registrar_profile, error):
    scripted.reply(GetChallengeRequest, error)
    with pytest.raises(type(error), match=str(error)):
        await LoginApi(registrar_profile).get_challenge("ada")


@pytest.mark.usefixtures("scripted")
async def test_challenge_from_before_a_change_of_the_ca_is_not_redeemed(registrar_profile):
    challenge = Challenge(authority=b"a former CA", challenge=bytes(32))
    with pytest.raises(NotDone, match="another certificate authority"):
        await LoginApi(registrar_profile).log_in_signed("ada", challenge, bytes(64))

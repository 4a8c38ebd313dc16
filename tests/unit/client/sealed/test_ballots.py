"""What casting a sealed ballot reports when no node gives a result that can be proven."""

from dataclasses import replace

import pytest

from quorate_client import Envelope, NotDone, SealedElection, Unknown, Untrusted
from quorate_client.sealed import ballots
from quorate_client.sealed.quorum import QuorumCall
from quorate_proto.signing.electorate import hash_read_token
from quorate_proto.v1 import auth_pb2
from quorate_proto.v1.record_pb2 import GetSealedElectionResponse
from quorate_proto.v1.sealed_pb2 import CastSealedBallotResponse
from support.fakes import fake_sealed

DEFINITION = fake_sealed.definition()
ADA = fake_sealed.voter("ada")
ENTRY = fake_sealed.entry("ada")


@pytest.fixture
def seal(scripted, monkeypatch, tmp_path):
    """Return a function that seals ada's vote for a definition, into `ada.ballot`."""
    monkeypatch.setattr(SealedElection, "check", lambda _: None)
    scripted.reply(auth_pb2.GetChallengeRequest, auth_pb2.GetChallengeResponse(challenge=bytes(32)))
    scripted.reply(auth_pb2.AuthenticateRequest, auth_pb2.AuthenticateResponse())
    scripted.reply(auth_pb2.GetMyEntryRequest, ENTRY)

    def seal(definition=DEFINITION):
        election = SealedElection(definition, True, GetSealedElectionResponse())
        return scripted.client.seal_vote(election, [[1]], tmp_path / "ada.ballot", by=ADA)

    return seal


def fail_at_every_node(monkeypatch, *, is_definite):
    async def run(call, *_):
        call.is_definite = is_definite
        call.last_error = "no leader"
        return False

    monkeypatch.setattr(QuorumCall, "run", run)


@pytest.mark.parametrize(
    ("is_definite", "repeated", "error"),
    [(True, False, NotDone), (True, True, Unknown), (False, False, Unknown)],
)
async def test_failure_is_definite_only_if_the_ballot_cannot_have_arrived(  # noqa: PLR0913, PLR0917 - fixtures
    scripted, seal, monkeypatch, tmp_path, is_definite, repeated, error
):
    await seal()
    fail_at_every_node(monkeypatch, is_definite=is_definite)
    with pytest.raises(error, match="no leader"):
        await scripted.client.cast_sealed(tmp_path / "ada.ballot", repeated=repeated)


async def test_streamed_ballot_that_no_majority_confirms_is_unknown(scripted, seal, monkeypatch):
    ballot = await seal()

    async def exchange(*_, **__):
        yield CastSealedBallotResponse(refused_because="it is too long")

    monkeypatch.setattr(ballots, "exchange", exchange)
    fail_at_every_node(monkeypatch, is_definite=True)
    with pytest.raises(Unknown, match=r"done or not \(no leader\); repeat the call"):
        await scripted.client.cast_sealed_ballots([Envelope.of(ballot)])


async def test_nothing_is_sealed_with_a_read_token_that_singles_the_voter_out(
    scripted, seal, tmp_path
):
    response = auth_pb2.GetReadTokenResponse(read_token=b"only ada's")
    scripted.reply(auth_pb2.GetReadTokenRequest, response)
    with pytest.raises(Untrusted, match="another read token"):
        await seal(replace(DEFINITION, audience=hash_read_token(b"everybody's")))
    assert not (tmp_path / "ada.ballot").exists()

"""Many ballots over one call, at real nodes whose leader dies: each counts once."""

import asyncio
from collections import Counter
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import NamedTuple

import grpc
import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    AsyncClient,
    Ballot,
    CastBallotOutcome,
    CastSealedBallotOutcome,
    CreateElectionOutcome,
    VoterKey,
    new_request_id,
)
from quorate_client.models import GetResultsOutcome
from quorate_client.sealed.files import Envelope
from quorate_client.sync import Client
from quorate_proto.v1 import ballot_pb2 as pb
from quorate_proto.v1.ballot_pb2_grpc import BallotServiceStub
from quorate_proto.v1.sealed_pb2 import BatchCastSealedBallotsRequest, CastSealedBallotRequest
from quorate_proto.v1.sealed_pb2_grpc import SealedBallotServiceStub
from quorate_record.crypto.onion import seal_ballot
from quorate_record.formats import signed_messages
from support.nodes.cluster import LocalCluster
from support.sealed.on_nodes import announce, enroll

pytestmark = [pytest.mark.cluster, pytest.mark.long]

VOTERS = [f"voter {number}" for number in range(400)]
CHOICES = ("yes", "no")


class Held(NamedTuple):
    """A cluster with voters on its roll, and their tokens."""

    cluster: LocalCluster
    client: Client
    tokens: list[bytes]


@pytest.fixture(scope="module")
def held(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Held]:
    with (
        LocalCluster(tmp_path_factory.mktemp("many") / "cluster") as cluster,
        Client(cluster.folder) as client,
    ):
        voters = {
            name: VoterKey(name, Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate())
            for name in VOTERS
        }
        enroll(client, voters, {name: number for number, name in enumerate(VOTERS, 1)})
        tokens = [client.authenticate(name, voter.key) for name, voter in voters.items()]
        yield Held(cluster, client, tokens)


def _open(held: Held, name: str, *, seconds: float = 3600) -> str:
    outcome = held.client.create_election(
        name,
        groups=["staff"],
        choices=CHOICES,
        end_time=datetime.now(UTC) + timedelta(seconds=seconds),
        by=held.tokens[0],
    )
    assert outcome is CreateElectionOutcome.CREATED
    return name


def test_a_leader_that_dies_in_the_middle_loses_and_doubles_none(held: Held) -> None:
    name = _open(held, "leader", seconds=20)
    ballots = [Ballot(name, token, CHOICES[n % 2]) for n, token in enumerate(held.tokens)]

    async def cast() -> list[CastBallotOutcome]:
        killed = list[str]()

        def told(place: int, _: object) -> None:
            if place == len(ballots) // 4:
                killed.append(held.cluster.leader())
                held.cluster.kill(killed[0])

        async with AsyncClient(held.cluster.folder) as client:
            first = await client.cast_ballots(ballots, on_result=told)
            held.cluster.start(killed[0])
            again = await client.cast_ballots(ballots)  # as after an answer that was lost
            assert [a.receipt.ballot_id for a in again] == [b.request_id for b in ballots]
        return [answer.outcome for answer in first]

    assert set(asyncio.run(cast())) == {CastBallotOutcome.COUNTED}
    results = held.client.wait_results(name)
    assert results.outcome is GetResultsOutcome.AVAILABLE
    assert {count.choice: count.count for count in results.counts} == {"yes": 200, "no": 200}


def test_concurrent_calls_of_one_client_count_once_when_the_leader_dies(held):
    name, waiting, killed = _open(held, "batched"), iter(enumerate(held.tokens)), []

    async def vote(client):
        for number, token in waiting:
            if number == len(VOTERS) // 2:
                killed.append(held.cluster.leader())
                held.cluster.kill(killed[0])
            cast = await client.cast_ballot(name, "yes", by=token)
            assert cast.outcome is CastBallotOutcome.COUNTED
            mine = await client.list_my_elections(by=token)
            assert [each.voted for each in mine if each.election.name == name] == [True]

    async def vote_all():
        async with AsyncClient(held.cluster.folder) as client:
            await asyncio.gather(*(vote(client) for _ in range(64)))

    asyncio.run(vote_all())
    held.cluster.start(killed[0])
    held.cluster.wait_ready()
    assert held.client.get_election(name, as_officer=True).turnout.voted == len(VOTERS)


def test_a_mistake_in_one_ballot_holds_up_no_other(held: Held) -> None:
    name = _open(held, "mistakes")
    good = [
        pb.CastBallotRequest(
            request_id=new_request_id(), election_name=name, choice="yes", token=token
        )
        for token in held.tokens[:5]
    ]
    good[1].request_id = b"short"
    good[2].token = b"nobody's"
    good[3].choice = "perhaps"
    with held.cluster.channel("n1") as channel:
        stub = BallotServiceStub(channel)
        batch = stub.BatchCastBallots(pb.BatchCastBallotsRequest(ballots=good), timeout=10)
        one_by_one = (pb.CastBallotsRequest(ballots=[ballot]) for ballot in good)
        talked = [a for m in stub.CastBallots(one_by_one, timeout=10) for a in m.answers]
    for answers in (list(batch.answers), talked):
        assert "request_id" in answers[1].refused_because
        assert [answer.outcome for answer in answers] == [
            pb.CAST_BALLOT_OUTCOME_COUNTED,
            pb.CAST_BALLOT_OUTCOME_UNSPECIFIED,
            pb.CAST_BALLOT_OUTCOME_INVALID_TOKEN,
            pb.CAST_BALLOT_OUTCOME_CHOICE_NOT_FOUND,
            pb.CAST_BALLOT_OUTCOME_COUNTED,
        ]


def test_a_message_that_is_too_long_is_refused_and_says_how_long_it_may_be(held: Held) -> None:
    ballot = pb.CastBallotRequest(request_id=new_request_id(), vote=bytes(60_000))
    with held.cluster.channel("n1") as channel, pytest.raises(grpc.RpcError) as caught:
        for _ in BallotServiceStub(channel).CastBallots(
            iter([pb.CastBallotsRequest(ballots=[ballot] * 2)]), timeout=10
        ):
            pass
    assert caught.value.code() is grpc.StatusCode.INVALID_ARGUMENT
    assert "at most 65536 bytes" in (caught.value.details() or "")


def test_a_full_message_of_short_ballots_is_taken(held: Held) -> None:
    """A busy node merges a stream's messages into such a one."""
    ballot = pb.CastBallotRequest(
        request_id=new_request_id(),
        election_name=_open(held, "a"),
        choice="no",
        token=held.tokens[0],
    )
    count = (64 << 10) // pb.CastBallotsRequest(ballots=[ballot]).ByteSize()
    with held.cluster.channel("n1") as channel:
        full = pb.CastBallotsRequest(ballots=[ballot] * count)
        [response] = BallotServiceStub(channel).CastBallots(iter([full]), timeout=30)
    assert [each.outcome for each in response.answers] == [pb.CAST_BALLOT_OUTCOME_COUNTED] * count


def test_empty_ballots_are_no_way_to_keep_a_node_busy(held: Held) -> None:
    ballots = pb.BatchCastBallotsRequest(ballots=[pb.CastBallotRequest()] * 30_000)
    sealed = BatchCastSealedBallotsRequest(ballots=[CastSealedBallotRequest()] * 30_000)
    with held.cluster.channel("n1") as channel:
        for call in (
            partial(BallotServiceStub(channel).BatchCastBallots, ballots, timeout=10),
            partial(SealedBallotServiceStub(channel).BatchCastSealedBallots, sealed, timeout=10),
        ):
            with pytest.raises(grpc.RpcError) as caught:
                call()
            assert caught.value.code() is grpc.StatusCode.INVALID_ARGUMENT
            assert "at most 1000 ballots" in (caught.value.details() or "")


def test_sealed_ballots_are_signed_for_by_a_majority_each(held: Held) -> None:
    names = [f"sealed {number}" for number in range(40)]
    said = announce(held.client, "Board", names, seconds=3600)
    envelopes = list[Envelope]()
    for name, voter in said.voters.items():
        own, key = voter.ballot_key, voter.public_pair[1]
        assert own is not None
        cast = seal_ballot(said.definition, 1, key, [[0]], bytes(32)).cast
        signature = own.sign(signed_messages.ballot(said.definition.e, key, cast))
        envelopes.append(Envelope(said.definition, said.numbers[name], key, cast, signature))
    for _ in range(2):  # the second time each has its first answer
        answers = held.client.cast_sealed_ballots(envelopes)
        assert Counter(a.outcome for a in answers) == {CastSealedBallotOutcome.ACCEPTED: 40}
        assert all(answer.is_cast for answer in answers)

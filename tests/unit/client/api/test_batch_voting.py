"""Many ballots over one call: whatever happens to the nodes, each is counted once."""

from collections import Counter
from dataclasses import replace

import grpc
import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import AsyncClient, Ballot, CastBallotOutcome, Unknown, VoterKey
from quorate_client.transport import streams
from quorate_proto.v1 import ballot_pb2 as pb
from support.fakes.client_fakes import FakeCluster, FakeNode, Fault

MANY = 50


def ballots(count: int = MANY) -> list[Ballot]:
    return [Ballot("lunch", b"token", f"dish {number}") for number in range(count)]


async def test_each_streamed_ballot_gets_its_own_result_in_order() -> None:
    with FakeCluster() as cluster:
        async with AsyncClient(cluster.profile) as client:
            given, told = ballots(), list[int]()
            answers = await client.cast_ballots(
                given, on_result=lambda place, _: told.append(place)
            )
    assert [a.receipt.ballot_id for a in answers] == [ballot.request_id for ballot in given]
    assert told == list(range(MANY))
    assert cluster.state.ballots == {b.request_id: b.choice for b in given}


@pytest.mark.parametrize("fault", [Fault.LOSE_REPLY, Fault.NO_LEADER, Fault.FREEZE])
async def test_unanswered_ballots_are_sent_to_another_node(
    fault: Fault, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(streams, "EXCHANGE_IDLE_TIMEOUT_S", 0.3)
    with FakeCluster() as cluster:
        for node in cluster.nodes:
            node.faults.extend([*[Fault.PASS] * 20, fault])
        async with AsyncClient(cluster.profile) as client:
            given = ballots()
            answers = await client.cast_ballots(given)
        asked = [r.request_id for node in cluster.nodes for r in node.asked(pb.CastBallotRequest)]
    assert {answer.outcome for answer in answers} == {CastBallotOutcome.COUNTED}
    assert [a.receipt.ballot_id for a in answers] == [ballot.request_id for ballot in given]
    assert sum(Counter(asked).values()) < 2 * MANY, "what was answered was sent again"


async def test_a_failure_after_the_last_result_is_ignored(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    answer = FakeNode.CastBallots

    def answer_and_fail(node, requests, context):
        yield from answer(node, requests, context)
        context.abort(grpc.StatusCode.UNAVAILABLE, "killed")

    monkeypatch.setattr(FakeNode, "CastBallots", answer_and_fail)
    with FakeCluster() as cluster:
        async with AsyncClient(cluster.profile, timeout_s=0.5) as client:
            [cast] = await client.cast_ballots(ballots(1))
    assert cast.outcome == CastBallotOutcome.COUNTED


async def test_a_voter_with_a_wrong_key_does_not_delay_the_others() -> None:
    voters = [VoterKey(name, Ed25519PrivateKey.generate()) for name in ("ada", "eve", "zoe")]
    with FakeCluster() as cluster:
        cluster.state.tokens_left, cluster.state.refused_tokens = 2, {b""}
        async with AsyncClient(cluster.profile) as client:
            answers = await client.cast_ballots([Ballot("lunch", by, "pizza") for by in voters])
    counted, refused = CastBallotOutcome.COUNTED, CastBallotOutcome.INVALID_TOKEN
    assert Counter(answer.outcome for answer in answers) == {counted: 2, refused: 1}


async def test_a_ballot_that_a_silent_node_may_still_count_gets_no_final_rejection(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(streams, "EXCHANGE_IDLE_TIMEOUT_S", 0.3)
    with FakeCluster() as cluster:
        cluster.state.cast_outcome = pb.CAST_BALLOT_OUTCOME_ELECTION_NOT_OPEN
        first = cluster.nodes[0]
        first.faults.append(Fault.FREEZE)
        profile = replace(cluster.profile, nodes=cluster.profile.nodes[:1])
        async with AsyncClient(profile) as client:
            with pytest.raises(Unknown, match="an earlier attempt may yet be carried out"):
                await client.cast_ballots(ballots(1))


async def test_a_stream_without_a_response_is_unknown_and_names_the_first_unanswered_ballot() -> (
    None
):
    with FakeCluster() as cluster:
        for node in cluster.nodes:
            node.faults.extend([Fault.PASS] * 3 + [Fault.MAYBE] * 1000)
        async with AsyncClient(cluster.profile, timeout_s=0.5) as client:
            given, told = ballots(), list[int]()
            with pytest.raises(Unknown, match="repeat the call") as raised:
                await client.cast_ballots(given, on_result=lambda place, _: told.append(place))
    assert raised.value.request_id == given[len(told)].request_id


async def test_many_ballots_are_sent_in_few_messages_and_never_all_at_once() -> None:
    sizes = [1000] * 100
    items = streams.Items[int, int, int](
        sizes, lambda a, b: b - a, lambda _: (), lambda _: b"", repeated=False
    )
    assert items.message_end(0) == streams.MAX_MESSAGE_BYTES // 1000
    assert items.message_end(99) == 100
    alone = streams.Items[int, int, int](
        [99_999], lambda a, b: b - a, lambda _: (), lambda _: b"", repeated=False
    )
    assert alone.message_end(0) == 1

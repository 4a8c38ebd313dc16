"""Paper, hands and roll calls through the client, on real nodes. Marks race phones in a kill."""

import asyncio
import json
import secrets
from dataclasses import replace

import grpc
import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    ActionOutcome,
    AsyncClient,
    CastBallotOutcome,
    CastSealedBallotOutcome,
    Client,
    Envelope,
    GetResultsOutcome,
    Hands,
    InvalidRequest,
    Papers,
    PaperStack,
    PutRollBatchOutcome,
    RollChange,
    SealedStage,
    VoterKey,
    VoteState,
)
from quorate_client.models import SealedTerms, WrittenElection
from quorate_counting.definition import Definition
from quorate_proto import voting_pb2, voting_pb2_grpc
from quorate_proto.signing.electorate import GUEST, MEMBER
from quorate_proto.signing.roll import Add
from quorate_proto.v1 import meeting_pb2, meeting_pb2_grpc, office_pb2, office_pb2_grpc
from quorate_record.crypto import trustee_keys
from quorate_record.crypto.onion import seal_ballot
from quorate_record.formats import signed_messages
from quorate_record.formats.signed_messages import Head
from quorate_record.meetings import guest_name
from support.nodes.cluster import LocalCluster
from support.sealed import on_nodes
from support.state.meeting_state import TERMS, motion

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NUMBERS, VISITOR = range(1, 31), 99
DONE, HAS_CAST = ActionOutcome.DONE, ActionOutcome.HAS_CAST
ANN, BEN = b"[[0]]", b"[[1]]"
KEYS = {
    n: VoterKey(name, Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate())
    for n, name in [*((n, f"m{n}") for n in NUMBERS), (VISITOR, guest_name(VISITOR))]
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("paper") / "cluster") as running:
        yield running


@pytest.fixture(scope="module")
def client(cluster):
    with Client(cluster.folder) as connected:
        connected.change_roll(entries("staff"))
        yield connected


def entries(group, numbers=NUMBERS):
    added = (Add(n, group, 1, *KEYS[n].public_pair, bytes(32)) for n in numbers)
    return [RollChange(each, KEYS[each.number].name) for each in added]


def write_electorate(client, electorate, changes):
    """Write entries, and return the electorate's head."""
    written = client.change_electorate(electorate, [(each, None) for each in changes])
    assert written.outcome == PutRollBatchOutcome.DONE
    head = client.get_roll_head(electorate=electorate)
    return Head(head.rows, head.root)


def asked(client, name, paper_s=3600):
    ends_us = int(client.cluster_clock().timestamp() + 3600) * 1_000_000
    settings = {"close_by_hand": True, "codes": "lasting", "paper_s": paper_s}
    return Definition(name, (on_nodes.CHAIR,), ("staff",), ends_us, **settings)


def announce_plain(client, name, **more):
    electorate, definition = secrets.token_bytes(16), asked(client, name, **more)
    head = write_electorate(client, electorate, entries(MEMBER))
    assert client.put_draft(name, definition).outcome == DONE
    assert client.announce_election(name, definition, electorate=(electorate, head)).outcome == DONE


def race(cluster, mark, cast):
    """Mark every number and cast its ballot at once, while the leader dies. Return both answers."""

    async def later(seconds, call):
        await asyncio.sleep(seconds)
        return (await call).outcome

    async def run(leader):
        async with AsyncClient(cluster.folder, timeout_s=60) as client:
            # The first number's mark and the second's ballot win. The others race.
            first, second, *others = NUMBERS
            told = {
                first: ((await mark(client, first)).outcome, (await cast(client, first)).outcome)
            }
            online = (await cast(client, second)).outcome
            told[second] = (await mark(client, second)).outcome, online
            pairs = asyncio.gather(
                *(
                    asyncio.gather(later(n / 100, mark(client, n)), later(n / 100, cast(client, n)))
                    for n in others
                )
            )
            await asyncio.sleep(0.15)
            await asyncio.to_thread(cluster.kill, leader)
            return told | dict(zip(others, map(tuple, await pairs), strict=True))

    leader = cluster.leader()
    told = asyncio.run(run(leader))
    cluster.start(leader)
    cluster.wait_ready()
    return told


def test_a_mark_or_a_phones_ballot_wins_in_a_plain_election(cluster, client):
    announce_plain(client, "plain")
    told = race(
        cluster,
        lambda client, n: client.mark_paper("plain", n),
        lambda client, n: client.cast_vote("plain", [[0]], by=KEYS[n]),
    )
    marks_win, phones_win = (
        (DONE, CastBallotOutcome.ON_PAPER),
        (HAS_CAST, CastBallotOutcome.COUNTED),
    )
    assert set(told.values()) == {marks_win, phones_win}
    marked = [n for n in NUMBERS if told[n] == marks_win]
    assert [each.number for each in client.list_paper_marks("plain")] == marked
    with cluster.channel("n1") as channel:
        course, by = voting_pb2_grpc.eVotingStub(channel), KEYS[marked[0]]
        name = voting_pb2.VoterName(name=by.name)
        response = voting_pb2.Response(value=by.key.sign(course.PreAuth(name).value))
        token = course.Auth(voting_pb2.AuthRequest(name=name, response=response))
        vote = voting_pb2.Vote(election_name="plain", choice_name="Ann", token=token)
        assert course.CastVote(vote).code == 4  # has voted
        assert client.close_election("plain").outcome == DONE
        assert course.GetResult(voting_pb2.ElectionName(name="plain")).status == 2  # ongoing
    assert client.get_results("plain").outcome == GetResultsOutcome.AWAITS_PAPER

    def count(*papers):
        return client.count_papers("plain", PaperStack(papers, bytes(16)), before=0)

    assert count(Papers(BEN, len(marked) + 1)).outcome == ActionOutcome.TOO_MANY_PAPERS
    assert count(Papers(b"[[7]]")).refused_because.startswith("paper 1: question 1")
    with pytest.raises(InvalidRequest, match="bytes"):
        count(*[Papers(BEN)] * 2000)
    assert count(Papers(BEN, len(marked))).outcome == DONE
    assert client.finish_paper("plain", marks=len(marked), papers=len(marked)).outcome == DONE
    result = json.loads(client.wait_results("plain").result)
    assert result["questions"][0]["counts"] == [len(NUMBERS) - len(marked), len(marked)]
    assert result["paper"] == {"ballots": len(marked), "late_marks": 0, "marks": len(marked)}
    assert cluster.same_digest()


def test_an_idle_cluster_counts_at_the_deadline(client):
    announce_plain(client, "idle", paper_s=2)
    assert client.close_election("idle").outcome == DONE
    assert json.loads(client.wait_results("idle").result)["paper"]["marks"] == 0


def test_a_mark_in_a_secret_ballot_that_is_gone_says_so(client):
    told = client.mark_paper("deleted", 1, key=bytes(32))
    assert told.outcome == ActionOutcome.ELECTION_NOT_FOUND


def envelope(definition, number, key, answer):
    public, seed = key.public_key().public_bytes_raw(), secrets.token_bytes(32)
    ballot = seal_ballot(definition, 1, public, [answer], seed).cast
    signature = key.sign(signed_messages.ballot(definition.e, public, ballot))
    return Envelope(definition, number, public, ballot, signature)


def test_a_mark_or_a_phones_ballot_wins_in_a_sealed_election(cluster, client):
    election_id, waits = secrets.token_bytes(16), {"wait_board": 0, "wait_last": 0}
    head = write_electorate(client, election_id, entries(MEMBER))
    terms = SealedTerms(("tess", "tom"), min_cast=1, min_class=1, complaints=0, **waits)
    trustees = [trustee_keys.derive_keys(secrets.token_bytes(32), election_id) for _ in range(2)]
    public = {name: keys.public(name) for name, keys in zip(("tess", "tom"), trustees, strict=True)}
    written = WrittenElection("secret", asked(client, "secret"), terms)
    voters = {("staff", 1): len(NUMBERS)}
    definition = replace(
        client.define_sealed(written, election_id, public, voters=voters), roll=head
    )
    signed = on_nodes.accepted(definition, trustees)
    assert client.announce_sealed(definition, *signed).outcome == DONE
    on_nodes.set_peers(client, "secret", SealedStage.OPEN)
    desk = {n: Ed25519PrivateKey.generate() for n in NUMBERS}

    async def cast(client, n):
        return (
            await client.cast_sealed_ballots([envelope(definition, n, KEYS[n].ballot_key, [0])])
        )[0]

    def mark(client, n):
        return client.mark_paper("secret", n, key=desk[n].public_key().public_bytes_raw())

    told, online = race(cluster, mark, cast), CastSealedBallotOutcome
    assert set(told.values()) == {(DONE, online.ON_PAPER), (HAS_CAST, online.ACCEPTED)}
    marked = [n for n in NUMBERS if told[n][0] == DONE]
    assert client.close_election("secret").outcome == DONE
    assert client.get_results("secret").outcome == GetResultsOutcome.AWAITS_PAPER
    papers = [envelope(definition, n, desk[n], 0 if n == 1 else [1]) for n in marked]
    assert all(each.is_cast for each in client.cast_sealed_ballots(papers))
    assert client.finish_paper("secret", marks=len(marked), papers=len(marked)).outcome == DONE
    held = on_nodes.Announced(definition, {}, {}, tuple(trustees))
    on_nodes.set_peers(client, "secret", SealedStage.OPENING)
    for layer, keys in enumerate(trustees, 1):
        record = on_nodes.fetch(cluster, held, "n1")
        client.put_opening(definition.e, on_nodes.opened(definition, keys, layer, record))
    on_nodes.publish(client, held)
    result = json.loads(client.get_results("secret").result)
    counted = result["questions"][0]
    assert (counted["counts"], counted["void"]) == ([30 - len(marked), len(marked) - 1], 1)
    assert result["paper"] == {"ballots": len(marked), "late_marks": 0, "marks": len(marked)}
    on_nodes.same_record(cluster, held)


def test_a_meeting_has_a_guest_a_roll_call_with_paper_and_a_show_of_hands(cluster, client):
    assert client.put_meeting("agm", replace(TERMS, codes="lasting", paper=True))
    write_electorate(client, TERMS.meeting_id, entries(MEMBER) + entries(GUEST, [VISITOR]))
    assert client.begin_meeting("agm")
    card = client.give_proxy("agm", 3, VISITOR).card
    for number in (1, 2, VISITOR):
        assert client.set_attendance("agm", number, present=True)
    assert client.record_shown_code("agm", VISITOR)
    assert [it.number for it in client.list_entries(TERMS.meeting_id, guests=True)] == [VISITOR]
    named = client.put_vote("agm", replace(motion(), roll_call=True)).name
    assert client.show_vote("agm", named)
    assert client.get_meeting("agm").shown.name == named
    assert client.open_vote("agm", named).entitled.guests == (VISITOR,)
    client.cast_vote(named, [[0]], by=KEYS[1])
    assert client.mark_paper(named, card).outcome == client.mark_paper(named, 2).outcome == DONE
    assert client.close_election(named).outcome == DONE
    now = client.get_meeting("agm", numbers=True)
    assert (now.shown, now.on_paper, now.present) == (None, {2, card}, {1, 2, VISITOR})
    assert (now.current.state, now.current.awaits_paper) == (VoteState.CLOSED, True)
    stack = PaperStack((Papers(BEN, member=3),), bytes(16))
    assert client.count_papers(named, stack, before=0).outcome == DONE
    assert client.finish_paper(named, marks=2, papers=1).outcome == DONE
    called = [(each.member, each.vote, each.on_paper) for each in client.list_roll_call(named)]
    assert called == [(1, ANN, False), (3, BEN, True)]
    shown, held_us = (
        client.put_vote("agm", motion()).name,
        int(client.cluster_clock().timestamp() * 1e6),
    )
    assert client.set_attendance("agm", 1, present=False)
    assert client.end_meeting("agm")
    hands = Hands((2, 1, 0, 0))
    assert client.enter_hands("agm", shown, hands).outcome == ActionOutcome.TOO_MANY_HANDS
    assert client.enter_hands("agm", shown, hands, held_us=held_us)
    assert json.loads(client.wait_results(shown).result)["questions"][0]["decision"] == "adopted"
    marks = office_pb2.ListPaperMarksRequest(name=named, page_size=1)
    found = pages(cluster, lambda of: office_pb2_grpc.OfficeServiceStub(of).ListPaperMarks, marks)
    assert [[each.member for each in page.marks] for page in found] == [[2], [3]]
    votes = meeting_pb2.ListRollCallRequest(vote=named, page_size=1)
    found = pages(cluster, lambda of: meeting_pb2_grpc.MeetingServiceStub(of).ListRollCall, votes)
    assert [[each.member for each in page.votes] for page in found] == [[1], [3]]


def pages(cluster, method, request):
    """Return the pages of a list that only officers get."""
    with cluster.channel("n1") as channel, pytest.raises(grpc.RpcError) as refused:
        method(channel)(request, timeout=10)
    assert refused.value.code() == grpc.StatusCode.PERMISSION_DENIED
    with cluster.officer_channel("n1", "operator") as channel:
        found = [method(channel)(request, timeout=10)]
        while found[-1].next_page_token:
            request.page_token = found[-1].next_page_token
            found.append(method(channel)(request, timeout=10))
    return found

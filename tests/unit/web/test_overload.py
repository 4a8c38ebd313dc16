"""Admission control, and the calls to the nodes that a crowd shares."""

import asyncio

import pytest

from quorate_client import NotDone, NotFound, Profile, reading_with
from quorate_client.transport.call import Call
from quorate_proto.v1 import ballot_pb2, election_pb2
from quorate_web.server import admission
from quorate_web.server.admission import AdmissionQueue, Work
from quorate_web.server.cluster import ClusterClient


@pytest.fixture
def queue(monkeypatch) -> AdmissionQueue:
    monkeypatch.setattr(admission, "SLOTS", dict.fromkeys(Work, 3) | {Work.BALLOT: 1})
    monkeypatch.setattr(admission, "SLOTS_BEHIND_BALLOTS", dict.fromkeys(Work, 1))
    monkeypatch.setattr(admission, "LEASE_S", 3600)
    monkeypatch.setattr(admission, "LATE_S", 3600)
    return AdmissionQueue()


def begun(turns) -> list[bool]:
    return [turn.done() and turn.result() for turn in turns]


@pytest.mark.parametrize("work", [Work.PAGE, Work.HANDSHAKE])
async def test_other_work_slows_down_while_ballots_wait_and_never_stops(queue, work):
    ballots = [queue.enter(Work.BALLOT) for _ in range(2)]
    pages = [queue.enter(work) for _ in range(5)]
    assert begun(pages) == [True, False, False, False, False]
    queue.leave(pages[0])
    assert begun(pages) == [True, True, False, False, False]
    queue.leave(ballots[0])
    assert begun(ballots + pages) == [True] * 6 + [False]


@pytest.mark.parametrize(("late_s", "expected"), [(3600, [True, False]), (-1, [False, True])])
async def test_oldest_request_goes_first_unless_it_is_late(queue, monkeypatch, late_s, expected):
    monkeypatch.setattr(admission, "LATE_S", late_s)
    running, *waiting = (queue.enter(Work.BALLOT) for _ in range(3))
    queue.leave(running)
    assert begun(waiting) == expected


def test_server_is_busy_only_while_it_answers_many_ballots(queue, monkeypatch):
    monkeypatch.setattr(admission, "BUSY_WITHIN_S", 3600)
    for _ in range(admission.BUSY_BALLOTS):
        assert not queue.is_busy
        queue.note_answered_ballot()
    assert queue.is_busy
    monkeypatch.setattr(admission, "BUSY_WITHIN_S", 0)
    assert not queue.is_busy


async def test_a_request_that_hangs_loses_its_slot(queue, monkeypatch):
    monkeypatch.setattr(admission, "LEASE_S", 0)
    _, second = (queue.enter(Work.BALLOT) for _ in range(2))
    assert not second.done()
    assert await second


class Nodes:
    """Holds each call until the test answers it."""

    def __init__(self) -> None:
        self.calls = asyncio.Queue()

    async def run(self, _route, _method, request, **_):
        answer = asyncio.get_running_loop().create_future()
        self.calls.put_nowait((request, answer))
        return await answer


@pytest.fixture
def nodes(monkeypatch) -> Nodes:
    monkeypatch.setattr(Call, "run", (held := Nodes()).run)
    return held


@pytest.fixture
async def client(tmp_path):
    file = tmp_path / "cluster.toml"
    file.write_text('cluster_id = "ab"\nlab = true\n[[nodes]]\nname = "n1"\nclient = "127.0.0.1:1"')
    async with ClusterClient(Profile.load(file)) as made:
        made.reads_as_officer = False
        yield made


def titled(title: str) -> election_pb2.GetElectionResponse:
    return election_pb2.GetElectionResponse(election=election_pb2.Election(title=title))


async def test_readers_share_a_call_that_begins_after_they_asked(client, nodes):
    first = asyncio.create_task(client.get_election("board"))
    _, earlier = await nodes.calls.get()
    crowd = asyncio.gather(*(client.get_election("board") for _ in range(50)))
    await asyncio.sleep(0)
    earlier.set_result(titled("old"))
    (await nodes.calls.get())[1].set_result(titled("new"))
    assert (await first).title == "old"
    assert {each.title for each in await crowd} == {"new"}
    assert nodes.calls.empty()


async def test_visitor_without_the_read_token_shares_no_read_with_a_member(client, nodes):
    async def read(token: bytes):
        with reading_with(token):
            return await client.get_election("board")

    member, stranger = (asyncio.create_task(read(token)) for token in (b"t" * 32, b""))
    for request, answer in (await nodes.calls.get(), await nodes.calls.get()):
        if request.read_token:
            answer.set_result(titled("for members"))
        else:
            answer.set_exception(NotFound("no such election"))
    assert (await member).title == "for members"
    with pytest.raises(NotFound):
        await stranger


async def test_readers_wait_only_once_for_nodes_that_do_not_answer(client, nodes):
    crowd = asyncio.gather(*(client.get_election("a") for _ in range(3)), return_exceptions=True)
    (await nodes.calls.get())[1].set_exception(NotDone("no node answers"))
    assert [type(each) for each in await crowd] == [NotDone] * 3


async def test_a_repeated_ballot_joins_its_first_try_which_outlives_its_caller(client, nodes):
    def cast(token: bytes):
        return asyncio.create_task(client.cast_vote("a", [[0]], by=token, request_id=b"i" * 16))

    first, repeated, another_voters = cast(b"ann"), cast(b"ann"), cast(b"bob")
    calls = [await nodes.calls.get(), await nodes.calls.get()]
    assert [request.token for request, _ in calls] == [b"ann", b"bob"]
    first.cancel()
    for _, answer in calls:
        counted = ballot_pb2.CAST_BALLOT_OUTCOME_COUNTED
        answer.set_result(ballot_pb2.CastBallotResponse(outcome=counted))
    assert (await repeated).outcome.name == (await another_voters).outcome.name == "COUNTED"
    assert nodes.calls.empty()

"""The events between two snapshots of a cluster, and how the watcher gets its snapshots."""

from datetime import UTC, datetime
from itertools import pairwise

import pytest

from quorate_client import AsyncClient, LocalError, Node, NotDone, Profile
from quorate_client.survey import merge_views
from quorate_client.transport.trace import Trace, tracing
from quorate_operations import watch
from quorate_operations.watch import Snapshot, Watcher, election_events, events_between
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role
from quorate_proto.v1.election_pb2 import Election, Turnout
from support.fakes.client_fakes import FakeCluster
from support.fakes.views import cut_off_first, view

AT = datetime(2030, 1, 31, 20, 0, tzinfo=UTC)


def cluster(roles: str, term: int = 1) -> Snapshot:
    """L leads, f follows, - is silent, ? is not ready, and s is a learner."""
    return Snapshot(
        [
            NodeStatus(name=f"n{number}")
            if role == "-"
            else NodeStatus(
                name=f"n{number}",
                reachable=True,
                ready=role != "?",
                learner=role == "s",
                role=Role.ROLE_LEADER if role == "L" else Role.ROLE_FOLLOWER,
                term=term,
            )
            for number, role in enumerate(roles, 1)
        ]
    )


def changes(before: Snapshot | None, after: Snapshot) -> list[str]:
    return [f"{event.kind} {event.node}".strip() for event in events_between(before, after, AT)]


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        ("Lff", "Lff", []),
        ("Lff", "Lf-", ["down n3"]),
        ("Lff", "-ff", ["down n1", "waiting"]),
        ("-??", "-fL", ["leads n3", "serving"]),
        ("Lf-", "L--", ["down n2", "no_majority"]),
        ("?--", "---", ["down n1"]),
        ("?--", "fL-", ["up n2", "leads n2", "serving"]),
        ("Lff", "L??", ["waiting"]),
        ("Lff", "Lffs", ["joined n4"]),
        ("Lfff", "Lff", ["left n4"]),
        ("Lf-s", "L--s", ["down n2", "no_majority"]),
        ("Lff-", "Lf--", ["down n3", "no_majority"]),
    ],
)
def test_each_change_is_one_event(before, after, expected):
    assert changes(cluster(before), cluster(after)) == expected


def test_failover_is_reported_with_its_cause_first():
    events = events_between(cluster("Lff"), cluster("-fL", term=2), AT)
    assert [event.text for event in events] == ["n1 stopped answering", "n3 leads (term 2)"]
    assert {event.time for event in events} == {AT}


def test_the_first_snapshot_is_described():
    assert [event.text for event in events_between(None, cluster("-fL", term=0), AT)] == [
        "n1 does not answer",
        "n3 leads",
        "majority: 2 of 3 nodes ready, so ballots are accepted",
    ]


def test_a_leader_that_is_elected_again_is_an_event():
    assert changes(cluster("Lff"), cluster("Lff", term=2)) == ["leads n1"]


def test_a_deposed_leader_that_wakes_up_does_not_lead():
    woken = Snapshot([cluster("L").nodes[0], *cluster("-fL", term=2).nodes[1:]])
    assert changes(cluster("-fL", term=2), woken) == ["up n1"]


def test_an_election_is_an_event_when_it_opens_and_ends_but_not_with_each_ballot():
    def board(state, voted):
        turnout = Turnout(voted=voted, eligible=9) if voted else None
        return [Election(name="board", state=f"ELECTION_STATE_{state}", turnout=turnout)]

    seen = [[], board("OPEN", 0), board("OPEN", 4), board("CLOSED", 5), []]
    assert [event.text for pair in pairwise(seen) for event in election_events(*pair, AT)] == [
        "election board is open",
        "election board has ended: 5 of 9 voted",
    ]


PROFILE = Profile(tuple(Node(f"n{n}", f"127.0.0.1:{n}") for n in (1, 2, 3)), lab=True)


class Answering:
    """A client that always gets one answer."""

    def __init__(self, answer):
        self._answer = answer

    async def cluster_status(self):
        if isinstance(self._answer, Exception):
            raise self._answer
        return GetClusterStatusResponse(nodes=self._answer.nodes)

    async def survey_nodes(self, status, **_):
        return merge_views([status], {})


async def polled(*answers) -> Watcher:
    watcher = Watcher(PROFILE)
    for answer in answers:
        await watcher.poll(Answering(answer))
    return watcher


async def test_a_node_that_is_cut_off_is_one_event_whichever_node_is_asked(monkeypatch):
    monkeypatch.setattr(watch, "RECHECK_S", 0)
    with FakeCluster() as fake:
        cut_off_first(fake)
        watcher = Watcher(fake.profile)
        async with AsyncClient(fake.profile) as client:

            async def new_events():
                watcher.events.clear()
                for node in fake.nodes * 2:
                    with tracing(Trace(first=(node.endpoint,))):
                        await watcher.poll(client)
                return [f"{event.kind} {event.node}".strip() for event in watcher.events]

            assert await new_events() == ["cut_off n1", "leads n3", "serving"]
            fake.nodes[1].view = view("n2", "-?-")
            fake.nodes[2].view = view("n3", "--?")
            assert await new_events() == ["cut_off n2", "cut_off n3", "no_majority"]
            for node in fake.nodes:
                node.view = view(node.name, "rrr")
            assert await new_events() == ["up n1", "up n2", "up n3", "leads n3", "serving"]


async def test_watching_begins_and_goes_on_while_no_node_answers():
    watcher = await polled(NotDone("silence"), cluster("Lff"), LocalError("silence"))
    states = [event.kind for event in watcher.events if not event.node]
    assert states == ["no_majority", "serving", "no_majority"]


async def test_a_wrong_profile_is_an_error():
    with pytest.raises(LocalError, match="another CA"):
        await polled(LocalError("another CA"))

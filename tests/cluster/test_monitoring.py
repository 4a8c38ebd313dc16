"""What those who keep a cluster running see of it, after an election with some trouble in it."""

import re
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import grpc
import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from conformance.course_client import CourseClient, Student
from quorate_client import Client, Profile, QuorateError, VoterKey
from support.nodes.cluster import LocalCluster, eventually
from support.services.monitoring import (
    NEEDED,
    PROGRAMS,
    alert_expressions,
    dashboard_expressions,
    get,
    prometheus,
    samples,
)

pytestmark = [pytest.mark.cluster, pytest.mark.long]
needs_prometheus = pytest.mark.skipif(not PROGRAMS, reason=NEEDED)

READINESS, SERVING = "quorate.v1.BallotService", 1
VOTERS, GROUP = ("Adelheid", "Bertrand", "Clothilde"), "gardeners"
ELECTION, CHOICES = "Head of the greenhouse", ("Foxglove", "Hellebore")
NOBODY = "Desdemona"
NAMES = (*VOTERS, GROUP, ELECTION, "greenhouse", *CHOICES, "Wolfsbane", NOBODY)


@pytest.fixture(scope="module")
def voted(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("QUORATE_NODE_LOG_LEVEL", "debug")
        environment.setenv("QUORATE_NODE_RAFT__SNAPSHOT_ENTRIES", "10")
        with LocalCluster(tmp_path_factory.mktemp("watched") / "cluster") as running:
            hold_election(running)
            yield running


@pytest.fixture
def cluster(voted: LocalCluster) -> LocalCluster:
    """All nodes run, whatever the test before has killed."""
    for name in voted.names:
        if name not in voted.processes:
            voted.start(name)
    for name in voted.names:
        eventually(partial(is_ready, voted, name), f"{name} is ready")
    return voted


def is_ready(cluster: LocalCluster, name: str) -> bool:
    with suppress(OSError):
        return get(cluster, name, "/readyz") == (200, "ready\n")
    return False


def hold_election(cluster: LocalCluster) -> None:
    """Ballots, and whatever else a name could be told of: rejections, refusals, a dead leader."""
    ask_without_a_token(cluster)
    keys = [VoterKey(name, Ed25519PrivateKey.generate()) for name in VOTERS]
    end = datetime.now(UTC) + timedelta(hours=1)
    with Client(Profile.load(cluster.folder)) as client:
        for by in keys:
            client.register_voter(by.name, group=GROUP, key=by.key.public_key())
        client.create_election(ELECTION, groups=[GROUP], choices=CHOICES, end_time=end, by=keys[0])
        client.cast_ballot(ELECTION, CHOICES[0], by=keys[0])
        client.cast_ballot(ELECTION, CHOICES[1], by=keys[0])  # already cast
        client.cast_ballot(ELECTION, "Wolfsbane", by=keys[1])  # no such choice
        with suppress(QuorateError):
            client.cast_ballot(ELECTION, CHOICES[0], by=VoterKey(NOBODY, keys[0].key))
        client.unregister_voter(VOTERS[2])
        leader = cluster.leader()
        cluster.kill(leader)
        client.cast_ballot(ELECTION, CHOICES[1], by=keys[1])
        cluster.start(leader)


def ask_without_a_token(cluster: LocalCluster) -> None:
    ca = grpc.ssl_channel_credentials((cluster.folder / "ca.pem").read_bytes())
    with CourseClient(cluster.endpoints["n1"], credentials=ca, timeout_s=10) as course:
        with suppress(grpc.RpcError):
            course.register(Student(NOBODY, GROUP))
        assert course.vote(b"no token", ELECTION, CHOICES[0]) == 1


def test_no_voter_election_or_choice_is_named_in_logs_or_metrics(cluster: LocalCluster) -> None:
    shown = {f"metrics of {name}": get(cluster, name, "/metrics")[1] for name in cluster.names}
    shown |= {f"log of {name}": cluster.log(name).read_text() for name in cluster.names}
    for where, text in shown.items():
        assert [name for name in NAMES if name.lower() in text.lower()] == [], where


def test_the_log_has_a_line_for_each_change_of_an_officer(cluster: LocalCluster) -> None:
    logs = "".join(cluster.log(name).read_text() for name in cluster.names)
    found = re.findall(
        r" INFO quorate_node.deeds: officer registrar: quorate.v1.RollService/(\w+): (\w+) "
        r"\(request [0-9a-f]{32}\)\n",
        logs,
    )
    registered = [("RegisterVoter", "registered")] * len(VOTERS)
    assert sorted(found) == [*registered, ("UnregisterVoter", "unregistered")]


def ready_samples(cluster: LocalCluster, name: str) -> dict[str, float] | None:
    found = samples(cluster, name)
    return found if found["quorate_ready"] else None


def test_metrics_tell_what_happened(cluster: LocalCluster) -> None:
    ask_without_a_token(cluster)
    rejections = 'quorate_rejections_total{reason="invalid_token"}'
    eventually(lambda: samples(cluster, "n1")[rejections] >= 1, "the rejection is counted")
    leader = cluster.leader()
    seen = {name: eventually(partial(ready_samples, cluster, name), name) for name in cluster.names}
    assert [n for n in seen if seen[n]['quorate_raft_role{role="leader"}']] == [leader]
    others = [name for name in cluster.names if name != leader]
    assert {f'quorate_peer_lag_entries{{peer="{name}"}}' for name in others} <= seen[leader].keys()
    for each in seen.values():
        assert each["quorate_log_sync_seconds_count"] > 0
        assert each["quorate_raft_leader_changes_total"] > 0
        assert each['quorate_certificate_end_timestamp_seconds{certificate="node"}'] > 0
        assert each["process_resident_memory_bytes"] > 0


def test_readyz_and_livez_say_what_the_health_service_says(cluster: LocalCluster) -> None:
    last, *dead = cluster.names
    assert get(cluster, last, "/livez") == (200, "alive\n")
    assert cluster.health(last, READINESS) == SERVING
    for name in dead:
        cluster.kill(name)
    eventually(lambda: cluster.health(last, READINESS) != SERVING, f"{last} is not serving")
    assert get(cluster, last, "/readyz") == (503, "not ready: it knows no leader\n")
    assert get(cluster, last, "/livez") == (200, "alive\n")


def test_dashboard_and_alerts_ask_for_nothing_that_nodes_do_not_tell(
    cluster: LocalCluster,
) -> None:
    shown = "".join(get(cluster, name, "/metrics")[1] for name in cluster.names)
    asked = " ".join((*dashboard_expressions(), *alert_expressions()))
    names = set(re.findall(r"\b(?:quorate|process)_[a-z_]+\b(?!\")", asked))
    assert len(names) > 20
    assert [name for name in names if not re.search(rf"^{name}[{{ ]", shown, re.MULTILINE)] == []


@pytest.mark.long  # Prometheus takes five seconds before it asks for the first time
@needs_prometheus
def test_a_real_prometheus_fills_the_dashboard_and_tells_of_a_dead_node(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    with prometheus(cluster, tmp_path / "prometheus") as watching:

        def has_data(expression: str) -> bool:
            ask_without_a_token(cluster)  # a rate needs a rejection between two scrapes
            return bool(watching.answers(expression))

        def wait_silent(alert: str) -> None:
            """Here an alert fires at once, also for a failover or for one late scrape."""
            eventually(lambda: not watching.fires(alert), f"{alert} is silent")

        for expression in dashboard_expressions():
            eventually(partial(has_data, expression), expression)
        wait_silent("QuorateNodeDown")
        wait_silent("QuorateNoBallots")
        first, second, _ = cluster.names
        cluster.kill(first)
        address = cluster.plan.nodes[0].metrics
        assert address is not None
        down = partial(watching.fires, "QuorateNodeDown", instance=address)
        eventually(down, "an alert for the node")
        wait_silent("QuorateNoBallots")
        cluster.kill(second)
        eventually(partial(watching.fires, "QuorateNoBallots"), "an alert for the cluster")

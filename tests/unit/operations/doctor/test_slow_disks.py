"""Nodes that wait for their disks answer nobody. The doctor names the disks, and no firewall."""

from datetime import timedelta

import pytest

from quorate_client.transport.diagnosis import TIMED_OUT
from quorate_operations import doctor
from quorate_operations.doctor import Level, cluster_checks
from quorate_operations.doctor.node_probes import Listener, Responses
from quorate_operations.provision import plan_cluster, provision
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus

pytestmark = pytest.mark.long
NAMES = ("n1", "n2", "n3")


def view_of(name, *, is_serving):
    nodes = [NodeStatus(name=other, reachable=is_serving) for other in NAMES if other != name]
    own = NodeStatus(
        name=name,
        reachable=True,
        ready=is_serving,
        not_ready_reason="" if is_serving else "it knows no leader",
        slow_sync=timedelta(seconds=1.5),
    )
    return GetClusterStatusResponse(answered_by=name, nodes=[own, *nodes])


@pytest.fixture
def diagnose(tmp_path, monkeypatch):
    provision(tmp_path / "cluster", plan_cluster(nodes=3, client_port=7401))
    monkeypatch.setattr(doctor, "CHECKS", {"cluster": cluster_checks.check_cluster})

    def run(*listeners, is_serving):
        async def ask_nodes(_target):
            views = {name: view_of(name, is_serving=is_serving) for name in NAMES}
            return Responses(views, listeners)

        monkeypatch.setattr(cluster_checks, "ask_nodes", ask_nodes)
        return doctor.run_checks(tmp_path / "cluster")

    return run


def test_slow_disks_are_the_first_cause_of_a_lost_majority(diagnose):
    silent_port = Listener("n2", "peer", "127.0.0.1:7602", TIMED_OUT.reason)
    findings = diagnose(silent_port, is_serving=False).findings
    assert [finding.code for finding in findings[:2]] == ["no-majority", "disk-slow"]
    assert "1.50 s" in findings[1].what
    assert [finding for finding in findings if "firewall" in finding.todo] == []


def test_slow_disks_of_a_cluster_that_serves_are_a_warning(diagnose):
    report = diagnose(is_serving=True)
    assert (report.findings[0].code, report.findings[0].level) == ("disk-slow", Level.WARNING)
    assert report.ok

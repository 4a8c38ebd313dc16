"""`quorate doctor` beside a cluster that runs: nothing is wrong with it, until something is."""

import datetime as dt
import shutil
import tomllib
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from signal import SIGCONT, SIGSTOP
from typing import Any

import pytest
import tomli_w

from quorate_client.transport import diagnosis
from quorate_operations.doctor import Finding, Level, node_probes, run_checks
from quorate_operations.doctor.cluster_checks import check_cluster
from quorate_operations.doctor.model import load_target
from quorate_operations.pki.issue import issue_officer, renew
from quorate_operations.pki.revoke import revoke
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.nodes.membership_changes import GrowingCluster

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

OF_A_BUSY_MACHINE = {"disk-slow", "unfinished", "data-unread", "disk-full", "descriptors"}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[GrowingCluster]:
    with GrowingCluster(tmp_path_factory.mktemp("doctor") / "cluster") as running:
        yield running


def found(folder: Path) -> dict[tuple[str, str], Finding]:
    """Return what is wrong by the nodes' answers, by code and by whom it is about."""
    flaws = (each for each in check_cluster(load_target(folder)) if each.level != Level.FACT)
    return {(flaw.code, flaw.where): flaw for flaw in flaws}


@pytest.mark.parametrize("of", ["", "nodes/n2"])
def test_healthy_cluster_has_no_findings(cluster: LocalCluster, of: str) -> None:
    report = run_checks(cluster.folder / of)
    assert report.ok
    flaws = {each.code for each in report.findings if each.level != Level.FACT}
    assert flaws <= {*OF_A_BUSY_MACHINE, "backup-none"}
    assert "cluster" in report.fine


def test_a_node_that_is_down_is_named_with_the_command_that_starts_it(
    cluster: LocalCluster,
) -> None:
    cluster.kill("n3")
    try:
        eventually(lambda: all(map(cluster.is_ready, ("n1", "n2"))), "the others go on")
        seen = found(cluster.folder)
        assert set(seen) == {("node-stopped", "n3")}
        assert seen["node-stopped", "n3"].todo.endswith("--name n3")
        assert ("node-silent", "n3") in found(cluster.folder / "nodes/n1")
        assert not run_checks(cluster.folder).ok
    finally:
        cluster.start("n3")
        cluster.wait_ready()


def test_lost_majority_is_reported_first_and_then_the_paused_node(
    cluster: LocalCluster,
) -> None:
    for name in ("n1", "n2"):
        cluster.signal(name, SIGSTOP)
    try:
        eventually(lambda: not cluster.is_ready("n3"), "n3 misses the others")
        flaws = list(check_cluster(load_target(cluster.folder)))
        assert flaws[0].code == "no-majority"
        assert {("node-paused", "n1"), ("node-paused", "n2"), ("not-ready", "n3")} <= {
            (flaw.code, flaw.where) for flaw in flaws
        }
        told = found(cluster.folder / "nodes/n3")["not-ready", "n3"]
        assert "leader" in told.what, "the node itself says why, without an officer's certificate"
        cluster.signal("n3", SIGSTOP)
        assert next(check_cluster(load_target(cluster.folder))).code == "no-answer"
    finally:
        for name in ("n1", "n2", "n3"):
            cluster.signal(name, SIGCONT)
        cluster.wait_ready()


def test_profile_that_lists_other_nodes_is_a_warning(cluster: LocalCluster, tmp_path: Path) -> None:
    desk = tmp_path / "desk"
    shutil.copytree(cluster.folder, desk, ignore=shutil.ignore_patterns("nodes"))
    profile = tomllib.loads((desk / "cluster.toml").read_text())
    del profile["nodes"][2]
    (desk / "cluster.toml").write_text(tomli_w.dumps(profile))
    flaw = found(desk)["profile-differs", "cluster.toml"]
    assert (flaw.level, flaw.what) == (Level.WARNING, "lacks n3")


def test_node_with_a_different_secret_is_found_from_another_machine(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    desk = tmp_path / "desk"
    shutil.copytree(cluster.folder, desk, ignore=shutil.ignore_patterns("nodes"))
    secret = cluster.folder / "nodes/n2/cluster.secret"
    former = secret.read_text()
    secret.write_text("ab" * 32)
    try:
        eventually(lambda: ("secret-differs", "n2") in found(desk), "it is in use")
    finally:
        secret.write_text(former)
        eventually(lambda: not found(desk), "the former one is in use again")


def test_revocation_of_an_officer_is_detected_from_the_nodes_answers(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    now, hers = dt.datetime.now(dt.UTC), tmp_path / "hers"
    shutil.copytree(issue_officer(cluster.folder, "registrar", "Ada Lovelace", now), hers)
    assert not found(hers)
    revoke(cluster.folder, ["Ada Lovelace"], now)
    told = {("certificate-revoked", "officer Ada Lovelace")}
    eventually(lambda: set(found(hers)) == told, "she is told")
    assert run_checks(cluster.folder).ok


def test_revoked_node_is_reported_first_and_no_firewall_is_blamed(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    desk = tmp_path / "desk"  # which has no list of what is revoked
    shutil.copytree(cluster.folder, desk, ignore=shutil.ignore_patterns("nodes"))
    victim = next(name for name in cluster.names if name != cluster.leader())
    revoke(cluster.folder, [victim], dt.datetime.now(dt.UTC))

    def is_cut_off() -> bool:
        status = cluster.status(victim)  # it is not ready even before the others hang up
        return status is not None and not status.leader_name

    def is_blamed_alone(folder: Path) -> bool:
        flaws = run_checks(folder).findings  # a node that answers late has a finding of its own
        first = [(flaw.code, flaw.where) for flaw in flaws[:1]]
        others = [flaw for flaw in flaws if "firewall" in flaw.todo]
        return first == [("certificate-revoked", victim)] and not others

    try:
        eventually(is_cut_off, "the others hang up on it")
        for folder in (cluster.folder, cluster.folder / "nodes" / victim, desk):
            eventually(partial(is_blamed_alone, folder), f"seen from {folder}, it comes first")
    finally:
        renew(cluster.folder, [victim], dt.datetime.now(dt.UTC))
        eventually(lambda: not found(cluster.folder), "it is back")


def test_a_node_that_was_slow_for_a_moment_is_not_said_to_be_behind_a_firewall(
    cluster: LocalCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    really, slow = diagnosis.diagnose, {cluster.endpoints["n1"]}

    async def slow_once(endpoint: str, *given: Any, **named: Any) -> diagnosis.Diagnosis:
        if endpoint in slow:  # no load makes just that one late
            slow.clear()
            return diagnosis.TIMED_OUT
        return await really(endpoint, *given, **named)

    monkeypatch.setattr(node_probes, "diagnose", slow_once)
    assert ("address-unreachable", "n1") not in found(cluster.folder)


def test_added_node_that_never_started_is_the_only_one_reported(
    cluster: GrowingCluster,
) -> None:
    first = free_ports(3)
    where = f"127.0.0.1:{first},officer=127.0.0.1:{first + 1},peer=127.0.0.1:{first + 2}"
    with cluster.members() as members:
        assert not members.put("add", "n4", where).reason
        seen = found(cluster.folder)
        assert set(seen) == {("learner-silent", "n4"), ("even-members", "the cluster")}
        assert all(flaw.level == Level.WARNING for flaw in seen.values())
        assert set(found(cluster.folder / "nodes/n1")) == set(seen)
        assert not members.remove("n4").reason
    assert not found(cluster.folder)


@pytest.mark.skipif(shutil.which("faketime") is None, reason="needs Debian's package faketime")
def test_a_clock_that_goes_wrong_is_named_before_its_node_takes_no_ballots(
    cluster: LocalCluster,
) -> None:
    cluster.kill("n3")
    environment = ("env", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0")
    cluster.start("n3", prefix=(*environment, "faketime", "-f", "+1.2s"))
    try:
        eventually(lambda: ("clock-off", "n3") in found(cluster.folder), "its clock is compared")
    finally:
        cluster.kill("n3")
        cluster.start("n3")
        cluster.wait_ready()

"""A short chaos run on real nodes; and that a run with a broken promise is found out.

QUORATE_CHAOS_SECONDS and QUORATE_CHAOS_SEED make it longer or another one; `make chaos` is the same
program by hand.
"""

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from chaos.faults.lasting import RESTARTS
from quorate_operations.chaos.run.cluster import disks

pytestmark = [pytest.mark.cluster, pytest.mark.long]

TESTS = Path(__file__).parents[1]
SECONDS = float(os.environ.get("QUORATE_CHAOS_SECONDS", "40"))
SEED = os.environ.get("QUORATE_CHAOS_SEED", "20261125")
A_FEW = 9.0  # seconds
QUICK = "kill-leader,partition-leader,pause-follower,power-cut-all"
CHANGES = "member-add,member-remove,replace,renew,backup-restore,upgrade"
ALL_IS_WELL, PROMISE_BROKEN, LOCAL_TROUBLE = 0, 1, 6
OF_LEADER, OF_FOLLOWER = 1, 2  # seeds: whom a lasting fault befalls


def chaos(folder: Path, *flags: str) -> tuple[int, str]:
    """Run a program of its own: it goes on in a network of its own where it can."""
    ran = subprocess.run(
        [sys.executable, "-m", "chaos.run", "--out", str(folder), *flags],
        cwd=TESTS,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    return ran.returncode, ran.stdout


def report_of(folder: Path) -> dict[str, Any]:
    document: dict[str, Any] = json.loads((folder / "report.json").read_text())
    return document


@pytest.mark.timeout(SECONDS + 300)
@pytest.mark.parametrize(("seconds", "kinds"), [(A_FEW, QUICK), (SECONDS, "")])
def test_every_promise_is_kept_under_chaos(tmp_path: Path, seconds: float, kinds: str) -> None:
    status, said = chaos(tmp_path, "--seconds", str(seconds), "--seed", SEED, "--kinds", kinds)
    assert status == ALL_IS_WELL, said
    report = report_of(tmp_path)
    ballots = report["ballots"]
    assert (ballots["lost"], ballots["doubled"], ballots["unresolved"]) == (0, 0, 0)
    assert ballots["acknowledged"] > 0, "nothing was tried"
    # where members come and go it may be annulled
    assert not kinds or report["sealed"]["final"] > 0, "no sealed election came to its end"
    for kind in ("cumulative_votes", "written_votes", "reviews"):
        assert not kinds or report["sealed"][kind] > 0, f"no sealed election had {kind}"
    assert not kinds or report["proxy_votes"] > 0, "nobody voted by proxy"
    assert not kinds or report["erased"] > 0, "nobody was erased"
    assert not kinds or report["rekey_races"] > 0, "no code was replaced during a vote"
    assert not kinds or report["decisions"] > 0, "no board has decided"
    assert not kinds or report["sets"] > 0, "no set of elections was held"
    assert not kinds or report["paper_races"] > 0, "no mark has raced a ballot"
    assert not kinds or report["store_commits"] > 0, "no desk committed"
    assert report["faults"]["done"], "nothing was broken"
    assert (tmp_path / "report.html").read_text().startswith("<!DOCTYPE html>")
    assert (tmp_path / "history.jsonl").stat().st_size > 0
    if left_out := report["faults"]["left_out"]:
        pytest.skip(f"some faults were left out: {'; '.join(sorted(set(left_out.values())))}")


@pytest.mark.timeout(400)
def test_every_promise_is_kept_while_the_cluster_itself_is_changed(tmp_path: Path) -> None:
    """Each kind comes up once before any comes up again; how far it gets is this machine's."""
    status, said = chaos(tmp_path, "--seconds", "45", "--seed", SEED, "--kinds", CHANGES)
    assert status == ALL_IS_WELL, said
    report = report_of(tmp_path)
    assert report["ballots"]["acknowledged"] > 0, "nothing was tried"
    assert {fault["kind"] for fault in report["faults"]["done"]} >= {"upgrade", "backup-restore"}


@pytest.mark.extended
@pytest.mark.timeout(400)
@pytest.mark.parametrize("kind", ["stalled-log", "vanished-folder", "vanished-folder-one"])
def test_every_promise_is_kept_when_the_host_fails(tmp_path: Path, kind: str) -> None:
    status, said = chaos(tmp_path, "--seconds=6", "--seed=1", f"--kinds={kind}", "--light")
    assert status == ALL_IS_WELL, said
    assert [fault["kind"] for fault in report_of(tmp_path)["faults"]["done"]] == [kind]


def lasting(folder: Path, fault: str, seed: int, kinds: str, *flags: str) -> tuple[int, str]:
    """Make a short run with a fault that stays, or skip the test if this machine can't."""
    status, said = chaos(folder, f"--lasting={fault}", f"--seed={seed}", f"--kinds={kinds}", *flags)
    if status == LOCAL_TROUBLE and "this machine cannot make" in said:
        pytest.skip(" ".join(said.split()))
    return status, said


def assert_majority_served(folder: Path, fault: str) -> None:
    report = report_of(folder)
    kinds = {done["kind"] for done in report["faults"]["done"]}
    assert f"lasting-{fault}" in kinds
    assert kinds & set(RESTARTS), "the majority was not restarted"
    assert report["sealed"]["final"] > 0, "no sealed election came to its end"


@pytest.mark.timeout(400)
def test_the_majority_serves_while_its_former_leader_stays_cut_off(tmp_path: Path) -> None:
    flags = ("--seconds=3", "--light", "--impatient")
    status, said = lasting(tmp_path, "cut-off", OF_LEADER, "kill-leader", *flags)
    assert status == ALL_IS_WELL, said
    assert_majority_served(tmp_path, "cut-off")


@pytest.mark.extended
@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    ("fault", "seed", "nodes"),
    [
        ("dead-name", OF_LEADER, 3),
        ("dead-name", OF_FOLLOWER, 5),
        ("cut-off", OF_FOLLOWER, 5),
        ("silent-port", OF_LEADER, 3),
        ("stalled-disk", OF_LEADER, 3),
        ("stalled-disk", OF_FOLLOWER, 3),
    ],
)
def test_the_majority_serves_while_a_fault_stays(
    tmp_path: Path, fault: str, seed: int, nodes: int
) -> None:
    status, said = lasting(tmp_path, fault, seed, "", "--seconds=20", f"--nodes={nodes}")
    assert status == ALL_IS_WELL, said
    assert_majority_served(tmp_path, fault)


@pytest.mark.extended
@pytest.mark.mutation
@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    ("broken", "fault", "seconds", "rules"),
    [
        ("shared-resolver", "dead-name", 40, {"did-not-recover"}),
        ("first-view", "cut-off", 3, {"untrue-status", "incomplete-backup", "no-secret-election"}),
    ],
)
def test_a_lasting_fault_shows_what_keeps_the_majority_from_serving(
    tmp_path: Path, broken: str, fault: str, seconds: int, rules: set[str]
) -> None:
    flags = (f"--seconds={seconds}", f"--break={broken}")
    status, said = lasting(tmp_path, fault, OF_LEADER, "kill-follower,kill-leader", *flags)
    assert status == PROMISE_BROKEN, said
    assert (tmp_path / "report.json").exists(), said
    assert rules <= {violation["rule"] for violation in report_of(tmp_path)["violations"]["first"]}


@pytest.mark.mutation
@pytest.mark.timeout(300)
@pytest.mark.parametrize(
    ("broken", "kinds", "rules"),
    [
        ("acknowledge-before-commit", "kill-all,kill-leader", {"lost-ballot"}),
        ("no-dedup", "none", {"doubled-ballot", "two-ballots-of-one-voter", "doubled-commit"}),
        ("forgetful-board", "none", {"receipt-not-on-board"}),
    ],
)
def test_a_broken_promise_makes_the_checker_red(
    tmp_path: Path, broken: str, kinds: str, rules: set[str]
) -> None:
    status, said = chaos(
        tmp_path, "--seconds", "6", "--seed", "1", "--kinds", kinds, "--break", broken
    )
    assert status == PROMISE_BROKEN, said
    assert (tmp_path / "report.json").exists(), said  # a traceback has the same status
    assert rules <= {violation["rule"] for violation in report_of(tmp_path)["violations"]["first"]}


@pytest.mark.extended
@pytest.mark.mutation
@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    ("broken", "kinds", "symptom"),
    [
        ("stale-reads", "partition-leader,pause-follower", "stale-check|stale-store"),
        ("no-sync", "power-cut-all", "lost-ballot|lost-commit"),
        ("everybody-entitled", "none", "is counted twice"),
        ("no-fencing", "none", "two-holders"),
        ("unchecked-files", "vanished-folder", "lost-ballot"),
        ("blocking-log", "stalled-log", "did-not-recover"),
    ],
)
def test_a_further_broken_promise_is_found(
    tmp_path: Path, broken: str, kinds: str, symptom: str
) -> None:
    """A seed does not fix the timing, so a run that misses the symptom is followed by another."""
    if "power-cut" in kinds and (reason := disks.why_not()):
        pytest.skip(reason)
    for seed in map(str, range(1, 6)):
        flags = ("--seconds", "6", "--seed", seed, "--kinds", kinds, "--break", broken, "--light")
        status, said = chaos(tmp_path / seed, *flags)
        assert status in (ALL_IS_WELL, PROMISE_BROKEN), said
        assert (tmp_path / seed / "report.json").exists(), said
        if re.search(symptom, json.dumps(report_of(tmp_path / seed)["violations"]["first"])):
            assert status == PROMISE_BROKEN, said
            return
    pytest.fail(f"no run found {symptom}. The last said:\n{said}")

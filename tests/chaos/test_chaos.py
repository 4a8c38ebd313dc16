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

from chaos import disks

pytestmark = [pytest.mark.cluster, pytest.mark.long]

TESTS = Path(__file__).parents[1]
SECONDS = float(os.environ.get("QUORATE_CHAOS_SECONDS", "40"))
SEED = os.environ.get("QUORATE_CHAOS_SEED", "20261125")
A_FEW = 9.0  # seconds
QUICK = "kill-leader,partition-leader,pause-follower,power-cut-all"
CHANGES = "member-add,member-remove,replace,renew,backup-restore,upgrade"
ALL_IS_WELL, PROMISE_BROKEN = 0, 1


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
    assert not kinds or report["proxy_votes"] > 0, "nobody voted by proxy"
    assert not kinds or report["erased"] > 0, "nobody was erased"
    assert not kinds or report["rekey_races"] > 0, "no code was replaced during a vote"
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

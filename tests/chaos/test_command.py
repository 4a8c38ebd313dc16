"""`quorate chaos run` on real nodes. tests/compose has a run that passes."""

import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from quorate_operations.provision import plan_cluster, provision

pytestmark = [pytest.mark.cluster, pytest.mark.long]

TESTS = Path(__file__).parents[1]
QUORATE = (sys.executable, "-c", "import sys, quorate_cli.main as m; sys.exit(m.main())")


def test_run_on_broken_nodes_fails_with_exit_status_1(tmp_path: Path) -> None:
    command = [sys.executable, "-m", "chaos.broken_command", "no-dedup", "chaos", "run"]
    command += ["--seconds=1", "--seed=1", f"--out={tmp_path}", "--json"]
    ran = subprocess.run(command, cwd=TESTS, capture_output=True, text=True, check=False)

    assert ran.returncode == 1, ran.stderr
    report = json.loads(ran.stdout)
    assert not report["passed"]
    assert report["ballots"]["doubled"] > 0
    assert report["ballots"]["surplus"] > 0
    assert "doubled-ballot" in {violation["rule"] for violation in report["violations"]["first"]}
    assert report == json.loads((tmp_path / "report.json").read_text())
    assert "FAILED" in (tmp_path / "report.html").read_text()


def test_interrupted_run_removes_its_cluster_and_leaves_the_users_alone(tmp_path: Path) -> None:
    real = tmp_path / "cluster"
    provision(real, plan_cluster(nodes=3, client_port=7401))
    before = {path: path.stat().st_mtime_ns for path in real.rglob("*")}
    scratch = tmp_path / "scratch"
    scratch.mkdir()
    with subprocess.Popen(
        [*QUORATE, "chaos", "run"],
        cwd=tmp_path,
        env=os.environ | {"TMPDIR": str(scratch), "QUORATE_CLUSTER": str(real)},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as process:
        for line in process.stdout:
            if re.match(r" *\d+\.\d s  (kill|pause|partition)-", line):
                break
        process.send_signal(signal.SIGINT)
        _, errors = process.communicate()

    assert process.returncode == 130, errors
    assert errors.startswith("error: interrupted; the temporary cluster is removed")
    assert list(scratch.iterdir()) == []
    assert subprocess.run(["pgrep", "-f", str(scratch)], check=False).returncode == 1
    assert not (tmp_path / "chaos-report" / "report.html").exists()
    assert {path: path.stat().st_mtime_ns for path in real.rglob("*")} == before

"""QUORATE_LAB: a cluster of containers for the course's clients."""

import json
import sys

import pytest

from compose.engine import ROOT, needs_engine, run
from support.processes import programs

pytestmark = [*needs_engine, pytest.mark.extended]


def test_a_lab_serves_the_course_past_a_killed_leader_and_stays_a_lab(new_project):
    with new_project() as project:
        project.environment["QUORATE_LAB"] = "1"
        project.up()

        chaos = ("quorate", "chaos", "--compose", "--project", project.name, "--json")
        [leader] = json.loads(programs.run(*chaos, "kill-leader").stdout)["nodes"]
        servers = ",".join(f"127.0.0.1:{port}" for port in project.ports.values())
        run(sys.executable, ROOT / "examples/status_codes.py", environment={"SERVERS": servers})
        assert json.loads(programs.run(*chaos, "start").stdout)["started"] == [leader]

        project.environment["QUORATE_LAB"] = ""
        refused = project.compose("run", "--rm", "-T", "init", check=False)
        assert refused.returncode != 0
        assert "these volumes hold a lab" in refused.stdout + refused.stderr

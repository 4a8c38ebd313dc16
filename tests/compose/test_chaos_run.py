"""`quorate chaos run --compose` on a real Docker engine."""

import json
import re
import shutil
from collections.abc import Mapping
from pathlib import Path

import pytest

from compose.engine import ROOT, can_wait, docker, needs_engine
from compose.image import IMAGE
from support.processes import programs

pytestmark = needs_engine


@pytest.fixture
def checkout(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The current folder, with settings that would break the run if it read them."""
    if not can_wait():
        pytest.skip("needs Compose 2")
    shutil.copy(ROOT / "docker-compose.yml", tmp_path)
    shutil.copytree(ROOT / "deploy/caddy", tmp_path / "deploy/caddy")
    (tmp_path / ".env").write_text("QUORATE_DOMAIN=not a domain\n")
    (tmp_path / "docker-compose.override.yml").write_text("services: {n1: {image: none}}\n")
    monkeypatch.setenv("COMPOSE_PROJECT_NAME", "quorate-test-real")
    monkeypatch.setenv("QUORATE_LAB", "1")
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_short_run_passes_and_leaves_nothing_of_its_project(
    variables: Mapping[str, str], checkout: Path
) -> None:
    assert variables["QUORATE_IMAGE"] == IMAGE
    options = ("--compose", f"--image={IMAGE}", "--seconds=1", "--seed=0", "--json")
    ran = programs.run("quorate", "chaos", "run", *options, timeout_s=600)

    assert ran.returncode == 0, ran
    report = json.loads(ran.stdout)
    ballots = report["ballots"]
    assert report["passed"]
    assert ballots["acknowledged"] - ballots["annulled"] == ballots["counted"] > 0
    assert [fault["kind"] for fault in report["faults"]["events"]] == ["disconnect-leader"]
    assert re.search(r"\d s  disconnect-leader: taking n\d \(leader\) off", ran.stderr)
    assert report["faults"]["left_out"]["full-disk"] == "only without --compose"
    assert "PASSED" in (checkout / "chaos-report/report.html").read_text()
    assert (checkout / "chaos-report/logs/n3.log").read_text().strip()

    [project] = re.findall(r"Compose project (\S+)", ran.stderr)
    label = f"--filter=label=com.docker.compose.project={project}"
    for listing in (("ps", "--all"), ("network", "ls"), ("volume", "ls")):
        assert docker(*listing, "--quiet", label) == ""

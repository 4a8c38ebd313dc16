"""The README's commands on docker-compose.yml alone, beginning without the image."""

import re
import shlex

import pytest

from compose.engine import ROOT, can_wait, docker, needs_engine, run
from compose.project import Project
from release.user import REJECTED, User

pytestmark = needs_engine

ELECTION = """
name = "chair"
title = "Chair"
groups = ["members"]
ends = 2100-01-01T00:00:00Z
sealed = false
close_by_hand = true
questions = [{text = "Chair?", choices = ["Ann", "Ben"]}]
"""
TROUBLE = "(?i)error(?!-on=)|pulling|denied"  # the build echoes apt's --error-on
SETUP = f"""
printf '%s\\n' name Ada Bob Cleo Dan Eve > members.csv
echo '{ELECTION}' > chair.toml
quorate roll import members.csv --codes codes.csv
quorate election draft chair.toml
quorate election announce chair --yes
quorate election codes chair --codes codes.csv --output chair.csv
quorate letters codes.csv --election chair --from Club --contact Ida -o post
cat post/merge.csv
"""


@pytest.fixture
def project(variables, tmp_path):
    if not can_wait():
        pytest.skip("the README's commands need Compose 2 or newer")
    project = Project(tmp_path, variables, programs={})
    image = f"{project.name}:local"
    project.environment |= {"COMPOSE_FILE": str(ROOT / "docker-compose.yml")}
    project.environment |= {"QUORATE_IMAGE": image}
    with project:
        yield project
    run("docker", "rmi", image, check=False)


def readme_commands():
    block = (ROOT / "README.md").read_text().split("## Run the cluster")[1].split("```")[1]
    lines = [line for line in block.splitlines() if line.startswith("docker compose ")]
    return [shlex.split(line, comments=True)[2:] for line in lines]


def test_up_succeeds_and_ballots_through_each_node_outlive_the_leader_and_the_majority(project):
    up, status, down = readme_commands()
    nodes_alone = project.compose(*up)
    assert len(project.containers("status=running")) == 3
    started = project.compose(*(word for word in up if word not in project.names))
    outputs = (nodes_alone.stdout, nodes_alone.stderr, started.stdout, started.stderr)
    lines = "\n".join(outputs).splitlines()
    assert [line for line in lines if re.search(TROUBLE, line)] == []
    [leader] = re.findall(r"(?m)^\W*(n\d)\b.*\bleader\b", project.compose(*status).stdout)

    desk, voter = project.container("desk"), User(project.folder)
    letters = docker("exec", desk, "sh", "-ec", SETUP)
    assert f"http://127.0.0.1:{project.pages[0]}/" in letters
    for file in ("chair.csv", "cluster/ca.pem"):
        docker("cp", f"{desk}:/home/quorate/{file}", str(project.folder))
    codes = {row["name"]: row["code"] for row in voter.table("chair.csv")}

    def vote(name, choice, nodes, status=0):
        endpoints = ",".join(f"127.0.0.1:{project.ports[node]}" for node in nodes)
        flags = (f"--endpoints={endpoints}", "--ca=ca.pem", "--code-from=-", "--timeout=90")
        voter.run("vote", "chair", choice, *flags, typed=codes[name], status=status)

    for name, node in zip(("Ada", "Bob", "Cleo"), project.names, strict=True):
        vote(name, "Ann", [node])
    project.compose("kill", leader)
    vote("Dan", "Ben", project.names)
    vote("Ada", "Ben", project.names, status=REJECTED)
    second = next(name for name in project.names if name != leader)
    project.compose("kill", second)
    docker("start", project.container(leader))  # the other's name still gets no answer
    vote("Eve", "Ben", project.names)
    count = "quorate election close chair --yes; quorate election result chair --wait"
    result = docker("exec", desk, "sh", "-ec", count)
    assert re.search(r"Ann\s+3\b.*Ben\s+2\b", result, re.DOTALL), result
    project.compose(*down)
    assert not project.containers()

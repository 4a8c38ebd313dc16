"""The quickstart's walk under Compose, typed into a terminal."""

import re
import shlex

import pytest

from compose.engine import can_wait, compose_command, needs_engine
from support.processes.quickstart import UNDER_COMPOSE, Session, assert_counted

pytestmark = [*needs_engine, pytest.mark.extended]


def test_the_walk_leads_past_a_dead_leader_to_the_result(new_project, monkeypatch):
    if not can_wait():
        pytest.skip("the quickstart's commands need Compose 2 or newer")
    compose = shlex.join(compose_command())
    lines = [line.replace("docker compose", compose) for line in UNDER_COMPOSE]
    up, begin, alex, kill, billie, close, result = lines
    with new_project() as project:
        monkeypatch.chdir(project.folder)
        for name, value in project.environment.items():
            monkeypatch.setenv(name, value)
        with Session(project.folder) as session:
            for line in (up, begin, alex):
                session.run(line)
            [dead] = re.findall(r"(?s)killed (n\d).*n\d leads now", session.run(kill))
            assert f"gave up on {dead}" in session.run(
                billie.replace("--node n2", f"--node {dead}")
            )
            session.run(close)
            assert_counted(session.run(result))

"""Two of three containers are killed, and one returns. The other's name gets no answer."""

import asyncio

import pytest

from compose.engine import docker, needs_engine
from compose.project import TIMEOUT_S, Project
from quorate_client import CastBallotOutcome
from support.nodes.cluster import eventually
from support.nodes.one_ballot import prepare_ballot

pytestmark = [*needs_engine, pytest.mark.extended]


@pytest.mark.parametrize(("returning", "dead"), [("n1", "n2"), ("n2", "n3"), ("n3", "n1")])
def test_two_nodes_count_a_ballot_while_the_third_stays_dead(
    project: Project, returning: str, dead: str
) -> None:
    [survivor] = set(project.names) - {returning, dead}
    ballot = asyncio.run(prepare_ballot(project.profile))
    docker("kill", project.container(returning), project.container(dead))
    eventually(lambda: not project.is_ready(survivor), f"{survivor} misses the majority")
    docker("start", project.container(returning))
    project.wait_ready(survivor, returning)
    assert asyncio.run(ballot.cast(TIMEOUT_S)) == CastBallotOutcome.COUNTED
    assert not project.inspect(dead)["State"]["Running"]

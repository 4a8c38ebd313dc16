"""Commands that stop nodes ask before they take the majority away."""

from unittest.mock import MagicMock

import pytest
import typer

from quorate_cli.commands import cluster
from quorate_cli.options import prompts
from quorate_cli.options.majority import confirm_lost_majority
from quorate_client import NotDone, Profile
from quorate_operations.supervisor import majority
from quorate_proto.v1.cluster_pb2 import NodeStatus

STATES = {
    "ready": {"reachable": True, "ready": True},
    "unready": {"reachable": True},
    "learner": {"reachable": True, "ready": True, "learner": True},
    "down": {},
}


@pytest.fixture
def client(monkeypatch):
    client = MagicMock()
    client.__enter__.return_value = client
    client.__exit__.return_value = False
    monkeypatch.setattr(majority, "Client", lambda *_, **__: client)
    monkeypatch.setattr(majority, "_POLL_S", 0)
    return client


def survey(states):
    numbered = enumerate(states.split(), 1)
    return MagicMock(nodes=[NodeStatus(name=f"n{n}", **STATES[state]) for n, state in numbered])


@pytest.mark.parametrize(
    ("states", "missing"),
    [
        ("ready ready ready", []),
        ("ready ready down", ["n3"]),
        ("ready ready unready", ["n3"]),
        ("ready ready down learner", ["n3"]),
        ("down ready ready", []),
        ("unready down down", []),
        ("ready", []),
        ("ready ready", []),
        ("ready ready ready ready down", []),
        ("ready ready ready down down", ["n4", "n5"]),
    ],
)
def test_stopping_n1_matters_only_if_it_ends_a_majority_that_the_others_could_keep(
    client, monkeypatch, states, missing
):
    monkeypatch.setattr(majority, "_SETTLE_S", 0)
    client.survey_nodes.return_value = survey(states)
    assert majority.missing_for_majority(None, ["n1"]) == missing


def test_a_change_of_leader_is_waited_for(client):
    client.survey_nodes.side_effect = map(survey, ["unready unready unready", "ready ready ready"])
    assert majority.missing_for_majority(None, ["n1"]) == []


def test_a_cluster_that_does_not_answer_may_be_restarted(client):
    client.cluster_status.side_effect = NotDone("no node answers")
    assert majority.missing_for_majority(None, ["n1"]) == []


def test_in_a_terminal_the_operator_decides(client, monkeypatch):
    client.survey_nodes.return_value = survey("ready ready down")
    ask = MagicMock(side_effect=["", "y"])
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(prompts, "ask_once", ask)
    with pytest.raises(typer.Abort):
        confirm_lost_majority(None, ["n1"], yes=False)
    confirm_lost_majority(None, ["n1"], yes=False)
    assert "without n3, no majority is left" in ask.call_args.args[0]


def test_down_on_one_of_several_machines_needs_yes_while_another_is_down(
    client, monkeypatch, tmp_path
):
    client.survey_nodes.return_value = survey("ready ready down")
    endpoints = [f"n{number}.example.org:7401" for number in (1, 2, 3)]
    profile = Profile.from_endpoints(endpoints, plaintext=True)
    monkeypatch.setattr(Profile, "load", lambda _: profile)
    monkeypatch.setattr(cluster, "running_nodes", lambda _: {"n1": 1234})
    with pytest.raises(typer.BadParameter, match="confirm with --yes"):
        cluster.down(tmp_path)
    cluster.down(tmp_path, yes=True)

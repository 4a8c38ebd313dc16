"""Quorums, motions, withdrawals, casting votes and run-offs on real nodes, plain and sealed."""

import json
import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, timedelta
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    ActionOutcome,
    CastBallotOutcome,
    Client,
    SealedStage,
    VoterKey,
    validation,
)
from quorate_client.sync import download_record
from quorate_counting import Majority, Question, Quorum, Threshold
from quorate_counting.definition import Definition
from quorate_office.election_toml import read_election_file
from quorate_office.sealed.actions import confirmation, publication
from quorate_proto import voting_pb2, voting_pb2_grpc
from quorate_proto.v1 import election_pb2, election_pb2_grpc
from support import second_reader
from support.nodes.cluster import LocalCluster, eventually
from support.processes.cli_user import Desk
from support.sealed import on_nodes
from support.state.actions import FEE

pytestmark = [pytest.mark.cluster, pytest.mark.long]

HALF = Quorum(Threshold(1, 2))
CHAIR = Question(
    "chair", "Who shall chair?", ("Ann", "Ben", "Cyn", "Dan"), "plurality", majority=Majority()
)
QUESTIONS = (replace(FEE, quorum=HALF), replace(CHAIR, quorum=HALF))
VOTES = ([[0], [0]], [[0], [1]], [[1], [2]], [[1], [3]], [[2], [1]], [[], [2]], [[2], []])
"""The motion is tied. Without Ann, nobody has a majority, and Ben and Cyn go to a run-off."""
NAMES = [f"voter{number}" for number in range(10)]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    with LocalCluster(tmp_path_factory.mktemp("decisions") / "cluster") as running:
        yield running


@pytest.fixture(scope="module")
def client(cluster: LocalCluster) -> Iterator[Client]:
    with Client(cluster.folder) as connected:
        yield connected


@pytest.fixture(scope="module")
def voters(client: Client) -> dict[str, VoterKey]:
    """Ten voters on the signed roll, numbered from 1."""
    keys = {
        n: VoterKey(n, Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate()) for n in NAMES
    }
    on_nodes.enroll(client, keys, {name: number for number, name in enumerate(NAMES, 1)})
    return keys


@pytest.fixture
def desk(
    cluster: LocalCluster,
    tmp_path: Path,
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
) -> Desk:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_CLUSTER", str(cluster.folder))
    return Desk(capsys)


def announce(client: Client, name: str, *questions: Question) -> None:
    ends_us = validation.timestamp(client.cluster_clock() + timedelta(days=1), "").ToMicroseconds()
    definition = Definition(
        name, questions, ("staff",), ends_us, close_by_hand=True, description="Please *vote*."
    )
    assert client.put_draft(name, definition).outcome == ActionOutcome.DONE
    assert client.announce_election(name, definition).outcome == ActionOutcome.DONE


def results_at(cluster: LocalCluster, node: str, name: str) -> election_pb2.GetResultsResponse:
    """Return an election's results as one node has them, once it does."""

    def available() -> list[election_pb2.GetResultsResponse]:
        with cluster.channel(node) as channel:
            request = election_pb2.GetResultsRequest(name=name)
            found = election_pb2_grpc.ElectionServiceStub(channel).GetResults(request, timeout=30)
        return [found] if found.result else []

    return eventually(available, f"{node} has the result")[0]


def test_every_node_has_the_same_result_after_kills(
    cluster: LocalCluster, client: Client, voters: dict[str, VoterKey]
) -> None:
    announce(client, "kills", *QUESTIONS)
    key = Ed25519PrivateKey.generate().public_key()
    client.register_voter("leaves", group="staff", key=key)
    absent = cluster.leader()
    cluster.kill(absent)
    for name, vote in zip(NAMES, VOTES, strict=False):
        assert client.cast_vote("kills", vote, by=voters[name]).outcome == CastBallotOutcome.COUNTED
    assert client.withdraw_candidate("kills", "chair", "Ann").outcome == ActionOutcome.DONE
    mine = {it.election.name: it.election for it in client.list_my_elections(by=voters[NAMES[0]])}
    assert mine["kills"].withdrawn["chair"].choices == [0]
    client.unregister_voter("leaves")
    client.close_election("kills")
    first = client.wait_results("kills").result
    assert client.give_casting_vote("kills", "fee", yes=True).outcome == ActionOutcome.DONE
    client.register_voter("late", group="staff", key=key)

    for node in list(cluster.processes):
        cluster.kill(node)
    for node in cluster.names:
        cluster.start(node)
    cluster.wait_ready()

    for node in cluster.names:
        found = results_at(cluster, node, "kills")
        assert (found.result, dict(found.casting_votes)) == (first, {"fee": True})
    result = json.loads(first)
    assert (result["electorate"], result["voted_weight"]) == ({"voters": 11, "weight": 11}, 7)
    assert [each["decision"] for each in result["questions"]] == ["tied", "run-off"]
    assert cluster.same_digest()
    client.unregister_voter("late")


def test_an_officer_takes_a_meeting_from_the_quorum_to_the_run_off(
    client: Client, voters: dict[str, VoterKey], desk: Desk
) -> None:
    announce(client, "agm", *QUESTIONS)
    assert "not reached: 0 ballots, 5 needed" in desk.type("election", "show", "agm")
    withdraw = ("election", "withdraw-candidate", "agm")
    assert "confirm with --yes" in desk.type(*withdraw, "Ann", exit_code=2)
    assert "no candidate" in desk.type(*withdraw, "No", "--yes", exit_code=3)
    assert desk.ask(*withdraw, "Ann", "--yes")["question"] == "chair"
    assert "already withdrawn" in desk.type(*withdraw, "Ann", "--yes", exit_code=3)
    for name, vote in zip(NAMES, VOTES, strict=False):
        assert client.cast_vote("agm", vote, by=voters[name]).outcome == CastBallotOutcome.COUNTED
    shown: Any = desk.ask("election", "show", "agm")
    assert (shown["withdrawn"], shown["quorums"]["fee"]["met"]) == ({"chair": ["Ann"]}, True)
    casting = ("election", "casting-vote", "agm")
    assert "no result yet" in desk.type(*casting, "no", "--yes", exit_code=3)
    desk.type("election", "close", "agm", "--yes")
    assert "is closed" in desk.type(*withdraw, "Ben", "--yes", exit_code=3)

    client.wait_results("agm")
    assert "rejected by the chair's casting vote" in desk.type(*casting, "no", "--yes")
    assert "already been given" in desk.type(*casting, "yes", "--yes", exit_code=3)
    result: Any = desk.ask("election", "result", "agm")
    assert result["result"]["questions"][0]["decision"] == "rejected"
    assert result["committed_result"] == json.loads(client.get_results("agm").result)
    fee = result["outcomes"][0]
    assert (fee["decision"], fee["casting_vote"]) == ("rejected", "no")
    certificate = desk.type("election", "certificate", "agm", "--zone", "UTC")
    assert re.search(
        r"Rejected</strong></p>\s*<p>The chair&#39;s casting vote decided", certificate
    )
    assert client.get_election("agm").definition_hash.hex() in certificate
    closed = client.get_election("agm").end_time.ToDatetime()
    assert closed.year <= client.cluster_clock().year
    assert f"{closed.year}, {closed:%H:%M} UTC" in certificate
    [announced] = [
        each.at
        for each in client.read_audit_log().actions
        if (each.what, each.object.get("name")) == ("announce", "agm")
    ]
    assert client.get_election("agm").announce_time.ToDatetime(UTC) == announced
    assert f"{announced:%H:%M} UTC" in certificate.partition("Voting closed")[0]
    log = desk.type("log", "--election", "agm")
    assert "Ann withdrew from the question chair" in log
    assert "casting vote against the motion fee" in log

    runoff = ("election", "runoff", "agm", "--end", "2090-01-01T00:00:00Z", "--yes")
    assert [desk.ask(*runoff)["outcome"] for _ in range(2)] == ["DONE", "UNCHANGED"]
    second = client.get_election_details("agm-runoff").definition
    [question] = second.questions
    assert (question.choices, question.quorum, question.majority) == (("Ben", "Cyn"), HALF, None)
    assert (second.description, second.close_by_hand) == ("Please *vote*.", True)
    desk.type("election", "close", "agm-runoff", "--yes")
    client.wait_results("agm-runoff")
    again = ("election", "runoff", "agm-runoff", "--for", "1d")
    assert "needs a run-off" in desk.type(*again, exit_code=3)


def test_the_course_api_gives_the_counts_of_a_motion(
    cluster: LocalCluster, client: Client, voters: dict[str, VoterKey]
) -> None:
    announce(client, "motion", FEE)
    by = voters[NAMES[0]]
    token = voting_pb2.AuthToken(value=client.authenticate(by.name, by.key))
    with cluster.channel("n1") as channel:
        course = voting_pb2_grpc.eVotingStub(channel)
        vote = voting_pb2.Vote(election_name="motion", choice_name="No", token=token)
        assert course.CastVote(vote, timeout=30).code == 0
        client.close_election("motion")
        results_at(cluster, "n1", "motion")
        counts = course.GetResult(voting_pb2.ElectionName(name="motion"), timeout=30).counts
    assert [(n.choice_name, n.count) for n in counts] == [("Yes", 0), ("No", 1), ("Abstain", 0)]


@pytest.mark.extended
def test_a_sealed_meeting_passes_both_audits_and_has_a_sealed_run_off(
    cluster: LocalCluster, client: Client, voters: dict[str, VoterKey], desk: Desk
) -> None:
    carried = replace(FEE, id="carried")
    questions = (*QUESTIONS, carried)
    held = on_nodes.hold(
        client, "sealed", voters, {}, seconds=on_nodes.VOTING_S, questions=questions
    )
    desk.type("election", "withdraw-candidate", "sealed", "Ann", "--yes")
    election = client.get_sealed_election("sealed", e=held.definition.e)
    assert election.withdrawn == client.get_election_details("sealed").withdrawn == {"chair": (0,)}
    for name, vote in zip(NAMES, VOTES, strict=False):
        client.seal_vote(election, [*vote, [0]], f"{name}.ballot", by=voters[name])
        assert client.cast_sealed(f"{name}.ballot").is_cast
    assert client.get_election_details("sealed", as_officer=True).quorums["fee"].met
    on_nodes.set_peers(client, "sealed", SealedStage.OPENING)
    for layer, keys in enumerate(held.trustees, 1):
        record = download_record(client, held.definition.e)
        client.put_opening(held.definition.e, on_nodes.opened(held.definition, keys, layer, record))
    on_nodes.set_peers(client, "sealed", SealedStage.COUNTED)

    def decide(question: str) -> ActionOutcome:
        return client.give_casting_vote("sealed", question, yes=True).outcome

    assert decide("fee") == ActionOutcome.ELECTION_OPEN
    client.submit_action_once(*publication(client.get_sealed_election("sealed")))
    assert "fee is tied" in desk.type("election", "confirm", "sealed", exit_code=2)
    assert decide("carried") == ActionOutcome.NOT_TIED
    assert desk.ask("election", "casting-vote", "sealed", "yes", "--yes")["question"] == "fee"
    client.submit_action_once(*confirmation(client.get_sealed_election("sealed")))
    on_nodes.set_peers(client, "sealed", SealedStage.FINAL)

    assert second_reader.wrong(on_nodes.same_record(cluster, held)) == ""
    assert json.loads(client.get_results("sealed").result)["electorate"]["voters"] == len(NAMES)
    result: Any = desk.ask("election", "result", "sealed")
    assert [each["decision"] for each in result["outcomes"]] == ["adopted", "run-off", "adopted"]
    certificate = desk.type("election", "certificate", "sealed", "--language", "de")
    assert f"von {len(NAMES)} Stimmberechtigten" in certificate
    assert "runoff.draft.json" in desk.type("election", "runoff", "sealed", "--for", "2d")
    runoff = read_election_file(Path("runoff.toml"))
    assert runoff.sealed is not None
    assert (runoff.name, runoff.sealed.trustees) == ("sealed-runoff", on_nodes.TRUSTEES)
    assert [each.choices for each in runoff.definition.questions] == [("Ben", "Cyn")]

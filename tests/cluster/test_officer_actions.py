"""An election as officers hold it, on real nodes: signed, announced, watched, counted."""

import json
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime
from hashlib import sha256
from pathlib import Path
from typing import Any

import grpc
import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import ECDSA, EllipticCurvePublicKey
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from google.rpc import error_details_pb2, status_pb2

from quorate_client import (
    ActionOutcome,
    CastBallotOutcome,
    CheckBallotOutcome,
    Client,
    CreateElectionOutcome,
    ElectionState,
    GetResultsOutcome,
    InvalidRequest,
    PermissionDenied,
    Profile,
    Unauthenticated,
    VoterKey,
    new_request_id,
)
from quorate_client.keys import write_key_files
from quorate_client.models import Vote
from quorate_counting.definition import Definition
from quorate_counting.publishing.export import write_page
from quorate_counting.questions import Question
from quorate_office.publishing import fetch_publication
from quorate_proto.signing.actions import action_message
from quorate_proto.signing.encoding import from_base64, to_base64, to_json
from quorate_proto.v1 import election_pb2, election_pb2_grpc, office_pb2, office_pb2_grpc
from support.nodes.cluster import LocalCluster, eventually

pytestmark = [pytest.mark.cluster, pytest.mark.long]

ROOT = Path(__file__).parents[2]
CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality")
ORDER = Question("order", "In which order?", ("roof", "garden", "bell"), "irv", max=3)
VOTERS = {name: VoterKey(name, Ed25519PrivateKey.generate()) for name in ("ada", "bob", "cyn")}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    folder = tmp_path_factory.mktemp("office") / "cluster"
    with LocalCluster(folder, voters_create=False) as cluster:
        with Client(folder) as client:
            for name, voter in VOTERS.items():
                client.register_voter(name, group="staff", key=voter.key.public_key())
        yield cluster


@pytest.fixture
def client(cluster: LocalCluster) -> Iterator[Client]:
    with Client(cluster.folder) as client:
        yield client


def define(seconds: float = 3600, **terms: Any) -> Definition:
    ends_us = int((time.time() + seconds) * 1e6)
    return Definition("Board", (CHAIR, ORDER), ("staff",), ends_us, **terms)


def announced(client: Client, name: str, definition: Definition) -> None:
    assert client.put_draft(name, definition).outcome == ActionOutcome.DONE
    assert client.announce_election(name, definition).outcome == ActionOutcome.DONE


def test_the_developers_example_runs_as_it_stands(cluster: LocalCluster, client: Client) -> None:
    page = (ROOT / "docs/reference/python-api.md").read_text()
    section = page.partition("## Hold an election with several questions")[2]
    example = section.partition("```python\n")[2].partition("```")[0]
    folder = cluster.folder.parent  # the cluster's is called `cluster`, as in the quickstart
    client.register_voter("eve", group="guests", key=write_key_files(folder / "ada.pem"))
    for ours, hers in (('"ada", ', '"eve", '), ('"staff"', '"guests"'), ('"board"', '"shed"')):
        example = example.replace(ours, hers)
    ran = subprocess.run(
        [sys.executable, "-c", example], cwd=folder, capture_output=True, check=False, text=True
    )
    assert ran.stdout.splitlines() == [
        "DONE DONE COUNTED AVAILABLE",
        "{'blank': 0, 'counts': [1, 0], 'id': 'chair'}",
    ], ran.stderr


def test_an_election_from_draft_to_result_while_its_leader_dies(
    cluster: LocalCluster, client: Client
) -> None:
    definition = define(revote=True, close_by_hand=True)
    announced(client, "board", definition)
    seen = client.watch_election("board")
    assert next(seen).election.turnout.eligible == 3
    first = new_request_id()
    client.cast_vote("board", [[0], []], by=VOTERS["ada"], request_id=first)
    votes: dict[str, Vote] = {"ada": [[1], [[2]]], "bob": [[1], [[2], [0]]]}
    for name, vote in votes.items():
        cast = client.cast_vote("board", vote, by=VOTERS[name])
        assert cast.outcome == CastBallotOutcome.COUNTED
    checked = client.check_ballot("board", voter="ada", ballot_id=first)
    assert checked.outcome == CheckBallotOutcome.REPLACED

    mine = {name: client.list_my_elections(by=voter) for name, voter in VOTERS.items()}
    assert {name: [each.voted for each in listed] for name, listed in mine.items()} == {
        "ada": [True],
        "bob": [True],
        "cyn": [False],
    }

    dead = cluster.leader()
    cluster.kill(dead)
    assert client.close_election("board").outcome == ActionOutcome.DONE
    last = list(seen)[-1].election
    assert last.state == ElectionState.PUBLISHED
    assert last.turnout.voted == 2
    cluster.start(dead)
    cluster.wait_ready()

    results = [result_at(cluster, name) for name in cluster.names]
    assert len(set(results)) == 1
    told = json.loads(results[0])
    assert told["voted"] == 2
    assert told["questions"][0] == {"blank": 0, "counts": [0, 2], "id": "chair"}
    assert told["questions"][1]["elected"] == [2]
    counted = [row for row in map(row_of, client.list_actions()) if row["what"] == "count"]
    assert counted[-1]["object"] == {
        "hash": to_base64(sha256(results[0]).digest()),
        "name": "board",
    }
    published = fetch_publication(client, "board", client.get_results("board"))
    assert (published.committed, published.content) == (True, results[0])
    assert re.search(r"Chosen\s+bell\b", re.sub("<[^>]*>", "", write_page(published).decode()))
    with pytest.raises(PermissionDenied, match="fewer than 20 ballots"):
        client.list_answers("board", "chair")
    cluster.same_digest()


def result_at(cluster: LocalCluster, name: str) -> bytes:
    def ask() -> bytes | None:
        with cluster.channel(name) as channel:
            stub = election_pb2_grpc.ElectionServiceStub(channel)
            reply = stub.GetResults(election_pb2.GetResultsRequest(name="board"), timeout=10)
        return reply.result if reply.outcome == GetResultsOutcome.AVAILABLE else None

    return eventually(ask, f"{name} has counted")


def row_of(action: Any) -> dict[str, Any]:
    row: dict[str, Any] = json.loads(action.row)
    return row


def test_audit_log_proves_who_signed_each_action(cluster: LocalCluster, client: Client) -> None:
    announced(client, "proven", define())
    action = client.list_actions()[-1]
    row = row_of(action)
    assert (row["what"], row["object"]["name"]) == ("announce", "proven")
    key = x509.load_der_x509_certificate(action.certificate).public_key()
    assert isinstance(key, EllipticCurvePublicKey)
    cluster_id = Profile.load(cluster.folder).cluster_id
    message = action_message(
        bytes.fromhex(cluster_id), from_base64(row["id"]), row["what"], to_json(row["object"])
    )
    key.verify(from_base64(row["signature"]), message, ECDSA(SHA256()))


def act(cluster: LocalCluster, role: str, **fields: Any) -> office_pb2.ActResponse:
    with cluster.officer_channel("n1", role) as channel:
        request = office_pb2.ActRequest(
            id=new_request_id(), what="close", object=b'{"name":"x"}', **fields
        )
        return office_pb2_grpc.OfficeServiceStub(channel).Act(request, timeout=10)


def test_action_needs_the_registrars_certificate_and_signature(cluster: LocalCluster) -> None:
    for role, words in {"registrar": "not signed", "operator": "registrar"}.items():
        with pytest.raises(grpc.RpcError, match=words) as refused:
            act(cluster, role, signature=b"s" * 70)
        assert refused.value.code() is grpc.StatusCode.PERMISSION_DENIED


def test_an_error_is_named_with_its_limit_for_people_and_for_programs(client: Client) -> None:
    long = Question("long", "Who?", ("Ann", "B" * 300), "plurality")
    flawed = Definition("Board", (CHAIR, long), ("staff",), ends_us=2**50)
    with pytest.raises(
        InvalidRequest, match=r"questions\[1\]\.choices\[1\]: has 300 bytes, 256"
    ) as said:
        client.put_draft("flawed", flawed)
    cause = said.value.__cause__
    assert isinstance(cause, grpc.aio.AioRpcError)
    trailers = dict(cause.trailing_metadata() or ())
    status = status_pb2.Status.FromString(trailers["grpc-status-details-bin"])  # type: ignore[arg-type]
    bad = error_details_pb2.BadRequest()
    assert any(detail.Unpack(bad) for detail in status.details)
    assert bad.field_violations[0].field == "questions[1].choices[1]"


def test_group_without_members_gets_a_warning(client: Client) -> None:
    definition = Definition("Board", (CHAIR,), ("Staff",), ends_us=2**50)
    warnings = client.put_draft("slip", definition).warnings
    assert list(warnings) == ["nobody on the roll is in the group Staff; there is staff"]


def test_officers_and_voters_are_warned_of_likely_typos_in_a_new_election(client: Client) -> None:
    planned = {"groups": ["Staff"], "choices": ["yes", "no"]}
    for by in (None, VOTERS["ada"]):
        told = client.find_warnings(**planned, by=by)
        assert list(told) == ["nobody on the roll is in the group Staff; there is staff"]
    with pytest.raises(Unauthenticated):
        client.find_warnings(**planned, by=b"nobody's token")


def test_voters_create_elections_once_officers_let_them(
    cluster: LocalCluster, client: Client
) -> None:
    def create(name: str) -> CreateElectionOutcome:
        end_time = datetime.fromtimestamp(time.time() + 3600, UTC)
        with Client(replace(Profile.load(cluster.folder), officers={})) as voter:
            return voter.create_election(
                name, groups=["staff"], choices=["yes"], end_time=end_time, by=VOTERS["ada"]
            )

    eventually(lambda: client.get_creators() is not None, "the cluster is settled")
    assert create("lunch") == CreateElectionOutcome.NOT_A_CREATOR
    assert client.set_creator_groups(["staff"]).outcome == ActionOutcome.DONE
    assert create("lunch") == CreateElectionOutcome.CREATED
    assert client.extend_as_officer("lunch", end_time=datetime(2100, 1, 1, tzinfo=UTC)).outcome == 1

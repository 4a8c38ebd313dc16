"""Write-ins on real nodes: the review of an ordinary and of a secret ballot."""

import json
from dataclasses import replace
from datetime import timedelta

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    ActionOutcome,
    CastBallotOutcome,
    Client,
    InvalidRequest,
    PermissionDenied,
    SealedStage,
    VoterKey,
    validation,
)
from quorate_client.sealed.files import read_sealed_ballot
from quorate_client.sync import download_record
from quorate_counting import Question
from quorate_counting.definition import Definition
from quorate_office.publishing import find_publication
from quorate_office.sealed.actions import confirmation, publication
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_record.voters.verify import verify
from support.nodes.cluster import LocalCluster
from support.sealed import on_nodes

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CHAIR = Question("chair", "Who shall chair?", ("Ann",), "plurality", write_ins=True)
ANSWERS = ([0], [0], ["Zoe Park"], ["zoe"], ["Zozo"], ["Mickey"])
ACCEPTED = {"chair": dict.fromkeys(("Zoe Park", "zoe", "Zozo"), "Zoë Park")}
NAMES = [f"voter{number}" for number in range(len(ANSWERS))]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("write-ins") / "cluster") as running:
        yield running


@pytest.fixture(scope="module")
def client(cluster):
    with Client(cluster.folder) as connected:
        yield connected


@pytest.fixture(scope="module")
def voters(client):
    keys = {
        name: VoterKey(name, Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate())
        for name in NAMES
    }
    on_nodes.enroll(client, keys, {name: number for number, name in enumerate(NAMES, 1)})
    return keys


def review(client, name):
    """Review an undecided election's write-ins, and check what each step shows."""
    assert client.get_undecided(name) == ["chair"]
    spellings = [(entry.spelling, entry.votes) for entry in client.list_write_ins(name)]
    assert spellings == [("Mickey", 1), ("Zoe Park", 1), ("Zozo", 1), ("zoe", 1)]
    signed = client.get_results(name).result
    with pytest.raises(InvalidRequest, match="on no ballot"):
        client.review_write_ins(name, {"chair": {"Yan": "Yan"}})
    with pytest.raises(InvalidRequest, match="only another spelling"):  # nodes would accept it
        client.review_write_ins(name, {"chair": {"Zoe Park": "Zoë Park", "zoe": "ZOË PARK"}})
    preview = client.preview_write_ins(name, ACCEPTED)

    action_id = bytes(15) + name[:1].encode()
    for _ in range(2):
        done = client.review_write_ins(name, ACCEPTED, act_id=action_id)
        assert done.outcome == ActionOutcome.DONE
    assert client.review_write_ins(name, {}).outcome == ActionOutcome.WRITE_INS_REVIEWED

    results = client.get_results(name)
    assert (results.result, results.write_ins) == (signed, preview)
    assert client.get_undecided(name) == []
    assert (results.unlike_votes, results.unlike_at_most) == ({"chair": {"Zoë Park": 1}}, False)


def assert_zoe_has_won(client, name):
    [(question, result)] = find_publication(client, name).counted
    assert [question.choices[choice] for choice in result.elected] == ["Zoë Park"]
    counts = client.get_results(name).counts
    assert [(count.choice, count.count) for count in counts] == [("Ann", 2), ("Zoë Park", 3)]


def test_ordinary_ballots_stay_until_the_review_and_its_result_outlasts_them(client, voters):
    ends_us = validation.timestamp(client.cluster_clock() + timedelta(days=1), "").ToMicroseconds()
    definition = Definition("Chair", (CHAIR,), ("staff",), ends_us, close_by_hand=True)
    client.put_draft("plain", definition)
    client.announce_election("plain", definition)
    for name, answer in zip(NAMES, ANSWERS, strict=True):
        cast = client.cast_vote("plain", [answer], by=voters[name])
        assert cast.outcome == CastBallotOutcome.COUNTED
    with pytest.raises(PermissionDenied, match="has no result"):
        client.list_write_ins("plain")
    client.close_election("plain")
    [signed] = json.loads(client.wait_results("plain").result)["questions"]

    assert client.delete_election("plain").outcome == ActionOutcome.AWAITS_WRITE_INS
    false_result = {"accepted": [["zoe", "Ann"]], "question": "chair", "result": signed}
    with pytest.raises(InvalidRequest, match="not what CountWriteIns gives"):
        client.submit_action("write-ins", {"name": "plain", "questions": [false_result]})
    review(client, "plain")

    assert client.delete_election("plain").outcome == ActionOutcome.DONE
    assert_zoe_has_won(client, "plain")
    [result] = find_publication(client, "plain").results
    assert (result.write_ins.unlike, result.write_ins.unlike_at_most) == ((0, 4), True)


def test_secret_ballot_is_confirmed_only_after_the_review(client, voters, tmp_path):
    held = on_nodes.hold(
        client, "sealed", voters, {}, seconds=3600, close_by_hand=True, questions=(CHAIR,)
    )
    election_hash = held.definition.e
    election = client.get_sealed_election("sealed", e=election_hash)
    for name, answer in zip(NAMES, ANSWERS, strict=True):
        client.seal_vote(election, [answer], tmp_path / name, by=voters[name])
        assert client.cast_sealed(tmp_path / name).is_cast
    client.close_election("sealed")
    on_nodes.set_peers(client, "sealed", SealedStage.OPENING)
    for layer, keys in enumerate(held.trustees, 1):
        record = download_record(client, election_hash)
        client.put_opening(election_hash, on_nodes.opened(held.definition, keys, layer, record))
    on_nodes.set_peers(client, "sealed", SealedStage.COUNTED)
    client.submit_action_once(*publication(client.get_sealed_election("sealed")))
    confirm = confirmation(client.get_sealed_election("sealed"))

    assert client.submit_action_once(*confirm).outcome == ActionOutcome.AWAITS_WRITE_INS
    review(client, "sealed")
    assert client.submit_action_once(*confirm).outcome == ActionOutcome.DONE

    on_nodes.set_peers(client, "sealed", SealedStage.FINAL)
    assert_zoe_has_won(client, "sealed")
    report, record = audit(archive.read(on_nodes.final_record(client, election_hash)))
    assert not report.findings
    assert "write-in votes: 4 (3 moved to Zoë Park, 1 voided)" in report.results[0]

    ballot = read_sealed_ballot(tmp_path / "voter4")
    first_line = next(verify(ballot, 5, record, report).lines())
    assert first_line == 'Your vote for "Zozo" counts for Zoë Park.'


@pytest.mark.parametrize(("is_weighted", "excess"), [(False, {"chair": 2}), (True, {})])
def test_node_counts_duplicates_unless_weights_could_single_out_a_voter(
    client, voters, is_weighted, excess
):
    name = f"board-{is_weighted}"
    question = replace(CHAIR, seats=2, max=2)
    ends_us = validation.timestamp(client.cluster_clock() + timedelta(days=1), "").ToMicroseconds()
    definition = Definition(
        "Board", (question,), ("staff",), ends_us, close_by_hand=True, weighted=is_weighted
    )
    client.put_draft(name, definition)
    client.announce_election(name, definition)
    for voter, answer in zip(NAMES, ([0, "anne"], [0, "anne"], ["Mickey"]), strict=False):
        client.cast_vote(name, [answer], by=voters[voter])
    client.close_election(name)
    client.wait_results(name)
    client.review_write_ins(name, {"chair": {"anne": "Ann"}})

    assert client.get_results(name).excess_votes == excess
    [result] = find_publication(client, name).results
    assert (result.write_ins.void, result.write_ins.excess) == (3, excess.get("chair"))

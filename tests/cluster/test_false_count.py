"""A real node counts wrongly and signs that. Each kind of key holder counts again and refuses."""

import os
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from quorate_client import Client, LocalError, SealedStage, VoterKey
from quorate_client.sync import download_record
from quorate_office.elections import manage
from quorate_office.meetings import secret, votes
from quorate_office.sealed.actions import publication
from quorate_office.votes.lookup import look_up
from quorate_record.formats import archive
from quorate_record.trustees.decrypt import AuditedRecord
from quorate_record.trustees.session import RefusedError
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster
from support.processes.cli_user import Desk
from support.sealed.hall import CODES, Hall, enroll
from support.sealed.on_nodes import announce, hold, opened, set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.long]

VOTERS = ("ada", "bob", "cyd")
MISCOUNT = """\
from dataclasses import replace
from quorate_record.formats import tally

def miscount(*arguments, honest=tally.tally):
    outcome = honest(*arguments)
    [result] = outcome.questions
    return replace(outcome, questions=({**result, "counts": result["counts"][::-1]},))

tally.tally = miscount
"""
ELECTION = """\
name = "chair"
groups = ["members"]
key_holder = "officer"
close_by_hand = true
weighted = false
ends = {ends}

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann", "Ben"]
"""


@pytest.fixture
def client(tmp_path, monkeypatch):
    (tmp_path / "sitecustomize.py").write_text(MISCOUNT)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path), prepend=os.pathsep)
    monkeypatch.setenv("QUORATE_CLUSTER", str(tmp_path / "cluster"))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.chdir(tmp_path)
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster, Client(cluster.folder) as client:
        yield client


def vote_and_close(client, name, voters):
    set_peers(client, name, SealedStage.OPEN)
    election = client.get_sealed_election(name, e=client.get_election(name).sealed)
    for voter in voters:
        client.seal_vote(election, [[0]], f"{voter.name}.ballot", by=voter)
        assert client.cast_sealed(f"{voter.name}.ballot").is_cast
    assert client.close_election(name)
    set_peers(client, name, SealedStage.OPENING)


def members(client):
    cluster = client.get_roll_head().cluster
    return [VoterKey.from_code(name, CODES[name], cluster) for name in VOTERS]


def test_the_officer_does_not_publish_a_false_count(client, capsys):
    enroll(client)
    officer, ends = Desk(capsys), datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
    Path("chair.toml").write_text(ELECTION.format(ends=ends.isoformat()))
    officer.type("election", "announce", "chair.toml", "--yes")
    codes = codes_of(client, Path(), "chair")
    vote_and_close(client, "chair", [client.voter_by_code(code=codes[name]) for name in VOTERS])
    for _ in range(2):  # the second attempt finds the ballots open and counted
        assert "count differently" in officer.type(
            "election", "open", "chair", "--yes", exit_code=6
        )
        assert client.get_sealed_election("chair").stage == SealedStage.COUNTED
    assert "count differently" in officer.type("election", "publish", "chair", exit_code=6)
    assert client.get_sealed_election("chair").stage == SealedStage.COUNTED


def test_a_meetings_chair_does_not_publish_a_false_count(client, tmp_path):
    enroll(client)
    hall = Hall(client, tmp_path, "agm")
    hall.arrive(*VOTERS, "dan")
    secret.prepare(client, tmp_path, "agm")
    vote = hall.prepare(votes.motion("Buy the boat?"))
    hall.open(vote)
    vote_and_close(client, vote, members(client))
    with pytest.raises(LocalError, match="count differently"):
        hall.advance(vote)
    with pytest.raises(LocalError, match="count differently"):
        manage.publish(client, look_up(client, vote))
    assert client.get_sealed_election(vote).stage == SealedStage.COUNTED


def test_trustees_refuse_a_record_with_a_false_count(client):
    first = announce(client, "first", VOTERS, seconds=3600)
    held = hold(client, "board", first.voters, first.numbers, seconds=3600, close_by_hand=True)
    e = held.definition.e
    vote_and_close(client, "board", held.voters.values())
    for layer, trustee in enumerate(held.trustees, 1):
        client.put_opening(e, opened(held.definition, trustee, layer, download_record(client, e)))
    set_peers(client, "board", SealedStage.COUNTED)
    assert client.submit_action_once(*publication(client.get_sealed_election("board")))
    with pytest.raises(RefusedError, match="counted wrongly"):
        AuditedRecord.read(archive.read(download_record(client, e)), held.definition)

"""On a new cluster, a voter who also holds the registrar's key creates elections. Nobody else."""

import shutil
from datetime import UTC, datetime, timedelta

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    AsyncClient,
    Client,
    CreateElectionOutcome,
    NotDone,
    Unknown,
    VoterKey,
    new_request_id,
)
from support.nodes.cluster import LocalCluster, eventually

pytestmark = [pytest.mark.cluster, pytest.mark.long]

ADA = VoterKey("ada", Ed25519PrivateKey.generate())
END = datetime(2100, 1, 1, tzinfo=UTC)
LATER = END + timedelta(days=1)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("creating") / "cluster"
    with LocalCluster(folder, nodes=1, voters_create=False) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def client(cluster):
    with Client(cluster.folder) as client:
        client.register_voter(ADA.name, group="staff", key=ADA.key.public_key())
        eventually(lambda: client.get_creators() is not None, "voters may not create elections")
        yield client


def create(client, name, **changes):
    terms = {"groups": ["staff"], "choices": ["soup", "pie"], "end_time": END, "by": ADA}
    return client.create_election(name, **terms | changes).name


def test_the_election_is_the_voters_own(client):
    assert create(client, "lunch") == "CREATED"
    assert client.cast_ballot("lunch", "pie", by=ADA).outcome.name == "COUNTED"
    assert client.extend_election("lunch", end_time=LATER, by=ADA).name == "EXTENDED"
    assert create(client, "lunch") == "NAME_TAKEN"


def test_a_token_does_as_well_as_a_key(client):
    assert create(client, "tea", by=client.authenticate(ADA.name, ADA.key)) == "CREATED"
    assert client.extend_election("tea", end_time=LATER, by=ADA).name == "EXTENDED"


def test_without_the_registrars_key_a_voter_is_still_refused(cluster, client, tmp_path):
    assert create(client, "allowed") == "CREATED"
    for file in ("cluster.toml", "ca.pem"):
        shutil.copy(cluster.folder / file, tmp_path)
    with Client(tmp_path) as voter:
        assert create(voter, "refused") == CreateElectionOutcome.NOT_A_CREATOR.name


def test_a_repeated_request_gets_the_first_answer(client):
    same = {"request_id": new_request_id()}
    for end_time in (END, END, LATER):
        assert create(client, "again", end_time=end_time, **same) == "CREATED"
    assert client.get_election("again").end_time.ToDatetime(UTC) == END
    assert create(client, "again", choices=["fish"], **same) == "REQUEST_ID_REUSED"
    client.annul_election("again", reason="a mistake")
    assert create(client, "again", **same) == "WITHDRAWN"


@pytest.mark.parametrize("step", ["announce_election", "take_over_election"])
def test_an_interrupted_request_is_finished_by_its_repetition(client, monkeypatch, step):
    async def unreachable(*_args, **_kwargs):
        raise NotDone("no node answers")

    with monkeypatch.context() as patch:
        patch.setattr(AsyncClient, step, unreachable)
        with pytest.raises(Unknown) as unknown:
            create(client, step)
    later = END + timedelta(seconds=1)
    assert create(client, step, end_time=later, request_id=unknown.value.request_id) == "CREATED"
    assert client.extend_election(step, end_time=LATER, by=ADA).name == "EXTENDED"


@pytest.mark.parametrize(
    ("name", "changes", "outcome"),
    [
        ("bad", {"choices": []}, "GROUPS_OR_CHOICES_MISSING"),
        ("bad", {"choices": ["a", "a"]}, "CHOICES_INVALID"),
        ("bad", {"groups": ["g" * 999]}, "GROUPS_INVALID"),
        ("bad", {"end_time": datetime(2001, 1, 1, tzinfo=UTC)}, "END_TIME_INVALID"),
        ("bad", {"end_time": datetime(2999, 1, 1, tzinfo=UTC)}, "END_TIME_INVALID"),
        ("", {}, "NAME_INVALID"),
    ],
)
def test_a_rejected_election_leaves_no_draft(client, name, changes, outcome):
    assert create(client, name, **changes) == outcome
    assert list(client.list_drafts()) == []

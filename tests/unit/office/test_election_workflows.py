"""Elections' workflows when they are interrupted, repeated or run by two officers at once."""

from dataclasses import replace
from hashlib import sha256

import pytest

from quorate_client import ActionOutcome, ActionResult, ElectionState, Unknown, WrittenElection
from quorate_counting.definition import Definition
from quorate_counting.details import ChoiceDetails
from quorate_counting.questions import Question
from quorate_office.election_toml import read_attachment, write_attachments
from quorate_office.elections import deleting, drafting
from quorate_office.elections.refusals import EndPassedError
from quorate_office.refusal import Refused
from quorate_office.votes.lookup import look_up
from support.fakes.fake_admin_cluster import OfficeStandIn

QUESTION = Question("q1", "What?", ("soup", "pie"), "plurality")
LUNCH = Definition("Lunch", (QUESTION,), ("full",), 2_000_000_000_000_000)
WRITTEN = WrittenElection("lunch", LUNCH)


class Cluster(OfficeStandIn):
    async def get_election(self, name):
        election = await super().get_election(name)
        election.definition_hash = drafting.hash_of(self.elections[name])
        return election


@pytest.fixture
def cluster():
    return Cluster()


@pytest.fixture
def client(cluster, tmp_path):
    return cluster.office(tmp_path).connect()


def test_interrupted_creation_is_finished_by_the_next_attempt(cluster, client):
    cluster.error = Unknown("?", b"")
    with pytest.raises(Unknown):
        drafting.create(client, WRITTEN)
    assert drafting.progress(client, WRITTEN).is_drafted
    for _ in range(2):
        assert drafting.create(client, WRITTEN).outcome == ActionOutcome.DONE
    assert [what for what, _ in cluster.acts.values()] == ["draft", "announce"]
    with pytest.raises(Refused, match="an election of that name"):
        drafting.create(client, WrittenElection("lunch", replace(LUNCH, title="Other")))


def test_draft_is_replaced_only_by_an_officer_who_has_seen_it(cluster, client, tmp_path):
    cluster.drafts["lunch"] = other = replace(LUNCH, title="Other")
    assert drafting.create(client, WRITTEN).outcome == ActionOutcome.DRAFT_CHANGED
    unseen = drafting.save_draft(client, tmp_path, WRITTEN, replaces=b"")
    assert (unseen.act.outcome, cluster.drafts["lunch"]) == (ActionOutcome.DRAFT_CHANGED, other)
    seen = unseen.draft.definition_hash
    assert drafting.save_draft(client, tmp_path, WRITTEN, replaces=seen).is_new
    with pytest.raises(EndPassedError):
        drafting.save_draft(client, tmp_path, WrittenElection("lunch", replace(LUNCH, ends_us=1)))


def test_announcing_succeeds_if_another_officer_has_announced_the_same(
    cluster, client, monkeypatch
):
    gone, seen = ActionResult(ActionOutcome.DRAFT_NOT_FOUND), drafting.hash_of(LUNCH)
    monkeypatch.setattr(client, "announce_election", lambda *_, **__: gone)
    assert drafting.announce(client, "lunch", seen) == gone
    cluster.elections["lunch"] = LUNCH
    assert drafting.announce(client, "lunch", seen).outcome == ActionOutcome.DONE
    assert drafting.announce(client, "lunch", bytes(32)) == gone


def test_deleting_takes_only_that_elections_photos_out_of_the_store(cluster, client, tmp_path):
    contents = {sha256(each).hexdigest(): each for each in (b"its own", b"another")}
    own, other = contents
    write_attachments(tmp_path, contents)
    assert not (tmp_path / "attachments").exists()
    question = replace(QUESTION, details=(ChoiceDetails(photo=own), ChoiceDetails()))
    cluster.elections["lunch"] = replace(LUNCH, questions=(question,))
    client.delete_election = lambda *_, **__: ActionResult(ActionOutcome.NOT_FINAL)
    lunch = replace(look_up(client, "lunch"), state=ElectionState.PUBLISHED)
    deleting.delete(client, tmp_path, lunch)
    assert read_attachment(tmp_path, own)
    client.delete_election = lambda *_, **__: ActionResult(ActionOutcome.ELECTION_DELETED)
    assert deleting.delete(client, tmp_path, lunch) == ActionResult(ActionOutcome.DONE)
    assert [read_attachment(tmp_path, each) for each in (own, other)] == [b"", b"another"]

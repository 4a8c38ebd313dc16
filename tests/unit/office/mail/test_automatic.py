"""When a desk does not send a decision's mail by itself. The cluster is a stand-in."""

import time
from unittest.mock import Mock

import pytest

from quorate_client import ElectionState
from quorate_office.mail import Kind
from quorate_office.mail.automatic import Period, awaits_invitation, note_due_mail, schedule_mail
from quorate_office.mail.runs import Runs
from quorate_office.store.database import Store
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election

HASH = b"h" * 32
OPEN = {"name": "decision", "definition_hash": HASH, "state": ElectionState.OPEN}


@pytest.fixture
def store(tmp_path):
    """It has the waiting mail of a decision that ends in an hour."""
    with Store(tmp_path) as store:
        now = time.time()
        schedule_mail(store, "decision", HASH, Period(now, now + 3600))
        yield store


def due_mail(store, **changes):
    """Let a desk look at the decision with these changes, and return the kinds of mail begun."""
    client = Mock()
    client.get_election.return_value = Election(**OPEN | changes)
    note_due_mail(client, store.folder)
    return [note.kind for note in Runs(store).all()]


def test_another_election_of_the_same_name_gets_no_mail(store):
    assert due_mail(store, definition_hash=b"o" * 32) == []
    assert due_mail(store) == [Kind.INVITATION]


def test_only_the_scheduled_election_awaits_its_invitation(store):
    assert awaits_invitation(store, Vote.of_election(Election(**OPEN)))
    assert not awaits_invitation(
        store, Vote.of_election(Election(**OPEN | {"definition_hash": b"o" * 32}))
    )


def test_result_is_not_mailed_before_it_is_published(store):
    assert due_mail(store, state=ElectionState.CLOSED) == []
    assert due_mail(store, state=ElectionState.PUBLISHED) == [Kind.RESULTS]


def test_invitation_is_not_sent_again_after_a_restore_of_the_cluster(store):
    restore = {"restore_time": {"seconds": 1}}
    assert due_mail(store, restore=restore) == []
    ended_later = {"state": ElectionState.PUBLISHED, "end_time": {"seconds": 2}}
    assert due_mail(store, restore=restore, **ended_later) == [Kind.RESULTS]


def test_invitation_is_not_sent_again_after_a_restore_of_the_store(store):
    store.query("UPDATE mail_automatic SET is_restored = 1")
    assert due_mail(store) == []
    assert due_mail(store, state=ElectionState.PUBLISHED) == [Kind.RESULTS]


def test_desk_does_not_begin_mail_that_another_has_just_sent(store):
    def send_at_another_desk(_name):
        assert due_mail(store) == [Kind.INVITATION]
        [note] = Runs(store).all()
        Runs(store).end(note.id)
        client.get_election.side_effect = None
        return Election(**OPEN)

    client = Mock()
    client.get_election.return_value = Election(**OPEN)
    client.get_election.side_effect = send_at_another_desk
    note_due_mail(client, store.folder)
    assert Runs(store).all() == []

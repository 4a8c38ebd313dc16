"""A shared folder's mail is claimed with one call to the cluster, which misses no pause."""

from unittest.mock import Mock

import pytest

from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_office.mail.ledger import MAX_CLAIMED, ClaimingLedger, PausedError
from quorate_office.mail.pacing import Pacer
from quorate_office.mail.queue import Delivery, Kind, MailQueue, State
from quorate_office.mail.runs import Runs
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.store.database import Store
from quorate_office.store.replication.connection import connection_of
from support.fakes.fake_store import KEY, FakeNodes

MAILS = [Delivery(f"m{n}", "M", "", "", f"t{n}", State.WAITING) for n in range(2 * MAX_CLAIMED)]


@pytest.fixture
def nodes():
    return Mock(wraps=FakeNodes())


@pytest.fixture
def queue(tmp_path, nodes):
    with shared_store(tmp_path / "first", nodes) as store:
        queue = MailQueue(store)
        queue.save(None, MAILS, election="board", kind=Kind.INVITATION, identity="", now=1)
        yield queue


def shared_store(folder, nodes):
    folder.mkdir()
    (folder / KEY_FILE).write_bytes(KEY.written())
    connection_of(folder).call = lambda work, _timeout_s=None: work(nodes)
    return Store(folder)


def send(ledger, mails):
    for index, mail in enumerate(mails):
        ledger.prepare(mails[index:], Pacer(MailAccount(rate=0), []))
        ledger.begin(mail, 0)
        ledger.finish(mail, State.SENT, "250 Ok", refund=False)


def test_a_claim_takes_one_call(queue, nodes, monkeypatch):
    monkeypatch.setattr("quorate_office.mail.ledger.CLAIM_S", 3600)
    nodes.reset_mock()
    send(ClaimingLedger(queue, "", lambda _: False), MAILS)
    assert (nodes.commit_records.call_count, nodes.read_records.call_count) == (2, 0)
    assert queue.counts(1) == {State.SENT: MAX_CLAIMED, State.SENDING: MAX_CLAIMED}


def test_a_claim_is_not_made_after_a_pause_that_this_desk_has_not_read(queue, nodes, tmp_path):
    run = Runs(queue.store).add("board", Kind.INVITATION)
    ledger = ClaimingLedger(queue, run, lambda _: False)
    send(ledger, MAILS[:MAX_CLAIMED])
    with shared_store(tmp_path / "second", nodes) as other:
        Runs(other).pause("board", Kind.INVITATION)
    with pytest.raises(PausedError):
        send(ledger, MAILS[MAX_CLAIMED:])
    assert queue.counts(1) == {State.SENT: MAX_CLAIMED, State.WAITING: MAX_CLAIMED}

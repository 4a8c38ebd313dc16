"""A desk uses the connections to its shared store again."""

import sqlite3
from contextlib import closing, suppress
from unittest.mock import Mock

import pytest

from quorate_client import LocalError
from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_office.store import database
from quorate_office.store.database import Store
from quorate_office.store.replication.connection import connection_of
from support.fakes.fake_store import KEY, FakeNodes

ADD = "INSERT INTO mail_reminders VALUES ('board', ?)"
COUNT = "SELECT count(*) FROM mail_reminders"


@pytest.fixture
def nodes():
    return FakeNodes()


@pytest.fixture
def folder(tmp_path, nodes):
    (tmp_path / KEY_FILE).write_bytes(KEY.written())
    connection = connection_of(tmp_path)
    connection.call = lambda work, _timeout_s=None: work(nodes)
    with connection.idle.keeping():
        Store(tmp_path).close()
        yield tmp_path
    assert not (tmp_path / "office.sqlite-wal").exists(), "a connection is still open"


def test_later_stores_open_no_connection_and_replicate_their_changes(folder, nodes, monkeypatch):
    monkeypatch.setattr(database, "connect", Mock(side_effect=AssertionError))
    for due in range(3):
        with Store(folder) as store:
            store.query(ADD, (due,))
    assert len(nodes.changes) == 3


def test_a_closed_store_cannot_use_or_close_the_connection_that_it_passed_on(folder):
    first = Store(folder)
    first.close()
    with Store(folder) as second:
        with pytest.raises(LocalError, match="closed"):
            first.query(COUNT)
        first.close()
        del first
        assert second.query(COUNT) == [(0,)]


def test_a_connection_to_a_replaced_file_is_not_used(folder):
    with database.replacing(folder), closing(sqlite3.connect(":memory:")) as other:
        other.execute("CREATE TABLE marker (a)")
        database.replace_store(folder, other)
    with Store(folder, catch_up=False) as store:
        assert store.query("SELECT * FROM marker") == []


def test_one_stores_short_patience_is_not_passed_on(folder):
    with Store(folder) as store:
        store.query("PRAGMA busy_timeout = 200")
    with Store(folder) as store:
        assert store.query("PRAGMA busy_timeout") == [(database.BUSY_TIMEOUT_S * 1000,)]


def test_a_read_that_a_failure_left_unfinished_hides_no_later_change(folder):
    with Store(folder) as other:
        for due in range(3):
            other.query(ADD, (due,))
        with Store(folder) as failed, suppress(LocalError), failed.reading() as connection:
            unfinished = connection.execute("SELECT * FROM mail_reminders")  # as in a traceback
            raise LocalError("the cluster does not answer")
        other.query(ADD, (3,))
        with Store(folder, catch_up=False) as store:
            assert store.query(COUNT) == [(4,)]
        del unfinished

"""A desk's copy of a shared store refuses forged, outdated and conflicting records."""

import sqlite3
from contextlib import closing, contextmanager
from functools import cache

import pytest

from quorate_client import LocalError
from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_office.store import migration
from quorate_office.store.replication import records, rows
from quorate_office.store.replication.connection import Connection
from quorate_office.store.replication.office_key import OfficeKey, load_key
from quorate_office.store.replication.replica import Replica
from quorate_office.store.schema import MIGRATIONS, create_tables
from quorate_proto.v1 import store_pb2 as pb
from support.fakes.fake_store import KEY, FakeNodes


@cache
def empty_store():
    with closing(sqlite3.connect(":memory:")) as database:
        create_tables(database)
        return database.serialize()


class Desk:
    """A copy of the store in memory."""

    def __init__(self, database, nodes, folder):
        connection = Connection(folder)
        connection.call = lambda work, _timeout_s=None: work(nodes)
        database.deserialize(empty_store())
        database.execute("PRAGMA foreign_keys = ON")
        rows.start_log(database)
        self.database = database
        self.replica = Replica(database, KEY, connection, migration.check_office)

    @contextmanager
    def writing(self):
        self.database.execute("BEGIN")
        with self.database:
            yield self.database

    def catch_up(self):
        self.replica.catch_up(self.writing)

    def change(self, sql, values=(), problem=None):
        with self.writing():
            self.database.execute(sql, values)
            self.replica.commit(problem=problem)

    def set_subject(self, subject, problem=None):
        self.change("REPLACE INTO mail_words VALUES ('e', 'k', ?, '')", (subject,), problem)

    @property
    def subject(self):
        return self.database.execute("SELECT subject FROM mail_words").fetchone()[0]


@pytest.fixture
def nodes():
    return FakeNodes()


@contextmanager
def open_desk(nodes, folder):
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as database:
        yield Desk(database, nodes, folder)


@pytest.fixture
def first(nodes, tmp_path):
    """The desk that has founded the office."""
    with open_desk(nodes, tmp_path) as desk:
        desk.catch_up()
        desk.set_subject("original")
        yield desk


@pytest.fixture
def second(first, nodes, tmp_path):
    """Another desk, which has read all that `first` wrote."""
    with open_desk(nodes, tmp_path) as desk:
        desk.catch_up()
        assert desk.subject == first.subject
        yield desk


@contextmanager
def refused(code):
    with pytest.raises(LocalError) as raised:
        yield
    assert raised.value.args[0].code == code


def hide_last_record(nodes):
    nodes.changes.pop()


def bring_back_old_record(nodes):
    nodes.changes[-1] = (nodes.revision, nodes.changes[0][1])


def forge_last_record(nodes):
    nodes.changes[-1][1].value = bytes(300)


@pytest.mark.parametrize("tamper", [hide_last_record, bring_back_old_record, forge_last_record])
def test_records_that_do_not_lead_to_the_head_change_nothing(nodes, first, second, tamper):
    first.set_subject("new")
    tamper(nodes)
    with refused("store-diverged"):
        second.catch_up()
    with refused("store-untrusted"), second.writing():
        second.replica.choose(own=False)
    assert second.subject == "original"


def test_record_that_comes_twice_in_a_page_is_refused(nodes, first):
    [(_, record)] = nodes.changes
    incoming = records.Incoming(first.database, KEY, digest=0)
    with pytest.raises(records.MismatchError):
        incoming.apply([record, record])


@pytest.mark.parametrize("has_index", [True, False])
def test_cluster_that_went_back_in_time_does_not_replace_the_copy(nodes, first, has_index):
    earlier = (nodes.revision, nodes.head, list(nodes.changes))
    first.set_subject("new")
    nodes.revision, nodes.head, nodes.changes = earlier
    if not has_index:  # as after a repair
        first.database.execute("DELETE FROM office_records")
    with refused("store-diverged"):
        first.catch_up()
    assert first.subject == "new"


def test_copy_with_other_rows_neither_joins_nor_commits(nodes, first, tmp_path):
    with open_desk(nodes, tmp_path) as stranger:
        stranger.database.execute("INSERT INTO mail_words VALUES ('e', 'k', 'own', '')")
        with refused("store-diverged"):
            stranger.catch_up()
        with refused("store-diverged"):
            stranger.set_subject("other")
        assert (stranger.subject, first.subject) == ("own", "original")


def test_head_of_another_key_or_revision_is_foreign(nodes, first):
    nodes.revision += 1
    with refused("store-foreign"):
        first.catch_up()
    nodes.revision -= 1
    nodes.head = OfficeKey.generate().seal_head(first.replica.head)
    with refused("store-foreign"):
        first.catch_up()


def test_head_of_a_newer_version_is_refused(nodes, first):
    nodes.change_head(schema=len(MIGRATIONS) + 1)
    with refused("store-newer"):
        first.catch_up()


def test_empty_cluster_cannot_be_chosen_over_a_copy(nodes, first):
    nodes.revision = 0
    with refused("share-none"), first.writing():
        first.replica.choose(own=False)


def test_second_change_of_the_same_row_conflicts(first, second):
    first.set_subject("first")
    with refused("store-conflict"):
        second.set_subject("second")
    second.catch_up()
    assert second.subject == "first"


def test_row_whose_parent_another_desk_has_deleted_conflicts(first, second):
    first.change("INSERT INTO meetings (id, cluster, meeting_id, name) VALUES (1, '', '', 'agm')")
    second.catch_up()
    first.change("DELETE FROM meetings")
    with refused("store-conflict"):
        second.change("INSERT INTO meeting_notes VALUES (1, 'chair', 'Ada')")


@pytest.mark.parametrize(
    ("outcome", "code"),
    [
        (pb.COMMIT_OUTCOME_FENCED, "lease-lost"),
        (pb.COMMIT_OUTCOME_FULL, "store-quota"),
        (None, "store-outcome-unknown"),
    ],
)
def test_commit_that_the_cluster_does_not_confirm_changes_no_row(nodes, first, outcome, code):
    nodes.outcome = outcome
    with refused(code):
        first.set_subject("new")
    assert first.subject == "original"


def test_change_is_not_sent_after_a_failed_read(first):
    with pytest.raises(LocalError, match="no majority"):
        first.set_subject("new", problem=LocalError("no majority"))


def test_row_above_the_record_limit_is_refused(first, monkeypatch):
    monkeypatch.setattr(records, "MAX_RECORD_BYTES", 300)
    with refused("store-record-size"):
        first.set_subject("x" * 300)


def test_damaged_key_file_is_not_taken_for_an_unshared_folder(tmp_path):
    (tmp_path / KEY_FILE).write_text("{}")
    with refused("office-key-damaged"):
        load_key(tmp_path)

"""Sharing, joining and opening a store refuse what would lose or expose an office's data."""

import pytest

from quorate_client import LocalError
from quorate_office import sharing
from quorate_office.store.database import Store
from quorate_office.store.replication.connection import Connection
from quorate_office.store.replication.office_key import Head, OfficeKey
from quorate_office.store.schema import MIGRATIONS
from quorate_proto.v1.store_pb2 import ReadRecordsResponse

OTHER_OFFICE = ReadRecordsResponse(revision=1, head=OfficeKey.generate().seal_head(Head("c1", 1)))


def code_of_refusal(work, *arguments):
    with pytest.raises(LocalError) as raised:
        work(*arguments)
    return raised.value.args[0].code


@pytest.mark.parametrize(
    ("cluster_has", "code"),
    [(ReadRecordsResponse(), "share-none"), (OTHER_OFFICE, "store-foreign")],
)
def test_join_needs_the_office_that_the_key_opens(tmp_path, monkeypatch, cluster_has, code):
    monkeypatch.setattr(Connection, "read_head", lambda *_: cluster_has)
    assert code_of_refusal(sharing.join, tmp_path, tmp_path, OfficeKey.generate().written()) == code
    assert not sharing.is_shared(tmp_path)


@pytest.mark.parametrize("name", ["letters.csv", "officers.json", sharing.KEY_FILE])
def test_join_refuses_a_folder_with_data_or_another_key(tmp_path, name):
    (tmp_path / name).write_bytes(OfficeKey.generate().written())
    handover = OfficeKey.generate().written()
    assert code_of_refusal(sharing.join, tmp_path, tmp_path, handover) == "join-not-empty"


def test_share_does_not_replace_an_office_unasked(tmp_path, monkeypatch):
    monkeypatch.setattr(Connection, "read_head", lambda *_: OTHER_OFFICE)
    assert code_of_refusal(sharing.share, tmp_path, tmp_path) == "share-exists"
    assert not sharing.is_shared(tmp_path)


def test_missing_key_gives_no_handover(tmp_path):
    assert code_of_refusal(sharing.handover, tmp_path) == "not-shared"
    assert code_of_refusal(sharing.recover_handover, b"", []) == "recovery-key-missing"


def test_store_of_a_newer_version_is_not_opened(tmp_path):
    with Store(tmp_path) as store:
        store.query(f"PRAGMA user_version = {len(MIGRATIONS) + 1}")
    assert code_of_refusal(Store, tmp_path) == "store-newer"

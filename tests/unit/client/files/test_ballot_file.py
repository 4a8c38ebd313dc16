"""A ballot's file is resumed only for the same ballot, and read only if it is complete."""

import json
import os
from dataclasses import replace

import pytest

from quorate_client import LocalError
from quorate_client.files import ballot_file
from quorate_client.files.ballot_file import SavedBallot, lock_ballot, open_locked, read_ballot
from quorate_common.files.locking import LockedFile

BALLOT = SavedBallot("lunch", "ada", b"", choice="soup")
FIELDS = {"election": "lunch", "voter": "ada", "ballot_id": "00" * 16, "choice": "soup"}


@pytest.fixture
def begun_file(tmp_path):
    path = tmp_path / "ada.ballot"
    path.write_text(json.dumps(FIELDS))
    return path


def test_same_ballot_is_resumed_with_its_id(begun_file):
    with lock_ballot(begun_file, BALLOT) as locked:
        assert not locked.new
        assert locked.saved.ballot_id == bytes(16)


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"election": "dinner"}, "the file of another ballot"),
        ({"voter": "ben"}, "the file of another ballot"),
        ({"choice": "pizza"}, "begun with another choice"),
        ({"vote": ((0,),)}, "begun with another choice"),
    ],
)
def test_file_of_another_ballot_is_not_resumed(begun_file, changes, message):
    with (
        pytest.raises(LocalError, match=message),
        lock_ballot(begun_file, replace(BALLOT, **changes)),
    ):
        pass


def test_receipt_is_resumed_whatever_the_choice(begun_file):
    with lock_ballot(begun_file, BALLOT) as locked:
        locked.save_receipt("2030-01-31T20:00:00Z")
    with lock_ballot(begun_file, replace(BALLOT, choice="pizza")) as locked:
        assert locked.saved.counted


@pytest.mark.skipif(not hasattr(os, "mkfifo"), reason="this system has no named pipes")
def test_named_pipe_is_no_ballot_file(tmp_path):
    os.mkfifo(tmp_path / "pipe")
    with pytest.raises(LocalError, match="not a regular file"):
        open_locked(tmp_path / "pipe")


@pytest.mark.parametrize(
    "changes",
    [
        {"election": ""},
        {"voter": 7},
        {"ballot_id": "00" * 15},
        {"ballot_id": "00" * 65},
        {"ballot_id": "not hexadecimal"},
        {"choice": None},
        {"read_token": "not base64!"},
    ],
)
def test_incomplete_or_malformed_file_is_refused(begun_file, changes):
    begun_file.write_text(json.dumps(FIELDS | changes))
    with pytest.raises(LocalError, match="not a ballot file of `quorate vote`"):
        read_ballot(begun_file)


def test_vote_and_read_token_are_read_back(begun_file):
    begun_file.write_text(json.dumps(FIELDS | {"vote": [[[1], [0]]], "read_token": "AAAA"}))
    saved = read_ballot(begun_file)
    assert (saved.vote, saved.read_token) == ((((1,), (0,)),), "AAAA")


def test_file_that_is_deleted_while_it_is_being_locked_is_created_again(begun_file, monkeypatch):
    opened = []

    def open_and_lose_the_first(path, flags):
        opened.append(LockedFile(path, flags))
        if len(opened) == 1:
            path.unlink()
        return opened[-1]

    monkeypatch.setattr(ballot_file, "LockedFile", open_and_lose_the_first)
    with open_locked(begun_file) as file:
        assert file is opened[1]

"""A change is acknowledged only if it is in the store that the next start finds."""

import asyncio
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest

from quorate_client import LocalError
from quorate_office.folder.pins import FolderDisplacedError, pinning
from quorate_office.folder_backup import backup_files
from quorate_office.jobs.folder_watch import check_folder_in_place
from quorate_office.mail.outbox import Outbox
from quorate_office.sealed.election_key import FOLDER, ElectionKey, WantedKey
from quorate_office.sealed.passphrase import suggest_passphrase
from quorate_office.store import database
from quorate_office.store.database import STORE_FILE, Store
from quorate_record.trustees.files import Draft
from support.disks.displacing import DISPLACEMENTS, aside, delete, move, replace_with_copy

ADD = "INSERT INTO mail_reminders VALUES ('board', ?)"
READ = "SELECT * FROM mail_reminders"
SIDE_FILES = [f"{STORE_FILE}-wal", f"{STORE_FILE}-shm"]
DRAFT = Draft(bytes(16), "Board", ("Ada",))


@pytest.fixture
def folder(tmp_path):
    folder = tmp_path / "office"
    folder.mkdir()
    with Store(folder) as store:
        store.query(ADD, (1,))
    return folder


def saved(folder):
    with Store(folder, create=False) as store:
        return [due for _, due in store.query(READ)]


@pytest.mark.parametrize("displace", DISPLACEMENTS)
@pytest.mark.parametrize("name", ["", STORE_FILE, *SIDE_FILES])
def test_a_transaction_is_refused_if_its_file_is_displaced_meanwhile(folder, name, displace):
    with Store(folder) as store:
        with pytest.raises(FolderDisplacedError, match="Stop Quorate"), store.transaction():  # noqa: PT012 - the commit raises
            store.query(ADD, (2,))
            displace(folder / name)
        with pytest.raises(FolderDisplacedError):
            store.query(ADD, (3,))
    if (folder / STORE_FILE).exists():
        assert saved(folder) == [1]


def test_a_commit_is_not_acknowledged_if_the_folder_goes_during_it(folder):
    with Store(folder) as store, pytest.raises(FolderDisplacedError), store.transaction() as sql:  # noqa: PT012 - the commit raises
        store.query(ADD, (2,))
        sql.set_trace_callback(
            lambda statement: statement == "COMMIT" and replace_with_copy(folder)
        )


@pytest.mark.parametrize("displace", DISPLACEMENTS)
@pytest.mark.parametrize("name", ["", STORE_FILE])
@pytest.mark.parametrize("create", [True, False])
def test_a_store_that_was_used_is_neither_made_again_nor_shown_empty(
    folder, name, displace, create
):
    with pinning(folder):
        Store(folder).close()
        displace(folder / name)
        with pytest.raises(FolderDisplacedError):
            Store(folder, create=create)
    assert (folder / name).exists() == (displace is replace_with_copy)


def test_a_command_does_not_follow_its_current_folder_away(folder, monkeypatch):
    monkeypatch.chdir(folder)
    with pinning(Path()):
        replace_with_copy(folder)
        with pytest.raises(FolderDisplacedError, match=str(folder)):
            Store(Path())


@pytest.mark.long
def test_a_folder_that_is_mounted_over_gets_no_new_store(folder):
    if subprocess.run(["unshare", "-rm", "true"], check=False).returncode:
        pytest.skip("needs user namespaces, and unshare from util-linux")
    script = f"""
import pathlib, subprocess
from quorate_office.store.database import Store
store = Store(pathlib.Path({str(folder)!r}))
subprocess.run(["mount", "-t", "tmpfs", "none", store.folder], check=True)
store.query({ADD!r}, (2,))
"""
    command = ["unshare", "-rm", sys.executable, "-c", script]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "was replaced or mounted over" in result.stderr


@pytest.mark.parametrize("displace", DISPLACEMENTS)
def test_changes_in_a_displaced_write_ahead_log_are_saved_at_once(folder, displace):
    with pinning(folder), Store(folder) as store, Store(folder) as unused:
        store.query(ADD, (2,))
        displace(folder / SIDE_FILES[0])
        with pytest.raises(FolderDisplacedError, match="Do not put it back"):
            check_folder_in_place(folder)
        file_alone = f"{(folder / STORE_FILE).as_uri()}?immutable=1"  # as after a kill
        with closing(sqlite3.connect(file_alone, uri=True)) as reader:
            assert len(reader.execute(READ).fetchall()) == 2
        with pytest.raises(FolderDisplacedError):
            unused.query(READ)


def test_putting_a_store_back_loses_nothing_and_needs_a_restart(folder):
    with pinning(folder), Store(folder) as store:
        store.query(ADD, (2,))
        move(folder / STORE_FILE)
        with pytest.raises(FolderDisplacedError):
            store.query(ADD, (3,))
        store.close()
        aside(folder / STORE_FILE).rename(folder / STORE_FILE)
        with pytest.raises(FolderDisplacedError):
            Store(folder)
    assert saved(folder) == [1, 2]


def test_a_repair_is_followed(folder):
    with pinning(folder), Store(folder) as store, Store(folder) as unused:
        with database.replacing(folder), closing(sqlite3.connect(":memory:")) as repaired:
            repaired.execute("PRAGMA user_version = 0")
            database.replace_store(folder, repaired)
        check_folder_in_place(folder)
        delete(folder / f"{database.KEPT_PREFIX}1")
        store.query(ADD, (2,))
        assert len(unused.query(READ)) == 1
    assert saved(folder) == [2]


def test_a_first_start_makes_its_store_and_side_files_come_and_go(tmp_path):
    folder = tmp_path / "new"
    with pinning(folder):
        assert saved(folder) == []
        folder.mkdir()
        for due in (1, 2):
            with Store(folder) as store:
                store.query(ADD, (due,))
        assert saved(folder) == [1, 2]


def test_a_backup_takes_a_restored_store_and_refuses_a_missing_one(folder):
    with pinning(Path()):
        assert STORE_FILE in dict(backup_files(folder))
        replace_with_copy(folder)
        assert STORE_FILE in dict(backup_files(folder))
        delete(folder / STORE_FILE)
        with pytest.raises(FolderDisplacedError):
            dict(backup_files(folder))


@pytest.mark.long
def test_only_a_restore_makes_the_folder_of_keys_again(folder):
    key = ElectionKey.at(folder, DRAFT.election_id)
    with pinning(folder):
        key.create(DRAFT, "")
        backup = key.read()
        delete(folder / FOLDER)
        with pytest.raises(FolderDisplacedError):
            key.create(DRAFT, "")
        with pytest.raises(FolderDisplacedError):
            suggest_passphrase(folder, "board")
        assert not (folder / FOLDER).exists()
        key.restore(backup, WantedKey(DRAFT.election_id, backup.trustee.signing_key, "", ""), "")
        with pytest.raises(FolderDisplacedError), key.unlock("") as session:  # noqa: PT012 - within one session
            replace_with_copy(key.path.with_suffix(".signed"))
            session.signing_log.record_once("opened", b"ballots")


def test_practice_mail_does_not_make_the_officers_folder_again(folder):
    outbox = Outbox(folder / "mail", "practice")
    delete(folder)
    with pytest.raises(LocalError):
        outbox.send("ada@example.org", b"", lambda: None)
    assert not folder.exists()


def test_an_event_loop_waits_only_briefly_for_another_writer(folder):
    async def timeout_ms():
        with Store(folder) as store:
            return store.query("PRAGMA busy_timeout")

    assert asyncio.run(timeout_ms()) == [(database.LOOP_BUSY_TIMEOUT_S * 1000,)]

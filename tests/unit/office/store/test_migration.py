"""A store of an older version is migrated only for a change, and never under an older desk."""

import os
import sqlite3
from contextlib import closing

import pytest

from quorate_cli.main import main
from quorate_common.data_format import LATEST_FORMAT
from quorate_common.migration_choice import OPTION, VARIABLE, only_reading
from quorate_common.upgrade_hold import HOLD_FILE, encode_hold
from quorate_office.checks.on_demand import check_folder
from quorate_office.folder_backup import backup_files
from quorate_office.jobs.folder_watch import VersionWatch
from quorate_office.organisation.settings import Organisation, load_password
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.store import migration, salvage
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.replication.errors import StoreVersionError
from quorate_office.store.schema import MIGRATIONS
from quorate_office.store.schema.documents import MAIL_PASSWORD
from support.clubs.settings import save_password

NEWEST = len(MIGRATIONS)
OLDER = NEWEST - 1
DELETE_PASSWORD = f"DELETE FROM {MAIL_PASSWORD.name}"  # noqa: S608


def version_of(path):
    with closing(sqlite3.connect(path)) as database:
        return database.execute("PRAGMA user_version").fetchone()[0]


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """The current folder. Its store has the previous version, a password and one code."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(migration, "IN_USE_TIMEOUT_S", 0)
    monkeypatch.setattr(migration, "DESK_START_S", 0)
    save_password(tmp_path, "secret")
    with Store(tmp_path) as store:
        codes = CodeList(tmp_path / CODES_FILE, store=store)
        codes.issue("Ada", "members", 1, with_code=True)
        codes.save()
        store.query(f"PRAGMA user_version = {OLDER}")
    return tmp_path


def hold(folder, place="cluster/nodes/n1", max_format=LATEST_FORMAT - 1):
    (folder / place).mkdir(parents=True)
    file = folder / place / HOLD_FILE
    file.write_bytes(encode_hold(max_format))
    return file


def test_readers_and_the_doctor_keep_the_version(folder):
    def connect():
        raise migration.LocalError("no cluster")

    (folder / CODES_FILE).touch()  # so that the reader takes the file up again
    assert load_password(folder) == "secret"
    with only_reading():
        assert [letter.name for letter in open_codes(folder / CODES_FILE)] == ["Ada"]
    assert check_folder(folder, connect).problems == []
    assert main(["organisation", "show"]) == 0
    assert version_of(folder / STORE_FILE) == OLDER


def test_a_backup_has_the_version_of_its_original(folder):
    copy = folder / "copy.sqlite"
    copy.write_bytes(dict(backup_files(folder))[STORE_FILE])
    assert version_of(copy) == version_of(folder / STORE_FILE) == OLDER


def test_a_readers_change_migrates_the_file_and_is_saved_there(folder):
    with Store(folder, create=False) as store:
        store.query(DELETE_PASSWORD)
    assert version_of(folder / STORE_FILE) == NEWEST
    assert load_password(folder) == ""


@pytest.mark.parametrize("place", ["cluster/nodes/n1", "cluster"])
def test_a_hold_refuses_every_change_until_its_release(folder, place):
    file = hold(folder, place)
    with pytest.raises(StoreVersionError, match="holds an upgrade"):
        Store(folder)
    with pytest.raises(StoreVersionError, match="holds an upgrade"):
        CodeList(folder / CODES_FILE)
    with Store(folder, create=False) as store, pytest.raises(StoreVersionError):
        store.query(DELETE_PASSWORD)
    assert load_password(folder) == "secret"
    assert version_of(folder / STORE_FILE) == OLDER

    file.unlink()
    save_password(folder, "new")
    assert version_of(folder / STORE_FILE) == NEWEST


def test_a_hold_that_holds_nothing_back_refuses_nothing(folder):
    hold(folder, max_format=LATEST_FORMAT)
    save_password(folder, "new")
    assert load_password(folder) == "new"


def test_an_idle_connection_of_an_older_desk_refuses_a_change(folder):
    with closing(sqlite3.connect(folder / STORE_FILE)) as desk:
        desk.execute("SELECT * FROM codes").fetchall()
        with pytest.raises(StoreVersionError, match="a desk of an older version uses it"):
            save_password(folder, "new")
        assert load_password(folder) == "secret"
    save_password(folder, "new")
    assert load_password(folder) == "new"


def test_a_repair_during_a_hold_is_refused(folder):
    hold(folder)
    path = folder / STORE_FILE
    damaged = path.read_bytes()[:8192]
    path.write_bytes(damaged)
    with pytest.raises(StoreVersionError, match="holds an upgrade"):
        salvage.salvage(folder)
    assert path.read_bytes() == damaged


@pytest.mark.parametrize("position", [0, 2, 3])
def test_the_refusal_names_the_option_that_migrates(folder, capsys, position):
    hold(folder)
    command = ["organisation", "set", "--name=Rowers"]
    assert main(command) == 6
    refusal = capsys.readouterr().err
    assert f"{OPTION} migrates it all the same, but the desk then cannot go back" in refusal
    assert Organisation.load(folder).name == ""

    assert main([*command[:position], OPTION, *command[position:]]) == 0
    assert version_of(folder / STORE_FILE) == NEWEST
    assert VARIABLE not in os.environ
    assert main(["organisation", "set", "--name=Scullers"]) == 0, "nothing is left to migrate"


def test_a_desk_is_stopped_once_its_store_is_newer(folder):
    stops = []
    watch = VersionWatch(folder, lambda: stops.append(True))
    with Store(folder) as store:
        watch.poll()
        watch.poll()
        assert not stops
        store.query(f"PRAGMA user_version = {NEWEST + 1}")
    watch.poll()
    assert stops
    assert "a newer version of Quorate has written" in str(watch.error)

"""Which of the desk's files a backup takes, and putting them back."""

import json
import sqlite3
from contextlib import closing

import pytest

from quorate_client import LocalError
from quorate_office.organisation.settings import Organisation, load_password
from quorate_office.roll.credentials import CodeList
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.store.database import Store
from quorate_office.store.documents import Documents
from quorate_office.store.schema.documents import ACCOUNTS, ATTACHMENTS
from quorate_operations.backups.desk import desk_files, files_to_restore, write_desk
from support.clubs.settings import save_password


def restore(files, folder):
    write_desk(files_to_restore(files, folder, with_registrar=False), folder)
    return Store(folder)


def test_backup_has_codes_and_accounts_but_no_opening_key_or_invitation(tmp_path):
    key = ElectionKey.at(tmp_path, bytes(16))
    key.make_folder()
    for path in (key.path, key.path.with_suffix(".signed"), tmp_path / "Board.secret"):
        path.write_text("opens ballots")
    (tmp_path / "link.toml").symlink_to(key.path)
    (tmp_path / "attachments").symlink_to(key.path.parent)
    (tmp_path / "letters.csv").write_text("codes")
    (tmp_path / "not utf-8 \udcff.toml").touch()
    (tmp_path / "officers.json").write_text('{"officers": ["Ada"], "invitations": ["a live one"]}')
    files = dict(desk_files(tmp_path))
    assert not (tmp_path / "office.sqlite").exists()
    assert files.keys() == {"desk/letters.csv", "desk/office.sqlite"}
    assert not any(b"opens ballots" in each or b"a live one" in each for each in files.values())
    accounts = Documents(restore(files, tmp_path / "new"), ACCOUNTS).get("officers.json")
    assert json.loads(accounts) == {"officers": ["Ada"], "invitations": []}


def test_backup_reads_the_code_list_from_the_store_while_its_file_lags(tmp_path):
    letters = CodeList(tmp_path / "letters.csv")
    ann = letters.issue("Ann", "members", 1, with_code=True)
    letters.save()
    letters.rows.change([ben := ann._replace(name="Ben", number=ann.number + 1)])
    files = dict(desk_files(tmp_path))
    assert b"Ben" in files["desk/letters.csv"]
    assert b"Ben" not in letters.path.read_bytes()
    restore(files, tmp_path / "new")
    assert list(CodeList(tmp_path / "new/letters.csv")) == [ann, ben]


def test_backup_has_a_sealed_elections_file_but_not_a_meetings_file(tmp_path):
    taken = {
        "organisation.toml": 'name = "Club"',
        "held.toml": 'key_holder = "officer"',
        "shared.toml": 'trustees = ["Tom"]',
        "unfinished.toml": "trustees = [",
    }
    meeting = '[[questions]]\nexcluded = ["Erased Member"]'
    for name, text in (taken | {"agm.toml": meeting}).items():
        (tmp_path / name).write_text(text)
    assert dict(desk_files(tmp_path)).keys() == {f"desk/{name}" for name in taken}


@pytest.mark.parametrize("in_use", [True, False])
def test_the_store_is_copied_as_committed_and_without_deleted_rows(tmp_path, in_use):
    (desk := tmp_path / "desk").mkdir()
    Store(desk).close()
    with closing(sqlite3.connect(desk / "office.sqlite", isolation_level=None)) as database:
        database.executescript("""
            PRAGMA secure_delete = OFF;
            INSERT INTO attachments VALUES ('attachments/a', 'a deleted one'),
                ('attachments/b', '');
            DELETE FROM attachments WHERE name = 'attachments/a';
            INSERT INTO roll_heads VALUES ('letters.csv', 'a derived one', 0);
            INSERT INTO code_lists (list) VALUES ('another list.csv');
            INSERT INTO election_files VALUES ('a deleted one.toml', 'key_holder = "officer"');
            BEGIN; INSERT INTO attachments VALUES ('attachments/uncommitted', '');
        """)
        if not in_use:
            database.close()
        before = sorted(desk.iterdir())
        files = dict(desk_files(desk))
        assert sorted(desk.iterdir()) == before
    for left_out in (b"a deleted one", b"a derived one", b"another list"):
        assert left_out not in files["desk/office.sqlite"]
    with restore(files, tmp_path / "new") as copy:
        assert Documents(copy, ATTACHMENTS).names() == ["attachments/b"]
        assert copy.query("PRAGMA journal_mode") == [("wal",)]


def test_a_restore_can_be_repeated_but_not_into_another_store(tmp_path):
    Organisation(name="Club").save(tmp_path)
    save_password(tmp_path, "first")
    files = dict(desk_files(tmp_path))
    for _ in range(2):
        restore(files, tmp_path / "new").close()
        assert load_password(tmp_path / "new") == "first"
        (tmp_path / "new/organisation.toml").unlink()
    save_password(tmp_path / "new", "second")
    for archived in (files, {"desk/mail/queue.sqlite": b"of an earlier release"}):
        with pytest.raises(LocalError, match=r"office\.sqlite exists and differs"):
            restore(archived, tmp_path / "new")


def test_a_restore_stays_inside_its_folder_and_overwrites_nothing(tmp_path):
    names = ("../x.toml", "/x.toml", "attachments/..", "attachments/../../x", "keys/a.secret")
    archived = {f"desk/{name}": b"old" for name in (*names, "letters.csv")}
    files = files_to_restore(archived, tmp_path, with_registrar=True)
    assert list(files) == [tmp_path / "letters.csv"]
    (tmp_path / "letters.csv").write_text("newer")
    with pytest.raises(LocalError, match="exists and differs"):
        files_to_restore(archived, tmp_path, with_registrar=True)

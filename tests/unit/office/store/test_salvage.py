"""A damaged store is noticed, kept, and replaced by one with all that can be read."""

import random
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from quorate_client import LocalError
from quorate_common.messages import message_of
from quorate_office.folder_backup import backup_files
from quorate_office.mail.queue import Delivery, Kind, MailQueue, State
from quorate_office.mail.runs import Runs
from quorate_office.organisation.settings import load_password
from quorate_office.store import database
from quorate_office.store.database import STORE_FILE, Store, StoreDamagedError
from quorate_office.store.salvage import Loss, is_damaged, losses, salvage
from support.clubs.settings import save_password

PAGE, MAILS = 4096, 300


@pytest.fixture
def path(tmp_path):
    save_password(tmp_path, "hunter2")
    mails = [
        Delivery(f"voter{n:03}", "Name", f"{n}@example.org", "", f"token{n}", State.SENT)
        for n in range(MAILS)
    ]
    with MailQueue.open(tmp_path) as queue:
        queue.save(None, mails, election="board", kind=Kind.INVITATION, identity="", now=1)
        Runs(queue.store).add("board", Kind.INVITATION)
    return tmp_path / STORE_FILE


def overwrite(path, at, content):
    with path.open("r+b") as file:
        file.seek(at)
        file.write(content)


def sent(folder):
    with MailQueue.open(folder) as queue:
        assert not Runs(queue.store).all()
        return sum(batch.counts[State.SENT] for batch in queue.batches())


def repaired(path):
    """Salvage the store, and return what was lost."""
    assert is_damaged(path.parent)
    damaged = path.read_bytes()
    salvage(path.parent)
    assert not is_damaged(path.parent)
    [(kept, lost)] = losses(path.parent).items()
    assert kept.read_bytes() == damaged
    assert path.stat().st_mode & 0o777 == 0o600
    return lost


def test_a_repair_that_loses_disclosures_ends_the_counts_of_codes(tmp_path):
    with Store(tmp_path) as store:
        store.query("INSERT INTO code_counts VALUES (x'01', 'cluster', 1, 0)")
        store.query("INSERT INTO disclosures VALUES (x'02', x'01', 'letters', 'Ada', '[7]', 1)")
        [(page,)] = store.query("SELECT rootpage FROM sqlite_master WHERE name = 'disclosures'")
        [(page_size,)] = store.query("PRAGMA page_size")
    with (tmp_path / STORE_FILE).open("r+b") as file:
        file.seek((page - 1) * page_size)
        file.write(bytes(page_size))
    salvage(tmp_path)
    assert list(losses(tmp_path).values()) == [[Loss("disclosures")]]
    with Store(tmp_path) as store:
        assert store.query("SELECT * FROM code_counts") == []


@pytest.mark.parametrize("table", ["code_log_rows", "mail_batches", "mail_deliveries"])
def test_a_repair_that_loses_mail_or_logged_codes_ends_the_counts_of_invitations(tmp_path, table):
    with Store(tmp_path) as store:
        store.query("INSERT INTO code_logs VALUES (x'01', 'cluster', 0, 0)")
        [(page,)] = store.query("SELECT rootpage FROM sqlite_master WHERE name = ?", (table,))
        [(page_size,)] = store.query("PRAGMA page_size")
    with (tmp_path / STORE_FILE).open("r+b") as file:
        file.seek((page - 1) * page_size)
        file.write(bytes(page_size))
    salvage(tmp_path)
    with Store(tmp_path) as store:
        assert store.query("SELECT * FROM code_logs") == []


def test_a_sound_store_is_left_alone(path):
    salvage(path.parent)
    assert not losses(path.parent)


@pytest.mark.parametrize("length", [100, PAGE])
def test_a_damaged_first_page_loses_nothing(path, length):
    overwrite(path, 0, b"x" * length)
    assert repaired(path) == []
    assert (sent(path.parent), load_password(path.parent)) == (MAILS, "hunter2")


def test_a_damaged_page_loses_only_its_mails_and_says_how_many(path):
    content = path.read_bytes()
    start = content.index(b"Name150@example.org") // PAGE * PAGE
    gone = content[start : start + PAGE].count(b"token")
    overwrite(path, start, bytes(PAGE))
    assert repaired(path) == [
        Loss("mail_deliveries", "board", "invitation", gone),
        Loss("mail_deliveries"),
    ]
    assert sent(path.parent) == MAILS - gone


def test_a_row_is_not_saved_if_the_file_ends_within_it(path):
    content = path.read_bytes()
    path.write_bytes(content[: content.index(b"Name150@example.org") + len("Name150")])
    assert Loss("mail_deliveries") in repaired(path)
    with Store(path.parent) as store:
        saved = store.query("SELECT * FROM mail_deliveries")
    assert saved
    assert not [row for row in saved for each in row if isinstance(each, str) and "\0" in each]


def test_invalid_utf8_counts_as_damage_and_is_not_quoted(path):
    overwrite(path, path.read_bytes().index(b"Name150@example.org"), b"\xff")
    with Store(path.parent) as store, pytest.raises(StoreDamagedError):
        store.query("SELECT * FROM mail_deliveries")
    assert repaired(path)[0].mails == 1


def test_an_empty_file_is_not_taken_for_a_new_store(path):
    path.write_bytes(b"")
    with pytest.raises(StoreDamagedError):
        load_password(path.parent)
    with pytest.raises(StoreDamagedError):
        dict(backup_files(path.parent))
    assert {Loss("mail_deliveries"), Loss("mail_password")} < set(repaired(path))


def test_rows_that_are_only_in_the_write_ahead_log_are_salvaged(path, tmp_path_factory):
    killed = tmp_path_factory.mktemp("killed")
    with Store(path.parent) as store:
        store.query("VACUUM")  # writes every page to the log
        save_password(path.parent, "changed")
        shutil.copytree(path.parent, killed, dirs_exist_ok=True)
    (killed / STORE_FILE).write_bytes(b"")
    salvage(killed)
    assert load_password(killed) == "changed"
    assert (killed / f"{STORE_FILE}.damaged-1-wal").stat().st_size


@pytest.mark.parametrize("seed", range(12))
def test_no_sent_mail_is_forgotten_silently(path, seed):
    rng, size = random.Random(seed), path.stat().st_size  # noqa: S311
    if seed % 3:
        for page in rng.sample(range(size // PAGE), 8):
            overwrite(path, page * PAGE, rng.randbytes(PAGE))
    else:
        path.write_bytes(path.read_bytes()[: rng.randrange(size)])
    lost = repaired(path)
    assert (sent(path.parent) < MAILS) == (Loss("mail_deliveries") in lost)


def test_an_open_store_goes_on_with_the_new_file(path):
    with Store(path.parent) as store:
        store.query("UPDATE mail_deliveries SET name = CAST(x'ff' AS TEXT) WHERE rowid = 7")
        salvage(path.parent)
        MailQueue(store).set_words("board", Kind.NOTICE, "Subject", "Text")
    with MailQueue.open(path.parent) as queue:
        assert queue.words("board", Kind.NOTICE) == ("Subject", "Text")
    assert sent(path.parent) == MAILS - 1


@pytest.mark.long
@pytest.mark.parametrize("renames", range(4))
def test_an_interrupted_repair_loses_nothing(path, monkeypatch, renames):
    overwrite(path, 0, b"x" * 100)
    replace, left = Path.replace, iter(range(renames))

    def interrupted(source, target):
        if next(left, None) is None:
            raise KeyboardInterrupt
        return replace(source, target)

    with monkeypatch.context() as patch:
        patch.setattr(Path, "replace", interrupted)
        with pytest.raises(KeyboardInterrupt):
            salvage(path.parent)
    salvage(path.parent)
    assert sent(path.parent) == MAILS
    assert {each.name for each in path.parent.iterdir()} == {STORE_FILE, f"{STORE_FILE}.damaged-1"}


def test_a_full_disk_is_named_and_changes_nothing(path):
    with Store(path.parent) as store:
        store.query("PRAGMA max_page_count = 1")
        with pytest.raises(LocalError, match="the disk is full"):
            MailQueue(store).set_words("board", Kind.NOTICE, "Subject", "Text" * PAGE)
        assert MailQueue(store).words("board", Kind.NOTICE) == ("", "")
    assert not is_damaged(path.parent)


@pytest.mark.parametrize(("free", "code"), [(0, "store-full"), (1 << 30, "store-unusable")])
def test_a_failed_write_is_a_full_disk_if_nothing_is_free(path, monkeypatch, free, code):
    error = sqlite3.OperationalError("disk I/O error")
    error.sqlite_errorcode = sqlite3.SQLITE_IOERR_SHMSIZE
    usage = shutil.disk_usage(path.parent)._replace(free=free)
    monkeypatch.setattr(database.shutil, "disk_usage", lambda _: usage)
    with (
        closing(Store(path.parent)) as store,
        pytest.raises(LocalError) as raised,
        store.transaction(),
    ):
        raise error
    assert message_of(raised.value).code == code


def test_a_network_folder_of_windows_is_named_as_the_cause(tmp_path, monkeypatch):
    on_share = f"file://server/share/club/{STORE_FILE}"
    monkeypatch.setattr(Path, "as_uri", lambda _: on_share)
    with pytest.raises(LocalError, match="network folder") as raised:
        Store(tmp_path)
    assert "permissions" not in str(raised.value)

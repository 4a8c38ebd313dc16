"""The office's locks exclude each other, and leave nothing behind."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from quorate_office.folder.exclusive import exclusively
from quorate_office.mail.locking import sender_lock


def test_a_lock_that_stays_taken_times_out_and_leaves_no_file(tmp_path):
    path = tmp_path / "lock"
    with exclusively(path, 0):
        for _ in range(2):  # the first failure must not free it
            with pytest.raises(TimeoutError), exclusively(path, 0):
                pass
    assert not list(tmp_path.iterdir())


def test_a_lock_creates_no_missing_folder(tmp_path):
    with pytest.raises(FileNotFoundError), exclusively(tmp_path / "moved/lock", 0):
        pass
    assert not list(tmp_path.iterdir())


def test_a_sender_keeps_out_the_senders_of_other_threads(tmp_path):
    def can_send():
        with sender_lock(tmp_path / "mail", timeout_s=0) as is_free:
            return is_free

    with ThreadPoolExecutor(1) as thread:
        with sender_lock(tmp_path / "mail") as is_free:
            assert is_free
            assert not thread.submit(can_send).result()
        assert thread.submit(can_send).result()

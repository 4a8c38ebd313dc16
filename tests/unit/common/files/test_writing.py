"""Atomic writes that are refused leave the target as it was."""

import errno
import os
from pathlib import Path
from unittest.mock import Mock, patch

import pytest

from quorate_common.files import writing
from quorate_common.files.writing import AtomicFile, atomic_write


def test_a_folder_is_refused_as_a_target_before_anything_is_written(tmp_path):
    with pytest.raises(IsADirectoryError) as raised:
        AtomicFile(tmp_path)
    assert raised.value.filename == str(tmp_path)


def test_a_write_protected_file_is_not_replaced_when_its_mode_is_to_be_kept(tmp_path):
    path = tmp_path / "result.txt"
    path.write_bytes(b"old")
    # A real mode would not do: root may write to any file.
    with patch.object(os, "access", return_value=False), pytest.raises(PermissionError):
        atomic_write(path, b"new", mode=None)
    assert path.read_bytes() == b"old"


@pytest.mark.parametrize("number", [errno.EACCES, errno.EINVAL])
def test_a_folder_that_cannot_be_synced_does_not_fail_the_write(tmp_path, monkeypatch, number):
    monkeypatch.setattr(writing, "sync_folder", Mock(side_effect=OSError(number, "unsupported")))
    atomic_write(tmp_path / "file", b"content")
    assert (tmp_path / "file").read_bytes() == b"content"


def test_a_disk_error_while_the_folder_is_synced_fails_the_write(tmp_path, monkeypatch):
    monkeypatch.setattr(writing, "sync_folder", Mock(side_effect=OSError(errno.EIO, "broken")))
    with pytest.raises(OSError, match="broken"):
        atomic_write(tmp_path / "file", b"content")


def test_on_windows_a_file_that_stays_open_elsewhere_is_not_replaced(tmp_path, monkeypatch):
    path = tmp_path / "members.csv"
    path.write_bytes(b"old")
    monkeypatch.setattr(writing, "WINDOWS", True)
    monkeypatch.setattr(writing, "time", Mock())
    with (
        patch.object(Path, "replace", side_effect=PermissionError) as rename,
        pytest.raises(PermissionError, match="open in another program; close it there"),
    ):
        atomic_write(path, b"new")
    assert rename.call_count > 1
    assert [file.read_bytes() for file in tmp_path.iterdir()] == [b"old"]


def test_a_disk_error_of_an_exclusive_write_is_not_taken_for_a_lack_of_hard_links(tmp_path):
    with (
        patch.object(os, "link", side_effect=OSError(errno.EIO, "broken")),
        pytest.raises(OSError, match="broken"),
    ):
        atomic_write(tmp_path / "file", b"content", replace=False)
    assert not list(tmp_path.iterdir())

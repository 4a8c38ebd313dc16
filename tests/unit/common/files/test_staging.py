"""Staging folders may hold keys, so none is left behind."""

from pathlib import Path

from quorate_common.files import staging
from quorate_common.files.staging import (
    STAGING_SUFFIX,
    NewContent,
    remove_abandoned,
    staging_folder,
)


def test_an_abandoned_staging_folder_is_removed_and_one_in_use_is_not(tmp_path):
    with staging_folder(tmp_path) as in_use:
        abandoned = tmp_path / f".killed{STAGING_SUFFIX}"
        abandoned.mkdir()
        (abandoned / "node.key").write_bytes(b"secret")
        remove_abandoned(tmp_path)
        assert list(tmp_path.iterdir()) == [in_use]
    assert not list(tmp_path.iterdir())


def test_a_staging_folder_that_is_removed_before_it_is_locked_is_made_again(tmp_path, monkeypatch):
    remaining = tmp_path / "second"
    remaining.mkdir()
    folders = iter([tmp_path / "removed", remaining])
    monkeypatch.setattr(staging.tempfile, "mkdtemp", lambda *_: str(next(folders)))
    with staging_folder(tmp_path) as folder:
        assert folder == remaining


def test_new_content_does_not_show_its_bytes():
    assert repr(NewContent(Path("node.key"), b"secret")) == "NewContent('node.key')"

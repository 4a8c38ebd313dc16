"""The user's cache is private, and everything works without it."""

import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate_common.files.cache import load_cached, save_cached


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.delenv("CACHE_DIRECTORY", raising=False)
    return tmp_path / "cache/quorate"


def test_an_entry_is_private_and_holds_only_for_its_inputs(folder):
    save_cached("page", b"old", b"former code")
    save_cached("page", b"new", b"code")
    assert (load_cached("page", b"new"), load_cached("page", b"old")) == (b"code", None)
    assert [each.stat().st_mode & 0o777 for each in (folder, *folder.iterdir())] == [0o700, 0o600]


@pytest.mark.parametrize("damage", [lambda _: b"", lambda it: it[:-1], lambda it: it[:-1] + b"?"])
def test_a_damaged_entry_is_a_miss(folder, damage):
    save_cached("page", b"", b"code")
    [file] = folder.iterdir()
    file.write_bytes(damage(file.read_bytes()))
    assert load_cached("page", b"") is None


@pytest.mark.parametrize("fault", ["open to others", "a link", "another user's"])
def test_a_folder_that_is_not_private_is_neither_read_nor_written(folder, monkeypatch, fault):
    save_cached("page", b"", b"code")
    if fault == "open to others":
        folder.chmod(0o770)
    elif fault == "a link":
        folder.symlink_to(folder.rename(folder.with_name("elsewhere")))
    else:
        monkeypatch.setattr(os, "geteuid", lambda: os.getuid() + 1)
    save_cached("other", b"", b"code")
    assert load_cached("page", b"") is None
    assert len(list(folder.iterdir())) == 1


@pytest.mark.parametrize("place", ["/dev/null/cache", "relative"])
def test_a_cache_folder_that_is_unusable_stores_nothing(tmp_path, monkeypatch, place):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", place)
    save_cached("page", b"", b"code")
    assert load_cached("page", b"") is None
    assert not list(tmp_path.iterdir())


def test_a_service_uses_the_folder_that_systemd_gives_it(tmp_path, monkeypatch):
    monkeypatch.setenv("CACHE_DIRECTORY", str(tmp_path / "service"))
    save_cached("page", b"", b"code")
    assert [each.name for each in tmp_path.iterdir()] == ["service"]


def test_a_private_folder_inside_another_users_folder_is_not_read(tmp_path, monkeypatch):
    save_cached("page", b"", b"code")
    real_stat = Path.stat

    def stat_with_foreign_parent(path, **options):
        if path == tmp_path:
            return SimpleNamespace(st_uid=os.geteuid() + 1)
        return real_stat(path, **options)

    with monkeypatch.context() as patch:
        patch.setattr(Path, "stat", stat_with_foreign_parent)
        assert load_cached("page", b"") is None
    assert load_cached("page", b"") == b"code"

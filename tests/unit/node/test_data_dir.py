"""A data folder belongs to one process at a time."""

from pathlib import Path

import pytest

from quorate_node.auth.secrets import ClusterSecret, read_secrets
from quorate_node.config import LOCK_FILE, lock_data_dir
from quorate_node.errors import SetupError
from support.processes.users import NOBODY, folder_for, needs_root, rights_of


def test_a_new_data_folder_is_private_and_holds_only_the_lock(
    tmp_path: Path,
) -> None:
    folder = tmp_path / "data"
    with lock_data_dir(folder):
        assert folder.stat().st_mode & 0o077 == 0
        assert [path.name for path in folder.iterdir()] == [LOCK_FILE]


def test_a_missing_parent_is_reported_and_not_created(tmp_path: Path) -> None:
    missing = tmp_path / "not-mounted" / "quorate"
    with pytest.raises(SetupError, match=f"{missing} does not exist"):
        lock_data_dir(missing / "data")
    assert not list(tmp_path.iterdir())


def test_a_locked_data_folder_is_refused_until_it_is_released(tmp_path: Path) -> None:
    with (
        lock_data_dir(tmp_path),
        pytest.raises(SetupError, match="another process is using"),
    ):
        lock_data_dir(tmp_path)
    lock_data_dir(tmp_path).close()


def test_a_path_that_cannot_be_a_folder_is_named_in_the_error(tmp_path: Path) -> None:
    file = tmp_path / "file"
    file.touch()
    for path in (file, file / "below"):
        with pytest.raises(SetupError, match=f"cannot use the data folder {path}"):
            lock_data_dir(path)


@needs_root
def test_root_leaves_no_file_in_the_folder_of_another_user() -> None:
    with folder_for(NOBODY) as folder:
        for data in (folder, folder / "data"):
            with pytest.raises(SetupError, match=f"sudo -u '#{NOBODY}'"):
                lock_data_dir(data)
        assert not list(folder.iterdir())


@needs_root
def test_files_owned_by_root_get_a_hint_to_chown() -> None:
    with folder_for(NOBODY) as folder:
        (folder / LOCK_FILE).touch(mode=0o600)
        with rights_of(NOBODY), pytest.raises(SetupError) as refused:
            lock_data_dir(folder)
        assert str(refused.value).endswith(f'sudo chown -R "$(id -u)" {folder}')


# ------------------------------------------------------------------ the secret


def test_the_secret_is_32_bytes_in_hex_and_may_end_with_a_newline(tmp_path: Path) -> None:
    path = tmp_path / "secret"
    path.touch(mode=0o600)
    for text in ("ab" * 32, "AB" * 32 + "\n"):
        path.write_text(text)
        assert read_secrets(path) == (ClusterSecret(b"\xab" * 32),)


@pytest.mark.parametrize("text", ["", "ab" * 31, "ab" * 33, "zz" * 32, "hunter2", "ä" * 64])
def test_a_bad_secret_is_refused_and_not_repeated(tmp_path: Path, text: str) -> None:
    path = tmp_path / "secret"
    path.touch(mode=0o600)
    path.write_text(text)
    with pytest.raises(SetupError) as caught:
        read_secrets(path)
    assert not text or text not in str(caught.value)


@pytest.mark.parametrize("mode", [0o640, 0o604, 0o620, 0o660, 0o644, 0o666, 0o601])
def test_a_secret_that_other_users_can_access_is_refused(tmp_path: Path, mode: int) -> None:
    path = tmp_path / "secret"
    path.write_text("ab" * 32)
    path.chmod(mode)
    with pytest.raises(SetupError, match="chmod 600"):
        read_secrets(path)


def test_a_file_of_several_secrets_gives_each_its_period_of_validity(tmp_path: Path) -> None:
    path = tmp_path / "secret"
    path.touch(mode=0o600)
    first, second, third = ("ab" * 32, "cd" * 32, "ef" * 32)
    path.write_text(
        f"{first}\n"
        f"{second} 1970-01-01T00:00:10+00:00 1970-01-01T01:00:00+01:00\n"
        f"{third} 1970-01-01T00:00:30+00:00 1970-01-01T00:01:00+00:00\n"
    )
    assert read_secrets(path) == (
        ClusterSecret(b"\xab" * 32, 0, 0),
        ClusterSecret(b"\xcd" * 32, 10_000_000, 60_000_000),
        ClusterSecret(b"\xef" * 32, 30_000_000),
    )


@pytest.mark.parametrize(
    "second",
    [
        "",
        "cd" * 32 + " 2030-01-31T20:00:00+00:00",
        "cd" * 32 + " 2030-01-31T20:00:00 2030-01-31T21:00:00",
        "cd" * 32 + " soon later",
        "cd" * 32 + "  ",
    ],
)
def test_a_file_of_secrets_with_one_invalid_line_is_refused(tmp_path: Path, second: str) -> None:
    path = tmp_path / "secret"
    path.touch(mode=0o600)
    path.write_text("ab" * 32 + "\n" + second + "\n")
    with pytest.raises(SetupError, match="64 hexadecimal digits") as caught:
        read_secrets(path)
    assert "cdcd" not in str(caught.value)

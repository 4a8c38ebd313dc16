"""The shared reader, parsers and atomic writer."""

import errno
import json
import os
import stat
import tomllib
import tracemalloc
from pathlib import Path

import pytest

from quorate_common.files.parsing import MAX_DEPTH, ParseError, parse_json, parse_toml
from quorate_common.files.reading import GIB, MIB, FileTooLargeError, read_bytes
from quorate_common.files.writing import AtomicFile, atomic_write
from support.disks.full_disk import room_for


def test_memory_follows_the_size_of_the_file_and_not_the_limit(tmp_path):
    file = tmp_path / "file"
    file.write_bytes(b"x" * 4 * MIB)
    tracemalloc.start()
    try:
        assert len(read_bytes(file, 8 * GIB)) == 4 * MIB
        assert tracemalloc.get_traced_memory()[1] < 5 * MIB
    finally:
        tracemalloc.stop()


def test_a_pipe_has_the_limit_of_a_file_and_only_a_device_a_lower_one(monkeypatch):
    monkeypatch.setattr("quorate_common.files.reading.DEVICE_LIMIT", 4)
    source, sink = os.pipe()
    os.write(sink, b"12345")
    os.close(sink)
    assert read_bytes(Path(f"/dev/fd/{source}"), 8 * GIB) == b"12345"
    os.close(source)
    with pytest.raises(FileTooLargeError, match="larger than 4 bytes"):
        read_bytes(Path("/dev/zero"), 8 * GIB)


def test_the_limit_is_exact_for_files_and_pipes(tmp_path):
    file = tmp_path / "file"
    file.write_bytes(b"12345")
    assert read_bytes(file, 5) == b"12345"
    with pytest.raises(FileTooLargeError, match="larger than 4 bytes"):
        read_bytes(file, 4)
    source, sink = os.pipe()
    os.write(sink, b"12345")
    os.close(sink)
    assert read_bytes(Path(f"/dev/fd/{source}"), 5) == b"12345"
    os.close(source)
    with pytest.raises(FileTooLargeError, match="larger than 1 MiB"):
        read_bytes(Path("/dev/zero"))


@pytest.mark.parametrize(
    "text",
    [
        "a = " + "[" * 5000,
        "a = " + "{a = " * 5000,
        "a." * 3000 + "a = 1",
        '"a" . ' * 3000 + "a = 1",
        "[" + "a." * 3000 + "a]",
        "[[" + "'a'." * 3000 + "a]]",
        "a = {" + "a." * 3000 + "a = 1}",
        "x = '''a''''\n" + "a." * 3000 + "a = 1",
        "[" + "a." * 20 + "a]\n" + "a." * 20 + "a = 1",
    ],
    ids=lambda text: text[:16],
)
def test_deep_toml_is_refused(text):
    with pytest.raises(ParseError, match="nested more than 32 levels deep"):
        parse_toml(text)


@pytest.mark.parametrize("quote", ['"', "'", '"""', "'''"])
def test_strings_comments_and_numbers_are_not_nesting(quote):
    noise = "[{." * 100
    text = f'a = {quote}{noise}{quote} # {noise}\nb = "\\"{noise}"\nc = [{"1.5, " * 100}]\n'
    assert parse_toml(text) == tomllib.loads(text)


@pytest.mark.parametrize("number", ["9" * 101, "9" * 5000, "0x" + "f" * 5000], ids=len)
def test_huge_numbers_are_refused(number):
    with pytest.raises(ParseError, match="more than 100 digits"):
        parse_toml(f"a = {number}")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_files_from_windows_editors_are_read(encoding):
    assert parse_toml('a = "Zoë"\r\n'.encode(encoding)) == {"a": "Zoë"}
    assert parse_json('"Zoë"'.encode(encoding)) == "Zoë"


def test_json_may_nest_up_to_the_limit():
    deepest = "[" * MAX_DEPTH + json.dumps('"' + "[" * 100) + "]" * MAX_DEPTH
    assert parse_json(deepest) == json.loads(deepest)
    with pytest.raises(ParseError, match="nested more than 32 levels deep"):
        parse_json(f"[{deepest}]")


@pytest.mark.parametrize("room", [0, 10])
def test_a_full_disk_changes_nothing(tmp_path, room):
    old = tmp_path / "old"
    old.write_bytes(b"before")
    for path, replace in ((old, True), (tmp_path / "new", False)):
        with pytest.raises(OSError, match="too large"), room_for(room):
            atomic_write(path, b"x" * 100, replace=replace)
    assert list(tmp_path.iterdir()) == [old]
    assert old.read_bytes() == b"before"


@pytest.mark.parametrize("hard_links", [True, False])
def test_the_first_of_two_exclusive_writers_to_finish_wins(tmp_path, monkeypatch, hard_links):
    def as_on_fat(*_):
        raise OSError(errno.EPERM, "Operation not permitted")

    if not hard_links:
        monkeypatch.setattr(os, "link", as_on_fat)
    path = tmp_path / ("long name " * 25)
    with AtomicFile(path, replace=False) as slow:
        atomic_write(path, b"first", replace=False)
        with pytest.raises(FileExistsError):
            slow.commit()
    assert list(tmp_path.iterdir()) == [path]
    assert path.read_bytes() == b"first"
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


def test_replacing_follows_a_link_and_can_keep_the_mode(tmp_path):
    file, link = tmp_path / "file", tmp_path / "link"
    file.touch(0o640)
    mode = file.stat().st_mode
    link.symlink_to(file)
    atomic_write(link, b"new", mode=None)
    assert link.is_symlink()
    assert (file.read_bytes(), file.stat().st_mode) == (b"new", mode)


def test_pipes_and_redirected_output_are_written_to_and_not_replaced(tmp_path):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    atomic_write(pipe, b"result")
    assert os.read(reader, 100) == b"result"
    os.close(reader)
    with (tmp_path / "log").open("ab", buffering=0) as log:
        log.write(b"before ")
        atomic_write(Path(f"/dev/fd/{log.fileno()}"), b"result")
        log.write(b" after")
    assert (tmp_path / "log").read_bytes() == b"before result after"

"""An archive is read only in its one canonical encoding."""

import tarfile

import pytest

from quorate_record.formats import archive


def entry(name: str, content: bytes = b"{}", padding: bytes = b"\0") -> bytes:
    return archive.header(name, len(content)) + content.ljust(tarfile.BLOCKSIZE, padding)


def padded(*entries: bytes) -> bytes:
    return b"".join(entries).ljust(tarfile.RECORDSIZE, b"\0")


def header_with_a_time() -> bytes:
    info = tarfile.TarInfo(archive.BOARD)
    info.mtime = 1
    return info.tobuf(tarfile.USTAR_FORMAT)


ROLL = entry(archive.ROLL)
BOARD = entry(archive.BOARD)
INVALID = {
    "board.json is cut off": BOARD[:-1],
    "board.json is there twice": padded(BOARD, BOARD),
    "there is data after the end of board.json": padded(entry(archive.BOARD, padding=b" ")),
    "it is cut off, or is not a record": padded(BOARD)[:-1],
    "or is not a record": padded(BOARD)[:-1] + b"x",
    "its files are not in their order": padded(BOARD, ROLL),
    "there is no file at byte 1024": padded(ROLL, b"x" * tarfile.BLOCKSIZE),
    "no file of a record is called '../board.json'": padded(entry("../board.json")),
    "board.json has a header that is not in canonical form": padded(header_with_a_time()),
}


def test_canonical_archive_is_read() -> None:
    assert archive.read(padded(ROLL, BOARD)) == {archive.ROLL: b"{}", archive.BOARD: b"{}"}


@pytest.mark.parametrize("problem", INVALID)
def test_other_encoding_is_refused(problem: str) -> None:
    with pytest.raises(archive.ArchiveError, match=problem):
        archive.read(INVALID[problem])


@pytest.mark.parametrize(
    ("limit", "problem"),
    [("MAX_FILES", "more than 1 files"), ("MAX_BYTES", "roll.jsonl has a header that")],
)
def test_archive_over_a_limit_is_refused(monkeypatch, limit: str, problem: str) -> None:
    monkeypatch.setattr(archive, limit, 1)
    with pytest.raises(archive.ArchiveError, match=problem):
        archive.read(padded(ROLL, BOARD))


def test_file_with_an_unknown_name_is_not_written() -> None:
    with pytest.raises(ValueError, match="no file of a record is called 'notes'"):
        list(archive.write(bytes(32), {"notes": b""}))

"""Size-limited reads and atomic writes, whose errors name the file."""

from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Self

from quorate_client.errors import LocalError, local_error
from quorate_common.files.parsing import ParseError, parse_toml
from quorate_common.files.reading import KIB, FileTooLargeError, read_bytes
from quorate_common.files.writing import PRIVATE, AtomicFile, atomic_write

MAX_BYTES = 64 * KIB  # enough for a cluster.toml with hundreds of nodes, and for any key file


def read_file(path: Path, *, missing: str = "no such file", limit: int = MAX_BYTES) -> bytes:
    """Return the content of a regular file of at most `limit` bytes. Raises LocalError.

    `missing` is the message if the file does not exist.
    """
    try:
        return read_bytes(path, limit, regular_only=True)
    except FileNotFoundError as error:
        raise local_error(f"{path}: {missing}", code="file-missing", file=path) from error
    except IsADirectoryError as error:
        raise local_error(
            f"{path}: cannot be read: not a regular file",
            code="file-unreadable",
            file=path,
            reason=error.strerror,
        ) from error
    except OSError as error:
        raise read_error(path, error) from error
    except ValueError as error:  # a NUL in the path
        raise LocalError(f"{str(path)!r}: not the name of a file") from error


def read_file_or_pipe(path: Path, limit: int) -> bytes:
    """Return the content of a file or a pipe, of at most `limit` bytes. Raises LocalError."""
    try:
        return read_bytes(path, limit)
    except OSError as error:
        raise read_error(path, error) from error


def read_toml(
    path: Path, *, missing: str = "no such file", limit: int = MAX_BYTES
) -> dict[str, Any]:
    """Read a file of settings. Raises LocalError."""
    try:
        return parse_toml(read_file(path, missing=missing, limit=limit))
    except ParseError as error:
        raise LocalError(f"{path}: not valid TOML: {error}") from error


def read_error(path: Path, error: OSError) -> LocalError:
    """Return the error for a file that cannot be read."""
    if isinstance(error, FileTooLargeError):
        return local_error(f"{path}: {error.strerror}", code="file-too-large", file=path)
    return local_error(
        f"{path}: cannot be read: {error.strerror or error}",
        code="file-unreadable",
        file=path,
        reason=error.strerror or error,
    )


def write_file(
    path: Path, content: bytes, *, mode: int | None = PRIVATE, replace: bool = True
) -> None:
    """Write a file atomically, by default with mode 0600. Raises LocalError.

    The arguments are those of `atomic_write`.
    """
    try:
        atomic_write(path, content, mode=mode, replace=replace)
    except FileExistsError as error:
        raise local_error(
            f"{path}: already exists; choose another name", code="file-exists", file=path
        ) from error
    except OSError as error:
        raise write_error(path, error) from error


def write_error(path: Path, error: OSError) -> LocalError:
    """Return the error for a file that cannot be written."""
    return local_error(
        f"{path}: cannot be written: {error.strerror or error}",
        code="file-unwritable",
        file=path,
        reason=error.strerror or error,
    )


@contextmanager
def writing(path: Path) -> Generator[None]:
    """Report an OSError as the LocalError of a file that cannot be written."""
    try:
        yield
    except OSError as error:
        raise write_error(path, error) from error


class Download:
    """A context manager for a file that appears only when it is committed. Raises LocalError."""

    def __init__(self, path: Path) -> None:
        self._path = path
        with writing(path):
            self._pending = AtomicFile(path)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._pending.discard()

    def _write(self, data: bytes) -> None:
        with writing(self._path):
            self._pending.file.write(data)

    def _restart(self) -> None:
        """Discard everything that was written so far."""
        with writing(self._path):
            self._pending.file.seek(0)
            self._pending.file.truncate()

    def _commit(self) -> None:
        """Sync the file, and rename it into place."""
        with writing(self._path):
            self._pending.commit()

"""Files that cannot be read are reported as an OSError with their name."""

import errno
import io
import os
from unittest.mock import patch

import pytest

from quorate_common.files.reading import read_bytes


def test_a_file_that_does_not_fit_into_memory_is_an_os_error(tmp_path):
    path = tmp_path / "members.csv"
    path.write_bytes(b"content")
    with (
        patch.object(io, "BytesIO", side_effect=MemoryError),
        pytest.raises(OSError, match="too large for the memory") as raised,
    ):
        read_bytes(path)
    assert (raised.value.errno, raised.value.filename) == (errno.ENOMEM, str(path))


def test_a_pipe_is_refused_at_once_where_only_regular_files_are_wanted(tmp_path):
    os.mkfifo(tmp_path / "pipe")
    with pytest.raises(OSError, match="not a regular file"):
        read_bytes(tmp_path / "pipe", regular_only=True)

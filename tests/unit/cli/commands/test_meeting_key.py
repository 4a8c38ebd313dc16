"""`quorate meeting key` never writes a backup over another file."""

import inspect
from unittest.mock import MagicMock

import pytest
import typer

from quorate_cli.commands.meeting.key import key
from quorate_client import LocalError


def test_backup_does_not_replace_a_file_or_its_own_sheet(tmp_path):
    command = inspect.unwrap(key)
    file = tmp_path / "agm.key"
    with pytest.raises(typer.BadParameter, match="need different files"):
        command(MagicMock(), "agm", backup=file, sheet=file)
    file.write_text("an earlier backup")
    with pytest.raises(LocalError, match="already exists"):
        command(MagicMock(), "agm", backup=file)

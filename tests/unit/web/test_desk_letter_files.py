"""The desk serves only the letters that it has written itself."""

import asyncio
import inspect
from unittest.mock import Mock

import pytest

from quorate_client import NotFound
from quorate_office.mail.printing import PAGES_FILE
from quorate_web.desk.mail import letters


@pytest.mark.parametrize("folder_name", ["other", "../outside"])
def test_letters_in_a_folder_of_another_name_are_not_served(tmp_path, folder_name):
    ctx = Mock(query=lambda name: folder_name if name == "folder" else "")
    ctx.desk.folder = tmp_path / "desk"
    ctx.desk.folder.mkdir()
    (ctx.desk.folder / folder_name).mkdir()
    (ctx.desk.folder / folder_name / PAGES_FILE).write_text("codes")
    view = inspect.unwrap(letters.printable)
    with pytest.raises(NotFound, match="the letters were deleted"):
        asyncio.run(view(ctx))

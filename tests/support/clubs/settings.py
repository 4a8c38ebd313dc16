"""Puts one of an organisation's settings into a folder, without the form's other values."""

from pathlib import Path

from quorate_office.organisation.settings import _logo_name, _put_password
from quorate_office.store.database import Store
from quorate_office.store.documents import Documents
from quorate_office.store.schema.documents import (
    MAIL_PASSWORD,
    SETTINGS,
)
from quorate_office.store.schema.documents import MAX_LOGO_BYTES as MAX_LOGO_BYTES  # noqa: PLC0414


def store_logo(folder: Path, file_name: str, content: bytes) -> str:
    """Copy a logo into the folder, and return the value for `logo`. Raises LocalError."""
    name = _logo_name(file_name, content)
    with Store(folder) as store:
        Documents(store, SETTINGS).put(name, content)
    return name


def save_password(folder: Path, password: str) -> None:
    """Store the mail account's password; an empty one deletes it."""
    with Store(folder) as store:
        _put_password(Documents(store, MAIL_PASSWORD), password)

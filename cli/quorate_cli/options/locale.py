"""Options for the language and time zone of printed documents."""

from enum import StrEnum
from pathlib import Path
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

import typer

from quorate_client import LocalError
from quorate_office.i18n import LANGUAGES
from quorate_office.organisation.settings import Organisation

Language = StrEnum("Language", LANGUAGES)  # type: ignore[misc] # one member for each catalogue
"""The language of a document."""


def check_zone(value: str | None) -> str | None:
    """Return the name of a time zone. Raises BadParameter for an unknown one."""
    if value is not None:
        try:
            ZoneInfo(value)
        except (ZoneInfoNotFoundError, ValueError, OSError):
            raise typer.BadParameter(f"unknown time zone {value!r}; try Europe/Berlin") from None
    return value


def document_language(folder: Path) -> str:
    """Return the language of titles and documents. Unreadable settings give the default."""
    return readable_settings(folder).document_language()


def readable_settings(folder: Path) -> Organisation:
    """Return the organisation's settings, or the defaults if they cannot be read."""
    try:
        return Organisation.load(folder)
    except LocalError:
        return Organisation()

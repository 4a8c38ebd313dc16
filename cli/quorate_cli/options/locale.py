"""Options for the language and time zone of printed documents."""

from enum import StrEnum
from pathlib import Path
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

import typer

from quorate_client import LocalError
from quorate_office.i18n import LANGUAGES, SOURCE_LANGUAGE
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
    try:
        return Organisation.load(folder).document_language()
    except LocalError:
        return SOURCE_LANGUAGE

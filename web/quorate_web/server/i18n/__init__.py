"""Localization of the pages.

English is the source text, in code and templates; `quorate_office.i18n` has the translations.
`lazy` marks a text that is translated later, when it is rendered. `errors/` words the errors of the
lower layers, and `quorate_web.i18n.update` maintains the catalogues.
"""

from datetime import datetime
from typing import NamedTuple


class End(NamedTuple):
    """A text's value that is the end of a period, so that midnight belongs to the day before."""

    at: datetime


class Text(NamedTuple):
    """A translatable text with its values: numbers, datetimes, names, or other texts.

    An `untranslated` text is English on every page, and is marked as such.
    """

    text: str
    values: dict[str, object] = {}  # noqa: RUF012 - nobody changes it
    untranslated: bool = False


def lazy(text: str, **values: object) -> Text:
    """Mark a text for translation when it is rendered."""
    return Text(text, values)

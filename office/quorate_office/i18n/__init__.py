"""Translations: one gettext catalogue, `LANGUAGE.po`, for each language other than English.

A catalogue covers the voters' pages, the desk, the letters and the booth. English is the source
text. `python -m quorate_web.i18n.update` brings the catalogues up to date with the source.
"""

import re
from datetime import datetime, timedelta
from functools import cache
from gettext import NullTranslations
from io import BytesIO
from pathlib import Path

from babel.dates import format_date
from babel.messages.catalog import Catalog
from babel.messages.mofile import write_mo
from babel.messages.pofile import read_po
from babel.support import Translations

from quorate_common.files.cache import load_cached, save_cached

CATALOGUE_FOLDER = Path(__file__).parent
SOURCE_LANGUAGE = "en"
LANGUAGES = (SOURCE_LANGUAGE, *sorted(file.stem for file in CATALOGUE_FOLDER.glob("*.po")))


def read_catalogue(language: str) -> Catalog:
    """Parse a language's `.po` file."""
    with (CATALOGUE_FOLDER / f"{language}.po").open("rb") as file:
        return read_po(file, locale=language)


@cache
def translations(language: str) -> NullTranslations:
    """Return a language's translations. A text without one stays English."""
    if language == SOURCE_LANGUAGE:
        return NullTranslations()
    name, source = f"catalogue-{language}", (CATALOGUE_FOLDER / f"{language}.po").read_bytes()
    if (compiled := load_cached(name, source)) is None:
        write_mo(file := BytesIO(), read_catalogue(language))
        save_cached(name, source, compiled := file.getvalue())
    return Translations(BytesIO(compiled))


def page_form(text: str) -> str:
    """Return a text of a letter or script with the pages' placeholders: `%(name)s` for `{name}`."""
    return re.sub(r"\{(\w+)\}", r"%(\1)s", text)


def keyed_form(text: str) -> str:
    """Reverse `page_form`."""
    return re.sub(r"%\((\w+)\)s", r"{\1}", text)


@cache
def translate_keyed(language: str, context: str, text: str) -> str:
    """Translate a letter's text by its own entry, or else by the one that it shares."""
    catalogue = translations(language)
    if (own := catalogue.pgettext(context, text)) != text or " " not in text:
        return own
    return keyed_form(catalogue.gettext(page_form(text)))


def minute_after(at: datetime) -> datetime:
    """Return the next whole minute. As the written end of a period, it cuts off no seconds."""
    return at.replace(second=0, microsecond=0) + timedelta(minutes=1)


def format_time(at: datetime, language: str, *, brief: bool = False) -> str:
    """Write a time for people, in its own zone: `Friday, 1 January 2027, 20:00 CET`.

    `brief`, for tables, leaves out the weekday and the zone. `booth/times.js` has the same style.
    """
    pattern = translations(language).gettext("EEEE, d MMMM yyyy")
    if brief:
        pattern = pattern.replace("EEEE", "").strip(", ")
    written = f"{format_date(at.date(), pattern, locale=language)}, {at:%H:%M}"
    zone = at.tzname() or "UTC"  # some have only an offset, such as +03
    return written if brief else f"{written} {zone if zone[0].isalpha() else 'UTC' + zone}"

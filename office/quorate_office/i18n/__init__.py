"""Translations, as gettext catalogues. English is the source text, and stands in for a missing one.

`voters/LANGUAGE.po` has all that members read: pages, the booth, results, mail, letters and papers.
`LANGUAGE.po` has the rest, for officers and trustees, in fewer languages.

Pages write a placeholder as `%(name)s`. Letters and scripts find their texts by a key, and write it
as `{name}`. An entry that both share is stored in the pages' form.

`python -m quorate_web.i18n.update` brings the catalogues up to date with the source.
"""

import re
from codecs import BOM_UTF8
from datetime import datetime, timedelta
from functools import cache
from gettext import NullTranslations
from io import BytesIO
from pathlib import Path

from babel import Locale
from babel.dates import format_date
from babel.messages.catalog import Catalog
from babel.messages.mofile import write_mo
from babel.messages.pofile import read_po
from babel.support import Translations
from markupsafe import Markup

from quorate_common.files.cache import load_cached, save_cached
from quorate_office.i18n.plurals import PLURAL, PluralText, inflect

CATALOGUE_FOLDER = Path(__file__).parent
SOURCE_LANGUAGE = "en"
VOTERS_FOLDER = CATALOGUE_FOLDER / "voters"
LANGUAGES = (SOURCE_LANGUAGE, *sorted(file.stem for file in VOTERS_FOLDER.glob("*.po")))
DESK_LANGUAGES = (SOURCE_LANGUAGE, *sorted(file.stem for file in CATALOGUE_FOLDER.glob("*.po")))
_PLURAL_OR_PLACEHOLDER = re.compile(PLURAL.pattern + r"|\{(?P<name>\w+)\}")
"""A plural is matched as a whole, so that its forms are not mistaken for placeholders."""
_ORDINAL = re.compile(r"\[(\w+)\]")
"""An ending in a date pattern that only the first of a month has: `d[er]` is "1er", or "2"."""


def _read_source(language: str) -> bytes:
    """Return a language's `.po` files as one."""
    folders = [VOTERS_FOLDER]
    if language in DESK_LANGUAGES:
        folders.append(CATALOGUE_FOLDER)
    contents = [(folder / f"{language}.po").read_bytes() for folder in folders]
    return b"\n".join(content.removeprefix(BOM_UTF8) for content in contents)


def read_catalogue(language: str) -> Catalog:
    """Parse a language's `.po` files."""
    return read_po(BytesIO(_read_source(language)), locale=language)


class _Translations(Translations):
    """A compiled catalogue, in which the texts with plural forms are `PluralText`s."""

    def __init__(self, compiled: bytes, locale: Locale) -> None:
        super().__init__(BytesIO(compiled))
        for key, text in self._catalog.items():
            if ", plural," in text:
                self._catalog[key] = PluralText(text, locale)


@cache
def translations(language: str) -> NullTranslations:
    """Return a language's translations. A text without one stays English."""
    if language == SOURCE_LANGUAGE:
        return NullTranslations()
    cache_name = f"catalogue-{language}"
    source = _read_source(language)
    compiled = load_cached(cache_name, source)
    if compiled is None:
        buffer = BytesIO()
        write_mo(buffer, read_catalogue(language))
        compiled = buffer.getvalue()
        save_cached(cache_name, source, compiled)
    return _Translations(compiled, Locale.parse(language))


def translate_markup(catalogue: NullTranslations, text: str, /, **values: object) -> Markup:
    """Translate a template's text, and fill in its values, escaped. This is Jinja's `gettext`."""
    translation = inflect(catalogue.gettext(text), values)
    return Markup(translation) % values  # noqa: S704 - our own text


def page_form(text: str) -> str:
    """Return a text of a letter or script with the pages' placeholders: `%(name)s` for `{name}`."""

    def convert(match: re.Match[str]) -> str:
        name = match["name"]
        return f"%({name})s" if name else match[0]

    return _PLURAL_OR_PLACEHOLDER.sub(convert, text)


def keyed_form(text: str) -> str:
    """Reverse `page_form`."""
    return re.sub(r"%\((\w+)\)s", r"{\1}", text)


@cache
def translate_keyed(language: str, context: str, text: str) -> str:
    """Translate a letter's text by the entry for its `context`, or else by a shared entry."""
    catalogue = translations(language)
    translation = catalogue.pgettext(context, text)
    is_single_word = " " not in text  # It may have two meanings, so it never shares an entry.
    if translation != text or is_single_word:
        return translation
    shared = catalogue.gettext(page_form(text))
    if isinstance(shared, PluralText):
        return PluralText(keyed_form(shared.source), shared.locale)
    return keyed_form(shared)


def minute_after(at: datetime) -> datetime:
    """Return the next whole minute. As the written end of a period, it cuts off no seconds."""
    return at.replace(second=0, microsecond=0) + timedelta(minutes=1)


def format_time(at: datetime, language: str, *, brief: bool = False) -> str:
    """Write a time for people, in its own zone: `Friday, 1 January 2027, 20:00 CET`.

    `brief`, for tables, leaves out the weekday and the zone. `booth/times.js` has the same style.
    """
    pattern = translations(language).gettext("EEEE, d MMMM yyyy")
    pattern = _ORDINAL.sub(r"'\1'" if at.day == 1 else "", pattern)
    if brief:
        pattern = pattern.replace("EEEE", "").strip(", ")
    date_and_time = f"{format_date(at.date(), pattern, locale=language)}, {at:%H:%M}"
    if brief:
        return date_and_time
    zone = at.tzname() or "UTC"
    if not zone[0].isalpha():  # Some zones have only an offset, such as +03.
        zone = f"UTC{zone}"
    return f"{date_and_time} {zone}"

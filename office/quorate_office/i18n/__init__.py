"""Translations, as gettext catalogues. English is the source text, and stands in for a missing one.

`voters/LANGUAGE.po` has all that members read: pages, the booth, results, mail, letters and papers.
`LANGUAGE.po` has the rest, for officers and trustees, in fewer languages. It is loaded only when
a text is not in the first, so a voters' web server does without it.

Pages write a placeholder as `%(name)s`. Letters and scripts find their texts by a key, and write it
as `{name}`. An entry that both share is stored in the pages' form.

`python -m quorate_web.i18n.update` brings the catalogues up to date with the source.
"""

import re
from codecs import BOM_UTF8
from datetime import UTC, datetime, timedelta
from enum import Enum, auto
from functools import cache, cached_property, lru_cache
from gettext import NullTranslations
from io import BytesIO
from pathlib import Path
from typing import NamedTuple

from babel import Locale, dates
from babel.messages.catalog import Catalog
from babel.messages.mofile import write_mo
from babel.messages.pofile import read_po
from babel.support import Translations
from markupsafe import Markup

from quorate_common.files.cache import load_cached, save_cached
from quorate_counting.publishing.numbers import SAMPLE
from quorate_office.i18n.plurals import PLURAL, PluralText, inflect
from quorate_office.i18n.regions import (
    number_locale,
    number_texts,
    regional_date_pattern,
    regional_locale,
)
from quorate_office.i18n.shares_word import VARIANTS, fit_variant, with_word

CATALOGUE_FOLDER = Path(__file__).parent
SOURCE_LANGUAGE = "en"
VOTERS_FOLDER = CATALOGUE_FOLDER / "voters"
LANGUAGES = (SOURCE_LANGUAGE, *sorted(file.stem for file in VOTERS_FOLDER.glob("*.po")))
DESK_LANGUAGES = (SOURCE_LANGUAGE, *sorted(file.stem for file in CATALOGUE_FOLDER.glob("*.po")))
_MAX_CACHED_CATALOGUES = 64
_PLURAL_OR_PLACEHOLDER = re.compile(PLURAL.pattern + r"|\{(?P<name>\w+)\}")
"""A plural is matched as a whole, so that its forms are not mistaken for placeholders."""
_ORDINAL = re.compile(r"\[(\w+)\]")
"""An ending in a date pattern that only the first of a month has: `d[er]` is "1er", or "2"."""


class Conventions(NamedTuple):
    """How an organisation writes, in every language. See `regions` and `shares_word`."""

    region: str = ""
    shares_word: str = ""


USUAL_CONVENTIONS = Conventions()


class Edge(Enum):
    """Which end of a period a time is. Only midnight is written differently for each."""

    START = auto()
    """Also any single event: "Friday, 00:00 (start of day)"."""
    UNTIL = auto()
    """An end that follows "until", "before" or a label: "the end of Thursday"."""
    ENDED = auto()
    """An end that follows "on", or is in a table: "Thursday, end of day"."""


def _read_file(folder: Path, language: str) -> bytes:
    return (folder / f"{language}.po").read_bytes().removeprefix(BOM_UTF8)


def catalogue_source(language: str) -> bytes:
    """Return a language's `.po` files as one. English has none."""
    if language == SOURCE_LANGUAGE:
        return b""
    folders = [VOTERS_FOLDER]
    if language in DESK_LANGUAGES:
        folders.append(CATALOGUE_FOLDER)
    return b"\n".join(_read_file(folder, language) for folder in folders)


def read_catalogue(language: str) -> Catalog:
    """Parse a language's `.po` files."""
    return read_po(BytesIO(catalogue_source(language)), locale=language)


class _Translations(Translations):
    """A compiled catalogue, in which the texts with plural forms are `PluralText`s."""

    def __init__(self, compiled: bytes, locale: Locale) -> None:
        super().__init__(BytesIO(compiled))
        for key, text in self._catalog.items():
            if ", plural," in text:
                self._catalog[key] = PluralText(text, locale)


def _load(folder: Path, language: str, locale: str) -> NullTranslations:
    """Return the translations of one file. Compiling them is slow, so the result is cached.

    The plural forms follow numbers that are written as in `locale`.
    """
    cache_name = f"catalogue-{folder.name}-{language}"
    source = _read_file(folder, language)
    compiled = load_cached(cache_name, source)
    if compiled is None:
        buffer = BytesIO()
        write_mo(buffer, read_po(BytesIO(source), locale=language))
        compiled = buffer.getvalue()
        save_cached(cache_name, source, compiled)
    return _Translations(compiled, Locale.parse(locale))


class _DeskTexts(NullTranslations):
    """The officers' texts in one language, which are loaded when the first is needed."""

    def __init__(self, language: str, locale: str) -> None:
        super().__init__()
        self._language = language
        self._locale = locale

    @cached_property
    def _loaded(self) -> NullTranslations:
        return _load(CATALOGUE_FOLDER, self._language, self._locale)

    def gettext(self, message: str) -> str:
        return self._loaded.gettext(message)

    def ngettext(self, msgid1: str, msgid2: str, n: int) -> str:
        return self._loaded.ngettext(msgid1, msgid2, n)

    def pgettext(self, context: str, message: str) -> str:
        return self._loaded.pgettext(context, message)


class _WithNumbers(NullTranslations):
    """A catalogue that writes numbers as a region does."""

    def __init__(self, usual: NullTranslations, locale: str) -> None:
        super().__init__()
        self.add_fallback(usual)
        self._number_texts = number_texts(locale)

    def gettext(self, message: str) -> str:
        return self._number_texts.get(message) or super().gettext(message)


class _WithSharesWord(NullTranslations):
    """A catalogue whose texts about weights and shares have an organisation's own word."""

    def __init__(self, usual: NullTranslations, word: str) -> None:
        super().__init__()
        self.add_fallback(usual)
        self._usual = usual
        self._word = word
        self._variants: dict[str, str] = {}  # those needed so far, by their English text

    def gettext(self, message: str) -> str:
        return self._variant(message) if message in VARIANTS else super().gettext(message)

    def pgettext(self, context: str, message: str) -> str:
        is_keyed = ":" in context  # any other context gives a word another meaning
        if is_keyed and message in VARIANTS:
            return self._variant(message)
        return super().pgettext(context, message)

    def _variant(self, english: str) -> str:
        if english not in self._variants:
            variant = fit_variant(english, self._usual.gettext(VARIANTS[english]))
            self._variants[english] = with_word(variant, self._word)
        return self._variants[english]


@lru_cache(_MAX_CACHED_CATALOGUES)
def translations(language: str, conventions: Conventions = USUAL_CONVENTIONS) -> NullTranslations:
    """Return a language's translations. A text without one stays English.

    They also say how to write numbers, so pass the organisation's conventions wherever one appears.
    """
    locale = number_locale(language, conventions.region)
    catalogue = _cached_catalogue(language, locale)
    if locale:
        catalogue = _WithNumbers(catalogue, locale)
    if conventions.shares_word:
        catalogue = _WithSharesWord(catalogue, conventions.shares_word)
    return catalogue


def load_catalogue(language: str, locale: str = "") -> NullTranslations:
    """Read a language's translations. `locale` is that of its numbers, if it is not the usual."""
    locale = locale or language
    if language == SOURCE_LANGUAGE:
        return NullTranslations()
    catalogue = _load(VOTERS_FOLDER, language, locale)
    if language in DESK_LANGUAGES:
        catalogue.add_fallback(_DeskTexts(language, locale))
    return catalogue


_cached_catalogue = lru_cache(_MAX_CACHED_CATALOGUES)(load_catalogue)


def number_sample(language: str, region: str) -> str:
    """Return the format of numbers for `booth/formats/numbers.js`; "" if it is the usual one."""
    locale = number_locale(language, region)
    if not locale:
        return ""
    texts = number_texts(locale)
    return texts["{}%"].format(texts[SAMPLE])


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
def translate_keyed(
    language: str, context: str, text: str, conventions: Conventions = USUAL_CONVENTIONS
) -> str:
    """Translate a letter's text by the entry for its `context`, or else by a shared entry."""
    catalogue = translations(language, conventions)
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


def date_pattern(language: str, region: str = "") -> str:
    """Return the pattern of a full date, with `_ORDINAL`s. `booth/times.js` reads it too."""
    usual = translations(language).gettext("EEEE, d MMMM yyyy")
    return regional_date_pattern(language, region) or usual


def midnight_pattern(language: str, edge: Edge) -> str:
    """Return how midnight is written. `{date}` is the day that ends, or the time that starts."""
    gettext = translations(language).gettext
    if edge is Edge.UNTIL:
        return gettext("the end of {date}")
    if edge is Edge.ENDED:
        return gettext("{date}, end of day")
    return gettext("{date} (start of day)")


def format_clock(at: datetime, language: str, region: str = "") -> str:
    """Write a time of day: `20:00`, or `8:00 PM`."""
    locale = regional_locale(language, region)
    if not locale:
        return f"{at:%H:%M}"
    clock = dates.format_time(at.time(), "short", locale=locale)
    return clock.replace("\N{NARROW NO-BREAK SPACE}", " ")  # many fonts lack it


def format_time(
    at: datetime,
    language: str,
    *,
    brief: bool = False,
    region: str = "",
    edge: Edge = Edge.START,
) -> str:
    """Write a time for people, in its own zone: `Friday, 1 January 2027, 20:00 CET`.

    `brief`, for tables, leaves out the weekday and the zone. `booth/times.js` has the same style.
    """
    eve = _day_that_ends(at)
    if eve is not None and edge is not Edge.START:
        date = _format_date(eve, language, region, brief=brief)
        end = midnight_pattern(language, edge).format(date=date)
        return end if brief else f"{end} ({_zone_name(eve)})"
    date = _format_date(at, language, region, brief=brief)
    date_and_time = f"{date}, {format_clock(at, language, region)}"
    if brief:
        return date_and_time
    text = f"{date_and_time} {_zone_name(at)}"
    return text if eve is None else midnight_pattern(language, edge).format(date=text)


def _day_that_ends(at: datetime) -> datetime | None:
    """Return the last instant of the day before, if a day begins at this time.

    That is at 01:00 where summer time skips midnight.
    """
    try:
        before = (at.astimezone(UTC) - timedelta.resolution).astimezone(at.tzinfo)
    except OverflowError:
        return None
    return before if before.date() < at.date() else None


def _format_date(at: datetime, language: str, region: str, *, brief: bool) -> str:
    pattern = _ORDINAL.sub(r"'\1'" if at.day == 1 else "", date_pattern(language, region))
    if brief:
        pattern = pattern.replace("EEEE", "").strip(", ")
    locale = regional_locale(language, region) or language
    return dates.format_date(at.date(), pattern, locale=locale)


def _zone_name(at: datetime) -> str:
    name = at.tzname() or "UTC"
    return name if name[0].isalpha() else f"UTC{name}"  # Some have only an offset, such as +03.

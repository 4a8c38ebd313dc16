"""Language negotiation, and formatting of texts, times and numbers in a language."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, tzinfo
from functools import cached_property, lru_cache
from gettext import NullTranslations

from babel import Locale
from babel.numbers import format_decimal, get_decimal_symbol
from babel.units import format_unit

from quorate_counting.display import isolated
from quorate_counting.shares import WeightUnit
from quorate_office.i18n import LANGUAGES, format_time, translations
from quorate_web.server.i18n import Text
from quorate_web.server.settings import Language

_UNIT_SECONDS = {"day": 86_400, "hour": 3_600, "minute": 60}


def language_name(language: str) -> str:
    """Return a language's name in that language, such as `Deutsch`."""
    return (Locale.parse(language).display_name or language).capitalize()


LANGUAGE_NAMES: Mapping[Language, str] = {
    language: language_name(language) for language in LANGUAGES
}


class Localizer:
    """Formats for one language and the organisation's time zone."""

    def __init__(self, language: Language, zone: tzinfo) -> None:
        self.language = language
        self.locale = Locale.parse(language)
        self._zone = zone

    @cached_property
    def catalogue(self) -> NullTranslations:
        """The translations, which are read when a page first needs them."""
        return translations(self.language)

    def render(self, message: Text) -> str:
        """Translate a text and fill in its values."""
        text = self.catalogue.gettext(message.text)
        values = {
            name: self.format_timestamp(value)
            if isinstance(value, datetime)
            else isolated(value)
            if isinstance(value, str)
            else self.render(value)
            if isinstance(value, Text)
            else value
            for name, value in message.values.items()
        }
        return text % values if values else text

    def format_timestamp(self, at: datetime) -> str:
        """Format a time with its weekday and time zone."""
        return format_time(to_zone(at, self._zone), self.language)

    def format_short(self, at: datetime) -> str:
        """Format a time briefly, for a table."""
        return format_time(to_zone(at, self._zone), self.language, brief=True)

    def format_duration(self, seconds: int) -> str:
        """Format a duration in its two largest units: `3 days, 4 hours`."""
        parts = list[str]()
        for unit, size in _UNIT_SECONDS.items():
            if seconds >= size or parts or unit == "minute":
                parts.append(format_unit(seconds // size, f"duration-{unit}", locale=self.locale))
                seconds %= size
        return ", ".join(parts[:2])

    def format_number(self, value: int) -> str:
        """Format a number with thousands separators."""
        return format_decimal(value, locale=self.locale)

    def format_weight(self, weight: int, unit: str = "") -> str:
        """Format a weight as a number, or as a share if there is a `WeightUnit`."""
        if not unit:
            return self.format_number(weight)
        return WeightUnit(unit).format(weight, get_decimal_symbol(self.locale))


@lru_cache(256)
def negotiate_language(
    chosen: str, accepted: str, default: Language, offered: tuple[Language, ...] = LANGUAGES
) -> Language:
    """Return the voter's `chosen` language, else the best of Accept-Language, else `default`."""
    for tag in (chosen, *_parse_accept_language(accepted), default):
        if (language := tag.partition("-")[0].lower()) in offered:
            return language
    return offered[0]


def to_zone(at: datetime, zone: tzinfo) -> datetime:
    """Convert a time to a zone, or to UTC if that would overflow the calendar."""
    try:
        return at.astimezone(zone)
    except OverflowError:
        return at.astimezone(UTC)


def _parse_accept_language(accepted: str) -> Sequence[str]:
    """Return the languages of Accept-Language (RFC 9110, 12.5.4), most preferred first."""
    weighted: list[tuple[float, str]] = []
    for part in accepted[:1000].split(","):
        tag, _, quality = part.strip().partition(";q=")
        try:
            weighted.append((-float(quality or 1), tag))
        except ValueError:
            continue
    return [tag for quality, tag in sorted(weighted, key=lambda each: each[0]) if quality]

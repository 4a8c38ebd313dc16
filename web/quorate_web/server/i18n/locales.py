"""Language negotiation, and formatting of texts, times and numbers in a language."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, tzinfo
from functools import cached_property, lru_cache
from gettext import NullTranslations
from operator import itemgetter

from babel import Locale
from babel.units import format_unit

from quorate_counting.display import isolated
from quorate_counting.publishing.numbers import NumberFormat, number_format
from quorate_counting.publishing.sentences import format_weight
from quorate_counting.shares import WeightUnit
from quorate_office.i18n import (
    LANGUAGES,
    USUAL_CONVENTIONS,
    Conventions,
    Edge,
    format_time,
    translations,
)
from quorate_web.server.i18n import End, Text
from quorate_web.server.settings import Language

_UNIT_SECONDS = {"day": 86_400, "hour": 3_600, "minute": 60}
_MAX_HEADER_CHARS = 1000


def language_name(language: str) -> str:
    """Return a language's name in that language, such as `Deutsch`."""
    return (Locale.parse(language).display_name or language).capitalize()


LANGUAGE_NAMES: Mapping[Language, str] = {
    language: language_name(language) for language in LANGUAGES
}


class Localizer:
    """Formats for one language and the organisation's time zone and conventions."""

    def __init__(
        self, language: Language, zone: tzinfo, conventions: Conventions = USUAL_CONVENTIONS
    ) -> None:
        self.conventions = conventions
        self.language = language
        self.locale = Locale.parse(language)
        self._zone = zone

    @cached_property
    def catalogue(self) -> NullTranslations:
        """The translations, which are read when a page first needs them."""
        return translations(self.language, self.conventions)

    @cached_property
    def numbers(self) -> NumberFormat:
        """The marks in a number."""
        return number_format(self.catalogue.gettext)

    def render(self, message: Text) -> str:
        """Translate a text and fill in its values."""
        text = self.catalogue.gettext(message.text)
        values = {name: self._format_value(value) for name, value in message.values.items()}
        return text % values if values else text

    def _format_value(self, value: object) -> object:
        if isinstance(value, datetime):
            return self.format_timestamp(value)
        if isinstance(value, End):
            return self.format_end(value.at)
        if isinstance(value, str):
            return isolated(value)  # A right-to-left name must not reorder the sentence.
        if isinstance(value, Text):
            return self.render(value)
        return value

    def format_timestamp(self, timestamp: datetime, edge: Edge = Edge.START) -> str:
        """Format a time with its weekday and time zone."""
        local = to_zone(timestamp, self._zone)
        return format_time(local, self.language, region=self.conventions.region, edge=edge)

    def format_end(self, timestamp: datetime) -> str:
        """Format the end of a period, to follow "until"."""
        return self.format_timestamp(timestamp, Edge.UNTIL)

    def format_short(self, timestamp: datetime, edge: Edge = Edge.START) -> str:
        """Format a time briefly, for a table."""
        local = to_zone(timestamp, self._zone)
        region = self.conventions.region
        return format_time(local, self.language, brief=True, region=region, edge=edge)

    def format_duration(self, seconds: int) -> str:
        """Format a duration in its two largest units: `3 days, 4 hours`."""
        parts = list[str]()
        for unit, size in _UNIT_SECONDS.items():
            # Leading units of zero are left out. Minutes are always there.
            if seconds >= size or parts or unit == "minute":
                count, seconds = divmod(seconds, size)
                parts.append(format_unit(count, f"duration-{unit}", locale=self.locale))
        return ", ".join(parts[:2])

    def format_number(self, value: int) -> str:
        """Format a number with thousands separators."""
        digits = self.numbers.grouped(str(abs(value)))
        return f"-{digits}" if value < 0 else digits

    def format_weight(self, weight: int, unit: str = "") -> str:
        """Format a weight as a number, or as a share if there is a `WeightUnit`."""
        return format_weight(weight, unit, self.catalogue.gettext)

    def format_typed_weight(self, weight: int, unit: str = "") -> str:
        """Format a weight for a field. A mark between thousands would make it ambiguous there."""
        return WeightUnit(unit).format(weight, self.numbers.decimal_mark)


@lru_cache(256)
def negotiate_language(
    chosen: str, accepted: str, default: Language, offered: tuple[Language, ...] = LANGUAGES
) -> Language:
    """Return the voter's `chosen` language, else the best of Accept-Language, else `default`."""
    for tag in (chosen, *_parse_accept_language(accepted), default):
        language = tag.partition("-")[0].lower()  # `de-AT` is `de`
        if language in offered:
            return language
    return offered[0]


def to_zone(timestamp: datetime, zone: tzinfo) -> datetime:
    """Convert a time to a zone, or to UTC if that would overflow the calendar."""
    try:
        return timestamp.astimezone(zone)
    except OverflowError:
        return timestamp.astimezone(UTC)


def _parse_accept_language(accepted: str) -> Sequence[str]:
    """Return the languages of Accept-Language (RFC 9110, 12.5.4), most preferred first."""
    preferences: list[tuple[float, str]] = []
    for part in accepted[:_MAX_HEADER_CHARS].split(","):
        tag, _, written_quality = part.strip().partition(";q=")
        try:
            quality = float(written_quality or 1)
        except ValueError:
            continue
        if quality:  # Zero means "not acceptable".
            preferences.append((quality, tag))
    preferences.sort(key=itemgetter(0), reverse=True)  # Equal ones keep the header's order.
    return [tag for _, tag in preferences]

"""An organisation's region, and the CLDR locale in which a language writes times and numbers there.

A region is a country code of ISO 3166, such as `US`. It counts only for the languages that CLDR
has in that country: `en_US` and `es_US`, but no `de_US`. Without it, English is British.
"""

import re
from functools import cache

from babel import Locale, localedata
from babel.core import get_global
from babel.numbers import format_percent, get_decimal_symbol, get_group_symbol

from quorate_counting.publishing.numbers import SAMPLE, NumberFormat

_CODE = re.compile(r"[A-Z]{2}")
_NO_COUNTRIES = frozenset({"EU", "EZ", "QO", "UN", "XA", "XB", "ZZ"})
"""CLDR names these too: unions of countries, and codes for tests."""
_USUAL_LOCALES = {"en": "en_GB"}


@cache
def region_names(language: str = "en") -> dict[str, str]:
    """Return the name of each region, by its code."""
    return {
        code: name
        for code, name in Locale.parse(language).territories.items()
        if _CODE.fullmatch(code) and code not in _NO_COUNTRIES
    }


def check_region(region: str) -> None:
    """Raise ValueError unless this is a region's code, or empty."""
    if region and region not in region_names():
        raise ValueError(f"unknown region {region!r:.40}; use a country's code, such as US or GB")


def proposed_region(browser_language: str, zone: str) -> str:
    """Return the region of an officer's browser, or "" if it does not show one.

    The time zone's country comes first, since browsers everywhere are set to `en-US`.
    """
    zone = get_global("zone_aliases").get(zone, zone)
    candidates = [get_global("zone_territories").get(zone), *browser_language.split("-")[1:]]
    for candidate in candidates:
        if candidate in region_names():
            return str(candidate)
    return ""


def regional_locale(language: str, region: str) -> str:
    """Return a locale such as `en_US`, or "" if CLDR has none for the language in that region."""
    identifier = f"{language}_{region}"
    return identifier if region and localedata.exists(identifier) else ""


def regional_date_pattern(language: str, region: str) -> str:
    """Return CLDR's pattern of a full date, or "" if the region keeps the language's usual one.

    The catalogue's pattern is better then, since CLDR lacks ordinals such as "1er".
    """
    locale = regional_locale(language, region)
    if not locale:
        return ""
    pattern = _full_date_pattern(locale)
    is_usual = pattern == _full_date_pattern(_USUAL_LOCALES.get(language, language))
    return "" if is_usual else re.sub(r"\by\b", "yyyy", pattern)


def number_texts(locale: str) -> dict[str, str]:
    """Return a locale's translations of the texts that say how to write a number."""
    decimal_mark = get_decimal_symbol(locale)
    _, group_size = Locale.parse(locale).decimal_formats[None].grouping
    # Not Babel's `format_decimal`, which drops Switzerland's apostrophes if there are two.
    whole = NumberFormat(decimal_mark, get_group_symbol(locale), group_size).grouped("1234567")
    return {
        SAMPLE: f"{whole}{decimal_mark}8",
        "%(whole)s.%(decimals)s": f"%(whole)s{decimal_mark}%(decimals)s",
        "{}%": format_percent(0, locale=locale).replace("0", "{}"),
    }


@cache
def number_locale(language: str, region: str) -> str:
    """Return a locale such as `es_MX`, or "" if the region writes numbers as the language does."""
    locale = regional_locale(language, region)
    is_usual = not locale or number_texts(locale) == number_texts(language)
    return "" if is_usual else locale


def _full_date_pattern(locale: str) -> str:
    return str(Locale.parse(locale).date_formats["full"].pattern)

"""Plural forms inside a translation, chosen by CLDR's rules and written as in ICU messages.

    {} {0, plural, one {głos} few {głosy} many {głosów} other {głosu}}

So a language can inflect any word for any number in a sentence, also where English does not.
A number is given by its placeholder's name or position. `other` stands in for a missing form,
and a form holds no placeholder. `booth/ui/i18n.js` reads the same syntax.
"""

import re
from collections.abc import Mapping
from decimal import Decimal
from typing import Self

from babel import Locale
from babel.numbers import get_decimal_symbol

PLURAL = re.compile(r"\{(\w+), plural,((?: \w+ \{[^{}]*\})+)\}")
_FORM = re.compile(r"\b(\w+) \{([^{}]*)\}")
_ISOLATION = re.compile(r"</?bdi[^<>]*>|[\u2068\u2069]")


class PluralText(str):
    """A translation whose forms `format` and `%` choose. Fill it before you join it to another.

    As a plain string, it has the forms `other`.
    """

    __slots__ = ("locale", "source")
    locale: Locale
    source: str

    def __new__(cls, source: str, locale: Locale) -> Self:
        """Read a translation in a language."""
        text = super().__new__(cls, _choose(source, locale, {}))
        text.source = source
        text.locale = locale
        return text

    def format(self, *args: object, **kwargs: object) -> str:
        """Choose the forms, and fill in the values."""
        positions = {str(at): value for at, value in enumerate(args)}
        return inflect(self, positions | kwargs).format(*args, **kwargs)

    def __mod__(self, values: Mapping[str, object]) -> str:
        """Choose the forms, and fill in the values."""
        return inflect(self, values) % values


def inflect(text: str, values: Mapping[str, object]) -> str:
    """Return a translation in the forms that these values need, with its placeholders unfilled."""
    return _choose(text.source, text.locale, values) if isinstance(text, PluralText) else text


def _choose(source: str, locale: Locale, values: Mapping[str, object]) -> str:
    def chosen(found: re.Match[str]) -> str:
        forms: dict[str, str] = dict(_FORM.findall(found[2]))
        return forms.get(_category(values.get(found[1]), locale), forms.get("other", ""))

    return PLURAL.sub(chosen, source)


def _category(value: object, locale: Locale) -> str:
    """Return the plural category of a number, which may be formatted already."""
    whole, _, decimals = _ISOLATION.sub("", str(value)).partition(get_decimal_symbol(locale))
    whole = re.sub(r"[\s.,]", "", whole)
    is_number = (whole + decimals).isdecimal()
    return locale.plural_form(Decimal(f"{whole}.{decimals}")) if is_number else "other"

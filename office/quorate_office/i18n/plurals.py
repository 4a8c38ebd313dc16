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
"""Its groups are the number's placeholder, and all the forms."""
_FORM = re.compile(r"\b(\w+) \{([^{}]*)\}")
"""Its groups are a plural category, and the text for it."""
_ISOLATION = re.compile(r"</?bdi[^<>]*>|[\u2068\u2069]")
"""The marks around a value that keep its direction of writing apart from the sentence's."""
_USUAL_COUNTS = range(30)
"""These reach every category of whole numbers, except one that some languages have for millions."""


class PluralText(str):
    """A translation whose forms `format` and `%` choose. Fill it before you join it to another.

    As a plain string, it has the forms `other`.
    """

    __slots__ = ("locale", "source")
    locale: Locale
    source: str

    def __new__(cls, source: str, locale: Locale) -> Self:
        """Read a translation in a language."""
        text = super().__new__(cls, _choose_forms(source, locale, {}))
        text.source = source
        text.locale = locale
        return text

    def format(self, *args: object, **kwargs: object) -> str:
        """Choose the forms, and fill in the values."""
        positions = {str(position): value for position, value in enumerate(args)}
        return inflect(self, positions | kwargs).format(*args, **kwargs)

    def __mod__(self, values: Mapping[str, object]) -> str:
        """Choose the forms, and fill in the values."""
        return inflect(self, values) % values


def inflect(text: str, values: Mapping[str, object]) -> str:
    """Return a translation in the forms that these values need, with its placeholders unfilled."""
    if isinstance(text, PluralText):
        return _choose_forms(text.source, text.locale, values)
    return text


def lacks_form(source: str, locale: Locale) -> bool:
    """Return whether a plural in a translation has an empty form, or none for a usual count."""
    needed = {"other", *(locale.plural_form(count) for count in _USUAL_COUNTS)}
    plurals = PLURAL.findall(source)
    if len(plurals) != source.count(", plural,"):
        return True  # One is misspelt, so none of its forms can be chosen.
    for _, written_forms in plurals:
        written = {category for category, text in _FORM.findall(written_forms) if text.strip()}
        if not needed <= written:
            return True
    return False


def _choose_forms(source: str, locale: Locale, values: Mapping[str, object]) -> str:
    """Replace each plural in a translation by the form that its number needs."""

    def choose(plural: re.Match[str]) -> str:
        placeholder, written_forms = plural.groups()
        forms: dict[str, str] = dict(_FORM.findall(written_forms))
        category = _category(values.get(placeholder), locale)
        return forms.get(category, forms.get("other", ""))

    return PLURAL.sub(choose, source)


def _category(value: object, locale: Locale) -> str:
    """Return the plural category of a number, which may be formatted already."""
    number = _ISOLATION.sub("", str(value))
    whole, _, decimals = number.partition(get_decimal_symbol(locale))
    whole = re.sub(r"[\s.,'\u2019]", "", whole)  # separators of thousands
    if not (whole + decimals).isdecimal():
        return "other"
    return locale.plural_form(Decimal(f"{whole}.{decimals}"))

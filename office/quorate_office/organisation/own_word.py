"""Proposes the heading of a member list's weights as the organisation's word for shares."""

import re

from quorate_counting.vocabulary import Headings
from quorate_office.i18n.shares_word import is_word, tidy_word
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.importing import Preview

_UNIT = re.compile(r"\(.*|\[.*|(?:\bin\s+)?[%‰].*|(?<![\s/])[\s/]+[0-9].*")
"""The end of a heading such as "Shares (of 1,000)" or "Shares in %"."""
_PLAIN_WORD = Headings("<marks.votes>|<ballot_headings.weight>")
"""Words such as "votes" and "weight". A heading with one of them names no kind of share."""
_LONGEST_ABBREVIATION = 4
_NO_HEADING = re.compile("column [0-9]+")


def propose_word(organisation: Organisation, preview: Preview) -> str:
    """Return the word, or "" if the organisation has one, or the list has none of its own."""
    if organisation.shares_word or not preview.has_weights:
        return ""
    return word_in(preview.plan.columns["weight"][0], organisation.language)


def word_in(heading: str, language: str) -> str:
    """Return a heading's word as it stands within a sentence, or "" if it is none for shares."""
    word = tidy_word(_UNIT.sub("", heading.replace("_", " ")))
    is_plain = any(part in _PLAIN_WORD for part in word.split())
    if is_plain or _NO_HEADING.fullmatch(heading) or not is_word(word):
        return ""
    is_abbreviation = word.isupper() and len(word) <= _LONGEST_ABBREVIATION
    capitalises_nouns = language == "de"
    return word if is_abbreviation or capitalises_nouns else word.lower()

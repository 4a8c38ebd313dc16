"""Searching texts for a person's name, however its case, accents and spaces are written."""

import re
import unicodedata
from collections.abc import Iterable

_WORD = re.compile(r"[^\W_]+")
_ACCENTS = re.compile("[\u0300-\u036f]")
_SERIAL = re.compile(r" \(\d+\)$")
"""The number that ends the login id of a namesake, as in "Ada Lovelace (2)"."""
_UNSPACED = re.compile("[\u0e00-\u0eff\u3040-\u9fff\uac00-\ud7af]")
"""Scripts in which no space marks the end of a name."""


def words_of(text: str) -> list[str]:
    """Return the words of a text in lower case and without accents."""
    return _WORD.findall(_fold(text))


def without_serial(login: str) -> str:
    """Return a login id without the number that distinguishes namesakes."""
    return _SERIAL.sub("", login)


def _fold(text: str) -> str:
    """Return a text in lower case and without accents."""
    if not text.isascii():
        text = _ACCENTS.sub("", unicodedata.normalize("NFKD", text))
    return text.casefold()


class NameSearch:
    """A search for the spellings of one name, as whole words, also with the last name first."""

    def __init__(self, spellings: Iterable[str]) -> None:
        self._names: list[list[str]] = []
        """The words of each spelling."""
        for spelling in spellings:
            if words := words_of(without_serial(spelling)):
                self._names.append(words)
        self._longest_words = {max(words, key=len) for words in self._names}

        self._phrases = set[str]()
        for words in self._names:
            last_word_first = [words[-1], *words[:-1]]
            first_word_last = [*words[1:], words[0]]
            for order in (words, last_word_first, first_word_last):
                phrase = " ".join(order)
                # The surrounding spaces make a phrase match only whole words.
                self._phrases.add(phrase if _UNSPACED.search(phrase) else f" {phrase} ")

    def may_be_in(self, text: str) -> bool:
        """Return whether a text has the longest word of a spelling, even inside another word.

        This check is fast, and also works on raw data, such as packed entries or a database file.
        """
        folded = _fold(text)
        return any(word in folded for word in self._longest_words)

    def is_in(self, *texts: str) -> bool:
        """Return whether any of the texts has a spelling."""
        for text in texts:
            if not self.may_be_in(text):
                continue
            spaced_words = f" {' '.join(words_of(text))} "
            if any(phrase in spaced_words for phrase in self._phrases):
                return True
        return False

    def is_spread_over(self, cells: Iterable[str]) -> bool:
        """Return whether a table's row has all words of a spelling, in any of its cells."""
        row = " ".join(cells)
        if not self.may_be_in(row):
            return False
        words = set(words_of(row))
        return any(words.issuperset(name) for name in self._names)

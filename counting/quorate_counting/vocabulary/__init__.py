"""The vocabulary: the words that Quorate recognises in ballots and files, in every language.

Code that reads what people typed names a list of words, and never spells them out:

    _BLANK = Words("<marks.blank>")
    "No Vote" in _BLANK    # True

`<marks.blank>` is the list `blank` in the table `[marks]` of the TOML files in this folder.

1. Each language has one file of such lists. Their entries are regular expressions. `en.toml` has
   every list, and explains them.
2. All languages apply at once, since a file or a ballot does not say which one it is in.
3. No verdict of a node or an audit depends on these words, so the lists can grow. Verdicts use the
   frozen words of `questions.meaning_of`.
4. The files are read, and the patterns compiled, on first use.
"""

import re
import tomllib
from collections.abc import Sequence
from functools import cache, cached_property, lru_cache
from itertools import zip_longest
from pathlib import Path

from quorate_counting.folding import fold, heading_key, without_accents

FOLDER = Path(__file__).parent
FIRST_LANGUAGES = ("en", "de")
"""The languages that all releases have understood. Their words come before those of the others."""
_LIST_NAME = re.compile(r"<([a-z_]+\.[a-z_0-9]+)>")
_NOTHING = "(?!)"
"""A regular expression that never matches."""


@cache
def languages() -> tuple[str, ...]:
    """Return the languages that have a file, in their order of precedence."""
    stems = sorted(file.stem for file in FOLDER.glob("*.toml"))
    others = [stem for stem in stems if stem not in FIRST_LANGUAGES]
    return (*FIRST_LANGUAGES, *others)


@cache
def lists_of(language: str) -> dict[str, list[str]]:
    """Return a language's lists by name."""
    file = FOLDER.joinpath(f"{language}.toml")
    tables = tomllib.loads(file.read_text(encoding="utf-8"))
    lists: dict[str, list[str]] = {}
    for table_name, table in tables.items():
        for key, patterns in table.items():
            lists[f"{table_name}.{key}"] = patterns
    return lists


def entries(name: str, language: str) -> list[str]:
    """Return the entries of a list in one language, or none if the language lacks the list.

    Raises KeyError if English lacks it, since the name is then a mistake.
    """
    if name not in lists_of("en"):
        raise KeyError(name)
    return lists_of(language).get(name, [])


def in_order(name: str) -> tuple[str, ...]:
    """Return the words of a list in all languages, the preferred ones first.

    This is for lists whose entries are plain words, such as `name|full name`, and are sorted by
    preference. Every language's first entry comes first, then every language's second, and so on.
    """
    lists = [entries(name, language) for language in languages()]
    words = list[str]()
    for entries_at_position in zip_longest(*lists):
        for entry in entries_at_position:
            if entry:
                words += entry.split("|")
    return tuple(words)


@lru_cache(maxsize=4)
def _fold_cached(text: str) -> str:
    """Fold a text once for all the lists that it is then compared with."""
    return without_accents(fold(text))


class Words:
    """Matches texts in any case, with or without accents. `text in words` matches a whole text.

    Args:
        template: a regular expression, in which `<table.key>` stands for any entry of that list.
        only: the languages, if not all.
    """

    def __init__(self, template: str, only: Sequence[str] = ()) -> None:
        self._template = template
        self._only = only

    def __contains__(self, text: str) -> bool:
        return self.fullmatch(text) is not None

    def fullmatch(self, text: str) -> re.Match[str] | None:
        """Match the whole text."""
        return self.pattern.fullmatch(self.comparable(text))

    def match(self, text: str) -> re.Match[str] | None:
        """Match the beginning of the text."""
        return self.pattern.match(self.comparable(text))

    def search(self, text: str) -> re.Match[str] | None:
        """Match any part of the text."""
        return self.pattern.search(self.comparable(text))

    def comparable(self, text: str) -> str:
        """Return the form of a text that is matched, and that a match's groups come from."""
        return _fold_cached(text)

    @cached_property
    def pattern(self) -> re.Pattern[str]:
        """The template with its lists filled in."""
        return self._compile(_LIST_NAME.sub(self._expand_list, self._template))

    def _compile(self, expression: str) -> re.Pattern[str]:
        return re.compile(without_accents(expression))

    def _expand_list(self, name: re.Match[str]) -> str:
        """Return an expression for any entry of the list that `<table.key>` names."""
        patterns = list[str]()
        for language in self._only or languages():
            patterns += entries(name[1], language)
        alternatives = "|".join(dict.fromkeys(patterns))
        # An entry may name further lists.
        expression = _LIST_NAME.sub(self._expand_list, alternatives)
        return f"(?:{expression or _NOTHING})"


class Headings(Words):
    """Matches headings by their letters and digits alone, so `First_Name` is `first name`."""

    def comparable(self, text: str) -> str:
        """Return the heading's key, without accents."""
        return without_accents(heading_key(text))

    def _compile(self, expression: str) -> re.Pattern[str]:
        return super()._compile(expression.replace(" ", ""))


class ExactWords(Words):
    """Matches texts in any case, but only with their accents and spaces.

    The import of member lists uses this, since earlier releases matched their words so.
    """

    def comparable(self, text: str) -> str:
        """Return the text unchanged."""
        return text

    def _compile(self, expression: str) -> re.Pattern[str]:
        return re.compile(expression, re.IGNORECASE)


class ExactHeadings(Words):
    """Matches headings by their letters and digits, and only with their accents."""

    def comparable(self, text: str) -> str:
        """Return the heading's key."""
        return heading_key(text)

    def _compile(self, expression: str) -> re.Pattern[str]:
        return re.compile(expression.replace(" ", ""))


def position_in(name: str, word: str, only: Sequence[str] = ()) -> int:
    """Return a word's position, from 1, in a list such as the months.

    It is 0 if no language has the word, or if the word stands at several positions.
    """
    numbers = set[int]()
    for language in only or languages():
        for number, entry in enumerate(_compile_entries(name, language), 1):
            if word in entry:
                numbers.add(number)
    return numbers.pop() if len(numbers) == 1 else 0


@cache
def _compile_entries(name: str, language: str) -> list[Words]:
    return [Words(entry) for entry in entries(name, language)]

"""The language of each member's mail and letters. An empty one is the organisation's.

Rule 1. A column is read only if the officer maps it. Any other import leaves the languages alone.
Rule 2. A language that was corrected by hand stays, as long as the list has the replaced one.
"""

import re
from collections.abc import Mapping
from functools import cache

from babel.core import Locale, get_global

from quorate_common.messages import Message
from quorate_counting.formats.model import excerpt
from quorate_counting.vocabulary import entries, languages
from quorate_office.i18n import LANGUAGES
from quorate_office.roll.credentials import CodeList
from quorate_proto.signing.folding import fold

_MAX_CHARS = 60


@cache
def _spellings() -> dict[str, str]:
    """Return the languages by their ISO 639 codes, and by their names in each of them."""
    names = [(name, tag) for of in LANGUAGES for tag, name in Locale(of).languages.items()]
    names += (*get_global("language_aliases").items(), *((tag, tag) for tag in LANGUAGES))
    for language in languages():
        names += ((name, language) for name in entries("language.other_names", language))
    return {fold(name): of for name, tag in names if (of := tag.partition("_")[0]) in LANGUAGES}


def parse_language(text: str) -> str:
    """Return the language that `fr-CA`, `fra` or `French (Canada)` means, or "" for any other."""
    first = re.split(r"[-\u2013_(/,;.]", whole := text[:_MAX_CHARS])[0]
    return _spellings().get(fold(whole)) or _spellings().get(fold(first), "")


def unknown_language(text: str) -> Message:
    """Say that a text is none of the languages."""
    value = excerpt(text)
    known = ", ".join(LANGUAGES)
    problem = f"{value} is not one of the languages {known}, so the organisation's is used"
    return Message(problem, code="language-unknown", value=value, known=known)


def language_of(letters: CodeList, login: str) -> str:
    """Return a member's own language, or ""."""
    sql = "SELECT language FROM member_languages WHERE login = ? AND list = ?"
    return "".join(tag for (tag,) in letters.store.query(sql, (login, letters.rows.name)))


def has_languages(letters: CodeList) -> bool:
    """Return whether any present or former member has ever had their own language."""
    sql = "SELECT 1 FROM member_languages WHERE list = ? LIMIT 1"
    return bool(letters.store.query(sql, (letters.rows.name,)))


def stored_languages(letters: CodeList | None) -> dict[str, tuple[str, str]]:
    """Return each member's language and the one that their list had, by login id."""
    sql = "SELECT login, language, listed FROM member_languages WHERE list = ?"
    rows = () if letters is None else letters.store.query(sql, (letters.rows.name,))
    return {login: (language, listed) for login, language, listed in rows}


def own_languages(letters: CodeList | None) -> dict[str, str]:
    """Return the languages of those who have their own, by login id."""
    return {login: tag for login, (tag, _) in stored_languages(letters).items() if tag}


def set_language(letters: CodeList, login: str, language: str | None) -> None:
    """Correct a member's language by hand. Anything but a language or "" changes nothing."""
    sql = """INSERT INTO member_languages VALUES (?, ?, ?, '')
        ON CONFLICT DO UPDATE SET language = excluded.language"""
    if language in ("", *LANGUAGES) and language != language_of(letters, login):
        with letters.saving():
            letters.store.query(sql, (letters.rows.name, login, language))


def save_languages(letters: CodeList, languages: Mapping[str, str]) -> None:
    """Store a list's languages, by login id."""
    rows = ((letters.rows.name, login, tag, tag) for login, tag in languages.items())
    with letters.saving(), letters.store.transaction() as database:
        database.executemany("REPLACE INTO member_languages VALUES (?, ?, ?, ?)", rows)

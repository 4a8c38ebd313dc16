"""The language of each member's mail and letters. An empty one is the organisation's.

Rule 1. A column is read only if the officer maps it. Any other import leaves the languages alone.
Rule 2. A language that was corrected by hand stays, as long as the member list has the replaced
        one. So the store keeps the list's language beside the member's.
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
_BEFORE_REGION = re.compile(r"[-\u2013_(/,;.]")


@cache
def _languages_by_spelling() -> dict[str, str]:
    """Return the supported languages by their ISO 639 codes, and by their names in each of them."""
    names_and_tags = list[tuple[str, str]]()
    for language in LANGUAGES:
        names_and_tags += [(name, tag) for tag, name in Locale(language).languages.items()]
    names_and_tags += get_global("language_aliases").items()
    names_and_tags += [(tag, tag) for tag in LANGUAGES]
    for language in languages():
        names_and_tags += [(name, language) for name in entries("language.other_names", language)]

    by_spelling = dict[str, str]()
    for name, tag in names_and_tags:
        language = tag.partition("_")[0]
        if language in LANGUAGES:
            by_spelling[fold(name)] = language
    return by_spelling


def parse_language(text: str) -> str:
    """Return the language that `fr-CA`, `fra` or `French (Canada)` means, or "" for any other."""
    text = text[:_MAX_CHARS]
    without_region = _BEFORE_REGION.split(text)[0]
    by_spelling = _languages_by_spelling()
    return by_spelling.get(fold(text)) or by_spelling.get(fold(without_region), "")


def unknown_language(text: str) -> Message:
    """Return the note that a text names none of the supported languages."""
    value = excerpt(text)
    known = ", ".join(LANGUAGES)
    problem = f"{value} is not one of the languages {known}, so the organisation's is used"
    return Message(problem, code="language-unknown", value=value, known=known)


def language_of(codes: CodeList, login: str) -> str:
    """Return a member's own language, or ""."""
    sql = "SELECT language FROM member_languages WHERE login = ? AND list = ?"
    rows = codes.store.query(sql, (login, codes.rows.name))
    return str(rows[0][0]) if rows else ""


def has_languages(codes: CodeList) -> bool:
    """Return whether any present or former member has ever had their own language."""
    sql = "SELECT 1 FROM member_languages WHERE list = ? LIMIT 1"
    return bool(codes.store.query(sql, (codes.rows.name,)))


def stored_languages(codes: CodeList | None) -> dict[str, tuple[str, str]]:
    """Return each member's language, and the one that the member list had, by login id."""
    if codes is None:
        return {}
    sql = "SELECT login, language, listed FROM member_languages WHERE list = ?"
    rows = codes.store.query(sql, (codes.rows.name,))
    return {login: (language, listed) for login, language, listed in rows}


def own_languages(codes: CodeList | None) -> dict[str, str]:
    """Return the languages of the members who have their own, by login id."""
    return {login: tag for login, (tag, _) in stored_languages(codes).items() if tag}


def set_language(codes: CodeList, login: str, language: str | None) -> None:
    """Correct a member's language by hand. Anything but a language or "" changes nothing."""
    sql = """INSERT INTO member_languages VALUES (?, ?, ?, '')
        ON CONFLICT DO UPDATE SET language = excluded.language"""
    if language in ("", *LANGUAGES) and language != language_of(codes, login):
        with codes.saving():
            codes.store.query(sql, (codes.rows.name, login, language))


def save_languages(codes: CodeList, languages: Mapping[str, str]) -> None:
    """Store the languages that a member list has, by login id."""
    rows = ((codes.rows.name, login, tag, tag) for login, tag in languages.items())
    with codes.saving(), codes.store.transaction() as database:
        database.executemany("REPLACE INTO member_languages VALUES (?, ?, ?, ?)", rows)

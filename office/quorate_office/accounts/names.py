"""Officers' names. The audit log shows them, so no name may pass for another, or for a role."""

import unicodedata
from collections.abc import Iterable

from quorate_client.errors import local_error
from quorate_proto.signing.confusables import legibility_error, name_key, tidy

MAX_NAME_CHARS = 60
RESERVED = ("registrar", "operator", "system", "the system", "das System")
"""The audit log has these where no officer is named."""

_PUNCTUATION = " .,-'\u2019\u200c\u200d"
"""It ends with the typographic apostrophe, and the zero-width non-joiner and joiner."""
_NAME_CATEGORIES = ("L", "M", "N")
"""Unicode's categories of letters, marks and numbers."""
_SIMILAR_ALPHABETS = {"LATIN", "GREEK", "CYRILLIC", "CHEROKEE", "ARMENIAN"}
"""These have letters that look alike, so a name may use only one of them."""
_HOMOGLYPHS = {
    "a": "\u0410\u0430\u0391\u03b1\u0251",
    "b": "\u0412\u0392",
    "c": "\u0421\u0441",
    "d": "\u0501",
    "e": "\u0415\u0435\u0395",
    "g": "\u0261",
    "h": "\u041d\u04bb\u0397",
    "i": "Ll1\u0131\u01c0\u0406\u0456\u04c0\u04cf\u0399\u03b9",
    "j": "\u0408\u0458",
    "k": "\u041a\u039a",
    "m": "\u041c\u039c",
    "n": "\u039d",
    "o": "0\u041e\u043e\u039f\u03bf",
    "p": "\u0420\u0440\u03a1\u03c1",
    "s": "\u0405\u0455",
    "t": "\u0422\u03a4",
    "x": "\u0425\u0445\u03a7",
    "y": "\u0423\u0443\u03a5",
    "z": "\u0396",
}
"""The digits and the Latin, Cyrillic and Greek letters that pass for each letter."""
_TO_LATIN = {
    ord(homoglyph): letter for letter, homoglyphs in _HOMOGLYPHS.items() for homoglyph in homoglyphs
}


def parse_name(typed: str, taken: Iterable[str]) -> str:
    """Return a new officer's name, tidied. Raises LocalError."""
    name = tidy(typed)
    if not _is_well_formed(name):
        text = (
            f"enter a name of up to {MAX_NAME_CHARS} characters; use letters of one alphabet, "
            "digits, spaces, full stops, commas, hyphens and apostrophes"
        )
        raise local_error(text, code="officer-name-invalid", most=MAX_NAME_CHARS)
    if any(_looks_like(name, role) for role in RESERVED):
        text = f"{name!r} is reserved; enter the person's own name"
        raise local_error(text, code="officer-name-reserved", name=name)
    for other in taken:
        if _looks_like(name, other):
            raise local_error(
                f"there is an officer named {other!r} already; add something that tells them apart",
                code="officer-name-taken",
                name=other,
            )
    return name


def is_same_name(typed: str, name: str) -> bool:
    """Return whether a typed name is this one, apart from letter case and spacing."""
    return tidy(typed).casefold() == name.casefold()


def _is_well_formed(name: str) -> bool:
    if len(name) > MAX_NAME_CHARS or not any(map(str.isalpha, name)):
        return False
    if not all(_is_allowed(character) for character in name):
        return False
    # A letter's Unicode name begins with its alphabet, as in GREEK SMALL LETTER ALPHA.
    alphabets = {unicodedata.name(character, "").partition(" ")[0] for character in name}
    return len(alphabets & _SIMILAR_ALPHABETS) <= 1 and legibility_error(name) is None


def _is_allowed(character: str) -> bool:
    return character in _PUNCTUATION or unicodedata.category(character).startswith(_NAME_CATEGORIES)


def _looks_like(name: str, other: str) -> bool:
    return is_same_name(name, other) or not _appearances(name).isdisjoint(_appearances(other))


def _appearances(name: str) -> set[str]:
    """Return a name's letters as a hasty reader sees them: as written, and with sorted words."""
    latin = unicodedata.normalize("NFKD", name).translate(_TO_LATIN)
    words = latin.replace("-", " ").replace(",", " ").split()
    keys = [_word_key(word) for word in words]
    return {"".join(keys), "".join(sorted(keys))}


def _word_key(word: str) -> str:
    letters = "".join(character for character in name_key(word) if character.isalnum())
    return letters.replace("rn", "m")  # The two look alike in many fonts.

"""Folds names for searching, so that anybody can find them with a keyboard of plain letters.

`name_key` drops accents, but Unicode does not decompose letters such as ł and ø. That key also
decides which name a login accepts, so it stays as it is.
"""

import re
import unicodedata

from quorate_proto.signing.confusables import name_key

_WITH_MARK = re.compile("LATIN SMALL LETTER (?:DOTLESS )?([A-Z])(?: WITH .*| BAR)?")
_LETTERS = {
    code: found[1].lower()
    for code in range(0xE0, 0x2B0)
    if (found := _WITH_MARK.fullmatch(unicodedata.name(chr(code), "")))
} | str.maketrans(
    {"æ": "ae", "œ": "oe", "þ": "th", "ð": "d", "ŋ": "n", "ə": "e", "ǝ": "e", "ɛ": "e", "ɔ": "o"}
)


def fold(name: str) -> str:
    """Return a name's `name_key`, with plain letters in place of those such as ł, ø, đ and æ."""
    key = name_key(name)
    return key if key.isascii() else " ".join(sorted(key.translate(_LETTERS).split()))

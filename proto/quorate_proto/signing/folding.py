"""Folds names for searching, so that anybody can find them with a keyboard of plain letters.

`name_key` drops accents, but Unicode does not decompose letters such as ł and ø, so they remain.
`name_key` also decides which name a login accepts. So it must not change, and `fold` builds on it.
"""

import re
import unicodedata

from quorate_proto.signing.confusables import name_key

UMLAUTS = {"ä": "ae", "ö": "oe", "ü": "ue", "Ä": "ae", "Ö": "oe", "Ü": "ue", "ß": "ss"}
UMLAUTS |= {"ø": "oe", "Ø": "oe"}
_SPELT_OUT = str.maketrans(UMLAUTS)
_WITH_MARK = re.compile("LATIN SMALL LETTER (?:DOTLESS )?([A-Z])(?: WITH .*| BAR)?")
"""The Unicode name of a letter with a stroke or another mark. Group 1 is the plain letter."""
_LATIN_CODE_POINTS = range(0xE0, 0x2B0)  # from à to the end of the phonetic alphabet


def _build_plain_letters() -> dict[int, str]:
    """Return a table for `str.translate` that replaces special Latin letters by plain ones."""
    table: dict[int, str] = {}
    for code_point in _LATIN_CODE_POINTS:
        unicode_name = unicodedata.name(chr(code_point), "")
        if match := _WITH_MARK.fullmatch(unicode_name):
            table[code_point] = match[1].lower()
    # The Unicode names of these letters do not follow the pattern.
    ligatures = {"æ": "ae", "œ": "oe", "þ": "th"}
    others = {"ð": "d", "ŋ": "n", "ə": "e", "ǝ": "e", "ɛ": "e", "ɔ": "o"}
    return table | str.maketrans(ligatures | others)


_PLAIN_LETTERS = _build_plain_letters()


def fold(name: str) -> str:
    """Return a name's `name_key`, with plain letters in place of those such as ł, ø, đ and æ."""
    key = name_key(name)
    if key.isascii():
        return key
    words = key.translate(_PLAIN_LETTERS).split()
    return " ".join(sorted(words))  # the new letters may change the order


def spell_out(name: str) -> str:
    """Return the `fold` of a name whose umlauts are written as ae, oe and ue."""
    return fold(name.translate(_SPELT_OUT))

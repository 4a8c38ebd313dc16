"""Safe display of names that users wrote, in any script.

`str.isprintable` is too strict for this. It rejects the joiners that Persian, Indic scripts and
emoji need, every space but ASCII's, and characters newer than this Python's Unicode tables.
"""

import re
import unicodedata

_ESCAPED_CATEGORIES = frozenset({"Cc", "Cf", "Cs", "Zl", "Zp"})
"""Categories: control and format characters (bidi overrides too), surrogates and line breaks."""
_SPELLING_CHARACTERS = frozenset("\u200c\u200d\u200e\u200f\u061c\u180e")
"""Format characters that scripts need: joiners, direction marks, Mongolian's vowel separator."""
_REGIONAL_FLAG = re.compile("\U0001f3f4[\U000e0030-\U000e007a]{3,7}\U000e007f")
"""An emoji flag such as Scotland's. It is spelt with format characters, which must stay."""


def visible(text: str, *, keep: str = "", replacement: str | None = None) -> str:
    """Return the text with control, bidi-override and hidden characters as backslash escapes.

    Args:
        text: a name, or a line that contains names.
        keep: control characters to leave alone, such as line breaks in HTML.
        replacement: shown instead of each escape.
    """
    if text.isprintable():
        return text
    flag_indexes: set[int] = set()
    for flag in _REGIONAL_FLAG.finditer(text):
        flag_indexes.update(range(flag.start(), flag.end()))

    pieces: list[str] = []
    for index, char in enumerate(text):
        if char in keep or index in flag_indexes or _is_harmless(text, index):
            pieces.append(char)
        else:
            pieces.append(replacement or char.encode("unicode_escape").decode())
    return "".join(pieces)


def quoted(text: str) -> str:
    """Return a name in quotes, as `repr` does, but escape only what `visible` escapes."""
    quote = '"' if "'" in text and '"' not in text else "'"
    escaped = text.replace("\\", "\\\\").replace(quote, "\\" + quote)
    return quote + visible(escaped) + quote


def isolated(name: str) -> str:
    """Return a name in Unicode's isolate marks, so that its direction cannot reorder a sentence."""
    visible_name = visible(name, keep="\t\r\n")
    return f"\N{FIRST STRONG ISOLATE}{visible_name}\N{POP DIRECTIONAL ISOLATE}"


def _is_harmless(text: str, index: int) -> bool:
    """Return whether the character at this index can be shown as it is."""
    char = text[index]
    if char in _SPELLING_CHARACTERS:
        # Between ASCII characters it spells nothing, and only hides a difference.
        previous_char = text[max(index - 1, 0) : index]
        next_char = text[index + 1 : index + 2]
        return not (previous_char + next_char).isascii()
    return unicodedata.category(char) not in _ESCAPED_CATEGORIES

"""Safe display of names that users wrote, in any script.

`str.isprintable` is too strict for this. It rejects the joiners that Persian, Indic scripts and
emoji need, every space but ASCII's, and characters newer than this Python's Unicode tables.
"""

import re
import unicodedata

_ESCAPED = frozenset({"Cc", "Cf", "Cs", "Zl", "Zp"})
"""Categories: control and format characters (bidi overrides too), surrogates and line breaks."""
_SPELLING = frozenset("\u200c\u200d\u200e\u200f\u061c\u180e")
"""Format characters that scripts need: joiners, direction marks, Mongolian's vowel separator."""
_REGIONAL_FLAG = re.compile("\U0001f3f4[\U000e0030-\U000e007a]{3,7}\U000e007f")


def visible(text: str, *, keep: str = "", replacement: str | None = None) -> str:
    """Return the text with control, bidi-override and hidden characters as backslash escapes.

    Args:
        text: a name, or a line that contains names.
        keep: control characters to leave alone, such as line breaks in HTML.
        replacement: shown instead of each escape.
    """
    if text.isprintable():
        return text
    in_flags = {at for flag in _REGIONAL_FLAG.finditer(text) for at in range(*flag.span())}
    return "".join(
        char
        if char in keep or at in in_flags or _is_spelling(text, at)
        else replacement or char.encode("unicode_escape").decode()
        for at, char in enumerate(text)
    )


def quoted(text: str) -> str:
    """Return a name in quotes, as `repr` does, but escape only what `visible` escapes."""
    quote = '"' if "'" in text and '"' not in text else "'"
    return quote + visible(text.replace("\\", "\\\\").replace(quote, "\\" + quote)) + quote


def isolated(name: str) -> str:
    """Return a name between FSI and PDI, so that its direction cannot reorder a sentence."""
    shown = visible(name, keep="\t\r\n")
    return f"\u2068{shown}\u2069"


def _is_spelling(text: str, at: int) -> bool:
    if text[at] in _SPELLING:  # between ASCII characters it only hides a difference
        return not (text[max(at - 1, 0) : at] + text[at + 1 : at + 2]).isascii()
    return unicodedata.category(text[at]) not in _ESCAPED

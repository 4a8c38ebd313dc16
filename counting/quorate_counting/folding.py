"""The forms in which texts that people have typed are compared."""

import re
import unicodedata

_ACCENT = re.compile("[\u0300-\u036f]")
_PLAIN_SIGNS = str.maketrans({"ł": "l", "ß": "ss", "\N{RIGHT SINGLE QUOTATION MARK}": "'"})


def fold(text: str) -> str:
    """Return a text for comparing: case, width and the kind of spaces do not matter."""
    return " ".join(unicodedata.normalize("NFKC", text).casefold().split())


def heading_key(title: str) -> str:
    """Return a heading's letters and digits, so that `First_Name` equals `first name`."""
    return re.sub(r"[\W_]+", "", fold(title).replace("#", "no"))


def without_accents(text: str) -> str:
    """Return a text in lower case as a keyboard without accents writes it."""
    if text.isascii():
        return text
    return _ACCENT.sub("", unicodedata.normalize("NFKD", text)).translate(_PLAIN_SIGNS)

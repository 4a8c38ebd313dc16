"""Normal forms for comparing texts that people have typed: names, headings and marks."""

import re
import unicodedata

_ACCENT = re.compile("[\u0300-\u036f]")


def fold(text: str) -> str:
    """Return a text for comparing: case, width and the kind of spaces do not matter."""
    return " ".join(unicodedata.normalize("NFKC", text).casefold().split())


def heading_key(title: str) -> str:
    """Return a heading's letters and digits, so that `First_Name` equals `first name`."""
    return re.sub(r"[\W_]+", "", fold(title).replace("#", "no"))


def without_accents(text: str) -> str:
    """Return a lower-case text as it is typed on a keyboard without accents."""
    if text.isascii():
        return text
    plain = _ACCENT.sub("", unicodedata.normalize("NFKD", text))
    # Several times faster than `str.translate`, and a member list has many cells.
    plain = plain.replace("ł", "l").replace("ß", "ss")
    return plain.replace("\N{RIGHT SINGLE QUOTATION MARK}", "'")

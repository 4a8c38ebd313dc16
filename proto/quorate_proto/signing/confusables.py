"""Confusable names: texts that look the same but have different code points.

The state compares names by code point, and the course's calls accept any UTF-8. The native API
rejects mistakes that nobody would see on a ballot: a trailing space, an invisible character, a
decomposed accent. These checks are outside the state machine, because Unicode data differs between
Python versions. So they prevent mistakes, not abuse through the course's calls.

A voter's keys are derived from the exact name on the roll, and no server reveals which names are on
it. So the client tries the likely spellings, each as an ordinary login that only the right code can
pass. `booth/voter/codes.js` builds the same list in the browser.
"""

import re
import unicodedata
from collections.abc import Iterable
from itertools import islice, product

from quorate_common.messages import Message

MAX_NAME_BYTES = 256
"""The UTF-8 length of any name. The state machine has the same limit."""
INVISIBLE_CATEGORIES = {"Cc", "Cf", "Cn", "Co", "Cs", "Zl", "Zp"}
"""Control, format, unassigned, private and surrogate characters, and ends of lines."""
FILLERS = frozenset("\u034f\u115f\u1160\u17b4\u17b5\u2800\u3164\uffa0")
"""Invisible characters that Unicode classifies as letters, marks or symbols."""
JOINERS = frozenset("\u200c\u200d")
"""Persian, Hindi and emoji need them inside a word; elsewhere they show nothing."""
SELECTORS = frozenset(map(chr, range(0xFE00, 0xFE10)))
"""Variation selectors, which choose between the glyphs of one character."""

_ZERO_WIDTH = re.compile(f"[{''.join(sorted(FILLERS | JOINERS | SELECTORS))}]")


def legibility_error(text: str) -> str | None:
    """Return why a text is not legible, as a phrase to follow its name, or None."""
    if not 0 < len(text.encode()) <= MAX_NAME_BYTES:
        return None  # the caller reports a wrong length
    if not text.strip():
        return Message("contains only spaces", code="only-spaces")
    if text != text.strip():
        return Message("begins or ends with a space", code="outer-space")
    if text.isascii() and text.isprintable():
        return None
    for position, character in enumerate(text):
        if character in JOINERS and _joins(text, position):
            continue
        if character in FILLERS or unicodedata.category(character) in INVISIBLE_CATEGORIES:
            name = unicodedata.name(character, "a control character or an unassigned one")
            return Message(
                f"contains an invisible character: U+{ord(character):04X}, {name}",
                code="invisible-character",
                character=f"U+{ord(character):04X}",
            )
    return None


def visual_form(text: str) -> str:
    """Return a form that is equal for all texts that look the same."""
    if not text.isascii():
        text = unicodedata.normalize("NFC", _ZERO_WIDTH.sub("", text))
    return text if (form := " ".join(text.split())) == text else form  # long lists share it


def tidy(text: str) -> str:
    """Return a text in NFC, with single spaces between words."""
    return " ".join(unicodedata.normalize("NFC", text).split())


def spellings(name: str) -> list[str]:
    """Return how the roll may spell a typed name: unchanged, or tidied.

    New names are tidy, but existing names are never changed.
    """
    return list(dict.fromkeys((name, tidy(name) or name)))


def find_confusable_pair(texts: Iterable[str]) -> tuple[str, str] | None:
    """Return two different texts that look the same, if there are any."""
    known: dict[str, str] = {}
    for text in texts:
        other = known.setdefault(visual_form(text), text)
        if other != text:
            return other, text
    return None


def _joins(text: str, position: int) -> bool:
    """Return whether a joiner stands between characters that it may join."""
    return 0 < position < len(text) - 1 and not (text[position - 1] + text[position + 1]).isascii()


MAX_SPELLINGS = 32
_MAX_MIXTURES = 8
GROUPS = (
    "'\u2019\u2018\u02bc\u02bb\u00b4`\u2032",  # apostrophes
    "-\u2013\u2010\u2011\u2014\u2212\u2012",  # hyphens and dashes
    '"\u201d\u201c\u201e',  # double quotes
    "\u06cc\u064a",  # Persian and Arabic yeh
    "\u06a9\u0643",  # Persian and Arabic kaf
    "\u0219\u015f",  # s and t with a comma or a cedilla
    "\u021b\u0163",
    "\u0218\u015e",
    "\u021a\u0162",
)
"""Characters that stand for each other, the most common first."""
_GROUP_OF = {character: group for group in GROUPS for character in group}
_MOST_COMMON = {ord(character): group[0] for character, group in _GROUP_OF.items()}
_ACCENTS = re.compile("[\u0300-\u036f]")
_INVISIBLE = re.compile("[\u00ad\u061c\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff]")
"""Copied text brings them along. Joiners are not among them: names on the roll may have those."""


def skeleton(text: str) -> str:
    """Return the same string for all texts that a reader takes for the same, in any letter case."""
    return unicodedata.normalize("NFKC", _plain(visual_form(_INVISIBLE.sub("", text)))).casefold()


def name_key(name: str) -> str:
    """Return one string for a person's name in any case and word order, with or without accents."""
    if not name.isascii():
        decomposed = unicodedata.normalize("NFKD", skeleton(name))
        name = _ACCENTS.sub("", decomposed)
    return " ".join(sorted(name.lower().replace(",", " ").split()))


def code_spellings(name: str) -> list[str]:
    """Return `lookalikes`, and then the capitalized name if it was typed in one case."""
    found = lookalikes(name)
    tidied = tidy(name)
    if " " not in tidied or tidied not in (tidied.lower(), tidied.upper()):
        return found
    capitalized = re.sub(r"(?<![^ '-])[^ '-]", lambda first: first[0].upper(), tidied.lower())
    return list(dict.fromkeys([*found[: MAX_SPELLINGS - 1], capitalized]))


def lookalikes(name: str) -> list[str]:
    """Return how the roll may spell a typed name: as typed first, then the likeliest."""
    visible = spellings(_INVISIBLE.sub("", name) or name)[-1]
    bare = unicodedata.normalize("NFKC", _plain(re.sub("[\u200c\u200d]", "", visible)))
    found = [*spellings(name), visible, *_respelled(visible, bare or visible)]
    return list(dict.fromkeys(found))[:MAX_SPELLINGS]


def _plain(text: str) -> str:
    return text.translate(_MOST_COMMON)


def _respelled(name: str, bare: str) -> list[str]:
    """Return mixtures of the common characters first, then `bare`, then the rarer characters."""
    common = [_GROUP_OF.get(character, character)[:2] for character in name]
    plain = _plain(name)
    return [
        *("".join(each) for each in islice(product(*common), _MAX_MIXTURES)),
        bare,
        re.sub('"([^"]*)"', "\u201c\\1\u201d", plain),
        re.sub('"([^"]*)"', "\u201e\\1\u201c", plain),
        re.sub("'([^']*)'", "\u2018\\1\u2019", plain),
        "".join(each[-1] for each in common),
        *(plain.replace(group[0], other) for group in GROUPS for other in group[1:]),
    ]

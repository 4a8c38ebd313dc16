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
"""The most UTF-8 bytes in any name. The state machine has the same limit."""
INVISIBLE_CATEGORIES = {"Cc", "Cf", "Cn", "Co", "Cs", "Zl", "Zp"}
"""Control, format, unassigned, private and surrogate characters, and ends of lines."""
FILLERS = frozenset("\u034f\u115f\u1160\u17b4\u17b5\u2800\u3164\uffa0")
"""Invisible characters that Unicode classifies as letters, marks or symbols."""
JOINERS = frozenset("\u200c\u200d")
"""Zero-width joiners. Persian, Hindi and emoji need them in a word; elsewhere they show nothing."""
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
        if character in JOINERS and _is_joiner_needed(text, position):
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
    form = " ".join(text.split())
    # Returning the same object saves a second copy of each name in a long list.
    return text if form == text else form


def tidy(text: str) -> str:
    """Return a text in NFC, with single spaces between words."""
    return " ".join(unicodedata.normalize("NFC", text).split())


def spellings(name: str) -> list[str]:
    """Return the spellings that the roll may have for a typed name: unchanged, and tidied.

    New names are tidy, but existing names are never changed.
    """
    return _without_repeats([name, tidy(name) or name])


def find_confusable_pair(texts: Iterable[str]) -> tuple[str, str] | None:
    """Return two different texts that look the same, if there are any."""
    first_by_form: dict[str, str] = {}
    for text in texts:
        first = first_by_form.setdefault(visual_form(text), text)
        if first != text:
            return first, text
    return None


def _is_joiner_needed(text: str, position: int) -> bool:
    """Return whether a joiner stands between two characters, of which one is not ASCII."""
    if not 0 < position < len(text) - 1:
        return False
    neighbours = text[position - 1] + text[position + 1]
    return not neighbours.isascii()


MAX_SPELLINGS = 32
"""The most spellings of one name that a client tries."""
_MAX_MIXTURES = 8
"""The most spellings that combine the two commonest characters of `GROUPS`."""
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
"""A table for `str.translate` that replaces each character by the first of its group."""
_ACCENTS = re.compile("[\u0300-\u036f]")
_INVISIBLE = re.compile("[\u00ad\u061c\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff]")
"""Invisible characters that come with copied text. Joiners are left out: names may have those."""
_JOINER = re.compile("[\u200c\u200d]")
_FIRST_OF_WORD = re.compile(r"(?<![^ '-])[^ '-]")
"""A character at the start, or after a space, an apostrophe or a hyphen."""


def skeleton(text: str) -> str:
    """Return a string that is equal for all confusable texts, in any letter case."""
    visible = visual_form(_INVISIBLE.sub("", text))
    return unicodedata.normalize("NFKC", _use_common_characters(visible)).casefold()


def name_key(name: str) -> str:
    """Return one string for a person's name in any case and word order, with or without accents."""
    if not name.isascii():
        decomposed = unicodedata.normalize("NFKD", skeleton(name))
        name = _ACCENTS.sub("", decomposed)
    words = name.lower().replace(",", " ").split()
    return " ".join(sorted(words))


def code_spellings(name: str) -> list[str]:
    """Return `lookalikes`, and then the capitalized name if its words were typed in one case."""
    candidates = lookalikes(name)
    tidied = tidy(name)
    has_several_words = " " in tidied
    is_in_one_case = tidied in (tidied.lower(), tidied.upper())
    if not (has_several_words and is_in_one_case):
        return candidates
    capitalized = _FIRST_OF_WORD.sub(lambda match: match[0].upper(), tidied.lower())
    return _without_repeats([*candidates[: MAX_SPELLINGS - 1], capitalized])


def lookalikes(name: str) -> list[str]:
    """Return the spellings that the roll may have for a name: as typed, then the likeliest."""
    without_invisible = _INVISIBLE.sub("", name) or name
    visible = tidy(without_invisible) or without_invisible
    without_joiners = _JOINER.sub("", visible)
    simplest = unicodedata.normalize("NFKC", _use_common_characters(without_joiners)) or visible
    candidates = [*spellings(name), visible, *_list_respellings(visible, simplest)]
    return _without_repeats(candidates)[:MAX_SPELLINGS]


def _use_common_characters(text: str) -> str:
    """Replace each character of `GROUPS` by the most common one of its group."""
    return text.translate(_MOST_COMMON)


def _list_respellings(name: str, simplest: str) -> list[str]:
    """Return a name with other characters of `GROUPS`, the likeliest spellings first."""
    # For each position, the two commonest characters of its group, or else the one that is there.
    options = [_GROUP_OF.get(character, character)[:2] for character in name]
    mixtures = islice(product(*options), _MAX_MIXTURES)
    respellings = ["".join(mixture) for mixture in mixtures]
    respellings.append(simplest)

    # Typographic quotes come in pairs: English double, German double and English single ones.
    plain = _use_common_characters(name)
    respellings.append(re.sub('"([^"]*)"', "\u201c\\1\u201d", plain))
    respellings.append(re.sub('"([^"]*)"', "\u201e\\1\u201c", plain))
    respellings.append(re.sub("'([^']*)'", "\u2018\\1\u2019", plain))

    # Then the second character of every group at once, and at last each rarer one by itself.
    respellings.append("".join(option[-1] for option in options))
    for group in GROUPS:
        respellings += [plain.replace(group[0], rarer) for rarer in group[1:]]
    return respellings


def _without_repeats(texts: Iterable[str]) -> list[str]:
    """Return the first occurrence of each text, in order."""
    return list(dict.fromkeys(texts))

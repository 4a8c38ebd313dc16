"""Tells another spelling of a name from the name of another person."""

import re
from difflib import SequenceMatcher
from functools import partial

from quorate_proto.signing.folding import fold

MIN_RESEMBLANCE = 0.75
"""Of a corrected spelling, by difflib's ratio. Jon and John have 0.86, Jon and Jan 0.67."""
MIN_TYPO_CHECK_LENGTH = 8
"""In a shorter name, a typo cannot be distinguished from a different name."""
UMLAUTS = {"ä": "ae", "ö": "oe", "ü": "ue", "Ä": "ae", "Ö": "oe", "Ü": "ue", "ß": "ss"}
UMLAUTS |= {"ø": "oe", "Ø": "oe"}
NAMESAKE_SUFFIX = re.compile(r" \([^()]*\)$")
_MIN_SHORT_FORM = 3  # Rob for Robert
_GENERATIONS = frozenset({"jr", "jnr", "jun", "junior", "sr", "snr", "sen", "senior", "ii", "iii"})
_DECORATION = re.compile(r"[-.'\u2019]|\b(?:dr|prof)\b", re.IGNORECASE)
_NOT_A_NAME = re.compile(r"[a-z&]|mrs?|ms|dr|prof|herr|frau|v[ao]n|de[nr]?|and|und|the|ltd|gmbh")


def are_similar(one: str, other: str) -> bool:
    """Return whether two names differ only by typos, or by additions such as a middle name.

    Words are compared one by one, so that a long surname does not make relatives similar.
    """
    if "".join(_words(one)) == "".join(_words(other)):
        return True
    fewer, more = sorted((_words(one), _words(other)), key=len)
    if _differ_in_generation(fewer, more) or len(fewer) <= 1 < len(more):
        return False
    for word in fewer:
        closest = max(more, key=partial(_resemblance, word))
        if _resemblance(word, closest) < MIN_RESEMBLANCE and not _is_short_form(word, closest):
            return False
        more.remove(closest)
    return bool(fewer)


def look_alike(one: str, other: str) -> bool:
    """Return whether two names are close enough to ask an officer if they are one person's."""
    is_typo = not typo_variants(one).isdisjoint(typo_variants(other))
    return is_typo or are_similar(one, other) or spell_out(one) == spell_out(other)


def may_be_relatives(one: str, other: str) -> bool:
    """Return whether names differ as within a family: Tim and Tom, Paul and Paula, or by `Jr`."""
    mine, theirs = _words(one), _words(other)
    return _differ_in_generation(mine, theirs) or not any(
        first[-1] == word[-1] and _resemblance(first, word) >= MIN_RESEMBLANCE
        for name, words in ((mine, theirs), (theirs, mine))
        for first in name[:1]
        for word in words
    )


def is_same_name(given: str, listed: str) -> bool:
    """Return whether a name that somebody has given is the listed one, or only leaves out words."""
    is_part = set(_words(given)) <= set(_words(listed))
    return is_part or (are_similar(given, listed) and not may_be_relatives(given, listed))


def typo_variants(name: str) -> set[str]:
    """Return variants of a name. Two names share one if they differ by at most one letter.

    Case, accents and word order are ignored. Names with digits must match exactly.
    """
    key = fold(NAMESAKE_SUFFIX.sub("", name))
    if len(key) < MIN_TYPO_CHECK_LENGTH or any(map(str.isdecimal, key)):
        return {key}
    return {key, *(key[:place] + key[place + 1 :] for place in range(len(key)))}


def spell_out(name: str) -> str:
    """Return the `fold` of a name whose umlauts are written as ae, oe and ue."""
    return fold(name.translate(str.maketrans(UMLAUTS)))


def plain_name(name: str) -> str:
    """Return one string for a name with or without umlauts, punctuation and academic titles."""
    if any(map(str.isdecimal, name)):  # flat 1-2 is not flat 2-1
        return name
    return spell_out(_DECORATION.sub(" ", name)) or name


def first_name(name: str) -> str:
    """Return the first of several words, as it is compared. A name with digits has none."""
    words = _words(name)
    return words[0] if words[1:] and not any(map(str.isdecimal, "".join(words))) else ""


def name_parts(name: str) -> list[str]:
    """Return the words by which a changed name is recognised: no initials, titles or particles.

    Each has the name's digits with it, so that `Flat 3` and `Flat 4` share no part.
    """
    words = _words(name)
    digits = "".join(filter(str.isdecimal, "".join(words)))
    return [word + digits for word in words if not _NOT_A_NAME.fullmatch(word)]


def _words(name: str) -> list[str]:
    """Return a name's words without case and accents, beginning with the first name."""
    last, _, first = NAMESAKE_SUFFIX.sub("", name).partition(",")
    return list(filter(None, map(fold, re.split(r"[\s.,-]+", f"{first} {last}"))))


def _differ_in_generation(one: list[str], other: list[str]) -> bool:
    return not _GENERATIONS.isdisjoint(set(one) ^ set(other))


def _is_short_form(one: str, other: str) -> bool:
    short, long = sorted((one, other), key=len)
    return len(short) >= _MIN_SHORT_FORM and long.isalpha() and long.startswith(short)


def _resemblance(one: str, other: str) -> float:
    if any(map(str.isdecimal, one + other)):
        return float(one.lstrip("0") == other.lstrip("0"))
    return SequenceMatcher(None, one, other).ratio()

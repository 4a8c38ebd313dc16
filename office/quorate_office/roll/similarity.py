"""Tells another spelling of a name from the name of another person."""

import re
from difflib import SequenceMatcher
from functools import partial
from itertools import permutations

from quorate_counting.vocabulary import in_order
from quorate_proto.signing.folding import fold

MIN_RESEMBLANCE = 0.75
"""Of a corrected spelling, by difflib's ratio. Jon and John have 0.86, Jon and Jan 0.67."""
MIN_TYPO_CHECK_LENGTH = 8
"""In a shorter name, a typo cannot be distinguished from a different name."""
UMLAUTS = {"ä": "ae", "ö": "oe", "ü": "ue", "Ä": "ae", "Ö": "oe", "Ü": "ue", "ß": "ss"}
UMLAUTS |= {"ø": "oe", "Ø": "oe"}
NAMESAKE_SUFFIX = re.compile(r" \([^()]*\)$")
_MIN_SHORT_FORM = 3  # Rob for Robert
_GENERATIONS = frozenset(in_order("import.generations"))
_MIN_FIRST_NAME_LENGTH = 5  # in a shorter one, another letter makes another person: Tim and Tom
_MAX_WORDS = 4
_PREFIX_CHARS = 3
_TITLES = frozenset(in_order("import.titles"))
_SPELT_OUT = str.maketrans(UMLAUTS)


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
    return is_typo or are_similar(one, other) or is_variant(one, other)


def is_variant(one: str, other: str, *, typos: bool = True) -> bool:
    """Return whether two names are more likely one person's than two relatives'.

    They may differ in titles, umlauts, order and added words, and in one word that is shortened
    or, with `typos`, misspelt.
    """
    if _numbers(one) != _numbers(other):  # flat 1-2 is not flat 2-1
        return False
    for spellings in zip(_spellings(one), _spellings(other), strict=True):
        fewer, more = sorted(spellings, key=len)
        if not fewer or _differ_in_generation(fewer, more):
            return False
        left = [word for word in fewer if word not in more]
        if not left or "".join(fewer) == "".join(more):
            return True
        for word in set(more).difference(fewer) if len(left) == 1 < len(fewer) else ():
            ends = (fewer[0], more[0]), (fewer[-1], more[-1])
            if len(fewer) < len(more) and (left[0], word) not in ends:
                continue  # John Smith is not Mary J. Smith
            short, long = sorted((left[0], word), key=len)
            is_shortened = long.startswith(short) and len(long) - len(short) > 1
            is_first = left[0] == fewer[0] or word == more[0]
            if is_shortened and (is_first or len(short) == 1):
                return True
            if typos and _is_misspelt(short, long, is_first_name=is_first):
                return True
    return False


def _is_misspelt(short: str, long: str, *, is_first_name: bool) -> bool:
    if len(long) < _MIN_SHORT_FORM or _shortened(short).isdisjoint(_shortened(long)):
        return False
    is_feminine = long == f"{short}a" or (short[:-1] == long[:-1] and "a" in short[-1] + long[-1])
    is_another = len(short) == len(long) < _MIN_FIRST_NAME_LENGTH and set(short) != set(long)
    return not (is_first_name and (is_feminine or is_another))


def variant_keys(name: str, *, is_query: bool) -> set[str]:
    """Return keys for an index of names. A query shares one with the names that look like it."""
    keys = set[str]()
    for words in _spellings(name):
        keys.add("".join(words))
        keys.update(f"{word} {(len(words) == 1) == is_query}" for word in words)  # Ann, Ann Lee
        keys.update(f"{word} {other[0]}." for word, other in permutations(words[:_MAX_WORDS], 2))
    numbers = " ".join(_numbers(name))
    return {key + numbers for key in keys} | typo_variants(name)


def variant_searches(name: str) -> list[str]:
    """Return texts for which a search of the members finds the names that look like this one."""
    words = [word for word in _words(name) if word[1:] and word not in _TITLES][:_MAX_WORDS]
    starts = " ".join(word[:_PREFIX_CHARS] for word in words)
    return [" ".join(words), starts, f"{words[0][:2]} {words[-1]}", *words] if words else []


def may_be_relatives(one: str, other: str) -> bool:
    """Return whether names differ as within a family: Tim and Tom, Paul and Paula, or by `Jr`."""
    mine = _words(one)
    theirs = _words(other)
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
    return _shortened(key)


def _shortened(text: str) -> set[str]:
    return {text, *(text[:place] + text[place + 1 :] for place in range(len(text)))}


def spell_out(name: str) -> str:
    """Return the `fold` of a name whose umlauts are written as ae, oe and ue."""
    return fold(name.translate(_SPELT_OUT))


def first_name(name: str) -> str:
    """Return the first of several words, as it is compared. A name with digits has none."""
    words = _words(name)
    return words[0] if words[1:] and not any(map(str.isdecimal, "".join(words))) else ""


def _spellings(name: str) -> tuple[list[str], list[str]]:
    """Return a name's words without titles and apostrophes: with ü as u, and as ue."""
    name = re.sub("['\u2019]", "", name)
    words = [word for word in _words(name) if word not in _TITLES]
    spelt = name.translate(_SPELT_OUT)
    return words, words if spelt == name else _spellings(spelt)[0]


def _numbers(name: str) -> list[str]:
    return re.findall(r"\d+\w*", NAMESAKE_SUFFIX.sub("", name).casefold())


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

"""Tells another spelling of a name from the name of another person.

There are three tests, for three purposes:

- `are_similar` confirms a match that a member number or an account has suggested.
- `is_variant` needs no other evidence, so it also avoids the names of relatives.
- `look_alike` is the loosest. It only decides whether to ask the officer.
"""

import re
from difflib import SequenceMatcher
from functools import partial
from itertools import permutations

from quorate_counting.vocabulary import in_order
from quorate_proto.signing.folding import UMLAUTS, fold

MIN_RESEMBLANCE = 0.75
"""The least difflib ratio of a corrected spelling. Jon and John have 0.86, Jon and Jan 0.67."""
MIN_TYPO_CHECK_LENGTH = 8
"""In a shorter name, a typo cannot be distinguished from a different name."""
NAMESAKE_SUFFIX = re.compile(r" \([^()]*\)$")
"""An addition that makes a name unique, as in `Ann Lee (2)`."""
_MIN_SHORT_FORM = 3  # Rob for Robert
_GENERATIONS = frozenset(in_order("import.generations"))  # such as Jr and Sr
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
    is_single_word = len(fewer) <= 1 < len(more)
    if is_single_word or _differ_in_generation(fewer, more):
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
        unmatched = [word for word in fewer if word not in more]
        if not unmatched or "".join(fewer) == "".join(more):
            return True
        has_one_other_word = len(unmatched) == 1 and len(fewer) > 1
        if has_one_other_word and _has_counterpart(unmatched[0], fewer, more, typos=typos):
            return True
    return False


def _has_counterpart(word: str, fewer: list[str], more: list[str], *, typos: bool) -> bool:
    """Return whether a word of the name `fewer` is in the name `more`, shortened or misspelt."""
    for other in set(more).difference(fewer):
        are_both_first = word == fewer[0] and other == more[0]
        are_both_last = word == fewer[-1] and other == more[-1]
        if len(fewer) < len(more) and not (are_both_first or are_both_last):
            continue  # John Smith is not Mary J. Smith
        short, long = sorted((word, other), key=len)
        is_shortened = long.startswith(short) and len(long) - len(short) > 1
        is_first_name = word == fewer[0] or other == more[0]
        is_initial = len(short) == 1
        if is_shortened and (is_first_name or is_initial):
            return True
        if typos and _is_misspelt(short, long, is_first_name=is_first_name):
            return True
    return False


def _is_misspelt(short: str, long: str, *, is_first_name: bool) -> bool:
    """Return whether two words differ by one letter that does not make another first name."""
    if len(long) < _MIN_SHORT_FORM or _shortened(short).isdisjoint(_shortened(long)):
        return False
    if not is_first_name:
        return True
    adds_final_a = long == f"{short}a"  # Paul and Paula
    swaps_final_a = short[:-1] == long[:-1] and "a" in (short[-1], long[-1])  # Mario and Maria
    are_short = len(short) == len(long) < _MIN_FIRST_NAME_LENGTH
    is_other_short_name = are_short and set(short) != set(long)  # Tim and Tom, unlike Jon and Jno
    return not (adds_final_a or swaps_final_a or is_other_short_name)


def variant_keys(name: str, *, is_query: bool) -> set[str]:
    """Return keys for an index of names. A query shares one with the names that look like it."""
    keys = set[str]()
    for words in _spellings(name):
        keys.add("".join(words))
        # This flag makes a one-word name meet longer ones, as Ann meets Ann Lee. Two longer names
        # do not meet for sharing one word.
        flag = (len(words) == 1) == is_query
        keys.update(f"{word} {flag}" for word in words)
        # One word with the initial of another, such as "lee a.", survives most variants.
        keys.update(f"{word} {other[0]}." for word, other in permutations(words[:_MAX_WORDS], 2))
    numbers = " ".join(_numbers(name))
    return {key + numbers for key in keys} | typo_variants(name)


def variant_searches(name: str) -> list[str]:
    """Return texts for which a search of the members finds the names that look like this one."""
    words = [word for word in _words(name) if len(word) > 1 and word not in _TITLES][:_MAX_WORDS]
    if not words:
        return []
    prefixes = " ".join(word[:_PREFIX_CHARS] for word in words)
    short_first_and_last = f"{words[0][:2]} {words[-1]}"
    return [" ".join(words), prefixes, short_first_and_last, *words]


def may_be_relatives(one: str, other: str) -> bool:
    """Return whether names differ as within a family: Tim and Tom, Paul and Paula, or by `Jr`."""
    one_words = _words(one)
    other_words = _words(other)
    if _differ_in_generation(one_words, other_words):
        return True
    return not (_has_first_name(one_words, other_words) or _has_first_name(other_words, one_words))


def _has_first_name(name: list[str], other: list[str]) -> bool:
    """Return whether `other` has a word that resembles the first name, and ends like it."""
    if not name:
        return False
    first = name[0]
    return any(
        first[-1] == word[-1] and _resemblance(first, word) >= MIN_RESEMBLANCE for word in other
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
    """Return a text, and each text that lacks one of its letters."""
    return {text, *(text[:place] + text[place + 1 :] for place in range(len(text)))}


def first_name(name: str) -> str:
    """Return the first of several words, as it is compared. A name with digits has none."""
    words = _words(name)
    has_digits = any(map(str.isdecimal, "".join(words)))
    return words[0] if len(words) > 1 and not has_digits else ""


def _spellings(name: str) -> tuple[list[str], list[str]]:
    """Return a name's words without titles and apostrophes: with ü as u, and as ue."""
    name = re.sub("['\u2019]", "", name)
    words = [word for word in _words(name) if word not in _TITLES]
    spelt_out = name.translate(_SPELT_OUT)
    if spelt_out == name:
        return words, words
    spelt_out_words, _ = _spellings(spelt_out)
    return words, spelt_out_words


def _numbers(name: str) -> list[str]:
    return re.findall(r"\d+\w*", NAMESAKE_SUFFIX.sub("", name).casefold())


def _words(name: str) -> list[str]:
    """Return a name's words without case and accents, beginning with the first name."""
    last, _, first = NAMESAKE_SUFFIX.sub("", name).partition(",")
    words = [fold(word) for word in re.split(r"[\s.,-]+", f"{first} {last}")]
    return [word for word in words if word]


def _differ_in_generation(one: list[str], other: list[str]) -> bool:
    return not _GENERATIONS.isdisjoint(set(one) ^ set(other))


def _is_short_form(one: str, other: str) -> bool:
    short, long = sorted((one, other), key=len)
    return len(short) >= _MIN_SHORT_FORM and long.isalpha() and long.startswith(short)


def _resemblance(one: str, other: str) -> float:
    """Return how alike two words are, from 0 to 1. Numbers are either equal or different."""
    if any(map(str.isdecimal, one + other)):
        return 1.0 if one.lstrip("0") == other.lstrip("0") else 0.0
    return SequenceMatcher(None, one, other).ratio()

"""Finds the people who stand for several offices, or have won several.

A ballot has only names. No count depends on this, so it may change between releases.

1. Names are one person's if they differ only in case, accents, punctuation, titles or word order.
2. Two names in one question are always two people's.
3. A remark is ignored, so "Ann Lee (treasurer)" is Ann Lee. But different remarks after one name
   mean different people, and the name without a remark then matches none of them.
"""

import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence

from quorate_counting.folding import fold, without_accents
from quorate_counting.people import REMARK
from quorate_counting.vocabulary import Words

_TITLE = Words("<import.titles>")
_GENERATION = Words(r"\W*<import.generations>\W*")
_NUMBER_ON_BALLOT = re.compile(r"^\d+[.)] ")
_SPELT_UMLAUT = re.compile(r"(?<=[aou])e(?=\w)")
"""The e of "Mueller", but not that of "Joe"."""
_BETWEEN_WORDS = re.compile(r"[\s,.:()\[\]\u2010-\u2015-]+")

Offices = Sequence[Collection[str]]
"""The names for each office."""


def in_several_offices(offices: Offices, winners: Offices | None = None) -> dict[str, list[int]]:
    """Return the indexes of the offices of each person who has several, by their first spelling.

    With `winners`, only those count. The other candidates still show who has a namesake.
    """
    person_of = identify(offices)
    spelling_of = dict[str, str]()
    held = dict[str, list[int]]()
    for index, names in enumerate(offices if winners is None else winners):
        for name in names:
            spelling = spelling_of.setdefault(person_of[name], name)
            held.setdefault(spelling, []).append(index)
    return {name: indexes for name, indexes in held.items() if len(set(indexes)) > 1}


def identify(offices: Offices) -> dict[str, str]:
    """Return a key for each name. One person's names have the same key."""
    keys = {name: spelling_key(name) for names in offices for name in names}
    shared = set[str]()
    for names in offices:
        uses = Counter(keys[name] for name in dict.fromkeys(names))
        shared.update(key for key, count in uses.items() if count > 1)
    for name, key in keys.items():
        if key in shared:  # rule 2
            keys[name] = f"={name}"
    bare_keys = _without_remarks(keys, offices)
    return {name: bare_keys.get(key, key) for name, key in keys.items()}


def _without_remarks(keys: Mapping[str, str], offices: Offices) -> dict[str, str]:
    """Return the key without its remark, for each key whose remark marks no namesake (rule 3)."""
    remarked = dict[str, set[str]]()
    for name, key in keys.items():
        bare_name, *remarks = REMARK.split(name, maxsplit=1)
        if remarks and remarks[0] not in _GENERATION:
            remarked.setdefault(spelling_key(bare_name), set()).add(key)

    keys_by_office = [{keys[name] for name in names} for names in offices]
    bare_keys = dict[str, str]()
    for bare_key, (key, *namesakes) in remarked.items():
        are_rivals = any({key, bare_key} <= listed for listed in keys_by_office)
        if not namesakes and not are_rivals:
            bare_keys[key] = bare_key
    return bare_keys


def spelling_key(name: str) -> str:
    """Return what the spellings of a name have in common (rule 1)."""
    plain = without_accents(fold(_NUMBER_ON_BALLOT.sub("", name))).replace("'", "")
    words = [word for word in _BETWEEN_WORDS.split(plain) if word and word not in _TITLE]
    return " ".join(sorted(_SPELT_UMLAUT.sub("", word) for word in words)) or name

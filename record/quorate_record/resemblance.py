"""How closely a written name resembles the name that a review of write-ins counts it for.

The client refuses some decisions by it, and results and audits warn of others. It never makes a
review invalid and enters no count, since it needs Unicode's tables, which differ between versions.

1. Names that differ only in case, accents, punctuation or word order are one person's.
2. A spelling is *part* of a name if each of its words matches a different word of that name. Some
   of its words may be initials, but not all. One word may have a typo.
3. A typo never changes a word's first or last letter, unless it swaps two letters. So Paula is not
   Paul, and Jenny is not Penny. A word with a digit has no typos.
4. A spelling is *unlike* the name that it counts for if neither rule 1 nor rule 2 holds, or if it
   is as close to another candidate. Nicknames are unlike too: a needless warning costs little.

The booth has the same rules in `booth/audit/resemblance.js`.
"""

import unicodedata
from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import IntEnum

from quorate_proto.signing.folding import fold, spell_out

# In shorter words, such a change often makes another name.
_MIN_LETTERS_TO_SWAP = 4  # Amy and May
_MIN_LETTERS_TO_DROP = 4
_MIN_LETTERS_TO_REPLACE = 6  # Maria and Marta
_DIGITS = frozenset("0123456789")


class Closeness(IntEnum):
    """How closely a spelling resembles a name, from the least."""

    NONE = 0
    PART = 1
    SAME_PERSON = 2
    SAME_LETTERS = 3
    """Only case, spaces and punctuation differ."""
    IDENTICAL = 4


class Name:
    """A name or a spelling, prepared for comparing.

    Attributes:
        keys: two names share one of these if they are one person's (rule 1).
        letters: the text in lower case, without spaces and punctuation.
        forms: its words in plain letters: with ü as u, and as ue.
    """

    def __init__(self, text: str) -> None:
        words = "".join(map(_space_for_punctuation, text)).split()
        self.text = text
        self.keys = set[str]()
        self.letters = "".join(words).lower()
        self.forms = list[list[str]]()
        for simplify in (fold, spell_out):
            plain_words = [simplify(word) for word in words]
            self.forms.append(plain_words)
            self.keys.add(" ".join(sorted(plain_words)))
            self.keys.add("".join(plain_words))

    def closeness_to(self, name: "Name") -> Closeness:
        """Return how closely this spelling resembles a name."""
        if self.text == name.text:
            return Closeness.IDENTICAL
        if self.letters == name.letters:
            return Closeness.SAME_LETTERS
        if self.keys & name.keys:
            return Closeness.SAME_PERSON
        for words, name_words in zip(self.forms, name.forms, strict=True):
            if _is_part(words, name_words):
                return Closeness.PART
        return Closeness.NONE


def find_unlike(listed: Iterable[str], accepted: Mapping[str, str]) -> set[str]:
    """Return the accepted spellings that are unlike their names (rule 4)."""
    candidates = {text: Name(text) for text in (*listed, *accepted.values())}
    unlike = set[str]()
    for text, name in accepted.items():
        spelling = Name(text)
        closeness = spelling.closeness_to(candidates[name])
        rivals = (rival for rival in candidates.values() if rival.text != name)
        if not closeness or any(spelling.closeness_to(rival) >= closeness for rival in rivals):
            unlike.add(text)
    return unlike


def count_unlike(
    listed: Iterable[str], accepted: Mapping[str, str], votes_by_spelling: Mapping[str, int]
) -> dict[str, int]:
    """Return, for each name that has any, the votes of the spellings that are unlike it."""
    votes_by_name = dict[str, int]()
    for spelling in sorted(find_unlike(listed, accepted)):
        name = accepted[spelling]
        votes_by_name[name] = votes_by_name.get(name, 0) + votes_by_spelling[spelling]
    return votes_by_name


def find_look_alikes(listed: Sequence[str], new_names: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield each new name with the first name before it that may be the same person's."""
    earlier = [Name(text) for text in listed]
    for name in map(Name, new_names):
        for other in earlier:
            if name.closeness_to(other) or other.closeness_to(name):
                yield name.text, other.text
                break
        earlier.append(name)


def _space_for_punctuation(character: str) -> str:
    if character.isascii():
        return character if character.isalnum() else " "
    return " " if unicodedata.category(character).startswith("P") else character


def _is_part(words: Sequence[str], name_words: Sequence[str]) -> bool:
    """Return whether a spelling's words are part of a name's (rule 2)."""
    if all(len(word) <= 1 for word in words):
        return False
    unused = list(name_words)
    unmatched = list[str]()
    for word in words:
        if word in unused:
            unused.remove(word)
        else:
            unmatched.append(word)

    initials = [word for word in unmatched if len(word) == 1]
    typos = [word for word in unmatched if len(word) != 1]
    if len(typos) > 1:
        return False
    for word in [*typos, *initials]:  # an initial must not take the word that a typo needs
        meant = [other for other in unused if word == other[:1] or _is_typo(word, other)]
        if not meant:
            return False
        unused.remove(meant[0])
    return True


def _is_typo(one: str, other: str) -> bool:
    """Return whether two different words differ by one typing mistake (rule 3)."""
    if not _DIGITS.isdisjoint(one + other):  # unit 1203 is not unit 1023
        return False
    short, long = sorted((one, other), key=len)
    inner_positions = range(1, len(long) - 1)
    if len(short) < len(long):
        is_dropped = any(long[:index] + long[index + 1 :] == short for index in inner_positions)
        return is_dropped and len(long) >= _MIN_LETTERS_TO_DROP

    match [index for index in range(len(long)) if short[index] != long[index]]:
        case [index]:
            return index in inner_positions and len(long) >= _MIN_LETTERS_TO_REPLACE
        case [first, second] if second == first + 1:
            is_swap = short[first] == long[second] and short[second] == long[first]
            return is_swap and len(long) >= _MIN_LETTERS_TO_SWAP
        case _:
            return False

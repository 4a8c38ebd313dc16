"""The lot: the last tie-break, after a method's own.

Nobody knows the lot before the last ballot, anybody can recompute it, and no officer chooses it. It
orders the choices of a question by

    SHA-256("quorate/lot/1" 00 | seed | SHA-256(profile) | question's id | choice)

with the smallest first. The caller of `count` gives the seed. The seed and the id have a 4-byte
length prefix, and the choice has 4 bytes. The profile is its packed answers in ascending order,
each with a 4-byte length prefix and followed by its 16-byte weight. All numbers are big-endian. The
earlier choice wins: it is elected, stays in the count, or has its surplus transferred first.

A question's `ties` can replace the lot. With "ballot-order" the choice that is first on the ballot
wins, and with "reverse-ballot-order" the last. With "none" a tie stands: no tied choice wins, and a
count that needs a decision ends there.
"""

from collections.abc import Iterable, Sequence
from hashlib import sha256

from quorate_counting.answers import Profile
from quorate_counting.questions import Question


class UnbrokenTie(Exception):  # noqa: N818 - no error: an outcome
    """Ends a count at a tie that may not be broken. The tie is already recorded."""


class Lot:
    """The tie-break order of one question, drawn on first use."""

    def __init__(self, question: Question, profile: Profile, seed: bytes) -> None:
        self._question = question
        self._profile = profile
        self._seed = seed
        self._places: tuple[int, ...] = ()
        """Each choice's place in the lot. Empty until the lot is drawn."""
        self._originals: Sequence[int] = range(len(question.choices))
        """For each choice as the counter numbers it, its number on the ballot."""

    def renumbered(self, originals: Sequence[int]) -> "Lot":
        """Return the same lot for a count whose choice `n` is the question's `originals[n]`."""
        lot = Lot(self._question, self._profile, self._seed)
        lot._originals = [self._originals[choice] for choice in originals]
        return lot

    @property
    def name(self) -> str:
        """The value for `Tie.by`."""
        return self._question.ties

    @property
    def breaks_ties(self) -> bool:
        """Whether ties are broken at all."""
        return self._question.ties != "none"

    def order(self, choices: Iterable[int]) -> list[int]:
        """Return the choices in the order of the lot, the winner first."""
        if not self._places:
            self._places = self._draw()
        return sorted(choices, key=lambda choice: (self._places[self._originals[choice]], choice))

    def _draw(self) -> tuple[int, ...]:
        """Return each choice's place in the lot, from 0 for the winner."""
        choice_count = len(self._question.choices)
        if self._question.ties == "ballot-order":
            return tuple(range(choice_count))
        if self._question.ties == "reverse-ballot-order":
            return tuple(reversed(range(choice_count)))
        prefix_hasher = sha256(
            b"quorate/lot/1\0" + _prefix_length(self._seed) + self._hash_profile()
        )
        prefix_hasher.update(_prefix_length(self._question.id.encode()))

        def ticket(choice: int) -> tuple[bytes, int]:
            hasher = prefix_hasher.copy()
            hasher.update(choice.to_bytes(4))
            return hasher.digest(), choice

        places = [0] * choice_count
        for place, choice in enumerate(sorted(range(choice_count), key=ticket)):
            places[choice] = place
        return tuple(places)

    def _hash_profile(self) -> bytes:
        hasher = sha256()
        for packed, weight in sorted(self._profile.items()):
            if weight:
                hasher.update(_prefix_length(packed) + weight.to_bytes(16))
        return hasher.digest()


def _prefix_length(data: bytes) -> bytes:
    return len(data).to_bytes(4) + data

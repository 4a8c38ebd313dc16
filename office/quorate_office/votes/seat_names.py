"""The names and titles of new votes on a seat. Nothing else links such a vote to the first one.

Rule 1. An election's seats are numbered from 1, in ballot order. Those that were filled without a
        vote come last.
Rule 2. A new vote has the first one's name, the seat's number, and from the second on a number of
        its own: `board-refill-3`, then `board-refill-3-2`. So no repeated step makes two.
Rule 3. Members read a secret ballot's name as its title, so that name is made like a title.
"""

import re
from typing import NamedTuple

from quorate_office.i18n import SOURCE_LANGUAGE

_NUMBER = "[1-9][0-9]{0,4}"
_NAME = re.compile(
    f"(?P<first>.+)-refill-(?P<seat>{_NUMBER})(?:-(?P<attempt>{_NUMBER}))?(?:-hands)?"
)
"""In a meeting, a show of hands may take the new vote's place."""
_TITLE_WORDS = {
    "en": ": new vote on seat ",
    "de": ": Nachwahl für Sitz ",
    "es": ": nueva votación para el puesto ",
    "fr": " : nouveau vote pour le siège ",
    "it": ": nuova votazione per il seggio ",
    "nl": ": nieuwe stemming voor zetel ",
    "pl": ": nowe głosowanie na mandat ",
    "pt": ": nova votação para o lugar ",
}
"""Stored votes are recognised by these words. So they never change, and are in no catalogue."""
_LANGUAGE_OF = {words: language for language, words in _TITLE_WORDS.items()}
_TITLE = re.compile(
    rf"(?P<first>.+)(?P<words>{'|'.join(_LANGUAGE_OF)})(?P<seat>{_NUMBER})"
    rf"(?: \((?P<attempt>{_NUMBER})\))?"
)


class NewVote(NamedTuple):
    """A new vote on a seat. `first` is the first vote's name, or in a title that vote's title."""

    first: str
    seat: int
    attempt: int = 1
    language: str = SOURCE_LANGUAGE

    @property
    def name(self) -> str:
        """Its name, unless it is a secret ballot outside a meeting."""
        name = f"{self.first}-refill-{self.seat}"
        return name if self.attempt == 1 else f"{name}-{self.attempt}"

    @property
    def title(self) -> str:
        """Its title."""
        words = _TITLE_WORDS.get(self.language, _TITLE_WORDS[SOURCE_LANGUAGE])
        title = f"{self.first}{words}{self.seat}"
        return title if self.attempt == 1 else f"{title} ({self.attempt})"


def read_name(name: str) -> NewVote | None:
    """Return the new vote that an election's name stands for, if any."""
    if match := _NAME.fullmatch(name):
        return _from_match(match, SOURCE_LANGUAGE)
    return read_title(name)


def read_title(title: str) -> NewVote | None:
    """Return the new vote that has this title, in any language."""
    match = _TITLE.fullmatch(title)
    return None if match is None else _from_match(match, _LANGUAGE_OF[match["words"]])


def _from_match(match: re.Match[str], language: str) -> NewVote:
    return NewVote(match["first"], int(match["seat"]), int(match["attempt"] or 1), language)

"""The names and titles of new votes on a seat. Nothing else links such a vote to the first one.

Rule 1. An election's seats are numbered from 1, in ballot order. Those that were filled without a
        vote come last.
Rule 2. A new vote has the first one's name, the seat's number, and from the second on a number of
        its own: `board-refill-3`, then `board-refill-3-2`. So no repeated step makes two.
Rule 3. Members read a secret ballot's name as its title, so that name is made like a title.
"""

import re
from functools import cache
from typing import NamedTuple

from quorate_counting.publishing.sentences import Translate
from quorate_office.i18n import LANGUAGES, SOURCE_LANGUAGE, translations

_NUMBER = "[1-9][0-9]{0,4}"
_NAME = re.compile(
    f"(?P<first>.+)-refill-(?P<seat>{_NUMBER})(?:-(?P<attempt>{_NUMBER}))?(?:-hands)?"
)
"""In a meeting, a show of hands may take the new vote's place."""
_ENDS_IN_NUMBER = re.compile(r"[0-9]\)?$")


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
        template = _title_template(translations(self.language).gettext)
        title = template.format(title=self.first, seat=self.seat)
        return title if self.attempt == 1 else f"{title} ({self.attempt})"


def read_name(name: str) -> NewVote | None:
    """Return the new vote that an election's name stands for, if any."""
    if match := _NAME.fullmatch(name):
        return _from_match(match, SOURCE_LANGUAGE)
    return read_title(name)


def read_title(title: str) -> NewVote | None:
    """Return the new vote that has this title, in any language."""
    if ":" not in title or not _ENDS_IN_NUMBER.search(title):  # spares loading the catalogues
        return None
    for language in LANGUAGES:
        if match := _title_pattern(language).fullmatch(title):
            return _from_match(match, language)
    return None


def _from_match(match: re.Match[str], language: str) -> NewVote:
    return NewVote(match["first"], int(match["seat"]), int(match["attempt"] or 1), language)


def _title_template(gettext: Translate) -> str:
    # Stored votes are recognised by this text, so neither it nor a translation may change.
    template = gettext("{title}: new vote on seat {seat}")
    return " ".join(template.split())  # with plain spaces, for officers to type


@cache
def _title_pattern(language: str) -> re.Pattern[str]:
    template = re.escape(_title_template(translations(language).gettext))
    pattern = template.replace(re.escape("{title}"), "(?P<first>.+)")
    pattern = pattern.replace(re.escape("{seat}"), f"(?P<seat>{_NUMBER})")
    return re.compile(rf"{pattern}(?: \((?P<attempt>{_NUMBER})\))?")

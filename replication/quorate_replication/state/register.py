"""The index of the decisions: roll calls among named voters, as a board holds them by e-mail.

A board takes far more decisions than its organisation holds elections. With this index, lists leave
out the past ones, and the register reads one page of them, without looking at each.

Rule 1: a decision's number is its place among those that were announced in its year. A decision is
        never removed, so that no later number changes; see `withdraw` in `commands/voting.py`.
Rule 2: all of it follows from the elections and the audit log, and no snapshot holds it. Queries
        bring it up to date, and commands never read it.
"""

import unicodedata
from collections import Counter
from collections.abc import Callable, Container, Sequence
from typing import NamedTuple

from quorate_counting.definition import Definition
from quorate_replication.state.audit_log import AuditLog
from quorate_replication.state.election import SECOND_US, Election


class Decision(NamedTuple):
    """A decision with its number, such as the 3rd of 2027."""

    name: str
    year: int
    number: int
    text: str
    """What a search looks at: its wording and description, in `search_form`."""


class _Announced(NamedTuple):
    name: str
    action_id: bytes
    text: str


class Register:
    """The decisions in the order of their announcements."""

    def __init__(self, audit_log: Callable[[], AuditLog]) -> None:
        self._audit_log = audit_log
        self._unsorted: list[_Announced] = []  # a snapshot has them in the order of their names
        self._sorted: list[tuple[_Announced, int]] = []  # each with the time of its announcement
        self._current: set[str] = set()
        self._past: set[str] = set()

        # The numbers for the offset of the latest query. All desks of an organisation use one.
        self._offset_s = 0
        self._numbered: list[Decision] = []
        self._count_by_year = Counter[int]()

    def add(self, election: Election, terms: Definition) -> None:
        """Add a decision. The audit log need not have its announcement yet."""
        texts = [terms.title, terms.description, *(question.text for question in terms.questions)]
        text = search_form("\n".join(texts))
        self._unsorted.append(_Announced(election.name, election.request_id, text))
        self._current.add(election.name)

    def past(self, is_past: Callable[[str], bool]) -> Container[str]:
        """Return the names of the past decisions. `is_past` must stay true once it was."""
        ended = [name for name in self._current if is_past(name)]
        self._current.difference_update(ended)
        self._past.update(ended)
        return self._past

    def numbered(self, offset_s: int, year_of: Callable[[int], int]) -> Sequence[Decision]:
        """Return all decisions, oldest first. Years begin `offset_s` earlier than in UTC.

        `year_of` takes microseconds since 1970. The state imports no calendar, which has a clock.
        """
        self._sort_new()
        if offset_s != self._offset_s:
            self._offset_s = offset_s
            self._numbered = []
            self._count_by_year.clear()

        for announced, announced_us in self._sorted[len(self._numbered) :]:
            year = year_of(announced_us + offset_s * SECOND_US)
            self._count_by_year[year] += 1
            number = self._count_by_year[year]
            self._numbered.append(Decision(announced.name, year, number, announced.text))
        return self._numbered

    @property
    def years(self) -> list[int]:
        """The years of the decisions that `numbered` has returned, the latest first."""
        return sorted(self._count_by_year, reverse=True)

    def _sort_new(self) -> None:
        """Append the new decisions. They were all announced after those that are sorted."""
        audit_log = self._audit_log()
        self._unsorted.sort(key=lambda announced: audit_log.position_of(announced.action_id))
        for announced in self._unsorted:
            self._sorted.append((announced, audit_log.time_of(announced.action_id)))
        self._unsorted.clear()


def search_form(text: str) -> str:
    """Return a text without capitals and accents, so that "geneve" finds "Genève"."""
    if text.isascii():
        return text.lower()
    letters = unicodedata.normalize("NFKD", text.casefold())
    return "".join(letter for letter in letters if not unicodedata.combining(letter))

"""The invited members who have not yet been told of a meeting's changes, or of a cancellation."""

from collections.abc import Sequence
from typing import NamedTuple

from quorate_office.letters.meeting_changes import Passage


class Untold(NamedTuple):
    """The invited members who do not know of a meeting's changes, or of a cancellation.

    Attributes:
        name: the name of the meeting or the election.
        title: its title.
        by_mail: how many of them mail can reach.
        by_letter: how many it cannot.
        was_mailed: whether it has had any mail, and not only letters.
        changes: what is new to most of them.
    """

    name: str
    title: str
    by_mail: int
    by_letter: int
    was_mailed: bool
    changes: Sequence[Passage] = ()

    @property
    def members(self) -> int:
        """How many there are."""
        return self.by_mail + self.by_letter

"""An edition is what a mail or a letter states about a meeting: its terms and its agenda.

The cluster has only the present one. The officers' store keeps those that members were sent.
"""

import json
from dataclasses import dataclass, replace
from functools import cached_property
from hashlib import sha256
from typing import Self

from quorate_client import Meeting, MeetingVote, VoteState
from quorate_office.letters.agenda import AgendaItem
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_record.meetings import MeetingTerms, VoteDraft


@dataclass(frozen=True)
class Edition:
    """A meeting as members read it. `agenda` has the items by name, in their order."""

    terms: MeetingTerms
    agenda: dict[str, AgendaItem]

    @classmethod
    def of(cls, meeting: Meeting) -> Self:
        """Return a meeting's present edition. It lacks the keys, and who is excluded from votes."""
        numbers = vote_numbers(meeting)
        agenda = {
            item.name: AgendaItem(_as_read(item), number=numbers[item.name])
            for item in meeting.agenda
            if item.state != VoteState.ANNULLED
        }
        return cls(replace(meeting.terms, charter=b""), agenda)

    @classmethod
    def read(cls, written: str) -> Self:
        """Parse `written`."""
        terms, items = json.loads(written)
        agenda = {
            name: AgendaItem(VoteDraft.read(draft.encode()), number=number)
            for name, number, draft in items
        }
        return cls(MeetingTerms.read(terms.encode()), agenda)

    @cached_property
    def written(self) -> str:
        """The edition as JSON. Letters are not escaped, so that an erasure can search it."""
        items = [
            (name, item.number, item.draft.written.decode()) for name, item in self.agenda.items()
        ]
        return json.dumps([self.terms.written.decode(), items], ensure_ascii=False)

    @cached_property
    def digest(self) -> str:
        """A short hash of `written`."""
        return sha256(self.written.encode()).hexdigest()[:32]


def _as_read(item: MeetingVote) -> VoteDraft:
    """Return an item's draft. It names an election only once a notice can have the link to that."""
    is_unopened = item.state in {VoteState.PREPARED, VoteState.OPENING}
    return replace(item.draft, excluded=(), election="" if is_unopened else item.draft.election)

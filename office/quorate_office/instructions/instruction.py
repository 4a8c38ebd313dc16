"""One member's instruction for one vote, and how it is read from the store."""

import json
from collections.abc import Sequence
from typing import NamedTuple

from quorate_client import Meeting, MeetingVote
from quorate_counting.answers import Answer
from quorate_office.instructions.former_wordings import (
    FormerWordings,
    corrections_since,
    follow_choices,
    former_wordings_in,
)
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.store.database import Store


class Instruction(NamedTuple):
    """A member's answers in one vote. None leaves a question to the holder.

    `wording` is the digest of what the member saw. `words` keep the answers legible after a change.
    """

    wording: str
    answers: Sequence[Answer | None]
    words: Sequence[str]

    def fits(self, vote: MeetingVote | None) -> bool:
        """Return whether a vote is still worded as the member saw it."""
        return vote is not None and self.wording == wording_digest(vote.draft)

    def earlier_wording(self, vote: MeetingVote, wordings: FormerWordings) -> str:
        """Return the words that the member saw, if they are known and the vote has others now."""
        former = wordings.get(vote.name, {}).get(self.wording)
        return "" if former is None or self.fits(vote) else former.text

    def corrected(self, vote: MeetingVote | None, wordings: FormerWordings) -> "Instruction":
        """Return it for the vote's present wording, if only corrections lead there."""
        if vote is None:
            return self
        corrections = corrections_since(self.wording, vote, wordings)
        if not corrections:
            return self
        answers = self.answers
        for places in corrections:
            answers = follow_choices(vote, answers, places)
        return self._replace(wording=wording_digest(vote.draft), answers=answers)


def parse_instructions(
    stored: str, meeting: Meeting, wordings: FormerWordings
) -> dict[str, Instruction]:
    """Return a request's instructions by the name of the vote, after any corrections."""
    return {
        name: Instruction(*values).corrected(meeting.vote(name), wordings)
        for name, values in json.loads(stored).items()
    }


def read_lapsed(store: Store, meeting: Meeting) -> dict[str, list[str]]:
    """Return the votes whose meaning has changed since a member instructed, by login id."""
    wordings = former_wordings_in(store, meeting)
    sql = """SELECT login, instructions FROM meetings JOIN proxy_requests ON meeting = id
        WHERE meeting_id = ?"""
    lapsed = dict[str, list[str]]()
    for login, stored in store.query(sql, (meeting.terms.meeting_id,)):
        for name, instruction in parse_instructions(stored, meeting, wordings).items():
            vote = meeting.vote(name)
            # A secret vote takes no instructions.
            if vote and not vote.draft.secret and not instruction.fits(vote):
                lapsed.setdefault(login, []).append(name)
    return lapsed

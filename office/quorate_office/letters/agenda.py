"""A meeting's agenda, as its invitations list it."""

from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from quorate_client import Client, GetResultsOutcome, Meeting, MeetingVote, NotFound, VoteState
from quorate_counting.display import visible
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import sections
from quorate_counting.publishing.sentences import Translate
from quorate_office.agenda_numbers import vote_numbers
from quorate_office.publishing import read_publication
from quorate_record.meetings import VoteDraft


class AgendaItem(NamedTuple):
    """A vote with its result once that is published, or an item whose draft has no questions."""

    draft: VoteDraft
    publication: Publication | None = None
    number: str = ""

    def wording(self, *, is_whole: bool) -> str:
        """Return its title on one line. `is_whole`: with its questions' whole text."""
        title = _line(self.draft.title)
        if not is_whole:
            return title
        asked = " / ".join(_line(each.text) for each in self.draft.questions)
        if asked.startswith(title.removesuffix("…")):
            return asked
        return title if title.endswith(asked) else f"{title}: {asked}"

    def outcomes(self, gettext: Translate) -> list[str]:
        """Return a sentence for each question; none before the result."""
        found = sections(self.publication, gettext, _line) if self.publication else ()
        return [each.verdict.headline for each in found]


def _line(text: str) -> str:
    return visible(" ".join(text.split()))


def read_agenda(client: Client, meeting: Meeting) -> Sequence[AgendaItem]:
    """Return the items that are not annulled, in their order."""
    standing = (each for each in meeting.agenda if each.state != VoteState.ANNULLED)
    numbers = vote_numbers(meeting)
    return [AgendaItem(it.draft, _publication(client, it), numbers[it.name]) for it in standing]


def _publication(client: Client, vote: MeetingVote) -> Publication | None:
    if vote.state != VoteState.PUBLISHED:
        return None
    with suppress(NotFound):
        results = client.get_results(vote.name)
        if results.outcome == GetResultsOutcome.AVAILABLE:
            details = client.get_election_details(vote.name)
            sealed = client.get_sealed_election(vote.name, e=vote.sealed) if vote.sealed else None
            return read_publication(vote.name, results, details, sealed=sealed)
    return None

"""A meeting's agenda, as its invitations list it."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from quorate_client import Client, GetResultsOutcome, Meeting, MeetingVote, NotFound, VoteState
from quorate_counting.display import visible
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.rule_wording import describe_rules
from quorate_counting.publishing.sections import sections
from quorate_counting.publishing.sentences import Translate, display_names
from quorate_counting.questions import Question
from quorate_office.publishing import read_publication
from quorate_office.votes.advance import standing_draft
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_record.meetings import VoteDraft


class AgendaItem(NamedTuple):
    """A vote with its result once that is published, or an item whose draft has no questions."""

    draft: VoteDraft
    publication: Publication | None = None
    number: str = ""

    def wording(self, *, is_whole: bool, colon: str = ":") -> str:
        """Return the item on one line: its title, and with `is_whole` its questions' text too.

        A title that only repeats or abbreviates the questions is not given twice.
        """
        title = one_line(self.draft.title)
        if not is_whole:
            return title
        questions = " / ".join(one_line(question.text) for question in self.draft.questions)
        if questions.startswith(title.removesuffix("…")):
            return questions
        if title.endswith(questions):
            return title
        return f"{title}{colon} {questions}"

    def outcomes(self, gettext: Translate) -> list[str]:
        """Return a sentence for each question; none before the result."""
        if not self.publication:
            return []
        question_sections = sections(self.publication, gettext, one_line)
        return [
            f"{section.verdict.headline} {section.rule}".strip() for section in question_sections
        ]


def needed_majority(question: Question, gettext: Translate, weight_unit: str = "") -> list[str]:
    """Return the sentences on a question's majority; none unless it states one."""
    if not question.stated_majorities:
        return []
    majority_alone = replace(question, quorum=None, weighted=None)
    names = [one_line(name) for name in display_names(question, gettext)]
    return describe_rules(majority_alone, gettext=gettext, names=names, weight_unit=weight_unit)


def one_line(text: str) -> str:
    """Return a text with single spaces for its line breaks, and no control characters."""
    return visible(" ".join(text.split()))


def read_agenda(client: Client, meeting: Meeting) -> Sequence[AgendaItem]:
    """Return the items that are not annulled, in their order."""
    numbers = vote_numbers(meeting)
    return [
        AgendaItem(standing_draft(client, vote), _publication(client, vote), numbers[vote.name])
        for vote in meeting.agenda
        if vote.state != VoteState.ANNULLED
    ]


def _publication(client: Client, vote: MeetingVote) -> Publication | None:
    if vote.state != VoteState.PUBLISHED:
        return None
    with suppress(NotFound):
        name = vote.election
        results = client.get_results(name)
        if results.outcome == GetResultsOutcome.AVAILABLE:
            details = client.get_election_details(name)
            sealed = client.get_sealed_election(name, e=vote.sealed) if vote.sealed else None
            return read_publication(name, results, details, sealed=sealed)
    return None

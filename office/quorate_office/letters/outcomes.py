"""The outcomes of an election, or of a meeting's agenda, as mail and letters announce them."""

from collections.abc import Iterator, Sequence
from datetime import UTC, tzinfo
from typing import NamedTuple

from quorate_client import Client, Meeting, MeetingVote, SealedElection, VoteState
from quorate_counting.publishing.certificate import NamedVotes
from quorate_counting.publishing.corrections import (
    describe_corrections,
    describe_dispute,
    describe_remarks,
)
from quorate_counting.publishing.other_rounds import describe_rounds
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.question_wording import wording
from quorate_counting.publishing.sentences import Translate
from quorate_counting.publishing.totals import list_totals
from quorate_counting.publishing.turnout import describe_counting
from quorate_counting.publishing.verdict import announcement, quorum_reasons
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_office.i18n import USUAL_CONVENTIONS, Conventions, format_time, translations
from quorate_office.letters.agenda import AgendaItem, one_line
from quorate_office.letters.mailing import Mailing, local_time
from quorate_office.letters.meeting_changes import Passage
from quorate_office.letters.wording import Wording
from quorate_office.publishing import describe_irregularities, find_publication
from quorate_office.results.named_votes import describe_roll_call
from quorate_office.results.roll_call import RollCall
from quorate_office.results.rounds import with_later_rounds
from quorate_office.sealed.restored import REASON
from quorate_office.votes.agenda_numbers import amended_number, vote_numbers

FOOTER_LINES = 2
"""The first lines of `Publication.about_sealed`, the fingerprint and who held the keys."""


class ItemResult(NamedTuple):
    """An item of an ended meeting. It has a `publication` only if its result is published.

    `amends` is the number of the motion, if the item is an amendment.
    """

    number: str
    vote: MeetingVote
    publication: Publication | None = None
    sealed: SealedElection | None = None
    annulled_because: str = ""
    amends: str = ""


def describe_election(
    publication: Publication,
    language: str,
    zone: tzinfo | None = UTC,
    roll_call: RollCall | None = None,
    conventions: Conventions = USUAL_CONVENTIONS,
) -> list[str]:
    """Return paragraphs: any remarks, each question with its outcome, and the other notes."""
    gettext = translations(language, conventions).gettext
    paragraphs: list[str] = []
    # A mail that is sent again for a remark has the first one's subject, so the news comes first.
    if remarks := _remarks(publication, language, zone, conventions):
        paragraphs.append("\n".join(remarks))
    named_votes = describe_roll_call(roll_call, publication, gettext, one_line)
    for index, (question, result) in enumerate(publication.counted):
        question_text = "\n".join(one_line(line) for line in question.text.splitlines())
        outcome = _outcome(publication, question, result, gettext)
        paragraphs.append(f"{question_text}\n{outcome}".strip())
        if named_votes:
            paragraphs.append(_named_votes(named_votes[index], language))
    notes = [*publication.about_sealed[FOOTER_LINES:], *_notes(publication, gettext)]
    if last_paragraph := "\n".join(one_line(note) for note in notes):
        paragraphs.append(last_paragraph)
    return paragraphs


def _named_votes(votes: NamedVotes, language: str) -> str:
    colon = Wording(language).plain("colon")
    lines = [f"{answer}{colon} {voters}" for answer, voters in votes.lines]
    return votes.note or "\n".join([votes.heading, *lines])


def read_results(client: Client, meeting: Meeting) -> list[ItemResult]:
    """Return every item of a meeting's agenda, with what has become of it."""
    numbers = vote_numbers(meeting)
    items = [
        ItemResult(numbers[vote.name], vote, amends=amended_number(meeting, vote.name))
        for vote in meeting.agenda
    ]
    return [_with_result(client, item) for item in items]


def _with_result(client: Client, item: ItemResult) -> ItemResult:
    vote = item.vote
    if vote.state == VoteState.ANNULLED:
        return item._replace(annulled_because=client.get_election(vote.name).annulled_because)
    if vote.state != VoteState.PUBLISHED:
        return item
    sealed = client.get_sealed_election(vote.name, e=vote.sealed) if vote.sealed else None
    publication = find_publication(client, vote.name)
    if publication is not None:
        publication = with_later_rounds(client, publication)
    return item._replace(publication=publication, sealed=sealed)


def describe_results(items: Sequence[ItemResult], mailing: Mailing, language: str) -> list[Passage]:
    """Return a passage for each item. That of a counted vote links to its full result."""
    link_label = Wording(language).plain("mail.results.open")
    colon = Wording(language).plain("colon")
    gettext = translations(language, mailing.conventions).gettext
    passages: list[Passage] = []
    for item in items:
        wording = AgendaItem(item.vote.draft).wording(is_whole=True, colon=colon)
        if item.amends:
            label = gettext("Amendment to item {}").format(item.amends)
            wording = f"{label}{colon} {wording}"
        heading = f"{item.number}. {wording}"
        if item.publication is None:
            passages.append(Passage(heading, list(_without_result(item, language))))
        else:
            lines = _counted(item, item.publication, gettext)
            remarks = _remarks(item.publication, language, mailing.zone, mailing.conventions)
            link = mailing.page_url("result", item.vote.name)
            passages.append(Passage(heading, [*lines, *remarks], link, link_label))
    return passages


def _counted(item: ItemResult, publication: Publication, gettext: Translate) -> Iterator[str]:
    for question, result in publication.counted:
        if len(publication.results) > 1:
            yield one_line(question.text)
        yield _outcome(publication, question, result, gettext)
    yield from (note.text for note in describe_rounds(publication, gettext, one_line))
    if item.sealed:
        yield gettext("Secret vote") + "."
        yield from describe_irregularities(item.sealed, gettext)
    yield from map(one_line, _notes(publication, gettext))


def _without_result(item: ItemResult, language: str) -> Iterator[str]:
    gettext = translations(language).gettext
    state = item.vote.state
    if not item.vote.draft.questions:
        yield Wording(language).plain("meeting.without_vote") + "."
    elif state in {VoteState.PREPARED, VoteState.OPENING}:
        yield gettext("Not put to the vote") + "."
    elif state != VoteState.ANNULLED:
        yield gettext("No result yet") + "."
    else:
        yield gettext("Annulled") + "."
    if item.annulled_because == REASON:
        yield gettext(
            "The voting system failed, and was restored from a backup that may lack ballots."
        )
    elif item.annulled_because:
        yield one_line(item.annulled_because)


def _outcome(
    publication: Publication, question: Question, result: Result, gettext: Translate
) -> str:
    words = wording(publication, question, result, gettext, one_line)
    dispute = describe_dispute(publication, question, result, gettext)
    missed_quorum = " ".join(quorum_reasons(words)) if result.decision == "no-quorum" else ""
    lines = [announcement(words), dispute, missed_quorum, *list_totals(words)]
    return "\n".join(line for line in lines if line)


def _remarks(
    publication: Publication, language: str, zone: tzinfo | None, conventions: Conventions
) -> list[str]:
    def show_time(time_us: int) -> str:
        return format_time(local_time(time_us, zone), language, region=conventions.region)

    return describe_remarks(publication, translations(language).gettext, show_time, one_line)


def _notes(publication: Publication, gettext: Translate) -> list[str]:
    return [
        *describe_counting(publication, gettext),
        *describe_corrections(publication, gettext, name=str),
    ]

"""Renders a meeting's minutes as one page that loads nothing, to print and sign.

The outcomes come first, then the agenda with its figures, how the vote was run, and the signatures.
The lists of attendance and proxies are an annex. The hashes are on a separate sheet for auditors.
"""

from collections.abc import Sequence
from datetime import tzinfo
from enum import StrEnum
from functools import cache
from typing import NamedTuple

import jinja2

from quorate_client.validation import from_microseconds
from quorate_counting.publishing.export import TEMPLATES, page_environment
from quorate_counting.publishing.parts import Phrasing
from quorate_counting.publishing.report import Report
from quorate_counting.publishing.rule_wording import describe_quorum
from quorate_counting.publishing.sections import Section
from quorate_counting.publishing.sentences import format_weight
from quorate_counting.result import Result
from quorate_office.i18n import (
    SOURCE_LANGUAGE,
    USUAL_CONVENTIONS,
    Conventions,
    format_clock,
    format_time,
    translations,
)
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.meeting_results import ItemResult, MeetingResults, meeting_report
from quorate_office.letters.wording import Wording
from quorate_office.mail.mailings import summarise
from quorate_office.meetings.attendance import only_represented
from quorate_office.meetings.members import is_guest
from quorate_office.meetings.minutes import Minutes, VoteRecord, distinct_names
from quorate_office.meetings.minutes_amendments import describe_history
from quorate_office.meetings.minutes_notes import vote_field
from quorate_office.meetings.minutes_votes import (
    describe_annulled_hands,
    describe_taking,
    roll_call_lines,
)
from quorate_office.meetings.weighting import describe_weighting, names_weights
from quorate_office.votes.agenda_numbers import amended_number, vote_numbers


class Document(StrEnum):
    """What `write_minutes` writes. Each value is the name of its file."""

    MINUTES = "minutes"
    FOR_MEMBERS = "for-members"
    """The minutes without their annex, which has each member's number, weight and times."""
    FOR_AUDITORS = "for-auditors"


class _AgendaItem(NamedTuple):
    """An item of the agenda. `results` has a section for each question of a counted vote.

    `state` stands in place of the outcome of any other vote.
    """

    record: VoteRecord
    results: Sequence[Section]
    state: str = ""


class _Words:
    """Puts the minutes' times, numbers and votes into words. The template calls these methods."""

    def __init__(
        self, minutes: Minutes, language: str, zone: tzinfo | None, conventions: Conventions
    ) -> None:
        self._minutes = minutes
        self._language = language
        self._zone = zone
        self._first_day = from_microseconds(minutes.meeting.began_us).astimezone(zone).date()
        self.gettext = translations(language, conventions).gettext
        self._region = conventions.region
        self.number = Wording(language, conventions).number

    def moment(self, microseconds: int) -> str:
        """Format a date and time."""
        time = from_microseconds(microseconds).astimezone(self._zone)
        return format_time(time, self._language, region=self._region)

    def clock(self, microseconds: int) -> str:
        """Format a time of day, with its date unless that is the meeting's first."""
        time = from_microseconds(microseconds).astimezone(self._zone)
        if time.date() == self._first_day:
            return format_clock(time, self._language, self._region)
        return format_time(time, self._language, brief=True, region=self._region)

    def weight(self, amount: int) -> str:
        """Format a weight in the meeting's unit."""
        unit = self._minutes.meeting.terms.weight_unit
        return format_weight(amount, unit, self.gettext) if unit else self.number(amount)

    def reasons(self, section: Section, result: Result) -> list[str]:
        """Return what stands beside a vote's figures. Auditors get those of a met quorum."""
        paragraphs = [*section.caveats, *section.details]
        if not result.quorum or not result.quorum.met:
            return paragraphs
        others = [paragraph for paragraph in paragraphs if paragraph != " ".join(section.quorum)]
        return [*others, self.gettext("The quorum was met.")]

    def taking(self, record: VoteRecord) -> list[str]:
        """Return sentences on how and when a vote was taken."""
        previous = self._minutes.votes[record.number - 2] if record.number > 1 else None
        return [
            *describe_taking(record, previous, self.clock, self.gettext),
            *describe_annulled_hands(record, self.weight, self.gettext),
        ]

    def roll_call(self, record: VoteRecord, index: int) -> list[tuple[str, list[str]]]:
        """Return each answer to a question of a roll call, with the names of those who gave it."""
        has_weights = names_weights(self._minutes.meeting, record.vote)
        return roll_call_lines(record, index, self.gettext, self.holding if has_weights else None)

    def holding(self, amount: int) -> str:
        """Return a weight with the word for it."""
        has_unit = bool(self._minutes.meeting.terms.weight_unit)
        pattern = self.gettext("{} shares") if has_unit else self.gettext("weight {}")
        return pattern.format(self.weight(amount))

    def history(self, record: VoteRecord) -> list[tuple[str, str]]:
        """Return a label and a text for each step from a motion as moved to its wording as put."""
        if record.history is None:
            return []
        return describe_history(record.history, record.vote, self.gettext)

    def amends(self, record: VoteRecord) -> str:
        """Return the words that name the motion which a vote amends, or ""."""
        number = amended_number(self._minutes.meeting, record.vote.name)
        return self.gettext("Amendment to item {}").format(number) if number else ""

    def mailings(self) -> list[tuple[str, str]]:
        """Return what each mailing was, and sentences on when and how it went out."""
        gettext = self.gettext
        labels = {
            "invitation": gettext("Invitation"),
            "correction": gettext("Notice of changes"),
            "reminder": gettext("Reminder"),
            "results": gettext("Notice of the results"),
            "cancellation": gettext("Cancellation"),
        }
        lines = list[tuple[str, str]]()
        # Minutes do not report their own sending, or each member's copy could differ.
        rows = [row for row in self._minutes.mailings if row.kind in labels]
        for mailing in summarise(rows, self._zone):
            sentences = [f"{self.moment(mailing.at_us)}."] if mailing.at_us else []
            if mailing.kind == "invitation" and self._minutes.facts.invitations:
                lines.append((labels[mailing.kind], " ".join(sentences)))
                continue  # the line on the invitations has their numbers
            if mailing.mails:
                sentences.append(gettext("E-mails sent: {}.").format(self.number(mailing.mails)))
            if mailing.letters:
                letters = self.number(mailing.letters)
                sentences.append(gettext("Letters printed: {}.").format(letters))
            lines.append((labels[mailing.kind], " ".join(sentences)))
        return lines


def write_minutes(  # noqa: PLR0913 - how to write them
    minutes: Minutes,
    *,
    document: Document = Document.MINUTES,
    organisation: str = "",
    language: str = SOURCE_LANGUAGE,
    zone: tzinfo | None = None,
    links: Sequence[tuple[str, str]] = (),
    conventions: Conventions = USUAL_CONVENTIONS,
) -> bytes:
    """Return the minutes as HTML in UTF-8.

    Args:
        minutes: from `read_minutes`, in the same language.
        document: the minutes, the members' copy of them, or their sheet for auditors.
        organisation: the body that met. Without it, the minutes have a line to fill in.
        language: one of `quorate_office.i18n.LANGUAGES`.
        zone: the time zone of the times. None is this machine's.
        links: texts with their addresses, for a bar that is not printed.
        conventions: the organisation's.
    """
    meeting = minutes.meeting
    terms = meeting.terms
    words = _Words(minutes, language, zone, conventions)
    gettext = words.gettext
    # The last vote's quorum was a share of these members.
    last_presence = meeting.current.presence if meeting.current else None
    members = (last_presence or meeting.presence).members
    held = [vote for vote in meeting.votes if vote.presence and vote.opened_us]
    first_vote = min(held, key=lambda vote: vote.opened_us, default=None)
    listed = [attendee for attendee in minutes.attendance if attendee.took_part]
    came = [attendee for attendee in listed if attendee.stays]
    has_weights = (
        bool(terms.weight_unit)
        or members.weight != members.voters
        or any(attendee.member.weight != 1 for attendee in listed)
    )
    quorum: Sequence[str] = ()
    if terms.quorum:
        quorum = describe_quorum(terms.quorum, gettext=gettext, weight_unit=terms.weight_unit)

    report = _report(minutes, words, language)
    template = "minutes_auditors.html" if document is Document.FOR_AUDITORS else "minutes.html"
    page = (
        _environment()
        .get_template(template)
        .render(
            _=gettext,
            agenda=_agenda(minutes, report),
            attended=[attendee for attendee in came if not is_guest(attendee.member)],
            counted_by={
                vote.name: describe_weighting(meeting, vote, gettext) for vote in meeting.agenda
            },
            first_presence=first_vote.presence if first_vote else None,
            fingerprint=LetterElection.of_meeting(meeting.name, terms).e,
            guests=[attendee for attendee in came if is_guest(attendee.member)],
            has_numbers=any(attendee.member.member_number for attendee in listed),
            has_weights=has_weights,
            is_guest=is_guest,
            language=language,
            links=links,
            meeting=meeting,
            members=members,
            names=distinct_names(minutes.attendance, minutes.namesakes),
            notes=minutes.notes,
            officers=minutes.officers,
            only_represented=only_represented(minutes.attendance),
            organisation=organisation.strip(),
            quorum=quorum,
            report=report,
            represented=[attendee for attendee in listed if attendee.proxies],
            vote_field=vote_field,
            with_annex=document is Document.MINUTES,
            words=words,
        )
    )
    return page.encode()


def _report(minutes: Minutes, words: _Words, language: str) -> Report:
    items = [
        ItemResult(
            record.label,
            record.vote,
            record.publication,
            annulment=record.annulment,
            amends=amended_number(minutes.meeting, record.vote.name),
        )
        for record in minutes.votes
    ]
    results = MeetingResults(items, minutes.facts, minutes.corrections)
    phrasing = Phrasing(words.gettext, words.moment)
    return meeting_report(results, phrasing, language, with_wording=False)


def _agenda(minutes: Minutes, report: Report) -> list[_AgendaItem]:
    """Return the votes with their results, and the items without a vote in their places."""
    sections_of = {figures.part: figures.sections for figures in report.figures}
    headline_of = {outcome.part: outcome.headline for outcome in report.outcomes}
    items = [
        _AgendaItem(record, sections_of.get(index, ()), headline_of[index].word)
        for index, record in enumerate(minutes.votes)
    ]
    numbers = vote_numbers(minutes.meeting)
    for place, item in minutes.meeting.without_vote:
        if not item.draft.questions:  # any other has opened in advance, and is among the votes
            record = VoteRecord(0, item, label=numbers[item.name])
            items.insert(place - 1, _AgendaItem(record, results=()))
    return items


@cache
def _environment() -> jinja2.Environment:
    own_templates = jinja2.PackageLoader("quorate_office", "meetings")
    return page_environment().overlay(loader=jinja2.ChoiceLoader([own_templates, TEMPLATES]))

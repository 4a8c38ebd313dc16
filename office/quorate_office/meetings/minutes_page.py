"""Renders a meeting's minutes as one page that loads nothing, to print and sign.

The decisions come first, and end with the signatures. The lists and the hashes are an annex.
"""

from collections.abc import Sequence
from dataclasses import replace
from datetime import tzinfo
from importlib import resources

from quorate_client import MeetingState, VoteState
from quorate_client.validation import from_microseconds
from quorate_counting.publishing.corrections import describe_corrections
from quorate_counting.publishing.export import page_environment
from quorate_counting.publishing.rule_wording import describe_quorum
from quorate_counting.publishing.sections import Section, sections
from quorate_counting.publishing.sentences import format_weight
from quorate_counting.result import Result
from quorate_office.agenda_numbers import vote_numbers
from quorate_office.i18n import SOURCE_LANGUAGE, format_time, translations
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.wording import Wording
from quorate_office.meetings.attendance import only_represented
from quorate_office.meetings.members import is_guest
from quorate_office.meetings.minutes import Minutes, VoteRecord, distinct_names
from quorate_office.meetings.minutes_notes import vote_field
from quorate_office.meetings.minutes_votes import (
    describe_annulled_hands,
    describe_taking,
    roll_call_lines,
)
from quorate_office.meetings.weighting import describe_weighting
from quorate_office.sealed.restored import REASON


def write_minutes(
    minutes: Minutes,
    *,
    organisation: str = "",
    language: str = SOURCE_LANGUAGE,
    zone: tzinfo | None = None,
    links: Sequence[tuple[str, str]] = (),
) -> bytes:
    """Return the minutes as HTML in UTF-8.

    Args:
        minutes: from `read_minutes`, in the same language.
        organisation: the body that met. Without it, the minutes have a line to fill in.
        language: one of `quorate_office.i18n.LANGUAGES`.
        zone: the time zone of the times. None is this machine's.
        links: texts with their addresses, for a bar that is not printed.
    """
    meeting = minutes.meeting
    wording = Wording(language)
    gettext = translations(language).gettext
    unit = meeting.terms.weight_unit
    first_day = from_microseconds(meeting.began_us).astimezone(zone).date()

    def moment(microseconds: int) -> str:
        return format_time(from_microseconds(microseconds).astimezone(zone), language)

    def clock(microseconds: int) -> str:
        """Format a time of day, with its date unless that is the meeting's first."""
        at = from_microseconds(microseconds).astimezone(zone)
        return f"{at:%H:%M}" if at.date() == first_day else format_time(at, language, brief=True)

    def weight(amount: int) -> str:
        return format_weight(amount, unit, gettext) if unit else wording.number(amount)

    def briefly(section: Section, result: Result) -> Section:
        """Leave the figures of a quorum that was met to the annex."""
        if not result.quorum or not result.quorum.met:
            return section
        others = (each for each in section.verdict.reasons if each not in section.quorum)
        reasons = (*others, gettext("The quorum was met."))
        return replace(section, verdict=replace(section.verdict, reasons=reasons))

    def taking(record: VoteRecord) -> list[str]:
        before = minutes.votes[record.number - 2] if record.number > 1 else None
        totals = describe_annulled_hands(record, weight, gettext)
        return [*describe_taking(record, before, clock, gettext), *totals]

    labels = (
        gettext("Codes replaced: {}."),
        gettext("Members added after the meeting began: {}."),
        gettext("Members removed after the meeting began: {}."),
        gettext("Weights changed after the meeting began: {}."),
    )
    counted = zip(labels, minutes.corrections, strict=True)
    quorum = meeting.terms.quorum
    # The last vote's quorum was a share of these members.
    presence = (meeting.current and meeting.current.presence) or meeting.presence
    listed = [each for each in minutes.attendance if each.stays or each.proxies]
    records = list(minutes.votes)
    numbers = vote_numbers(meeting)
    for place, item in meeting.without_vote:
        records.insert(place - 1, VoteRecord(0, item, label=numbers[item.name]))
    source = resources.files(__package__ or "").joinpath("minutes.html").read_text("utf-8")
    template = page_environment().from_string(source)
    return template.render(
        _=gettext,
        attended=[each for each in listed if each.stays and not is_guest(each.member)],
        briefly=briefly,
        clock=clock,
        corrections=[label.format(wording.number(count)) for label, count in counted if count],
        corrections_of=lambda publication: describe_corrections(publication, gettext, moment),
        counted_by={it.name: describe_weighting(meeting, it, gettext) for it in meeting.votes},
        fingerprint=LetterElection.of_meeting(meeting.name, meeting.terms).e,
        guests=[each for each in listed if each.stays and is_guest(each.member)],
        has_ended=meeting.state == MeetingState.ENDED,
        has_numbers=any(each.member.member_number for each in listed),
        has_weights=bool(unit)
        or presence.members.weight != presence.members.voters
        or any(each.member.weight != 1 for each in listed),
        is_guest=is_guest,
        language=language,
        links=links,
        meeting=meeting,
        restore_reason=REASON,
        members=presence.members,
        moment=moment,
        names=distinct_names(minutes.attendance),
        notes=minutes.notes,
        number=wording.number,
        officers=minutes.officers,
        only_represented=only_represented(minutes.attendance),
        organisation=organisation.strip(),
        quorum=describe_quorum(quorum, gettext=gettext, weight_unit=unit) if quorum else (),
        represented=[each for each in listed if each.proxies],
        roll_call_lines=lambda record, at: roll_call_lines(record, at, gettext),
        states=VoteState,
        taking=taking,
        unit=unit,
        vote_field=vote_field,
        votes=[
            (each, sections(each.publication, gettext) if each.publication else ())
            for each in records
        ],
        weight=weight,
    ).encode()

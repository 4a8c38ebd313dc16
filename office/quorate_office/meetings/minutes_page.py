"""Renders a meeting's minutes as one page that loads nothing, to print and sign."""

from datetime import tzinfo
from importlib import resources

from quorate_client import MeetingState, VoteState
from quorate_client.validation import from_microseconds
from quorate_counting.publishing.corrections import describe_corrections
from quorate_counting.publishing.export import page_environment
from quorate_counting.publishing.rules import describe_quorum
from quorate_counting.publishing.sections import sections
from quorate_office.i18n import SOURCE_LANGUAGE, format_time, translations
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.wording import Wording
from quorate_office.meetings.minutes import Minutes, distinct_names
from quorate_office.meetings.weighting import describe_weighting


def write_minutes(
    minutes: Minutes,
    *,
    organisation: str = "",
    language: str = SOURCE_LANGUAGE,
    zone: tzinfo | None = None,
) -> bytes:
    """Return the minutes as HTML in UTF-8.

    Args:
        minutes: from `read_minutes`, in the same language.
        organisation: the body that met. Without it, the minutes have a line to fill in.
        language: one of `quorate_office.i18n.LANGUAGES`.
        zone: the time zone of the times. None is this machine's.
    """
    meeting, wording, gettext = minutes.meeting, Wording(language), translations(language).gettext
    first_day = from_microseconds(meeting.began_us).astimezone(zone).date()

    def moment(microseconds: int) -> str:
        return format_time(from_microseconds(microseconds).astimezone(zone), language)

    def clock(microseconds: int) -> str:
        """Format a time of day, with its date unless that is the meeting's first."""
        at = from_microseconds(microseconds).astimezone(zone)
        return f"{at:%H:%M}" if at.date() == first_day else format_time(at, language, brief=True)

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
    source = resources.files(__package__ or "").joinpath("minutes.html").read_text("utf-8")
    template = page_environment().from_string(source)
    return template.render(
        _=gettext,
        attended=[each for each in listed if each.stays],
        clock=clock,
        corrections=[label.format(wording.number(count)) for label, count in counted if count],
        corrections_of=lambda publication: describe_corrections(publication, gettext, moment),
        counted_by={it.name: describe_weighting(meeting, it, gettext) for it in meeting.votes},
        fingerprint=LetterElection.of_meeting(meeting.name, meeting.terms).e,
        has_ended=meeting.state == MeetingState.ENDED,
        has_numbers=any(each.member.member_number for each in listed),
        has_weights=presence.members.weight != presence.members.voters
        or any(each.member.weight != 1 for each in listed),
        language=language,
        meeting=meeting,
        members=presence.members,
        moment=moment,
        names=distinct_names(minutes.attendance),
        number=wording.number,
        officers=minutes.officers,
        organisation=organisation.strip(),
        quorum=describe_quorum(quorum, gettext=gettext) if quorum else (),
        represented=[each for each in listed if each.proxies],
        states=VoteState,
        votes=[
            (each, sections(each.publication, gettext) if each.publication else ())
            for each in minutes.votes
        ],
    ).encode()

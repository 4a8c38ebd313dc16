"""A short mail about a proxy, to the member who gives it or to its holder."""

import time
from collections.abc import Sequence
from dataclasses import replace

from quorate_client import Meeting, MeetingState
from quorate_client.validation import from_microseconds
from quorate_office.i18n import translations
from quorate_office.letters.wording import Wording
from quorate_office.mail.message import Mail, one_line
from quorate_office.organisation.settings import Organisation
from quorate_office.relay.turn_mail import compose_note
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.languages import language_of

_FORGOTTEN_AFTER_S = 24 * 3600


class ProxyMail:
    """One mail to a person. `gettext` translates into their language."""

    def __init__(
        self, directory: Directory, organisation: Organisation, meeting: Meeting, person: Member
    ) -> None:
        self._meeting = meeting
        self._person = person
        language = language_of(directory.codes, person.login_id) or organisation.language
        self._sender = replace(organisation, language=language)
        self.gettext = translations(language, self._sender.conventions).gettext

    def compose(self, subject: str, sentences: Sequence[str]) -> Mail:
        """Return the mail. `subject` has a place for the meeting's `title`."""
        sender = self._sender
        terms = self._meeting.terms
        wording = Wording(sender.language)
        paragraphs = [wording.plain("mail.greeting", name=self._person.display_name), *sentences]
        if terms.starts_us and not self._meeting.began_us:
            when = sender.format_time(from_microseconds(terms.starts_us))
            paragraphs.append(wording.plain("meeting.starts", starts=when))
        if sender.contact:
            paragraphs.append(self.gettext("Contact: %(contact)s") % {"contact": sender.contact})

        title = one_line(terms.title)
        lines = [one_line(text) for text in paragraphs if text]
        mail = compose_note(sender, subject % {"title": title}, title, lines)
        return mail._replace(to=self._person.email)


def is_over(meeting: Meeting) -> bool:
    """Return whether a meeting has ended, or was to begin so long ago that it must be over."""
    start_s = max(meeting.began_us, meeting.terms.starts_us) / 1e6
    return meeting.state == MeetingState.ENDED or 0 < start_s < time.time() - _FORGOTTEN_AFTER_S

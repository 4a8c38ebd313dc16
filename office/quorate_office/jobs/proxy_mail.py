"""A short mail about a proxy, to the member who gives it or to its holder."""

import time
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from quorate_client import Meeting
from quorate_client.validation import from_microseconds
from quorate_office.i18n import translations
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.wording import Wording
from quorate_office.mail import Mailer
from quorate_office.mail.message import one_line
from quorate_office.mail.queue import MailQueue
from quorate_office.relay.turn_mail import compose_note
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.languages import language_of


class ProxyMail:
    """One mail to a person who has an address. `gettext` translates into their language."""

    def __init__(
        self, directory: Directory, mailer: Mailer, meeting: Meeting, person: Member
    ) -> None:
        self._mailer = mailer
        self._meeting = meeting
        self._person = person
        language = language_of(directory.codes, person.login_id) or mailer.organisation.language
        self._sender = replace(mailer.organisation, language=language)
        self.gettext = translations(language, self._sender.shares_word).gettext

    def send(self, subject: str, sentences: Sequence[str]) -> None:
        """Send it at once. `subject` has a place for the meeting's `title`. Raises LocalError."""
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
        about = LetterElection.of_meeting(self._meeting.name, terms)
        self._mailer.send_one(mail._replace(to=self._person.email), about)


def can_send_now(folder: Path, mailer: Mailer) -> bool:
    """Return whether the mail account has its login, and is within its rate and daily limit."""
    account = mailer.organisation.mail
    now = time.time()
    with MailQueue.open(folder, create=False) as queue:
        sent_times = queue.handovers(now, account.daily_limit or 1)
    if account.rate and sent_times and now < sent_times[-1] + 60 / account.rate:
        return False
    if 0 < account.daily_limit <= len(sent_times):
        return False
    return not mailer.lacks_login()

"""The job that settles requests for proxies, and tells each member where theirs stands.

A mail has no instruction and no code. It is noted after it is sent, so a kill may repeat one.
"""

import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from quorate_client import Client, LocalError, Meeting, NotFound
from quorate_office.i18n import translations
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.wording import Wording
from quorate_office.mail import Mailer
from quorate_office.mail.message import one_line
from quorate_office.mail.queue import MailQueue
from quorate_office.meetings import proxy_requests
from quorate_office.meetings.absence import describe_request
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.proxy_requests import NOT_SENT, Request
from quorate_office.relay.turn_mail import compose_note
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.languages import language_of

POLL_S = 3
RETRY_S = 300
MAX_ATTEMPTS = 24
"""Each further pause is longer by RETRY_S."""
_MAILS_PER_TURN = 10


def follow_up(folder: Path, connect: Callable[[], Client], mailer: Callable[[], Mailer]) -> None:
    """Do what is due. One desk at a time calls this."""
    for name in proxy_requests.meetings_with_requests(folder):
        with connect() as client, suppress(NotFound):
            meeting, requests = proxy_requests.settle(client, folder, name)
            due = [each for each in requests.values() if 0 < each.mail_due <= time.time()]
            for request in due[:_MAILS_PER_TURN]:
                if _has_room(folder, sender := mailer()):
                    directory = Directory(client, open_codes(sender.codes, background=True))
                    _tell(directory, sender, meeting, request)


def _has_room(folder: Path, mailer: Mailer) -> bool:
    account = mailer.organisation.mail
    now = time.time()
    with MailQueue.open(folder, create=False) as queue:
        sent = queue.handovers(now, account.daily_limit or 1)
    is_early = account.rate and sent and now < sent[-1] + 60 / account.rate
    return not (is_early or 0 < account.daily_limit <= len(sent) or mailer.lacks_login())


def _tell(directory: Directory, mailer: Mailer, meeting: Meeting, request: Request) -> None:
    members = MeetingMembers(directory, meeting.terms, guests=True)
    due = float(NOT_SENT)
    member = members.get(request.member)
    if member and member.email and mailer.has_account(meeting.terms.groups):
        language = language_of(directory.codes, request.login) or mailer.organisation.language
        gettext = translations(language).gettext
        title = one_line(meeting.terms.title)
        holders = (each.holder for each in meeting.proxies if each.member == request.member)
        holder = next((it.display_name for it in map(members.get, holders) if it), "")
        contact = mailer.organisation.contact
        texts = [
            Wording(language).plain("mail.greeting", name=member.display_name),
            *describe_request(request, holder, gettext),
            gettext("If that is wrong, tell the election officers."),
            contact and gettext("Contact: %(contact)s") % {"contact": contact},
        ]
        sender = replace(mailer.organisation, language=language)
        subject = gettext("Your proxy: %(title)s") % {"title": title}
        mail = compose_note(sender, subject, title, [*map(one_line, filter(None, texts))])
        try:
            about = LetterElection.of_meeting(meeting.name, meeting.terms)
            mailer.send_one(mail._replace(to=member.email), about)
            due = 0
        except LocalError:  # the reply may quote the address, so it is not logged
            if request.mails < MAX_ATTEMPTS:
                due = time.time() + RETRY_S * (request.mails + 1)

    def note(now: Request) -> Request:
        is_told = (now.state, now.at_us, now.card) == (request.state, request.at_us, request.card)
        return now._replace(mails=now.mails + 1, mail_due=due if is_told else now.mail_due)

    folder = directory.store.folder
    proxy_requests.change_requests(directory.client, folder, meeting, {request.member: note})

"""The background job for absent members' proxy requests.

It brings the requests in step with their meeting, and mails each member the state of theirs. A
mail contains no voting instruction and no code. It is recorded after it is sent, so a crash in
between may send it twice.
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
"""The pause after a failed mail. Each further pause is longer by this much."""
MAX_ATTEMPTS = 24
_MAILS_PER_TURN = 10


def follow_up(folder: Path, connect: Callable[[], Client], mailer: Callable[[], Mailer]) -> None:
    """Settle all requests, and send the mails that are due. One desk at a time calls this."""
    for name in proxy_requests.meetings_with_requests(folder):
        with connect() as client, suppress(NotFound):
            meeting, requests = proxy_requests.settle(client, folder, name)
            due = [request for request in requests.values() if 0 < request.mail_due <= time.time()]
            for request in due[:_MAILS_PER_TURN]:
                sender = mailer()
                if _can_send_now(folder, sender):
                    directory = Directory(client, open_codes(sender.codes, background=True))
                    _notify_member(directory, sender, meeting, request)


def _can_send_now(folder: Path, mailer: Mailer) -> bool:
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


def _notify_member(
    directory: Directory, mailer: Mailer, meeting: Meeting, request: Request
) -> None:
    """Mail a member the state of their request, and record the attempt."""
    next_due = _send_mail(directory, mailer, meeting, request)

    def record_attempt(current: Request) -> Request:
        counted = current._replace(mails=current.mails + 1)
        if _version(current) != _version(request):
            return counted  # it has changed meanwhile, so another mail is due
        return counted._replace(mail_due=next_due)

    changes = {request.member: record_attempt}
    proxy_requests.change_requests(directory.client, directory.store.folder, meeting, changes)


def _version(request: Request) -> tuple[str, int, int]:
    return request.state, request.at_us, request.card


def _send_mail(directory: Directory, mailer: Mailer, meeting: Meeting, request: Request) -> float:
    """Send the mail. Return the request's new `mail_due`: 0, the time of a retry, or NOT_SENT."""
    members = MeetingMembers(directory, meeting.terms, guests=True)
    member = members.get(request.member)
    if not (member and member.email and mailer.has_account(meeting.terms.groups)):
        return NOT_SENT

    language = language_of(directory.codes, request.login) or mailer.organisation.language
    gettext = translations(language).gettext
    paragraphs = [
        Wording(language).plain("mail.greeting", name=member.display_name),
        *describe_request(request, _holder_name(members, meeting, request.member), gettext),
        gettext("If that is wrong, tell the election officers."),
    ]
    if contact := mailer.organisation.contact:
        paragraphs.append(gettext("Contact: %(contact)s") % {"contact": contact})
    title = one_line(meeting.terms.title)
    subject = gettext("Your proxy: %(title)s") % {"title": title}
    sender = replace(mailer.organisation, language=language)
    mail = compose_note(sender, subject, title, [one_line(text) for text in paragraphs if text])

    try:
        about = LetterElection.of_meeting(meeting.name, meeting.terms)
        mailer.send_one(mail._replace(to=member.email), about)
    except LocalError:  # the reply may quote the address, so it is not logged
        if request.mails >= MAX_ATTEMPTS:
            return NOT_SENT
        return time.time() + RETRY_S * (request.mails + 1)
    return 0


def _holder_name(members: MeetingMembers, meeting: Meeting, member_number: int) -> str:
    """Return the name of the person who holds a member's proxy, or ""."""
    for proxy in meeting.proxies:
        if proxy.member == member_number and (holder := members.get(proxy.holder)):
            return holder.display_name
    return ""

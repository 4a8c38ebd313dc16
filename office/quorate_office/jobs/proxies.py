"""The background job for absent members' proxy requests.

It brings the requests in step with their meeting, and mails each member the state of theirs. A
mail contains no voting instruction and no code. It is recorded after it is sent, so a crash in
between may send it twice.
"""

import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from quorate_client import Client, LocalError, Meeting, NotFound
from quorate_office.jobs.proxy_mail import ProxyMail, can_send_now
from quorate_office.mail import Mailer
from quorate_office.meetings import proxy_requests
from quorate_office.meetings.absence import describe_request
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.proxy_requests import NOT_SENT, Request
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.directory import Directory

POLL_S = 3
RETRY_S = 300
"""The pause after a failed mail. Each further pause is longer by this much."""
MAX_ATTEMPTS = 24
MAILS_PER_TURN = 10


def follow_up(folder: Path, connect: Callable[[], Client], mailer: Callable[[], Mailer]) -> None:
    """Settle all requests, and send the mails that are due. One desk at a time calls this."""
    for name in proxy_requests.meetings_with_requests(folder):
        with connect() as client, suppress(NotFound):
            meeting, requests = proxy_requests.settle(client, folder, name)
            due = [request for request in requests.values() if 0 < request.mail_due <= time.time()]
            for request in due[:MAILS_PER_TURN]:
                sender = mailer()
                if can_send_now(folder, sender):
                    directory = Directory(client, open_codes(sender.codes, background=True))
                    _notify_member(directory, sender, meeting, request)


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

    mail = ProxyMail(directory, mailer, meeting, member)
    gettext = mail.gettext
    sentences = [
        *describe_request(request, _holder_name(members, meeting, request.member), gettext),
        gettext("If that is wrong, tell the election officers."),
    ]
    try:
        mail.send(gettext("Your proxy: %(title)s"), sentences)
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

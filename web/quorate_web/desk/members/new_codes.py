"""Sends members their invitations again after their codes were replaced."""

import logging
from collections.abc import Collection

from quorate_client import Client, QuorateError
from quorate_office.mail import Kind, Request
from quorate_office.roll.cards import unended_meetings
from quorate_web.desk.mail.mail_state import mailer_for, sender_of
from quorate_web.desk.paging import CURRENT, PAGE_SIZE
from quorate_web.desk.state import DeskSite

log = logging.getLogger(__name__)


async def send_new_codes(desk: DeskSite, logins: Collection[str]) -> bool:
    """Start to resend the current invitations that are out. Returns whether there are any.

    A failure is only logged: the codes are in force, and the mail's page lists them as unsent.
    """
    try:
        requests = await desk.run(lambda client: _requests(client, desk, logins))
        for request in requests:
            sender_of(desk).start(request)
    except QuorateError as error:
        log.warning("new codes were not sent: %s", error.code)
        return False
    return bool(requests)


def _requests(client: Client, desk: DeskSite, logins: Collection[str]) -> list[Request]:
    elections = client.list_elections(page_size=PAGE_SIZE)
    current = [(e.name, list(e.groups)) for e in elections if e.state in CURRENT and not e.meeting]
    current += [(each.name, list(each.groups)) for each in unended_meetings(client)]
    requests = list[Request]()
    for name, groups in current:
        mailer = mailer_for(desk, groups)
        if any(batch.kind == Kind.INVITATION for batch in mailer.batches(name)):
            letters = mailer.plan(client, Request(name, Kind.INVITATION)).audience.letters
            if due := tuple(each.name for each in letters if each.email and each.name in logins):
                requests.append(Request(name, Kind.INVITATION, resend=due))
    return requests

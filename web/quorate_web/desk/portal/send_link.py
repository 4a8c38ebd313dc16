"""The form "Send my link again". `quorate_office.mail.link_requests` has its rules."""

import asyncio
import time
from dataclasses import dataclass

from starlette.responses import Response

from quorate_client import LocalError
from quorate_common.logs import once_a_minute
from quorate_office.mail.link_requests import (
    MEMBER_GAP_S,
    MEMBER_MAILS_PER_DAY,
    Answer,
    take_request,
)
from quorate_office.organisation.mail_account import parse_email
from quorate_office.organisation.settings import Organisation
from quorate_web.desk.portal.request import BUSY, Visit, portal_page
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

ANSWER_S = 0.3
"""No request is confirmed sooner, so that the time hides whether the desk is busy with another."""
MAX_WAITING = 32
MAX_ADDRESS_CHARS = 254
_INVALID = lazy("Enter one e-mail address, such as ada@example.org.")
_NO_MAIL = lazy("We cannot send e-mail from here. Please ask the election officers for your link.")
_LIMITS = {
    Answer.CLIENT_LIMIT: lazy(
        "Too many links were asked for from your network. Please try again in an hour, or ask the "
        "election officers."
    ),
    Answer.TOTAL_LIMIT: lazy(
        "Too many links were asked for today. Please ask the election officers for yours."
    ),
}


class _Queue:
    """Requests take turns, so that they occupy one of the desk's threads at most."""

    def __init__(self) -> None:
        self.lock = asyncio.Lock()
        self.waiting = 0
        self.log = once_a_minute(__name__)


@dataclass(frozen=True, kw_only=True)
class SendLinkPage(Page):
    """The form that asks for the member's address."""

    template = "desk/portal/send_link.html"

    typed: str
    error: Text | None


@dataclass(frozen=True, kw_only=True)
class SentPage(Page):
    """The confirmation, with the limits on mails to one member."""

    template = "desk/portal/sent.html"

    mails_per_day: int = MEMBER_MAILS_PER_DAY
    gap_minutes: int = MEMBER_GAP_S // 60


@portal_page
async def form(visit: Visit) -> Response:
    """Ask for the address."""
    return _form(visit)


def _form(visit: Visit, status: int = 200, error: Text | None = None, typed: str = "") -> Response:
    return visit.render_page(SendLinkPage(typed=typed[:MAX_ADDRESS_CHARS], error=error), status)


@portal_page
async def ask(visit: Visit) -> Response:
    """Queue a request. Every well-formed address gets the same answer."""
    async with visit.request.form(max_files=0, max_fields=10) as fields:
        typed = str(fields.get("email", "")).strip()
    try:
        parse_email(typed)
    except LocalError:
        return _form(visit, 422, _INVALID, typed)
    folder = visit.desk.folder
    queue = visit.desk.state.of(_Queue)
    if queue.waiting >= MAX_WAITING:
        return _form(visit, 503, BUSY, typed)

    def take() -> Answer | None:
        if not Organisation.load(folder).mail.is_set_up:
            return None
        return take_request(folder, typed, visit.client, time.time())

    confirm_at = time.monotonic() + ANSWER_S
    queue.waiting += 1
    try:
        async with queue.lock:
            answer = await asyncio.to_thread(take)
    except LocalError as error:
        queue.log.warning(f"the portal cannot take requests: {error}")  # noqa: G004 - it takes no arguments
        return _form(visit, 503, BUSY, typed)
    finally:
        queue.waiting -= 1
    if answer is None:
        return _form(visit, 503, _NO_MAIL, typed)
    if answer != Answer.TAKEN:
        return _form(visit, 429, _LIMITS[answer], typed)
    await asyncio.sleep(confirm_at - time.monotonic())
    return redirect(f"{visit.root}/sent", language=visit.language)


@portal_page
async def sent(visit: Visit) -> Response:
    """Say what happens next."""
    return visit.render_page(SentPage())

"""Helpers for all desk views of a meeting: finding it, rendering it, and reporting on an action.

These pages keep themselves up to date, so an action always leads back to the live page. Its
outcome travels there as a notice, which is shown once.
"""

import secrets
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import wraps
from typing import NamedTuple, TypeVar

from starlette.responses import Response

from quorate_client import LocalError, Meeting
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.refusals import MeetingRefused
from quorate_web.desk.fields import FieldError
from quorate_web.desk.refusals import ACTION_ERRORS, describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import keep_recent
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import Endpoint, redirect

T = TypeVar("T")
_REFUSALS: Mapping[str, Text] = {outcome.name: text for outcome, text in ACTION_ERRORS.items()} | {
    "DRAFT_CHANGED": lazy("Somebody has changed this since you saw it. Check it again."),
    "DRAFT_NOT_FOUND": lazy("This vote has been deleted."),
}
"""By the outcome's name, since actions and check-ins have separate enums with the same names."""


class Notice(NamedTuple):
    """The outcome of an action, for the page that follows."""

    tone: str
    """One of "good", "info", "warn" and "bad"."""
    texts: Sequence[Text]
    """The title, and then the paragraphs."""
    sheet: str = ""
    """The text of a key's sheet that was refused, so that the officer need not type it again."""
    letter_for: str = ""
    """The login id of a member whose letter the page offers to print."""
    by_heads: str = ""
    """The name of a vote that the page offers to count by heads."""


@dataclass(frozen=True, kw_only=True)
class MeetingPage(Page):
    """A page with a meeting's heading and tabs. `show` fills in the notice."""

    meeting: Meeting
    notice: Notice | None = None


@dataclass(frozen=True, kw_only=True)
class MeetingFormPage(MeetingPage):
    """A meeting's page with a form: the values to show in it, and their errors."""

    filled: FormFields
    errors: Sequence[FieldError] = ()


class _Notices(dict[str, Notice]):
    """The notices that no page has shown yet, by the key in its address."""


def refusal_text(error: MeetingRefused | LocalError) -> Text:
    """Return the desk's wording of a refusal."""
    if isinstance(error, LocalError):
        return describe_error(error)
    if error.because:
        return error_text(error.because)
    return _REFUSALS.get(error.outcome.name) or error_text(error.outcome.name)


def meeting_name(ctx: DeskContext) -> str:
    """Return the name of the meeting that the form or the address is about."""
    return ctx.form.value("name") or ctx.query("name")


async def read_meeting(ctx: DeskContext, *, numbers: bool = False) -> Meeting:
    """Return the request's meeting. Raises NotFound."""
    return await ctx.client.get_meeting(meeting_name(ctx), numbers=numbers)


async def with_members(
    ctx: DeskContext, meeting: Meeting, work: Callable[[MeetingMembers], T]
) -> T:
    """Run `work` with the meeting's members in a thread, and return its result."""
    return await ctx.desk.members(lambda directory: work(MeetingMembers(directory, meeting.terms)))


async def read_names(
    ctx: DeskContext, meeting: Meeting, numbers: Collection[int]
) -> dict[int, str]:
    """Return the names of the members who have these numbers."""
    if not numbers:
        return {}
    return await with_members(ctx, meeting, lambda members: members.names(numbers))


def show(ctx: DeskContext, page: MeetingPage, status: int = 200) -> Response:
    """Respond with a page about a meeting, and with the notice that the address names."""
    notice = ctx.desk.state.of(_Notices).pop(ctx.query("notice"), None)
    return ctx.render_page(replace(page, notice=notice), status)


def show_form(ctx: DeskContext, page: MeetingFormPage) -> Response:
    """Like `show`, with the status 422 if the form has errors."""
    return show(ctx, page, 422 if page.errors else 200)


def back_to(
    ctx: DeskContext, path: str, tone: str = "", texts: Sequence[Text] = (), *, name: str = ""
) -> Response:
    """Redirect to a page of a meeting, by default the request's. It shows the texts in a notice."""
    # After a refusal, the page shows the typed key sheet again.
    sheet = ctx.form.value("sheet") if tone == "bad" else ""
    return with_notice(ctx, path, Notice(tone, texts, sheet), name=name)


def with_notice(ctx: DeskContext, path: str, notice: Notice, *, name: str = "") -> Response:
    """Like `back_to`, for any notice. One without texts is not shown."""
    key = ""
    if notice.texts:
        key = secrets.token_urlsafe(9)
        keep_recent(ctx.desk.state.of(_Notices), key, notice)
    return redirect(path, name=name or meeting_name(ctx), notice=key)


def after_saving(ctx: DeskContext, warnings: Sequence[str], name: str = "") -> Response:
    """Redirect to the chair's page, with the nodes' warnings about what was saved."""
    texts = [lazy("Please check"), *map(error_text, warnings)] if warnings else []
    return back_to(ctx, "/meeting", "warn", texts, name=name)


Action = Callable[[DeskContext], Awaitable[Response | None]]


def meeting_action(path: str) -> Callable[[Action], Endpoint]:
    """Make an endpoint of an action.

    If the action returns no response, or is refused, the endpoint redirects to `path`.
    """

    def decorate(action: Action) -> Endpoint:
        @wraps(action)
        async def view(ctx: DeskContext) -> Response:
            try:
                return await action(ctx) or back_to(ctx, path)
            except (MeetingRefused, LocalError) as error:
                return back_to(ctx, path, "bad", [lazy("That was not done"), refusal_text(error)])

        return desk_page(view)

    return decorate

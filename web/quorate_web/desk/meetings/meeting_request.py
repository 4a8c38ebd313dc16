"""What the desk's views of a meeting share: finding it, and reporting on an action.

These pages keep themselves up to date, so an action always leads back to the live page. Its
outcome travels there as a notice, which is shown once.
"""

import secrets
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from functools import wraps
from typing import NamedTuple, TypeVar

from starlette.responses import Response

from quorate_client import LocalError, Meeting
from quorate_office.meetings.exclusions import Review
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.roll.credentials import CodeList
from quorate_web.desk.refusals import ACTION_ERRORS, DeskError, describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.desk.state import keep_recent
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import Endpoint, redirect

T = TypeVar("T")
_REFUSALS: Mapping[str, Text] = {each.name: text for each, text in ACTION_ERRORS.items()} | {
    "DRAFT_CHANGED": lazy("Somebody has changed this since you saw it. Check it again."),
    "DRAFT_NOT_FOUND": lazy("This vote has been deleted."),
}
"""By name, since check-ins have outcomes of the same names."""


class Notice(NamedTuple):
    """The outcome of an action, for the page that follows: a title, and paragraphs.

    `sheet` is the text of a key's sheet, so that the officer need not type it again.
    `letter_for` is the login id of a member whose letter the page offers.
    `by_heads` is the name of a vote that the page offers to count by heads.
    """

    tone: str
    texts: Sequence[Text]
    sheet: str = ""
    letter_for: str = ""
    by_heads: str = ""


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
    return await with_members(ctx, meeting, lambda it: it.names(numbers)) if numbers else {}


def letters_of(ctx: DeskContext) -> CodeList | None:
    """Return the code list if it can be read, in a thread. The chair can do without it."""
    with suppress(LocalError):
        return ctx.desk.codes()
    return None


class _UnseenProxiesError(LocalError):
    """The chair has not been shown every member who would lose their vote."""

    def __init__(self, lost: Iterable[str]) -> None:
        super().__init__("the vote is not open")
        self.texts = [error_text(each) for each in lost]


def review_of(ctx: DeskContext) -> Review:
    """Return the check that the form's page has named everybody whose proxy is excluded."""

    def review(lost: Mapping[int, str]) -> None:
        if not set(map(str, lost)) <= set(ctx.form.value("lost").split()):
            raise _UnseenProxiesError(lost.values())

    return review


def refusal_texts(error: MeetingRefused | LocalError) -> list[Text]:
    """Like `refusal_text`, for a refusal that may have several reasons."""
    return error.texts if isinstance(error, _UnseenProxiesError) else [refusal_text(error)]


def require_confirmed(ctx: DeskContext) -> None:
    """Raise DeskError unless the confirmation box is ticked."""
    if not confirmed(ctx):
        raise DeskError(lazy("Tick the box to confirm. This cannot be undone."))


def show(
    ctx: DeskContext, template: str, meeting: Meeting, status: int = 200, **variables: object
) -> Response:
    """Respond with a page about a meeting, and with the notice that the address names."""
    notice = ctx.desk.state.of(_Notices).pop(ctx.query("notice"), None)
    return ctx.render_desk(
        f"meetings/{template}", status, meeting=meeting, notice=notice, **variables
    )


def back_to(
    ctx: DeskContext, path: str, tone: str = "", texts: Sequence[Text] = (), *, name: str = ""
) -> Response:
    """Lead to a page of a meeting, by default the request's. It shows the texts in a notice."""
    notice = Notice(tone, texts, ctx.form.value("sheet") * (tone == "bad"))
    return with_notice(ctx, path, notice, name=name)


def with_notice(ctx: DeskContext, path: str, notice: Notice, *, name: str = "") -> Response:
    """Like `back_to`, for any notice. One without texts is not shown."""
    key = secrets.token_urlsafe(9) if notice.texts else ""
    if key:
        keep_recent(ctx.desk.state.of(_Notices), key, notice)
    return redirect(path, name=name or meeting_name(ctx), notice=key)


def after_saving(ctx: DeskContext, warnings: Sequence[str], name: str = "") -> Response:
    """Lead to the chair's page, with the nodes' warnings about what was saved."""
    texts = [lazy("Please check"), *map(error_text, warnings)] if warnings else []
    return back_to(ctx, "/meeting", "warn", texts, name=name)


Action = Callable[[DeskContext], Awaitable[Response | None]]


def meeting_action(path: str) -> Callable[[Action], Endpoint]:
    """Make an endpoint of an action. It leads to `path` unless it responds, also if refused."""

    def decorate(action: Action) -> Endpoint:
        @wraps(action)
        async def view(ctx: DeskContext) -> Response:
            try:
                return await action(ctx) or back_to(ctx, path)
            except (MeetingRefused, LocalError) as error:
                return back_to(ctx, path, "bad", [lazy("That was not done"), *refusal_texts(error)])

        return desk_page(view)

    return decorate

"""Desk views for marking members. A scanned text may be a code, so it is posted and never shown."""

import secrets
from collections.abc import Callable
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import ActionOutcome, LocalError, NotDone, Unknown
from quorate_office.paper import Poll, counting, marking
from quorate_office.paper.marking import Marked, Person
from quorate_web.desk.meetings.scanner import allow_camera
from quorate_web.desk.paper.paper_request import poll_name, show, with_poll
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.desk.state import keep_recent
from quorate_web.server.forms import form_value
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

MAX_SEARCH_CHARS = 1000


class Answer(NamedTuple):
    """What became of a mark, or why none was tried."""

    marked: Marked | None
    problem: Text | None = None


class _Answers(dict[str, Answer]):
    """Those that no page has shown yet. Each is shown once, so a reload allows no second paper."""


class _OpenAttempts(dict[str, bytes]):
    """The attempts whose outcome is unknown. Scanning the member again repeats theirs."""


@desk_page
async def page(ctx: DeskContext) -> Response:
    """Show the search, the members who match it, and the answer to the last mark."""
    wanted = ctx.query("q").strip()[:MAX_SEARCH_CHARS]

    answer = ctx.own.of(_Answers).get(ctx.query("answer"))
    done = answer.marked if answer else None
    just_marked = [done.person] if done and done.outcome == ActionOutcome.DONE else []

    def read(poll: Poll) -> tuple[Poll, list[Person], dict[int, int], bool, str | None]:
        found = marking.search(poll, wanted) if wanted and poll.is_marking else []
        marked = {each.number: each.at_us for each in poll.marks} if found else {}
        is_first = poll.is_marking and not (wanted or ctx.query("answer"))
        takers = just_marked or [it for it in found if len(found) == 1 and it.number not in marked]
        warning = marking.secrecy_warning(poll, takers)
        return poll, found, marked, is_first and counting.may_lack_marks(poll), warning

    poll, found, marked, may_lack_marks, warning = await with_poll(ctx, read)
    if not (poll.is_marking or poll.is_over):
        return redirect("/paper/print", name=poll.name)
    response = show(
        ctx,
        "mark.html",
        poll,
        answer=ctx.own.of(_Answers).pop(ctx.query("answer"), None),
        found=found[: marking.MAX_FOUND],
        has_more=len(found) > marking.MAX_FOUND,
        marked=marked,
        may_lack_marks=may_lack_marks,
        wanted=wanted,
        warning=warning and error_text(warning),
    )
    return allow_camera(response)


@offline_page
async def find(ctx: DeskContext) -> Response:
    """Mark the member whose code was scanned. Any other text is searched for."""
    text = form_value(ctx.filled, "q").strip()[:MAX_SEARCH_CHARS]
    if not marking.is_scanned(text):
        return redirect("/paper", name=poll_name(ctx), q=text)
    return await _mark(ctx, lambda poll: marking.scanned(poll, text))


@offline_page
async def mark(ctx: DeskContext) -> Response:
    """Mark the member whose button was pressed."""
    return await _mark(ctx, lambda poll: marking.by_login(poll, form_value(ctx.filled, "member")))


async def _mark(ctx: DeskContext, identify: Callable[[Poll], Person]) -> Response:
    name, attempts, people = poll_name(ctx), ctx.own.of(_OpenAttempts), list[Person]()
    form_id = form_value(ctx.filled, "id") or secrets.token_hex()

    def work(poll: Poll) -> Marked:
        people.append(person := identify(poll))
        key = f"{name}\0{person.login}"
        attempt = attempts.get(key, form_id.encode())
        try:
            marked = marking.mark(poll, person, attempt=attempt)
        except (NotDone, Unknown):
            keep_recent(attempts, key, attempt)
            raise
        attempts.pop(key, None)
        return marked

    def unknown() -> Response:
        login = people[0].login if people else form_value(ctx.filled, "member")
        again = {"id": [form_id], "member": [login], "name": [name]} if login else {}
        person = people[0].name if people else ""
        return ctx.render_desk("paper/unknown.html", 503, again=again, name=name, person=person)

    try:
        if ctx.is_unreachable:
            return unknown()
        answer = Answer(await with_poll(ctx, work))
    except (NotDone, Unknown):
        return unknown()
    except LocalError as error:
        answer = Answer(None, describe_error(error))
    keep_recent(ctx.own.of(_Answers), key := secrets.token_urlsafe(9), answer)
    return redirect("/paper", name=name, answer=key)

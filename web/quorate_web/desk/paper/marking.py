"""Desk views for marking members. A scanned text may be a code, so it is posted and never shown."""

import secrets
from collections.abc import Callable
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import ActionOutcome, LocalError, NotDone, Unknown
from quorate_office.paper import Poll, counting, marking
from quorate_office.paper.marking import Marked, Person
from quorate_record.meetings import MAX_PROXIES_HELD
from quorate_web.desk.meetings.meeting_request import back_to
from quorate_web.desk.meetings.scanner import allow_camera
from quorate_web.desk.paper.paper_request import poll_name, show, with_poll
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.desk.state import keep_recent
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

MAX_SEARCH_CHARS = 1000


class Answer(NamedTuple):
    """What became of a mark, or why none was tried."""

    marked: Marked | None
    problem: Text | None = None


class _Answers(dict[str, list[Answer]]):
    """Those that no page has shown yet. Each is shown once, so a reload allows no second paper."""


class _OpenAttempts(dict[str, bytes]):
    """The attempts whose outcome is unknown. Scanning the member again repeats theirs."""


@desk_page
async def page(ctx: DeskContext) -> Response:
    """Show the search, the members who match it, and the answer to the last mark."""
    wanted = ctx.query("q").strip()[:MAX_SEARCH_CHARS]

    just_marked = _marked_in(ctx.own.of(_Answers).get(ctx.query("answer"), []))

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
        answers=ctx.own.of(_Answers).pop(ctx.query("answer"), []),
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
    text = ctx.form.text("q")[:MAX_SEARCH_CHARS]
    if not marking.is_scanned(text):
        return redirect("/paper", name=poll_name(ctx), q=text)
    return await _mark(ctx, lambda poll: [marking.scanned(poll, text)])


@offline_page
async def mark(ctx: DeskContext) -> Response:
    """Mark the member whose button was pressed. On the chair's page, it has their proxies too."""
    logins = list(dict.fromkeys(ctx.filled.get("member", [""])))[: 1 + MAX_PROXIES_HELD]
    return await _mark(ctx, lambda poll: [marking.by_login(poll, each) for each in logins])


def _marked_in(answers: list[Answer]) -> list[Person]:
    return [it.person for it, _ in answers if it and it.outcome == ActionOutcome.DONE]


async def _mark(ctx: DeskContext, identify: Callable[[Poll], list[Person]]) -> Response:
    name = poll_name(ctx)
    attempts = ctx.own.of(_OpenAttempts)
    people = list[Person]()
    form_id = ctx.form.value("id") or secrets.token_hex()
    answers = list[Answer]()
    from_chair = ctx.form.value("then") == "meeting"

    def work(poll: Poll) -> tuple[Poll, str | None]:
        people.extend(identify(poll))
        warning = marking.secrecy_warning(poll, people) if from_chair else None
        keys = {each: f"{name}\0{each.login}" for each in people}
        own = {key: attempts.get(key, form_id.encode()) for key in keys.values()}
        try:
            for person, key in keys.items():
                answers.append(Answer(marking.mark(poll, person, attempt=own[key])))
                attempts.pop(key, None)
        except (NotDone, Unknown):  # no answer is shown, so all attempts stay open
            for key, attempt in own.items():
                keep_recent(attempts, key, attempt)
            raise
        return poll, warning

    def unknown() -> Response:
        logins = [each.login for each in people] or ctx.filled.get("member")
        again = {"id": [form_id], "member": logins, "name": [name]} if logins else {}
        person = ", ".join(each.name for each in people)
        return ctx.render_desk("paper/unknown.html", 503, again=again, name=name, person=person)

    try:
        if ctx.is_unreachable:
            return unknown()
        poll, warning = await with_poll(ctx, work)
        if from_chair and _marked_in(answers) == people:
            return _back_to_chair(ctx, poll, people, warning)
    except (NotDone, Unknown):
        return unknown()
    except LocalError as error:
        answers.append(Answer(None, describe_error(error)))
    keep_recent(ctx.own.of(_Answers), key := secrets.token_urlsafe(9), answers)
    return redirect("/paper", name=name, answer=key)


def _back_to_chair(
    ctx: DeskContext, poll: Poll, people: list[Person], warning: str | None
) -> Response:
    names = (it.name + f" ({poll.unit.format(it.weight)})" * poll.uses_weights for it in people)
    texts = [lazy("Hand out one paper for %(name)s", name=each) for each in names]
    texts += [error_text(warning)] if warning else []
    return back_to(ctx, "/meeting", "good", texts, name=poll.election.meeting)

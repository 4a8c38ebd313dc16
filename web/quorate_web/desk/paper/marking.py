"""Desk views for marking members. A mark lets a member vote on paper, and no longer online.

A scanned text may be a voter's code, so it is posted and never shown.
"""

import secrets
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import ActionOutcome, LocalError, NotDone, Unknown
from quorate_office.paper import Poll, marking
from quorate_office.paper.marking import Marked, Person
from quorate_office.paper.overviews import MarkOverview, read_mark_overview
from quorate_record.meetings import MAX_PROXIES_HELD
from quorate_web.desk.meetings.meeting_request import back_to
from quorate_web.desk.meetings.scanner import allow_camera
from quorate_web.desk.paper.paper_request import (
    MAX_SEARCH_CHARS,
    PollPage,
    poll_name,
    with_whole_poll,
)
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.desk.state import keep_recent
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

Identify = Callable[[Poll], list[Person]]
"""Finds the members whom a form is about."""


class Answer(NamedTuple):
    """The outcome of a mark, or the reason why none was tried."""

    marked: Marked | None
    problem: Text | None = None


class _UnshownAnswers(dict[str, list[Answer]]):
    """Answers by a random key. Each is shown only once, so a reload allows no second paper."""


class _OpenAttempts(dict[str, bytes]):
    """The ids of attempts whose outcome is unknown, by poll and member.

    Scanning the member again repeats the same attempt. A new one could get "already marked",
    although the member has no paper yet.
    """


@dataclass(frozen=True, kw_only=True)
class MarkPage(PollPage):
    """The search for a member, and the answers to the last form."""

    template = "desk/paper/mark.html"

    overview: MarkOverview
    search: str
    answers: Sequence[Answer]
    secrecy_warning: Text | None


@dataclass(frozen=True, kw_only=True)
class UnknownMarkPage(Page):
    """The warning to hand out nothing, because the cluster has not answered."""

    template = "desk/paper/unknown.html"

    poll_name: str
    member_names: str
    retry_fields: FormFields
    """The form that repeats the attempt. It is empty if the members are not known."""


@desk_page
async def page(ctx: DeskContext) -> Response:
    """Show the search, the members who match it, and the answer to the last mark."""
    search = ctx.query("q").strip()[:MAX_SEARCH_CHARS]
    answer_key = ctx.query("answer")
    answers = ctx.officer_state.of(_UnshownAnswers).get(answer_key, [])
    marked = [answer.marked for answer in answers if answer.marked]
    is_first_visit = not (search or answer_key)
    overview = await with_whole_poll(
        ctx,
        lambda poll: read_mark_overview(poll, search, marked, is_first_visit=is_first_visit),
    )
    poll = overview.poll
    if not (poll.is_marking or poll.is_over):
        return redirect("/paper/print", name=poll.name)
    mark_page = MarkPage(
        poll=poll,
        overview=overview,
        search=search,
        answers=ctx.officer_state.of(_UnshownAnswers).pop(answer_key, []),
        secrecy_warning=error_text(overview.secrecy_warning) if overview.secrecy_warning else None,
    )
    return allow_camera(ctx.render_page(mark_page))


@offline_page
async def find(ctx: DeskContext) -> Response:
    """Mark the member whose code was scanned. Any other text is searched for."""
    text = ctx.form.text("q")[:MAX_SEARCH_CHARS]
    if not marking.is_scanned(text):
        return redirect("/paper", name=poll_name(ctx), q=text)
    return await _MarkRequest(ctx, lambda poll: [marking.scanned(poll, text)]).respond()


@offline_page
async def mark(ctx: DeskContext) -> Response:
    """Mark the member whose button was pressed. On the chair's page, it has their proxies too."""
    distinct_logins = list(dict.fromkeys(ctx.form.values("member") or [""]))
    logins = distinct_logins[: 1 + MAX_PROXIES_HELD]

    def identify(poll: Poll) -> list[Person]:
        return [marking.by_login(poll, login) for login in logins]

    return await _MarkRequest(ctx, identify).respond()


def _newly_marked(answers: Sequence[Answer]) -> list[Person]:
    return [
        answer.marked.person
        for answer in answers
        if answer.marked and answer.marked.outcome == ActionOutcome.DONE
    ]


class _MarkRequest:
    """One form that marks members. It keeps how far it has come, to report that after an error."""

    def __init__(self, ctx: DeskContext, identify: Identify) -> None:
        self._ctx = ctx
        self._identify = identify
        self._poll_name = poll_name(ctx)
        self._form_id = ctx.form.value("id") or secrets.token_hex()
        self._is_from_chair = ctx.form.value("then") == "meeting"
        self._open_attempts = ctx.officer_state.of(_OpenAttempts)
        self._people: list[Person] = []
        self._answers: list[Answer] = []
        self._secrecy_warning: str | None = None

    async def respond(self) -> Response:
        """Mark the members, and tell the officer whether to hand out a paper."""
        ctx = self._ctx
        try:
            if ctx.is_unreachable:
                return self._show_unknown()
            poll = await with_whole_poll(ctx, self._mark_people)
            if self._is_from_chair and _newly_marked(self._answers) == self._people:
                return self._back_to_chair(poll)
        except (NotDone, Unknown):
            return self._show_unknown()
        except LocalError as error:
            self._answers.append(Answer(None, describe_error(error)))
        answer_key = secrets.token_urlsafe(9)
        keep_recent(ctx.officer_state.of(_UnshownAnswers), answer_key, self._answers)
        return redirect("/paper", name=self._poll_name, answer=answer_key)

    def _mark_people(self, poll: Poll) -> Poll:
        self._people = self._identify(poll)
        if self._is_from_chair:
            self._secrecy_warning = marking.secrecy_warning(poll, self._people)
        keys = {person: f"{self._poll_name}\0{person.login}" for person in self._people}
        new_attempt = self._form_id.encode()
        attempts = {key: self._open_attempts.get(key, new_attempt) for key in keys.values()}
        try:
            for person, key in keys.items():
                marked = marking.mark(poll, person, attempt=attempts[key])
                self._answers.append(Answer(marked))
                self._open_attempts.pop(key, None)
        except (NotDone, Unknown):  # no answer is shown, so all attempts stay open
            for key, attempt in attempts.items():
                keep_recent(self._open_attempts, key, attempt)
            raise
        return poll

    def _show_unknown(self) -> Response:
        logins = [person.login for person in self._people] or self._ctx.form.values("member")
        retry_fields = {"id": [self._form_id], "member": logins, "name": [self._poll_name]}
        unknown_page = UnknownMarkPage(
            poll_name=self._poll_name,
            member_names=", ".join(person.name for person in self._people),
            retry_fields=retry_fields if logins else {},
        )
        return self._ctx.render_page(unknown_page, 503)

    def _back_to_chair(self, poll: Poll) -> Response:
        localizer = self._ctx.site.renderer.localizers[self._ctx.language]
        texts: list[Text] = []
        for person in self._people:
            label = person.name
            if poll.uses_weights:
                label += f" ({localizer.format_weight(person.weight, poll.unit.text)})"
            if person.holder:
                text = lazy(
                    "Hand out one paper for %(name)s to their proxy %(holder)s",
                    name=label,
                    holder=person.holder,
                )
            else:
                text = lazy("Hand out one paper for %(name)s", name=label)
            texts.append(text)
        if self._secrecy_warning:
            texts.append(error_text(self._secrecy_warning))
        return back_to(self._ctx, "/meeting", "good", texts, name=poll.election.meeting)

"""The portal's pages for nominations: a member names a candidate, and a nominee answers.

The portal has no session, so each address carries the member's token. Every change is a POST that
redirects to the member's page.
"""

import asyncio
from collections.abc import Callable, Mapping
from contextlib import AbstractAsyncContextManager, nullcontext
from dataclasses import dataclass, field
from functools import wraps
from typing import TypeVar
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import Client, LocalError, NotFound, QuorateError
from quorate_common.logs import once_a_minute
from quorate_common.messages import Message, message_of
from quorate_office.accounts.address import ANSWER_PATH, NOMINATE_PATH
from quorate_office.election_toml.attachments import MAX_SOURCE_BYTES
from quorate_office.nominating import answers, proposals
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.links import NOMINEE_FIELD, TOKEN_FIELD, open_link
from quorate_office.nominating.member_view import Candidacy, MemberView, read_member_view
from quorate_office.roll.directory import Directory, Member
from quorate_web.desk.fields import FieldError
from quorate_web.desk.portal.request import BUSY, MemberThreads, PortalView, Visit, portal_page
from quorate_web.desk.portal.upload import PhotoForm, discard_body, read_photo_form
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.middleware.rate_limit import Rate
from quorate_web.server.middleware.security import MAX_BODY_BYTES
from quorate_web.server.page import Page
from quorate_web.server.request import LOGIN_ERRORS, read_form, redirect

T = TypeVar("T")
PHOTO_PATH = f"{NOMINATE_PATH}/photo"
TAKE_BACK_PATH = f"{NOMINATE_PATH}/take-back"
FORMS = Rate(30, 6, "the limit on one member's forms about nominations")
UPLOADS = Rate(10, 1, "the limit on one member's photos")
TAKE_BACKS = Rate(3, 1 / (24 * 60), "the limit on the names that one member takes back")
"""Each lets the member name somebody again, and so cause another mail."""
UPLOAD_SLOTS = 4
_MAX_PHOTO_MB = MAX_SOURCE_BYTES >> 20
_UNKNOWN_LINK = lazy(
    "This link or code does not work. Use your newest e-mail or letter, "
    "or ask the election officers."
)
_CLOSED = FieldError("closed", lazy("Nominations are closed. Ask the election officers."))
_NO_QUESTION = FieldError("office", lazy("Choose a question."))
_TOO_LARGE = FieldError(
    "photo",
    lazy(
        "This photo has more than %(most)s MB, or too many pixels. Choose a smaller one.",
        most=_MAX_PHOTO_MB,
    ),
)
_TOO_OFTEN = FieldError("state", LOGIN_ERRORS["often"])
_TOO_MANY_TAKEN_BACK = FieldError(
    "state", lazy("You cannot take back more names today. Ask the election officers.")
)
_ERRORS: Mapping[str, FieldError] = {
    "name-missing": FieldError("written", lazy("Enter the person's name.")),
    "request-too-long": FieldError("written", lazy("This name is too long. Shorten it.")),
    "nominations-too-many": FieldError(
        "written", lazy("You have named as many people as you can for this question.")
    ),
    "nominations-not-entitled": _NO_QUESTION,
    "nominations-over": _CLOSED,
    "nominations-closed": _CLOSED,
    "nominations-refused": FieldError(
        "state", lazy("The election officers have refused this nomination.")
    ),
    "nominations-changed": FieldError(
        "state", lazy("This page was out of date. Check your answer, and send it again.")
    ),
    "nominations-statement-long": FieldError(
        "statement", lazy("Your statement is too long. Characters to remove: %(excess)s.")
    ),
    "nominations-photos-full": FieldError(
        "photo", lazy("There is no room for more photos. Send the form without one.")
    ),
    "photo-invalid": FieldError(
        "photo",
        lazy("This file is not a JPEG, PNG or WebP photo, or it is damaged. Choose another one."),
    ),
    "photo-too-large": _TOO_LARGE,
}
"""The members' wording of the errors that their forms can cause, by code."""
_log = once_a_minute(__name__)


class _UploadSlots(asyncio.Semaphore):
    """Each photo is in memory while it arrives, so only a few arrive at once."""

    def __init__(self) -> None:
        super().__init__(UPLOAD_SLOTS)


class _PhotoTurn(asyncio.Lock):
    """Photos wait here for their turn, so that they leave one of the members' threads to forms."""


@dataclass(frozen=True, kw_only=True)
class TokenPage(Page):
    """The question for the code in a letter. It also answers a link that does not work."""

    template = "desk/portal/nominate_code.html"

    error: Text | None


@dataclass(frozen=True, kw_only=True)
class RetryPage(Page):
    """The page for a request that the desk could not serve. It can send the form again."""

    template = "desk/portal/nominate_retry.html"

    error: Text
    query: str = field(repr=False)
    filled: FormFields = field(repr=False)
    again: str = ""


@dataclass(frozen=True, kw_only=True)
class _MemberPage(Page):
    """The fields that a member's pages share."""

    view: MemberView
    token: str = field(repr=False)
    again: str = field(repr=False)
    filled: FormFields = field(repr=False)
    error: FieldError | None


@dataclass(frozen=True, kw_only=True)
class NominatePage(_MemberPage):
    """A member's own nominations, the names that they have written, and the form for another."""

    template = "desk/portal/nominate.html"

    done: str
    """The step that has just succeeded: "named", "taken-back", "answered" or ""."""
    was_nominee: bool
    """The member has followed a mail about their nomination, and has none any more."""


@dataclass(frozen=True, kw_only=True)
class AnswerPage(_MemberPage):
    """A nominee's form: their statement and photo."""

    template = "desk/portal/nominate_answer.html"

    candidacy: Candidacy
    max_photo_mb: int = _MAX_PHOTO_MB


def _token(visit: Visit) -> str:
    return visit.request.query_params.get(TOKEN_FIELD, "")


async def _as_member(visit: Visit, work: Callable[[LiveCall, Member], T]) -> T:
    """Run `work` in a thread, with the call and the member of the request's token."""
    desk = visit.desk

    def run(client: Client) -> T:
        return work(*open_link(Directory(client, desk.codes()), _token(visit)))

    async with desk.state.of(MemberThreads):
        return await desk.run(run)


def _token_page(view: PortalView) -> PortalView:
    """Answer a token that does not work, and a failure of the desk or the cluster."""

    @wraps(view)
    async def guarded(visit: Visit) -> Response:
        try:
            return await view(visit)
        except NotFound:
            error = _UNKNOWN_LINK if _token(visit) else None
            return visit.render_page(TokenPage(error=error), 404 if error else 200)
        except QuorateError as error:
            return _retry(visit, error, {})

    return guarded


def _retry(visit: Visit, error: QuorateError, filled: FormFields) -> Response:
    _log.warning(f"the portal cannot take nominations: {error.code}")  # the text may have a name
    page = RetryPage(error=BUSY, query=visit.request.url.query, filled=filled)
    return visit.render_page(page, 503)


def _field_error(error: QuorateError) -> FieldError | None:
    """Return the members' wording of an error, or None if their form has not caused it."""
    message = message_of(error)
    if not isinstance(error, LocalError) or not isinstance(message, Message):
        return None
    known = _ERRORS.get(message.code)
    if known is None:
        return None
    values = {**message.params, **known.message.values}
    return known._replace(message=Text(known.message.text, values))


def _go(visit: Visit, path: str, **parameters: str) -> Response:
    return redirect(visit.root + path, code=_token(visit), language=visit.language, **parameters)


async def _show(
    visit: Visit,
    nomination_id: str = "",
    filled: FormFields | None = None,
    error: FieldError | None = None,
) -> Response:
    """Show the member's page, or the form for one of their nominations."""
    view = await _as_member(visit, read_member_view)
    token = _token(visit)
    done = visit.request.query_params.get("done", "")
    status = 200 if error is None else 422
    if error is _TOO_OFTEN or error is _TOO_MANY_TAKEN_BACK:
        status = 429
    candidacy = view.candidacy(nomination_id)
    if candidacy is None or not candidacy.is_open:
        again = f"{visit.root}{NOMINATE_PATH}?{urlencode({TOKEN_FIELD: token})}&"
        is_from_news = NOMINEE_FIELD in visit.request.query_params
        page = NominatePage(
            view=view,
            token=token,
            again=again,
            done=done,
            was_nominee=is_from_news and view.is_open and not view.candidacies,
            filled=filled or {},
            error=error,
        )
        return visit.render_page(page, status)
    query = urlencode({TOKEN_FIELD: token, "nomination": nomination_id})
    form_page = AnswerPage(
        view=view,
        token=token,
        again=f"{visit.root}{ANSWER_PATH}?{query}&",
        filled=filled or {"statement": [candidacy.nomination.statement]},
        error=error,
        candidacy=candidacy,
    )
    return visit.render_page(form_page, status)


@portal_page
@_token_page
async def nominate(visit: Visit) -> Response:
    """Show a member their page. Opening it changes nothing."""
    return await _show(visit)


@portal_page
@_token_page
async def propose(visit: Visit) -> Response:
    """Record the name that a member has written, or their own."""
    filled, _ = await read_form(visit.request, max_files=0)
    form = Form(filled)
    office = form.value("office")
    written = None if form.is_set("myself") else form.value("written")
    try:
        if not await _allows(visit, FORMS):
            return await _show(visit, "", filled, _TOO_OFTEN)
        if not (office.isascii() and office.isdecimal()):
            return await _show(visit, "", filled, _NO_QUESTION)
        nomination = await _as_member(
            visit, lambda live, member: proposals.propose(live, member, int(office[:9]), written)
        )
    except QuorateError as error:
        return await _show_failure(visit, "", filled, error)
    if written is None:
        return _go(visit, ANSWER_PATH, nomination=nomination.id)
    return _go(visit, NOMINATE_PATH, done="named")


@portal_page
@_token_page
async def take_back(visit: Visit) -> Response:
    """Delete a name that the member has written."""
    filled, _ = await read_form(visit.request, max_files=0)
    form = Form(filled)
    view = await _as_member(visit, read_member_view)
    meant = (form.value("named_for"), form.value("named"))
    named = next(
        (named for named in view.named if (str(named.office), named.written) == meant), None
    )
    if named is None:  # the form is repeated
        return _go(visit, NOMINATE_PATH, done="taken-back")
    if named.reason:
        return await _show(visit, error=_ERRORS["nominations-refused"])
    if not await _allows(visit, TAKE_BACKS):
        return await _show(visit, error=_TOO_MANY_TAKEN_BACK)

    def delete(live: LiveCall, member: Member) -> None:
        proposals.take_back(live, member.login_id, named.office, named.written)

    try:
        await _as_member(visit, delete)
    except QuorateError as error:
        return await _show_failure(visit, "", filled, error)
    return _go(visit, NOMINATE_PATH, done="taken-back")


async def _allows(visit: Visit, rate: Rate) -> bool:
    """Return whether the token's member is within a limit. Raises NotFound."""
    login = await _as_member(visit, lambda _, member: member.login_id)
    return visit.desk.rate_limiter.allow(rate, login)


async def _show_failure(
    visit: Visit, nomination_id: str, filled: FormFields, error: QuorateError
) -> Response:
    """Show a form again, with what was typed."""
    if isinstance(error, NotFound):
        raise error
    if field_error := _field_error(error):
        return await _show(visit, nomination_id, filled, field_error)
    return _retry(visit, error, filled)


@portal_page
@_token_page
async def answer_form(visit: Visit) -> Response:
    """Show a nominee the form for their statement and photo."""
    return await _show(visit, visit.request.query_params.get("nomination", ""))


@portal_page
@_token_page
async def answer(visit: Visit) -> Response:
    """Store a nominee's answer."""
    nomination_id = visit.request.query_params.get("nomination", "")
    posted = await _receive(visit)
    form = posted.form
    given = answers.Answer(
        accepts=form.value("answer") != "no",
        seen=form.value("seen"),
        statement=form.value("statement"),
        upload=posted.photo,
        removes_photo=form.is_set("remove_photo"),
    )

    def save(live: LiveCall, member: Member) -> None:
        if read_member_view(live, member).candidacy(nomination_id) is None:
            raise NotFound("this is not the member's nomination")
        answers.answer(live, nomination_id, given)

    try:
        is_too_often = posted.photo and not await _allows(visit, UPLOADS)
        if is_too_often or not await _allows(visit, FORMS):
            return await _show(visit, nomination_id, form.fields, _TOO_OFTEN)
        if posted.is_too_large:
            return await _show(visit, nomination_id, form.fields, _TOO_LARGE)
        async with visit.desk.state.of(_PhotoTurn) if posted.photo else nullcontext():
            await _as_member(visit, save)
    except QuorateError as error:
        return await _show_failure(visit, nomination_id, form.fields, error)
    return _go(visit, NOMINATE_PATH, done="answered")


async def _receive(visit: Visit) -> PhotoForm:
    """Read a nominee's form. Only a member's upload takes memory. Raises NotFound."""
    request = visit.request
    size = request.headers.get("content-length", "")
    slot: AbstractAsyncContextManager[object] = nullcontext()
    if not size.isdecimal() or int(size) > MAX_BODY_BYTES:
        slot = visit.desk.state.of(_UploadSlots)
        try:
            await _as_member(visit, lambda _live, _member: None)
        except QuorateError:
            await discard_body(request)
            raise
    async with slot:
        return await read_photo_form(request)


@portal_page
@_token_page
async def photo(visit: Visit) -> Response:
    """Serve a nominee their own photo."""
    digest = visit.request.query_params.get("photo", "")

    def read(live: LiveCall, member: Member) -> bytes:
        for candidacy in read_member_view(live, member).candidacies:
            if digest and candidacy.nomination.photo == digest:
                return live.records.photo(candidacy.nomination)
        raise NotFound("the member has no such photo")

    return Response(await _as_member(visit, read), media_type="image/jpeg")

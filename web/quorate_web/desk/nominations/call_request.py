"""Helpers for the desk's views of nominations. Each names its call by `kind` and `name`."""

import asyncio
from collections.abc import Callable, Mapping
from typing import TypeVar

from starlette.responses import Response

from quorate_client import LocalError, NotFound
from quorate_common.messages import message_of
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominations.records import Source, SourceKind
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.mail.portal_state import portal_for
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext
from quorate_web.server.request import redirect

T = TypeVar("T")


def parameter(ctx: DeskContext, name: str) -> str:
    """Return a field of the form, or else a parameter of the address."""
    return ctx.form.value(name) or ctx.query(name)


def source_of(ctx: DeskContext) -> Source:
    """Return the draft or the meeting that a request is about. Raises NotFound."""
    kind = parameter(ctx, "kind")
    if kind not in tuple(SourceKind):
        raise NotFound("there is no such draft or meeting")
    return Source(SourceKind(kind), parameter(ctx, "name"))


async def with_call(
    ctx: DeskContext, work: Callable[[LiveCall], T], fields: Mapping[str, str] | None = None
) -> T:
    """Run `work` with the request's call in a thread. Raises NotFound.

    `fields` has the form's field for each code of an error that is raised as a FormError.
    """
    source = source_of(ctx)
    try:
        return await ctx.desk.members(lambda directory: work(LiveCall.read(directory, source)))
    except LocalError as error:
        raise as_form_error(error, fields or {}) from None


def as_form_error(error: LocalError, fields: Mapping[str, str]) -> Exception:
    """Return an error as a FormError if `fields` has a field for its code, and else as it is."""
    field = fields.get(getattr(message_of(error), "code", ""))
    return FormError(FieldError(field, describe_error(error))) if field else error


async def read_portal(ctx: DeskContext) -> str:
    """Return the address of the members' portal, or "" if it is switched off."""
    return await asyncio.to_thread(portal_for, ctx.desk)


def back_to_list(ctx: DeskContext, done: str = "") -> Response:
    """Redirect to the list of nominations. `done` names the step that has succeeded."""
    source = source_of(ctx)
    return redirect("/nominations", kind=source.kind, name=source.name, done=done)

"""The desk's form for a show of hands. It shows the outcome first, and enters it on a second press.

The field `heads0` has the heads for the first choice, and `weights0` their weight. With
`by`, the chair ticks members instead: `hand0` has the numbers of those who chose the first.
"""

import asyncio
from collections.abc import Sequence
from datetime import datetime
from hashlib import sha256

from babel.numbers import get_decimal_symbol
from starlette.responses import Response

from quorate_client import LocalError, validation
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import sections
from quorate_counting.publishing.sentences import display_names
from quorate_office.meetings.hands import (
    HandsPlan,
    add_up,
    cautions,
    enter_hands,
    first_held_us,
    plan_hands,
    preview_hands,
    read_total,
    scale_of,
    verdict_of,
)
from quorate_office.meetings.overview import describe_vote
from quorate_office.meetings.refusals import MeetingRefused
from quorate_record.offline_votes import Hands
from quorate_web.desk.fields import FieldError, FormError, read_timestamp
from quorate_web.desk.meetings.meeting_request import (
    letters_of,
    meeting_action,
    meeting_name,
    read_meeting,
    read_names,
    refusal_text,
    show,
)
from quorate_web.desk.request import DeskContext
from quorate_web.server.i18n.errors import error_text

MAX_TICKED = 2000
"""The most members who are listed for ticking."""


@meeting_action("/meeting")
async def form(ctx: DeskContext) -> Response:
    """Show the empty form, with who is entitled."""
    return await _show(ctx, await _latest_plan(ctx))


@meeting_action("/meeting")
async def enter(ctx: DeskContext) -> Response | None:
    """Show the outcome of the totals. Enter them once the chair has seen that and confirms it."""
    plan = await _latest_plan(ctx)
    try:
        held_us = _read_time(ctx)
        plan = await _plan(ctx, held_us)
    except FormError as invalid:
        return await _show(ctx, plan, invalid.errors)
    except (MeetingRefused, LocalError) as error:
        return await _show(ctx, plan, [FieldError("held", refusal_text(error))])
    try:
        hands = await (_add_up if _is_by_members(ctx, plan) else _read_hands)(ctx, plan)
        preview = preview_hands(plan, hands)
        checked = _fingerprint(ctx, plan, hands, preview)
        if ctx.form.value("checked") != checked:
            return await _show(ctx, plan, preview=preview, checked=checked, hands=hands)
        await ctx.desk.run(
            lambda client: enter_hands(
                client,
                ctx.desk.folder,
                plan.meeting.name,
                _vote_name(ctx),
                hands,
                held_us=held_us,
                seen=plan.vote.draft.digest.hex(),
                gettext=ctx.for_members,
                codes=letters_of(ctx),
            )
        )
    except FormError as invalid:
        return await _show(ctx, plan, invalid.errors)
    except (MeetingRefused, LocalError) as error:
        return await _show(ctx, plan, [FieldError("totals", refusal_text(error))])
    return None


def _vote_name(ctx: DeskContext) -> str:
    return ctx.form.value("vote") or ctx.query("vote")


async def _plan(ctx: DeskContext, held_us: int) -> HandsPlan:
    name = meeting_name(ctx)
    vote = _vote_name(ctx)
    return await ctx.desk.run(lambda client: plan_hands(client, name, vote, held_us=held_us))


async def _latest_plan(ctx: DeskContext) -> HandsPlan:
    """Return the plan with today's attendance, or that of an annulled entry, or of the end."""
    meeting = await read_meeting(ctx)
    return await _plan(ctx, first_held_us(meeting, _vote_name(ctx)) or meeting.ended_us)


def _read_time(ctx: DeskContext) -> int:
    if not (text := ctx.form.text("held")):
        return 0
    moment = datetime.fromisoformat(read_timestamp("held", text, ctx.zone))
    return validation.timestamp(moment, "held").ToMicroseconds()


def _is_by_members(ctx: DeskContext, plan: HandsPlan) -> bool:
    return bool(ctx.form.value("by") or ctx.query("by")) and len(plan.weights) <= MAX_TICKED


def _numbers(ctx: DeskContext, field: str) -> list[int]:
    return [int(each[:20]) for each in ctx.filled.get(field, ()) if each.isdecimal()]


async def _add_up(ctx: DeskContext, plan: HandsPlan) -> Hands:
    """Return the totals of the ticked members and the others. Raises LocalError."""
    places = range(len(plan.question.choices) + 2)  # then blank votes, and not voting
    ticked = [(at, number) for at in places for number in _numbers(ctx, f"hand{at}")]
    names = await read_names(ctx, plan.meeting, [number for _, number in ticked])
    named = ((at, number, names.get(number, str(number))) for at, number in ticked)
    return add_up(plan, named, 0 if plan.question.counting_method.is_motion else None)


async def _read_hands(ctx: DeskContext, plan: HandsPlan) -> Hands:
    """Return the totals, of which an empty one is 0. Raises FormError."""
    totals = {measure: list[int]() for measure in Hands._fields}
    errors = list[FieldError]()
    scale = await asyncio.to_thread(lambda: scale_of(plan, letters_of(ctx)))
    mark = get_decimal_symbol(ctx.language)
    for measure in plan.measures:
        for at in range(len(plan.question.choices) + 1):
            text = ctx.form.text(f"{measure}{at}") or "0"
            try:
                totals[measure].append(read_total(text, measure, scale, mark))
            except LocalError as error:
                errors.append(FieldError(f"{measure}{at}", refusal_text(error)))
    if errors:
        raise FormError(*errors)
    return Hands(*map(tuple, totals.values()))


def _fingerprint(ctx: DeskContext, plan: HandsPlan, hands: Hands, preview: Publication) -> str:
    """Return a hash of what the chair confirms. It differs if the outcome or the wording does."""
    seen = (hands, ctx.form.value("held"), plan.vote.draft.digest, verdict_of(preview))
    return sha256(repr(seen).encode()).hexdigest()


async def _show(  # noqa: PLR0913 - the form, and its outcome
    ctx: DeskContext,
    plan: HandsPlan,
    errors: Sequence[FieldError] = (),
    *,
    preview: Publication | None = None,
    checked: str = "",
    hands: Hands | None = None,
) -> Response:
    is_by_members = _is_by_members(ctx, plan)
    names = await read_names(ctx, plan.meeting, plan.weights if is_by_members else ())
    members = sorted(
        ((names.get(n, str(n)), n) for n in plan.weights), key=lambda it: it[0].casefold()
    )
    rows = display_names(plan.question, ctx.gettext)
    warned = await ctx.desk.run(lambda it: cautions(it, letters_of(ctx), plan)) if preview else []
    return show(
        ctx,
        "hands.html",
        plan.meeting,
        422 if errors else 200,
        can_tick=0 < len(plan.weights) <= MAX_TICKED,
        cautions=[error_text(each) for each in warned],
        checked=checked,
        corrects=first_held_us(plan.meeting, plan.vote.name),
        draws_lots=preview and plan.question.ties == "lot" and preview.results[0].ties,
        errors=errors,
        filled=ctx.filled,
        hands=hands,
        item=describe_vote(plan.meeting, plan.vote, None, ctx.gettext),
        members=members if is_by_members else (),
        outcome=preview and sections(preview, ctx.gettext)[0],
        plan=plan,
        rows=[*rows, ctx.gettext("Abstentions")] if plan.takes_blanks else rows,
        vote_name=_vote_name(ctx),
        zone=ctx.zone,
    )

"""The desk's form for a show of hands. It shows the outcome first, and enters it on a second press.

The field `heads0` has the heads for the first choice, and `weights0` their weight. With
`by`, the chair ticks members instead: `hand0` has the numbers of those who chose the first,
and `others` the choice of those without a tick.
"""

import asyncio
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from hashlib import sha256
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import Client, LocalError, validation
from quorate_common.messages import message_of
from quorate_counting.publishing.sections import Section, sections
from quorate_counting.publishing.sentences import display_names
from quorate_office.meetings.hands import (
    AddedUp,
    HandsPlan,
    add_up,
    doubt_about_hands,
    enter_hands,
    first_held_us,
    plan_hands,
    preview_hands,
    read_total,
    scale_of,
    verdict_of,
    warn_of_left_out,
)
from quorate_office.meetings.overview import Item, describe_vote
from quorate_office.meetings.refusals import MeetingRefused
from quorate_record.offline_votes import Hands
from quorate_web.desk.fields import FieldError, FormError, read_timestamp
from quorate_web.desk.meetings.amendments import Amendments, read_amendments
from quorate_web.desk.meetings.meeting_request import (
    MeetingFormPage,
    meeting_action,
    meeting_name,
    read_meeting,
    read_names,
    refusal_text,
    show_form,
)
from quorate_web.desk.request import DeskContext, readable_codes
from quorate_web.desk.weights import decimal_mark
from quorate_web.server.form import Form
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text

MAX_TICKED = 2000
"""The most members who are listed for ticking."""
_MAX_DIGITS = 20


class Person(NamedTuple):
    """A member or guest in the hall, with the absent members whom they represent."""

    name: str
    number: int
    proxies: Sequence["Person"] = ()


@dataclass(frozen=True)
class Preview:
    """The outcome that the typed totals would give, for the chair to confirm."""

    hands: Hands
    unnamed: int
    """How many members have no tick, and count as the chair has said of them."""
    outcome: Section
    draws_lots: bool
    cautions: Sequence[Text]
    fingerprint: str
    """The button that confirms sends this back as `checked`."""


@dataclass(frozen=True, kw_only=True)
class HandsPage(MeetingFormPage):
    """The form for the totals, and their outcome once it was sent."""

    template = "desk/meetings/hands.html"

    plan: HandsPlan
    item: Item
    amendments: Amendments
    """While one of them awaits the chair's answer, the page asks for that in place of totals."""
    vote_name: str
    """The vote as the request named it. The plan's vote may be its copy."""
    rows: Sequence[str]
    """The names of the choices, and of abstentions if they are counted apart."""
    can_tick: bool
    is_by_members: bool
    people: Sequence[Person]
    """Everybody to tick. If the chair enters totals, only the holders of proxies."""
    corrects: bool
    """Whether this replaces an annulled entry, whose time it then has by default."""
    zone: str
    preview: Preview | None


@meeting_action("/meeting")
async def form(ctx: DeskContext) -> Response:
    """Show the empty form, with who is entitled."""
    return await _show(ctx, await _default_plan(ctx))


@meeting_action("/meeting")
async def enter(ctx: DeskContext) -> Response | None:
    """Show the outcome of the totals. Enter them once the chair has seen that and confirms it."""
    plan = await _default_plan(ctx)
    amendments = await read_amendments(ctx, plan.meeting, plan.vote)
    if not plan.is_entered and any(amendment.awaits_answer for amendment in amendments):
        return await _show(ctx, plan)
    try:
        held_us = _parse_time(ctx.form, ctx.zone)
        plan = await _plan(ctx, held_us)
    except FormError as invalid:
        return await _show(ctx, plan, invalid.errors)
    except (MeetingRefused, LocalError) as error:
        return await _show(ctx, plan, [FieldError("held", refusal_text(error))])

    try:
        if _is_by_members(ctx, plan):
            hands, unnamed = await _add_up_ticks(ctx, plan)
        else:
            hands = await _parse_totals(ctx, plan)
            unnamed = 0
        preview = await _preview(ctx, plan, hands, unnamed)
        if ctx.form.value("checked") != preview.fingerprint:
            return await _show(ctx, plan, preview=preview)
        await _store(ctx, plan, hands, held_us)
    except FormError as invalid:
        return await _show(ctx, plan, invalid.errors)
    except (MeetingRefused, LocalError) as error:
        lacks_others = getattr(message_of(error), "code", "") == "hands-others-missing"
        field = "others" if lacks_others else "totals"
        return await _show(ctx, plan, [FieldError(field, refusal_text(error))])
    return None


async def _store(ctx: DeskContext, plan: HandsPlan, hands: Hands, held_us: int) -> None:
    def store(client: Client) -> None:
        enter_hands(
            client,
            ctx.desk.folder,
            plan.meeting.name,
            _vote_name(ctx),
            hands,
            held_us=held_us,
            seen=plan.vote.draft.digest.hex(),
            gettext=ctx.for_members,
            codes=readable_codes(ctx),
            accepts=lambda doubt: not doubt.is_objection,  # the preview has shown its warnings
        )

    await ctx.desk.run(store)


def _vote_name(ctx: DeskContext) -> str:
    return ctx.form.value("vote") or ctx.query("vote")


async def _plan(ctx: DeskContext, held_us: int) -> HandsPlan:
    name = meeting_name(ctx)
    vote = _vote_name(ctx)
    return await ctx.desk.run(lambda client: plan_hands(client, name, vote, held_us=held_us))


async def _default_plan(ctx: DeskContext) -> HandsPlan:
    """Return the plan for now. After the meeting, use the time of an annulled entry, or its end."""
    meeting = await read_meeting(ctx)
    return await _plan(ctx, first_held_us(meeting, _vote_name(ctx)) or meeting.ended_us)


def _parse_time(form: Form, zone: str) -> int:
    """Return when the show of hands was held, or 0 for now. Raises FormError."""
    text = form.text("held")
    if not text:
        return 0
    moment = datetime.fromisoformat(read_timestamp("held", text, zone))
    return validation.timestamp(moment, "held").ToMicroseconds()


def _is_by_members(ctx: DeskContext, plan: HandsPlan) -> bool:
    is_wanted = ctx.form.is_set("by") or bool(ctx.query("by"))
    return is_wanted and len(plan.weights) <= MAX_TICKED


async def _add_up_ticks(ctx: DeskContext, plan: HandsPlan) -> AddedUp:
    """Return the totals of the ticked members and the others. Raises LocalError."""
    ticks = list[tuple[int, int]]()
    others = None
    for choice in range(plan.not_voting + 1):
        if ctx.form.value("others") == str(choice):
            others = choice
        for value in ctx.form.values(f"hand{choice}"):
            if value.isdecimal():
                ticks.append((choice, int(value[:_MAX_DIGITS])))
    names = await read_names(ctx, plan.meeting, [number for _, number in ticks])
    named = [(choice, number, names.get(number, str(number))) for choice, number in ticks]
    return add_up(plan, named, others)


async def _parse_totals(ctx: DeskContext, plan: HandsPlan) -> Hands:
    """Return the typed totals, of which an empty one is 0. Raises FormError."""
    scale = await asyncio.to_thread(lambda: scale_of(plan, readable_codes(ctx)))
    page_mark = decimal_mark(ctx)
    totals = {"heads": list[int](), "weights": list[int]()}
    errors = list[FieldError]()
    for measure in plan.measures:
        for choice in range(len(plan.question.choices) + 1):  # the last is for blank votes
            field = f"{measure}{choice}"
            text = ctx.form.text(field) or "0"
            try:
                totals[measure].append(read_total(text, measure, scale, page_mark))
            except LocalError as error:
                errors.append(FieldError(field, refusal_text(error)))
    if errors:
        raise FormError(*errors)
    return Hands(heads=tuple(totals["heads"]), weights=tuple(totals["weights"]))


async def _preview(ctx: DeskContext, plan: HandsPlan, hands: Hands, unnamed: int) -> Preview:
    """Return what the chair confirms. Raises MeetingRefused and LocalError."""
    result = preview_hands(plan, hands)
    doubt = await ctx.desk.run(
        lambda client: doubt_about_hands(client, ctx.desk.folder, readable_codes(ctx), plan)
    )
    # The form itself says that an open vote's ballots are annulled, and their number may grow.
    messages = doubt.messages if doubt else ()
    warnings = [message for message in messages if message.code != "hands-annuls"]
    if not _is_by_members(ctx, plan):
        warnings += warn_of_left_out(plan, hands)
    held = ctx.form.value("held")
    confirmed = (hands, held, plan.vote.draft.digest, verdict_of(result), warnings)
    return Preview(
        hands=hands,
        unnamed=unnamed,
        outcome=sections(result, ctx.gettext)[0],
        draws_lots=plan.question.ties == "lot" and bool(result.results[0].ties),
        cautions=[error_text(warning) for warning in warnings],
        fingerprint=sha256(repr(confirmed).encode()).hexdigest(),
    )


async def _read_people(ctx: DeskContext, plan: HandsPlan) -> list[Person]:
    """Return the page's `people`, by name."""
    if len(plan.weights) > MAX_TICKED:
        return []
    in_hall = set(plan.holders.values())
    if _is_by_members(ctx, plan):
        in_hall |= plan.weights.keys() - plan.holders.keys()
    names = {number: str(number) for number in (*in_hall, *plan.holders)}
    names |= await read_names(ctx, plan.meeting, names)
    by_name = sorted(names, key=lambda number: names[number].casefold())

    proxies = defaultdict[int, list[Person]](list)
    for number in by_name:
        if number in plan.holders:
            proxies[plan.holders[number]].append(Person(names[number], number))
    return [
        Person(names[number], number, proxies[number]) for number in by_name if number in in_hall
    ]


async def _show(
    ctx: DeskContext,
    plan: HandsPlan,
    errors: Sequence[FieldError] = (),
    *,
    preview: Preview | None = None,
) -> Response:
    rows = list(display_names(plan.question, ctx.gettext))
    if plan.takes_blanks:
        rows.append(ctx.gettext("Abstentions"))
    page = HandsPage(
        meeting=plan.meeting,
        filled=ctx.filled,
        errors=errors,
        plan=plan,
        item=describe_vote(plan.meeting, plan.vote, None, ctx.gettext),
        amendments=await read_amendments(ctx, plan.meeting, plan.vote),
        vote_name=_vote_name(ctx),
        rows=rows,
        can_tick=0 < len(plan.weights) <= MAX_TICKED,
        is_by_members=_is_by_members(ctx, plan),
        people=await _read_people(ctx, plan),
        corrects=bool(first_held_us(plan.meeting, plan.vote.name)),
        zone=ctx.zone,
        preview=preview,
    )
    return show_form(ctx, page)

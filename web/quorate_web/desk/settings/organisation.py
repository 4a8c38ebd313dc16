"""Desk views for the organisation's settings."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from functools import cache, partial
from zoneinfo import available_timezones

from starlette.responses import RedirectResponse, Response

from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.organisation.colour import USUAL_COLOUR
from quorate_office.organisation.mail_account import SettingError
from quorate_office.organisation.settings import MAX_NAME_CHARS, Organisation, change_settings
from quorate_web.desk.fields import FieldError
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.desk.settings import recovery
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect

_FIELDS = ("name", "contact", "time_zone", "language", "site", "colour")
_AREAS = frozenset(
    {
        "Africa",
        "America",
        "Antarctica",
        "Asia",
        "Atlantic",
        "Australia",
        "Europe",
        "Indian",
        "Pacific",
    }
)


@cache
def _place_zones() -> frozenset[str]:
    return frozenset(zone for zone in available_timezones() if zone.partition("/")[0] in _AREAS)


def zone_options(chosen: str) -> list[tuple[str, str]]:
    """Return the time zones with their labels, by city, so that typing a city finds it."""

    def label(zone: str) -> str:
        area, _, city = zone.replace("_", " ").rpartition("/")
        return f"{city} ({area})" if area else city

    zones = _place_zones() | {"UTC", chosen or "UTC"}
    return sorted(((zone, label(zone)) for zone in zones), key=lambda option: option[1])


@offline_page
async def settings(ctx: DeskContext) -> Response:
    """Show the settings as a form."""
    stored = Organisation.load(ctx.desk.folder)
    filled = {field: [getattr(stored, field)] for field in _FIELDS} | {"time_zone": [ctx.zone]}
    filled["colour"] = [stored.colour or USUAL_COLOUR]
    filled["language"] = [ctx.member_language]
    return _form(ctx, filled)


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Store the settings. After the first time, go back to the first page."""
    typed = {field: ctx.form.text(field) for field in _FIELDS}
    if not typed["name"]:
        return _form(ctx, ctx.filled, [FieldError("name", lazy("Enter your organisation's name."))])
    if typed["colour"] == USUAL_COLOUR:  # the field cannot be empty
        typed["colour"] = ""
    if typed["site"] and "://" not in typed["site"]:
        typed["site"] = f"https://{typed['site']}"
    if ctx.form.value("remove_logo"):
        typed["logo"] = ""
    logo = (file.name, file.content) if (file := ctx.files.get("logo")) and file.name else None

    def change(stored: Organisation) -> Organisation:
        return replace(stored, mail=stored.mail, **typed)

    try:
        await asyncio.to_thread(change_settings, ctx.desk.folder, change, logo=logo)
    except SettingError as error:
        return _form(ctx, ctx.filled, [FieldError(error.field, describe_error(error))])
    return redirect("/settings", saved="yes") if ctx.desk.organisation.name else redirect("/")


@desk_page
async def welcome(ctx: DeskContext) -> Response:
    """Store the organisation's name from the first page, and pass its member list on."""
    if name := ctx.form.text("name"):
        stored = ctx.desk.organisation
        change = partial(
            replace,
            name=name,
            contact=ctx.form.text("contact") or stored.contact,
            language=ctx.language if stored.language == SOURCE_LANGUAGE else stored.language,
            time_zone=stored.time_zone if ctx.desk.hosted else ctx.zone,
        )
        await asyncio.to_thread(change_settings, ctx.desk.folder, change)
    has_list = any(each.name for each in ctx.files.values())
    return RedirectResponse("/roll/upload", 307) if has_list else redirect("/roll")


@desk_page
async def assume_zone(ctx: DeskContext) -> Response:
    """Take the time zone of the officer's browser, unless the organisation has one."""
    stored = Organisation.load(ctx.desk.folder)
    zone = ctx.form.value("zone")
    if stored.time_zone or zone not in available_timezones():
        return Response(status_code=409)
    await asyncio.to_thread(change_settings, ctx.desk.folder, partial(replace, time_zone=zone))
    return Response(status_code=204)


@offline_page
async def public_settings(ctx: DeskContext) -> Response:
    """Give a hosted desk's web servers what the voting site shows. It needs no sign-in."""
    if not ctx.desk.hosted:
        return Response(status_code=404)
    return Response(ctx.desk.organisation.public_settings, media_type="application/toml")


def _form(ctx: DeskContext, filled: FormFields, errors: Sequence[FieldError] = ()) -> Response:
    return ctx.render_desk(
        "settings/settings.html",
        422 if errors else 200,
        errors=errors,
        filled=filled,
        is_saved=bool(ctx.query("saved")),
        has_recovery_file=recovery.is_offered(ctx),
        max_name=MAX_NAME_CHARS,
        organisation=ctx.desk.organisation,
        usual_colour=USUAL_COLOUR,
        zones=zone_options(ctx.zone),
    )

"""`quorate meeting roll-call`: one setting for all of a meeting's votes."""

from typing import Annotated

import typer

from quorate_cli.options.common import Settings, with_settings
from quorate_cli.options.meeting import CodesOption, MeetingArgument, officer_folder
from quorate_cli.options.untold import warn_of_untold_changes
from quorate_cli.output import console
from quorate_office.meetings.changes import set_roll_call


@with_settings
def roll_call(
    settings: Settings,
    name: MeetingArgument,
    *,
    off: Annotated[bool, typer.Option("--off", help="Make none of them a roll call.")] = False,
    codes: CodesOption = None,
) -> None:
    """Make every vote that is not secret a roll call.

    For the registrar. It applies to the votes that have not opened, and to those that you add. The
    minutes then say how each member voted. Safe to repeat.

    Example: quorate meeting roll-call agm
    """
    with settings.client() as client:
        meeting = client.get_meeting(name)
        is_changed = set_roll_call(client, officer_folder(codes), meeting, roll_call=not off)
        warn_of_untold_changes(client, codes, name)
    outcome = "DONE" if is_changed else "UNCHANGED"
    effect = "no unopened vote" if off else "every unopened vote that is not secret"
    console.print_result(
        {"meeting": name, "outcome": outcome, "roll_call": not off},
        f"{name}: {effect} is a roll call",
        as_json=settings.json,
    )

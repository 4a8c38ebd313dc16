"""The `quorate meeting` commands, in the order of the help."""

from collections.abc import Callable, Mapping, Sequence

import typer

from quorate_cli.commands.meeting import (
    agenda,
    chair,
    corrections,
    door,
    hands,
    key,
    records,
    roll_call,
    setup,
    withdrawals,
)

_PANELS: Mapping[str, Sequence[Callable[..., None]]] = {
    "Before the meeting": (
        setup.example,
        setup.create,
        setup.list_,
        setup.show,
        setup.delete,
        agenda.add,
        agenda.reword,
        withdrawals.withdraw,
        agenda.remove,
        roll_call.roll_call,
        key.key,
    ),
    "At the door": (
        door.check_in,
        door.check_out,
        door.proxy,
        door.revoke_proxy,
        door.attendance,
        door.link,
        corrections.replace_code,
        corrections.dispute,
    ),
    "For the chair": (
        chair.begin,
        chair.open_,
        chair.close,
        hands.hands,
        chair.result,
        chair.runoff,
        chair.repeat,
        chair.fill_seat,
        chair.annul,
        chair.end,
    ),
    "Afterwards": (records.minutes, records.audit, corrections.disclose),
}

app = typer.Typer(help="Hold a general meeting, with votes by phone.")
for panel, commands in _PANELS.items():
    for command in commands:
        # `list_` becomes "list", and `check_in` becomes "check-in".
        name = command.__name__.strip("_").replace("_", "-")
        app.command(name, rich_help_panel=panel)(command)

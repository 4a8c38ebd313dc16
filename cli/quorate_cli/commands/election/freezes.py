"""`quorate election freezes` and `thaw`: listing and giving up the setups that hold up the roll.

A sealed election freezes the roll, or writes its own list of voters, before it is announced.
"""

from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election.sealed_setup import next_step
from quorate_cli.options.actions import interrupt_hint, require_done
from quorate_cli.options.codes import CodesOption, setup_of
from quorate_cli.options.common import (
    Settings,
    file_argument,
    with_settings,
)
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.times import format_iso, format_time
from quorate_client import (
    Client,
    LocalError,
)
from quorate_client.validation import from_microseconds
from quorate_office.sealed import setups
from quorate_office.sealed.freezes import abandon_freeze
from quorate_proto.v1.office_pb2 import RollFreeze


@with_settings
def freezes(settings: Settings) -> None:
    """List the sealed elections that keep the roll frozen.

    For any officer. It needs none of the elections' files. It also shows the lists of voters that
    wait for an announcement.

    Example: quorate election freezes
    """
    with settings.client() as client:
        roll_freezes = client.list_freezes()
        electorates = _unannounced_electorates(client)

    def abandon_line(hex_id: str) -> str:
        command = command_line("quorate", "election", "thaw", *settings.flags(), "--id", hex_id)
        return f"  to abandon it: {command}"

    lines = list[str]()
    for freeze in roll_freezes:
        if freeze.announced:
            lines.append(f"{freeze.name}: announced; the freeze ends with its voting")
        else:
            since = format_time(from_microseconds(freeze.since_us))
            lines.append(f"{freeze.name or 'an election'}: in setup since {since}")
            lines.append(abandon_line(freeze.election_id.hex()))
    if not roll_freezes:
        lines.append("the roll is not frozen")
    for hex_id, voters in electorates.items():
        lines.append(f"a list of {voters:,} voters waits for its announcement")
        lines.append(abandon_line(hex_id))

    document: dict[str, object] = {"freezes": [_freeze_json(freeze) for freeze in roll_freezes]}
    if electorates:
        document["electorates"] = list(electorates)
    console.print_result(document, *lines, as_json=settings.json)


def _freeze_json(freeze: RollFreeze) -> dict[str, object]:
    return {
        "id": freeze.election_id.hex(),
        "election": freeze.name or None,
        "announced": freeze.announced,
        "since": None if freeze.announced else format_iso(from_microseconds(freeze.since_us)),
    }


@with_settings
def thaw(
    settings: Settings,
    file: Annotated[
        Path | None, file_argument("FILE.toml", "The file that describes the election.")
    ] = None,
    yes: YesOption = False,
    *,
    hex_id: Annotated[
        str | None,
        typer.Option(
            "--id", metavar="ID", help="If the files are lost: from `quorate election freezes`."
        ),
    ] = None,
    codes: CodesOption = None,
) -> None:
    """Abandon a sealed election that is not announced yet.

    For the registrar. Use it to change the voters or the election after `freeze`. All trustees must
    then make new keys. If you hold the key, it is deleted. So is the election's own list of voters.

    Example: quorate election thaw board.toml
    """
    if file is None and hex_id is not None:
        _thaw_by_id(settings, hex_id, yes=yes)
        return
    if file is None or hex_id is not None:
        raise typer.BadParameter("give the election's file, or an --id from `election freezes`")
    setup = setup_of(file, codes)
    draft = setup.draft() or setup.definition()
    if draft is None:
        raise LocalError(f"{setup.draft_file}: is missing; see `quorate election freezes`")
    definition = setup.definition()
    if definition is None or definition.codes:
        question = "Drop this election's list of voters?"
        effect = "its list of voters is dropped"
    else:
        question = "Unfreeze the roll?"
        effect = "the roll is unfrozen"
    confirm(f"{question} All trustees will have to make new keys.", yes=yes)
    with settings.client() as client, interrupt_hint(["log", *settings.flags()]):
        outcome = require_done(setups.thaw(client, setup))
    document = {"election": draft.title, "outcome": outcome}
    message = f"{effect}; to start again: {next_step('draft', file)}"
    console.print_result(document, message, as_json=settings.json)


def _thaw_by_id(settings: Settings, hex_id: str, *, yes: bool) -> None:
    """Abandon an election whose files are lost."""
    hex_id = hex_id.lower()
    with settings.client() as client:
        names = {freeze.election_id.hex(): freeze.name for freeze in client.list_freezes()}
        name = names.get(hex_id)  # None if the id is that of an electorate
        if name is None and hex_id not in _unannounced_electorates(client):
            raise LocalError("no freeze has this id; see `quorate election freezes`")
        confirm("Abandon this election? It can then never be announced.", yes=yes)
        with interrupt_hint(["election", "freezes", *settings.flags()]):
            outcome = require_done(abandon_freeze(client, bytes.fromhex(hex_id)))
    if name is None:
        message = "its list of voters is dropped"
    elif len(names) > 1:
        message = "abandoned; other elections keep the roll frozen"
    else:
        message = "the roll is unfrozen"
    document = {"election": name or None, "outcome": outcome}
    console.print_result(document, message, as_json=settings.json)


def _unannounced_electorates(client: Client) -> dict[str, int]:
    """Return the sizes of the electorates that wait for an announcement, by hexadecimal id."""
    return {
        electorate.id.hex(): electorate.entries
        for electorate in client.list_electorates()
        if not electorate.name
    }

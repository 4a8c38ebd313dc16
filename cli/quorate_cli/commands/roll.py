"""`quorate roll`: the group of commands, and its `sync`, `export` and `remove`."""

import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands import roll_erase, roll_import, roll_member
from quorate_cli.commands.roll_member import RequiredCodesOption, codes_here, existing_codes
from quorate_cli.options.actions import interrupt_hint
from quorate_cli.options.common import Settings, with_settings
from quorate_cli.options.root import file_name
from quorate_cli.output import console
from quorate_cli.output.console import counted
from quorate_client import (
    LocalError,
)
from quorate_client.files.output import write_output
from quorate_office.registrar.overview import roll_with_details
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.csv_table import COLUMNS, voter_row
from quorate_office.roll.languages import own_languages
from quorate_office.roll.members import remove_members
from quorate_office.roll.shares.units import weight_unit
from quorate_proto.v1.roll_pb2 import Voter

_PAGE_SIZE = 1000

app = typer.Typer(help="Import and export the roll: the list of who may vote.")
app.command()(roll_member.add)
app.command()(roll_member.edit)
app.command()(roll_erase.erase)
app.command("list")(roll_member.list_)
app.command("import")(roll_import.import_)


@app.command()
@with_settings
def sync(settings: Settings, codes: RequiredCodesOption) -> None:
    """Let the codes in a codes file log in without a name.

    For the registrar. Imports and edits do this themselves. Run it once after an upgrade to version
    0.3, for the letters that are already out. It also sends the display names.

    Example: quorate roll sync --codes letters.csv
    """
    with settings.client() as client:
        count = RollUpdater(client, existing_codes(codes)).publish()
    console.print_result(
        {"updated": count}, f"updated: {counted(count, 'voter')}", as_json=settings.json
    )


@app.command()
@with_settings
def export(
    settings: Settings,
    file: Annotated[
        Path | None,
        typer.Argument(
            metavar="[FILE.csv]",
            parser=file_name,
            help="The file to create. Default: standard output.",
        ),
    ] = None,
) -> None:
    """Export the roll as CSV, to edit in a spreadsheet and import again.

    Example: quorate roll export roll.csv
    """
    with settings.client() as client:
        roll = client.list_voters(page_size=_PAGE_SIZE)
    if file is not None:
        content = _as_csv(roll).encode("utf-8-sig")  # Excel looks for the byte order mark
        try:
            write_output(file, content)
        except LocalError as error:
            if not settings.json:
                raise
            # Up to 0.4, --json ignored the file, so scripts may name one that exists.
            console.warn(f"the roll is only printed: {error}")
    if settings.json:
        console.print_json(_as_json(roll))
    elif file is None:
        sys.stdout.write(_as_csv(roll).replace("\r\n", "\n"))
    else:
        console.print_line(f"written: {file}, {counted(len(roll), 'voter')}")


def _as_csv(roll: Sequence[Voter]) -> str:
    return roll_with_details(roll, codes_here())


def _as_json(roll: Sequence[Voter]) -> list[dict[str, str]]:
    codes = codes_here()
    unit = weight_unit(codes)
    languages = own_languages(codes)
    rows = list[dict[str, str]]()
    for voter in roll:
        row = dict(zip(COLUMNS, voter_row(voter), strict=True))
        if unit:
            row["share"] = unit.format(voter.weight or 1)
        if languages:
            row["language"] = languages.get(voter.name, "")
        rows.append(row)
    return rows


@app.command()
@with_settings
def remove(
    settings: Settings,
    names: Annotated[list[str], typer.Argument(metavar="NAME...", help="The voters' login ids.")],
) -> None:
    """Remove voters from the signed roll. Their ballots still count.

    They keep their vote in a running election that has its own list of voters.

    Example: quorate roll remove "Ada Lovelace"
    """
    with settings.client() as client, interrupt_hint(["roll", "export", *settings.flags()]):
        logins, result = remove_members(client, names)
    removed = counted(roll_import.require_applied(result), "voter")
    console.print_result({"struck": logins}, f"removed: {removed}", as_json=settings.json)

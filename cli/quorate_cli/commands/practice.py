"""`quorate practice`: begin and end a practice election with sample members."""

from pathlib import Path

import typer

from quorate_cli.options.common import Settings, with_settings
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_office.elections import practice
from quorate_office.meetings.rehearsal import end_practice
from quorate_office.roll.credentials import CODES_FILE

app = typer.Typer(help="Try an election with sample members.", no_args_is_help=True)


@app.command()
@with_settings
def begin(settings: Settings) -> None:
    """Put five sample members on the roll, and open an election for them.

    Their codes are added to letters.csv in the current folder. Their mail is never sent, and they
    can take no part in a real election. In this folder, `quorate vote` needs only a sample member's
    first name. Safe to repeat.

    Example: quorate practice begin
    """
    with settings.client() as client:
        name = practice.begin(client, Path.cwd())
    first, *others = (member.casefold() for member in practice.SAMPLE_MEMBERS)
    vote_command = command_line("quorate", "vote", name, "--as", first, *settings.flags())
    console.print_result(
        {"election": name, "group": practice.GROUP, "codes": CODES_FILE},
        f"the election {name} is open; the sample members' codes are in {CODES_FILE}",
        f"next: {vote_command}  (or as {', '.join(others)})",
        as_json=settings.json,
    )


@app.command()
@with_settings
def end(settings: Settings) -> None:
    """Remove the sample members and their codes, annul their elections, and end rehearsals.

    Run it in the folder where the practice began. Real members and elections are not touched.

    Example: quorate practice end
    """
    with settings.client() as client:
        end_practice(client, Path.cwd())
    console.print_result({"ended": True}, "the practice has ended", as_json=settings.json)

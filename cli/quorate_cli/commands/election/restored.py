"""`quorate election resume`: letting sealed elections go on after the cluster was restored."""

from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.actions import interrupt_hint, require_done
from quorate_cli.options.common import Settings, file_option, name_argument, with_settings
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_client import SealedElection
from quorate_client.sealed.files import read_record
from quorate_office.election_sets import standing_names
from quorate_office.sealed import restored


@with_settings
def resume(
    settings: Settings,
    name: Annotated[
        str | None, name_argument("NAME", "The election. Default: all that are on hold.")
    ] = None,
    *,
    record: Annotated[
        list[Path] | None,
        file_option("--record", "The old cluster's newest record of an election. Can be repeated."),
    ] = None,
    no_record: Annotated[
        bool,
        typer.Option(
            "--no-record",
            help="State that nobody has a newer record than the backup and those given.",
        ),
    ] = False,
    yes: YesOption = False,
) -> None:
    """Let sealed elections go on after a restore.

    For the registrar. You state that the old cluster is gone for good, so never do this in a trial
    restore. Ask trustees and auditors for their newest record first: its opened ballots, result or
    annulment are adopted unchanged. A second version of those would make the nodes look dishonest.

    Example: quorate election resume board --record board.qrecord

    Example: quorate election resume --no-record
    """
    with settings.client() as client:
        names = restored.held_elections(client)
        if name is not None:
            parts = standing_names(client, name)
            names = [part for part in parts if part in names] or parts[:1]
        files = [(str(path), read_record(path)) for path in record or ()]
        records = restored.records_by_election(files, names)
        lacking = [election for election in names if election not in records]
        if lacking and not no_record:
            raise typer.BadParameter(
                f"give the old cluster's newest record of {', '.join(lacking)} with --record, or "
                "state with --no-record that nobody has one"
            )
        if names:
            confirm(f"Is the old cluster gone for good? This resumes {', '.join(names)}.", yes=yes)
        with interrupt_hint(["log", *settings.flags()]):
            require_done(restored.resume(client, names, records))
    lines = list[str]()
    for election in names:
        status_command = command_line("quorate", *settings.election_command("status", election))
        lines.append(f"resumed: {election}; see {status_command}")
    if not names:
        lines.append("no election is on hold")
    document = {"resumed": names, "adopted": list(records)}
    console.print_result(document, *lines, as_json=settings.json)


def restore_note(election: SealedElection) -> str:
    """Return what a restore means for an election and its record now, or ""."""
    if election.response.restored.record_is_behind:
        return (
            f"it is {election.stage.name.lower()}, but its record does not say so: the cluster was "
            "restored without the former registrar's key"
        )
    if election.is_on_hold:
        return "it is on hold since a restore, and the old cluster may have a newer record"
    if election.is_uncountable:
        return "it was restored without the keys that its count needs"
    return ""

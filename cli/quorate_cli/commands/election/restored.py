"""`quorate election restored` and `resume`: going on after the cluster was restored."""

from collections.abc import Iterator
from datetime import UTC
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.actions import interrupt_hint, require_done
from quorate_cli.options.common import Settings, file_option, name_argument, with_settings
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.times import format_iso, format_time
from quorate_client import ElectionState, SealedElection
from quorate_client.sealed.files import read_record
from quorate_office.election_sets import standing_names
from quorate_office.sealed import restored
from quorate_proto.v1.election_pb2 import Election


@with_settings
def restored_(
    settings: Settings,
    *,
    done: Annotated[
        bool, typer.Option("--done", help="State that the restore is dealt with.")
    ] = False,
    yes: YesOption = False,
) -> None:
    """Show the elections that may have lost ballots in a restore, and what to do.

    For officers. An election that ends before the registrar has run this with --done is held: it
    has no result until you reopen or publish it. So first tell the members of each open election.

    Example: quorate election restored --done
    """
    from quorate_office.elections import restores  # noqa: PLC0415 - it loads all of the mail

    with settings.client() as client:
        open_restores = restores.open_restores(client)
        if done and open_restores:
            question = (
                "Is the restore dealt with? Open elections then get their result by themselves."
            )
            confirm(question, yes=yes)
            restored_us = open_restores[-1].restore_time.ToMicroseconds()
            with interrupt_hint(["election", "restored", *settings.flags()]):
                require_done(restores.settle(client, restored_us))
            open_restores = restores.open_restores(client)
        elections = restores.affected_by(client, open_restores)

    times = [restore.data_time.ToDatetime(UTC) for restore in open_restores]
    lines = [f"restored: to {format_time(time)}; later ballots are lost" for time in times]
    for election in elections:
        lines += _next_steps(settings, election)
    if open_restores:
        command = command_line("quorate", "election", "restored", "--done", *settings.flags())
        lines.append(f"When you have finished: {command}")
    document = {
        "restored_to": [format_iso(time) for time in times],
        "affected": [election.name for election in elections],
        "held": [election.name for election in elections if election.held],
    }
    lines = lines or ["every restore is dealt with"]
    console.print_result(document, *lines, as_json=settings.json)


def _next_steps(settings: Settings, election: Election) -> Iterator[str]:
    """Yield an affected election's state, and the commands for it."""
    name = election.name

    def command(verb: str) -> str:
        return command_line("quorate", *settings.election_command(verb, name))

    if election.held:
        yield f"held: {name}"
        if election.meeting:
            yield f"  to repeat the vote, first annul it: {command('annul')} --reason TEXT"
        else:
            yield f"  to let the members vote again: {command('reopen')} --for 2d"
        yield f"  to publish it, without a decision where ballots may lack: {command('publish')}"
    elif election.state == ElectionState.OPEN:
        mail = command_line("quorate", "mail", "restore", *with_names(settings.flags(), name))
        yield f"open: {name}, until {format_time(election.end_time.ToDatetime(UTC))}"
        yield f"  to tell the members: {mail}"
    else:
        yield f"may have lost ballots: {name}; see {command('show')}"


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

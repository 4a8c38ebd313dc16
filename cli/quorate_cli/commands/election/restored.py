"""`quorate election restored`: going on after the cluster was restored."""

from collections.abc import Iterator
from datetime import UTC
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.actions import interrupt_hint, require_done
from quorate_cli.options.common import Settings, with_settings
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.times import format_iso, format_time
from quorate_client import ElectionState, SealedElection
from quorate_office.votes.vote import Vote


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
        open_restores = client.list_restores()
        if done and open_restores:
            question = (
                "Is the restore dealt with? Open elections then get their result by themselves."
            )
            confirm(question, yes=yes)
            restored_us = open_restores[-1].restore_time.ToMicroseconds()
            with interrupt_hint(["election", "restored", *settings.flags()]):
                require_done(restores.settle(client, Path(), restored_us))
            open_restores = client.list_restores()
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


def _next_steps(settings: Settings, election: Vote) -> Iterator[str]:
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
        yield f"open: {name}, until {format_time(election.ends)}"
        yield f"  to tell the members: {mail}"
    else:
        yield f"may have lost ballots: {name}; see {command('show')}"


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

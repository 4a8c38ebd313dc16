"""`quorate election resume`: letting sealed elections go on after a restore."""

from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election.key_holder import (
    PassphraseOption,
    ask_passphrase,
    get_passphrase,
    read_passphrase,
)
from quorate_cli.options import prompts
from quorate_cli.options.actions import interrupt_hint, require_done
from quorate_cli.options.common import Settings, file_option, name_argument, with_settings
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_client import Client
from quorate_client.sealed.files import read_record
from quorate_office.elections.resuming import find_reopening
from quorate_office.sealed import restored
from quorate_office.sealed.election_key import parse_backup
from quorate_office.votes.lookup import look_up_or_none
from quorate_record.formats import archive


@with_settings
def resume(  # noqa: PLR0913 - one argument per option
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
    backup: Annotated[
        Path | None,
        file_option(
            "--key", "With a members' copy, if the election's key is not here: its backup or spare."
        ),
    ] = None,
    words_from: PassphraseOption = None,
    yes: YesOption = False,
) -> None:
    """Let sealed elections go on after a restore.

    For the registrar. You state that the old cluster is gone for good, so never do this in a trial
    restore. Ask trustees and auditors for their newest record first: its opened ballots, result or
    annulment are adopted unchanged. A second version of those would make the nodes look dishonest.

    A members' copy has no votes. If the backup lacks them too, the election's key opens them again.
    An election with trustees then needs the full record.

    Example: quorate election resume board --record board.qrecord

    Example: quorate election resume --no-record
    """
    with settings.client() as client:
        names = client.list_held_elections()
        if name is not None:
            vote = look_up_or_none(client, name)
            parts = [part.name for part in vote.standing] if vote and vote.parts else [name]
            names = [part for part in parts if part in names] or parts[:1]
        files = [(str(path), read_record(path)) for path in record or ()]
        records = restored.records_by_election(files, names)
        lacking = [election for election in names if election not in records]
        if lacking and not no_record:
            raise typer.BadParameter(
                f"give the old cluster's newest record of {', '.join(lacking)} with --record, or "
                "state with --no-record that nobody has one"
            )
        for election, content in records.items():
            if archive.is_members_copy(content):
                records[election] = _with_votes(client, election, content, backup, words_from)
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


def _with_votes(
    client: Client, name: str, copy: bytes, backup: Path | None, words_from: Path | None
) -> bytes:
    """Return the full record of a members' copy, if the nodes need it and the key gives it."""
    reopening = find_reopening(client, Path(), name)
    if reopening is None:
        return copy
    content = b""
    passphrase = read_passphrase(words_from)
    if not reopening.lacks_key:
        passphrase = passphrase or get_passphrase(None, reopening.key)
    elif backup is None:
        raise typer.BadParameter(
            f"the record of {name} is a members' copy; give the backup or the spare of its key "
            "with --key, or use the full record"
        )
    else:
        content = prompts.read_key_backup(backup)
        if reopening.may_need_words:
            passphrase = passphrase or ask_passphrase(reopening.key, parse_backup(content))
    return reopening.full_record(copy, content, passphrase)

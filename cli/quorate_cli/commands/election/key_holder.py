"""Elections with `key_holder = "officer"`: `announce FILE` and `open`."""

from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election.sealed_setup import receipt_key_warnings, sealed_election
from quorate_cli.options import prompts
from quorate_cli.options.actions import interrupt_hint, require_done
from quorate_cli.options.common import NameArgument, Settings, file_option, with_settings
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.elections import sealed_definition_lines
from quorate_cli.output.outcomes import Rejected, rejected
from quorate_cli.output.times import format_time
from quorate_client import Client, LocalError, SealedElection, SealedStage, WrittenElection
from quorate_client.files.io import read_file_or_pipe
from quorate_office.sealed import key_holder
from quorate_office.sealed.actions import await_signatures, draft_warnings
from quorate_office.sealed.election_key import ElectionKey, read_backup, remember_folder
from quorate_office.sealed.restored import require_resumed
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_proto.signing.encoding import FieldReader, from_json
from quorate_record.formats.definition import Definition, format_fingerprint
from quorate_record.trustees.files import MAX_BYTES
from quorate_record.trustees.keystore import KeyFile

ROLL_FROZEN = (
    "the roll is frozen from the announcement until voting has ended: nobody can be removed or "
    "change group or weight, and new members cannot vote in this election"
)
ROLL_FROZEN_LATE = ROLL_FROZEN.partition(", and new")[0]

PassphraseOption = Annotated[
    Path | None,
    file_option(
        "--words-from",
        'With key_holder = "officer": read the passphrase of the election\'s key from this file, '
        "or from standard input with -.",
    ),
]


def announce_held(
    settings: Settings, file: Path, written: WrittenElection, words_from: Path | None, *, yes: bool
) -> None:
    """Make the key, freeze the roll and announce, or finish what an earlier run began."""
    setup = SetupFolder(file)
    with settings.client() as client:
        shown = key_holder.review(client, setup, written)
        is_new, warnings = not key_holder.is_announced(client, shown), list[str]()
        if is_new:
            warnings = [
                *draft_warnings(client, written),
                *receipt_key_warnings(settings, shown),
                ROLL_FROZEN_LATE if shown.late_roll else ROLL_FROZEN,
            ]
            lines = sealed_definition_lines(shown, frozen=False)
            console.print_preview(*lines, as_json=settings.json)
            console.warn(*warnings)
            confirm(f"Announce {shown.title}? It can't be changed afterwards.", yes=yes)
            with interrupt_hint(["election", "list", *settings.flags()]):
                _set_up(client, setup, written, words_from)
        definition = setup.definition() or shown
        stage = await_signatures(client, definition)
    key = key_holder.key_of(setup, definition.election_id)
    document = {
        "election": definition.title,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "e": format_fingerprint(definition.e),
        "stage": stage.name,
        "key": str(key.path),
        "warnings": warnings,
    }
    unsigned = ["Send no invitations until a majority of the nodes has signed it."]
    open_it = command_line("quorate", *settings.election_command("open", definition.title))
    console.print_result(
        document,
        f"{'announced' if is_new else 'already announced'}: {definition.title}",
        f"  fingerprint  {format_fingerprint(definition.e)}",
        f"  key          {key.path}",
        "Copy the key to a safe place that is not a server. Without it no vote can be counted,",
        "and with it every vote can be read.",
        *(unsigned if stage == SealedStage.ANNOUNCED else ()),
        f"After the end: {open_it}",
        as_json=settings.json,
    )


def _set_up(
    client: Client, setup: SetupFolder, written: WrittenElection, words_from: Path | None
) -> None:
    given = _read_passphrase(words_from)
    key = key_holder.make_key(client, setup, written, given)
    with key.unlock(given or _ask_passphrase(key.read())) as trustee:
        remember_folder(setup.file.parent, trustee.election_id)
        require_done(key_holder.announce(client, setup, written, trustee))


def _read_passphrase(source: Path | None) -> str:
    return "" if source is None else prompts.read_line(source, "the key's passphrase")


def _ask_passphrase(file: KeyFile) -> str:
    """Ask for a key's passphrase, if it has one."""
    if not file.has_passphrase():
        return ""
    if not prompts.in_terminal():
        raise typer.BadParameter("the key has a passphrase; give it with --words-from")
    return prompts.ask_secret("The key's passphrase (hidden): ")


@with_settings
def open_(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: NameArgument,
    *,
    backup: Annotated[
        Path | None, file_option("--key", "Restore the election's key from this copy first.")
    ] = None,
    never_opened: Annotated[
        bool,
        typer.Option(
            "--never-opened",
            help="On another machine: confirm that no other copy of the key has opened other "
            "ballots.",
        ),
    ] = False,
    words_from: PassphraseOption = None,
    yes: YesOption = False,
) -> None:
    """Open the ballots with your key, check the count, and publish it.

    For the registrar, after the end of an election with key_holder = "officer". Safe to interrupt
    and repeat.

    Example: quorate election open board
    """
    with settings.client() as client:
        election = sealed_election(client, name)
        if election.definition.meeting:
            raise LocalError(f"{name}: is a meeting's vote; count it with `quorate meeting close`")
        if not election.definition.key_holder:
            raise LocalError(f"{name}: its trustees open the ballots, with `quorate trustee open`")
        election = key_holder.await_board(client, election)
        _require_ended(election)
        is_new = election.stage in {SealedStage.OPENING, SealedStage.COUNTED}
        if is_new:
            require_resumed(election)
            confirm(f"Open the ballots of {name}, and publish the result?", yes=yes)
        with interrupt_hint(settings.election_command("status", name)):
            if election.response.waits_for:
                key, passphrase = _find_key(election.definition, backup, words_from)
                with key.unlock(passphrase) as trustee:
                    key_holder.open_ballots(client, election, trustee, never_opened=never_opened)
            require_done(key_holder.check_and_publish(client, election))
        election = sealed_election(client, name)
        undecided = client.get_undecided(name)
    withheld = FieldReader(from_json(election.response.outcome)).array("withheld")
    lines = [f"{'opened, checked and' if is_new else 'already'} published: the result of {name}"]
    if withheld:
        least = election.definition.min_cast
        lines.append(f"Where fewer than {least} ballots have one weight, they are not counted.")
    if undecided:
        asked = ", ".join(undecided)
        lines.append(f"No decision on {asked}: withheld ballots could change the outcome.")
    lines.append(f"See it: {command_line('quorate', *settings.election_command('result', name))}")
    if election.stage != SealedStage.FINAL:
        confirm_it = command_line("quorate", *settings.election_command("confirm", name))
        lines.append(f"Make it final, which also deletes the key: {confirm_it}")
    document = {
        "election": name,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "stage": election.stage.name,
        "withheld": withheld,
        "undecided": undecided,
    }
    console.print_result(document, *lines, as_json=settings.json)


def _require_ended(election: SealedElection) -> None:
    if election.stage == SealedStage.ANNULLED:
        raise rejected("ELECTION_ANNULLED", election.response.annulled_because)
    if election.stage in {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN}:
        early = "; `quorate election close` ends it now" * election.definition.close_by_hand
        raise Rejected("ELECTION_OPEN", f"voting ends at {format_time(election.ends)}{early}")


def _find_key(
    definition: Definition, backup: Path | None, words_from: Path | None
) -> tuple[ElectionKey, str]:
    """Return the key, restored from `backup` if that is given, and its passphrase."""
    key = ElectionKey.find(Path(), definition.election_id)
    if backup is None and not key.exists:
        raise LocalError(
            f"{key.path}: the election's key is not here; run this in the folder of the "
            "election's file, or give a copy of the key with --key"
        )
    file = key.read() if backup is None else read_backup(read_file_or_pipe(backup, MAX_BYTES))
    passphrase = _read_passphrase(words_from) or _ask_passphrase(file)
    if backup is not None:
        key.restore(file, definition, passphrase)
    return key, passphrase

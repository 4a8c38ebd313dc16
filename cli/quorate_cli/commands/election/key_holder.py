"""The commands that use the key of a sealed election, if the officer holds it.

`announce FILE` makes the key and announces the election. It also announces one with trustees.
`open` decrypts the ballots, checks the count and publishes it.
"""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Annotated, NamedTuple

import typer

from quorate_cli.commands.election.next_step import next_hint
from quorate_cli.commands.election.sealed_setup import describe_named_voters, relay_files
from quorate_cli.options import prompts
from quorate_cli.options.actions import interrupt_hint, require_done
from quorate_cli.options.codes import require_code_list
from quorate_cli.options.common import NameArgument, Settings, file_option, with_settings
from quorate_cli.options.key_copies import Copies, write_copies
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.elections import sealed_definition_lines
from quorate_cli.output.outcomes import Rejected
from quorate_cli.output.progress import electorate_progress
from quorate_cli.output.times import format_time
from quorate_client import Client, LocalError, SealedElection, SealedStage
from quorate_counting.publishing.publication import Publication
from quorate_office.elections.capacity import setup_warnings
from quorate_office.elections.status import Status, read_status
from quorate_office.sealed import announcing, key_holder, setups
from quorate_office.sealed.announcing import Announcement
from quorate_office.sealed.election_key import (
    Backup,
    ElectionKey,
    WantedKey,
    parse_backup,
    remember_folder,
    with_passphrase,
)
from quorate_office.sealed.restored import require_resumed
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.votes.lookup import look_up
from quorate_proto.signing.encoding import FieldReader, from_json
from quorate_proto.v1.election_pb2 import Election
from quorate_record.formats.definition import Definition, format_fingerprint, needs_weights

_VOTING = {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN}

PassphraseOption = Annotated[
    Path | None,
    file_option(
        "--words-from",
        'With key_holder = "officer": read the passphrase of the election\'s key from this file, '
        "or from standard input with -.",
    ),
]
BackupOption = Annotated[
    Path | None,
    file_option(
        "--backup",
        'With key_holder = "officer": write an encrypted copy of the key to this new file. It also '
        "works after the announcement.",
    ),
]
SheetOption = Annotated[
    Path | None,
    file_option(
        "--sheet",
        'With key_holder = "officer": write the key\'s backup as a page to print, to this new '
        "file. It also works after the announcement.",
    ),
]


def announce_file(
    settings: Settings,
    setup: SetupFolder,
    words_from: Path | None,
    copies: Copies,
    *,
    yes: bool,
) -> None:
    """Announce a sealed election, or finish what an earlier run began."""
    relay_files(settings, setup.file)
    with settings.client() as client:
        review = announcing.review(client, setup)
        is_held = bool(review.definition.key_holder)
        if copies and not is_held:
            raise typer.BadParameter('--backup and --sheet need key_holder = "officer"')
        is_new = not (is_held and review.is_done)
        warnings = list(review.warnings)
        passphrase = ""
        if is_new:
            _show_and_confirm(settings, client, setup, review.definition, warnings, yes=yes)
            passphrase = get_passphrase(words_from, setups.key_of(setup))
        with (
            interrupt_hint(["election", "list", *settings.flags()]),
            electorate_progress(shown=not settings.json) as report,
        ):
            announcement = announcing.announce(
                client, setup, passphrase, seen=review.seen, makes_key=True, progress=report
            )
    require_done(announcement.act)
    folder = setup.file.parent
    copy_facts = dict[str, str]()
    if copies:
        words = passphrase or read_passphrase(words_from)
        definition = announcement.definition
        key = ElectionKey.at(folder, definition.election_id)
        copy_facts = save_copies(folder, key, definition.title, copies, words)
    _print_announcement(settings, folder, announcement, warnings, copy_facts, is_new=is_new)


def _show_and_confirm(  # noqa: PLR0913 - all that the officer must see
    settings: Settings,
    client: Client,
    setup: SetupFolder,
    definition: Definition,
    warnings: Sequence[str],
    *,
    yes: bool,
) -> None:
    is_held = bool(definition.key_holder)
    named = describe_named_voters(client, setup)
    lines = sealed_definition_lines(definition, frozen=not is_held, named=named)
    console.print_preview(*lines, as_json=settings.json)
    console.warn(*warnings, *setup_warnings(client, setup))
    if is_held:
        require_code_list(client, setup.codes(), definition.codes)
    confirm(f"Announce {definition.title}? It can't be changed afterwards.", yes=yes)


def save_copies(
    folder: Path, key: ElectionKey, name: str, copies: Copies, words: str
) -> dict[str, str]:
    """Write the key's copies. Return their paths, and any passphrase that was drawn for them."""
    key_file = key.read()
    facts = {kind: str(path) for kind, path in copies.items()}
    if not key_file.has_passphrase():  # a copy leaves this machine, so it always needs one
        key_file, passphrase = with_passphrase(key_file, words)
        if not words:
            facts["passphrase"] = passphrase
    write_copies(copies, key_file, folder, name, is_meeting=False)
    return facts


def _print_announcement(  # noqa: PLR0913 - all that the command reports
    settings: Settings,
    folder: Path,
    announcement: Announcement,
    warnings: Sequence[str],
    copy_facts: Mapping[str, str],
    *,
    is_new: bool,
) -> None:
    definition = announcement.definition
    name = definition.title
    fingerprint = format_fingerprint(definition.e)
    is_signed = announcement.stage != SealedStage.ANNOUNCED
    document = {
        "election": name,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "e": fingerprint,
        "stage": announcement.stage.name,
    }
    lines = [f"announced: {name}" if is_new else f"already announced: {name}"]
    if definition.key_holder:
        remember_folder(folder, definition.election_id)
        document["key"] = str(ElectionKey.at(folder, definition.election_id).path)
        lines += key_lines(fingerprint, document["key"], copy_facts)
        if not is_signed:
            lines.append("Send no invitations until a majority of the nodes has signed it.")
        open_command = command_line("quorate", *settings.election_command("open", name))
        lines.append(f"After the end: {open_command}")
    else:
        advice = "do not send the letters until a majority of the nodes has signed it"
        if is_signed:
            advice = "a majority of the nodes has signed it: send the letters"
        lines += [f"{advice}. Each must show:", f"  fingerprint  {fingerprint}"]
    console.print_result(
        {**document, **copy_facts, "warnings": warnings}, *lines, as_json=settings.json
    )


def key_lines(fingerprint: str, key_path: str, copy_facts: Mapping[str, str]) -> Iterator[str]:
    """Yield what an officer who has just got a key must keep."""
    facts = {"fingerprint": fingerprint, "key": key_path, **copy_facts}
    for label, value in facts.items():
        yield f"  {label:13}{value}"
    if "passphrase" in copy_facts:
        yield "Write the passphrase down. It is not shown again."
    yield "Without the key no vote can be counted, and with it every vote can be read."
    if copy_facts:
        yield "Keep its encrypted copy away from this machine, and not on a server."
    else:
        yield "Save an encrypted copy: run this again with --backup FILE, or --sheet FILE to print."


def get_passphrase(source: Path | None, key: ElectionKey | None) -> str:
    """Read the passphrase from `source`, or else ask for that of a key which exists already."""
    passphrase = read_passphrase(source)
    if not passphrase and key is not None:
        return ask_passphrase(key, key.read())
    return passphrase


def read_passphrase(source: Path | None) -> str:
    """Return the passphrase in a file, or "" without one."""
    return "" if source is None else prompts.read_line(source, "the key's passphrase")


def ask_passphrase(key: ElectionKey, file: Backup) -> str:
    """Ask for the passphrase of a key's file or backup, if it needs one."""
    if not key.needs_words(file):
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
        Path | None,
        file_option(
            "--key",
            "First restore the election's key from this copy, or from a sheet's text. With -, "
            "type the text.",
        ),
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
        vote = look_up(client, name)
        election, key = key_holder.find_held(client, Path(), vote)
        election = key_holder.await_board(client, election)
        passphrase = ""
        is_new = election.stage in {SealedStage.OPENING, SealedStage.COUNTED}
        if is_new:
            require_resumed(election)
            confirm(f"Open the ballots of {name}, and publish the result?", yes=yes)
            if any(_has_unopened_ballots(client, part) for part in vote.standing):
                wanted = key_holder.wanted_key(client, vote)
                passphrase = _prepare_key(key, wanted, backup, words_from)
        elif election.stage in _VOTING:
            problem = f"voting ends at {format_time(election.ends)}"
            if election.definition.close_by_hand:
                problem += "; `quorate election close` ends it now"
            raise Rejected("ELECTION_OPEN", problem)
        with (
            interrupt_hint(settings.election_command("status", name)),
            electorate_progress("steps", shown=not settings.json) as report,
        ):
            result = key_holder.open_and_publish(
                client, Path(), vote, passphrase, never_opened=never_opened, progress=report
            )
            require_done(result)
        status = read_status(client, look_up(client, name))
    _print_opening(settings, status, is_new=is_new)


def _has_unopened_ballots(client: Client, part: Election) -> bool:
    election = setups.require_sealed(client, part)
    return election.stage in {*_VOTING, SealedStage.CLOSED} or bool(election.response.waits_for)


class _Opening(NamedTuple):
    """The published count of an election, or of one part of a set."""

    election: SealedElection
    publication: Publication | None

    @property
    def withheld(self) -> list[object]:
        return list(FieldReader(from_json(self.election.response.outcome)).array("withheld"))

    @property
    def undecided(self) -> list[str]:
        return [question.id for question in self.publication.undecided] if self.publication else []


def _print_opening(settings: Settings, status: Status, *, is_new: bool) -> None:
    """Report the published result: what was not counted, and the officer's next steps."""
    name = status.vote.name
    openings = [_Opening(part.sealed, part.publication) for part in status.standing if part.sealed]
    verb = "opened, checked and published" if is_new else "already published"
    lines = [f"{verb}: the result of {name}"]
    for opening in openings:
        title = opening.election.definition.title
        prefix = "" if title == name else f"{title}: "
        lines += [prefix + line for line in _uncounted_lines(opening)]
    lines.append(f"See it: {command_line('quorate', *settings.election_command('result', name))}")

    if status.next_step == "casting-vote":
        lines.append(f"First record the casting vote: {next_hint(settings, status)}")
    for part in status.standing:
        if part.may_review:
            words = settings.election_command("write-ins", part.election.name)
            verb = "First review" if part.awaits_review else "You may review"
            lines.append(f"{verb} the write-ins: {command_line('quorate', *words)}")
    if "confirm" in status.steps:
        mail_command = command_line(
            "quorate", "mail", "results", *with_names(settings.flags(), name)
        )
        confirm_command = command_line("quorate", *settings.election_command("confirm", name))
        lines.append(f"Tell the members, and give them time to object: {mail_command}")
        lines.append(f"Make it final, which also deletes the key: {confirm_command}")
    document = {
        "election": name,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "stage": status.slowest.stage,
        "withheld": [weight for opening in openings for weight in opening.withheld],
        "undecided": [question for opening in openings for question in opening.undecided],
    }
    console.print_result(document, *lines, as_json=settings.json)


def _uncounted_lines(opening: _Opening) -> Iterator[str]:
    if opening.withheld:
        definition = opening.election.definition
        least = definition.min_cast
        if needs_weights(definition.questions):
            yield f"Where fewer than {least} ballots have one weight, they are not counted."
        else:
            yield f"Fewer than {least} ballots were cast, so they are not counted."
    if opening.undecided:
        lacking = "withheld ballots" if opening.withheld else "uncounted paper ballots"
        results = opening.publication.results if opening.publication else ()
        written = [result.write_ins for result in results if result.write_ins]
        cause = "write-ins" if any(votes.could_change_alone for votes in written) else lacking
        yield f"No decision on {', '.join(opening.undecided)}: {cause} could change the outcome."


def _prepare_key(
    key: ElectionKey, wanted: WantedKey, backup: Path | None, words_from: Path | None
) -> str:
    """Restore the key from `backup` if that is given, and return its passphrase."""
    if backup is None and not key.exists:
        raise LocalError(
            f"{key.path}: the election's key is not here; run this in the folder of the "
            "election's file, or give a copy of the key with --key"
        )
    file = key.read() if backup is None else parse_backup(prompts.read_key_backup(backup))
    passphrase = ""
    if not key.has_passphrase_for(wanted.signing_key):
        passphrase = read_passphrase(words_from) or ask_passphrase(key, file)
    if backup is not None:
        key.restore(file, wanted, passphrase)
    return passphrase

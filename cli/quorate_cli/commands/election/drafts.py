"""From a file to an election: `quorate election draft`, `drafts` and `announce`."""

from collections.abc import Generator, Sequence
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election import set_setup
from quorate_cli.commands.election.key_holder import (
    BackupOption,
    PassphraseOption,
    SheetOption,
    announce_file,
)
from quorate_cli.commands.election.sealed_setup import draft_sealed
from quorate_cli.options.actions import (
    action_id,
    interrupt_hint,
    print_warnings,
    require_done,
)
from quorate_cli.options.codes import CodesOption, load_codes, require_code_list, setup_of
from quorate_cli.options.common import (
    NameArgument,
    RequestIdOption,
    Settings,
    file_argument,
    name_argument,
    with_settings,
)
from quorate_cli.options.key_copies import Copies, parse_copies
from quorate_cli.options.meeting import officer_folder
from quorate_cli.options.prompts import (
    YesOption,
    confirm,
)
from quorate_cli.options.root import file_name
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.elections import (
    NOT_SEALED,
    definition_lines,
    describe_named_voter,
    voting_period,
)
from quorate_cli.output.progress import electorate_progress
from quorate_cli.output.times import format_iso
from quorate_client import (
    Client,
    LocalError,
    LoginId,
    WrittenElection,
)
from quorate_counting.definition import Definition
from quorate_office.election_toml import example as written_example
from quorate_office.election_toml import format_election_file, read_draft_file, read_election_file
from quorate_office.elections import drafting
from quorate_office.elections.capacity import capacity_warnings
from quorate_office.elections.drafting import definition_of, draft_or_empty
from quorate_office.elections.refusals import EndPassedError
from quorate_office.elections.set_drafts import is_set_file
from quorate_office.nominations.checks import draft_warnings
from quorate_office.nominations.records import Source, SourceKind
from quorate_office.roll import named_voters
from quorate_office.roll.credentials import CodeList, codes_in
from quorate_office.roll.directory import Member
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.votes.lookup import election_or_empty
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.office_pb2 import Draft

_PAGE_SIZE = 1000


@with_settings
def draft(
    settings: Settings,
    file: Annotated[
        Path | None, file_argument("FILE.toml", "The file that describes the election.")
    ] = None,
    example: Annotated[
        bool,
        typer.Option("--example", help="Print an example file to start from, and do nothing else."),
    ] = False,
) -> None:
    """Save a draft of an election. Only officers can see it.

    For the registrar. Shows what voters will read. Edit the file and repeat until it is right, then
    run `quorate election announce`. If the file names trustees, the election is sealed, and this
    writes the file that the trustees need to make their keys.

    Example: quorate election draft --example > board.toml
    """
    if example:
        console.print_text(written_example(datetime.now(UTC)))
        return
    if file is None:
        raise typer.BadParameter("give the election's file; --example prints one to start from")
    written = read_draft_file(file)
    with settings.client() as client, _naming_file(file):
        if written.is_set and (written.sealed is None or is_set_file(file)):
            set_setup.draft_set(settings, client, file)
            return
        if written.sealed is not None:
            drafting.require_future_end(client, written.definition)
            draft_sealed(settings, client, file)
            return
        folder = (setup_of(file, None).codes_file or file).parent
        code_list = codes_in(folder) if written.definition.named_voters else None
        with interrupt_hint(["election", "drafts", *settings.flags()]):
            saved = drafting.save_draft(client, file.parent, written, codes=code_list)
        require_done(saved.act)
        voters = _voters_of(client, code_list, saved.draft)
        warnings = list(saved.draft.warnings)
        warnings += capacity_warnings(client, folder, definition_of(saved.draft), voters=voters)
    document = {
        "election": written.name,
        "outcome": "DONE" if saved.is_new else "UNCHANGED",
        "definition_hash": to_base64(saved.draft.definition_hash),
        "warnings": warnings,
        **_voters_json(voters),
    }
    verb = "drafted" if saved.is_new else "unchanged"
    next_command = command_line("quorate", *settings.election_command("announce", written.name))
    message = f"{verb}: {written.name}; to announce it: {next_command}"
    show_preview(settings, definition_of(saved.draft), warnings, voters)
    console.print_result(document, message, as_json=settings.json)


@contextmanager
def _naming_file(file: Path) -> Generator[None]:
    """Put the file's name before an error that says that its end has passed."""
    try:
        yield
    except EndPassedError as error:
        raise LocalError(f"{file}: {error}") from None


def show_preview(
    settings: Settings,
    definition: Definition,
    warnings: Sequence[str] = (),
    voters: Sequence[Member] = (),
) -> None:
    """Show a plain election as voters will read it, with its named `voters`."""
    names = [describe_named_voter(member.display_name, member.login_id) for member in voters]
    lines = definition_lines(definition, names)
    console.print_preview(*lines, "", NOT_SEALED, as_json=settings.json)
    print_warnings(warnings)


def _voters_of(client: Client, codes: CodeList | None, draft: Draft) -> list[Member]:
    """Return a draft's named voters, if it is for such. Raises LocalError if they are gone."""
    if codes is None or not draft.name or not definition_of(draft).named_voters:
        return []
    return named_voters.require_draft_voters(client, codes, draft.name)


def _voters_json(voters: Sequence[Member]) -> dict[str, object]:
    return {"voters": [member.login_id for member in voters]} if voters else {}


@with_settings
def drafts(
    settings: Settings,
    name: Annotated[
        str | None,
        name_argument("NAME", "The draft to print or discard. Default: list all drafts."),
    ] = None,
    discard: Annotated[bool, typer.Option("--discard", help="Delete the draft.")] = False,
) -> None:
    """List the drafts, or print one as a file that you can edit.

    Example: quorate election drafts board > board.toml
    """
    if name is None:
        if discard:
            raise typer.BadParameter("--discard needs the draft's NAME")
        _list_drafts(settings)
    elif discard:
        _discard_draft(settings, name)
    else:
        _print_draft(settings, name)


def _list_drafts(settings: Settings) -> None:
    with settings.client() as client:
        all_drafts = client.list_drafts(page_size=_PAGE_SIZE)
    if settings.json:
        console.print_json([_draft_json(draft) for draft in all_drafts])
    else:
        console.print_table(("draft", "title"), [(draft.name, draft.title) for draft in all_drafts])


def _discard_draft(settings: Settings, name: str) -> None:
    with settings.client() as client:
        draft = client.get_draft(name)
        with interrupt_hint(["election", "drafts", *settings.flags()]):
            result = drafting.discard(client, _codes_for(draft, None), name, draft.definition_hash)
    document = {"election": name, "outcome": require_done(result)}
    console.print_result(document, f"discarded: the draft {name}", as_json=settings.json)


def _print_draft(settings: Settings, name: str) -> None:
    with settings.client() as client:
        draft = drafting.settled_draft(client, Path(), client.get_draft(name))
        definition = definition_of(draft)
        voters = list[Member]()
        if definition.named_voters:
            voters = named_voters.draft_voters(client, load_codes(None), name)
    if definition.named_voters and not voters:
        console.print_note("note: this folder does not have the draft's voters; name them again")
    if settings.json:
        document = _draft_json(draft) | {"definition": definition.as_json()}
        console.print_json(document | _voters_json(voters))
    else:
        logins = [LoginId(member.login_id) for member in voters]
        console.print_text(format_election_file(name, definition, voters=logins))


def _codes_for(draft: Draft, codes_file: Path | None) -> CodeList | None:
    """Return the code list, unless a draft has no electorate and so needs none.

    A draft that uses weights gets it if it can be read, to see that their unit is settled.
    """
    if not draft.name or definition_of(draft).has_electorate(sealed=False):
        return load_codes(codes_file)
    if definition_of(draft).uses_weights:
        with suppress(LocalError):
            return load_codes(codes_file)
    return None


@with_settings
def announce(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: NameArgument,
    *,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
    words_from: PassphraseOption = None,
    backup: BackupOption = None,
    sheet: SheetOption = None,
    codes: CodesOption = None,
) -> None:
    """Announce a draft, which makes it an election.

    For the registrar. Shows the election and asks you to confirm. Afterwards nothing can be
    changed, except that the end can be postponed. For a sealed election, give its file instead of
    its name. With key_holder = "officer" that is the whole setup: it makes your key and fixes who
    may vote. Safe to interrupt and repeat.

    Example: quorate election announce board

    Example: quorate election announce board.toml --backup /media/stick/board.key
    """
    copies = parse_copies(backup, sheet)
    if name.endswith(".toml"):
        _announce_file(settings, setup_of(file_name(name), codes), words_from, copies, yes=yes)
        return
    if copies:
        raise typer.BadParameter(
            "--backup and --sheet need the election's file, such as board.toml"
        )
    repeated_id = action_id(request_id_hex)
    outcome = "UNCHANGED"
    with settings.client() as client:
        folder = officer_folder(codes)
        # It has no name if it is announced already.
        draft = drafting.settled_draft(client, folder, draft_or_empty(client, name))
        seen = draft.definition_hash or election_or_empty(client, name).definition_hash
        if not seen:
            set_setup.announce_named(settings, name, words_from, codes, yes=yes)
            return
        code_list = _codes_for(draft, codes)
        warnings = list(draft.warnings)
        voters = _voters_of(client, code_list, draft)
        if draft.name:
            definition = definition_of(draft)
            drafting.require_weighting(client, folder, definition)
            warnings += capacity_warnings(client, folder, definition, voters=voters)
            source = Source(SourceKind.DRAFT, name)
            warnings += draft_warnings(client, folder, source, WrittenElection(name, definition))
            show_preview(settings, definition, warnings, voters)
            require_code_list(client, code_list, definition.codes)
            confirm(f"Announce {name}? It can't be changed afterwards.", yes=yes)
        if draft.name or repeated_id is not None:
            with (
                interrupt_hint(settings.election_command("show", name)),
                electorate_progress(shown=not settings.json) as report,
            ):
                result = drafting.announce(
                    client,
                    name,
                    seen,
                    action_id=repeated_id,
                    codes=code_list,
                    progress=report,
                    seen_voters=[member.login_id for member in voters],
                )
            outcome = require_done(result)
        election = client.get_election_details(name, as_officer=True).election
    document = {
        "election": name,
        "outcome": outcome,
        "definition_hash": to_base64(seen),
        "end_time": format_iso(election.end_time.ToDatetime(UTC)),
        "warnings": warnings,
    }
    verb = "already announced" if outcome == "UNCHANGED" else "announced"
    message = f"{verb}: {name}, {voting_period(election)}"
    console.print_result(document, message, as_json=settings.json)
    if election.is_decision:
        invite = command_line("quorate", "mail", "invite", name, *settings.flags())
        console.print_note(f"next: {invite}")
        console.print_note("after that, a running desk sends one reminder and the result by itself")


def _announce_file(
    settings: Settings,
    setup: SetupFolder,
    words_from: Path | None,
    copies: Copies,
    *,
    yes: bool,
) -> None:
    """Announce a sealed election or a set. Raises LocalError for the file of any other."""
    file = setup.file
    written = None
    with suppress(LocalError):  # trustees may have accepted its definition, whatever it says now
        written = read_election_file(file)
    if is_set_file(file):
        set_setup.announce_file(settings, setup, words_from, copies, yes=yes)
        return
    if written is not None and written.sealed is None:
        by_name = command_line("quorate", *settings.election_command("announce", written.name))
        raise LocalError(f"{file} names no trustees, so its draft is announced by name: {by_name}")
    announce_file(settings, setup, words_from, copies, yes=yes)


def _draft_json(draft: Draft) -> dict[str, object]:
    return {
        "election": draft.name,
        "title": draft.title,
        "definition_hash": to_base64(draft.definition_hash),
    }
